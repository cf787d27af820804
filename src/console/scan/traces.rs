//! Reads in the background what Git shows about the incidents, and adds it to the scans.

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use tokio::task::JoinSet;

use super::ScanRequest;
use crate::{
    domain::{ObjectRef, Text, Time},
    fix::{Fixer, applications_of},
    insight::{
        commits::{GitTrace, onset},
        diagnosis::Conclusion,
        incidents::Scan,
    },
    inventory::Inventory,
    investigation::QUICK_INCIDENTS,
};

/// The time after which a history with a gap is read again, for a diagnosis on screen. The user may have deepened it.
const GAP_TTL: Duration = Duration::from_secs(60);

/// All that a trace depends on.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct TraceKey {
    runbook: Text,
    object: ObjectRef,
    has_log: bool,
    revisions: Vec<Text>,
    /// The commits of the checkouts and of their upstream branches.
    tips: Vec<[String; 2]>,
    onset: Option<Time>,
}

impl TraceKey {
    fn of(inventory: &Inventory, found: &Conclusion, now: Time) -> Option<Self> {
        if !found.fault || found.is_brief {
            return None;
        }
        let cause = found.first()?;
        let apps = applications_of(inventory, found, cause);
        let apps = apps.iter().filter_map(|app| inventory.apps.get(&app.key));
        // An Application that cannot be rendered has no revision, only its error.
        let revisions: Vec<Text> = apps
            .flat_map(|app| {
                let compared = app.error().map_or(&app.revision, |error| &error.message);
                [compared.clone(), app.deployed().into()]
            })
            .collect();
        (!revisions.is_empty()).then(|| Self {
            runbook: cause.runbook.clone(),
            object: inventory.workload_of(&cause.object),
            has_log: cause.evidence.iter().any(|evidence| evidence.log.is_some()),
            revisions,
            tips: inventory
                .checkouts
                .iter()
                .map(|checkout| [checkout.head.clone(), checkout.upstream.clone()])
                .collect(),
            onset: onset(inventory, found, cause, now),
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
    /// Returns the last trace of a cause, if that has a fix. It stands in while Git is read again, so that the
    /// advice does not come back between two stages of a repair.
    fn last_with_fix(&self, key: &TraceKey) -> Option<&Arc<GitTrace>> {
        let earlier = self
            .known
            .iter()
            .filter(|(own, _)| (&own.runbook, &own.object) == (&key.runbook, &key.object));
        let (_, trace) = earlier.map(|(_, read)| read).max_by_key(|(at, _)| *at)?;
        trace.fix.is_some().then_some(trace)
    }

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
                    TraceKey::of(&request.inventory, found, request.now)?,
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
                    scan.add_trace(
                        &subject,
                        trace,
                        &request.inventory,
                        &request.runbooks,
                        request.now,
                    );
                }
                if trace.commit.is_some()
                    || trace.gap.is_none()
                    || at.elapsed() < GAP_TTL
                    || !request.also.contains(&subject)
                {
                    continue;
                }
            } else if let Some(trace) = self.last_with_fix(&key) {
                scan.add_trace(
                    &subject,
                    trace,
                    &request.inventory,
                    &request.runbooks,
                    request.now,
                );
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
