//! The state of the UI.

use std::{collections::BTreeMap, sync::Arc};

use jiff::tz::TimeZone;
use ratatui::style::{Color, Style};

use super::{
    assistant::state::Question,
    capacity::state::{CapacityRefresh, CapacityScreen},
    channel::Job,
    checkout::update::CheckoutWatch,
    chrome::{
        state::{Help, Input, Picker},
        tray::Tray,
    },
    detail::Detail,
    diagnosis::{scan_state::ScanState, state::Guide},
    fix::state::Fix,
    forwards::state::Forward,
    incidents::{
        Tracker,
        history::{self, HistoryRows},
    },
    interactive::state::Interactive,
    keymap::Keymap,
    memory::state::{Memory, SortOrder},
    modal::{
        note_queue::NoteQueue,
        state::{InterruptedChanges, Modal},
    },
    overview::content::PaneArea,
    pager::state::TextView,
    policy::state::{PolicyInput, PolicyResult},
    requests::state::Requests,
    resources::state::{NamespaceWatch, PendingTable},
    table::{added::AddedColumns, data::TableData, id::TableId, rows::is_in, state::TableScreen},
    terminal::handover::Handover,
    theme::Theme,
    totals::{Totals, TotalsJob},
    type_ahead::TypeAhead,
};
use crate::{
    domain::{CompactSort, ObjectRef, Profile, Time},
    gate::{Glass, ReadOnly, Rules, reveal::Revealed},
    insight::{
        alerts::Alerts,
        incidents::{Incident, Scan},
        timeline::{ChangeKind, TimedChange, timeline},
    },
    inventory::Inventory,
    journal::{Record, Registry},
    mask::RowScanner,
};

/// The data source that the console was started with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StartMode {
    /// A live cluster.
    Live,
    /// A dump, whose data never changes.
    Dump,
    /// No data source, with the reason.
    Nothing(String),
}

/// The panes of the overview, in the order of their numbers.
pub(super) const PANES: [TableId; 6] = [
    TableId::Nodes,
    TableId::Incidents,
    TableId::Claims,
    TableId::Apps,
    TableId::Vms,
    TableId::Guests,
];

/// The state of the UI. It owns the inventory; the view only reads it.
pub struct App {
    pub(super) inventory: Inventory,
    pub(super) profile: Profile,
    pub(super) theme: Theme,
    pub(super) keys: Keymap,
    pub(super) now: Time,
    /// The time zone of the screens.
    pub(super) zone: TimeZone,
    /// The time of the newest line in the logs of a dump.
    newest_log_line: Option<Time>,
    pub(super) opening: StartMode,
    pub(super) stack: Vec<Screen>,
    pub(super) pane: usize,
    pub(super) cursors: [usize; PANES.len()],
    /// The areas of the panes in the last frame, for mouse input.
    pub(super) panes: Vec<PaneArea>,
    pub(super) namespace: Option<String>,
    pub(super) namespace_watch: NamespaceWatch,
    pub(super) pending_table: Option<PendingTable>,
    pub(super) input: Option<Input>,
    pub(super) type_ahead: TypeAhead,
    /// Command-bar history, oldest first.
    pub(super) history: Vec<String>,
    /// The open picker, drawn over the screen.
    pub(super) picker: Option<Picker>,
    /// Contexts of the kubeconfig.
    pub(super) contexts: Vec<String>,
    pub(super) context_colour: Option<Color>,
    pub(super) notice: Option<(String, Time)>,
    /// The help, if it is open.
    pub(super) help: Option<Help>,
    last_id: u64,
    /// Jobs that the event loop has not sent yet, oldest first.
    pub outbox: Vec<Job>,
    /// A process that waits for the event loop to lend it the terminal.
    pub(super) handover: Option<Box<Handover>>,
    /// Whether the event loop is to return the terminal to the user's shell.
    pub(super) wants_suspend: bool,
    pub(super) derived: Derived,
    /// Changes recorded in the journal, for the timeline.
    pub(super) actions: Vec<TimedChange>,
    /// The open dialog.
    pub(super) modal: Option<Modal>,
    /// Confirmed changes that are in progress or have just finished.
    pub(super) tray: Tray,
    pub(super) notes: NoteQueue,
    /// The state of the glass.
    pub(super) glass: Glass,
    /// Commands that run without confirmation.
    pub(super) registry: Registry,
    /// The confirmation rules for changes.
    pub(super) rules: Rules,
    /// Whether a PROGRESS.md is configured.
    pub(super) has_progress_log: bool,
    /// Minutes that a broken glass stays open.
    pub(super) glass_minutes: u16,
    pub(super) scans: ScanState,
    pub(super) incidents: Tracker,
    pub(super) checkout_watch: CheckoutWatch,
    /// Whether the terminal is told of the incidents.
    pub(crate) announces: bool,
    pub(crate) has_assistant: bool,
    /// The fixes that are shown, and those that are committed and still followed, by ID.
    pub(super) fixes: BTreeMap<u64, Fix>,
    /// The repositories whose checkout the user declined to name. They outlive a context switch.
    pub(super) declined_checkouts: Vec<String>,
    /// The questions to the assistant, by ID.
    pub(super) questions: BTreeMap<u64, Question>,
    /// The policy findings, while they are shown.
    pub(super) policy_results: Option<PolicyResult>,
    /// The scope of the policy check that is running.
    pub(super) running_policy_check: Option<PolicyInput>,
    /// The last sort order of each table, by its name in the command bar.
    pub(super) sort_orders: BTreeMap<String, SortOrder>,
    /// The added columns of each table, by the same name.
    pub(super) added_columns: BTreeMap<String, AddedColumns>,
    /// The state that comes back with each context. A dump has none.
    pub(super) memory: Option<Memory>,
    /// Whether tables show the details of the selected row in a side panel, if there is room.
    pub(super) side_panel: bool,
    /// Rows that fit on the screen, for paging; set by the view's layout of the last frame.
    pub(super) page: usize,
    pub(super) interactive: Interactive,
    /// The port-forwards, oldest first. They outlive a context switch.
    pub(super) forwards: Vec<Forward>,
    /// The changes that other programs have requested.
    pub(super) requests: Requests,
    pub(super) row_scanner: RowScanner,
    /// The value of a Secret that the event loop has not sent to the clipboard yet.
    pub(super) value_to_copy: Option<Revealed>,
}

/// A screen above the overview.
pub(super) enum Screen {
    Table(Box<TableScreen>),
    Detail(Box<Detail>),
    Text(Box<TextView>),
    Guide(Box<Guide>),
    Capacity(Box<CapacityScreen>),
    /// The fix with this ID.
    Fix(u64),
    /// The question to the assistant with this ID.
    Assistant(u64),
}

/// Data that is periodically computed from the inventory.
#[derive(Default)]
pub(super) struct Derived {
    pub totals: Totals,
    /// Whether a job is computing the next totals.
    awaits_totals: bool,
    pub capacity: CapacityRefresh,
    pub keeping: super::keeping::Followed,
    /// The entries of the open timeline. `changes_of` holds the inputs that they were computed
    /// from.
    pub changes: Vec<Arc<TimedChange>>,
    changes_of: Option<(u64, Vec<ObjectRef>)>,
    pub history: HistoryRows,
    /// Incremented on each update.
    generation: u64,
    /// The firing alerts with their incidents, if alerts were read.
    pub alerts: Option<Alerts>,
}

impl App {
    /// Creates the state with an empty inventory.
    pub fn new(
        profile: Profile,
        theme: Theme,
        keys: Keymap,
        start_mode: StartMode,
        now: Time,
    ) -> Self {
        Self {
            inventory: Inventory::new(),
            profile,
            theme,
            keys,
            now,
            zone: TimeZone::UTC,
            newest_log_line: None,
            opening: start_mode,
            stack: Vec::new(),
            pane: 1,
            cursors: [0; PANES.len()],
            panes: Vec::new(),
            namespace: None,
            namespace_watch: NamespaceWatch::default(),
            pending_table: None,
            input: None,
            type_ahead: TypeAhead::default(),
            history: Vec::new(),
            picker: None,
            contexts: Vec::new(),
            context_colour: None,
            notice: None,
            help: None,
            last_id: 0,
            outbox: Vec::new(),
            handover: None,
            wants_suspend: false,
            derived: Derived::default(),
            actions: Vec::new(),
            modal: None,
            tray: Tray::default(),
            notes: NoteQueue::default(),
            glass: Glass::locked(ReadOnly::Dump),
            registry: Registry::default(),
            rules: Rules::default(),
            has_progress_log: false,
            glass_minutes: 15,
            scans: ScanState::default(),
            incidents: Tracker::default(),
            checkout_watch: CheckoutWatch::default(),
            announces: false,
            has_assistant: false,
            fixes: BTreeMap::new(),
            declined_checkouts: Vec::new(),
            questions: BTreeMap::new(),
            policy_results: None,
            running_policy_check: None,
            sort_orders: BTreeMap::new(),
            added_columns: BTreeMap::new(),
            memory: None,
            side_panel: true,
            page: 20,
            interactive: Interactive::default(),
            forwards: Vec::new(),
            requests: Requests::default(),
            row_scanner: RowScanner::default(),
            value_to_copy: None,
        }
    }

    /// Sets a complete inventory, such as that of a dump.
    #[must_use]
    pub fn with_inventory(mut self, inventory: Inventory) -> Self {
        self.inventory = inventory;
        self
    }

    /// Shows changes whose outcome was never recorded.
    #[must_use]
    pub fn with_unsettled(mut self, intents: Vec<Record>) -> Self {
        self.show_interrupted(intents);
        self
    }

    /// Opens the dialog for interrupted changes, if there are any.
    pub(super) fn show_interrupted(&mut self, intents: Vec<Record>) {
        if !intents.is_empty() {
            let changes = InterruptedChanges::new(intents);
            self.modal = Some(Modal::Interrupted(Box::new(changes)));
            self.close_overlays();
        }
    }

    /// Sets the contexts that the user can switch to.
    #[must_use]
    pub fn with_contexts(mut self, contexts: Vec<String>) -> Self {
        self.contexts = contexts;
        self
    }

    /// Returns the style of the context's name, if the configuration gives it a colour.
    pub(super) fn context_style(&self) -> Option<Style> {
        self.context_colour.map(|colour| self.theme.badge(colour))
    }

    /// Sets the namespace that tables are initially limited to.
    #[must_use]
    pub fn with_namespace(mut self, namespace: Option<String>) -> Self {
        self.namespace = namespace;
        self
    }

    /// Sets the time of the newest line in the logs of a dump.
    pub(crate) const fn with_newest_log_line(mut self, time: Option<Time>) -> Self {
        self.newest_log_line = time;
        self
    }

    /// The time from which ranges and ages of log lines count. The logs of a dump can be newer than
    /// its objects, which set [`Self::now`].
    pub(super) fn log_time(&self) -> Time {
        self.now.max(self.newest_log_line.unwrap_or(self.now))
    }

    /// Returns a new ID for a log, command or change. Its events carry this ID.
    pub(super) fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    /// Sets the list of approved commands.
    #[must_use]
    pub fn with_registry(mut self, registry: Registry) -> Self {
        self.registry = registry;
        self
    }

    /// Sets the glass, and the minutes that it stays open once it is broken.
    #[must_use]
    pub fn with_glass(mut self, glass: Glass, minutes: u16) -> Self {
        self.glass = glass;
        self.glass_minutes = minutes;
        self
    }

    /// Sets the confirmation rules, and whether a PROGRESS.md is available for notes.
    #[must_use]
    pub fn with_rules(mut self, rules: Rules, has_progress_log: bool) -> Self {
        self.rules = rules;
        self.has_progress_log = has_progress_log;
        self
    }

    /// Whether it shows servers, and not a dump or nothing.
    pub(crate) fn is_live(&self) -> bool {
        self.opening == StartMode::Live
    }

    /// Sets whether the changes that succeed get their entry in PROGRESS.md without a question.
    pub(crate) const fn with_automatic_notes(mut self, is_automatic: bool) -> Self {
        self.notes.is_automatic = is_automatic;
        self
    }

    /// Whether an overlay is open that takes all keys and clicks.
    pub(super) const fn has_overlay(&self) -> bool {
        self.modal.is_some() || self.picker.is_some() || self.help.is_some()
    }

    /// Whether the screen may show a countdown or progress, which must advance on every tick.
    pub(super) fn counts_down(&self) -> bool {
        let glass = self
            .glass
            .open_for(&self.inventory.identity.context, self.now);
        self.modal.is_some()
            || self.tray.running_count() > 0
            || glass.is_some()
            || !self.requests.is_empty()
            || self.questions.values().any(Question::is_running)
    }

    /// Closes everything that would be drawn over a dialog: the picker, the help and the input
    /// line.
    pub(super) fn close_overlays(&mut self) {
        self.picker = None;
        self.help = None;
        self.input = None;
    }

    /// Whether a namespace passes the namespace filter.
    pub(super) fn shows_namespace(&self, namespace: &str) -> bool {
        is_in(self.namespace.as_deref(), namespace)
    }

    pub(super) fn notify(&mut self, text: impl Into<String>) {
        self.notice = Some((text.into(), self.now));
    }

    /// Returns the version of the inventory.
    pub(super) const fn version(&self) -> u64 {
        self.inventory.version()
    }

    /// Recomputes the data that depends on the inventory, if it changed.
    pub fn derive(&mut self) {
        self.link_changed_alerts();
        self.compute_totals();
        self.refill();
    }

    /// Computes the totals on this thread, if they are out of date.
    fn compute_totals(&mut self) {
        if self.are_totals_outdated() {
            let totals = self.next_totals().compute();
            self.set_totals(totals);
        }
    }

    fn shows_namespaces(&self) -> bool {
        matches!(self.stack.last(), Some(Screen::Table(table)) if table.view == TableId::Namespaces)
    }

    fn are_totals_outdated(&self) -> bool {
        let totals = &self.derived.totals;
        totals.is_outdated(&self.inventory, self.now)
            || (self.shows_namespaces() && totals.namespaces.is_none())
    }

    fn next_totals(&self) -> TotalsJob {
        let totals = &self.derived.totals;
        let job = totals.job(&self.inventory, &self.profile, self.now);
        job.with_namespaces(self.shows_namespaces())
    }

    /// Whether the totals are out of date, and no job is computing them.
    pub(super) fn needs_totals(&self) -> bool {
        !self.derived.awaits_totals && self.are_totals_outdated()
    }

    /// Returns the job that computes the next totals.
    pub(super) fn totals_job(&mut self) -> Job {
        self.derived.awaits_totals = true;
        Job::Totals(Box::new(self.next_totals()))
    }

    pub(super) fn set_totals(&mut self, mut totals: Totals) {
        super::keeping::follow(self, std::mem::take(&mut totals.seen));
        self.derived.totals = totals;
        self.derived.awaits_totals = false;
        self.derived.generation += 1;
    }

    /// Links the alerts to the incidents of the last scan.
    fn link_alerts(&mut self) {
        self.derived.alerts = Alerts::link(&self.inventory, self.scanned_incidents());
    }

    /// The incidents of the last scan.
    pub(super) fn scanned_incidents(&self) -> &[Incident] {
        let scan = self.scans.found.as_ref();
        scan.map_or(&[], |scan| &scan.incidents)
    }

    /// Links the alerts again if other ones were read.
    pub(super) fn link_changed_alerts(&mut self) {
        let linked = self.derived.alerts.as_ref();
        if !linked.is_some_and(|alerts| alerts.is_current(&self.inventory)) {
            self.link_alerts();
        }
    }

    /// Updates the changed rows of the open table. Totals and symptoms stay as they were last
    /// derived.
    pub fn refill(&mut self) {
        // popped temporarily, so that it can be updated while the rest of `self` is borrowed
        let Some(mut screen) = self.stack.pop() else {
            return;
        };
        let generation = self.derived.generation;
        if history::update(self, &screen, generation) {
            self.derived.generation += 1;
        }
        if let Screen::Table(table) = &mut screen {
            if table.view == TableId::Timeline {
                self.update_timeline(&table.scope);
            }
            let namespace = self.namespace.as_deref();
            table.fill(&self.source(), namespace, self.derived.generation);
        }
        self.stack.push(screen);
    }

    /// Recomputes the timeline if the inventory or the scope changed.
    fn update_timeline(&mut self, scope: &[ObjectRef]) {
        let inputs = (self.inventory.version(), scope.to_vec());
        if self.derived.changes_of.as_ref() == Some(&inputs) {
            return;
        }
        let changes_for = |subject| timeline(&self.inventory, subject, &self.actions);
        let mut changes = match scope {
            [] => changes_for(None),
            objects => objects
                .iter()
                .flat_map(|object| changes_for(Some(object)))
                .collect(),
        };
        // a change that concerns several objects is listed once
        changes.compact_sort_by(|a, b| (a.at, &a.object, &a.what).cmp(&(b.at, &b.object, &b.what)));
        changes.dedup();
        // So is a commit that several Applications have synced.
        let mut syncs = BTreeMap::<String, usize>::new();
        changes.retain(|change| {
            !scope.is_empty()
                || change.kind != ChangeKind::Sync
                || *syncs
                    .entry(change.what.clone())
                    .and_modify(|others| *others += 1)
                    .or_default()
                    == 0
        });
        for change in changes
            .iter_mut()
            .filter(|change| change.kind == ChangeKind::Sync)
        {
            if let Some(others @ 1..) = syncs.get(&change.what).copied() {
                change.what += &format!(", and {}", crate::domain::counted(others, "other sync"));
            }
        }
        self.derived.changes = changes.into_iter().map(Arc::new).collect();
        self.derived.changes_of = Some(inputs);
    }

    /// Stores the changes read from the journal.
    pub(super) fn set_actions(&mut self, actions: Vec<TimedChange>) {
        self.actions = actions;
        self.derived.changes_of = None;
        self.derived.generation += 1;
    }

    /// Stores the result of a scan.
    pub(super) fn set_scan(&mut self, scan: Scan) {
        self.scans.found = Some(scan);
        self.link_alerts();
        self.derived.generation += 1;
    }

    /// Stores the policy findings.
    pub(super) fn set_findings(&mut self, results: PolicyResult) {
        self.policy_results = Some(results);
        self.derived.generation += 1;
    }

    /// Returns the data that tables are built from.
    pub(super) fn source(&self) -> TableData<'_> {
        let scan = self.scans.found.as_ref();
        TableData {
            inventory: &self.inventory,
            profile: &self.profile,
            nodes: &self.derived.totals.nodes,
            uncounted_pods: self.derived.totals.uncounted_pods,
            losses: scan.map(|scan| &scan.losses),
            namespaces: self.derived.totals.namespaces.as_ref(),
            containers: &[],
            pods_of: None,
            incidents: self.scanned_incidents(),
            alerts: self
                .derived
                .alerts
                .as_ref()
                .map_or(&[], |alerts| &alerts.firing),
            resource: None,
            symptoms: &self.derived.totals.symptoms,
            changes: &self.derived.changes,
            history: &self.derived.history.entries,
            incident_log: Some(&self.incidents.log),
            namespace: self.namespace.as_deref(),
            findings: self
                .policy_results
                .as_ref()
                .map_or(&[], |result| &result.findings),
            finding_groups: self
                .policy_results
                .as_ref()
                .map_or(&[], |result| &result.groups),
            records: &[],
            now: self.now,
            zone: &self.zone,
        }
    }
}
