//! The state of a question to the assistant.

use super::protocol::{Disclosure, ModelSetup, OfferedModel, SavedDraft};
use crate::{
    assistant::suggestion::{Command, ObjectStatus, Suggestion},
    domain::{ObjectRef, Time, edit::Proposal},
    insight::incidents::Incident,
};

/// A question about one object, from its evidence to a draft runbook.
pub(crate) struct Question {
    pub subject: ObjectRef,
    /// The incident of the subject, as it was last seen.
    pub(super) incident: Option<Incident>,
    pub(super) is_resolved: bool,
    pub(super) stage: Stage,
    pub(super) learning: Learning,
    /// Index of the selected offer, or of the selected model to set up.
    pub(super) selected: usize,
    /// Whether the next frame scrolls to the selected offer.
    pub(super) reveals_selection: bool,
    /// Scroll offset, in lines.
    pub offset: usize,
}

pub(super) enum Stage {
    NotConfigured(ModelSetup),
    Consent(Disclosure),
    /// The step in progress, and when the work began.
    Running(String, Time),
    Answered(Box<Suggestion>),
    Failed(String),
}

/// How far the draft runbook has got.
pub(super) enum Learning {
    NotStarted,
    Testing,
    Saved(Box<SavedDraft>),
    Failed(String),
}

/// A part of a suggestion that the user can take up.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Offer<'a> {
    Command(&'a Command),
    Edit(&'a Proposal),
}

impl Question {
    pub(super) fn new(subject: ObjectRef, incident: Option<Incident>, now: Time) -> Self {
        Self {
            subject,
            incident,
            is_resolved: false,
            stage: Stage::Running("Collecting the evidence".into(), now),
            learning: Learning::NotStarted,
            selected: 0,
            reveals_selection: false,
            offset: 0,
        }
    }

    pub(super) fn suggestion(&self) -> Option<&Suggestion> {
        match &self.stage {
            Stage::Answered(suggestion) => Some(suggestion),
            _ => None,
        }
    }

    /// Returns the object that the model blames if it exists, or else the subject.
    pub(crate) fn object(&self) -> ObjectRef {
        let named = self.suggestion().map(|suggestion| &suggestion.object);
        let existing = named.filter(|named| named.status == ObjectStatus::Exists);
        let object = existing.and_then(|named| named.reference.as_ref());
        object.unwrap_or(&self.subject).clone()
    }

    /// Returns the commands, and the edits that were not rejected, in display order.
    pub(super) fn offers(&self) -> Vec<Offer<'_>> {
        let Some(Suggestion { steps, edits, .. }) = self.suggestion() else {
            return Vec::new();
        };
        let commands = steps.iter().filter_map(|step| step.command.as_ref());
        let proposals = edits.iter().filter_map(|edit| edit.proposal.as_ref());
        let commands = commands.map(Offer::Command);
        commands.chain(proposals.map(Offer::Edit)).collect()
    }

    pub(super) fn selected(&self) -> Option<Offer<'_>> {
        self.offers().get(self.selected).copied()
    }

    /// Returns the models that can be set up, while none is.
    pub(super) fn choices(&self) -> &[OfferedModel] {
        match &self.stage {
            Stage::NotConfigured(setup) => &setup.choices,
            _ => &[],
        }
    }

    /// Selects the next or the previous offer or model.
    pub(super) fn select(&mut self, forwards: bool) {
        let count = (self.offers().len() + self.choices().len()).max(1);
        let by = if forwards { 1 } else { count - 1 };
        self.selected = (self.selected + by) % count;
        self.reveals_selection = true;
    }

    /// Returns the selected edit, or else the first.
    pub(super) fn proposal(&self) -> Option<&Proposal> {
        let mut offers = self.selected().into_iter().chain(self.offers());
        offers.find_map(|offer| match offer {
            Offer::Edit(proposal) => Some(proposal),
            Offer::Command(_) => None,
        })
    }

    pub(crate) const fn is_running(&self) -> bool {
        matches!(self.stage, Stage::Running(..))
    }

    /// Returns why the suggestion cannot be saved as a draft now, if it cannot.
    pub(super) const fn obstacle_to_learning(&self) -> Option<&'static str> {
        Some(match (&self.stage, &self.learning) {
            (_, Learning::Testing) => "the draft is being tested",
            (_, Learning::Saved(_)) => "the draft is already saved",
            (Stage::Answered(_), _) if self.is_resolved => return None,
            (Stage::Answered(_), _) if self.incident.is_none() => {
                "a draft needs an incident that has closed, and this object had none"
            }
            (Stage::Answered(_), _) => "a draft can be saved once the incident has closed",
            _ => "there is no suggestion to save",
        })
    }
}
