//! The messages that the UI receives and the effects that it requests.

use std::time::Duration;

use crossterm::event::KeyEvent;

use crate::{
    domain::{AppDetails, ObjectRef, Text, Time},
    insight::{incidents::Scan, policy::Judgement, timeline::TimedChange},
    inventory::{Inventory, Update},
    journal::Record,
    redbutton::{Confirmed, DryRun, Outcome, Plan, Settled, command::Cleared},
    tui::ContextSwitch,
};

/// An event for the UI to handle.
#[derive(Debug)]
pub enum Msg {
    /// A key was pressed.
    Key(KeyEvent),
    /// Text was pasted.
    Paste(String),
    /// The mouse wheel scrolled by this many lines; down is positive.
    Scroll(i16),
    /// A click at this column and row.
    Click(u16, u16),
    /// The terminal was resized.
    Resize,
    /// The keyboard has been idle for a moment.
    Quiet,
    /// The clock advanced.
    Tick(Time),
    /// A source sent an update.
    Update(Box<Update>),
    /// The YAML of an object or the text of the journal, or an error.
    Yaml(ObjectRef, Result<String, String>),
    /// The details of an Argo CD application, or an error.
    AppDetails(ObjectRef, Result<Box<AppDetails>, String>),
    /// A chunk of the log with this request id.
    LogPart(u64, String),
    /// The end of the log with this request id, with a reason if it did not end normally.
    LogEnd(u64, Option<String>),
    /// The result of a full scan, including the requested diagnoses, and its duration.
    Surveyed(Box<Scan>, Duration),
    /// The result of the policy checks, and the namespace if they were limited to one.
    Judged(Box<Judgement>, Option<String>),
    /// The server's response to the dry run of a plan.
    Preflighted(Box<Plan>, DryRun),
    /// Progress of the confirmed plan with this id.
    Progress(u64, String),
    /// The outcome of the confirmed plan or recorded command with this id, or the reason why
    /// nothing was done.
    Outcome(u64, Result<Outcome, String>),
    /// The actions taken with this program, read from the journal.
    Deeds(Vec<TimedChange>),
    /// The results of rechecking interrupted changes.
    Settled(Vec<Settled>),
    /// The tool of a typed command was found, so the command can run.
    ToolFound(String),
    /// A notice to show to the user.
    Notice(String),
    /// The sources have restarted on another context. Of the earlier requests, only the outcomes of
    /// changes are still delivered.
    Fresh(Box<ContextSwitch>),
}

/// A side effect that the UI requests.
#[derive(Debug)]
pub enum Effect {
    /// Quit the program.
    Quit,
    /// Read the YAML of an object.
    FetchYaml(ObjectRef),
    /// Fetch the resource tree and the diff of an application from an Argo CD instance.
    FetchAppDetails {
        /// The application.
        object: ObjectRef,
        /// The instance that the application was read from.
        instance: Text,
        /// The project of the application.
        project: Text,
    },
    /// Read a container log. Chunks are delivered under `id`.
    FetchLog {
        /// Request id.
        id: u64,
        /// Pod.
        pod: ObjectRef,
        /// Container.
        container: String,
        /// Whether to read the log of the previous container instance.
        previous: bool,
        /// Whether to keep streaming as the log grows.
        follow: bool,
        /// Whether to include timestamps.
        timestamps: bool,
    },
    /// Read the log of a Proxmox VE task. Chunks are delivered under `id`.
    FetchTaskLog {
        /// Request id.
        id: u64,
        /// The installation and the name of the task.
        task: ObjectRef,
    },
    /// Scan the inventory for incidents.
    Survey {
        /// The inventory to scan.
        inventory: Box<Inventory>,
        /// Additional objects to diagnose, even if they show no symptom.
        also: Vec<ObjectRef>,
        /// The current time.
        now: Time,
    },
    /// Run the policy checks on the inventory.
    Judge {
        /// The inventory to check.
        inventory: Box<Inventory>,
        /// The namespace to limit the checks to.
        namespace: Option<String>,
        /// The current time.
        now: Time,
    },
    /// Read from the journal the actions taken with this program.
    ReadDeeds,
    /// Read the full journal records. The text is delivered as [`Msg::Yaml`].
    ReadJournal {
        /// The pseudo object that represents the journal.
        about: ObjectRef,
        /// Limits the records to the change that started at this time.
        of: Option<Time>,
    },
    /// Run the dry run of a plan.
    Preflight(Box<Plan>),
    /// Execute a confirmed plan.
    Execute {
        /// The id under which progress and outcome are delivered.
        id: u64,
        /// The confirmed plan.
        confirmed: Box<Confirmed>,
        /// The user who confirmed the plan.
        who: String,
    },
    /// Stop the confirmed plan with this id, and stop waiting for it to finish.
    StopChange(u64),
    /// Look up the tool of a typed command before asking for confirmation.
    FindTool(String),
    /// Run a command that passed the safety checks. Its output is delivered as a log under `id`.
    Run {
        /// Request id.
        id: u64,
        /// The command.
        cleared: Box<Cleared>,
        /// The user who runs the command.
        who: String,
    },
    /// Add a pattern to the list of approved commands.
    Learn {
        /// The pattern.
        pattern: String,
        /// Why the pattern was added.
        why: String,
    },
    /// Recheck changes whose outcome was never recorded, and record the state found.
    Settle(Vec<Record>),
    /// Append an entry to PROGRESS.md.
    Note {
        /// What was done.
        task: String,
        /// How and why.
        description: String,
    },
    /// Write a record to the journal.
    Record(Box<Record>),
    /// Stop the log or command with this id, because it is no longer displayed.
    StopLog(u64),
    /// Copy text to the clipboard.
    Copy(String),
    /// Write text to a file with this name in the current directory.
    Save(String, String),
    /// Switch to another context of the kubeconfig.
    SwitchContext(String),
    /// Acknowledge a context switch. All earlier effects refer to the previous context.
    Arrived,
}
