//! State of the input line, the help and the picker.

use crate::tui::{
    pager::input::LogInput, table::filter::contains, urls::UrlAction, widgets::Caret,
};

/// The state of the input line.
pub(crate) struct Input {
    pub kind: InputKind,
    pub(super) caret: Caret,
    pub text: String,
    /// The index of the completion shown in the line, and the text typed before completing.
    pub(super) completed: Option<(usize, String)>,
    /// The index of the history entry shown in the line, counted from the newest, and the text
    /// typed before recalling it.
    pub(super) recalled: Option<(usize, String)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum InputKind {
    Filter,
    Command,
    Search,
    Log(LogInput),
}

/// The state of the help.
#[derive(Default)]
pub(crate) struct Help {
    pub(super) offset: usize,
    /// The text that is searched for in the keys of all screens.
    pub(super) search: Option<String>,
    pub(super) caret: Caret,
}

/// A list to choose from.
pub(crate) struct Picker {
    pub(super) title: &'static str,
    pub(super) kind: PickerKind,
    pub(super) choices: Vec<Choice>,
    /// The filter text.
    pub(super) text: String,
    pub(super) caret: Caret,
    pub(super) cursor: usize,
}

/// The type of item that a picker selects.
#[derive(Clone, Copy)]
pub(super) enum PickerKind {
    Namespace,
    Context,
    Column,
    /// A column to add or to remove.
    AddedColumn,
    Container,
    /// The container for a shell or a debug session.
    ContainerToEnter,
    /// One of the objects that an incident blocks.
    Blocked,
    Url(UrlAction),
    /// A playbook of a guest, by its position.
    Playbook,
}

pub(super) struct Choice {
    /// `None` selects all namespaces or containers, the table's default order, or no added column.
    pub(super) value: Option<String>,
    pub(super) label: String,
    pub(super) note: String,
}

impl Choice {
    pub(super) fn new(value: &str, note: impl Into<String>) -> Self {
        Self {
            value: Some(value.to_owned()),
            label: value.to_owned(),
            note: note.into(),
        }
    }

    pub(super) fn none(label: &str, note: impl Into<String>) -> Self {
        Self {
            value: None,
            label: label.to_owned(),
            note: note.into(),
        }
    }
}

impl Picker {
    /// Creates a picker with the cursor on `value`.
    pub(super) fn new(
        title: &'static str,
        kind: PickerKind,
        choices: Vec<Choice>,
        value: Option<&str>,
    ) -> Self {
        let cursor = choices
            .iter()
            .position(|choice| choice.value.as_deref() == value);
        Self {
            title,
            kind,
            cursor: cursor.unwrap_or_default(),
            choices,
            text: String::new(),
            caret: Caret::default(),
        }
    }

    pub(super) fn shown(&self) -> Vec<&Choice> {
        let needle = self.text.to_lowercase();
        let choices = self.choices.iter();
        let mut shown: Vec<_> = choices
            .filter(|choice| contains(&choice.label, &needle))
            .collect();
        // `name` is the column NAME, although NAMESPACE comes first
        let exact = shown
            .iter()
            .position(|item| item.label.eq_ignore_ascii_case(&needle));
        if let Some(exact) = exact
            && let PickerKind::Column | PickerKind::AddedColumn = &self.kind
        {
            shown[..=exact].rotate_right(1);
        }
        shown
    }
}
