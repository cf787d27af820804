//! The jobs that the UI gives to the console, and the events that it receives. A feature adds one
//! variant to [`Job`] and to [`Event`].

use std::{sync::Arc, time::Duration};

use crossterm::event::KeyEvent;
use ratatui::style::Color;

use super::{
    assistant::protocol::{AssistantReply, AssistantRequest},
    capacity::report::CapacityReport,
    edit::protocol::{EditReply, EditRequest},
    fix::protocol::{FixReply, FixRequest, FixResult},
    forwards::protocol::{ForwardEvent, ForwardRequest},
    interactive::protocol::{InteractiveReply, InteractiveRequest},
    pager::logs::{LogFailure, LogRequest},
    resources::protocol::{ResourceReply, ResourceRequest},
    reveal::protocol::{RevealReply, RevealRequest},
    terminal::handover::Handover,
    totals::{Totals, TotalsJob},
};
use crate::{
    assistant::evidence::EvidenceBundle,
    domain::{AppDetails, ObjectRef, Profile, Text, Time},
    gate::{
        Authorized, DryRun, GitLookup, GitWay, Glass, OperationPlan, Outcome, PlanInputs, Settled,
        Work,
        command::{Assessment, Classification, ClearedCommand},
        requests::Arrival,
    },
    insight::{
        incidents::{Scan, life::IncidentLog},
        policy,
        timeline::TimedChange,
    },
    inventory::{Inventory, Keeping, MonitoringUpdate, Supplement, Update},
    journal::{Record, Registry},
    tui::checkout::protocol::{CheckoutJob, CheckoutReply},
};

/// Work that the UI asks the console to do.
#[doc(hidden)]
#[expect(private_interfaces, reason = "tests name only some of the variants")]
pub enum Job {
    /// Quit the program.
    Quit,
    /// Read the YAML of an object.
    FetchYaml(ObjectRef),
    /// Fetch the resource tree and the diff of an application from an Argo CD instance.
    FetchAppDetails {
        object: ObjectRef,
        /// The instance that the application was read from.
        instance: Text,
        /// The project of the application.
        project: Text,
    },
    /// Read the log of a Proxmox VE task. Chunks are delivered under `id`.
    FetchTaskLog {
        id: u64,
        /// The installation and the name of the task.
        task: ObjectRef,
    },
    /// Scan the inventory for incidents.
    Scan {
        inventory: Box<Inventory>,
        /// Additional objects to diagnose, even if they show no symptom.
        also: Vec<ObjectRef>,
        /// The subjects of the incidents whose causes are on the screen.
        shown: Vec<ObjectRef>,
        now: Time,
    },
    /// Run the policy checks on the inventory.
    CheckPolicy {
        inventory: Box<Inventory>,
        /// The namespace to limit the checks to.
        namespace: Option<String>,
        now: Time,
    },
    /// Read from the journal the actions taken with this program.
    ReadActions,
    /// Read the journal. All records come as [`Event::Journal`]; one change, or why there is none,
    /// as [`Event::Yaml`].
    ReadJournal {
        /// The pseudo object that represents the journal.
        about: ObjectRef,
        /// Limits the records to the change that started at this time.
        of: Option<Time>,
    },
    /// Run the dry run of a plan. Its result is delivered under this ID.
    DryRun(u64, Box<OperationPlan>, Box<PlanInputs>),
    /// Plan the change of the dialog with this ID again, from what the server has now.
    PlanAgain(u64, Work, Box<PlanInputs>),
    /// Execute a confirmed plan.
    Execute {
        /// The ID under which progress and outcome are delivered.
        id: u64,
        confirmed: Box<Authorized<OperationPlan>>,
        /// What it is planned from again after a conflict.
        inputs: Box<PlanInputs>,
        /// The user who confirmed the plan.
        who: String,
    },
    /// Stop the confirmed plan with this ID, and stop waiting for it to finish.
    StopChange(u64),
    /// Look up the tool of a typed command before asking for confirmation.
    FindTool(String),
    /// Run a command that passed the safety checks. Its output is delivered as a log under `id`.
    Run {
        id: u64,
        cleared: Box<ClearedCommand>,
        /// The user who runs the command.
        who: String,
    },
    /// Keep the newly bound volumes.
    KeepVolumes,
    /// Store whether the guard holds.
    RememberGuard(bool),
    /// Add a pattern to the list of approved commands.
    Learn {
        pattern: String,
        reason: String,
    },
    /// Recheck changes whose outcome was never recorded, and record the state found.
    Recheck(Vec<Record>),
    /// Append an entry to PROGRESS.md.
    Note {
        /// What was done.
        task: String,
        /// How and why.
        description: String,
    },
    /// Write a record to the journal.
    Record(Box<Record>),
    /// Stop the log or command with this ID, because it is no longer displayed.
    StopLog(u64),
    /// Copy text to the clipboard.
    Copy(String),
    /// Write text to a file with this name in the current directory.
    Save(String, String),
    /// Switch to another context of the kubeconfig.
    SwitchContext(String),
    /// Acknowledge a context switch. All earlier jobs refer to the previous context.
    AcknowledgeSwitch,
    Totals(Box<TotalsJob>),
    /// Merge the incidents with those stored for this API server.
    StoreIncidents(Text, Box<IncidentLog>),
    Checkout(CheckoutJob),
    /// A request about the question with this ID.
    Assistant(u64, AssistantRequest),
    Fix(FixRequest),
    /// Look up the files for the "In Git" lines of the dialog with this ID.
    GitWays(u64, Box<Inventory>, Vec<GitWay>),
    /// Plan the typed push of the dialog with this ID.
    PlanPush(u64, Box<Inventory>, Box<Classification>),
    /// Collect the evidence for an object, at this time.
    Evidence(Box<Inventory>, ObjectRef, Time),
    /// Build the capacity report, at this time.
    Capacity(Box<Inventory>, Time),
    /// Open this URL in a browser.
    OpenUrl(String),
    Resources(ResourceRequest),
    /// Read the objects of a change that the inventory lacks.
    Supplement(u64, Box<Inventory>, Vec<ObjectRef>),
    Edit(u64, EditRequest),

    Log(LogRequest),
    Reveal(u64, RevealRequest),
    Interactive(InteractiveRequest),
    Forward(ForwardRequest),
}

impl Job {
    /// Whether it may still run after a context switch, because it reaches no server.
    pub(crate) const fn outlives_context(&self) -> bool {
        matches!(
            self,
            Self::Quit
                | Self::ReadActions
                | Self::ReadJournal { .. }
                | Self::StopChange(_)
                | Self::Learn { .. }
                | Self::Note { .. }
                | Self::Record(_)
                | Self::StopLog(_)
                | Self::Copy(_)
                | Self::Save(..)
                | Self::SwitchContext(_)
                | Self::AcknowledgeSwitch
        )
    }

    /// Returns the event that ends the job without running it, if anything waits for one.
    pub(crate) fn refuse(self, reason: &str) -> Option<Event> {
        Some(match self {
            Self::Execute { id, .. } => Event::Outcome(id, Err(reason.into())),
            Self::Run { id, .. } => Event::LogEnd(id, Some(LogFailure::new(reason))),
            Self::Quit
            | Self::FetchYaml(_)
            | Self::FetchAppDetails { .. }
            | Self::FetchTaskLog { .. }
            | Self::Scan { .. }
            | Self::CheckPolicy { .. }
            | Self::ReadActions
            | Self::ReadJournal { .. }
            | Self::StopChange(_)
            | Self::FindTool(_)
            | Self::Learn { .. }
            | Self::Recheck(_)
            | Self::Note { .. }
            | Self::Record(_)
            | Self::StopLog(_)
            | Self::Copy(_)
            | Self::Save(..)
            | Self::SwitchContext(_)
            | Self::AcknowledgeSwitch
            | Self::StoreIncidents(..)
            | Self::KeepVolumes
            | Self::RememberGuard(_)
            | Self::Totals(_) => return None,
            Self::Assistant(id, _) => Event::Assistant(id, AssistantReply::Failed(reason.into())),
            Self::Fix(request) => Event::Fix(request.refuse(reason)),
            Self::Checkout(job) => Event::Checkout(job.refuse(reason)),
            Self::GitWays(id, ..) => Event::GitWays(id, Vec::new()),
            Self::PlanPush(id, ..) => Event::PushPlanned(id, None),
            Self::Evidence(..) => Event::Evidence(Err(reason.into())),
            Self::Capacity(..) => Event::Capacity(Err(reason.into()), Duration::ZERO),
            Self::OpenUrl(url) => Event::UrlNotOpened(url, reason.into()),
            Self::Resources(request) => Event::Resources(request.refuse(reason)),
            Self::Supplement(id, ..) => Event::Supplement(id, Err(reason.into())),
            Self::Edit(id, _) => Event::Edit(id, EditReply::Failed(reason.into())),
            Self::PlanAgain(id, ..) => Event::PlannedAgain(id, Err(reason.into())),
            Self::DryRun(id, plan, _) => {
                Event::DryRunEnded(id, plan, DryRun::Refused(reason.into()))
            }
            Self::Reveal(id, _) => Event::Reveal(id, RevealReply::Failed(reason.into())),
            Self::Log(request) => Event::LogRefused(request.id, LogFailure::new(reason)),
            Self::Interactive(_) => Event::Interactive(InteractiveReply::NotRun(reason.into())),
            Self::Forward(request) => {
                let (id, event) = request.refuse(reason);
                Event::Forward(id, event)
            }
        })
    }
}

/// Input, an update from a source, or the result of a [`Job`].
#[doc(hidden)]
#[expect(private_interfaces, reason = "tests name only some of the variants")]
pub enum Event {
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
    /// A chunk of the log with this ID.
    LogPart(u64, String),
    /// The end of the log with this ID, with a reason if it did not end normally.
    LogEnd(u64, Option<LogFailure>),
    /// The result of the policy checks, and the namespace if they were limited to one.
    PolicyChecked(Box<policy::Evaluation>, Option<String>),
    /// The server's response to the dry run of a plan.
    DryRunEnded(u64, Box<OperationPlan>, DryRun),
    /// Progress of the confirmed plan with this ID.
    Progress(u64, String),
    /// The outcome of the confirmed plan or recorded command with this ID, or the reason why
    /// nothing was done.
    Outcome(u64, Result<Outcome, String>),
    /// The actions taken with this program, read from the journal.
    Actions(Vec<TimedChange>),
    /// All records of the journal, newest first.
    Journal(Vec<crate::journal::ListedRecord>),
    /// The results of rechecking interrupted changes.
    Rechecked(Vec<Settled>),
    /// The tool of a typed command was found, so the command can run.
    ToolFound(String),
    /// A notice to show to the user.
    Notice(String),
    /// The result of [`Job::Note`], with the notice that reports it.
    Noted {
        is_appended: bool,
        notice: String,
    },
    /// The sources have restarted on another context. Of the earlier requests, only the outcomes of
    /// changes are still delivered.
    ContextSwitched(Box<ContextSwitch>),
    /// The console stays on its context, with the reason.
    ContextNotSwitched(String),
    /// The configured colour of the context.
    ContextColour(Color),
    /// A process needs the terminal.
    Handover(Box<Handover>),
    Assistant(u64, AssistantReply),
    Fix(FixReply),
    /// The texts of the "In Git" lines.
    GitWays(u64, Vec<GitLookup>),
    /// The assessment of a typed push; `None` if the request was refused.
    PushPlanned(u64, Option<Assessment>),
    /// The second plan of a change, or the reason why it must not be sent.
    PlannedAgain(u64, Result<Work, String>),
    /// The new plan of a change whose target was edited after the second one.
    Superseded(Box<OperationPlan>),
    Evidence(Result<Box<EvidenceBundle>, String>),
    /// The capacity report, and the time it took.
    Capacity(Result<Arc<CapacityReport>, String>, Duration),
    /// A URL, and the reason why no browser has opened it.
    UrlNotOpened(String, String),
    Resources(ResourceReply),
    Supplement(u64, Result<Supplement, String>),
    Edit(u64, EditReply),

    /// The log with this ID is not read, for this reason.
    LogRefused(u64, LogFailure),
    Reveal(u64, RevealReply),
    Interactive(InteractiveReply),
    Totals(Box<Totals>),
    /// An API server, its stored incidents, and why they could not be written.
    StoredIncidents(Text, Box<IncidentLog>, Option<String>),
    Checkout(CheckoutReply),
    /// An update from Prometheus or Alertmanager.
    Monitoring(MonitoringUpdate),
    /// The choice to keep the volumes of the cluster, at first and whenever it changes.
    Keeping(Box<Keeping>),
    /// The result of [`Job::Scan`], and the time until the next may start.
    Scanned(Box<Scan>, Duration),
    /// A change of the port-forward with this ID.
    Forward(u64, ForwardEvent),
    /// Another program requests a change.
    ChangeRequested(Box<Arrival>),
}

/// The context that was switched to, and its settings.
#[derive(Debug)]
pub struct ContextSwitch {
    /// Name of the context.
    pub context: String,
    /// Profile of the context.
    pub profile: Profile,
    /// The glass that guards changes.
    pub glass: Glass,
    /// Commands that run without confirmation.
    pub registry: Registry,
    /// Changes that were started in this context and whose outcome was never recorded.
    pub unsettled: Vec<Record>,
}

impl Event {
    /// Whether the user is waiting for it, so that it is drawn at once like a key press.
    pub(crate) const fn is_awaited(&self) -> bool {
        !matches!(
            self,
            Self::Tick(_)
                | Self::Update(_)
                | Self::LogPart(..)
                | Self::LogEnd(..)
                | Self::Progress(..)
                | Self::StoredIncidents(..)
                | Self::Checkout(CheckoutReply::States(_))
                | Self::Totals(_)
                | Self::Monitoring(_)
                | Self::Scanned(..)
                | Self::ChangeRequested(_)
        )
    }

    /// Whether it is still delivered after a context switch. That holds for the progress and the
    /// end of what the user started, and never for what was read from the previous context.
    pub(crate) const fn outlives_context(&self) -> bool {
        match self {
            Self::Checkout(reply) => matches!(reply, CheckoutReply::Executed(_)),
            Self::Fix(reply) => matches!(reply.result, Ok(FixResult::Executed(_))),

            Self::Interactive(reply) => matches!(reply, InteractiveReply::NotRun(_)),
            Self::Progress(..)
            | Self::Outcome(..)
            | Self::LogPart(..)
            | Self::LogEnd(..)
            | Self::Notice(_)
            | Self::Noted { .. }
            | Self::Handover(_)
            | Self::Forward(..)
            | Self::ChangeRequested(_) => true,
            Self::Key(_)
            | Self::Paste(_)
            | Self::Scroll(_)
            | Self::Click(..)
            | Self::Resize
            | Self::Quiet
            | Self::Tick(_)
            | Self::Update(_)
            | Self::Yaml(..)
            | Self::AppDetails(..)
            | Self::PolicyChecked(..)
            | Self::DryRunEnded(..)
            | Self::Actions(_)
            | Self::Journal(_)
            | Self::Rechecked(_)
            | Self::ToolFound(_)
            | Self::ContextSwitched(_)
            | Self::ContextNotSwitched(_)
            | Self::ContextColour(_)
            | Self::Assistant(..)
            | Self::GitWays(..)
            | Self::PushPlanned(..)
            | Self::PlannedAgain(..)
            | Self::Superseded(_)
            | Self::Evidence(_)
            | Self::Capacity(..)
            | Self::UrlNotOpened(..)
            | Self::Resources(_)
            | Self::Supplement(..)
            | Self::Edit(..)
            | Self::LogRefused(..)
            | Self::Reveal(..)
            | Self::StoredIncidents(..)
            | Self::Totals(_)
            | Self::Monitoring(_)
            | Self::Keeping(_)
            | Self::Scanned(..) => false,
        }
    }
}
