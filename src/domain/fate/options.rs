//! The annotations of a manifest or of a live object that decide its fate.

use serde_json::Value;

use crate::domain::{Meta, json::text};

/// The annotation with an object's own sync options.
pub(crate) const SYNC_OPTIONS: &str = "argocd.argoproj.io/sync-options";
const CRD: &str = "CustomResourceDefinition";

/// The hooks that run in a sync, as Argo CD and Helm name them.
const SYNC_HOOKS: [&str; 8] = [
    "PreSync",
    "Sync",
    "PostSync",
    "SyncFail",
    "pre-install",
    "pre-upgrade",
    "post-install",
    "post-upgrade",
];
/// The policies that delete a hook in a sync that succeeds.
const DELETING_POLICIES: [&str; 4] = [
    "BeforeHookCreation",
    "HookSucceeded",
    "before-hook-creation",
    "hook-succeeded",
];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Role {
    #[default]
    Resource,
    /// It has `hook: Skip`.
    Skipped,
    Hook {
        is_recreated: bool,
    },
    /// A hook that no sync runs, such as the test of a chart.
    Unused,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ObjectOptions {
    pub role: Role,
    kind: String,
    /// Separated by commas.
    sync_options: String,
    is_kept_by_helm: bool,
}

fn listed(annotation: &str) -> impl Iterator<Item = &str> {
    annotation
        .split(',')
        .map(str::trim)
        .filter(|entry| !entry.is_empty())
}

/// Returns the value of the first `name=value`.
pub(super) fn value_of<'a>(
    mut options: impl Iterator<Item = &'a str>,
    name: &str,
) -> Option<&'a str> {
    options.find_map(|option| option.strip_prefix(name)?.strip_prefix('='))
}

impl ObjectOptions {
    pub(crate) fn from_manifest(manifest: &Value) -> Self {
        Self::new(text(&manifest["kind"]), |key| {
            text(&manifest["metadata"]["annotations"][key])
        })
    }

    pub(crate) fn from_meta(kind: &str, meta: &Meta) -> Self {
        Self::new(kind, |key| {
            meta.annotations.get(key).map_or("", |value| value)
        })
    }

    /// For an object of which no more is known.
    pub(crate) fn with_sync_options(kind: &str, sync_options: &str) -> Self {
        Self {
            kind: kind.into(),
            sync_options: sync_options.into(),
            ..Self::default()
        }
    }

    fn new<'a>(kind: &str, annotation: impl Fn(&str) -> &'a str) -> Self {
        let own = annotation("argocd.argoproj.io/hook");
        let helm = annotation("helm.sh/hook");
        let policies: Vec<&str> = listed(annotation("argocd.argoproj.io/hook-delete-policy"))
            .chain(listed(annotation("helm.sh/hook-delete-policy")))
            .collect();
        let role = if own == "Skip" {
            Role::Skipped
        } else if own.is_empty() && ["", "crd-install"].contains(&helm) {
            Role::Resource
        } else if listed(own)
            .chain(listed(helm))
            .any(|hook| SYNC_HOOKS.contains(&hook))
        {
            Role::Hook {
                is_recreated: policies.is_empty()
                    || policies
                        .iter()
                        .any(|policy| DELETING_POLICIES.contains(policy)),
            }
        } else {
            Role::Unused
        };
        Self {
            role,
            is_kept_by_helm: listed(annotation("helm.sh/resource-policy"))
                .any(|policy| policy == "keep"),
            ..Self::with_sync_options(kind, annotation(SYNC_OPTIONS))
        }
    }

    pub(crate) fn option(&self, name: &str) -> Option<&str> {
        value_of(listed(&self.sync_options), name)
    }

    /// Argo CD never replaces these, because all their contents would be deleted.
    pub(crate) fn has_contents(&self) -> bool {
        ["Namespace", CRD].contains(&&*self.kind)
    }

    pub(super) fn outlives_application(&self) -> bool {
        self.kind == CRD || self.is_kept_by_helm
    }
}

/// Whether no sync applies a manifest, as with the tests of a chart.
pub(crate) fn is_skipped(manifest: &Value) -> bool {
    matches!(
        ObjectOptions::from_manifest(manifest).role,
        Role::Skipped | Role::Unused
    )
}
