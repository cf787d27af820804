//! Finds log lines about an object in other pods: its controller, or a program that depends on it.

use std::collections::BTreeMap;

use crate::{
    domain::{Custom, LogKey, ObjectRef, Pod},
    insight::diagnosis::{
        Evidence,
        engine::{context::Context, signal::Signal},
        logs::digest::Entry,
        lookup::{csi_drivers, log_evidence, log_tail},
    },
};

/// Controllers that log errors which they do not report in the object's status, by kind of object.
const CONTROLLERS: [(&str, &str); 7] = [
    ("DataVolume", "cdi-deployment"),
    ("VirtualMachineInstance", "virt-controller"),
    ("Certificate", "cert-manager"),
    ("ExternalSecret", "external-secrets"),
    ("VolumeSnapshot", "snapshot-controller"),
    ("Backup", "velero"),
    ("BackupStorageLocation", "velero"),
];
/// Shorter names match unrelated text in logs too often.
const SHORTEST: usize = 4;
/// Maximum number of containers of one controller whose logs are read.
const MOST: usize = 6;
/// No more logs are requested once a cause has this confidence.
const KNOWN: f64 = 0.65;
/// Weight of another program's log line, slightly below that of the object's own status.
const SECOND_HAND: f64 = 0.9;

/// Matches the errors that other pods log about the examined objects. If a cause is already known,
/// they only add evidence to it.
pub(crate) fn listen(cx: &mut Context<'_>) {
    let known = cx.knows(KNOWN);
    let seen: Vec<ObjectRef> = cx.seen().cloned().collect();
    for (kind, controller) in CONTROLLERS {
        if !known && seen.iter().any(|one| one.kind == kind) {
            log_evidence::ask(cx, controller);
        }
    }
    let mentions = cx.mentions();
    for one in &seen {
        for name in names(cx, one) {
            let lines = mentions.of(&name).filter(|(key, entry)| {
                !cx.has_seen(&ObjectRef::new("Pod", &key.namespace, &key.pod))
                    && is_in_reach(key, &entry.text, one)
            });
            let last: BTreeMap<&LogKey, &Entry> = lines.take(MOST * 8).collect();
            for (key, entry) in last {
                complaint(
                    cx,
                    &Signal::line(one, "event:Said", key, &entry.text, None),
                    known,
                );
            }
        }
    }
}

/// Matches the last error of each container whose name contains `name_part`, preferring an error
/// about `object`. Requests the logs that were not fetched yet.
pub(crate) fn of_controller(cx: &mut Context<'_>, object: &ObjectRef, word: &str) {
    let pods = cx.inventory().pods.iter().filter(|one| !one.is_finished());
    let all = pods.flat_map(|one| {
        one.spec
            .containers
            .iter()
            .map(move |container| (one, container))
    });
    let own = all.filter(|(_, container)| container.name.contains(word));
    for (one, container) in own.take(MOST) {
        cx.request_log(one, &container.name);
        let key = LogKey::of(&one.meta.key, &container.name, false);
        let Some(digest) = cx.digest(&key) else {
            continue;
        };
        // A controller that fails entirely does not name the objects that it manages.
        let named = digest
            .errors()
            .rfind(|entry| speaks_of(&key, &entry.text, object));
        if let Some(entry) = named.or_else(|| digest.errors().next_back()) {
            cx.match_runbooks(&Signal::line(object, "event:Said", &key, &entry.text, None));
        }
    }
}

/// Returns the last matching line of the first fetched log that has one.
pub(crate) fn line(cx: &Context<'_>, fits: impl Fn(&str) -> bool) -> Option<Evidence> {
    last_line(cx, |_, line| fits(line))
}

/// Like `find_line`, but searches the errors of the other pods in a pod's namespace.
pub(crate) fn error_beside(
    cx: &Context<'_>,
    one: &Pod,
    fits: impl Fn(&str) -> bool,
) -> Option<Evidence> {
    let beside = cx.case.logs.in_namespace(one.meta.namespace());
    beside
        .filter(|key| key.pod != *one.meta.name())
        .find_map(|key| {
            let digest = cx.digest(key)?;
            let entry = digest.entries.iter().rfind(|entry| fits(&entry.text))?;
            Some(Signal::entry("log:app", key, entry, None).evidence())
        })
}

/// Returns the last matching line that names an object.
pub(crate) fn line_about(
    cx: &Context<'_>,
    object: &ObjectRef,
    fits: impl Fn(&str) -> bool,
) -> Option<Evidence> {
    last_line(cx, |key, line| speaks_of(key, line, object) && fits(line))
}

/// Returns a line in which a program other than Argo CD names an object.
pub(crate) fn writer(cx: &Context<'_>, object: &ObjectRef) -> Option<Evidence> {
    line_about(cx, object, |line| !line.contains("application="))
}

/// Returns the error of a program that is forbidden to create objects of a kind in a namespace.
pub(crate) fn forbidden(cx: &Context<'_>, namespace: &str, kind: &str) -> Option<Signal> {
    let mentions = cx.mentions();
    let mut lines = mentions
        .of(kind)
        .map(|(key, entry)| (key, entry, entry.text.replace('\\', "")));
    let (place, what) = (
        format!("in the namespace \"{namespace}\""),
        format!("create resource \"{kind}\""),
    );
    let (key, entry, _) = lines.find(|(.., text)| text.contains(&what) && text.contains(&place))?;
    Some(Signal::entry("log:app", key, entry, None))
}

fn last_line(cx: &Context<'_>, fits: impl Fn(&LogKey, &str) -> bool) -> Option<Evidence> {
    cx.depends_on_cluster();
    cx.case.logs.iter().find_map(|(key, text)| {
        let line = log_tail::tail(text).filter(|line| fits(key, line)).last()?;
        let pod = ObjectRef::new("Pod", &key.namespace, &key.pod);
        Some(Signal::line(&pod, "log:app", key, line, None).evidence())
    })
}

/// Matches the last error of an object's operator, whose pod is named after the object's kind.
pub(crate) fn operator_of(cx: &mut Context<'_>, object: &Custom) {
    let kind = object.kind.to_lowercase();
    let logs = cx.case.logs.iter();
    for (key, _) in logs.filter(|(key, _)| key.pod.replace('-', "").contains(&kind)) {
        let digest = cx.digest(key).unwrap_or_default();
        if let Some(entry) = digest.errors().next_back() {
            cx.match_runbooks(&Signal::entry("log:app", key, entry, None));
        }
    }
}

fn complaint(cx: &mut Context<'_>, signal: &Signal, known: bool) {
    if !known {
        cx.match_runbooks(&Signal {
            weight: SECOND_HAND,
            ..signal.clone()
        });
        return;
    }
    for hit in cx.case.runbooks.hits(&signal.topic, &signal.text, None) {
        cx.support(&hit.runbook.cause, &[signal.evidence_of(&hit)]);
    }
}

/// Returns the names that identify an object unambiguously in logs. Shared kinds have none: a
/// Service, for example, is named by all its failing clients.
fn names(cx: &Context<'_>, object: &ObjectRef) -> Vec<String> {
    let shared = [
        "Node",
        "Namespace",
        "StorageClass",
        "Secret",
        "ConfigMap",
        "Service",
    ];
    if object.key.name.len() < SHORTEST || shared.contains(&&*object.kind) {
        return Vec::new();
    }
    let mut names = vec![object.key.name.to_string()];
    if object.kind == "PersistentVolumeClaim" {
        names.extend(
            cx.inventory()
                .claims
                .get(&object.key)
                .map(|claim| claim.prime()),
        );
    }
    names
}

fn speaks_of(key: &LogKey, line: &str, object: &ObjectRef) -> bool {
    csi_drivers::bears(line, &object.key.name) && is_in_reach(key, line, object)
}

/// Whether a line comes from an object's namespace or mentions that namespace.
fn is_in_reach(key: &LogKey, line: &str, object: &ObjectRef) -> bool {
    key.namespace == object.key.namespace || line.contains(&*object.key.namespace)
}
