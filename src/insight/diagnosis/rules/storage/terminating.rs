//! The rules for a PVC that is being deleted: what holds it, what deleted it, and whether its data goes.

use std::sync::Arc;

use super::{data_source, guard, predecessor};
use crate::{
    domain::{
        App, Claim, Key, Kind, Namespace, Object, ObjectRef, Pod, Time, counted, join_truncated,
        short_revision,
    },
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::Finding,
                signal::{field, uses},
            },
            rules,
        },
        volumes::{
            keeping::RETAIN,
            terminating::{
                at_risk_in, holders, is_at_risk, is_still_wanted, terminating_namespace,
            },
            waiting::is_exposed,
        },
    },
    inventory::Inventory,
    text::shell_words,
};

/// Seconds that a PVC which nothing wants any more may wait for its pods to terminate.
const DELETION_GRACE: i64 = 90;

/// Examines a PVC that was deleted at a time. Returns whether that is a fault.
pub(super) fn examine(cx: &mut Context<'_>, pvc: &Claim, since: Time) -> bool {
    if predecessor::unfinished_rebind(cx, &pvc.meta.key) {
        return true;
    }
    let is_normal =
        !is_still_wanted(cx.inventory(), pvc) && cx.is_newer_than(since, DELETION_GRACE);
    cx.expect(
        is_normal,
        "the PVC's deletion has just started",
        "the PVC is Terminating",
        format!("deleted at {since}"),
    );
    if !is_normal {
        report(cx, pvc);
    }
    !is_normal
}

/// Examines a PVC that goes with its namespace. Returns whether its data is at risk for that reason.
pub(super) fn with_namespace(cx: &mut Context<'_>, pvc: &Claim) -> bool {
    let namespace = terminating_namespace(cx.inventory(), pvc);
    namespace.is_some_and(|namespace| {
        is_at_risk(cx.inventory(), pvc) && !is_stuck(cx, pvc) && of_namespace(cx, namespace)
    })
}

/// What holds such a PVC says more than its namespace.
fn is_stuck(cx: &Context<'_>, pvc: &Claim) -> bool {
    cx.is_terminating_for(&pvc.meta, DELETION_GRACE)
}

/// Reports the PVCs that lose their data with a Terminating namespace, or for which it waits. Returns whether
/// there are any.
pub(crate) fn of_namespace(cx: &mut Context<'_>, namespace: &Namespace) -> bool {
    let inventory = cx.inventory();
    let name = namespace.meta.name();
    let Some(since) = namespace.meta.deleting.time() else {
        return false;
    };
    let pvcs = at_risk_in(inventory, name);
    if pvcs.iter().all(|pvc| is_exposed(inventory, pvc)) && guard::examine_namespace(cx, namespace)
    {
        return true;
    }
    if pvcs.iter().all(|pvc| is_stuck(cx, pvc)) {
        return false;
    }
    let object = namespace.reference();
    let deleted = field(&object, "metadata.deletionTimestamp", since.to_string());
    let pvs = pvcs
        .iter()
        .filter_map(|pvc| inventory.volumes.find("", &pvc.volume));
    let mut policies: Vec<Evidence> = pvs.map(|pv| guard::reclaim_policy(pv)).collect();
    // without its PV, it is not known that a volume is deleted
    let values = policies
        .pop()
        .and_then(|policy| Comparison::differs(policy, RETAIN));
    let names: Vec<&str> = pvcs.iter().map(|pvc| pvc.meta.name().as_str()).collect();
    let keys: Vec<String> = pvcs.iter().map(|pvc| pvc.meta.key.to_string()).collect();
    cx.fail(
        format!(
            "Namespace {name} is being deleted with {}",
            counted(pvcs.len(), "PVC")
        ),
        names.join(", "),
    );
    let facts = [
        ("namespace", name.as_str()),
        ("count", &counted(pvcs.len(), "PVC")),
        ("pvcs", &join_truncated(&names, 4)),
        ("each", &shell_words(&keys)),
    ];
    let evidence = [vec![deleted], policies].concat();
    let finding = Finding::new(causes::NAMESPACE_DELETES_PVCS, &object, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    true
}

/// Examines the PVCs whose data goes when a pod or a workload restarts. Returns whether there is one.
pub(crate) fn examine_user(cx: &mut Context<'_>, user: &Object) -> bool {
    let inventory = cx.inventory();
    let pvcs: Vec<Key> = match user {
        Object::Pod(_) | Object::Vm(_) => predecessor::pvcs_of(cx, user),
        Object::Workload(workload)
            if workload.template.claims().next().is_some()
                || !workload.claim_templates.is_empty() =>
        {
            predecessor::pvcs_of(cx, user)
        }
        _ => return false,
    };
    let mut pvcs = pvcs.iter().filter_map(|key| inventory.claims.get(key));
    let pvc = pvcs.find(|pvc| is_at_risk(inventory, pvc));
    pvc.is_some_and(|pvc| rules::resource(cx, &pvc.reference()))
}

fn report(cx: &mut Context<'_>, pvc: &Claim) {
    let inventory = cx.inventory();
    let object = pvc.reference();
    let users: Vec<&Pod> = holders(inventory, pvc).collect();
    cx.expect(
        users.is_empty(),
        "no pod uses the PVC",
        "the PVC is still in use",
        counted(users.len(), "pod"),
    );
    let Some(first) = users.first() else {
        let evidence = data_source::unfinished_snapshots(cx, pvc);
        return rules::report_finalizers(cx, &object, &pvc.meta, confidence::SUPPORTED, evidence);
    };
    let names: Vec<String> = users
        .iter()
        .map(|pod| pod.meta.name().to_string())
        .collect();
    let (deleter, record) = deleter(inventory, pvc).unzip();
    let values = rules::held_by_finalizers(&object, &pvc.meta);
    let held = values.iter().flat_map(Comparison::evidence).cloned();
    let evidence: Vec<_> = record
        .into_iter()
        .chain(held)
        .chain(users.iter().map(|pod| uses(pod, pvc.meta.name())))
        .collect();
    let facts = [
        ("pods", &*names.join(", ")),
        ("each", &shell_words(&names)),
        ("claim", pvc.meta.name()),
        ("deleter", &deleter.unwrap_or_default()),
    ];
    let finding = Finding::new(
        causes::PVC_PROTECTION_IN_USE,
        &first.reference(),
        confidence::CERTAIN,
    )
    .evidence(evidence)
    .facts(&facts)
    .confirmed_by(values);
    cx.report(finding);
}

/// Says what deleted a PVC, worded to follow its name, if an object records that.
fn deleter(inventory: &Inventory, pvc: &Claim) -> Option<(String, Evidence)> {
    let meta = &pvc.meta;
    let object = pvc.reference();
    let pruned = |app: &&Arc<App>| {
        let sync = app.operation.as_ref().filter(|sync| !sync.dry_run)?;
        let mut results = sync
            .results
            .iter()
            .filter(|result| result.status == "Pruned");
        results.find(|result| {
            ObjectRef::new(&result.kind, &result.namespace, &result.name) == object
        })?;
        let quote = format!(
            "PVC {} Pruned, revision {}",
            meta.name(),
            short_revision(&sync.revision)
        );
        Some((
            format!("was pruned by Argo CD app {}", app.meta.name()),
            field(&app.reference(), "status.operationState.syncResult", quote),
        ))
    };
    let apps = inventory.apps_managing(Kind::Claim.as_str(), meta);
    apps.iter().find_map(pruned).or_else(|| {
        let namespace = ObjectRef::new(Kind::Namespace.as_str(), "", meta.namespace());
        let owners = meta
            .owners
            .iter()
            .map(|owner| inventory.owner_reference(owner, meta.namespace()));
        let mut containers = owners
            .chain(apps.iter().map(|app| app.reference()))
            .chain([namespace]);
        containers.find_map(|container| {
            let since = inventory
                .object(&container)?
                .meta()
                .deleting
                .time()
                .filter(|at| Some(*at) <= meta.deleting.time())?;
            Some((
                format!("was deleted with {} {}", container.kind, container.key.name),
                field(&container, "metadata.deletionTimestamp", since.to_string()),
            ))
        })
    })
}
