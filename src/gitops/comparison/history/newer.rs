//! The commits that have yet to reach the cluster, and how far each has come.

use super::log::{AppHistory, LoggedCommit, MAX_COMMITS};
use crate::{
    domain::{BeforeAfter, json::items},
    gitops::{
        FileChange, SourceError,
        comparison::{Version, tree::Tree},
        patch::blockers,
        repository::git,
    },
};

impl AppHistory {
    /// Returns the newest commit that is on its way to Argo CD: that of the checkout, or else of the remote.
    pub(crate) fn tip(&self) -> Result<String, SourceError> {
        let mut tip = self.head.clone();
        let is_on_branch = blockers::of_revision(&self.checkout, &self.source)?.is_empty();
        let own = is_on_branch.then(|| self.checkout.head()).transpose()?;
        for newer in self.remote_tip.iter().chain(&own) {
            if *newer != tip && self.is_in(&tip, newer) {
                tip.clone_from(newer);
            }
        }
        Ok(tip)
    }

    /// Returns the commits up to `tip` that change its files and that Argo CD lacks, newest first.
    pub(crate) fn unseen_commits(&self, tip: &str) -> Result<Vec<LoggedCommit>, SourceError> {
        if tip == self.head {
            return Ok(Vec::new());
        }
        let range = format!("{}..{tip}", self.head);
        let paths = self.pathspecs(&Tree::at(self.checkout.root()));
        self.log(
            &["--first-parent", &format!("-{MAX_COMMITS}"), &range],
            &paths,
        )
    }

    /// Whether any sync may have applied a commit, also one that failed or goes on.
    pub(crate) fn may_be_applied(&self, commit: &LoggedCommit) -> bool {
        let state = &self.app["status"]["operationState"];
        let last = [&state["syncResult"], &state["operation"]["sync"]].into_iter();
        let revisions =
            last.flat_map(|sync| items(&sync["revisions"]).iter().chain([&sync["revision"]]));
        !self.is_unsynced(commit)
            || revisions
                .filter_map(|id| id.as_str())
                .any(|id| self.is_in(&commit.id, id))
    }

    /// Whether a commit follows a revision of Argo CD. An Application with several sources has one for each.
    pub(crate) fn follows(&self, commit: &LoggedCommit, revisions: &str) -> bool {
        let mut revisions = revisions.split(',').map(str::trim);
        revisions
            .any(|id| id != commit.id && self.checkout.has_commit(id) && self.is_in(id, &commit.id))
    }

    pub(crate) fn is_pushed(&self, commit: &str) -> bool {
        let mut published = self.remote_tip.iter().chain([&self.head]);
        published.any(|tip| self.is_in(commit, tip))
    }

    /// Returns a commit, and those up to `tip` that have it.
    pub(crate) fn containing(&self, commit: &str, tip: &str) -> Result<Vec<String>, SourceError> {
        let range = format!("{commit}..{tip}");
        let later = git::run(
            self.checkout.root(),
            &["rev-list", "--ancestry-path", &range],
        )?;
        Ok(later.lines().chain([commit]).map(String::from).collect())
    }

    /// Returns how the files of the Application differ between two commits.
    pub(crate) fn changes(
        &self,
        commits: &BeforeAfter<String>,
    ) -> Result<Vec<FileChange>, SourceError> {
        let open = |id: &String| Tree::open(self.checkout.root(), &Version::Commit(id.clone()));
        let trees = BeforeAfter::new(open(&commits.before)?, open(&commits.after)?);
        let paths = Vec::from_iter(trees.iter().flat_map(|tree| self.pathspecs(tree)));
        let files = self.differing(&Vec::from_iter(commits.iter().cloned()), &paths)?;
        let change = |file: String| FileChange {
            before: trees.before.has(&file).then(|| trees.before.read(&file)),
            after: trees.after.read(&file),
            file,
        };
        Ok(files.into_iter().map(change).collect())
    }
}
