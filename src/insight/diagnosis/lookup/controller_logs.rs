//! Finds log lines about an object in other pods: its controller, or a program that depends on it.

use std::{
    collections::BTreeMap,
    sync::{Arc, LazyLock},
};

use crate::{
    domain::{CompactSort, Custom, Kind, LogKey, Object, ObjectRef, Pod, Text, Time},
    insight::diagnosis::{
        Evidence, LazyRegex, confidence,
        engine::{context::Context, signal::Signal},
        logs::{
            compact,
            digest::Entry,
            line,
            retry::{Indirect, is_conflict},
        },
        lookup::{operator_records, success, words},
    },
};

/// Parts of API groups that do not name a controller.
const GENERIC: [&str; 7] = [
    "k8s",
    "x-k8s",
    "openshift",
    "coreos",
    "config",
    "storage",
    "apps",
];
/// Maximum number of pods of one controller whose logs are read.
const MAX_PODS: usize = 3;
/// Maximum number of lines of one log that are quoted for one cause.
const MAX_LINES: usize = 2;
/// Shorter names match unrelated text in logs too often.
const MIN_NAME_LEN: usize = 4;
/// Maximum number of containers of one controller whose logs are read.
const MAX_CONTAINERS: usize = 6;
/// No more logs are requested once a cause has this confidence.
const SUFFICIENT_CONFIDENCE: f64 = confidence::SUPPORTED;
/// Weight of another program's log line, slightly below that of the object's own status.
const INDIRECT_WEIGHT: f64 = 0.9;
/// A controller repeats within this many seconds what keeps failing.
const RETRY_SECONDS: i64 = 300;

/// Matches the ways in which controllers say what a record is about.
static SUBJECT: LazyLock<LazyRegex> = LazyLock::new(|| {
    LazyRegex::built_in(
        r#"pvc-[0-9a-f]|(?i:claim|pvc|key|request|object|pod|certificate|volume)["\\=: ]+[a-z0-9-]+/[a-z0-9]|[ "](?:resource_)?name["\\]*[=:] ?["\\]+[a-z]"#.into(),
    )
});

/// Whether a controller's record is about an object that it manages, and not about itself.
pub(crate) fn names_an_object(record: &str) -> bool {
    SUBJECT.is_match(record)
}

/// Whether an error had ended before an object was `created`.
pub(crate) fn is_outdated(entry: &Entry, created: Option<Time>) -> bool {
    let times = created.zip(entry.time);
    times.is_some_and(|(created, last)| created.duration_since(last).as_secs() > RETRY_SECONDS)
}

/// Whether a record is a conflict, or is from before an object was created or last worked.
pub(crate) fn is_past(cx: &Context<'_>, entry: &Entry, object: &ObjectRef) -> bool {
    if is_conflict(&entry.text) {
        return true;
    }
    let Some(found) = cx.inventory().object(object) else {
        return false;
    };
    let success = match &found {
        Object::Custom(custom) => success::last_success(custom),
        Object::Vm(_) | Object::Vmi(_) => {
            let vmi = cx.inventory().vmis.get(&object.key);
            vmi.and_then(|vmi| vmi.running_since)
        }
        _ => None,
    };
    is_outdated(entry, found.meta().created.time()) || entry.time.is_some() && entry.time < success
}

/// Returns the first error of the last attempt, among the errors of one log about one object. The
/// later ones follow from it. One that only reports a time-out or a retry counts last.
pub(crate) fn first_of_attempt<'e>(errors: &[&'e Entry]) -> Option<&'e Entry> {
    let last = *errors.last()?;
    let gives_reason = |entry: &&Entry| Indirect::from_error(&entry.text).is_none();
    let recent = errors.iter().copied();
    let recent = recent.filter(|entry| !is_outdated(entry, last.time));
    let mut reasons = recent.filter(gives_reason);
    let first = reasons
        .clone()
        .find(|entry| operator_records::is_same_attempt(&entry.text, &last.text));
    first.or_else(|| reasons.next_back()).or(Some(last))
}

/// Returns an operator's record as a signal of the object that it is about. KubeVirt's `msg` is the
/// same for all errors, and its other fields hide the `reason`.
pub(crate) fn said_of(object: &ObjectRef, key: &LogKey, entry: &Entry) -> Signal {
    let text = match Kind::parse(&object.kind) {
        Some(Kind::Vm | Kind::Vmi) => line::message(&entry.text),
        _ => entry.text.clone(),
    };
    Signal::line(object, "event:Said", key, &text, None)
}

/// Returns the first error of the last attempt that a controller has logged about an object.
pub(crate) fn first_error_of(
    cx: &mut Context<'_>,
    controller: &str,
    object: &ObjectRef,
) -> Option<Signal> {
    let pods = pods_of(cx, controller);
    let logs = cx.input.logs;
    let logs = pods.iter().flat_map(|pod| {
        let of_pod = logs.of_pod(pod.meta.namespace(), pod.meta.name());
        of_pod.map(|(key, _)| (&pod.meta.key, key))
    });
    let errors = logs.filter_map(|(pod, key)| {
        let digest = cx.digest(key)?;
        let errors = digest.errors().filter(|entry| {
            operator_records::is_about(pod, &entry.text, object) && !is_past(cx, entry, object)
        });
        let first = first_of_attempt(&Vec::from_iter(errors))?;
        Some((first.time, said_of(object, key, first)))
    });
    let (_, newest) = errors.max_by_key(|(time, _)| *time)?;
    Some(newest)
}

/// Returns the errors in the fetched logs of a pod.
pub(crate) fn errors(cx: &Context<'_>, pod: &Pod, topic: &str) -> Vec<Signal> {
    let mut errors = Vec::new();
    for (key, _) in cx.input.logs.texts_of_pod(&pod.meta.key) {
        let digest = cx.digest(key).unwrap_or_default();
        errors.extend(
            digest
                .errors()
                .map(|entry| Signal::entry(topic, key, entry, None)),
        );
    }
    errors
}

/// Returns the error of a controller's last attempt at an object, or else its last one about itself.
fn last_error(cx: &Context<'_>, key: &LogKey, object: &ObjectRef) -> Option<Entry> {
    let digest = cx.digest(key)?;
    let current = || digest.errors().filter(|entry| !is_past(cx, entry, object));
    let named = current().filter(|entry| line_mentions(key, &entry.text, object));
    let named = first_of_attempt(&Vec::from_iter(named));
    let is_about_itself = |entry: &&Entry| {
        !names_an_object(&entry.text) && !operator_records::is_about_an_item(&entry.text)
    };
    named.or_else(|| current().rfind(is_about_itself)).cloned()
}

/// Returns the last lines of the fetched logs of a pod, at any level. They are for quoting: only
/// [`errors`] can give a cause.
pub(crate) fn lines(cx: &Context<'_>, pod: &Pod, topic: &str) -> Vec<Signal> {
    let object = pod.reference();
    let logs = cx.input.logs.texts_of_pod(&pod.meta.key);
    let lines = logs.flat_map(|(key, text)| compact::tail(text).map(move |line| (key, line)));
    lines
        .map(|(key, line)| Signal::line(&object, topic, key, line, None))
        .collect()
}

/// Returns the pods whose names contain that of a controller, and requests their logs.
pub(crate) fn pods_of(cx: &mut Context<'_>, controller: &str) -> Vec<Arc<Pod>> {
    let own_container = |pod: &Pod| {
        let mut all = pod.spec.containers.iter();
        all.position(|container| container.name.ends_with(controller))
    };
    let mut pods = cx.memo.pods_named(cx.inventory(), controller).to_vec();
    // Helper pods such as OpenShift's guards contain its name too.
    pods.compact_sort_by_key(|pod| own_container(pod).is_none());
    pods.truncate(MAX_PODS);
    for pod in &pods {
        let container = pod.spec.containers.get(own_container(pod).unwrap_or(0));
        let key = container.map(|own| LogKey::of(&pod.meta.key, &own.name, false));
        let key = key.filter(|key| cx.input.logs.at(key).is_none());
        cx.wanted.extend(key);
    }
    pods
}

/// Returns the last matching line in the logs of a controller.
pub(crate) fn find_line_of(
    cx: &mut Context<'_>,
    controller: &str,
    predicate: impl Fn(&str) -> bool,
) -> Option<Evidence> {
    let pods = pods_of(cx, controller);
    let mut lines = pods.iter().flat_map(|pod| lines(cx, pod, "log:app"));
    lines
        .rfind(|line| predicate(&line.text))
        .map(|line| line.evidence())
}

/// Requests the logs of an object's controller, which is usually named after a part of its API group.
fn request_controller_logs(cx: &mut Context<'_>, object: &ObjectRef) {
    let found = cx.inventory().object(object);
    let names = match &found {
        Some(Object::DataVolume(_)) => vec!["cdi-deployment"],
        Some(Object::Vmi(_)) => vec!["virt-controller"],
        Some(Object::Custom(custom)) => custom.api_version.rsplit('.').skip(1).collect(),
        _ => return,
    };
    for name in names.into_iter().filter(|name| !GENERIC.contains(name)) {
        if !pods_of(cx, name).is_empty() {
            return;
        }
    }
}

/// Matches the errors that other pods log about the examined objects. If a cause is already known,
/// they only add evidence to it.
pub(crate) fn match_mentions(cx: &mut Context<'_>) {
    let cause_known = cx.has_root_cause(SUFFICIENT_CONFIDENCE);
    let seen: Vec<ObjectRef> = cx.seen().cloned().collect();
    for object in &seen {
        if !cause_known {
            request_controller_logs(cx, object);
        }
        for name in names(cx, object) {
            let mentions = cx.mentions(&name);
            let lines = mentions.lines().filter(|(key, entry)| {
                !cx.has_seen(&ObjectRef::new("Pod", &key.namespace, &key.pod))
                    && matches_namespace(key, &entry.text, object)
                    && names_kind(&entry.text, object)
                    && !is_past(cx, entry, object)
            });
            let mut by_log: BTreeMap<&LogKey, Vec<&Entry>> = BTreeMap::new();
            for (key, entry) in lines.take(MAX_CONTAINERS * 8) {
                by_log.entry(key).or_default().push(entry);
            }
            for (key, errors) in by_log {
                if let Some(entry) = first_of_attempt(&errors) {
                    apply_mention(cx, &said_of(object, key, entry), cause_known);
                }
            }
        }
    }
}

/// Matches the last error of each container of a controller, preferring an error about `object`.
/// Requests the logs that were not fetched yet.
pub(crate) fn match_errors_of(cx: &mut Context<'_>, controller: &Pod, object: &ObjectRef) {
    for container in &controller.spec.containers {
        cx.request_log(controller, &container.name);
        let key = LogKey::of(&controller.meta.key, &container.name, false);
        if let Some(entry) = last_error(cx, &key, object) {
            cx.match_runbooks(&said_of(object, &key, &entry));
        }
    }
}

/// Returns the last matching line of the first fetched log that has one.
pub(crate) fn find_line(cx: &Context<'_>, predicate: impl Fn(&str) -> bool) -> Option<Evidence> {
    last_line(cx, |_, line| predicate(line))
}

/// Returns the last matching line that names an object.
pub(crate) fn line_about(
    cx: &Context<'_>,
    object: &ObjectRef,
    predicate: impl Fn(&str) -> bool,
) -> Option<Evidence> {
    last_line(cx, |key, line| {
        line_mentions(key, line, object) && predicate(line)
    })
}

/// Returns the last error that names a custom resource together with its kind or its namespace.
pub(crate) fn error_about(cx: &Context<'_>, object: &ObjectRef) -> Option<Signal> {
    let kind = object.kind.split('.').next()?.to_lowercase();
    let mentions = cx.mentions(&object.key.name);
    let lines = mentions.lines().filter(|(key, entry)| {
        let text = entry.text.to_lowercase();
        matches_namespace(key, &text, object)
            && (text.contains(&kind) || text.contains(&object.key.to_string()))
    });
    let (key, entry) = lines.last()?;
    Some(Signal::entry("log:app", key, entry, None))
}

/// Returns the error of a program that is forbidden to create objects of a kind in a namespace.
pub(crate) fn forbidden(cx: &Context<'_>, namespace: &str, kind: &str) -> Option<Signal> {
    let mentions = cx.mentions(kind);
    let mut lines = mentions
        .lines()
        .map(|(key, entry)| (key, entry, entry.text.replace('\\', "")));
    let in_namespace = format!("in the namespace \"{namespace}\"");
    let action = format!("create resource \"{kind}\"");
    let (key, entry, _) =
        lines.find(|(.., text)| text.contains(&action) && text.contains(&in_namespace))?;
    Some(Signal::entry("log:app", key, entry, None))
}

fn last_line(cx: &Context<'_>, predicate: impl Fn(&LogKey, &str) -> bool) -> Option<Evidence> {
    cx.input.logs.iter().find_map(|(key, text)| {
        let line = compact::tail(text)
            .filter(|line| predicate(key, line))
            .last()?;
        let pod = ObjectRef::new("Pod", &key.namespace, &key.pod);
        Some(Signal::line(&pod, "log:app", key, line, None).evidence())
    })
}

/// Matches the last error of an object's operator, whose pod is named after the object's kind.
pub(crate) fn match_operator_errors(cx: &mut Context<'_>, object: &Custom) {
    let kind = object.kind.to_lowercase();
    let logs = cx.input.logs.iter();
    for (key, _) in logs.filter(|(key, _)| key.pod.replace('-', "").contains(&kind)) {
        if let Some(entry) = last_error(cx, key, &object.reference()) {
            cx.match_runbooks(&Signal::entry("log:app", key, &entry, None));
        }
    }
}

fn apply_mention(cx: &mut Context<'_>, signal: &Signal, cause_known: bool) {
    if !cause_known {
        cx.match_runbooks(&Signal {
            weight: INDIRECT_WEIGHT,
            ..signal.clone()
        });
        return;
    }
    cx.support_matches(signal);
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
    if object.key.name.len() < MIN_NAME_LEN || shared.contains(&&*object.kind) {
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

/// Whether a line can mean a PVC by its name, which is often a common word such as `data`.
fn names_kind(line: &str, object: &ObjectRef) -> bool {
    let has_kind = |line: String| {
        ["pvc", "claim", "volume"]
            .iter()
            .any(|kind| line.contains(kind))
    };
    object.kind != "PersistentVolumeClaim" || has_kind(line.to_lowercase())
}

fn line_mentions(key: &LogKey, line: &str, object: &ObjectRef) -> bool {
    words::contains_word(line, &object.key.name) && matches_namespace(key, line, object)
}

/// Whether a line comes from an object's namespace or mentions that namespace, and its fields name no other.
fn matches_namespace(key: &LogKey, line: &str, object: &ObjectRef) -> bool {
    let namespace = &object.key.namespace;
    let is_near = namespace.is_empty()
        || key.namespace == *namespace
        || words::contains_word(line, namespace);
    is_near && !operator_records::names_other_namespace(line, namespace)
}

/// Quotes the lines of a log that support a cause which was already found.
pub(crate) fn quote(cx: &mut Context<'_>, topic: &str, key: &LogKey) {
    let digest = cx.digest(key).unwrap_or_default();
    let mut quoted: BTreeMap<&Text, usize> = BTreeMap::new();
    let runbooks = cx.input.runbooks;
    for entry in digest.entries.iter().rev().filter(|entry| entry.matches) {
        let signal = Signal::entry(topic, key, entry, None);
        for (hit, _) in signal.proposals(runbooks) {
            let count = quoted.entry(&hit.runbook.cause).or_default();
            *count += 1;
            if *count <= MAX_LINES {
                cx.support(&hit.runbook.cause, &[signal.evidence_of(&hit)]);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{Container, Key, PodSpec},
        insight::diagnosis::with_objects,
    };

    fn pod(name: &str, containers: &[&str]) -> Object {
        let containers = containers.iter().map(|name| {
            Arc::new(Container {
                name: (*name).into(),
                ..Container::default()
            })
        });
        let mut pod = Pod {
            spec: Arc::new(PodSpec {
                containers: containers.collect(),
                ..PodSpec::default()
            }),
            ..Pod::default()
        };
        pod.meta.key = Key::new("openshift-kube-apiserver", name);
        Object::Pod(pod.into())
    }

    #[test]
    fn a_controllers_own_log_is_read_before_those_of_its_guards() {
        let names = ["m0", "m1", "m2"];
        let guards = names.map(|name| pod(&format!("kube-apiserver-guard-{name}"), &["guard"]));
        let servers = names.map(|name| {
            let containers = ["setup", "kube-apiserver", "kube-apiserver-cert-syncer"];
            pod(&format!("kube-apiserver-{name}"), &containers)
        });
        with_objects([guards, servers].concat(), |cx| {
            assert!(find_line_of(cx, "kube-apiserver", |_| true).is_none());
            let requested: Vec<&str> = cx.wanted.iter().map(|key| &*key.container).collect();
            assert_eq!(requested, ["kube-apiserver"; 3]);
        });
    }
}
