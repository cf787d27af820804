//! Diagnoses in rounds for the commands: each round reads what the one before showed a need for.

pub(crate) mod policy;

use std::{collections::BTreeSet, sync::Arc};

use crate::{
    context::Ctx,
    domain::{Kind, LogKey, LogSize, ObjectRef},
    fix::{Fixer, applications_of},
    insight::{
        diagnosis::{
            Conclusion, Description, DiagnosisInput, Reads, Runbooks, add_unread, conclusion_of,
            is_large, ready_logs, sampled_logs,
        },
        incidents::{Cache, Scan},
    },
    inventory::Inventory,
    snapshot::{Snapshot, fetcher::Batch},
};

/// Maximum number of rounds of reading. A log may name a ConfigMap, which names a Service, whose
/// pod has a log.
const ROUNDS: usize = 3;
/// The same for a quick scan.
const QUICK_ROUNDS: usize = 2;
/// Number of incidents for which a thorough scan reads more than the logs of failing containers.
pub(crate) const THOROUGH_INCIDENTS: usize = 50;
/// The same for a quick scan.
pub(crate) const QUICK_INCIDENTS: usize = 10;
/// Number of workloads of which a thorough scan reads more of the logs of a ready pod.
const READY_WORKLOADS: usize = 100;

/// How much a scan reads.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Depth<'a> {
    /// The last lines of the logs of failing containers, and what the worst incidents need. Unless
    /// the cluster is large, also those of one ready pod of each workload.
    Quick(Description),
    /// More of each log, for more incidents, and ready pods in any cluster. Only `namespace` is read
    /// thoroughly, if there is one.
    Thorough { namespace: Option<&'a str> },
    /// A thorough scan of all of a large cluster. It reads more than the last lines only of the worst
    /// incidents' own logs, and leaves only a part of each log in the snapshot.
    Wide(Description),
}

impl Depth<'_> {
    /// In a wide scan, words the causes of the worst incidents, whose evidence says what to read next.
    fn describe(
        self,
        cache: &mut Cache,
        input: &DiagnosisInput<'_>,
        scan: &mut Scan,
        count: usize,
    ) {
        if let Self::Wide(_) = self {
            let worst = scan.incidents.iter().take(count);
            let subjects: Vec<_> = worst.map(|incident| incident.subject.clone()).collect();
            cache.describe(input, scan, &subjects);
        }
    }

    fn batch(self, input: &DiagnosisInput<'_>, scan: &Scan) -> Batch {
        let (size, worst, namespace, workloads) = match self {
            Self::Quick(_) => (LogSize::Tail, QUICK_INCIDENTS, None, None),
            Self::Wide(_) => (
                LogSize::Sample,
                THOROUGH_INCIDENTS,
                None,
                Some(READY_WORKLOADS),
            ),
            Self::Thorough { namespace } => (
                LogSize::Recent,
                THOROUGH_INCIDENTS,
                namespace,
                Some(READY_WORKLOADS),
            ),
        };
        let mut reads = Reads::plan(
            input,
            scan.worst(namespace).take(worst).map(|found| &***found),
        );
        reads.add_owners(input.inventory);
        let ready = workloads.map(|count| ready_logs(input.inventory, namespace, count));
        let wanted = scan.wanted();
        if let Self::Wide(_) = self {
            let own = reads.own_logs.iter().map(|key| (key, LogSize::Recent));
            let running = reads.called_logs.iter().chain(ready.iter().flatten());
            let failed = wanted.iter().map(|key| (key, LogSize::Tail));
            return batch(
                own.chain(running.map(|key| (key, size))).chain(failed),
                &reads,
            );
        }
        let logs = reads.logs().chain(ready.iter().flatten()).chain(&wanted);
        let sampled = sampled_logs(input.inventory, namespace);
        let is_sampled = BTreeSet::from_iter(&sampled);
        let needed = logs.map(|key| {
            if is_sampled.contains(key) {
                (key, size.max(LogSize::Sample))
            } else {
                (key, size)
            }
        });
        let others = sampled.iter().map(|key| (key, LogSize::Sample));
        batch(needed.chain(others), &reads)
    }
}

fn batch<'a>(logs: impl Iterator<Item = (&'a LogKey, LogSize)>, reads: &Reads) -> Batch {
    let mut seen = BTreeSet::new();
    let logs = logs.filter(|(key, _)| seen.insert(*key));
    Batch {
        logs: logs.map(|(key, size)| (key.clone(), size)).collect(),
        details: reads.details.clone(),
    }
}

/// Returns what a diagnosis reads.
pub(super) fn input<'a>(
    ctx: &'a Ctx,
    snapshot: &'a Snapshot,
    runbooks: &'a Runbooks,
) -> DiagnosisInput<'a> {
    DiagnosisInput {
        inventory: &snapshot.inventory,
        logs: &snapshot.logs,
        runbooks,
        profile: &ctx.profile,
        now: snapshot.now,
    }
}

/// Diagnoses one object, and reads what that needs. Its own logs are read whole.
pub(crate) async fn diagnose_object(
    ctx: &Ctx,
    snapshot: &mut Snapshot,
    runbooks: &Runbooks,
    object: &ObjectRef,
) -> Option<Conclusion> {
    let fixer = Fixer::new(ctx, snapshot.reader(), None);
    diagnose_with(ctx, snapshot, runbooks, object, &fixer).await
}

/// Like [`diagnose_object`], with the checkouts of a fixer, which keeps what it builds for the fix.
pub(crate) async fn diagnose_with(
    ctx: &Ctx,
    snapshot: &mut Snapshot,
    runbooks: &Runbooks,
    object: &ObjectRef,
    fixer: &Fixer,
) -> Option<Conclusion> {
    // The rounds and the scan share the digests of the logs.
    let memo = Arc::default();
    let diagnose =
        |snapshot: &Snapshot| conclusion_of(&input(ctx, snapshot, runbooks), object, &memo);
    let mut diagnosis = diagnose(snapshot)?;
    let rounds = if snapshot.is_live() { ROUNDS } else { 0 };
    for _ in 0..rounds {
        let input = input(ctx, snapshot, runbooks);
        // Only the log of a pod may show that its volume is full.
        let user = failing_user(&snapshot.inventory, object);
        let user = user.and_then(|pod| conclusion_of(&input, &pod, &memo));
        let reads = Reads::plan(
            &input,
            [&diagnosis].into_iter().chain(&user).map(|found| &**found),
        );
        if !snapshot.fetch(batch(reads.sized_logs(), &reads)).await {
            break;
        }
        diagnosis = diagnose(snapshot)?;
    }
    let input = input(ctx, snapshot, runbooks);
    Cache::brief(memo).reconcile(&input, &mut diagnosis);
    add_unread(&input, &mut diagnosis);
    if fixer.has_checkouts() {
        let trace = snapshot
            .wait_line()
            .during(
                "the commits",
                Box::pin(fixer.trace(&snapshot.inventory, &diagnosis, 0)),
            )
            .await;
        diagnosis.add_trace(trace, &snapshot.inventory, runbooks, snapshot.now);
    }
    Some(diagnosis)
}

/// Returns a pod that uses a PVC and is not ready.
fn failing_user(inventory: &Inventory, object: &ObjectRef) -> Option<ObjectRef> {
    if object.kind != Kind::Claim.as_str() {
        return None;
    }
    let mut users = inventory.pods_of_claim(&object.key);
    Some(
        users
            .find(|pod| !pod.is_ready() && pod.phase != "Succeeded")?
            .reference(),
    )
}

/// Scans the cluster for incidents, and reads what that needs. The loss of nodes is not simulated.
pub(crate) async fn scan(
    ctx: &Ctx,
    snapshot: &mut Snapshot,
    runbooks: &Runbooks,
    depth: Depth<'_>,
) -> Scan {
    let mut cache = match depth {
        Depth::Quick(Description::Brief) | Depth::Wide(Description::Brief) => {
            Cache::brief(Arc::default())
        }
        _ => Cache::parallel(),
    };
    let mut rounds = match depth {
        _ if !snapshot.is_live() => 0,
        Depth::Quick(_) => QUICK_ROUNDS,
        Depth::Thorough { .. } | Depth::Wide(_) => ROUNDS,
    };
    // The first logs outdate much of a scan, so the objects without a symptom wait for them.
    if rounds > 0 {
        let input = input(ctx, snapshot, runbooks);
        let mut scan = cache.scan_symptoms(&input);
        depth.describe(&mut cache, &input, &mut scan, THOROUGH_INCIDENTS);
        let batch = depth.batch(&input, &scan);
        snapshot.fetch(batch).await;
        rounds -= usize::from(is_large(&snapshot.inventory));
    }

    let mut scan_now = |snapshot: &mut Snapshot| {
        if let Depth::Wide(_) = depth {
            snapshot.logs = cache.compact_logs(&input(ctx, snapshot, runbooks));
        }
        let input = input(ctx, snapshot, runbooks);
        cache.digest_logs(&input);
        let mut scan = cache.scan_without_losses(&input, &[]);
        depth.describe(&mut cache, &input, &mut scan, THOROUGH_INCIDENTS);
        scan
    };
    let mut scan = scan_now(snapshot);
    for _ in 0..rounds {
        let batch = depth.batch(&input(ctx, snapshot, runbooks), &scan);
        if !snapshot.fetch(batch).await {
            break;
        }
        scan = scan_now(snapshot);
    }
    depth.describe(
        &mut cache,
        &input(ctx, snapshot, runbooks),
        &mut scan,
        usize::MAX,
    );
    // Without the cache, adding a trace copies no diagnosis.
    drop(cache);
    let fixer = Fixer::new(ctx, snapshot.reader(), None);
    if fixer.has_checkouts() {
        let (namespace, count) = match depth {
            Depth::Thorough { namespace } => (namespace, THOROUGH_INCIDENTS),
            _ => (None, QUICK_INCIDENTS),
        };
        let worst: Vec<_> = scan
            .worst(namespace)
            .filter(|found| {
                found.first().is_some_and(|cause| {
                    !applications_of(&snapshot.inventory, found, cause).is_empty()
                })
            })
            .take(count)
            .cloned()
            .collect();
        for found in worst {
            let trace = Box::pin(fixer.trace(&snapshot.inventory, &found, 0)).await;
            scan.add_trace(
                &found.subject,
                &trace,
                &snapshot.inventory,
                runbooks,
                snapshot.now,
            );
        }
    }
    crate::stores::incident_log::of(ctx, &snapshot.inventory).mark_snoozed(
        &mut scan.incidents,
        &snapshot.inventory,
        snapshot.now,
    );
    scan
}
