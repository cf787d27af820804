//! Observes KubeVirt VMs after a change. Every text here says what was read, not what was predicted.

mod boot;
mod end;
mod guest;

mod migration;

use std::sync::Arc;

use serde_json::Value;

pub(in crate::gate) use end::GuestEnd;
pub(in crate::gate) use guest::VmGuest;

use super::request::get;
use crate::{
    domain::{Event, Key, Kind, Vmi},
    gate::{KubeWriter, exec::response::Response},
    insight::diagnosis::Attempt,
    sources::kube::{decode_event, decode_vmi},
};

impl KubeWriter {
    /// A VMI, or `None` if it does not exist or could not be read.
    pub(in crate::gate) async fn read_vmi(&self, key: &Key) -> Option<Vmi> {
        match self.read(&Kind::Vmi.at(key)).await {
            Response::Ok(found) => Some(decode_vmi(&found)),
            Response::Rejected(..) | Response::Unknown(_) => None,
        }
    }

    /// The items of a list, or `None` if it could not be read.
    async fn read_items(&self, path: String) -> Option<Vec<Value>> {
        let Response::Ok(list) = self.send(&get(path), false).await else {
            return None;
        };
        list["items"].as_array().cloned()
    }

    /// The events of the VMI or the migration with this UID, which outlast it.
    async fn events_of(&self, key: &Key, uid: &str) -> Vec<Arc<Event>> {
        let Key { namespace, name } = key;
        let path = format!(
            "/api/v1/namespaces/{namespace}/events?fieldSelector=involvedObject.name%3D{name}"
        );
        let events = self.read_items(path).await.unwrap_or_default();
        let events = events.iter().filter_map(decode_event);
        events.filter(|event| event.about_uid == uid).collect()
    }

    /// The error that made the VMI or the migration with this UID fail.
    async fn first_error(&self, key: &Key, uid: &str) -> Option<String> {
        let events = self.events_of(key, uid).await;
        let attempt = Attempt::new(events.iter().map(|event| &**event).collect());
        let error = attempt.first_error().or(attempt.end())?;
        Some(error.message.to_string())
    }
}

/// Appends a reason to a message, if there is one.
fn with_reason(message: &str, reason: Option<String>) -> String {
    match reason {
        Some(reason) => format!("{message}: {reason}"),
        None => message.to_owned(),
    }
}
