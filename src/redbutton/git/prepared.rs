//! A fix that is ready to be shown, written and committed.

use super::{GitChangeError, checkout};
use crate::{
    domain::{ObjectRef, edit::Proposal, redacted},
    gitops::{Patch, PatchCheck},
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
}

impl PreparedFix {
    /// Returns the fix with its files as they are in the checkout, after it was written and the
    /// user could edit it. Checks of other contents do not count as run.
    pub(crate) fn as_written(&self) -> Result<Self, GitChangeError> {
        let mut fix = self.clone();
        for change in &mut fix.patch.files {
            let contents = checkout::read(&self.patch.location.checkout, &change.file)?;
            change.after = contents.ok_or_else(|| GitChangeError::Changed(change.file.clone()))?;
        }
        if fix.patch.files == self.patch.files {
            return Ok(fix);
        }
        let files = &mut fix.patch.files;
        files.retain(|change| change.before.as_ref() != Some(&change.after));
        if files.is_empty() {
            return Err(GitChangeError::NothingToCommit);
        }
        for change in files.iter() {
            yaml::edit::documents(&change.after).map_err(|source| GitChangeError::Yaml {
                file: change.file.clone(),
                source: source.into(),
            })?;
        }
        for PatchCheck { ran, detail, .. } in &mut fix.patch.checks {
            (*ran, *detail) = (false, "the files were edited by hand".into());
        }
        fix.patch.rendered = None;
        fix.proposal.summary = format!("Fix {}", fix.proposal.object.short());
        fix.proposal.reason = format!(
            "Edited by hand from the proposal \"{}\".",
            self.proposal.summary
        );
        Ok(fix)
    }

    /// Returns the commit message: the summary as its subject, and the reason as its body.
    pub(super) fn commit_message(&self) -> String {
        let subject = redacted(clean(&self.proposal.summary));
        let body = wrap(&redacted(clean(&self.proposal.reason)), MESSAGE_WIDTH);
        format!("{subject}\n\n{}\n", body.join("\n"))
    }
}
