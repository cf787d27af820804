//! The record of a maintenance that a change writes to a node.

use serde_json::{Value, json};

use crate::{
    domain::{Node, Time},
    insight::maintenance::{DrainForecast, Record},
    mask::Masked,
    text::fit,
};

const MAX_REASON: usize = 200;

#[derive(Clone, Debug)]
pub(in crate::gate) enum MaintenanceChange {
    Start {
        /// The start of the maintenance that it continues.
        since: Option<Time>,
        expected: DrainForecast,
    },
    End(Record),
}

impl MaintenanceChange {
    /// Returns the `annotations` of a merge patch.
    pub(in crate::gate) fn annotations(&self, reason: &str, now: Time) -> Value {
        let record = match self {
            Self::Start { since, expected } => Some(Record {
                reason: fit(&Masked::message(reason), MAX_REASON),
                // The cluster's times have whole seconds.
                since: since.unwrap_or(Time::from_second(now.as_second()).unwrap_or(now)),
                ended: None,
                forecast: expected.clone(),
            }),
            Self::End(record) => record.ended_at(now),
        };
        json!({Node::MAINTENANCE: record.map(|record| json!(record).to_string())})
    }
}
