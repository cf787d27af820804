//! Reads in the background what Git shows about the incidents, and adds it to the scans.

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use tokio::task::JoinSet;

use super::ScanRequest;
use crate::{
    domain::{ObjectRef, Text},
    fix::{Fixer, applications_of},
    insight::{commits::GitTrace, diagnosis::Conclusion, incidents::Scan},
    inventory::Inventory,
    investigation::QUICK_INCIDENTS,
};

/// The time after which a history with a gap is read again, for a diagnosis on screen. The user may have pulled.
const GAP_TTL: Duration = Duration::from_secs(60);

/// All that a trace depends on.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct TraceKey {
    runbook: Text,
    object: ObjectRef,
    has_log: bool,
    revisions: Vec<Text>,
}

impl TraceKey {
    fn of(inventory: &Inventory, found: &Conclusion) -> Option<Self> {
        if !found.fault || found.is_brief {
            return None;
        }
        let cause = found.first()?;
        let apps = applications_of(inventory, found, cause);
        let apps = apps.iter().filter_map(|app| inventory.apps.get(&app.key));
        // An Application that cannot be rendered has no revision, only its error.
        let revisions: Vec<Text> = apps
            .map(|app| {
                app.error()
                    .map_or(&app.revision, |error| &error.message)
                    .clone()
            })
            .collect();
        (!revisions.is_empty()).then(|| Self {
            runbook: cause.runbook.clone(),
            object: inventory.workload_of(&cause.object),
            has_log: cause.evidence.iter().any(|evidence| evidence.log.is_some()),
            revisions,
        })
    }
}

#[derive(Default)]
pub(super) struct Traces {
    known: BTreeMap<TraceKey, (Instant, Arc<GitTrace>)>,
    /// At most one task, which ends with the context.
    reading: JoinSet<Vec<(TraceKey, Arc<GitTrace>)>>,
}

impl Traces {
    /// Adds the known traces to a scan, and starts to read the others.
    pub(super) fn add_to(
        &mut self,
        scan: &mut Scan,
        request: &ScanRequest,
        fixer: impl FnOnce() -> Option<Fixer>,
    ) {
        const KEPT: Duration = Duration::from_secs(3600);
        let read = self.reading.try_join_next().into_iter().flatten().flatten();
        self.known
            .extend(read.map(|(key, trace)| (key, (Instant::now(), trace))));
        let subjects = request.also.iter().chain(
            scan.incidents
                .iter()
                .take(QUICK_INCIDENTS)
                .map(|incident| &incident.subject),
        );
        let wanted: Vec<_> = subjects
            .filter_map(|subject| {
                let found = scan.diagnoses.get(subject)?;
                Some((
                    TraceKey::of(&request.inventory, found)?,
                    subject.clone(),
                    found.clone(),
                ))
            })
            .collect();
        self.known.retain(|key, (at, _)| {
            at.elapsed() < KEPT || wanted.iter().any(|(own, ..)| own == key)
        });
        let mut missing = BTreeMap::new();
        for (key, subject, found) in wanted {
            if let Some((at, trace)) = self.known.get(&key) {
                if **trace != GitTrace::default() {
                    scan.add_trace(&subject, trace, &request.runbooks, request.now);
                }
                if trace.commit.is_some()
                    || trace.gap.is_none()
                    || at.elapsed() < GAP_TTL
                    || !request.also.contains(&subject)
                {
                    continue;
                }
            }
            missing.insert(key, found);
        }
        if !missing.is_empty()
            && self.reading.is_empty()
            && let Some(fixer) = fixer().filter(Fixer::has_checkouts)
        {
            let inventory = request.inventory.clone();
            self.reading.spawn(async move {
                let mut read = Vec::new();
                for (key, found) in missing {
                    read.push((key, fixer.trace(&inventory, &found, 0).await));
                }
                read
            });
        }
        if !self.reading.is_empty() {
            scan.next_read = Some(Duration::from_secs(1));
        }
    }
}
