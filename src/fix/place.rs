//! Finds the file that the fix for a problem leads to, also where there is no patch.

use super::{FixError, FixSubject, Fixer};
use crate::{
    domain::edit::{FieldPath, Proposal},
    fix::edits::{NoFix, declared_object},
    gitops::{Location, SourceError},
    insight::commits::GitTrace,
    inventory::Inventory,
};

impl Fixer {
    /// Whether any checkout was given or configured, or the current directory is in one.
    pub(crate) fn has_checkouts(&self) -> bool {
        self.checkouts.explicit.is_some()
            || self.checkouts.current.is_some()
            || !self.checkouts.configured.is_empty()
    }

    /// Returns the place that a proposal changes first.
    pub(crate) async fn place_of(
        &self,
        inventory: &Inventory,
        proposal: &Proposal,
    ) -> Option<Location> {
        let field = proposal.edits.first().map(|edit| edit.path.clone());
        let field = field.unwrap_or_default();
        self.locate(inventory, &proposal.object, &field).await.ok()
    }

    /// Returns the place for the user to edit, if the fix is in Git but no edit was proposed.
    pub(crate) async fn place_to_edit(
        &self,
        inventory: &Inventory,
        subject: &FixSubject,
        error: &FixError,
    ) -> Option<Location> {
        match error {
            _ if !self.has_checkouts() => return None,
            FixError::NoFix(NoFix::Choices { options, .. }) => {
                return self.place_of(inventory, options.first()?).await;
            }
            FixError::Source(source)
                if matches!(
                    **source,
                    SourceError::NotRevertible { .. } | SourceError::SecretInDiff { .. }
                ) => {}
            FixError::CauseRemains(_)
            | FixError::PodsRefused { .. }
            | FixError::NewFault { .. }
            | FixError::NoFix(NoFix::Undecided(_) | NoFix::NoEdit { .. } | NoFix::Unreadable(_)) => {
            }
            _ => return None,
        }
        // The object of a cause may be one that is missing. Then the subject refers to it.
        let objects = match subject {
            FixSubject::Cause(diagnosis, index) => {
                let cause = diagnosis.causes.get(*index)?;
                if let Some((app, place)) = diagnosis.trace.as_deref().and_then(GitTrace::place) {
                    let place = place.clone();
                    let location =
                        self.in_history(inventory, app, |history| Ok(history.location(place)));
                    return location.await.ok();
                }
                vec![cause.object.clone(), diagnosis.subject.clone()]
            }
            FixSubject::Finding(finding) => vec![finding.object.object()],
        };
        for object in objects {
            let object = declared_object(inventory, &object);
            if let Ok(place) = self.locate(inventory, &object, &FieldPath::default()).await {
                return Some(place);
            }
        }
        None
    }
}

impl FixError {
    /// Returns the fixes that the user can choose from.
    pub(crate) fn options(&self) -> &[Proposal] {
        match self {
            Self::NoFix(NoFix::Choices { options, .. }) => options,
            _ => &[],
        }
    }
}
