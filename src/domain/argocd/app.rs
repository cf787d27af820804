//! Argo CD applications: one type, whether they come from Argo CD's API or from Kubernetes.

use crate::domain::{
    Condition, Deployed, HasMeta, Key, List, Meta, ObjectRef, Operation, Phase, Text, Time,
};

/// Where an application was read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum AppVia {
    /// The Kubernetes objects: no health of single resources, no diff, no sync windows.
    #[default]
    Kubernetes,
    /// Argo CD's own API.
    Api,
}

/// An application.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct App {
    /// Identity.
    pub meta: Meta,
    /// The Argo CD instance it was read from (its name in the configuration; empty: by Kubernetes).
    pub instance: Text,
    /// How it was read.
    pub via: AppVia,
    /// AppProject.
    pub project: Text,
    /// Sources; one in nearly all applications.
    pub sources: Vec<AppSource>,
    /// Destination: server URL or cluster name.
    pub server: Text,
    /// Destination namespace; may be empty.
    pub namespace: Text,
    /// Automatic sync; `None` means by hand.
    pub auto_sync: Option<AutoSync>,
    /// Automatic sync that is switched off and keeps its options.
    pub resting_sync: Option<AutoSync>,
    /// Namespace of the controller, whose applications are named without theirs; may be empty.
    pub home: Text,
    /// Sync options, as `ServerSideApply=true`.
    pub sync_options: Vec<Text>,
    /// Sync status.
    pub sync: SyncStatus,
    /// Revision that was compared; several for several sources, joined by a comma.
    pub revision: Text,
    /// Health.
    pub health: Health,
    /// Message of the health; may be empty.
    pub health_message: Text,
    /// Last change of the health.
    pub health_since: Option<Time>,
    /// Managed resources.
    pub resources: Vec<AppResource>,
    /// Conditions: type and message (all of them are troubles or warnings).
    pub conditions: List<Condition>,
    /// The last or running operation.
    pub operation: Option<Operation>,
    /// The one before it, as long as a new one is filed or tried dry: Argo CD keeps a single one.
    pub before: Option<Box<Operation>>,
    /// An operation is filed and not ended.
    pub operation_filed: bool,
    /// Past syncs, oldest first.
    pub history: Vec<Deployed>,
    /// Last comparison.
    pub reconciled: Option<Time>,
    /// External URLs.
    pub urls: Vec<Text>,
    /// Images in use.
    pub images: Vec<Text>,
}

impl HasMeta for App {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl App {
    /// The first error among its conditions: while there is one, the health field says nothing.
    #[must_use]
    pub fn error(&self) -> Option<&Condition> {
        self.conditions
            .iter()
            .find(|condition| condition.kind.ends_with("Error"))
    }

    /// The health to show: an application that cannot be compared is never healthy. One that was, and
    /// could not be synced, may be.
    #[must_use]
    pub fn true_health(&self) -> Health {
        let hides_health =
            |one: &Condition| one.kind.ends_with("Error") && &*one.kind != "SyncError";
        if self.health == Health::Healthy
            && (self.sync == SyncStatus::Unknown || self.conditions.iter().any(hides_health))
        {
            Health::Unknown
        } else {
            self.health
        }
    }

    /// Whether the running operation is a failing automatic sync between two tries.
    #[must_use]
    pub fn is_retrying(&self) -> bool {
        self.operation.as_ref().is_some_and(|op| {
            op.phase == Phase::Running
                && (op.retries > 0 || op.message.contains("Retrying attempt"))
        })
    }

    /// Whether it deploys to the very cluster that its Argo CD runs in.
    #[must_use]
    pub fn deploys_beside_itself(&self) -> bool {
        matches!(
            &*self.server,
            "" | "https://kubernetes.default.svc" | "in-cluster"
        )
    }

    /// Its namespace, without the instance that a key may carry.
    #[must_use]
    pub fn namespace_there(&self) -> &str {
        namespace_there(&self.meta.key)
    }

    /// The revision that the last sync brought, which after a rollback is not that of Git; may be empty.
    #[must_use]
    pub fn deployed(&self) -> &str {
        self.history.last().map_or("", |past| &past.revision)
    }

    /// Path in Git of the first source; may be empty (Helm charts have none).
    #[must_use]
    pub fn path(&self) -> &str {
        self.sources.first().map_or("", |source| &source.path)
    }
}

/// Characters of a commit that tell it from others.
const COMMIT: usize = 7;

/// A revision as one speaks of it: a commit by its beginning, the version of a chart whole.
#[must_use]
pub fn short_revision(revision: &str) -> String {
    let several = revision.split(',').map(|one| {
        let is_commit = one.bytes().all(|byte| byte.is_ascii_hexdigit());
        one.get(..COMMIT).filter(|_| is_commit).unwrap_or(one)
    });
    several.collect::<Vec<_>>().join(",")
}

/// What stands between a namespace and the Argo CD instance in the key of an application; no
/// namespace has it in its name.
const OF_INSTANCE: char = '@';

/// The key of an application of an instance beside the first one: two of them may have applications
/// of the same namespace and name.
#[must_use]
pub fn key_of_instance(key: &Key, instance: &str) -> Key {
    Key::new(
        &format!("{}{OF_INSTANCE}{instance}", key.namespace),
        &key.name,
    )
}

/// The namespace in the key of an application, without the instance.
#[must_use]
pub fn namespace_there(key: &Key) -> &str {
    key.namespace
        .split_once(OF_INSTANCE)
        .map_or(&*key.namespace, |(namespace, _)| namespace)
}

/// A source of manifests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct AppSource {
    /// Repository.
    pub repo: Text,
    /// Path in it; may be empty.
    pub path: Text,
    /// Wanted revision.
    pub revision: Text,
    /// Helm chart; may be empty.
    pub chart: Text,
}

/// Automatic sync.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct AutoSync {
    /// Deletes what is no longer in Git.
    pub prune: bool,
    /// Reverts changes made in the cluster.
    pub self_heal: bool,
}

/// Sync status.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum SyncStatus {
    /// Cannot be told.
    #[default]
    Unknown,
    /// Differs from Git.
    OutOfSync,
    /// As in Git.
    Synced,
}

impl SyncStatus {
    /// From the API's word.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        match text {
            "Synced" => Self::Synced,
            "OutOfSync" => Self::OutOfSync,
            _ => Self::Unknown,
        }
    }

    /// The API's word.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Unknown => "Unknown",
            Self::OutOfSync => "OutOfSync",
            Self::Synced => "Synced",
        }
    }
}

/// Health of an application or a resource; worst first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Health {
    /// Broken.
    Degraded,
    /// Not there.
    Missing,
    /// Cannot be told.
    #[default]
    Unknown,
    /// On its way.
    Progressing,
    /// Held back on purpose.
    Suspended,
    /// Well.
    Healthy,
}

impl Health {
    /// From the API's word.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        match text {
            "Healthy" => Self::Healthy,
            "Degraded" => Self::Degraded,
            "Missing" => Self::Missing,
            "Progressing" => Self::Progressing,
            "Suspended" => Self::Suspended,
            _ => Self::Unknown,
        }
    }

    /// The API's word.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Degraded => "Degraded",
            Self::Missing => "Missing",
            Self::Unknown => "Unknown",
            Self::Progressing => "Progressing",
            Self::Suspended => "Suspended",
            Self::Healthy => "Healthy",
        }
    }
}

/// A managed resource as the application's status lists it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct AppResource {
    /// API group; empty for core.
    pub group: Text,
    /// Kind.
    pub kind: Text,
    /// Namespace; may be empty.
    pub namespace: Text,
    /// Name.
    pub name: Text,
    /// Sync status.
    pub sync: SyncStatus,
    /// Health, where it was given (never by the Kubernetes way since Argo CD 3.0).
    pub health: Option<Health>,
    /// Message of the health; may be empty.
    pub health_message: Text,
    /// It is a hook.
    pub hook: bool,
    /// It must be pruned.
    pub prune: bool,
}

impl AppResource {
    /// A reference to it.
    #[must_use]
    pub fn reference(&self) -> ObjectRef {
        ObjectRef::new(&self.kind, &self.namespace, &self.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Said;

    #[test]
    fn an_application_that_cannot_be_compared_is_not_healthy_whatever_else_failed() {
        let said = |kind: &str| Condition {
            said: Said {
                kind: kind.into(),
                ..Said::default()
            }
            .into(),
            ..Condition::default()
        };
        for (kinds, health) in [
            (&["SyncError"][..], Health::Healthy),
            (&["SyncError", "ComparisonError"], Health::Unknown),
        ] {
            let app = App {
                health: Health::Healthy,
                sync: SyncStatus::OutOfSync,
                conditions: kinds.iter().map(|kind| said(kind)).collect(),
                ..App::default()
            };
            assert_eq!(app.true_health(), health, "{kinds:?}");
        }
    }

    #[test]
    fn a_commit_is_known_by_its_beginning_and_a_chart_by_its_version() {
        let commit = "3f2c1abd90e1f4a6b8d0c2e4f6a8b0d2c4e6f8a0";
        assert_eq!(short_revision(commit), "3f2c1ab");
        let several = format!("{commit},10.12.3-rc.1");
        assert_eq!(short_revision(&several), "3f2c1ab,10.12.3-rc.1");
    }
}
