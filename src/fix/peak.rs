//! Asks Prometheus for the peak memory use that the fix for an OOM kill quotes.

use super::{FixSubject, Fixer};
use crate::{
    context::monitoring::prometheus,
    fix::edits::{Peak, peak_query},
    inventory::Inventory,
    sources::monitoring::MonitoringError,
};

impl Fixer {
    pub(super) async fn peak(&self, inventory: &Inventory, subject: &FixSubject) -> Peak {
        let (FixSubject::Cause(diagnosis, index), Some(reader)) = (subject, &self.reader) else {
            return Peak::NotAsked;
        };
        let cause = diagnosis.causes.get(*index);
        let Some(query) = cause.and_then(|cause| peak_query(inventory, cause, subject.container()))
        else {
            return Peak::NotAsked;
        };
        let read = async {
            let Some(client) = prometheus(&self.ctx, reader).await? else {
                return Ok(Peak::NotAsked);
            };
            let peak = client.peak_memory(&query.namespace, &query.pods, &query.container);
            peak.await
                .map(|peak| peak.map_or(Peak::NoSamples, Peak::Found))
        };
        // each of its requests ends by itself
        let result: Result<Peak, MonitoringError> = read.await;
        result.unwrap_or_else(|err| Peak::Failed(err.to_string()))
    }
}
