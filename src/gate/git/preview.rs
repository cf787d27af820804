//! The commit that a patch will give, so that its push can be checked before anything is committed.

use std::{io, path::Path, time::Duration};

use tokio::fs;

use super::{GitChangeError, PreparedFix, checkout::names};
use crate::gitops::{GitError, repository::git};

const TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the ID of a commit that no branch has. The files and the index of the checkout stay as they are.
pub(super) async fn commit(fix: &PreparedFix) -> Result<String, GitChangeError> {
    let root = &fix.patch.location.checkout;
    let failed = |source: io::Error| GitChangeError::File {
        path: std::env::temp_dir(),
        source,
    };
    let folder = tempfile::tempdir().map_err(failed)?;
    let files = folder.path().join("files");
    for change in &fix.patch.files {
        let path = files.join(&change.file);
        fs::create_dir_all(path.parent().unwrap_or(&files))
            .await
            .map_err(failed)?;
        if let Some(contents) = change.contents() {
            fs::write(path, contents).await.map_err(failed)?;
        }
    }
    let variables = [
        (
            "GIT_INDEX_FILE",
            folder.path().join("index").display().to_string(),
        ),
        ("GIT_WORK_TREE", files.display().to_string()),
    ];
    let run = async |arguments: &[&str]| {
        let output = git::run_remote(root, arguments, &variables, TIMEOUT).await?;
        Ok::<_, GitError>(output.trim().to_owned())
    };
    run(&["read-tree", "HEAD"]).await?;
    let add = [
        "-c",
        "core.fileMode=false",
        "update-index",
        "--add",
        "--remove",
        "--",
    ];
    run(&[&add[..], &names(&fix.patch)].concat()).await?;
    let tree = run(&["write-tree"]).await?;
    Ok(run(&[
        "commit-tree",
        "--no-gpg-sign",
        "-p",
        "HEAD",
        "-m",
        &fix.commit_message(),
        &tree,
    ])
    .await?)
}

/// Whether a commit has the files and the parent of its preview.
pub(super) fn matches(root: &Path, preview: &str, commit: &str) -> Result<bool, GitError> {
    let contents = |id| {
        git::run(
            root,
            &[
                "log",
                "-1",
                "--no-show-signature",
                "--format=%T %P",
                id,
                "--",
            ],
        )
    };
    Ok(contents(preview)? == contents(commit)?)
}
