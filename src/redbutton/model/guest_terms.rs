//! The parts of a guest's plan that the released [`Plan`] has no field for. Its impact lines carry them.

use super::guest_rollback::RollbackFacts;
use crate::{
    domain::{ObjectRef, Text},
    redbutton::{ImpactLevel, Plan, Target},
};

/// Separates an equivalent command from the host on which it runs.
pub(in crate::redbutton) const ON_HOST: &str = "   # on ";

/// What a plan does to one guest, beyond its action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::redbutton) struct GuestTerms {
    pub guest: ObjectRef,
    /// The name of the existing snapshot that it acts on. Its time is in the action.
    pub snapshot: Option<Text>,
    /// Whether the request goes to the HA manager.
    pub goes_to_ha: bool,
    /// Whether a stop was shown to abort a running shutdown.
    pub overrules_shutdown: bool,
    pub rollback: Option<RollbackFacts>,
}

/// Appends an option to an equivalent command.
pub(in crate::redbutton) fn with_option(command: &str, option: &str) -> String {
    command.replacen(ON_HOST, &format!(" {option}{ON_HOST}"), 1)
}

impl Plan {
    pub(in crate::redbutton) fn all_guest_terms(&self) -> impl Iterator<Item = &GuestTerms> {
        self.impact.iter().flat_map(|line| &line.guests)
    }

    pub(in crate::redbutton) fn guest_terms(&self, target: &Target) -> Option<&GuestTerms> {
        self.all_guest_terms()
            .find(|terms| terms.guest == target.object)
    }

    pub(super) fn guest_terms_mut(&mut self, target: &Target) -> Option<&mut GuestTerms> {
        let mut all = self.impact.iter_mut().flat_map(|line| &mut line.guests);
        all.find(|terms| terms.guest == target.object)
    }

    /// The name of the snapshot that it acts on, if it has only one guest.
    pub(crate) fn snapshot_name(&self) -> Option<&Text> {
        match self.targets.as_slice() {
            [target] => self.guest_terms(target)?.snapshot.as_ref(),
            _ => None,
        }
    }

    /// Its action in a few words.
    pub(in crate::redbutton) fn describe_action(&self) -> String {
        let objects = self.targets.iter().map(|target| &target.object);
        match self.snapshot_name() {
            Some(name) => self.verb.describe_with_snapshot(name),
            None => self.verb.describe_on(objects),
        }
    }

    /// Makes the stop of a guest abort its running shutdown, and says so.
    pub(in crate::redbutton) fn overrule_shutdown(&mut self, target: &Target) {
        match self.guest_terms_mut(target) {
            Some(terms) if !terms.overrules_shutdown => terms.overrules_shutdown = true,
            _ => return,
        }
        let nth = self.targets.iter().position(|other| other == target);
        let nth = nth.filter(|_| !self.runs_as_typed);
        if let Some(command) = nth.and_then(|nth| self.commands.get_mut(nth)) {
            *command = with_option(command, "--overrule-shutdown 1");
        }
        let text = overruling(target);
        self.add_impact(ImpactLevel::Caution, text);
    }
}

/// Returns the line that says that a stop aborts a shutdown.
pub(in crate::redbutton) fn overruling(target: &Target) -> String {
    format!(
        "a shutdown of {} is running: the stop overrules and aborts it",
        target.title
    )
}
