//! Sets apart the commits that came after the first symptom, and finds the fix among them.

use super::search::Wanted;
use crate::{
    domain::{BeforeAfter, ObjectRef, edit::FieldPath},
    gitops::{
        SourceError,
        comparison::{AppHistory, LoggedCommit},
    },
    insight::{commits::Failure, repair::FixCommit},
};

/// The commits of an Application that cannot have caused a failure.
pub(super) struct LaterCommits {
    /// Newest first.
    commits: Vec<LoggedCommit>,
    /// What Git had before them.
    pub base: String,
    tip: String,
}

impl LaterCommits {
    /// Takes them from the start of those that Argo CD has, and adds those that it lacks.
    pub(super) fn split_off(
        history: &AppHistory,
        commits: &mut Vec<LoggedCommit>,
        (app, failure, wanted): (&ObjectRef, &Failure, &Wanted),
    ) -> Result<Self, SourceError> {
        // The clock of a laptop may be ahead, and a sync is recorded only once it succeeds.
        let came_after = |commit: &LoggedCommit| {
            failure.began_before(commit.at) && failure.began_before(history.deployed_at(commit))
        };
        let is_later = |commit: &&LoggedCommit| match wanted {
            Wanted::Failure(_, inventory) => {
                // The history is read after the diagnosis, and Argo CD may have moved on.
                let diagnosed = inventory.apps.get(&app.key);
                came_after(commit)
                    || !history.may_be_applied(commit)
                    || diagnosed
                        .is_some_and(|app| history.follows(commit, failure.last_revision(app)))
            }
            Wanted::Defects(defects) => defects.is_empty() && came_after(commit),
            Wanted::Source(..) => false,
        };
        let count = commits.iter().take_while(is_later).count();
        let base = commits[..count]
            .last()
            .map_or(&history.head, |oldest| &oldest.parent)
            .clone();
        let tip = history.tip()?;
        let mut later = history.unseen_commits(&tip)?;
        later.extend(commits.drain(..count));
        Ok(Self {
            commits: later,
            base,
            tip,
        })
    }

    /// Returns the newest one that addresses the failure, unless that has been taken back since.
    pub(super) fn fix(
        &self,
        history: &mut AppHistory,
        app: &ObjectRef,
        failure: &Failure,
        blamed: &[(ObjectRef, FieldPath)],
    ) -> Result<Option<FixCommit>, SourceError> {
        let is_of_app = failure.objects().contains(app);
        let mut addresses = |before: &str, after: &str| -> Result<bool, SourceError> {
            Ok(
                match (history.objects_at(before)?, history.objects_at(after)?) {
                    (_, None) => false,
                    (None, Some(_)) => is_of_app,
                    (Some(before), Some(after)) => {
                        failure.is_addressed_by(BeforeAfter::new(&before, &after), blamed)
                    }
                },
            )
        };
        if self.commits.is_empty() || !addresses(&self.base, &self.tip)? {
            return Ok(None);
        }
        for commit in &self.commits {
            if addresses(&commit.parent, &commit.id)? {
                return Ok(Some(FixCommit {
                    id: commit.id.clone(),
                    at: commit.at,
                    app: app.clone(),
                    is_pushed: history.is_pushed(&commit.id),
                    contained_in: history.containing(&commit.id, &self.tip)?,
                    objects: failure.objects().to_vec(),
                }));
            }
        }
        Ok(None)
    }
}
