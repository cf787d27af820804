//! The action menu for one object or for all marked objects.

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::text::{Line, Span};

use super::{
    argocd_forms, operation, rollback,
    start::request_action,
    state::{ActionRequest, Menu, MenuAction, MenuEntry, Modal},
};
use crate::{
    domain::{CompactSort, ObjectRef, Snapshot},
    gate::{
        Refusal, Tier,
        operation::{
            AppOperation, ObjectOperation, Operation, StorageOperation, WorkloadOperation,
            silence::SilenceDraft,
        },
        plan_operation,
    },
    inventory::{Inventory, Supplement},
    text::{clean, fit, pad, width},
    tui::{alerts::keys::silence_for, app::App, interactive::playbook},
};

impl MenuEntry {
    fn new(
        app: &App,
        inventory: &Inventory,
        objects: &[ObjectRef],
        action: Operation,
        exact: bool,
    ) -> Self {
        let guest = match objects {
            [object] => app.inventory.guest(object),
            _ => None,
        };
        let label = match (action, guest) {
            (Operation::App(AppOperation::Sync(_)), _) => "sync …".into(),
            (Operation::App(AppOperation::Rollback(_)), _) if !exact => "roll back …".into(),
            (Operation::Object(ObjectOperation::RemoveFinalizers(Some(nth))), _) => {
                let object = objects.first().and_then(|target| inventory.object(target));
                let name = object.and_then(|object| object.meta().finalizers.get(nth).cloned());
                name.map_or_else(
                    || action.label(),
                    |name| format!("remove finalizer {}", clean(&name)),
                )
            }
            (action, Some(guest)) => action.label_for(guest, app.now),
            (action, None) => action.label_on(objects.iter()),
        };
        let tier = match plan_operation(inventory, &app.profile, action, objects, app.now) {
            Ok(plan) => Some(plan.with_rules(&app.rules).tier),
            Err(Refusal::Elsewhere(..)) => None,
            Err(_) => Some(action.tier(&app.rules)),
        };
        Self {
            action: MenuAction::Operation(action),
            label,
            tier,
            snapshot: None,
        }
    }

    /// Turns the entry for a guest's snapshot into one for each snapshot that has its time.
    fn by_snapshot(self, app: &App, objects: &[ObjectRef]) -> Vec<Self> {
        let guest = match objects {
            [object] => app.inventory.guest(object),
            _ => None,
        };
        let Some((Operation::Guest(operation), guest)) = self.operation().zip(guest) else {
            return vec![self];
        };
        let snapshots = operation.snapshots_of(guest);
        if snapshots.is_empty() {
            return vec![self];
        }
        let entry = |snapshot: &Snapshot| Self {
            action: self.action,
            label: operation.label_for_snapshot(snapshot, app.now),
            tier: self.tier,
            snapshot: Some(snapshot.name.clone()),
        };
        snapshots.into_iter().map(entry).collect()
    }

    fn guided(app: &App, operation: Operation) -> Self {
        Self {
            action: MenuAction::Operation(operation),
            label: operation.label(),
            tier: Some(operation.tier(&app.rules)),
            snapshot: None,
        }
    }

    fn silence(app: &App, draft: &SilenceDraft) -> Self {
        Self {
            action: MenuAction::Silence,
            label: format!(
                "silence alert {} …",
                fit(&draft.subject.key.name, MAX_ALERT_NAME)
            ),
            tier: Some(Operation::SILENCE.tier(&app.rules)),
            snapshot: None,
        }
    }

    fn playbook() -> Self {
        Self {
            action: MenuAction::Playbook,
            label: "run its playbook, first as a check".into(),
            tier: Some(Tier::Disrupt),
            snapshot: None,
        }
    }

    const fn operation(&self) -> Option<Operation> {
        match self.action {
            MenuAction::Operation(action) => Some(action),
            MenuAction::Silence | MenuAction::Playbook => None,
        }
    }
}

/// Maximum number of digits in a typed number.
const DIGITS: usize = 6;
/// Maximum width of an alert's name in an entry.
const MAX_ALERT_NAME: usize = 44;

/// Returns the number in an action: replicas or GiB.
fn number(action: Operation) -> Option<u32> {
    match action {
        Operation::Workload(WorkloadOperation::Scale(replicas)) => u32::try_from(replicas).ok(),
        Operation::Storage(StorageOperation::ExpandPvc(size)) => Some(size),
        _ => None,
    }
}

/// Returns the action with its number replaced.
fn renumbered(action: Operation, number: u32) -> Operation {
    match action {
        Operation::Workload(WorkloadOperation::Scale(_)) => Operation::Workload(
            WorkloadOperation::Scale(i32::try_from(number).unwrap_or(i32::MAX)),
        ),
        Operation::Storage(StorageOperation::ExpandPvc(_)) => {
            Operation::Storage(StorageOperation::ExpandPvc(number.max(1)))
        }
        other => other,
    }
}

impl Menu {
    fn chosen(&self) -> Option<&MenuEntry> {
        self.entries.get(self.cursor?)
    }

    /// Changes the number in the selected entry, if it has one.
    fn renumber(&mut self, app: &mut App, change: impl FnOnce(u32) -> u32) {
        // a batch only offers actions that mean the same for every object
        let alone = self.objects.len() == 1;
        let chosen = self.cursor.and_then(|at| self.entries.get_mut(at));
        if alone
            && let Some(entry) = chosen
            && let Some(operation) = entry.operation()
            && let Some(current) = number(operation)
        {
            let action = renumbered(operation, change(current));
            *entry = MenuEntry::new(app, &app.inventory, &self.objects, action, self.exact);
        } else {
            super::ignore_key(app);
        }
    }

    fn type_in(&mut self, app: &mut App, digit: char) {
        if self.digits.len() < DIGITS {
            self.digits.push(digit);
        }
        let typed = self.digits.parse().unwrap_or_default();
        self.renumber(app, |_| typed);
    }

    fn select(&mut self, to: usize) {
        self.cursor = Some(to.min(self.entries.len().saturating_sub(1)));
    }

    /// Returns the key hints for the selected entry.
    pub(crate) fn keys(&self) -> Vec<(&'static str, &'static str)> {
        let chosen = self.chosen();
        let enter = chosen.map(|entry| match entry.tier {
            Some(_) => ("enter", "review"),
            None => ("enter", "show instructions"),
        });
        let number = chosen.and_then(MenuEntry::operation).and_then(number);
        let mut keys: Vec<_> = enter.into_iter().collect();
        keys.push(("↑↓", "choose"));
        if number.is_some() && self.objects.len() == 1 {
            keys.push(("← →", "or digits  change the number"));
        }
        keys.push(("esc", "cancel"));
        keys
    }
}

/// Opens the menu for the marked rows or the object under the cursor.
pub(crate) fn open(app: &mut App, objects: Vec<ObjectRef>, supplement: Supplement) {
    let inventory = app.inventory.with_supplement(&supplement);
    let mut offered: Option<Vec<Operation>> = None;
    for object in &objects {
        let supported = inventory
            .object(object)
            .map(|found| Operation::with_deletion(&inventory, &found))
            .or_else(|| app.inventory.guest(object).map(Operation::for_guest))
            .unwrap_or_default();
        offered = Some(match offered {
            None => supported,
            Some(common) => common_actions(common, &supported),
        });
    }
    let has_guided = Operation::guided(&app.inventory, &objects).next().is_some()
        || silence_for(app, &objects).is_some();
    match offered {
        Some(offered) if !offered.is_empty() || has_guided => {
            show(app, objects, supplement, &offered, false)
        }
        _ => app.notify("no actions are available for this selection"),
    }
}

/// Opens the menu with only the entries that scale.
pub(crate) fn open_scale(app: &mut App, objects: Vec<ObjectRef>) {
    open(app, objects, Supplement::default());
    let Some(Modal::Menu(mut menu)) = app.modal.take() else {
        return;
    };
    menu.entries.retain(|entry| {
        matches!(
            entry.operation(),
            Some(Operation::Workload(WorkloadOperation::Scale(_)))
        )
    });
    let Some(first) = menu.entries.first() else {
        return app.notify("this selection cannot be scaled");
    };
    menu.cursor = first.tier.filter(|tier| *tier < Tier::Destroy).map(|_| 0);
    app.modal = Some(Modal::Menu(menu));
}

/// Returns the actions in both lists. A batch applies one action to all objects, so actions whose
/// meaning depends on the object are left out.
fn common_actions(mut common: Vec<Operation>, supported: &[Operation]) -> Vec<Operation> {
    common.retain(|action| {
        let differs = match action {
            Operation::Workload(WorkloadOperation::Scale(replicas)) => *replicas != 0,
            Operation::Storage(StorageOperation::ExpandPvc(_))
            | Operation::App(AppOperation::Rollback(_))
            | Operation::Object(ObjectOperation::RemoveFinalizers(Some(_))) => true,
            _ => false,
        };
        !differs && supported.contains(action)
    });
    common
}

/// Shows the menu as a modal.
fn show(
    app: &mut App,
    objects: Vec<ObjectRef>,
    supplement: Supplement,
    offered: &[Operation],
    exact: bool,
) {
    let inventory = app.inventory.with_supplement(&supplement);
    let entries = offered.iter();
    let entries = entries.map(|action| MenuEntry::new(app, &inventory, &objects, *action, exact));
    let entries = entries.flat_map(|entry| entry.by_snapshot(app, &objects));
    let mut entries: Vec<MenuEntry> = entries.collect();
    let deletes = |entry: &MenuEntry| {
        entry
            .operation()
            .is_some_and(Operation::is_generic_deletion)
    };
    entries.compact_sort_by_key(|entry| (entry.tier.is_none(), deletes(entry), entry.tier));
    // these come last, so that the keys that lead to another action stay the same
    entries.extend(
        Operation::guided(&app.inventory, &objects)
            .map(|operation| MenuEntry::guided(app, operation)),
    );
    entries.extend(playbook::applies(&objects).then(MenuEntry::playbook));
    let silence = silence_for(app, &objects);
    entries.splice(
        0..0,
        silence.iter().map(|draft| MenuEntry::silence(app, draft)),
    );
    let keeps_target =
        |entry: &&MenuEntry| !entry.operation().is_some_and(Operation::deletes_target);
    let first = entries
        .first()
        .filter(keeps_target)
        .and_then(|entry| entry.tier);
    app.modal = Some(Modal::Menu(Box::new(Menu {
        objects,
        supplement,
        entries,
        cursor: first.filter(|tier| *tier < Tier::Destroy).map(|_| 0),
        exact,
        digits: String::new(),
        silence,
    })));
}

/// Opens the menu for an application, including a rollback to the past deployment `id`.
pub(crate) fn open_with_rollback(app: &mut App, object: ObjectRef, id: i64) {
    let found = app.inventory.object(&object);
    let mut offered = found.map_or_else(Vec::new, |application| {
        Operation::offered(&application, None)
    });
    offered.retain(|action| !matches!(action, Operation::App(AppOperation::Rollback(_))));
    offered.push(Operation::App(AppOperation::Rollback(id)));
    show(app, vec![object], Supplement::default(), &offered, true);
}

/// Handles a key while the menu is open.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut menu: Box<Menu>) {
    if let KeyCode::Char(digit @ '0'..='9') = key.code {
        menu.type_in(app, digit);
        app.modal = Some(Modal::Menu(menu));
        return;
    }
    menu.digits.clear();
    match key.code {
        KeyCode::Left | KeyCode::Char('-') => {
            menu.renumber(app, |current| current.saturating_sub(1))
        }
        KeyCode::Right | KeyCode::Char('+') => {
            menu.renumber(app, |current| current.saturating_add(1))
        }
        KeyCode::Up | KeyCode::Char('k') => menu.select(menu.cursor.unwrap_or(0).saturating_sub(1)),
        KeyCode::Down | KeyCode::Char('j') => menu.select(menu.cursor.map_or(0, |at| at + 1)),
        KeyCode::Home | KeyCode::Char('g') => menu.select(0),
        KeyCode::End | KeyCode::Char('G') => menu.select(usize::MAX),
        KeyCode::Esc | KeyCode::Char('q') => return,
        KeyCode::Enter => match menu.chosen().map(|entry| entry.action) {
            Some(MenuAction::Operation(action)) => return start_action(app, action, *menu),
            Some(MenuAction::Silence) => {
                if let Some(draft) = menu.silence.take() {
                    operation::silence::open(app, draft);
                }
                return;
            }
            Some(MenuAction::Playbook) => {
                if let Some(guest) = menu.objects.pop() {
                    playbook::begin(app, guest);
                }
                return;
            }
            None => app.notify("nothing is selected: press ↓ to select the first entry"),
        },
        _ => super::ignore_key(app),
    }
    app.modal = Some(Modal::Menu(menu));
}

/// Starts the selected action. Some actions open a form for their options first.
fn start_action(app: &mut App, action: Operation, menu: Menu) {
    let snapshot = menu.chosen().and_then(|entry| entry.snapshot.clone());
    let Menu {
        mut objects,
        supplement,
        exact,
        ..
    } = menu;
    match action {
        Operation::Guided(_) => operation::begin(app, action, &objects),
        Operation::App(AppOperation::Sync(_)) => argocd_forms::open_sync(app, objects, false),
        Operation::App(AppOperation::Rollback(_)) if !exact => {
            if let Some(object) = objects.pop() {
                rollback::open(app, object);
            }
        }
        _ => {
            let request = ActionRequest {
                snapshot,
                supplement,
                ..ActionRequest::new(action, objects)
            };
            request_action(app, request);
        }
    }
}

/// Returns the title and at most `height` lines of the menu.
pub(crate) fn lines(app: &App, menu: &Menu, height: usize) -> (String, Vec<Line<'static>>) {
    let title = match menu.objects.as_slice() {
        [object] => match app.inventory.guest(object) {
            Some(guest) => format!("{} {}", guest.id, guest.name),
            None => object.short(),
        },
        many => format!("{} objects", many.len()),
    };
    let widths = menu.entries.iter().map(|entry| width(&entry.label));
    let column = widths.max().unwrap_or_default();
    // if all actions are locked, say so before the user selects one
    let seal = app.glass.seal();
    let seal = seal.map(|reason| Line::styled(format!(" ⊘ {reason}"), app.theme.warning()));
    let height = height.saturating_sub(usize::from(seal.is_some()));
    let skip = menu.cursor.map_or(0, |at| (at + 1).saturating_sub(height));
    let entries = menu.entries.iter().enumerate().skip(skip).take(height);
    let entries = entries.map(|(at, entry)| line(app, entry, menu.cursor == Some(at), column));
    (title, seal.into_iter().chain(entries).collect())
}

fn line(app: &App, entry: &MenuEntry, chosen: bool, column: usize) -> Line<'static> {
    let theme = &app.theme;
    let (mark, style) = if chosen {
        ("▶", theme.selected())
    } else {
        (" ", theme.text())
    };
    let (risk, risk_style) = match entry.tier {
        Some(tier) if tier >= Tier::Destroy => ("✖", theme.broken()),
        Some(Tier::Disrupt) => ("▲", theme.warning()),
        Some(_) => ("", theme.dim()),
        None => ("not from here", theme.dim()),
    };
    let label = pad(&app.localize(&clean(&entry.label)), column, false);
    Line::from(vec![
        Span::styled(format!(" {mark} {label}  "), style),
        Span::styled(risk, risk_style),
    ])
}
