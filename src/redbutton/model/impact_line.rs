//! The lines that describe the impact of a change.

use std::sync::Arc;

use crate::{
    domain::{ObjectRef, edit::FieldPath},
    redbutton::TargetDetails,
};

/// The severity of an impact line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ImpactLevel {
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
pub struct ImpactLine {
    /// Its severity.
    pub weight: ImpactLevel,
    /// Its text.
    pub text: String,
    /// The plural wording, which follows `both` or `3 of 22`. Empty if there is none.
    plural: String,
    /// Whether the line is about the whole change rather than about each of its objects.
    pub(in crate::redbutton) is_whole: bool,
    /// The path of the manifests, for a line about Git.
    pub(in crate::redbutton) git_path: String,
    /// The fields that a line about Git tells the user to change.
    pub(in crate::redbutton) git_way: Option<GitWay>,
    pub(crate) compat_details: CompatDetails,
}

/// The details of a plan while a released caller holds it. The released `Plan` has no other private
/// place for them. Only `src/compat` fills and reads this, and it is no part of the line.
#[derive(Clone, Debug, Default)]
pub(crate) struct CompatDetails(pub Option<Arc<TargetDetails>>);

impl PartialEq for CompatDetails {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for CompatDetails {}

/// How to make a change in Git, before the files are known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct GitWay {
    /// The instructions, with `{}` for the places.
    pub instructions: String,
    pub fields: Vec<GitField>,
}

/// A field of an object that Argo CD manages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct GitField {
    pub object: ObjectRef,
    pub path: FieldPath,
    /// The repositories and paths of its Application.
    pub sources: String,
}

impl ImpactLine {
    /// A line about one object, or about the whole change.
    #[must_use]
    pub fn new(weight: ImpactLevel, text: impl Into<String>) -> Self {
        Self {
            weight,
            text: text.into(),
            plural: String::new(),
            is_whole: false,
            git_path: String::new(),
            git_way: None,
            compat_details: CompatDetails::default(),
        }
    }

    /// Sets the plural wording, such as `fit on another node`.
    pub(in crate::redbutton) fn with_plural(self, plural: impl Into<String>) -> Self {
        Self {
            plural: plural.into(),
            ..self
        }
    }

    /// Sets the path of the manifests. `{}` in the plural wording stands for all paths.
    pub(in crate::redbutton) fn with_git_path(self, plural: impl Into<String>, path: &str) -> Self {
        Self {
            git_path: path.into(),
            ..self.with_plural(plural)
        }
    }

    /// Marks it as a line about the whole change.
    pub(in crate::redbutton) fn for_whole_change(self) -> Self {
        Self {
            is_whole: true,
            ..self
        }
    }

    /// The wording by which lines about different objects are merged.
    pub(in crate::redbutton) fn merge_key(&self) -> &str {
        if self.plural.is_empty() {
            &self.text
        } else {
            &self.plural
        }
    }

    /// Formats the line for the journal, with a prefix in place of the symbol.
    #[must_use]
    pub fn recorded(&self) -> String {
        let head = match self.weight {
            ImpactLevel::Git => GIT_WAY,
            ImpactLevel::Unknown => UNKNOWN,
            ImpactLevel::Plain | ImpactLevel::Caution | ImpactLevel::Loss => "",
        };
        format!("{head}{}", self.text)
    }
}

/// Sets the text of each of a plan's [`git_ways`](crate::redbutton::OperationPlan::git_ways). That of the guests
/// is empty if nothing was found.
pub(in crate::redbutton) fn reword_git_ways(impact: &mut Vec<ImpactLine>, texts: Vec<String>) {
    let mut texts = texts.into_iter();
    let lines = impact.iter_mut().filter(|line| line.git_way.is_some());
    for (line, text) in lines.zip(&mut texts) {
        line.text = text;
    }
    let of_guests = texts.find(|text| !text.is_empty());
    impact.extend(of_guests.map(|text| ImpactLine::new(ImpactLevel::Git, text)));
}

/// One of the objects that a batch or a drain affects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AffectedObject {
    /// The highest severity among its impact lines.
    pub weight: ImpactLevel,
    /// Its name.
    pub name: String,
    /// What happens to it, or its UID.
    pub what: String,
}
