//! What others say of an object in their logs: its controller, or a program that wanted something of it.

use crate::{
    domain::{Custom, LogKey, ObjectRef, Pod},
    insight::diagnosis::{
        Evidence,
        engine::{context::Context, signal::Signal},
        lookup::{csi_drivers, log_evidence, log_tail},
    },
};

/// Controllers that write in their log what they do not say at the object, by its kind.
const CONTROLLERS: [(&str, &str); 5] = [
    ("DataVolume", "cdi-deployment"),
    ("VirtualMachineInstance", "virt-controller"),
    ("Certificate", "cert-manager"),
    ("ExternalSecret", "external-secrets"),
    ("VolumeSnapshot", "snapshot-controller"),
];
/// Names as short as this stand in logs for other things too.
const SHORTEST: usize = 4;
/// Containers of one controller that are asked.
const MOST: usize = 6;
/// How sure the surest cause must be for nobody else to be asked.
const KNOWN: f64 = 0.6;
/// What another says of an object counts a little less than the object's own words.
const HEARSAY: f64 = 0.9;

/// Reads complaints about what was looked at in the logs of others. Where a cause is known, they are only
/// more proof of it.
pub(crate) fn listen(cx: &mut Context<'_>) {
    let known = cx.knows(KNOWN);
    let seen: Vec<ObjectRef> = cx.seen().cloned().collect();
    if !known {
        for (kind, controller) in CONTROLLERS {
            if seen.iter().any(|one| &*one.kind == kind) {
                log_evidence::ask(cx, controller);
            }
        }
    }
    let named: Vec<(&ObjectRef, String)> = seen
        .iter()
        .flat_map(|one| names(cx, one).into_iter().map(move |name| (one, name)))
        .collect();
    let book = cx.case.logs;
    for (key, text) in book.iter() {
        let pod = ObjectRef::new("Pod", &key.namespace, &key.pod);
        if cx.has_seen(&pod) {
            continue;
        }
        for (one, name) in named.iter().filter(|(_, name)| text.contains(name)) {
            let lines = log_tail::tail(text).filter(|line| log_tail::is_grave(line));
            if let Some(line) = lines.filter(|line| speaks_of(key, line, one, name)).last() {
                complaint(cx, &Signal::line(one, "event:Said", key, line, None), known);
            }
        }
    }
}

/// Reads what the containers of a controller, whose names hold this word, last complained of: of an object, else
/// of anything. Logs that are not at hand are asked for.
pub(crate) fn of_controller(cx: &mut Context<'_>, object: &ObjectRef, word: &str) {
    let pods = cx.inventory().pods.iter();
    let pods = pods.filter(|one| !one.is_finished());
    let all = pods.flat_map(|one| one.spec.containers.iter().map(move |held| (one, held)));
    let own = all.filter(|(_, container)| container.name.contains(word));
    let keys = own.map(|(one, container)| LogKey::of(&one.meta.key, &container.name, false));
    let book = cx.case.logs;
    for key in keys.take(MOST).collect::<Vec<_>>() {
        let Some(log) = book.at(&key) else {
            cx.wanted.push(key);
            continue;
        };
        let lines = log.map(log_tail::tail).into_iter().flatten();
        let lines: Vec<&str> = lines.filter(|line| log_tail::is_grave(line)).collect();
        let names_it = |line: &&&str| speaks_of(&key, line, object, &object.key.name);
        // one that cannot do its work at all names nothing that it works for
        let told = lines.iter().rfind(names_it).or(lines.last());
        if let Some(line) = told {
            cx.match_runbooks(&Signal::line(object, "event:Said", &key, line, None));
        }
    }
}

/// The last line of a log at hand that tells.
pub(crate) fn line(cx: &Context<'_>, tells: impl Fn(&str) -> bool) -> Option<Evidence> {
    last_line(cx, |_, line| tells(line)).map(|signal| signal.evidence())
}

/// The same of the logs of other pods in the namespace of one.
pub(crate) fn line_beside(
    cx: &Context<'_>,
    one: &Pod,
    tells: impl Fn(&str) -> bool,
) -> Option<Evidence> {
    let beside =
        |key: &LogKey| key.namespace == *one.meta.namespace() && key.pod != *one.meta.name();
    last_line(cx, |key, line| beside(key) && tells(line)).map(|signal| signal.evidence())
}

/// The same of those that name an object.
pub(crate) fn line_about(
    cx: &Context<'_>,
    object: &ObjectRef,
    tells: impl Fn(&str) -> bool,
) -> Option<Evidence> {
    let names_it = |key: &LogKey, line: &str| speaks_of(key, line, object, &object.key.name);
    last_line(cx, |key, line| tells(line) && names_it(key, line)).map(|signal| signal.evidence())
}

/// Who else than Argo CD speaks of an object.
pub(crate) fn writer(cx: &Context<'_>, object: &ObjectRef) -> Option<Evidence> {
    line_about(cx, object, |line| !line.contains("application="))
}

/// Somebody who may not make objects of a kind in a namespace.
pub(crate) fn forbidden(cx: &Context<'_>, namespace: &str, kind: &str) -> Option<Signal> {
    let place = format!("in the namespace \"{namespace}\"");
    let what = format!("create resource \"{kind}\"");
    last_line(cx, |_, line| line.contains(&what) && line.contains(&place))
}

fn last_line(cx: &Context<'_>, tells: impl Fn(&LogKey, &str) -> bool) -> Option<Signal> {
    cx.case.logs.iter().find_map(|(key, text)| {
        let told = log_tail::tail(text).filter(|line| tells(key, line));
        let pod = ObjectRef::new("Pod", &key.namespace, &key.pod);
        Some(Signal::line(&pod, "log:app", key, told.last()?, None))
    })
}

/// What the operator of an object complains of: its pod is called like the object's kind.
pub(crate) fn operator_of(cx: &mut Context<'_>, object: &Custom) {
    let kind = object.kind.to_lowercase();
    let book = cx.case.logs;
    let own = book
        .iter()
        .filter(|(key, _)| key.pod.replace('-', "").contains(&kind));
    for (key, text) in own {
        let pod = ObjectRef::new("Pod", &key.namespace, &key.pod);
        let lines = log_tail::tail(text).filter(|line| log_tail::is_grave(line));
        if let Some(line) = lines.last() {
            cx.match_runbooks(&Signal::line(&pod, "log:app", key, line, None));
        }
    }
}

fn complaint(cx: &mut Context<'_>, signal: &Signal, known: bool) {
    if !known {
        let mut signal = signal.clone();
        signal.weight = HEARSAY;
        cx.match_runbooks(&signal);
        return;
    }
    for hit in cx.case.runbooks.hits(&signal.topic, &signal.text, None) {
        cx.support(&hit.runbook.cause, &[signal.evidence_of(&hit)]);
    }
}

/// The names by which logs speak of an object, of those that are met for it alone.
fn names(cx: &Context<'_>, object: &ObjectRef) -> Vec<String> {
    let shared = ["Node", "Namespace", "StorageClass", "Secret", "ConfigMap"];
    if object.key.name.len() < SHORTEST || shared.contains(&&*object.kind) {
        return Vec::new();
    }
    let mut names = vec![object.key.name.to_string()];
    if &*object.kind == "PersistentVolumeClaim" {
        let claim = cx.inventory().claims.get(&object.key);
        names.extend(claim.map(|claim| claim.prime()));
    }
    names
}

/// Whether a line names the object, in its own namespace or with it.
fn speaks_of(key: &LogKey, line: &str, object: &ObjectRef, name: &str) -> bool {
    let namespace = &object.key.namespace;
    csi_drivers::bears(line, name) && (key.namespace == *namespace || line.contains(&**namespace))
}
