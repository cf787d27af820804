//! The files that commits add or change.

use std::path::Path;

use super::git::{self, GitError};

/// A commit with the files that differ from each of its parents.
pub(crate) struct SentCommit {
    pub id: String,
    pub is_root: bool,
    pub files: Vec<SentFile>,
}

pub(crate) struct SentFile {
    pub path: String,
    /// The ID of its contents. `None` if it is deleted, or is a submodule or a link.
    pub after: Option<String>,
    /// The same in the parents.
    pub before: Vec<String>,
}

/// Lists the commits that arguments of `git log` select, oldest first.
pub(crate) fn commits(root: &Path, selection: &[String]) -> Result<Vec<SentCommit>, GitError> {
    // The user's configuration must change neither the format nor the files.
    let log = [
        "--no-replace-objects",
        "log",
        "--reverse",
        "--topo-order",
        "--root",
        "-c",
        "--raw",
        "-z",
        "--no-abbrev",
        "--no-renames",
        "--no-relative",
        "--no-color",
        "--no-notes",
        "--no-show-signature",
        "--ignore-missing",
        "--format=%H %P",
    ];
    let arguments = log.into_iter().chain(selection.iter().map(String::as_str));
    let listing = git::run(root, &Vec::from_iter(arguments.chain(["--"])))?;
    let mut fields = listing
        .split('\0')
        .map(|field| field.trim_start_matches('\n'));
    let mut commits: Vec<SentCommit> = Vec::new();
    while let Some(field) = fields.next() {
        if field.starts_with(':')
            && let Some(commit) = commits.last_mut()
        {
            commit
                .files
                .push(SentFile::of(field, fields.next().unwrap_or_default()));
        } else if let Some((id, parents)) = field.split_once(' ') {
            commits.push(SentCommit {
                id: id.into(),
                is_root: parents.is_empty(),
                files: Vec::new(),
            });
        }
    }
    Ok(commits)
}

impl SentFile {
    /// An entry is a colon for each parent, the modes, the IDs and a status. The file's own come last.
    fn of(entry: &str, path: &str) -> Self {
        let words: Vec<&str> = entry.trim_start_matches(':').split(' ').collect();
        let (modes, ids) = words.split_at(words.len() / 2);
        let versions = modes.iter().zip(ids);
        let mut contents: Vec<Option<String>> = versions
            .map(|(mode, id)| mode.starts_with("100").then(|| (*id).to_owned()))
            .collect();
        Self {
            path: path.into(),
            after: contents.pop().flatten(),
            before: contents.into_iter().flatten().collect(),
        }
    }
}
