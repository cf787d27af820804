//! The secrets that a push would publish, and what to do about them.

mod search;

use std::{fmt, path::Path, str::FromStr};

use sha2::{Digest, Sha256};

use super::CheckError;
use crate::{
    domain::short_revision, gitops::repository::blobs::Blobs, mask::FileSecret, text::shell_word,
};
pub(super) use search::between;
pub(crate) use search::of_push;
use search::secrets_in;

/// The list of accepted findings, at the root of the checkout.
pub(crate) const ACCEPTED_FILE: &str = ".redbutton-accepted-secrets";

/// A secret that is new in a commit, or in the working tree.
#[derive(Clone, Debug)]
pub(crate) struct Leak {
    pub file: String,
    pub secret: FileSecret,
    /// `None` if it is not committed.
    pub commit: Option<LeakingCommit>,
}

#[derive(Clone, Debug)]
pub(crate) struct LeakingCommit {
    pub id: String,
    pub is_root: bool,
}

/// A line of a file in a commit: `COMMIT:FILE:LINE`.
#[derive(Clone, Debug)]
pub(crate) struct Place {
    commit: String,
    file: String,
    line: usize,
}

impl FromStr for Place {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parts = || {
            let (commit, rest) = text.split_once(':')?;
            let (file, line) = rest.rsplit_once(':')?;
            Some(Self {
                commit: commit.into(),
                file: file.into(),
                line: line.parse().ok()?,
            })
        };
        parts().ok_or("expected COMMIT:FILE:LINE, as the check prints it")
    }
}

impl fmt::Display for Place {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}:{}:{}", self.commit, self.file, self.line)
    }
}

impl Leak {
    /// Says what it is, without its place.
    pub(crate) fn describe(&self) -> String {
        match &self.commit {
            Some(commit) => format!(
                "{}, in commit {}",
                self.secret.kind,
                short_revision(&commit.id)
            ),
            None => self.secret.kind.to_string(),
        }
    }

    /// The line that accepts it. That holds for this value in this file, wherever it moves there.
    pub(crate) fn accepted_line(&self) -> String {
        format!(
            "{}  {}: {}\n",
            self.fingerprint(),
            self.file,
            self.secret.kind
        )
    }

    fn fingerprint(&self) -> String {
        let digest = Sha256::new().chain_update(&self.file);
        hex::encode(&digest.chain_update(self.secret.digest).finalize()[..16])
    }

    /// Returns the finding at a place.
    pub(crate) fn at(root: &Path, place: &Place) -> Result<Self, CheckError> {
        let version = format!("{}:{}", place.commit, place.file);
        let contents = Blobs::new(root).read(&version).unwrap_or_default();
        let mut found = secrets_in(&place.file, &contents).into_iter();
        let secret = found.find(|secret| secret.line == place.line);
        Ok(Self {
            file: place.file.clone(),
            secret: secret.ok_or_else(|| CheckError::NoSecret(place.clone()))?,
            commit: None,
        })
    }
}

/// Says how to put leaks right. The oldest comes first.
pub(crate) fn advice(leaks: &[Leak]) -> Vec<String> {
    let Some(first) = leaks.first() else {
        return Vec::new();
    };
    let mut lines = vec![
        "→ Seal it: `kubeseal -o yaml < SECRET.yaml > sealed.yaml`, or refer to it with an ExternalSecret.".into(),
    ];
    if let Some(commit) = &first.commit {
        let id = short_revision(&commit.id);
        let undo = if commit.is_root {
            "git update-ref -d HEAD".into()
        } else {
            format!("git reset --soft {id}~")
        };
        let place = Place {
            commit: id.to_string(),
            file: first.file.clone(),
            line: first.secret.line,
        };
        lines.extend([
            format!(
                "→ Take it out of the history: run `{undo}` on its branch, remove it from the file or run `git rm --cached {}`, and commit again. A further commit is not enough.",
                shell_word(&first.file)
            ),
            format!(
                "→ If it may be public: redbutton check --accept {}",
                shell_word(&place.to_string())
            ),
        ]);
    }
    lines
}
