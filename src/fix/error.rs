//! The reasons why there is no patch.

use crate::{
    domain::ObjectRef,
    fix::edits::{NoFix, guard::Unfit},
    gitops::{GitError, SourceError},
    insight::repair::RepairProgress,
    snapshot::manifests::whole::ReadFailure,
    sources::dump::DumpError,
};

/// The reason why a problem has no patch.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FixError {
    #[error("no cause was found, so there is nothing to change")]
    NoCause,
    /// Git has a fix, which has yet to work.
    #[error("{}{}", .0.sentence(), .0.hold_up.step.iter().map(|step| format!(". {}", step.describe())).collect::<String>())]
    Committed(Box<RepairProgress>),
    #[error(transparent)]
    NoFix(#[from] NoFix),
    #[error(transparent)]
    Unfit(#[from] Unfit),
    #[error("a Secret is never written to Git: change it in your secret store")]
    Secret,
    #[error("the manifest of {} was not found", .0.short())]
    NoManifest(ObjectRef),
    #[error("cannot read {}: {source}", object.short())]
    Unreadable {
        object: ObjectRef,
        source: Box<ReadFailure>,
    },
    #[error(transparent)]
    Dump(#[from] DumpError),
    #[error("{} is managed by several Applications ({}), so its source is ambiguous: remove it from all but one", object.short(), apps.join(", "))]
    SeveralApplications {
        object: ObjectRef,
        apps: Vec<String>,
    },
    #[error(transparent)]
    Source(Box<SourceError>),
    #[error("the API server would reject the fix: {0}")]
    Rejected(String),
    #[error("\"{fix}\" is not offered, because the new pods fail a check ({check}): {reason}")]
    PodsRefused {
        fix: String,
        check: &'static str,
        reason: String,
    },
    #[error(
        "the change to {file} is not offered, because it would break {other}: {reason}. Set the value where it applies to this object alone"
    )]
    BreaksOther {
        file: String,
        other: String,
        reason: String,
    },
    #[error("\"{fix}\" is not offered, because afterwards {reason}")]
    NewFault { fix: String, reason: String },
    #[error("\"{0}\" is not offered, because the cause would remain")]
    CauseRemains(String),
    #[error("{} has no source in Git, and so no commits", .0.short())]
    NoHistory(ObjectRef),
    #[error(transparent)]
    Check(#[from] crate::check::CheckError),
    #[error("interrupted: {0}")]
    Task(#[from] tokio::task::JoinError),
}

impl FixError {
    /// Whether pulling a Helm chart may lead to a patch.
    pub(crate) fn lacks_chart(&self) -> bool {
        matches!(self, Self::Source(source) if source.lacks_chart())
    }

    /// See [`SourceError::missing_checkout`].
    pub(crate) fn missing_checkout(&self) -> Option<(&str, Option<&GitError>)> {
        match self {
            Self::Source(source) => source.missing_checkout(),
            _ => None,
        }
    }

    /// Whether the checkout has the patch already.
    pub(super) fn is_already_fixed(&self) -> bool {
        matches!(self, Self::Source(source) if matches!(**source, SourceError::AlreadyFixed { .. }))
    }

    /// Whether the user has to act first, so that no other fix may stand in.
    pub(super) fn needs_user(&self) -> bool {
        self.lacks_chart()
            || self.missing_checkout().is_some()
            || matches!(self, Self::Source(source)
                if matches!(**source, SourceError::AlreadyFixed { .. } | SourceError::WrongCheckout(_)))
    }

    /// Whether the source has no place that sets one of the fields, and only that field.
    pub(super) fn is_not_editable(&self) -> bool {
        matches!(self, Self::BreaksOther { .. })
            || matches!(self, Self::Source(source)
            if matches!(**source, SourceError::NotEditable { .. } | SourceError::CheckFailed { .. }))
    }
}

impl From<SourceError> for FixError {
    fn from(err: SourceError) -> Self {
        Self::Source(err.into())
    }
}
