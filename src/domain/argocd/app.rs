//! Argo CD Applications. One type is used whether they are read from the Argo CD API or from
//! Kubernetes.

use crate::domain::{
    Condition, Deployed, HasMeta, Key, List, Meta, ObjectRef, Operation, Phase, Text, Time,
};

/// The API that an application was read from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum AppVia {
    /// The Kubernetes API, which has no per-resource health, diff or sync windows.
    #[default]
    Kubernetes,
    /// The Argo CD API.
    Api,
}

/// An Argo CD Application.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct App {
    /// Object metadata.
    pub meta: Meta,
    /// Configured name of the Argo CD instance it was read from; empty if read through Kubernetes.
    pub instance: Text,
    /// The API it was read from.
    pub via: AppVia,
    /// AppProject.
    pub project: Text,
    /// Sources. Almost all applications have exactly one.
    pub sources: Vec<AppSource>,
    /// Destination: server URL or cluster name.
    pub server: Text,
    /// Destination namespace; may be empty.
    pub namespace: Text,
    /// Auto-sync policy; `None` means manual sync.
    pub auto_sync: Option<AutoSync>,
    /// Options of an auto-sync policy that is present but disabled.
    pub resting_sync: Option<AutoSync>,
    /// Namespace of the controller; may be empty. Applications in it are named without a namespace
    /// prefix.
    pub home: Text,
    /// Sync options, such as `ServerSideApply=true`.
    pub sync_options: Vec<Text>,
    /// Sync status.
    pub sync: SyncStatus,
    /// The revision last compared; comma-separated if there are several sources.
    pub revision: Text,
    /// Health.
    pub health: Health,
    /// Health message; may be empty.
    pub health_message: Text,
    /// Time of the last health transition.
    pub health_since: Option<Time>,
    /// Managed resources.
    pub resources: Vec<AppResource>,
    /// Conditions, with type and message. All of them are errors or warnings.
    pub conditions: List<Condition>,
    /// The last or running operation.
    pub operation: Option<Operation>,
    /// The previous operation, kept while a new one is requested or is a dry run, because Argo CD
    /// stores only one.
    pub before: Option<Box<Operation>>,
    /// Whether an operation has been requested and has not finished.
    pub operation_filed: bool,
    /// The self-heal count in that request. Argo CD drops the last operation when it files the next,
    /// so until that one starts, this is the only count.
    pub heals_filed: i64,
    /// Past syncs, oldest first.
    pub history: Vec<Deployed>,
    /// Time of the last reconciliation.
    pub reconciled: Option<Time>,
    /// External URLs.
    pub urls: Vec<Text>,
}

impl HasMeta for App {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl App {
    /// Returns the first error condition. While there is one, the `health` field is not reliable.
    pub fn error(&self) -> Option<&Condition> {
        self.conditions
            .iter()
            .find(|condition| condition.kind.ends_with("Error"))
    }

    /// Returns the health to display. An application that cannot be compared is never healthy; one
    /// that was compared but failed to sync can be.
    pub fn true_health(&self) -> Health {
        let hides_health = |condition: &Condition| {
            condition.kind.ends_with("Error") && &*condition.kind != "SyncError"
        };
        if self.health == Health::Healthy
            && (self.sync == SyncStatus::Unknown || self.conditions.iter().any(hides_health))
        {
            Health::Unknown
        } else {
            self.health
        }
    }

    /// Whether the running operation is a failing automatic sync that is waiting to retry.
    pub fn is_retrying(&self) -> bool {
        self.operation.as_ref().is_some_and(|op| {
            op.phase == Phase::Running
                && (op.retries > 0 || op.message.contains("Retrying attempt"))
        })
    }

    /// Returns how often self-heal has synced the current revision, as the Application counts it.
    pub(crate) fn self_heals(&self) -> i64 {
        let operation = self.operation.as_ref();
        operation.map_or(self.heals_filed, |operation| operation.self_heals)
    }

    /// Whether Argo CD cannot build the commit that it has. Each sync is then of an older one, or has the same error.
    pub(crate) fn cannot_build(&self) -> bool {
        self.conditions.iter().any(|condition| {
            condition.kind == "ComparisonError"
                && condition.message.contains("failed to generate manifest")
        })
    }

    /// Whether the destination is the cluster that its Argo CD instance runs in.
    pub fn deploys_beside_itself(&self) -> bool {
        matches!(
            &*self.server,
            "" | "https://kubernetes.default.svc" | "in-cluster"
        )
    }

    /// Returns the application's namespace, without the instance suffix that its key may have.
    pub fn namespace_there(&self) -> &str {
        namespace_there(&self.meta.key)
    }

    /// Returns the revision of the last sync; may be empty. After a rollback it differs from the
    /// revision in Git.
    pub fn deployed(&self) -> &str {
        self.history.last().map_or("", |entry| &entry.revision)
    }

    /// Returns the Git path of the first source; may be empty (Helm charts have none).
    pub fn path(&self) -> &str {
        self.sources.first().map_or("", |source| &source.path)
    }
}

/// Length of an abbreviated commit hash.
const SHORT_COMMIT_LEN: usize = 7;

/// Shortens a revision for display. Commit hashes are abbreviated; chart versions are kept whole.
pub(crate) fn short_revision(revision: &str) -> String {
    let parts = revision.split(',').map(|part| {
        let is_commit = part.bytes().all(|byte| byte.is_ascii_hexdigit());
        match part.get(..SHORT_COMMIT_LEN) {
            Some(short) if is_commit => short,
            _ => part,
        }
    });
    parts.collect::<Vec<_>>().join(",")
}

/// Separates the namespace from the Argo CD instance in an application's key. It cannot occur in a
/// namespace name.
const INSTANCE_SEPARATOR: char = '@';

/// Returns the key of an application of an Argo CD instance other than the first. Two instances can
/// have applications with the same namespace and name.
pub(crate) fn key_of_instance(key: &Key, instance: &str) -> Key {
    Key::new(
        &format!("{}{INSTANCE_SEPARATOR}{instance}", key.namespace),
        &key.name,
    )
}

/// Returns the namespace in an application's key, without the instance suffix.
pub(crate) fn namespace_there(key: &Key) -> &str {
    key.namespace
        .split_once(INSTANCE_SEPARATOR)
        .map_or(&*key.namespace, |(namespace, _)| namespace)
}

/// A source of manifests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct AppSource {
    /// Repository.
    pub repo: Text,
    /// Path in the repository; may be empty.
    pub path: Text,
    /// Target revision.
    pub revision: Text,
    /// Helm chart; may be empty.
    pub chart: Text,
}

/// Auto-sync options.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct AutoSync {
    /// Whether resources that are no longer in Git are deleted.
    pub prune: bool,
    /// Whether changes made in the cluster are reverted.
    pub self_heal: bool,
}

/// Sync status.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum SyncStatus {
    /// The status cannot be determined.
    #[default]
    Unknown,
    /// Differs from Git.
    OutOfSync,
    /// Matches Git.
    Synced,
}

impl SyncStatus {
    /// Parses the API value.
    pub fn parse(text: &str) -> Self {
        match text {
            "Synced" => Self::Synced,
            "OutOfSync" => Self::OutOfSync,
            _ => Self::Unknown,
        }
    }

    /// Returns the API value.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Unknown => "Unknown",
            Self::OutOfSync => "OutOfSync",
            Self::Synced => "Synced",
        }
    }
}

/// Health of an application or a resource, ordered from worst to best.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Health {
    /// Broken.
    Degraded,
    /// Not present in the cluster.
    Missing,
    /// The health cannot be determined.
    #[default]
    Unknown,
    /// Not healthy yet, but making progress.
    Progressing,
    /// Suspended or paused.
    Suspended,
    /// Healthy.
    Healthy,
}

impl Health {
    /// Parses the API value.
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

    /// Returns the API value.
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
    /// Health, if reported. Since Argo CD 3.0 it is not available through the Kubernetes API.
    pub health: Option<Health>,
    /// Health message; may be empty.
    pub health_message: Text,
    /// Whether the resource is a hook.
    pub hook: bool,
    /// Whether the resource requires pruning.
    pub prune: bool,
}

impl AppResource {
    /// Returns a reference to the resource.
    pub fn reference(&self) -> ObjectRef {
        ObjectRef::new(&self.kind, &self.namespace, &self.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::ConditionData;

    #[test]
    fn comparison_error_makes_health_unknown() {
        let condition = |kind: &str| Condition {
            said: ConditionData {
                kind: kind.into(),
                ..ConditionData::default()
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
                conditions: kinds.iter().map(|kind| condition(kind)).collect(),
                ..App::default()
            };
            assert_eq!(app.true_health(), health, "{kinds:?}");
        }
    }

    #[test]
    fn short_revision_abbreviates_commits_but_not_chart_versions() {
        let commit = "3f2c1abd90e1f4a6b8d0c2e4f6a8b0d2c4e6f8a0";
        assert_eq!(short_revision(commit), "3f2c1ab");
        let revisions = format!("{commit},10.12.3-rc.1");
        assert_eq!(short_revision(&revisions), "3f2c1ab,10.12.3-rc.1");
    }
}
