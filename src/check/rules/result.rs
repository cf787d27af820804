//! The result of one check for one object.

use crate::{
    domain::{
        ObjectRef,
        edit::{FieldPath, Repair},
        label,
    },
    insight::admission::Admission,
};
use serde::Serialize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Severity {
    Note,
    /// It may fail, or does not do what is meant.
    Warning,
    /// It is certain to fail, or loses data.
    Critical,
}

impl Severity {
    pub(crate) const fn critical_if(is_certain: bool) -> Self {
        if is_certain {
            Self::Critical
        } else {
            Self::Warning
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CheckKind {
    Rendering,
    Validation,
    Immutable,
    DryRun,
    Scc,
    PodDryRun,
    PodSecurity,
    LimitRanges,
    Quotas,
    Capacity,
    Diagnosis,
    Sealing,
    Image,
    Settings,
    Project,
    Permissions,
    Reference,
    Operator,
    Pruning,
    Data,
}

impl CheckKind {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Rendering => "rendering",
            Self::Validation => "validation",
            Self::Immutable | Self::DryRun => "server-side dry run",
            Self::Scc => "SCC",
            Self::PodDryRun => "dry run of a pod",
            Self::PodSecurity => "Pod Security",
            Self::LimitRanges => "LimitRanges",
            Self::Quotas => "ResourceQuotas",
            Self::Capacity => "capacity",
            Self::Diagnosis => "diagnosis",
            Self::Sealing => "sealing",
            Self::Image => "image",
            Self::Settings => "settings of Argo CD",
            Self::Project => "project and destination",
            Self::Permissions => "permissions of Argo CD",
            Self::Reference => "references",
            Self::Operator => "operator catalog",
            Self::Pruning => "pruning",
            Self::Data => "data",
        }
    }

    pub(crate) const fn is_admission(self) -> bool {
        matches!(
            self,
            Self::Scc | Self::PodDryRun | Self::PodSecurity | Self::LimitRanges | Self::Quotas
        )
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ObjectResult {
    /// The position of the sync that causes it.
    pub sync: usize,
    pub object: ObjectRef,
    pub check: CheckKind,
    pub outcome: Admission,
    /// The weight of a refusal.
    pub severity: Severity,
    /// Whether it is open because something could not be read or asked.
    pub is_gap: bool,
    /// The object and the field that it is reported at.
    pub place: (ObjectRef, FieldPath),
    /// The cause of the sync that it makes fail or never end, if that has an ID of its own.
    pub cause: Option<&'static str>,
    pub repair: Option<Repair>,
    /// Whether the fault was there before the change.
    pub remains: bool,
}

impl ObjectResult {
    pub(crate) fn at(mut self, field: FieldPath) -> Self {
        let (_, path) = &mut self.place;
        *path = field;
        self
    }

    pub(crate) fn causing(self, cause: &'static str, repair: Option<Repair>) -> Self {
        Self {
            cause: Some(cause),
            repair,
            ..self
        }
    }

    /// Lowers it to a warning unless it is certain.
    pub(crate) fn certain_if(mut self, is_certain: bool) -> Self {
        self.severity = self.severity.min(Severity::critical_if(is_certain));
        self
    }

    pub(crate) fn warning(self) -> Self {
        self.certain_if(false)
    }

    /// Marks a fault that the change neither causes nor ends. It stops nothing.
    pub(crate) fn remaining(self) -> Self {
        Self {
            remains: true,
            ..self.warning()
        }
    }

    /// Whether it is certain to make the sync fail.
    pub(crate) fn fails_sync(&self) -> bool {
        self.is_refusal()
            && self.severity == Severity::Critical
            && (self.cause.is_some()
                || matches!(self.check, CheckKind::Validation | CheckKind::DryRun))
    }

    pub(crate) const fn is_refusal(&self) -> bool {
        matches!(self.outcome, Admission::Refused(_))
    }

    /// Returns the outcome as a sentence that names the object.
    pub(crate) fn message(&self) -> String {
        let (Admission::Passed(text) | Admission::Open(text) | Admission::Refused(text)) =
            &self.outcome;
        match self.check {
            CheckKind::Diagnosis => text.clone(),
            _ => format!("{}: {text}", label(&self.object)),
        }
    }
}
