//! The lines that describe the impact of a change.

use crate::{
    domain::{Key, ObjectRef},
    insight::backup::Coverage,
};

/// The severity of an impact line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Weight {
    /// How to make the change in Git instead.
    Git,
    /// Information.
    Plain,
    /// Something that could not be checked.
    Unknown,
    /// A warning.
    Caution,
    /// Something is lost.
    Loss,
}

/// The journal's prefix for a line about something that was not checked.
pub const UNKNOWN: &str = "unknown: ";
/// The journal's prefix for a line about how to make the change in Git.
pub const GIT_WAY: &str = "Git way: ";

/// One line of the impact.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fact {
    /// Its severity.
    pub weight: Weight,
    /// Its text.
    pub text: String,
    /// The plural wording, which follows `both` or `3 of 22`. Empty if there is none.
    several: String,
    /// Whether the line is about the whole change rather than about each of its objects.
    pub(in crate::redbutton) is_whole: bool,
    /// The path of the manifests, for a line about Git.
    pub(in crate::redbutton) place: String,
    /// The PVCs whose backup this line reports.
    pub(super) volumes: Vec<DeletedPvc>,
    /// The objects that this line is about, each with the Application that self-heals it.
    pub(super) healers: Vec<(ObjectRef, ObjectRef)>,
}

/// A PVC that a change deletes, and whether its data is in a backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DeletedPvc {
    pub pvc: Key,
    pub backup: Coverage,
}

impl Fact {
    /// A line about one object, or about the whole change.
    #[must_use]
    pub fn new(weight: Weight, text: impl Into<String>) -> Self {
        Self {
            weight,
            text: text.into(),
            several: String::new(),
            is_whole: false,
            place: String::new(),
            volumes: Vec::new(),
            healers: Vec::new(),
        }
    }

    /// Sets the plural wording, such as `fit on another node`.
    pub(in crate::redbutton) fn of_several(self, words: impl Into<String>) -> Self {
        Self {
            several: words.into(),
            ..self
        }
    }

    /// Sets the path of the manifests. `{}` in the plural wording stands for all paths.
    pub(in crate::redbutton) fn in_git(self, words: impl Into<String>, place: &str) -> Self {
        Self {
            place: place.into(),
            ..self.of_several(words)
        }
    }

    /// Records that an Argo CD Application manages an object with self-heal.
    pub(in crate::redbutton) fn healed_by(mut self, object: ObjectRef, app: ObjectRef) -> Self {
        self.healers.push((object, app));
        self
    }

    /// Marks it as the line that reports the backup of a PVC.
    pub(in crate::redbutton) fn with_volume(mut self, volume: DeletedPvc) -> Self {
        self.volumes.push(volume);
        self
    }

    /// Marks it as a line about the whole change.
    pub(in crate::redbutton) fn of_whole(self) -> Self {
        Self {
            is_whole: true,
            ..self
        }
    }

    /// The wording by which lines about different objects are merged.
    pub(in crate::redbutton) fn common(&self) -> &str {
        if self.several.is_empty() {
            &self.text
        } else {
            &self.several
        }
    }

    /// Formats the line for the journal, with a prefix in place of the symbol.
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

/// One of the objects that a batch or a drain affects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fate {
    /// The highest severity among its impact lines.
    pub weight: Weight,
    /// Its name.
    pub name: String,
    /// What happens to it, or its UID.
    pub what: String,
}
