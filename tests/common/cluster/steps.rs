//! Checks the steps of a cause against the manifests, without the program's own idea of them.

use std::sync::LazyLock;

use redbutton::internal::insight::diagnosis::Cause;
use regex::Regex;
use serde_json::Value;

/// Each kind, with the words for it in a sentence or a command.
const KINDS: [(&str, &str); 17] = [
    ("Pod", "pod|Pod|logs|exec"),
    ("Node", "node|Node"),
    ("PersistentVolumeClaim", "PVC|pvc"),
    ("PersistentVolume", "PV|pv"),
    ("StorageClass", "StorageClass|sc"),
    ("Deployment", "Deployment|deploy"),
    ("StatefulSet", "StatefulSet|sts"),
    ("DaemonSet", "DaemonSet|ds"),
    ("Job", "Job|job"),
    ("CronJob", "CronJob|cronjob"),
    ("Service", "Service|svc"),
    ("Ingress", "Ingress|ingress"),
    ("ConfigMap", "ConfigMap|cm"),
    ("NetworkPolicy", "NetworkPolicy|netpol"),
    ("DataVolume", "DataVolume|dv"),
    ("VirtualMachine", "VirtualMachine|vm"),
    (
        "NetworkAttachmentDefinition",
        "NetworkAttachmentDefinition|net-attach-def",
    ),
];

static OBJECT: LazyLock<Regex> = LazyLock::new(|| {
    let words = KINDS.map(|(_, words)| words).join("|");
    Regex::new(&format!(
        r"(?:^|[ `(])({words}) ([a-z0-9][a-z0-9.-]*[a-z0-9])"
    ))
    .unwrap()
});
static FIELD: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?:Correct|Remove|in) (spec(?:\.\w+)+) of (\w+) ([a-z0-9.-]*[a-z0-9])").unwrap()
});
static LINE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"line (\d+) of (\S+) in ConfigMap ([a-z0-9.-]*[a-z0-9])").unwrap()
});

/// Returns the objects, fields and lines that the steps of a cause name and that do not exist.
pub fn invented(cause: &Cause, objects: &[Value]) -> Vec<String> {
    let find = |kind: &str, name: &str| {
        let mut all = objects.iter();
        all.find(|object| object["kind"] == kind && object["metadata"]["name"] == name)
    };
    let mut wrong = Vec::new();
    for step in cause.fix.steps.iter().chain(&cause.fix.verify) {
        let mut reject = |what: &str| wrong.push(format!("{}: {what} in: {step}", cause.runbook));
        for (whole, [word, name]) in OBJECT.captures_iter(step).map(|found| found.extract()) {
            let mut kinds = KINDS.iter();
            let (kind, _) = kinds
                .find(|(_, words)| words.split('|').any(|own| own == word))
                .unwrap();
            // Any other word is prose, or the name of something that the cause says is missing.
            let is_name = objects
                .iter()
                .any(|object| object["metadata"]["name"] == name);
            if is_name && find(kind, name).is_none() && !is_attested(cause, objects, kind, name) {
                reject(whole);
            }
        }
        for (whole, [path, kind, name]) in FIELD.captures_iter(step).map(|found| found.extract()) {
            let pointer = format!("/{}", path.replace('.', "/"));
            if find(kind, name).is_some_and(|object| object.pointer(&pointer).is_none()) {
                reject(whole);
            }
        }
        for (whole, [number, key, name]) in LINE.captures_iter(step).map(|found| found.extract()) {
            let file = find("ConfigMap", name).and_then(|map| map["data"][key].as_str());
            let line = file.and_then(|file| file.lines().nth(number.parse::<usize>().unwrap() - 1));
            if line.is_none_or(|line| line.trim().is_empty()) {
                reject(whole);
            }
        }
    }
    wrong
}

/// Whether an object that is not among the manifests is an owner of one, or is the cause by its absence.
fn is_attested(cause: &Cause, objects: &[Value], kind: &str, name: &str) -> bool {
    let owners = objects
        .iter()
        .filter_map(|object| object["metadata"]["ownerReferences"].as_array());
    let mut owners = owners.flatten();
    let is_missing = ["missing", "not-found", "quota"]
        .iter()
        .any(|word| cause.id.contains(word));
    owners.any(|owner| owner["kind"] == kind && owner["name"] == name)
        || cause.object.kind == kind && cause.object.key.name == name
        || is_missing && cause.evidence.iter().any(|item| item.quote.contains(name))
}
