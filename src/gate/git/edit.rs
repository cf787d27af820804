//! Lets the user's editor change one file of a checkout, between two journal entries.

use std::path::PathBuf;

use super::{GitChange, GitChangeError, GitGate, checkout};
use crate::{
    domain::{Time, redacted},
    gate::{
        Authorized, Change, Confirmation, Executor, Glass, Origin, Outcome, Route, Summary, Tier,
    },
    gitops::Location,
    text::shell_word,
};

/// The permission to open a file in an editor. Only [`GitGate`] gives it.
#[derive(Debug)]
pub(crate) struct AllowedEdit(Authorized<Location>);

/// What an editor did to a file.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct EditOutcome {
    pub is_changed: bool,
    /// The failure of the editor, or of reading the saved file.
    pub problems: Vec<String>,
}

impl GitGate {
    /// Allows a file to be edited. The key that opens the editor confirms no more than a nudge.
    pub(crate) fn allow_edit(
        &self,
        location: &Location,
        glass: &Glass,
        now: Time,
    ) -> Result<AllowedEdit, GitChangeError> {
        if let Some(reason) = self.read_only {
            return Err(GitChangeError::ReadOnly(reason));
        }
        let write = GitChange::Write;
        let tier = self.rules.tier_of(write.name(), write.tier());
        let path = location.checkout.join(&location.file);
        let summary = Summary {
            commands: vec![format!("$EDITOR {}", shell_word(&path.to_string_lossy()))],
            ..Summary::new(write.name(), Route::Checkout, tier, &self.context)
        };
        let answer = Confirmation::at_once(Origin::Console(glass), now);
        match Change::new(summary, location.clone()).confirm(answer) {
            Ok(authorized) if tier <= Tier::Nudge => Ok(AllowedEdit(authorized)),
            _ => Err(GitChangeError::RaisedTier(tier.as_str())),
        }
    }
}

impl AllowedEdit {
    /// Calls `editor` with the path and the line, and compares the file before and after.
    ///
    /// # Errors
    /// The file could not be read, or the intent could not be journalled. The editor was not started.
    pub(crate) async fn run<F, E>(
        self,
        executor: &Executor,
        editor: impl FnOnce(PathBuf, usize) -> F,
    ) -> Result<EditOutcome, GitChangeError>
    where
        F: Future<Output = Result<(), E>>,
        E: std::fmt::Display,
    {
        let (authorization, location) = self.0.into_parts();
        let root = &location.checkout;
        let file = &location.file;
        let before = checkout::read(root, file)?;
        let mut outcome = EditOutcome::default();
        let change = async {
            let failure = editor(root.join(file), location.line).await.err();
            outcome.problems.extend(failure.map(|err| err.to_string()));
            // an editor that fails may have saved first
            let after = match checkout::read(root, file) {
                Ok(after) => after,
                Err(err) => {
                    outcome.is_changed = true;
                    outcome.problems.push(err.to_string());
                    return Outcome::Unknown(redacted(err));
                }
            };
            outcome.is_changed = after != before;

            let state = if outcome.is_changed {
                "was changed. The change is not committed"
            } else {
                "was not changed"
            };
            Outcome::Done(format!("{file} {state}"))
        };
        executor.run(&authorization, change).await?;
        Ok(outcome)
    }
}
