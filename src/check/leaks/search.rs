//! Searches commits for secrets. It reads every one, because a later commit that deletes a secret does not
//! take it out of the history.

use std::{
    collections::HashSet,
    fs, io,
    path::{Path, PathBuf},
};

use super::{ACCEPTED_FILE, Leak, LeakingCommit};
use crate::{
    check::CheckError,
    file_error::FileError,
    gitops::{
        comparison::{Revisions, Version},
        repository::{
            blobs::Blobs,
            git,
            sent::{self, SentCommit, SentFile},
        },
    },
    mask::{FileSecret, secrets_in_file},
    text_file,
};

/// Returns the leaks of what Git gives to a pre-push hook: of each commit that the remote is not known to have.
pub(crate) fn of_push(root: &Path, remote: &str, refs: &str) -> Result<Vec<Leak>, CheckError> {
    let mut selection = Vec::new();
    for line in refs.lines() {
        // Git ignores the ID of zeros that stands for no commit, like any other that the checkout lacks.
        if let [.., new, _, old] = line.split(' ').collect::<Vec<_>>()[..] {
            selection.extend([new.to_owned(), format!("^{old}")]);
        }
    }
    if selection.is_empty() {
        return Ok(Vec::new());
    }
    selection.extend(["--not".into(), format!("--remotes={remote}")]);
    Scan::of(root)?.commits(&selection)
}

/// Returns the leaks between two versions.
pub(in crate::check) fn between(revisions: &Revisions) -> Result<Vec<Leak>, CheckError> {
    let mut scan = Scan::of(&revisions.root)?;
    let head = match &revisions.head {
        Version::Commit(id) => id,
        Version::WorkingTree(_) => "HEAD",
        Version::Empty => return Ok(Vec::new()),
    };
    let known = match &revisions.base {
        Version::Commit(id) => id,
        Version::Empty | Version::WorkingTree(_) => "--remotes",
    };
    let mut leaks = scan.commits(&[head, "--not", known].map(String::from))?;
    if let Version::WorkingTree(_) = revisions.head {
        leaks.extend(scan.working_tree()?);
    }
    Ok(leaks)
}

struct Scan {
    root: PathBuf,
    blobs: Blobs,
    /// The fingerprints that are accepted, or already reported.
    known: HashSet<String>,
}

impl Scan {
    fn of(root: &Path) -> Result<Self, FileError> {
        let path = root.join(ACCEPTED_FILE);
        let accepted = match text_file::read(&path) {
            Err(err) if err.kind() == io::ErrorKind::NotFound => String::new(),
            read => read.map_err(|err| FileError::new(&path, err))?,
        };
        let fingerprints = accepted
            .lines()
            .filter_map(|line| line.split_whitespace().next());
        Ok(Self {
            root: root.into(),
            blobs: Blobs::new(root),
            known: fingerprints.map(str::to_owned).collect(),
        })
    }

    fn commits(&mut self, selection: &[String]) -> Result<Vec<Leak>, CheckError> {
        let mut leaks = Vec::new();
        for commit in sent::commits(&self.root, selection)? {
            leaks.extend(self.commit(&commit)?);
        }
        Ok(leaks)
    }

    /// A secret that a parent has in one of these files is not new, even if the file was renamed.
    fn commit(&mut self, commit: &SentCommit) -> Result<Vec<Leak>, FileError> {
        let mut leaks = Vec::new();
        for file in &commit.files {
            leaks.extend(
                self.secrets(file, &file.after)?
                    .into_iter()
                    .map(|secret| Leak {
                        file: file.path.clone(),
                        secret,
                        commit: Some(LeakingCommit {
                            id: commit.id.clone(),
                            is_root: commit.is_root,
                        }),
                    }),
            );
        }
        for file in &commit.files {
            if leaks.is_empty() {
                break;
            }
            let old = self.secrets(file, &file.before)?;
            leaks.retain(|leak| !old.iter().any(|secret| secret.digest == leak.secret.digest));
        }
        leaks.retain(|leak| self.known.insert(leak.fingerprint()));
        Ok(leaks)
    }

    fn secrets<'i>(
        &self,
        file: &SentFile,
        ids: impl IntoIterator<Item = &'i String>,
    ) -> Result<Vec<FileSecret>, FileError> {
        let mut found = Vec::new();
        for id in ids {
            let contents = self.blobs.read(id);
            let contents = contents.map_err(|err| FileError::new(file.path.as_ref(), err))?;
            found.extend(secrets_in(&file.path, &contents));
        }
        Ok(found)
    }

    fn working_tree(&mut self) -> Result<Vec<Leak>, CheckError> {
        let status = [
            "status",
            "--porcelain",
            "-z",
            "--no-renames",
            "--untracked-files=all",
        ];
        let mut leaks = Vec::new();
        for file in git::run(&self.root, &status)?
            .split('\0')
            .filter_map(|entry| entry.get(3..))
        {
            let path = self.root.join(file);
            if !path
                .symlink_metadata()
                .is_ok_and(|metadata| metadata.is_file())
            {
                continue;
            }
            let mut found = secrets_in(
                file,
                &fs::read(&path).map_err(|err| FileError::new(&path, err))?,
            );
            if !found.is_empty() {
                let old = secrets_in(
                    file,
                    &self.blobs.read(&format!("HEAD:{file}")).unwrap_or_default(),
                );
                found.retain(|secret| !old.iter().any(|old| old.digest == secret.digest));
            }
            leaks.extend(found.into_iter().map(|secret| Leak {
                file: file.into(),
                secret,
                commit: None,
            }));
        }
        leaks.retain(|leak| self.known.insert(leak.fingerprint()));
        Ok(leaks)
    }
}

/// What is not text has none, such as a file that git-crypt has encrypted. A text that the decoder
/// refuses is searched too, because its secrets would be pushed all the same.
pub(super) fn secrets_in(path: &str, contents: &[u8]) -> Vec<FileSecret> {
    let marked = text_file::missing_mark(contents).map(|mark| [mark, contents].concat());
    let contents = marked.as_deref().unwrap_or(contents);
    if text_file::is_binary(contents) {
        return Vec::new();
    }
    let text = text_file::decode_lossy(contents).text;
    if text.contains('\0') {
        return Vec::new();
    }
    secrets_in_file(path, &text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_that_cannot_be_decoded_is_still_searched() {
        let line = "DB_PASSWORD=Zx81kqPw7Lm2Rt\r\n";
        let wide = |unit: fn(u16) -> [u8; 2]| Vec::from_iter(line.encode_utf16().flat_map(unit));
        for contents in [
            [line.as_bytes(), b"# Zo\xeb"].concat(),
            b"DB_PASSWORD=Zx81kq\xfcPw7Lm2Rt".to_vec(),
            wide(u16::to_le_bytes),
            wide(u16::to_be_bytes),
        ] {
            assert_eq!(secrets_in(".env", &contents).len(), 1, "{contents:?}");
        }
        assert!(secrets_in(".env", format!("\0GITCRYPT\0\n{line}").as_bytes()).is_empty());
    }
}
