//! The rules for a sync, an Application, a namespace or an owner that waits for the guard.

use crate::{
    domain::{App, Claim, Namespace, Object, Phase, Volume, Workload, join_truncated},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            lookup::conditions,
            rules::{DELETION_GRACE, argocd::sync},
        },
        volumes::{
            keeping::RETAIN,
            terminating::terminating_namespace,
            waiting::{
                Deleter, Wait, is_exposed, is_only_refused, prunes, refusal_in, refused_condition,
                unfinished_sync,
            },
        },
    },
    text::shell_words,
};

/// The number of PVCs that a title names, and that the evidence quotes.
const MAX_NAMED: usize = 4;

/// Examines an Application. If only the guard has stopped its sync or its deletion, returns whether that still
/// waits. The errors that quote the guard then say nothing more.
pub(crate) fn examine_app(cx: &mut Context<'_>, app: &App) -> Option<bool> {
    let is_only_reason = app.operation.as_ref().is_some_and(is_only_refused);
    let Some(wait) = Wait::of_app(cx.inventory(), app, cx.input.now) else {
        let is_over = app.meta.deleting.is_none() && unfinished_sync(app).is_none();
        return (is_only_reason && is_over).then_some(false);
    };
    let explains_all = match wait.deleter {
        Deleter::Sync(_, sync) => {
            is_only_reason || sync.phase == Phase::Running && !app.is_retrying()
        }
        _ => true,
    };
    if explains_all || wait.needs_keeping() {
        report(cx, &wait);
    }
    explains_all.then_some(true)
}

/// Examines a Terminating namespace. Returns whether it waits.
pub(super) fn examine_namespace(cx: &mut Context<'_>, namespace: &Namespace) -> bool {
    let wait = Wait::of_namespace(cx.inventory(), namespace, cx.input.now);
    wait.inspect(|wait| report(cx, wait)).is_some()
}

/// Examines an object that may be deleted in the foreground. Returns whether it waits.
pub(crate) fn examine_owner(cx: &mut Context<'_>, owner: &Object) -> bool {
    let wait = Wait::of_owner(cx.inventory(), owner.meta(), cx.input.now);
    let is_late = |wait: &Wait<'_>| {
        wait.needs_keeping() || cx.is_terminating_for(owner.meta(), DELETION_GRACE)
    };
    wait.filter(is_late)
        .inspect(|wait| report(cx, wait))
        .is_some()
}

/// Examines a PVC or a StatefulSet. A PVC that waits still works, so it explains no fault of its pods.
pub(crate) fn examine_subject(cx: &mut Context<'_>, subject: &Object) -> bool {
    let inventory = cx.inventory();
    let wait = match subject {
        Object::Claim(pvc)
            if is_exposed(inventory, pvc) && terminating_namespace(inventory, pvc).is_none() =>
        {
            Wait::of_pvc(inventory, pvc, cx.input.now)
        }
        Object::Workload(set) if set.drops_claims && set.current < set.desired => {
            let pvcs = inventory.claims.in_namespace(set.meta.namespace());
            pvcs.filter(|pvc| blocks_pod(set, pvc))
                .find_map(|pvc| Wait::of_pvc(inventory, pvc, cx.input.now))
        }
        _ => None,
    };
    wait.inspect(|wait| report(cx, wait)).is_some()
}

/// A StatefulSet that is scaled up again creates no pod while the former one still owns the PVC.
fn blocks_pod(set: &Workload, pvc: &Claim) -> bool {
    let ordinal = set.number_of_claim(pvc.meta.name());
    ordinal.is_some_and(|ordinal| ordinal < set.desired) && is_of_pod(pvc)
}

fn is_of_pod(pvc: &Claim) -> bool {
    pvc.meta.owners.iter().any(|owner| owner.kind == "Pod")
}

pub(crate) fn reclaim_policy(pv: &Volume) -> Evidence {
    field(
        &pv.reference(),
        "spec.persistentVolumeReclaimPolicy",
        &*pv.reclaim,
    )
}

fn report(cx: &mut Context<'_>, wait: &Wait<'_>) {
    let (waiter, how) = describe(wait);
    let (runbook, pvcs, other_policy) = match wait.needs_keeping() {
        true => (
            causes::WAITS_FOR_GUARD,
            [&*wait.to_keep, &*wait.to_mark].concat(),
            RETAIN,
        ),
        false if how == "given up" => (causes::GUARD_SYNC_GIVEN_UP, wait.kept.clone(), "Delete"),
        false => (causes::GUARD_AWAITS_RETRY, wait.kept.clone(), "Delete"),
    };
    let keys: Vec<String> = pvcs.iter().map(|pvc| pvc.meta.key.to_string()).collect();
    let named = &pvcs[..pvcs.len().min(MAX_NAMED)];
    let volumes = &cx.inventory().volumes;
    let pvs = named.iter().filter_map(|pvc| volumes.find("", &pvc.volume));
    let mut policies: Vec<Evidence> = pvs.map(|pv| reclaim_policy(pv)).collect();
    let values = policies
        .pop()
        .and_then(|policy| Comparison::differs(policy, other_policy));
    let evidence = [attempts(wait.deleter, named), policies].concat();

    let noun = if keys.len() == 1 { "PVC" } else { "PVCs" };
    let names = format!("{noun} {}", join_truncated(&keys, MAX_NAMED));
    // Only the keeping of all volumes marks those that are exempt.
    let each = if wait.to_mark.is_empty() {
        shell_words(&keys)
    } else {
        String::new()
    };
    let mut facts = vec![("waiter", &*waiter), ("how", how)];
    facts.extend((!keys.is_empty()).then_some(("pvcs", &*names)));
    facts.extend((!each.is_empty()).then_some(("each", &*each)));
    if let Deleter::Sync(app, _) | Deleter::Cascade(app) = wait.deleter {
        facts.push(("app", &**app.meta.name()));
    }
    if matches!(wait.deleter, Deleter::Sync(app, sync) if prunes(app, sync)) {
        facts.push(("prune", "--prune"));
    }
    if how == "owner" && pvcs.iter().any(|pvc| is_of_pod(pvc)) {
        facts.push(("scaled", "true"));
    }
    cx.fail(format!("the guard has stopped {waiter}"), keys.join(", "));
    let finding = Finding::new(runbook, &wait.root(), confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Returns what waits, and the word by which the runbooks choose their steps.
fn describe(wait: &Wait<'_>) -> (String, &'static str) {
    let is_up_to_argocd = wait.needs_keeping() || refused_condition(wait.deleter).is_some();
    match wait.deleter {
        Deleter::Sync(_, sync) if sync.phase == Phase::Running => ("the sync".into(), "sync"),
        Deleter::Sync(..) => ("the sync".into(), "given up"),
        Deleter::Cascade(_) if is_up_to_argocd => {
            ("the deletion of the Application".into(), "cascade")
        }
        Deleter::Namespace(namespace) => (
            format!("the deletion of namespace {}", namespace.meta.name()),
            "namespace",
        ),
        Deleter::Cascade(_) | Deleter::Collector(_) => ("the garbage collector".into(), "owner"),
    }
}

/// Quotes what shows that the PVCs are to be deleted.
fn attempts(deleter: Deleter<'_>, pvcs: &[&Claim]) -> Vec<Evidence> {
    let (object, meta) = match deleter {
        Deleter::Sync(app, sync) => {
            let refused = sync
                .results
                .iter()
                .find(|result| refusal_in(&result.message).is_some());
            let signal = match refused {
                Some(result) => sync::result_of(&app.reference(), result),
                None => sync::message(&app.reference(), sync),
            };
            return vec![signal.evidence()];
        }
        Deleter::Collector(_) => return pvcs.iter().map(|pvc| former_owners(pvc)).collect(),
        Deleter::Cascade(app) => (app.reference(), &app.meta),
        Deleter::Namespace(namespace) => (namespace.reference(), &namespace.meta),
    };
    let refusal = refused_condition(deleter)
        .map(|condition| conditions::signal(&object, condition).evidence());
    let since = meta.deleting.time();
    let deleted = since.map(|at| field(&object, "metadata.deletionTimestamp", at.to_string()));
    refusal.into_iter().chain(deleted).collect()
}

fn former_owners(pvc: &Claim) -> Evidence {
    let owners = pvc.meta.owners.iter();
    let names: Vec<String> = owners
        .map(|owner| format!("{} {}", owner.kind, owner.name))
        .collect();
    let quote = format!("{}, which was deleted", names.join(", "));
    field(&pvc.reference(), "metadata.ownerReferences", quote)
}
