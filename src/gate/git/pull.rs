//! Fetches a checkout's upstream, and fast-forwards its branch. It never merges or rebases.

use std::{path::Path, time::Duration};

use super::GitChangeError;
use crate::{
    domain::counted,
    gitops::{Checkout, repository::git},
};

const FETCH_TIMEOUT: Duration = Duration::from_secs(120);

/// Returns what has happened, in words.
pub(super) async fn fast_forward(root: &Path) -> Result<String, GitChangeError> {
    let checkout = Checkout::open(root)?;
    let branch = checkout.branch()?.ok_or(GitChangeError::Detached)?;
    git::run_remote(
        root,
        &["fetch", "--quiet", "--no-recurse-submodules"],
        &[],
        FETCH_TIMEOUT,
    )
    .await?;
    if checkout.commit("@{upstream}").is_none() {
        return Err(GitChangeError::NoUpstream(branch));
    }
    let state = checkout.status()?;
    match (state.ahead, state.behind) {
        (_, 0) => Ok(format!("{branch} is up to date")),
        (0, behind) => {
            let merge = [
                "merge",
                "--ff-only",
                "--no-autostash",
                "--no-overwrite-ignore",
                "--quiet",
                "@{upstream}",
            ];
            git::run_remote(root, &merge, &[], FETCH_TIMEOUT).await?;
            Ok(format!(
                "pulled {} into {branch}",
                counted(behind, "commit")
            ))
        }
        _ => Err(GitChangeError::Diverged(branch)),
    }
}
