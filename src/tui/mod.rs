//! The terminal UI: a pure view of the state, an update function, and jobs.

mod alerts;
mod app;
mod assistant;
mod capacity;
mod channel;
mod checkout;
mod chrome;
mod consumers;
mod detail;
mod diagnosis;
mod edit;
mod fix;
mod forwards;
mod incidents;
mod interactive;
mod keeping;
mod keymap;
mod kinds;
mod local_time;
mod masked_frame;
mod memory;
mod modal;
mod navigation;
mod node_names;
mod overview;
mod pager;
mod policy;
mod queue;
mod requests;
mod resources;
mod reveal;
mod selection;
mod table;
mod terminal;
mod theme;
mod totals;
mod type_ahead;
mod update;
mod urls;
mod user_commands;
mod view;
mod widgets;

pub use app::{App, StartMode};
pub(crate) use assistant::protocol::{
    AssistantReply, AssistantRequest, Disclosure, ModelSetup, OfferedModel, SavedDraft,
};
pub(crate) use capacity::report::CapacityReport;
pub use channel::{ContextSwitch, Event, Job};
pub(crate) use checkout::protocol::{CheckoutJob, CheckoutReply};
pub(crate) use edit::protocol::{EditReply, EditRequest};
pub(crate) use fix::protocol::{
    CheckoutQuestion, FixJob, FixReply, FixRequest, FixResult, Problem,
};
pub(crate) use forwards::protocol::{ForwardEvent, ForwardRequest};
pub(crate) use interactive::protocol::{
    InspectionOutcome, InspectionRun, InteractiveReply, InteractiveRequest, TerminalRun,
};
pub(crate) use keymap::KeyError;
pub use keymap::Keymap;
pub(crate) use kinds::report::ReportTable;
pub(crate) use memory::{
    first_view::is_built_in_view,
    state::{Memory, MemoryChange, Remembered},
};

pub(crate) use pager::logs::{LOG_TAIL, LogFailure, LogRequest, LogStart};
#[cfg(test)]
pub(crate) use queue::Link;
pub(crate) use queue::{EventSender, Generation, JobReceiver, Stamped, queues};
pub(crate) use resources::protocol::{ResourceReply, ResourceRequest};
pub(crate) use reveal::protocol::{RevealReply, RevealRequest};
pub(crate) use terminal::{
    event_loop::{RunOptions, ThemePair, run},
    handover::{Handover, Pause, run_attached},
    suspend::block_suspend_signal,
};
pub(crate) use theme::ThemeError;
pub use theme::{Background, Theme};
pub use update::apply;
pub use view::masked_view;
