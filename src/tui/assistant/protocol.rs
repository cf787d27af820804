//! The requests of the assistant's screen, and their replies.

use std::{path::PathBuf, sync::Arc};

use crate::{
    assistant::{draft::Draft, suggestion::Suggestion},
    domain::{ObjectRef, Time},
    insight::diagnosis::Runbooks,
    inventory::Inventory,
};

/// A request about one question.
pub(crate) enum AssistantRequest {
    /// Collect the evidence for an object and ask about it.
    Ask(Box<Inventory>, ObjectRef, Time),
    /// Save the model at this position of [`ModelSetup::choices`] in the configuration, and go on.
    Choose(usize),
    /// The user agrees to send what was shown.
    Consent,
    /// Save the suggestion as a draft runbook.
    Learn,
    /// Stop, and forget the evidence.
    Close,
    /// Diagnose with these runbooks from now on.
    Adopt(Arc<Runbooks>),
}

/// What has happened to a question.
pub(crate) enum AssistantReply {
    NotConfigured(ModelSetup),
    /// Nothing is sent until [`AssistantRequest::Consent`].
    NeedsConsent(Disclosure),
    Progress(String),
    Answered(Box<Suggestion>),
    Failed(String),
    Saved(Box<SavedDraft>, Arc<Runbooks>),
    NotSaved(String),
}

/// The ways to set up a model.
pub(crate) struct ModelSetup {
    pub config_file: PathBuf,
    pub choices: Vec<OfferedModel>,
}

/// A model that the user has.
pub(crate) struct OfferedModel {
    pub label: String,
    /// Its command or its address.
    pub destination: String,
}

/// What would be sent, and where.
pub(crate) struct Disclosure {
    pub destination: String,
    /// What else the user agrees to.
    pub terms: String,
    pub message: String,
}

/// A draft runbook and its file.
pub(crate) struct SavedDraft {
    pub draft: Draft,
    pub file: PathBuf,
}
