//! The lines that describe the impact of a change.

use super::{drift::FieldDrift, git_way::GitWay};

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
pub(crate) const UNKNOWN: &str = "unknown: ";
/// The journal's prefix for a line about how to make the change in Git.
pub(crate) const GIT_WAY: &str = "Git way: ";

/// One line of the impact.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImpactLine {
    /// Its severity.
    pub level: ImpactLevel,
    /// Its text.
    pub text: String,
    /// The plural wording, which follows `both` or `3 of 22`. Empty if there is none.
    plural: String,
    /// Whether the line is about the whole change rather than about each of its objects.
    pub(in crate::gate) is_whole: bool,
    /// The path of the manifests, for a line about Git.
    pub(in crate::gate) git_path: String,
    /// The fields that a line about Git tells the user to change.
    pub(in crate::gate) git_way: Option<GitWay>,
    /// The field that it says Argo CD may set back.
    pub(super) drift: Option<Box<FieldDrift>>,
    pub(in crate::gate) first_view: FirstView,
}

/// The form of a line in the first view of a dialog. The details and the journal have its text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::gate) struct FirstView {
    /// Whether it is left out. A loss never is.
    pub is_detail: bool,
    /// A sentence without the identifiers and sources of the text.
    pub brief: Option<String>,
    /// Whether it is shown as a loss, although it does not change what the gate asks for.
    pub is_loss: bool,
    pub list: Option<ListEntry>,
}

/// The place of a line in a list. Several lines with the same introduction become one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gate) struct ListEntry {
    pub introduction: String,
    pub item: String,
}

impl ImpactLine {
    /// A line about one object, or about the whole change.
    pub fn new(level: ImpactLevel, text: impl Into<String>) -> Self {
        Self {
            level,
            text: text.into(),
            plural: String::new(),
            is_whole: false,
            git_path: String::new(),
            git_way: None,
            drift: None,
            first_view: FirstView::default(),
        }
    }

    /// Information for the details: an identifier, a source or a check that passed.
    pub(in crate::gate) fn detail(text: impl Into<String>) -> Self {
        Self::new(ImpactLevel::Plain, text).in_details()
    }

    /// Leaves it out of the first view. It must not be a reason for the tier or the override.
    pub(in crate::gate) const fn in_details(mut self) -> Self {
        self.first_view.is_detail = true;
        self
    }

    /// Sets its sentence in the first view.
    pub(in crate::gate) fn with_brief(mut self, sentence: impl Into<String>) -> Self {
        self.first_view.brief = Some(sentence.into());
        self
    }

    /// Lets the first view list it with others like it.
    pub(in crate::gate) fn listed(mut self, introduction: &str, item: impl ToString) -> Self {
        self.first_view.list = Some(ListEntry {
            introduction: introduction.into(),
            item: item.to_string(),
        });
        self
    }

    /// Its text, and its forms in the first view.
    pub(in crate::gate) fn wordings(&mut self) -> impl Iterator<Item = &mut String> {
        let FirstView { brief, list, .. } = &mut self.first_view;
        let introduction = list.as_mut().map(|list| &mut list.introduction);
        [Some(&mut self.text), brief.as_mut(), introduction]
            .into_iter()
            .flatten()
    }

    /// Puts a text before each of its wordings.
    pub(in crate::gate) fn prepend(&mut self, prefix: &str) {
        if self.first_view.brief.is_none() {
            self.first_view.brief = open_question(self.level, &self.text);
        }
        for wording in self.wordings() {
            wording.insert_str(0, prefix);
        }
    }

    /// Sets the plural wording, such as `fit on another node`.
    pub(in crate::gate) fn with_plural(self, plural: impl Into<String>) -> Self {
        Self {
            plural: plural.into(),
            ..self
        }
    }

    /// Sets the path of the manifests. `{}` in the plural wording stands for all paths.
    pub(in crate::gate) fn with_git_path(self, plural: impl Into<String>, path: &str) -> Self {
        Self {
            git_path: path.into(),
            ..self.with_plural(plural)
        }
    }

    /// Marks it as a line about the whole change.
    pub(in crate::gate) fn for_whole_change(self) -> Self {
        Self {
            is_whole: true,
            ..self
        }
    }

    /// The wording by which lines about different objects are merged.
    pub(in crate::gate) fn merge_key(&self) -> &str {
        if self.plural.is_empty() {
            &self.text
        } else {
            &self.plural
        }
    }

    /// Formats the line for the journal, with a prefix in place of the symbol.
    pub fn recorded(&self) -> String {
        let head = match self.level {
            ImpactLevel::Git => GIT_WAY,
            ImpactLevel::Unknown => UNKNOWN,
            ImpactLevel::Plain | ImpactLevel::Caution | ImpactLevel::Loss => "",
        };
        format!("{head}{}", self.text)
    }
}

/// Completes a text such as `whether it fits`, which the journal has after [`UNKNOWN`].
pub(in crate::gate) fn open_question(level: ImpactLevel, text: &str) -> Option<String> {
    let is_question = matches!(text.split(' ').next(), Some("whether" | "which" | "what"));
    (level == ImpactLevel::Unknown && is_question).then(|| format!("it is not known {text}"))
}

/// One of the objects that a batch or a drain affects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AffectedObject {
    /// The highest severity among its impact lines.
    pub level: ImpactLevel,
    /// Its name.
    pub name: String,
    /// What happens to it, or its UID.
    pub what: String,
}
