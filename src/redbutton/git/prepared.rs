//! A fix that is ready to be shown, written and committed.

use super::GitChangeError;
use crate::{
    domain::{ObjectRef, edit::Proposal, redacted},
    gitops::{self, Patch, PatchCheck},
    text::{clean, wrap},
    yaml,
};

/// The width to which the body of a commit message is wrapped.
const MESSAGE_WIDTH: usize = 72;
/// The start of the reason of a fix that was changed in an editor.
const EDITED: &str = "Edited by hand from the proposal";
/// The start of the blocker for an edited file that does not parse.
const INVALID: &str = "the edited file is not valid YAML";

/// A proposal with its checked patch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PreparedFix {
    pub proposal: Proposal,
    pub patch: Patch,
    /// The Application that deploys the changed files.
    pub app: Option<ObjectRef>,
}

impl PreparedFix {
    /// Returns the fix with the contents that the user gave one of its files in an editor. Checks of
    /// other contents do not count as run.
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
        // invalid YAML only blocks the commit, so that the user's changes are not lost
        let blockers = &mut fix.patch.blockers;
        blockers.retain(|blocker| !blocker.starts_with(INVALID));
        for change in files.iter() {
            gitops::inspect(change)?;
            // a generator's file may be in any format
            let before = change.before.as_deref().unwrap_or_default();
            let was_yaml = yaml::edit::documents(before).is_ok();
            if was_yaml && let Err(err) = yaml::edit::documents(&change.after) {
                blockers.push(format!("{INVALID}: {}: {err}", change.file));
            }
        }
        for PatchCheck { ran, detail, .. } in &mut fix.patch.checks {
            (*ran, *detail) = (false, "the files were edited by hand".into());
        }
        fix.patch.rendered = None;
        let proposal = &mut fix.proposal;
        if !proposal.reason.starts_with(EDITED) {
            proposal.reason = format!("{EDITED} \"{}\".", proposal.summary);
            proposal.summary = format!("Fix {}", proposal.object.short());
        }
        Ok(fix)
    }

    /// Returns the commit message: the summary as its subject, and the reason as its body.
    pub(super) fn commit_message(&self) -> String {
        let subject = redacted(clean(&self.proposal.summary));
        let body = wrap(&redacted(clean(&self.proposal.reason)), MESSAGE_WIDTH);
        format!("{subject}\n\n{}\n", body.join("\n"))
    }
}
