//! Observes KubeVirt VMs after a change. Every text here says what was read, not what was predicted.

mod boot;
mod guest;

mod migration;

use serde_json::Value;

pub(in crate::gate) use guest::VmGuest;

use super::request::get;
use crate::{
    domain::{Key, Kind, Vmi},
    gate::{KubeWriter, exec::response::Response},
    sources::kube::decode_vmi,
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

    /// The message of the newest warning about an object.
    async fn last_warning(&self, key: &Key, uid: &str) -> Option<String> {
        let Key { namespace, name } = key;
        let path = format!(
            "/api/v1/namespaces/{namespace}/events?fieldSelector=involvedObject.name%3D{name}"
        );
        let events = self.read_items(path).await?;
        let warnings = events
            .iter()
            .filter(|event| event["type"] == "Warning" && event["involvedObject"]["uid"] == uid);
        // "Stopped" only says that a VMI has ended, and comes after the event that says why
        let newest = warnings.max_by_key(|event| {
            (
                event["reason"] != "Stopped",
                event["lastTimestamp"].as_str(),
            )
        })?;
        newest["message"].as_str().map(str::to_owned)
    }
}

/// Appends a reason to a message, if there is one.
fn with_reason(message: &str, reason: Option<String>) -> String {
    match reason {
        Some(reason) => format!("{message}: {reason}"),
        None => message.to_owned(),
    }
}
