//! The groups of the help, and which of them each screen shows.

use crate::tui::{
    app::Screen,
    keymap::{action::Act, defaults},
    table::id::TableId,
};

/// A titled group of the help.
pub(super) struct Topic {
    pub title: &'static str,
    pub rows: Rows,
}

pub(super) enum Rows {
    /// Actions with the descriptions of their bindings.
    Actions(&'static [Act]),
    /// Actions that mean something of their own on one screen.
    Described(&'static [(Act, &'static str)]),
    /// Symbols or syntax, with their meaning.
    Legend(&'static [(&'static str, &'static str)]),
    /// The names of the built-in tables.
    Tables,
    UserCommands,
}

/// Actions that share the entry of the first one, with its description.
pub(super) const RELATED: &[(&[Act], &str)] = &[
    (
        &[
            Act::Pane(1),
            Act::Pane(2),
            Act::Pane(3),
            Act::Pane(4),
            Act::Pane(5),
            Act::Pane(6),
        ],
        "zoom into a pane",
    ),
    (&[Act::NextPane, Act::PreviousPane], "next, previous pane"),
    (
        &[Act::Up, Act::Down, Act::Left, Act::Right],
        "move or scroll",
    ),
    (&[Act::PageUp, Act::PageDown], "page up, down"),
    (&[Act::Top, Act::Bottom], "top, bottom"),
    (&[Act::Sort, Act::Reverse], "sort by next column, reverse"),
    (
        &[Act::SearchNext, Act::SearchPrevious],
        "next, previous match",
    ),
    (
        &[Act::NextError, Act::PreviousError],
        "next, previous error",
    ),
    (&[Act::OpenUrl, Act::CopyUrl], "open, copy the URL"),
];

const COMMANDS: Topic = Topic {
    title: "Your commands",
    rows: Rows::UserCommands,
};
const INSPECT: Topic = Topic {
    title: "Inspect",
    rows: Rows::Actions(&[
        Act::Open,
        Act::Pods,
        Act::Describe,
        Act::Diagnose,
        Act::Logs,
        Act::Yaml,
        Act::Reveal,
        Act::Timeline,
        Act::Ask,
        Act::Copy,
        Act::Evidence,
    ]),
};
const CHANGE: Topic = Topic {
    title: "Change",
    rows: Rows::Actions(&[
        Act::Change,
        Act::Scale,
        Act::Fix,
        Act::Edit,
        Act::Delete,
        Act::Glass,
        Act::Halt,
        Act::Note,
    ]),
};
const CONNECT: Topic = Topic {
    title: "Connect",
    rows: Rows::Actions(&[Act::Shell, Act::Debug, Act::PortForward, Act::OpenUrl]),
};
const OVERVIEW: Topic = Topic {
    title: "Overview",
    rows: Rows::Actions(&[
        Act::NextPane,
        Act::Pane(1),
        Act::Filter,
        Act::Snooze,
        Act::History,
        Act::Restore,
        Act::Pull,
        Act::Push,
    ]),
};
const TABLE: Topic = Topic {
    title: "Table",
    rows: Rows::Actions(&[
        Act::Filter,
        Act::Sort,
        Act::Order,
        Act::Columns,
        Act::Side,
        Act::Mark,
        Act::MarkRange,
        Act::MarkAll,
    ]),
};
const DETAILS: Topic = Topic {
    title: "Details",
    rows: Rows::Described(&[
        (Act::NextPane, "next link"),
        (Act::PreviousPane, "previous link"),
        (Act::Mark, "fold a branch of a tree"),
    ]),
};
const CAPACITY: Topic = Topic {
    title: "Capacity",
    rows: Rows::Described(&[
        (Act::Open, "its pods or its details"),
        (Act::Fix, "resize a workload in Git"),
        (Act::WhatIf, "what if more is added"),
        (Act::Filter, "filter the rows"),
        (Act::Save, "save the report"),
    ]),
};
const HISTORY: Topic = Topic {
    title: "History",
    rows: Rows::Described(&[
        (Act::Open, "its story, then its object"),
        (Act::Save, "save the stories"),
    ]),
};
const DIAGNOSIS: Topic = Topic {
    title: "Diagnosis",
    rows: Rows::Described(defaults::GUIDE),
};
const ASSISTANT: Topic = Topic {
    title: "Assistant",
    rows: Rows::Described(defaults::ASSISTANT),
};
const FIX: Topic = Topic {
    title: "Fix",
    rows: Rows::Actions(&[
        Act::FixValue,
        Act::FixEdit,
        Act::FixFetch,
        Act::FixMessage,
        Act::FixCommit,
        Act::FixPush,
        Act::FixRefresh,
        Act::FixSync,
    ]),
};
const LOG: Topic = Topic {
    title: "Log",
    rows: Rows::Actions(&[
        Act::LogFilter,
        Act::NextError,
        Act::TimeRange,
        Act::Templates,
        Act::Container,
        Act::Previous,
        Act::Follow,
        Act::Timestamps,
        Act::Raw,
    ]),
};
const TEXT: Topic = Topic {
    title: "Text",
    rows: Rows::Actions(&[
        Act::Filter,
        Act::SearchNext,
        Act::Wrap,
        Act::Copy,
        Act::Save,
    ]),
};
const GO_TO: Topic = Topic {
    title: "Go to",
    rows: Rows::Actions(&[
        Act::Command,
        Act::Namespace,
        Act::Overview,
        Act::Pane(1),
        Act::WhatIf,
        Act::Policy,
        Act::Back,
    ]),
};
const GENERAL: Topic = Topic {
    title: "General",
    rows: Rows::Actions(&[
        Act::Up,
        Act::PageUp,
        Act::Top,
        Act::Help,
        Act::Suspend,
        Act::Quit,
    ]),
};
const SYMBOLS: Topic = Topic {
    title: "Symbols",
    rows: Rows::Legend(&[
        ("✖ ▲ ●", "critical, warning, healthy"),
        ("○ ◌", "off, waiting"),
        ("? ⊘", "unknown, forbidden"),
        ("■ □", "used, requested but idle"),
        ("▪", "used beyond the request"),
        ("|", "a gauge's warning threshold"),
        (
            "glass",
            "guards deleting for good, revealing a Secret and going around Git",
        ),
    ]),
};
const FILTERS: Topic = Topic {
    title: "Filters",
    rows: Rows::Legend(&[
        ("word", "contains or resembles"),
        ("!word", "does not contain"),
        ("^api|web", "regular expression"),
        ("\"a.b (c)\"", "exactly this text"),
        ("column:value", "in one column"),
        ("-l a=b", "has this label"),
    ]),
};
const COMMAND_BAR: Topic = Topic {
    title: "Command bar",
    rows: Rows::Legend(&[
        (":cm :crd", "any kind"),
        (":po NS", "in a namespace, or all"),
        (":po /word", "with a filter"),
        (":po a=b", "with a label"),
        (":po -L a,b", "with labels as columns"),
        (":ns :ctx", "namespace, context"),
        (":logs NAME", "logs of an object"),
        (":capacity", "free and used resources"),
        (":journal", "past changes"),
        (":pf", "port-forwards"),
        (
            ":oc … :!…",
            "run a command; an approved one needs no confirmation",
        ),
    ]),
};
pub(super) const TABLES: Topic = Topic {
    title: "Built-in tables",
    rows: Rows::Tables,
};

/// What the search looks through.
pub(super) const ALL: &[Topic] = &[
    COMMANDS,
    INSPECT,
    CHANGE,
    CONNECT,
    OVERVIEW,
    TABLE,
    DETAILS,
    DIAGNOSIS,
    FIX,
    ASSISTANT,
    LOG,
    TEXT,
    GO_TO,
    GENERAL,
    SYMBOLS,
    FILTERS,
    COMMAND_BAR,
    TABLES,
    CAPACITY,
    HISTORY,
];

/// Returns the topics of a screen, its own first.
pub(super) fn of_screen(screen: Option<&Screen>) -> &'static [Topic] {
    match screen {
        None => &[
            OVERVIEW,
            INSPECT,
            COMMANDS,
            CHANGE,
            GO_TO,
            CONNECT,
            GENERAL,
            SYMBOLS,
            COMMAND_BAR,
        ],
        Some(Screen::Table(table)) if table.view == TableId::History => {
            &[HISTORY, TABLE, INSPECT, GO_TO, GENERAL, FILTERS, SYMBOLS]
        }
        Some(Screen::Table(_)) => &[
            TABLE, INSPECT, COMMANDS, CHANGE, CONNECT, GO_TO, GENERAL, FILTERS, SYMBOLS,
        ],
        Some(Screen::Detail(_)) => &[DETAILS, INSPECT, COMMANDS, CHANGE, CONNECT, GO_TO, GENERAL],
        Some(Screen::Guide(_)) => &[DIAGNOSIS, COMMANDS, CONNECT, GO_TO, GENERAL, SYMBOLS],
        Some(Screen::Text(view)) if view.log.is_some() => &[LOG, TEXT, GO_TO, GENERAL],
        Some(Screen::Text(_)) => &[TEXT, GO_TO, GENERAL],
        Some(Screen::Capacity(_)) => &[CAPACITY, INSPECT, CHANGE, GO_TO, GENERAL, SYMBOLS],
        Some(Screen::Fix(_)) => &[FIX, GO_TO, GENERAL],
        Some(Screen::Assistant(_)) => &[ASSISTANT, GO_TO, GENERAL],
    }
}
