//! Follows a failing custom resource to the failing objects that it refers to, names in its status,
//! or owns.

use crate::{
    domain::{Custom, Lookup, Meta, Object, ObjectRef, Owner},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            lookup::words,
            rules,
        },
        graph::Relation,
        health::status::{self, Problem, Status},
    },
};

/// Maximum number of related objects to examine per resource.
const MAX_RELATED: usize = 4;

/// Kinds that do nothing, and report nothing, unless their namespace has an object of one of the others.
const COMPANIONS: [(&str, &str, &[&str]); 5] = [
    (
        "metallb.io",
        "IPAddressPool",
        &["L2Advertisement", "BGPAdvertisement"],
    ),
    ("metallb.io", "BGPAdvertisement", &["BGPPeer"]),
    ("velero.io", "Schedule", &["BackupStorageLocation"]),
    ("argoproj.io", "EventSource", &["EventBus"]),
    ("argoproj.io", "Sensor", &["EventBus"]),
];
/// Seconds within which the objects of one installation are applied.
const COMPANION_GRACE: i64 = 300;

/// Reports an object whose companion is known to be absent. Returns whether it is.
pub(crate) fn lacks_companion(cx: &mut Context<'_>, object: &Custom) -> bool {
    let mut known = COMPANIONS.into_iter();
    let Some((.., needed)) = known
        .find(|(group, kind, _)| object.kind == *kind && object.api_version.starts_with(group))
    else {
        return false;
    };
    let inventory = cx.inventory();
    let namespace = object.meta.namespace();
    let is_absent = |kind: &&str| match inventory.list_of(kind, namespace) {
        Lookup::Found(all) => all.is_empty(),
        other => other.is_absent(),
    };
    let is_new = object
        .meta
        .created
        .time()
        .is_some_and(|at| cx.is_newer_than(at, COMPANION_GRACE));
    if is_new || !needed.iter().all(is_absent) {
        return false;
    }
    let reference = object.reference();
    let needed = needed.join(" or ");
    let text = format!("{namespace} has no {needed}");
    cx.fail(&text, "");
    let evidence = vec![field(&reference, "(compared with its namespace)", text)];
    // Another program may do the companion's work.
    let cause = causes::COMPANION_MISSING;
    let facts = [("needed", &*needed)];
    let finding = Finding::new(cause, &reference, confidence::STRONG)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
    true
}

/// Reports an object that is known to be absent, and that both the spec and a problem name. The spec
/// alone may name what the controller has yet to create.
fn missing_reference(
    cx: &mut Context<'_>,
    object: &Custom,
    missing: &ObjectRef,
    problems: &[Problem],
) {
    let reference = object.reference();
    let name = &missing.key.name;
    let is_named = |problem: &&Problem| words::contains_word(&problem.text, name);
    if name == object.meta.name() {
        return;
    }
    let Some(problem) = problems.iter().find(is_named) else {
        return;
    };
    let name = format!("{} {name}", missing.kind);
    let state = cx.inventory().exists(missing);
    if let values @ Some(_) = Comparison::absent(field(&reference, "spec", &name), &state) {
        let evidence = vec![field(&reference, &problem.path, &problem.text)];
        let cause = causes::COMPANION_MISSING;
        let facts = [("missing", &*name)];
        let finding = Finding::new(cause, &reference, confidence::CONFIRMED)
            .evidence(evidence)
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
    }
}

/// Examines the related objects. Returns whether one of them has a cause of its own.
pub(crate) fn examine(
    cx: &mut Context<'_>,
    object: &Custom,
    problems: &[Problem],
    is_matched: bool,
) -> bool {
    let graph = cx.graph();
    let reference = object.reference();
    let mut related = graph.targets(&reference, Relation::RefersTo);
    if !is_matched {
        for named in related.iter() {
            missing_reference(cx, object, named, problems);
        }
    }
    let secrets = related.iter().filter(|named| named.kind == "Secret");
    let writers: Vec<_> = secrets
        .flat_map(|secret| graph.writers_of(&secret.key))
        .collect();
    related.extend(writers.iter().map(|writer| writer.reference()));
    related.extend(by_convention(cx, object, problems));
    let failing = cx.memo.failing_resources(&cx.input);
    let failing = failing.iter().filter(|other| {
        let named = |problem: &Problem| names(&problem.text, object, other);
        (owns(object, &other.meta) || problems.iter().any(named)) && !owns(other, &object.meta)
    });
    related.extend(failing.map(|other| other.reference()));
    related.retain(|other| *other != reference && is_failing(cx, other));
    let is_unwell = |other: &ObjectRef| {
        let found = cx.inventory().object(other);
        found.is_some_and(|found| !matches!(found, Object::Custom(_)) && looks_unwell(&found))
    };
    let owned = graph.targets(&reference, Relation::Owns);
    related.extend(owned.into_iter().filter(is_unwell));
    let before = cx.findings.mark();
    let mut explained = false;
    for other in related.iter().take(MAX_RELATED) {
        rules::resource(cx, other);
        explained |= cx
            .findings
            .iter()
            .any(|finding| finding.object == *other && !finding.symptom);
    }
    explained || cx.has_root_cause_since(before, confidence::WEAK)
}

/// Whether the state of an object suggests that it is worth examining.
pub(crate) fn looks_unwell(object: &Object) -> bool {
    match object {
        Object::Pod(pod) => !pod.is_ready(),
        Object::Workload(workload) => workload.ready < workload.desired || workload.is_refused(),
        Object::Claim(claim) => claim.phase != "Bound",
        Object::Job(job) => job.succeeded == 0,
        Object::Vm(vm) => !vm.is_in_order(),
        Object::Custom(custom) => custom.conditions.iter().any(|own| own.is_bad()),
        _ => false,
    }
}

fn is_failing(cx: &Context<'_>, object: &ObjectRef) -> bool {
    let Some(Object::Custom(custom)) = cx.inventory().object(object) else {
        return false;
    };
    matches!(
        status::of(cx.inventory(), &custom, cx.input.now),
        Status::Failing(_)
    )
}

pub(crate) fn owns(owner: &Custom, meta: &Meta) -> bool {
    let is_owner = |owner_ref: &Owner| {
        owner_ref.name == *owner.meta.name()
            && owner.kind.split('.').next() == Some(&owner_ref.kind)
    };
    meta.owners.iter().any(is_owner)
        && (owner.meta.namespace().is_empty() || owner.meta.namespace() == meta.namespace())
}

/// Whether a message of `speaker` names an object together with its kind. Of an object in another
/// namespace, it must give that too.
fn names(message: &str, speaker: &Custom, object: &Custom) -> bool {
    let kind = object.kind.split('.').next().unwrap_or_default();
    let namespace = object.meta.namespace();
    let is_in_reach = namespace.is_empty()
        || speaker.meta.namespace().is_empty()
        || speaker.meta.namespace() == namespace
        || words::contains_word(message, namespace);
    is_in_reach
        && message.contains(&**object.meta.name())
        && words::contains_word(message, object.meta.name())
        && message.to_lowercase().contains(&kind.to_lowercase())
}

/// Returns references that are plain names, and dependencies that no field states.
fn by_convention(cx: &Context<'_>, object: &Custom, problems: &[Problem]) -> Vec<ObjectRef> {
    let named = |kind: &str, namespace: Option<&str>, path: &str| {
        Some(ObjectRef::new(
            kind,
            namespace.unwrap_or(object.meta.namespace()),
            object.text(path)?,
        ))
    };
    let of_kind = |kind: &str| {
        cx.inventory()
            .custom(kind)
            .into_iter()
            .flat_map(|table| table.iter())
    };
    let mut all = vec![
        named("BackupStorageLocation", None, "spec.storageLocation"),
        named(
            "CatalogSource",
            object.text("spec.sourceNamespace"),
            "spec.source",
        ),
        named("ClusterServiceVersion", None, "status.currentCSV"),
        named("InstallPlan", None, "status.installPlanRef.name"),
        named("GatewayClass", Some(""), "spec.gatewayClassName"),
    ];

    let mentions = |phrase: &str| problems.iter().any(|problem| problem.text.contains(phrase));
    if mentions("metrics.k8s.io") || mentions("metrics API") {
        let metrics =
            of_kind("APIService").filter(|api| api.meta.name().ends_with("metrics.k8s.io"));
        all.extend(metrics.map(|api| Some(api.reference())));
    }
    if object.kind == "ClusterExtension" && mentions("catalog") {
        all.extend(of_kind("ClusterCatalog").map(|catalog| Some(catalog.reference())));
    }
    if object.kind.starts_with("Ceph") {
        all.extend(of_kind("CephCluster").map(|cluster| Some(cluster.reference())));
    }
    all.into_iter().flatten().collect()
}
