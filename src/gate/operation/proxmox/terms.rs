//! What a plan has decided for each of its guests.

use super::rollback::RollbackFacts;
use crate::{
    domain::{ObjectRef, Text},
    gate::{ImpactLevel, OperationPlan, Target},
};

/// Separates an equivalent command from the host on which it runs.
pub(in crate::gate) const ON_HOST: &str = "   # on ";

/// What a plan does to one guest, beyond its action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct GuestTerms {
    pub guest: ObjectRef,
    /// The name of the existing snapshot that it acts on. Its time is in the action.
    pub snapshot: Option<Text>,
    /// Whether the request goes to the HA manager.
    pub goes_to_ha: bool,
    /// Whether a disk error has paused it.
    pub has_io_error: bool,
    /// Whether a stop was shown to abort a running shutdown.
    pub overrules_shutdown: bool,
    /// Whether a stop is free to do so. A typed one is only with its flag.
    pub may_overrule_shutdown: bool,
    /// Whether the request of a rollback asks to start the guest.
    pub starts_after_rollback: bool,
    /// The digest of its configuration, once the preflight has read it. A guest has no UID, so only
    /// the digest shows that it was changed or recreated while the dialog was open.
    pub digest: Option<String>,
    pub(super) rollback: Option<RollbackFacts>,
}

impl GuestTerms {
    pub(crate) const fn new(guest: ObjectRef) -> Self {
        Self {
            guest,
            snapshot: None,
            goes_to_ha: false,
            has_io_error: false,
            overrules_shutdown: false,
            may_overrule_shutdown: false,
            starts_after_rollback: false,
            digest: None,
            rollback: None,
        }
    }
}

/// Appends an option to an equivalent command.
pub(in crate::gate) fn with_option(command: &str, option: &str) -> String {
    command.replacen(ON_HOST, &format!(" {option}{ON_HOST}"), 1)
}

impl OperationPlan {
    pub(crate) fn guest_terms(&self, target: &Target) -> Option<&GuestTerms> {
        self.guests
            .iter()
            .find(|terms| terms.guest == target.object)
    }

    pub(crate) fn guest_terms_mut(&mut self, target: &Target) -> Option<&mut GuestTerms> {
        let mut all = self.guests.iter_mut();
        all.find(|terms| terms.guest == target.object)
    }

    /// The name of the snapshot that it acts on, if it has only one guest.
    pub(crate) fn snapshot_name(&self) -> Option<&Text> {
        match self.targets.as_slice() {
            [target] => self.guest_terms(target)?.snapshot.as_ref(),
            _ => None,
        }
    }

    /// Makes the stop of a guest abort its running shutdown, and says so.
    pub(in crate::gate) fn overrule_shutdown(&mut self, target: &Target) {
        match self.guest_terms_mut(target) {
            Some(terms) if !terms.overrules_shutdown => terms.overrules_shutdown = true,
            _ => return,
        }
        let nth = self.targets.iter().position(|other| other == target);
        if !self.runs_as_typed
            && let Some(nth) = nth
            && let Some(command) = self.commands.get_mut(nth)
        {
            *command = with_option(command, "--overrule-shutdown 1");
        }
        let text = overruling(target);
        self.add_impact(ImpactLevel::Caution, text);
    }
}

/// Returns the line that says that a stop aborts a shutdown.
pub(in crate::gate) fn overruling(target: &Target) -> String {
    format!(
        "a shutdown of {} is running: the stop overrules and aborts it",
        target.title
    )
}
