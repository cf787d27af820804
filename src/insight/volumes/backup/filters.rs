//! The filters in a Backup's spec: namespaces, resources and label selectors.

use glob::Pattern;
use serde_json::Value;

use super::velero::began;
use crate::domain::{Claim, Custom, Labels, Meta, Selector, Time};

pub(super) const EXCLUDE_LABEL: &str = "velero.io/exclude-from-backup";
/// The names that discovery resolves to each resource.
const PVCS: [&str; 3] = ["persistentvolumeclaims", "persistentvolumeclaim", "pvc"];
const PODS: [&str; 3] = ["pods", "pod", "po"];

/// The parsed spec of one Backup.
pub(crate) struct Filters {
    included_namespaces: Vec<Pattern>,
    excluded_namespaces: Vec<Pattern>,
    /// An object has to match one of them. Empty selects everything.
    selectors: Vec<Selector>,
    started: Option<Time>,
    includes_pvcs: bool,
    pub includes_pods: bool,
    /// `snapshotVolumes` is not false.
    pub takes_snapshots: bool,
    /// `defaultVolumesToFsBackup`: pods opt out of file system backup instead of opting in.
    pub copies_files_by_default: bool,
    /// Velero writes that field into every Backup it runs. Without it, other fields may be missing too.
    pub is_abridged: bool,
}

impl Filters {
    pub(crate) fn of(backup: &Custom) -> Self {
        let flag = |path| backup.at(path).and_then(Value::as_bool);
        let single = backup
            .at("spec.labelSelector")
            .filter(|value| value.is_object());
        let selectors = single
            .into_iter()
            .chain(backup.list("spec.orLabelSelectors"));
        let copies_files =
            flag("spec.defaultVolumesToFsBackup").or_else(|| flag("spec.defaultVolumesToRestic"));
        Self {
            included_namespaces: patterns(backup, "spec.includedNamespaces"),
            excluded_namespaces: patterns(backup, "spec.excludedNamespaces"),
            selectors: selectors.map(Selector::of_json).collect(),
            started: began(backup),
            includes_pvcs: includes_resource(backup, &PVCS),
            includes_pods: includes_resource(backup, &PODS),
            takes_snapshots: flag("spec.snapshotVolumes") != Some(false),
            copies_files_by_default: copies_files == Some(true),
            is_abridged: copies_files.is_none(),
        }
    }

    pub(crate) fn includes_namespace(&self, namespace: &str) -> bool {
        let matches = |patterns: &[Pattern]| patterns.iter().any(|glob| glob.matches(namespace));
        (self.included_namespaces.is_empty() || matches(&self.included_namespaces))
            && !matches(&self.excluded_namespaces)
    }

    /// The entry of `excludedNamespaces` that matches a namespace.
    pub(crate) fn exclusion_of(&self, namespace: &str) -> Option<&str> {
        let mut patterns = self.excluded_namespaces.iter();
        patterns
            .find(|glob| glob.matches(namespace))
            .map(Pattern::as_str)
    }

    pub(crate) fn selects(&self, labels: &Labels) -> bool {
        self.selectors.is_empty()
            || self
                .selectors
                .iter()
                .any(|selector| selector.matches(labels))
    }

    /// Applies the filters that also hold for a PVC that is included through a selected pod.
    ///
    /// # Errors
    /// Returns the reason, worded to follow the Backup's name.
    pub(crate) fn admits(&self, pvc: &Claim) -> Result<(), &'static str> {
        let created = pvc.meta.created.time();
        if !self.includes_namespace(pvc.meta.namespace()) {
            Err("excludes the namespace")
        } else if self
            .started
            .zip(created)
            .is_some_and(|(started, created)| started < created)
        {
            Err("is older than the PVC")
        } else {
            self.leaves_out(pvc).map_or(Ok(()), Err)
        }
    }

    /// Returns the reason that the PVC object is not in the Backup, although its pod may be.
    pub(crate) fn leaves_out(&self, pvc: &Claim) -> Option<&'static str> {
        if !self.includes_pvcs {
            Some("excludes the resource persistentvolumeclaims")
        } else if is_excluded(&pvc.meta) {
            Some("skips the PVC, which is labelled velero.io/exclude-from-backup")
        } else {
            None
        }
    }
}

/// Whether an object is labelled to stay out of every backup.
pub(super) fn is_excluded(meta: &Meta) -> bool {
    meta.labels.is(EXCLUDE_LABEL, "true")
}

/// Parses a list of globs. An invalid glob matches only itself.
fn patterns(backup: &Custom, path: &str) -> Vec<Pattern> {
    let texts = backup.list(path).iter().filter_map(Value::as_str);
    let parsed = texts.map(|text| {
        Pattern::new(&text.to_lowercase()).or_else(|_| Pattern::new(&Pattern::escape(text)))
    });
    parsed.flatten().collect()
}

/// Whether the old and the new style of resource filters both let a namespaced resource through.
pub(super) fn includes_resource(backup: &Custom, names: &[&str]) -> bool {
    let is_named = |globs: &[Pattern]| {
        globs
            .iter()
            .any(|glob| names.iter().any(|name| glob.matches(name)))
    };
    let passes = |included, excluded| {
        let included = patterns(backup, included);
        (included.is_empty() || is_named(&included)) && !is_named(&patterns(backup, excluded))
    };
    passes("spec.includedResources", "spec.excludedResources")
        && passes(
            "spec.includedNamespaceScopedResources",
            "spec.excludedNamespaceScopedResources",
        )
}
