//! The action menu for one object or for all marked objects.

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::text::{Line, Span};

use super::{Modal, Wish, argocd_forms, want};
use crate::{
    domain::ObjectRef,
    redbutton::{Refusal, Tier, Verb, plan},
    tui::{
        app::App,
        msg::Effect,
        text::{clean, pad, width},
    },
};

/// The available actions and their target objects.
pub(crate) struct Menu {
    objects: Vec<ObjectRef>,
    /// Sorted by risk, lowest first.
    entries: Vec<Entry>,
    /// Starts as `None` if the menu offers only destructive actions.
    cursor: Option<usize>,
    /// Whether the rollback target is already selected.
    exact: bool,
    /// Digits typed so far for the number in the selected entry.
    digits: String,
}

/// One action in the menu.
struct Entry {
    verb: Verb,
    words: String,
    /// Risk tier, as the confirmation dialog will show it. `None` if the action must be done
    /// elsewhere.
    tier: Option<Tier>,
}

impl Entry {
    fn new(app: &App, objects: &[ObjectRef], verb: Verb, exact: bool) -> Self {
        let guest = match objects {
            [one] => app.inventory.guest(one),
            _ => None,
        };
        let words = match (verb, guest) {
            (Verb::Sync(_), _) => "sync …".into(),
            (Verb::Rollback(_), _) if !exact => "roll back …".into(),
            (Verb::RemoveFinalizers(Some(nth)), _) => {
                let object = objects.first().and_then(|one| app.inventory.object(one));
                let name = object.and_then(|one| one.meta().finalizers.get(nth).cloned());
                name.map_or_else(
                    || verb.words(),
                    |name| format!("remove finalizer {}", clean(&name)),
                )
            }
            (verb, Some(guest)) => verb.words_for(guest, app.now),
            (verb, None) => verb.words(),
        };
        let tier = match plan(&app.inventory, &app.profile, verb, objects, app.now) {
            Ok(plan) => Some(app.rules.applied_to(plan).tier),
            Err(Refusal::Elsewhere(..)) => None,
            Err(_) => Some(app.rules.tier(verb)),
        };
        Self { verb, words, tier }
    }
}

/// Maximum number of digits in a typed number.
const DIGITS: usize = 6;

/// Returns the number in an action: replicas or GiB.
fn number(verb: Verb) -> Option<u32> {
    match verb {
        Verb::Scale(replicas) => u32::try_from(replicas).ok(),
        Verb::Expand(size) => Some(size),
        _ => None,
    }
}

/// Returns the action with its number replaced.
fn renumbered(verb: Verb, number: u32) -> Verb {
    match verb {
        Verb::Scale(_) => Verb::Scale(i32::try_from(number).unwrap_or(i32::MAX)),
        Verb::Expand(_) => Verb::Expand(number.max(1)),
        other => other,
    }
}

impl Menu {
    fn chosen(&self) -> Option<&Entry> {
        self.entries.get(self.cursor?)
    }

    /// Changes the number in the selected entry, if it has one.
    fn renumber(&mut self, app: &App, change: impl FnOnce(u32) -> u32) {
        // a batch only offers actions that mean the same for every object
        let alone = self.objects.len() == 1;
        let chosen = self.cursor.and_then(|at| self.entries.get_mut(at));
        if let Some(entry) = chosen.filter(|_| alone)
            && let Some(now) = number(entry.verb)
        {
            let verb = renumbered(entry.verb, change(now));
            *entry = Entry::new(app, &self.objects, verb, self.exact);
        }
    }

    fn type_in(&mut self, app: &App, digit: char) {
        if self.digits.len() < DIGITS {
            self.digits.push(digit);
        }
        let typed = self.digits.parse().unwrap_or_default();
        self.renumber(app, |_| typed);
    }

    fn go(&mut self, to: usize) {
        self.cursor = Some(to.min(self.entries.len().saturating_sub(1)));
    }

    /// Returns the key hints for the selected entry.
    pub(crate) fn keys(&self) -> Vec<(&'static str, &'static str)> {
        let chosen = self.chosen();
        let enter = chosen.map(|entry| match entry.tier {
            Some(_) => ("enter", "plan it"),
            None => ("enter", "show instructions"),
        });
        let number = chosen.and_then(|entry| number(entry.verb));
        let number = number.filter(|_| self.objects.len() == 1);
        let mut keys: Vec<_> = enter.into_iter().collect();
        keys.push(("↑↓", "choose"));
        keys.extend(number.map(|_| ("← →", "or digits  change the number")));
        keys.push(("esc", "cancel"));
        keys
    }
}

/// Opens the menu for the marked rows or the object under the cursor.
pub(crate) fn open(app: &mut App, objects: Vec<ObjectRef>) {
    let mut verbs: Option<Vec<Verb>> = None;
    for object in &objects {
        let own = app
            .inventory
            .object(object)
            .map(|one| Verb::for_object(&one))
            .or_else(|| app.inventory.guest(object).map(Verb::for_guest))
            .unwrap_or_default();
        verbs = Some(match verbs {
            None => own,
            Some(held) => both(held, &own),
        });
    }
    match verbs {
        Some(verbs) if !verbs.is_empty() => show(app, objects, &verbs, false),
        _ => app.say("no actions are available for this selection"),
    }
}

/// Returns the actions in both lists. A batch applies one action to all objects, so actions whose
/// meaning depends on the object are left out.
fn both(mut held: Vec<Verb>, own: &[Verb]) -> Vec<Verb> {
    held.retain(|verb| {
        let differs = match verb {
            Verb::Scale(replicas) => *replicas != 0,
            Verb::Expand(_) | Verb::Rollback(_) | Verb::RemoveFinalizers(Some(_)) => true,
            _ => false,
        };
        !differs && own.contains(verb)
    });
    held
}

/// Shows the menu as a modal.
fn show(app: &mut App, objects: Vec<ObjectRef>, verbs: &[Verb], exact: bool) {
    let entries = verbs.iter();
    let entries = entries.map(|verb| Entry::new(app, &objects, *verb, exact));
    let mut entries: Vec<Entry> = entries.collect();
    entries.sort_by_key(|entry| (entry.tier.is_none(), entry.tier));
    let first = entries.first().and_then(|entry| entry.tier);
    app.modal = Some(Modal::Menu(Box::new(Menu {
        objects,
        entries,
        cursor: first.filter(|tier| *tier < Tier::Destroy).map(|_| 0),
        exact,
        digits: String::new(),
    })));
}

/// Opens the menu for an application, including a rollback to the past deployment `id`.
pub(crate) fn open_past(app: &mut App, object: ObjectRef, id: i64) {
    let known = app.inventory.object(&object);
    let mut verbs = known.map_or_else(Vec::new, |one| Verb::for_object(&one));
    verbs.retain(|verb| !matches!(verb, Verb::Rollback(_)));
    verbs.push(Verb::Rollback(id));
    show(app, vec![object], &verbs, true);
}

/// Handles a key while the menu is open.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut menu: Box<Menu>) -> Vec<Effect> {
    if let KeyCode::Char(digit @ '0'..='9') = key.code {
        menu.type_in(app, digit);
        app.modal = Some(Modal::Menu(menu));
        return Vec::new();
    }
    menu.digits.clear();
    match key.code {
        KeyCode::Left | KeyCode::Char('-') => menu.renumber(app, |now| now.saturating_sub(1)),
        KeyCode::Right | KeyCode::Char('+') => menu.renumber(app, |now| now.saturating_add(1)),
        KeyCode::Up | KeyCode::Char('k') => menu.go(menu.cursor.unwrap_or(0).saturating_sub(1)),
        KeyCode::Down | KeyCode::Char('j') => menu.go(menu.cursor.map_or(0, |at| at + 1)),
        KeyCode::Home | KeyCode::Char('g') => menu.go(0),
        KeyCode::End | KeyCode::Char('G') => menu.go(usize::MAX),
        KeyCode::Esc | KeyCode::Char('q') => return Vec::new(),
        KeyCode::Enter => match menu.chosen().map(|entry| entry.verb) {
            Some(verb) => return chosen(app, verb, menu.objects, menu.exact),
            None => app.say("nothing is selected: press ↓ to select the first entry"),
        },
        _ => {}
    }
    app.modal = Some(Modal::Menu(menu));
    Vec::new()
}

/// Starts the selected action. Some actions open a form for their options first.
fn chosen(app: &mut App, verb: Verb, mut objects: Vec<ObjectRef>, exact: bool) -> Vec<Effect> {
    match verb {
        Verb::Sync(_) => argocd_forms::sync(app, objects),
        Verb::Rollback(_) if !exact => {
            if let Some(object) = objects.pop() {
                argocd_forms::past(app, object);
            }
        }
        _ => return want(app, Wish::of(verb, objects)),
    }
    Vec::new()
}

/// Returns the title and at most `height` lines of the menu.
pub(crate) fn lines(app: &App, menu: &Menu, height: usize) -> (String, Vec<Line<'static>>) {
    let title = match menu.objects.as_slice() {
        [one] => match app.inventory.guest(one) {
            Some(guest) => format!("{} {}", guest.id, guest.name),
            None => one.short(),
        },
        many => format!("{} objects", many.len()),
    };
    let widths = menu.entries.iter().map(|entry| width(&entry.words));
    let column = widths.max().unwrap_or_default();
    // if all actions are locked, say so before the user selects one
    let seal = app.glass.seal();
    let seal = seal.map(|why| Line::styled(format!(" ⊘ {why}"), app.theme.warning()));
    let height = height.saturating_sub(usize::from(seal.is_some()));
    let skip = menu.cursor.map_or(0, |at| (at + 1).saturating_sub(height));
    let entries = menu.entries.iter().enumerate().skip(skip).take(height);
    let entries = entries.map(|(at, entry)| line(app, entry, menu.cursor == Some(at), column));
    (title, seal.into_iter().chain(entries).collect())
}

fn line(app: &App, entry: &Entry, chosen: bool, column: usize) -> Line<'static> {
    let theme = &app.theme;
    let (mark, style) = if chosen {
        ("▶", theme.selected())
    } else {
        (" ", theme.text())
    };
    let (risk, risk_style) = match entry.tier {
        Some(tier) if tier >= Tier::Destroy => (tier.as_str(), theme.broken()),
        Some(tier) => (tier.as_str(), theme.dim()),
        None => ("not from here", theme.dim()),
    };
    let words = pad(&clean(&entry.words), column, false);
    Line::from(vec![
        Span::styled(format!(" {mark} {words}  "), style),
        Span::styled(risk, risk_style),
    ])
}
