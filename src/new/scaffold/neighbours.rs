//! What the objects that are already in the checkout have in common.

use std::cmp::Reverse;

use serde_json::Value;

use super::Site;
use crate::domain::{Declared, json::items};

/// A value that neighbours use, and the first file that has it.
#[derive(Clone, Debug)]
pub(super) struct Usual<'a, T> {
    pub value: T,
    pub file: &'a str,
}

impl<T> Usual<'_, T> {
    /// Returns the value, and adds a note that says where `what` comes from.
    pub(super) fn noted(self, what: &str, notes: &mut Vec<String>) -> T {
        notes.push(origin(what, self.file));
        self.value
    }
}

/// Returns the note that says where a value comes from.
pub(super) fn origin(what: &str, source: &str) -> String {
    format!("{what}: from {source}.")
}

impl<'a> Site<'a> {
    /// Returns the objects of a kind in the checkout.
    pub(super) fn declared(self, kind: &'a str) -> impl Iterator<Item = &'a Declared> {
        self.checkout
            .iter()
            .filter(move |object| object.kind() == kind)
    }

    /// Returns the most frequent of the values that `values` finds in the checkout's objects. A value
    /// in `namespace` wins over those elsewhere.
    pub(super) fn usual<T: PartialEq, I: IntoIterator<Item = T>>(
        self,
        namespace: &str,
        values: impl Fn(&'a Declared) -> I,
    ) -> Option<Usual<'a, T>> {
        // each with its count in the namespace and its count in all
        let mut counted: Vec<(Usual<'a, T>, [usize; 2])> = Vec::new();
        for object in self.checkout {
            let is_near = !namespace.is_empty() && object.namespace == namespace;
            for value in values(object) {
                let file = object.origin.as_str();
                match counted.iter_mut().find(|(known, _)| known.value == value) {
                    Some((known, [near, all])) => {
                        if is_near && *near == 0 {
                            known.file = file;
                        }
                        *near += usize::from(is_near);
                        *all += 1;
                    }
                    None => counted.push((Usual { value, file }, [usize::from(is_near), 1])),
                }
            }
        }
        let best = counted
            .into_iter()
            .min_by_key(|(_, counts)| Reverse(*counts));
        best.map(|(usual, _)| usual)
    }

    /// Returns the API version to write for a kind: the one that the cluster serves, otherwise the
    /// neighbours', otherwise `default`.
    pub(super) fn api_version(self, kind: &str, default: &str, notes: &mut Vec<String>) -> String {
        let group = default.split('/').next().unwrap_or_default();
        let is_in_group = |version: &str| {
            let version = version
                .strip_prefix(group)
                .and_then(|v| v.strip_prefix('/'));
            version.is_some_and(|v| !v.is_empty() && v.chars().all(|c| c.is_ascii_alphanumeric()))
        };
        let mut discovered = self.inventory.discovered_kinds().map(|(known, _)| known);
        let served = discovered.find(|known| known.kind == kind && known.group == group);
        let served = served.map(|known| known.api_version());
        let stored = || {
            let objects = self.inventory.custom_objects();
            let objects = objects.filter(|object| is_in_group(&object.api_version));
            // another kind of the group is the next best evidence
            let object = objects.min_by_key(|object| *object.kind != *kind)?;
            Some(object.api_version.to_string())
        };
        let in_cluster = served.filter(|version| is_in_group(version));
        let in_cluster = in_cluster.or_else(stored);
        let found = in_cluster
            .map(|version| (version, "the cluster"))
            .or_else(|| {
                let usual = self.usual("", |object| {
                    let version = object.text("/apiVersion");
                    version.filter(|version| object.kind() == kind && is_in_group(version))
                })?;
                Some((usual.value.to_owned(), usual.file))
            });
        let Some((version, source)) = found else {
            return default.to_owned();
        };
        notes.push(origin(&format!("API version {version}"), source));
        version
    }
}

/// Groups the items by a key, in the order in which the keys first occur.
pub(super) fn groups<T, K: PartialEq>(all: Vec<T>, key: impl Fn(&T) -> K) -> Vec<Vec<T>> {
    let mut groups: Vec<(K, Vec<T>)> = Vec::new();
    for item in all {
        let own = key(&item);
        match groups.iter_mut().find(|(known, _)| *known == own) {
            Some((_, group)) => group.push(item),
            None => groups.push((own, vec![item])),
        }
    }
    groups.into_iter().map(|(_, group)| group).collect()
}

/// Returns the first of the largest [`groups`].
pub(super) fn largest<T, K: PartialEq>(all: Vec<T>, key: impl Fn(&T) -> K) -> Vec<T> {
    let groups = groups(all, key).into_iter();
    let largest = groups.min_by_key(|group| Reverse(group.len()));
    largest.unwrap_or_default()
}

/// Returns the spec of a workload's pods, or of a pod.
pub(super) fn pod_spec(manifest: &Value) -> Option<&Value> {
    let pointers = [
        "/spec/template/spec",
        "/spec/jobTemplate/spec/template/spec",
        "/spec",
    ];
    let mut specs = pointers.into_iter().filter_map(|at| manifest.pointer(at));
    specs.find(|spec| spec["containers"].is_array())
}

/// Returns the containers and init containers of a pod's spec.
pub(super) fn containers(pod: &Value) -> impl Iterator<Item = &Value> {
    items(&pod["containers"])
        .iter()
        .chain(items(&pod["initContainers"]))
}
