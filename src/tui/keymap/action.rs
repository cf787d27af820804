//! The actions that keys can be bound to, and the screens on which a binding applies.

/// An action that a key can be bound to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum Act {
    Quit,
    Suspend,
    Help,
    Back,
    Open,
    /// Open the details, also where Enter opens something else.
    Describe,
    /// Open the table of an object's pods.
    Pods,
    NextPane,
    PreviousPane,
    Pane(u8),
    Up,
    Down,
    PageUp,
    PageDown,
    Top,
    Bottom,
    Left,
    Right,
    Filter,
    Command,
    Namespace,
    Sort,
    Order,
    Reverse,
    /// Add or remove the column of a label, or that of the owner.
    Columns,
    Yaml,
    /// Reveal or copy a key of a Secret.
    Reveal,
    Logs,
    Previous,
    Follow,
    Wrap,
    Timestamps,
    Container,
    SearchNext,
    SearchPrevious,
    Save,
    Copy,
    /// Copy the evidence for an object.
    Evidence,
    Diagnose,
    Fix,
    FixValue,
    FixEdit,
    FixFetch,
    FixCommit,
    FixMessage,
    FixPush,
    FixRefresh,
    FixSync,
    Ask,
    AskSend,
    AskCancel,
    AskRun,
    Learn,
    Timeline,
    WhatIf,
    Policy,
    Change,
    Scale,
    Glass,
    Note,
    Halt,
    Snooze,
    History,
    Restore,
    Pull,
    Push,
    Mark,
    MarkAll,
    MarkRange,
    Side,
    Overview,
    Delete,
    Edit,
    Shell,
    Debug,
    Inside,
    PortForward,
    OpenUrl,
    CopyUrl,
    /// The user's commands that share the key of the one at this index.
    UserCommand(usize),
    Raw,
    LogFilter,
    TimeRange,
    Templates,
    NextError,
    PreviousError,
}

/// The screens on which a binding applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum KeyScope {
    Everywhere,
    /// Panes, tables, details.
    Lists,
    /// Logs and YAML.
    Texts,
    /// A diagnosis: the list bindings, then its own, then the text bindings.
    Guide,
    /// The fix screen.
    Fix,
    /// The assistant's screen: its own bindings, then the list bindings.
    Assistant,
}

impl KeyScope {
    /// Whether the scopes overlap, so that a key cannot have a different action in each.
    pub(super) fn overlaps(self, other: Self) -> bool {
        self == other || self == Self::Everywhere || other == Self::Everywhere
    }
}
