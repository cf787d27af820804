//! The lines that describe the impact of a change.

use crate::{domain::Key, insight::backup::Coverage};

/// How a fact of the impact weighs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Weight {
    /// How it is done in Git instead.
    Git,
    /// Good to know.
    Plain,
    /// Could not be found out.
    Unknown,
    /// To be thought of.
    Caution,
    /// Something is lost.
    Loss,
}

/// What stands in the journal before what could not be found out.
pub const UNKNOWN: &str = "unknown: ";
/// What stands there before the way through Git.
pub const GIT_WAY: &str = "Git way: ";

/// One line of the impact.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fact {
    /// How it weighs.
    pub weight: Weight,
    /// What.
    pub text: String,
    /// The same of several objects, to be read behind `both` or `3 of 22`; empty where there is no
    /// such wording.
    several: String,
    /// It is about the whole change, not about each of its objects.
    pub(in crate::redbutton) is_whole: bool,
    /// Where its manifests are, for a fact about Git.
    pub(in crate::redbutton) place: String,
    /// The PVCs whose backup this line reports.
    pub(super) volumes: Vec<DeletedPvc>,
}

/// A PVC that a change deletes, and whether its data is in a backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DeletedPvc {
    pub pvc: Key,
    pub backup: Coverage,
}

impl Fact {
    /// A fact about one object, or about the whole change.
    #[must_use]
    pub fn new(weight: Weight, text: impl Into<String>) -> Self {
        Self {
            weight,
            text: text.into(),
            several: String::new(),
            is_whole: false,
            place: String::new(),
            volumes: Vec::new(),
        }
    }

    /// How it is said of several objects at once, behind their number: `fit on another blade`.
    pub(in crate::redbutton) fn of_several(self, words: impl Into<String>) -> Self {
        Self {
            several: words.into(),
            ..self
        }
    }

    /// Where its manifests are; `{}` in the words for several objects stands for all their places.
    pub(in crate::redbutton) fn in_git(self, words: impl Into<String>, place: &str) -> Self {
        Self {
            place: place.into(),
            ..self.of_several(words)
        }
    }

    /// Marks it as the line that reports the backup of a PVC.
    pub(in crate::redbutton) fn with_volume(mut self, volume: DeletedPvc) -> Self {
        self.volumes.push(volume);
        self
    }

    /// It is about the whole change, however many objects that is done to.
    pub(in crate::redbutton) fn of_whole(self) -> Self {
        Self {
            is_whole: true,
            ..self
        }
    }

    /// What it has in common with that fact about other objects.
    pub(in crate::redbutton) fn common(&self) -> &str {
        if self.several.is_empty() {
            &self.text
        } else {
            &self.several
        }
    }

    /// The fact as the journal keeps it, where it stands without its mark.
    #[must_use]
    pub fn recorded(&self) -> String {
        let head = match self.weight {
            Weight::Git => GIT_WAY,
            Weight::Unknown => UNKNOWN,
            Weight::Plain | Weight::Caution | Weight::Loss => "",
        };
        format!("{head}{}", self.text)
    }
}

/// One of many things that a change reaches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fate {
    /// What weighs most of all that becomes of it.
    pub weight: Weight,
    /// Its name.
    pub name: String,
    /// What becomes of it, or its identity.
    pub what: String,
}
