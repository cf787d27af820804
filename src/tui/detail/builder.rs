//! Builds the lines of a detail screen. The sections that every kind has are here; `kinds`
//! adds those of one kind.

use super::line::DetailLine;
use crate::{
    domain::{Condition, Event, Object, ObjectRef, Profile, Time},
    insight::capacity::Level,
    inventory::Inventory,
    text::age,
    tui::{
        kinds::state_at,
        table::{data::TableData, spec::TableSpec},
    },
};

/// Builder for the lines of a detail screen.
pub(crate) struct Lines<'a> {
    pub(crate) out: Vec<DetailLine>,
    pub(crate) inventory: &'a Inventory,
    pub(crate) profile: &'a Profile,
    pub(crate) now: Time,
    pub(crate) source: TableData<'a>,
}

impl<'a> Lines<'a> {
    pub(crate) const fn new(source: &TableData<'a>) -> Self {
        Self {
            out: Vec::new(),
            inventory: source.inventory,
            profile: source.profile,
            now: source.now,
            source: *source,
        }
    }
}

impl Lines<'_> {
    pub(crate) fn head(&mut self, text: impl Into<String>) {
        self.out.push(DetailLine::Head(text.into()));
    }

    pub(crate) fn field(&mut self, name: &str, value: impl Into<String>) {
        self.field_at(name, value, Level::Ok);
    }

    pub(crate) fn field_at(&mut self, name: &str, value: impl Into<String>, level: Level) {
        let value = value.into();
        if !value.is_empty() {
            self.out.push(DetailLine::Field(name.into(), value, level));
        }
    }

    pub(crate) fn note(&mut self, text: impl Into<String>, level: Level) {
        let text = text.into();
        if !text.is_empty() {
            self.out.push(DetailLine::Note(text, level));
        }
    }

    pub(crate) fn link(&mut self, role: &str, kind: &str, namespace: &str, name: &str) {
        if name.is_empty() {
            return;
        }
        let object = ObjectRef::new(kind, namespace, name);
        let known = state_at(self.inventory, &object);
        let (state, level) = known.unwrap_or_else(|| ("unknown".into(), Level::Warning));
        self.out
            .push(DetailLine::Link(role.into(), object, state, level));
    }

    pub(crate) fn not_found(&mut self) {
        self.note("Not found. It may have been deleted.", Level::Warning);
    }

    /// Adds the cells of the columns that are marked for the details, unless they have no value.
    pub(crate) fn columns<T>(&mut self, spec: &TableSpec<T>, object: &T) {
        let source = self.source;
        for field in spec.fields {
            let Some(label) = field.label else { continue };
            let cell = (field.cell)(&source, object);
            if cell.text != "-" {
                self.field_at(label, cell.text, cell.level.unwrap_or_default());
            }
        }
    }

    pub(super) fn metadata_and_events(&mut self, object: &Object) {
        let kind = object.kind();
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
        let events: Vec<std::sync::Arc<Event>> = if has_argo_events {
            Vec::new()
        } else {
            self.inventory
                .events_about(kind, meta)
                .into_iter()
                .cloned()
                .collect()
        };
        if !events.is_empty() {
            self.head(format!("Events · {}", events.len()));
        }
        for event in events.iter().rev().take(50) {
            let fields = (event.count.into(), &*event.reason, &*event.message);
            self.event(event.last, event.warning, fields);
        }
    }

    /// Adds an event with its age and count.
    pub(crate) fn event(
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

    pub(crate) fn conditions(&mut self, conditions: &[Condition]) {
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
