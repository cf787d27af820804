//! The state of the screen.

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

/// How the program was opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Opening {
    /// On a cluster.
    Live,
    /// On the files of a dump: nothing changes any more.
    Dump,
    /// There is nothing to look at; why.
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
/// Seconds after which what is derived is made anew without a change: time alone makes troubles.
const DERIVE_AFTER: i64 = 10;

/// The state of the screen. It owns the inventory; the view only reads.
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
    /// Where panes were drawn last, for the mouse.
    pub(super) panes: Vec<Place>,
    pub(super) namespace: Option<String>,
    pub(super) input: Option<Input>,
    /// Commands that were typed, oldest first.
    pub(super) history: Vec<String>,
    /// A list to choose from, in front of the screen.
    pub(super) picker: Option<Picker>,
    /// Contexts of the kubeconfig.
    pub(super) contexts: Vec<String>,
    pub(super) notice: Option<(String, Time)>,
    /// The help stands in front of the screen, from this line on.
    pub(super) help: Option<usize>,
    last_id: u64,
    pub(super) derived: Derived,
    /// What was done from here, as the journal tells it.
    pub(super) deeds: Vec<TimedChange>,
    /// What stands in front of the screen.
    pub(super) modal: Option<Modal>,
    /// What was confirmed and is under way, or ended just now.
    pub(super) tray: Tray,
    pub(super) notes: NoteQueue,
    /// The glass in front of the button.
    pub(super) glass: Glass,
    /// Commands that run without a question.
    pub(super) registry: Registry,
    /// How hard changes are to confirm.
    pub(super) rules: Rules,
    /// There is a PROGRESS.md to append to.
    pub(super) scribes: bool,
    /// Minutes that a broken glass stays open.
    pub(super) glass_minutes: u16,
    pub(super) surveys: Surveys,
    /// What the rules found, while that is looked at.
    pub(super) judged: Option<Judged>,
    /// What they are being held against.
    pub(super) judging: Option<Of>,
    /// How tables that were left were sorted: by which column, and whether from the end.
    pub(super) orders: BTreeMap<View, (Option<&'static str>, bool)>,
    /// Tables show the details of the row under the cursor beside them, where there is room.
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

/// What is computed from the inventory now and then.
#[derive(Default)]
pub(super) struct Derived {
    pub blades: Vec<capacity::Blade>,
    pub cluster: capacity::Cluster,
    pub troubles: Vec<Trouble>,
    /// What changed, while a timeline is looked at, and what it was made of.
    pub changes: Vec<Arc<TimedChange>>,
    changes_of: Option<(u64, Vec<ObjectRef>)>,
    /// Grows each time it is made.
    made: u64,
    /// Storage classes with what hangs on them.
    pub classes: Vec<capacity::ClassUse>,
    /// The PVCs without a proven backup.
    pub backups: CachedGaps,
    version: Option<u64>,
    at: Option<Time>,
}

impl App {
    /// A screen that knows nothing yet.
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

    /// Puts in an inventory that is complete already: that of a dump.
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

    /// Puts in the contexts that there are to choose from.
    #[must_use]
    pub fn with_contexts(mut self, contexts: Vec<String>) -> Self {
        self.contexts = contexts;
        self
    }

    /// Begins with the tables of one namespace.
    #[must_use]
    pub fn with_namespace(mut self, namespace: Option<String>) -> Self {
        self.namespace = namespace;
        self
    }

    /// A new number for a log, a command or a change, under which its messages come back.
    pub(super) fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    /// Puts in the list of approved commands.
    #[must_use]
    pub fn with_registry(mut self, registry: Registry) -> Self {
        self.registry = registry;
        self
    }

    /// Puts in the glass, and how long it stays open once it is broken.
    #[must_use]
    pub fn with_glass(mut self, glass: Glass, minutes: u16) -> Self {
        self.glass = glass;
        self.glass_minutes = minutes;
        self
    }

    /// Puts in how hard changes are to confirm, and whether what was reached can be noted.
    #[must_use]
    pub fn with_rules(mut self, rules: Rules, scribes: bool) -> Self {
        self.rules = rules;
        self.scribes = scribes;
        self
    }

    /// Whether something stands in front of the screen that leaves it no keys and no clicks.
    pub(super) const fn is_covered(&self) -> bool {
        self.modal.is_some() || self.picker.is_some() || self.help.is_some()
    }

    /// Takes away what is drawn above a question: a list, the help, a line that is being typed.
    pub(super) fn uncover(&mut self) {
        self.picker = None;
        self.help = None;
        self.input = None;
    }

    /// Whether this namespace is in view.
    pub(super) fn looks_at(&self, namespace: &str) -> bool {
        is_in(self.namespace.as_deref(), namespace)
    }

    pub(super) fn say(&mut self, text: impl Into<String>) {
        self.notice = Some((text.into(), self.now));
    }

    /// Version of the inventory on the screen.
    pub(super) const fn version(&self) -> u64 {
        self.inventory.version()
    }

    /// Computes anew what depends on the inventory, where it changed.
    pub fn derive(&mut self) {
        self.sum_up();
        self.refill();
    }

    /// Whether nothing was summed up yet.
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

    /// Takes the rows over that changed; sums and troubles stay as they were last derived.
    pub fn refill(&mut self) {
        // taken out for as long as it looks at the rest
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

    /// Tells anew what changed, where anything did.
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
        // what both have to do with is told once
        told.sort_by(|a, b| (a.at, &a.object, &a.what).cmp(&(b.at, &b.object, &b.what)));
        told.dedup();
        self.derived.changes = told.into_iter().map(Arc::new).collect();
        self.derived.changes_of = Some(of);
    }

    /// Takes in what was done from here.
    pub(super) fn take_deeds(&mut self, deeds: Vec<TimedChange>) {
        self.deeds = deeds;
        self.derived.changes_of = None;
        self.derived.made += 1;
    }

    /// Takes in what a survey found.
    pub(super) fn take_survey(&mut self, found: Survey) {
        self.surveys.found = Some(found);
        self.derived.made += 1;
    }

    /// Takes in what the rules found.
    pub(super) fn take_findings(&mut self, judged: Judged) {
        self.judged = Some(judged);
        self.derived.made += 1;
    }

    /// What tables are made of.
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
