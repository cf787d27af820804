//! A fix that is ready to be shown, written and committed.

use super::GitChangeError;
use crate::{
    domain::{ObjectRef, edit::Proposal, redacted},
    gitops::{self, FileChange, Patch},
    text::{clean, wrap},
    yaml,
};

/// The width to which the body of a commit message is wrapped.
const MESSAGE_WIDTH: usize = 72;

/// A proposal with its checked patch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PreparedFix {
    pub proposal: Proposal,
    pub patch: Patch,
    /// The Application that deploys the changed files.
    pub app: Option<ObjectRef>,
    /// Whether the user has changed its files in an editor.
    pub is_edited: bool,
    /// The commit message, if the user has written one.
    pub message: Option<String>,
}

impl PreparedFix {
    pub(crate) const fn new(proposal: Proposal, patch: Patch, app: Option<ObjectRef>) -> Self {
        Self {
            proposal,
            patch,
            app,
            is_edited: false,
            message: None,
        }
    }

    /// Returns the fix with the contents that the user gave one of its files in an editor. It has to be checked again.
    pub(crate) fn edited(&self, file: &str, contents: &str) -> Result<Self, GitChangeError> {
        let mut fix = self.clone();
        let changes = fix.patch.files.iter_mut();
        for change in changes.filter(|change| change.file == file) {
            contents.clone_into(&mut change.after);
        }
        if fix.patch.files == self.patch.files {
            return Ok(fix);
        }
        let files = &mut fix.patch.files;
        files.retain(|change| change.before.as_ref() != Some(&change.after));
        if files.is_empty() {
            return Err(GitChangeError::NothingToCommit);
        }
        files
            .iter()
            .try_for_each(|change| gitops::inspect(change).map(drop))?;
        (fix.patch.checks, fix.patch.failures) = (Vec::new(), fix.invalid_yaml());
        fix.patch.rendered = None;
        fix.is_edited = true;
        let proposal = &mut fix.proposal;
        if !self.is_edited {
            proposal.reason = format!("Edited by hand from the proposal \"{}\".", proposal.summary);
            proposal.summary = format!("Fix {}", proposal.object.short());
        }
        Ok(fix)
    }

    /// Returns the first line of its commit message.
    pub(crate) fn subject(&self) -> String {
        self.commit_message()
            .lines()
            .next()
            .unwrap_or_default()
            .into()
    }

    /// Describes the files that no longer parse. A generator's file may be in any format.
    pub(crate) fn invalid_yaml(&self) -> Vec<String> {
        self.patch.files.iter().filter_map(yaml_blocker).collect()
    }

    /// Returns the commit message: by default the summary as its subject, and the reason as its body.
    pub(crate) fn commit_message(&self) -> String {
        if let Some(message) = &self.message {
            return message.clone();
        }
        let subject = redacted(clean(&self.proposal.summary));
        let body = wrap(&redacted(clean(&self.proposal.reason)), MESSAGE_WIDTH);
        format!("{subject}\n\n{}\n", body.join("\n"))
    }
}

/// Returns the blocker for a file that was YAML, and no longer parses.
fn yaml_blocker(change: &FileChange) -> Option<String> {
    yaml::edit::documents(change.before.as_deref().unwrap_or_default()).ok()?;
    let file = &change.file;
    let err = yaml::edit::documents(&change.after).err()?;
    Some(format!("the edited file is not valid YAML: {file}: {err}"))
}
