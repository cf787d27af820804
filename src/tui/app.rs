//! The state of the UI.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    chrome::{command_bar::Input, picker::Picker, progress_tray::Tray},
    detail::Detail,
    diagnosis::{guide::Guide, scan::Surveys},
    keymap::Keymap,
    modal::{Modal, note_queue::NoteQueue},
    overview::Place,
    pager::log_view::TextView,
    policy::{Judged, Of},
    table::{
        kinds::{Source, View},
        ordering::is_in,
        screen::TableScreen,
    },
    theme::Theme,
};
use crate::{
    domain::{ObjectRef, Profile, Time},
    insight::{
        backup::CachedGaps,
        capacity,
        incidents::Survey,
        timeline::{TimedChange, timeline},
        troubles::{Trouble, troubles},
    },
    inventory::Inventory,
    journal::{Record, Registry},
    redbutton::{Glass, ReadOnly, Rules},
};

/// The data source that the console was started with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Opening {
    /// A live cluster.
    Live,
    /// A dump, whose data never changes.
    Dump,
    /// No data source, with the reason.
    Nothing(String),
}

/// The panes of the overview, in the order of their numbers.
pub(super) const PANES: [View; 6] = [
    View::Blades,
    View::Incidents,
    View::Claims,
    View::Apps,
    View::Machines,
    View::Guests,
];
/// Seconds after which derived data is recomputed even without a change, because some symptoms
/// depend only on elapsed time.
const DERIVE_AFTER: i64 = 10;

/// The state of the UI. It owns the inventory; the view only reads it.
pub struct App {
    pub(super) inventory: Inventory,
    pub(super) profile: Profile,
    pub(super) theme: Theme,
    pub(super) keys: Keymap,
    pub(super) now: Time,
    pub(super) opening: Opening,
    pub(super) stack: Vec<Screen>,
    pub(super) pane: usize,
    pub(super) cursors: [usize; PANES.len()],
    /// The areas of the panes in the last frame, for mouse input.
    pub(super) panes: Vec<Place>,
    pub(super) namespace: Option<String>,
    pub(super) input: Option<Input>,
    /// Command-bar history, oldest first.
    pub(super) history: Vec<String>,
    /// The open picker, drawn over the screen.
    pub(super) picker: Option<Picker>,
    /// Contexts of the kubeconfig.
    pub(super) contexts: Vec<String>,
    pub(super) notice: Option<(String, Time)>,
    /// The scroll offset of the help overlay, if it is open.
    pub(super) help: Option<usize>,
    last_id: u64,
    pub(super) derived: Derived,
    /// Changes recorded in the journal, for the timeline.
    pub(super) deeds: Vec<TimedChange>,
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
    pub(super) scribes: bool,
    /// Minutes that a broken glass stays open.
    pub(super) glass_minutes: u16,
    pub(super) surveys: Surveys,
    /// The policy findings, while they are shown.
    pub(super) judged: Option<Judged>,
    /// The scope of the policy check that is running.
    pub(super) judging: Option<Of>,
    /// The sort order of closed tables: the column, and whether it is reversed.
    pub(super) orders: BTreeMap<View, (Option<&'static str>, bool)>,
    /// Whether tables show the details of the selected row in a side panel, if there is room.
    pub(super) side: bool,
    /// Rows that fit on the screen, for paging; set by the view's layout of the last frame.
    pub(super) page: usize,
}

/// A screen above the overview.
pub(super) enum Screen {
    Table(Box<TableScreen>),
    Detail(Box<Detail>),
    Text(Box<TextView>),
    Guide(Box<Guide>),
}

/// Data that is periodically computed from the inventory.
#[derive(Default)]
pub(super) struct Derived {
    pub blades: Vec<capacity::Blade>,
    pub cluster: capacity::Cluster,
    pub troubles: Vec<Trouble>,
    /// The entries of the open timeline. `changes_of` holds the inputs that they were computed
    /// from.
    pub changes: Vec<Arc<TimedChange>>,
    changes_of: Option<(u64, Vec<ObjectRef>)>,
    /// Incremented on each update.
    made: u64,
    /// StorageClasses and their usage.
    pub classes: Vec<capacity::ClassUse>,
    /// The PVCs without a proven backup.
    pub backups: CachedGaps,
    version: Option<u64>,
    at: Option<Time>,
}

impl App {
    /// Creates the state with an empty inventory.
    #[must_use]
    pub fn new(profile: Profile, theme: Theme, keys: Keymap, opening: Opening, now: Time) -> Self {
        Self {
            inventory: Inventory::new(),
            profile,
            theme,
            keys,
            now,
            opening,
            stack: Vec::new(),
            pane: 1,
            cursors: [0; PANES.len()],
            panes: Vec::new(),
            namespace: None,
            input: None,
            history: Vec::new(),
            picker: None,
            contexts: Vec::new(),
            notice: None,
            help: None,
            last_id: 0,
            derived: Derived::default(),
            deeds: Vec::new(),
            modal: None,
            tray: Tray::default(),
            notes: NoteQueue::default(),
            glass: Glass::welded(ReadOnly::Dump),
            registry: Registry::default(),
            rules: Rules::default(),
            scribes: false,
            glass_minutes: 15,
            surveys: Surveys::default(),
            judged: None,
            judging: None,
            orders: BTreeMap::new(),
            side: true,
            page: 20,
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
        super::modal::interrupted::open(&mut self, intents);
        self
    }

    /// Sets the contexts that the user can switch to.
    #[must_use]
    pub fn with_contexts(mut self, contexts: Vec<String>) -> Self {
        self.contexts = contexts;
        self
    }

    /// Sets the namespace that tables are initially limited to.
    #[must_use]
    pub fn with_namespace(mut self, namespace: Option<String>) -> Self {
        self.namespace = namespace;
        self
    }

    /// Returns a new ID for a log, command or change. Its messages carry this ID.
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
    pub fn with_rules(mut self, rules: Rules, scribes: bool) -> Self {
        self.rules = rules;
        self.scribes = scribes;
        self
    }

    /// Whether an overlay is open that takes all keys and clicks.
    pub(super) const fn is_covered(&self) -> bool {
        self.modal.is_some() || self.picker.is_some() || self.help.is_some()
    }

    /// Closes everything that would be drawn over a dialog: the picker, the help and the input
    /// line.
    pub(super) fn uncover(&mut self) {
        self.picker = None;
        self.help = None;
        self.input = None;
    }

    /// Whether a namespace passes the namespace filter.
    pub(super) fn looks_at(&self, namespace: &str) -> bool {
        is_in(self.namespace.as_deref(), namespace)
    }

    pub(super) fn say(&mut self, text: impl Into<String>) {
        self.notice = Some((text.into(), self.now));
    }

    /// Returns the version of the inventory.
    pub(super) const fn version(&self) -> u64 {
        self.inventory.version()
    }

    /// Recomputes the data that depends on the inventory, if it changed.
    pub fn derive(&mut self) {
        self.sum_up();
        self.refill();
    }

    /// Whether nothing has been derived yet.
    pub(super) const fn is_blank(&self) -> bool {
        self.derived.version.is_none()
    }

    fn sum_up(&mut self) {
        let version = self.inventory.substance();
        let since = self.derived.at.map(|at| self.now.duration_since(at));
        let old = since.is_none_or(|since| since.as_secs() >= DERIVE_AFTER);
        if old || self.derived.version != Some(version) {
            self.derived.blades = capacity::blades(&self.inventory, &self.profile);
            self.derived.cluster =
                capacity::cluster(&self.inventory, &self.profile, &self.derived.blades);
            self.derived.troubles = troubles(&self.inventory, &self.profile, self.now);
            self.derived.classes = capacity::classes(&self.inventory, &self.profile);
            self.derived
                .backups
                .update(&self.inventory, &self.profile, self.now);
            self.derived.version = Some(version);
            self.derived.at = Some(self.now);
            self.derived.made += 1;
        }
    }

    /// Updates the changed rows of the open table. Totals and symptoms stay as they were last
    /// derived.
    pub fn refill(&mut self) {
        // popped temporarily, so that it can be updated while the rest of `self` is borrowed
        let Some(mut screen) = self.stack.pop() else {
            return;
        };
        if let Screen::Table(table) = &mut screen {
            if table.view == View::Timeline {
                self.retell(&table.scope);
            }
            let namespace = self.namespace.as_deref();
            table.fill(&self.source(), namespace, self.derived.made);
        }
        self.stack.push(screen);
    }

    /// Recomputes the timeline if the inventory or the scope changed.
    fn retell(&mut self, scope: &[ObjectRef]) {
        let of = (self.inventory.version(), scope.to_vec());
        if self.derived.changes_of.as_ref() == Some(&of) {
            return;
        }
        let tell = |subject| timeline(&self.inventory, subject, &self.deeds);
        let mut told = match scope {
            [] => tell(None),
            some => some.iter().flat_map(|one| tell(Some(one))).collect(),
        };
        // a change that concerns several objects is listed once
        told.sort_by(|a, b| (a.at, &a.object, &a.what).cmp(&(b.at, &b.object, &b.what)));
        told.dedup();
        self.derived.changes = told.into_iter().map(Arc::new).collect();
        self.derived.changes_of = Some(of);
    }

    /// Stores the changes read from the journal.
    pub(super) fn take_deeds(&mut self, deeds: Vec<TimedChange>) {
        self.deeds = deeds;
        self.derived.changes_of = None;
        self.derived.made += 1;
    }

    /// Stores the result of a scan.
    pub(super) fn take_survey(&mut self, found: Survey) {
        self.surveys.found = Some(found);
        self.derived.made += 1;
    }

    /// Stores the policy findings.
    pub(super) fn take_findings(&mut self, judged: Judged) {
        self.judged = Some(judged);
        self.derived.made += 1;
    }

    /// Returns the data that tables are built from.
    pub(super) fn source(&self) -> Source<'_> {
        let survey = self.surveys.found.as_ref();
        Source {
            inventory: &self.inventory,
            profile: &self.profile,
            blades: &self.derived.blades,
            losses: survey.map_or(&[], |survey| &survey.losses),
            incidents: survey.map_or(&[], |survey| &survey.incidents),
            troubles: &self.derived.troubles,
            changes: &self.derived.changes,
            namespace: self.namespace.as_deref(),
            findings: self.judged.as_ref().map_or(&[], |judged| &judged.findings),
            now: self.now,
        }
    }
}
