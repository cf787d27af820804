//! The detail screen of one object: the description of its kind, its neighbours, the fields of its
//! manifest, its metadata and its events.

pub(super) mod builder;
pub(super) mod line;
mod manifest;
mod neighbours;
pub(super) mod view;

use std::{cell::RefCell, collections::BTreeSet, sync::Arc};

use serde_json::Value;

use crate::{
    domain::{ApiKind, Custom, Lookup, Object, ObjectRef, group_of},
    insight::{Level, alerts::LinkedAlert, policy::Finding},
    inventory::Inventory,
    mask::masked_content,
    text::clean,
    tui::{
        app::{App, Screen},
        incidents::history::entry::HistoryEntry,
        kinds::{argocd::details::Details, shows_manifest, stored_fields},
        resources::state::Remote,
        table::data::TableData,
    },
};
use builder::Lines;
use line::{DetailLine, Toggled};

/// Returns the lines of the current screen, if it is a detail screen.
pub(super) fn shown_lines(app: &App) -> Vec<DetailLine> {
    match app.stack.last() {
        Some(Screen::Detail(detail)) => detail.lines(&app.source()),
        _ => Vec::new(),
    }
}

/// The screen of one object.
pub(super) struct Detail {
    pub object: ObjectRef,
    /// The policy finding to show instead of the whole object.
    pub finding: Option<Arc<Finding>>,
    /// The alert to show instead of the whole object.
    pub alert: Option<Arc<LinkedAlert>>,
    /// The row of the history whose story is shown instead of the whole object.
    pub story: Option<Arc<HistoryEntry>>,
    pub cursor: usize,
    pub offset: usize,
    /// Details from the Argo CD API, for an application.
    pub details: Details,
    /// What is known of the object beyond the inventory.
    pub remote: Remote,
    /// Branches that the user folded or unfolded.
    pub toggled: Toggled,
    /// Whether there is room for two manifests side by side.
    pub wide: bool,
    /// The last version of a custom object with its masked fields. Masking is too slow for every frame.
    masked: RefCell<Option<(Arc<Custom>, Arc<Value>)>>,
}

impl Detail {
    pub(super) fn new(object: ObjectRef) -> Self {
        Self {
            object,
            finding: None,
            alert: None,
            story: None,
            cursor: 0,
            offset: 0,
            details: Details::default(),
            remote: Remote::default(),
            toggled: BTreeSet::new(),
            wide: false,
            masked: RefCell::default(),
        }
    }

    /// Returns the title of the screen.
    pub(super) fn title(&self) -> String {
        match (&self.finding, &self.alert) {
            (Some(finding), _) => finding.object.short(),
            (None, Some(linked)) => format!("alert {}", clean(linked.alert.name())),
            (None, None) => match self.story.as_ref().map(|entry| entry.object()) {
                Some(Some(object)) => format!("story · {}", object.short()),
                Some(None) => "story".into(),
                None => self.object.to_string(),
            },
        }
    }

    /// Whether it shows the object itself, and not something about it.
    pub(super) const fn shows_object(&self) -> bool {
        self.finding.is_none() && self.alert.is_none() && self.story.is_none()
    }

    /// Folds or unfolds the branch at the cursor, or the branch that contains it.
    pub(super) fn fold(&mut self, lines: &[DetailLine]) {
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

    /// Moves the cursor to the next or the previous link, and from the last one to the first.
    pub(super) fn go_to_link(&mut self, lines: &[DetailLine], forwards: bool) {
        let cursor = self.cursor;
        let links = || (0..lines.len()).filter(|at| lines[*at].link().is_some());
        let next = if forwards {
            links().find(|at| *at > cursor).or_else(|| links().next())
        } else {
            links()
                .rfind(|at| *at < cursor)
                .or_else(|| links().next_back())
        };
        self.cursor = next.unwrap_or(cursor);
    }

    /// Builds the lines from the current inventory.
    pub(super) fn lines(&self, source: &TableData<'_>) -> Vec<DetailLine> {
        let mut lines = Lines::new(source);
        if let Some(entry) = &self.story {
            lines.story(entry);
            return lines.out;
        }
        match (&self.finding, &self.alert) {
            (Some(finding), _) => lines.finding(finding),
            (None, Some(alert)) => lines.alert(alert),
            (None, None) if lines.describe_external(&self.object) => {}
            (None, None) => self.add_object(&mut lines),
        }
        lines.out
    }

    fn add_object(&self, lines: &mut Lines<'_>) {
        let inventory = lines.inventory;
        let known = inventory.object(&self.object);
        let is_remote = known.as_ref().is_none_or(shows_manifest);
        if is_remote && let Some(Err(reason)) = &self.remote.fetched {
            lines.note(format!("? Not read: {reason}"), Level::Warning);
        }
        let Some(object) = known.or_else(|| self.remote.object()) else {
            self.explain_absence(lines);
            // what refers to a missing object is still worth a visit
            return lines.neighbours(&self.object, None);
        };
        if let Object::App(app) = &object {
            lines.app(app, &self.details, &self.toggled, self.wide);
        }
        if let Object::Custom(_) | Object::ConfigMap(_) | Object::Secret(_) = &object
            && let Some((row, columns)) = &self.remote.row
        {
            lines.server_row(row, columns);
        }
        lines.describe(&object);
        lines.neighbours(&self.object, Some(&object));
        if shows_manifest(&object) {
            lines.manifest(&self.fields(inventory, &object));
        }
        lines.metadata_and_events(&object);
    }

    fn explain_absence(&self, lines: &mut Lines<'_>) {
        match (&self.remote.fetched, lines.inventory.exists(&self.object)) {
            (Some(Err(_)), _) => {}
            (Some(Ok(_)), _) | (None, Lookup::Absent) => lines.not_found(),
            (None, _) if self.remote.requested.is_some() => lines.note("◌ Reading.", Level::Ok),
            (None, Lookup::NotRead(reason)) if lines.inventory.is_dump() => {
                lines.note(format!("? Not read: {reason}"), Level::Warning);
            }
            (None, _) => lines.note("? Not read.", Level::Ok),
        }
    }

    /// Returns the masked fields of the object's manifest, as far as they are known.
    fn fields(&self, inventory: &Inventory, object: &Object) -> Arc<Value> {
        let custom = match (&self.remote.fetched, object) {
            (Some(Ok(Some((_, fields)))), _) => return fields.clone(),
            (_, Object::Custom(custom)) => custom,
            _ => return Arc::new(stored_fields(inventory, object)),
        };
        let mut masked = self.masked.borrow_mut();
        masked.take_if(|(version, _)| !Arc::ptr_eq(version, custom));
        let (_, fields) = masked.get_or_insert_with(|| {
            let kind = ApiKind::guessed(&custom.kind, group_of(&custom.api_version));
            let fields = masked_content(&kind, custom.body.clone());
            (custom.clone(), Arc::new(fields))
        });
        fields.clone()
    }
}
