//! The detail screen of one object: its state, conditions, events and related objects.

pub(super) mod argocd;
mod argocd_tree;
mod core_kinds;
mod jobs_and_limits;
pub(super) mod policy_finding;
pub(super) mod pve_guest;
mod pve_host;
mod pve_storage;
mod storage;
pub(super) mod view;
mod vm;

use std::{collections::BTreeSet, sync::Arc};

use super::{table::kinds::state_at, text::age};
use crate::{
    domain::{Condition, DiffLine, Event, Object, ObjectRef, Profile, Text, Time},
    insight::{capacity::Level, policy::Finding},
    inventory::Inventory,
};
use argocd::Details;

/// The screen of one object.
pub(super) struct Detail {
    pub object: ObjectRef,
    /// The policy finding to show instead of the whole object.
    pub finding: Option<Arc<Finding>>,
    pub cursor: usize,
    pub offset: usize,
    /// Details from the Argo CD API, for an application.
    pub details: Details,
    /// Branches that the user folded or unfolded.
    pub toggled: Toggled,
    /// Whether there is room for two manifests side by side.
    pub wide: bool,
}

/// A section in which the lines below an object can be folded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    /// The resource tree.
    Tree,
    /// The differences from Git.
    Difference,
}

/// Objects that the user folded or unfolded.
pub(super) type Toggled = BTreeSet<(Part, ObjectRef)>;

/// A line of the screen.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum DetailLine {
    /// The heading of a section.
    Head(String),
    /// Name and value.
    Field(String, String, Level),
    /// A sentence below its field.
    Note(String, Level),
    /// A link that Enter follows: the other object's role, reference and state.
    Link(String, ObjectRef, String, Level),
    /// An object with foldable lines below it.
    Tree {
        /// Section.
        part: Part,
        /// Depth below the root.
        depth: usize,
        /// The object.
        object: ObjectRef,
        /// The number of lines below it, and whether they are folded.
        below: Option<(usize, bool)>,
        /// Its status.
        note: String,
        /// The severity of that status.
        level: Level,
    },
    /// A past deployment that the application can be rolled back to: its ID, age and description.
    Past(i64, String, String),
    /// A line of a patch.
    Code(String),
    /// A line of a diff.
    Diff(DiffLine),
    /// A line of a diff in two columns: in the cluster, and in Git.
    Pair(Option<Text>, Option<Text>),
}

impl DetailLine {
    /// Returns the object that Enter opens from this line.
    pub(super) const fn link(&self) -> Option<&ObjectRef> {
        match self {
            Self::Link(_, object, ..) | Self::Tree { object, .. } => Some(object),
            _ => None,
        }
    }

    /// Returns the text to copy: a value, or the name of the linked object.
    pub(super) fn copied(&self) -> Option<String> {
        match self {
            Self::Field(_, value, _) | Self::Note(value, _) => Some(value.clone()),
            Self::Past(id, ..) => Some(id.to_string()),
            Self::Code(text) => Some(text.clone()),
            Self::Diff(DiffLine::Same(text) | DiffLine::Live(text) | DiffLine::Wanted(text)) => {
                Some(text.to_string())
            }
            Self::Pair(live, wanted) => {
                let side = wanted.as_ref().or(live.as_ref())?;
                Some(side.to_string())
            }
            _ => self.link().map(|object| object.key.to_string()),
        }
    }
}

impl Detail {
    pub(super) fn new(object: ObjectRef) -> Self {
        Self {
            object,
            finding: None,
            cursor: 0,
            offset: 0,
            details: Details::default(),
            toggled: BTreeSet::new(),
            wide: false,
        }
    }

    /// Returns the title of the screen.
    pub(super) fn title(&self) -> String {
        match &self.finding {
            Some(finding) => finding.object.short(),
            None => self.object.to_string(),
        }
    }

    /// Folds or unfolds the branch at the cursor, or the branch that contains it.
    pub(super) fn fold(&mut self, inventory: &Inventory, profile: &Profile, now: Time) {
        let lines = self.lines(inventory, profile, now);
        // the enclosing branch is above the line and has a smaller depth
        let inside = match lines.get(self.cursor) {
            Some(DetailLine::Tree { depth, below, .. }) => depth + usize::from(below.is_some()),
            Some(DetailLine::Diff(_) | DetailLine::Pair(..)) => usize::MAX,
            _ => return,
        };
        let above = lines.iter().enumerate().take(self.cursor + 1).rev();
        let found = above
            .take_while(|(_, line)| !matches!(line, DetailLine::Head(_)))
            .find_map(|(at, line)| match line {
                DetailLine::Tree {
                    part,
                    depth,
                    object,
                    below: Some(_),
                    ..
                } if *depth < inside => Some((at, (*part, object.clone()))),
                _ => None,
            });
        let Some((at, branch)) = found else { return };
        self.cursor = at;
        if !self.toggled.remove(&branch) {
            self.toggled.insert(branch);
        }
    }

    /// Builds the lines from the current inventory.
    pub(super) fn lines(
        &self,
        inventory: &Inventory,
        profile: &Profile,
        now: Time,
    ) -> Vec<DetailLine> {
        let mut lines = Lines {
            out: Vec::new(),
            inventory,
            profile,
            now,
        };
        if let Some(finding) = &self.finding {
            lines.finding(finding);
            return lines.out;
        }
        match inventory.object(&self.object) {
            Some(object) => {
                if let Object::App(app) = &object {
                    lines.app(app, &self.details, &self.toggled, self.wide);
                }
                lines.object(&object);
            }
            None if self.object.is_guest() => lines.guest(&self.object),
            None if &*self.object.kind == "pve-node" => lines.pve_node(&self.object),
            None if &*self.object.kind == "storage" => lines.pve_storage(&self.object),
            None if &*self.object.kind == "probe" => lines.probe(&self.object),
            None => lines.note("Not found. It may have been deleted.", Level::Warning),
        }
        lines.out
    }
}

/// Builder for the lines of a detail screen.
pub(super) struct Lines<'a> {
    pub(super) out: Vec<DetailLine>,
    pub(super) inventory: &'a Inventory,
    pub(super) profile: &'a Profile,
    pub(super) now: Time,
}

impl Lines<'_> {
    pub(super) fn head(&mut self, text: impl Into<String>) {
        self.out.push(DetailLine::Head(text.into()));
    }

    pub(super) fn field(&mut self, name: &str, value: impl Into<String>) {
        self.field_at(name, value, Level::Ok);
    }

    pub(super) fn field_at(&mut self, name: &str, value: impl Into<String>, level: Level) {
        let value = value.into();
        if !value.is_empty() {
            self.out.push(DetailLine::Field(name.into(), value, level));
        }
    }

    pub(super) fn note(&mut self, text: impl Into<String>, level: Level) {
        let text = text.into();
        if !text.is_empty() {
            self.out.push(DetailLine::Note(text, level));
        }
    }

    pub(super) fn link(&mut self, role: &str, kind: &str, namespace: &str, name: &str) {
        if name.is_empty() {
            return;
        }
        let object = ObjectRef::new(kind, namespace, name);
        let known = state_at(self.inventory, &object);
        let (state, level) = known.unwrap_or_else(|| ("unknown".into(), Level::Warning));
        self.out
            .push(DetailLine::Link(role.into(), object, state, level));
    }

    fn object(&mut self, object: &Object) {
        let meta = object.meta();
        let kind = object.kind().to_owned();
        match object {
            Object::Pod(pod) => self.pod(pod),
            Object::Claim(claim) => self.claim(claim),
            Object::Volume(volume) => self.volume(volume),
            Object::Node(node) => self.node(node),
            Object::Workload(workload) => self.workload(workload),
            Object::Vm(vm) => self.vm(vm),
            Object::Vmi(vmi) => self.vmi(vmi),
            Object::StorageClass(class) => self.class(class),
            Object::DataVolume(data_volume) => {
                self.field(
                    "phase",
                    format!("{} {}", data_volume.phase, data_volume.progress),
                );
                self.field("source", &*data_volume.source);
                self.link(
                    "PVC",
                    "PersistentVolumeClaim",
                    &meta.key.namespace,
                    &data_volume.claim,
                );
                self.conditions(&data_volume.conditions);
            }
            Object::Job(job) => self.job(job),
            Object::CronJob(cron_job) => self.cron_job(cron_job),
            Object::Quota(quota) => self.quota(quota),
            Object::DisruptionBudget(budget) => self.budget(budget),
            Object::NetworkPolicy(policy) => self.policy(policy),
            Object::Namespace(namespace) => {
                self.field("phase", &*namespace.phase);
                self.conditions(&namespace.conditions);
            }
            Object::Custom(custom) => {
                self.field(
                    "state",
                    custom
                        .text("status.phase")
                        .or_else(|| custom.text("status.state"))
                        .unwrap_or_default(),
                );
                self.conditions(&custom.conditions);
            }
            _ => {}
        }
        self.common(&kind, object);
    }

    fn common(&mut self, kind: &str, object: &Object) {
        let meta = object.meta();
        self.head("Object");
        if let Some(since) = meta.deleting.time() {
            self.field_at(
                "deleting",
                format!(
                    "for {}; blocked by {}",
                    age(Some(since), self.now),
                    meta.finalizers.join(", ")
                ),
                Level::Warning,
            );
        }
        self.field("age", age(meta.created.time(), self.now));
        self.field("uid", &*meta.uid);
        for owner in &meta.owners {
            self.link("owner", &owner.kind, &meta.key.namespace, &owner.name);
        }
        if let Some(app) = self.inventory.app_above(kind, meta).cloned() {
            self.link(
                "Argo CD",
                "Application",
                app.meta.namespace(),
                app.meta.name(),
            );
            self.sources(&app);
        }
        let labels: Vec<String> = meta
            .labels
            .iter()
            .map(|(key, value)| format!("{key}={value}"))
            .collect();
        self.field("labels", labels.join("  "));
        // the events of an application come from the Argo CD API instead
        let has_argo_events =
            matches!(object, Object::App(app) if self.inventory.can_ask_about(app));
        let events: Vec<std::sync::Arc<Event>> = self
            .inventory
            .events_about(kind, meta)
            .into_iter()
            .filter(|_| !has_argo_events)
            .cloned()
            .collect();
        if !events.is_empty() {
            self.head(format!("Events · {}", events.len()));
        }
        for event in events.iter().rev().take(50) {
            let fields = (event.count.into(), &*event.reason, &*event.message);
            self.event(event.last, event.warning, fields);
        }
    }

    /// Adds an event with its age and count.
    pub(super) fn event(
        &mut self,
        at: Option<Time>,
        warning: bool,
        (count, reason, message): (i64, &str, &str),
    ) {
        let times = if count > 1 {
            format!(" ×{count}")
        } else {
            String::new()
        };
        let level = if warning { Level::Warning } else { Level::Ok };
        let name = format!("{:>4} {reason}{times}", age(at, self.now));
        self.field_at(&name, message, level);
    }

    pub(super) fn conditions(&mut self, conditions: &[Condition]) {
        if conditions.is_empty() {
            return;
        }
        self.head("Conditions");
        for condition in conditions {
            let level = if condition.is_bad() {
                Level::Warning
            } else {
                Level::Ok
            };
            let text = format!(
                "{:7} {} {}",
                condition.status.as_str(),
                condition.reason,
                condition.message
            );
            self.field_at(&condition.kind, text.trim_end(), level);
        }
    }
}
