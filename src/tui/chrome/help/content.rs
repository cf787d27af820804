//! Fills the topics of the help with the keys in force.

use std::collections::BTreeSet;

use super::topics::{self, RELATED, Rows, Topic};
use crate::{
    domain::ObjectRef,
    tui::{
        app::{App, Screen},
        chrome::hints::{key_label, needs_object, works},
        keymap::{
            action::{Act, KeyScope},
            defaults::Binding,
            habits::key_here,
        },
        navigation::key_scope,
        selection::current,
        table::{filter::contains, id::TableId},
    },
};

/// A topic with its entries.
pub(super) struct Group {
    pub title: &'static str,
    pub entries: Vec<Entry>,
}

pub(super) struct Entry {
    pub keys: String,
    pub description: String,
    acts: Vec<Act>,
}

/// Returns the groups of the current screen, with the keys that apply to the selection.
pub(super) fn of_screen(app: &App) -> Vec<Group> {
    let object = current(app);
    let mut listed = BTreeSet::new();
    groups(app, topics::of_screen(app.stack.last()), |topic, entry| {
        let is_own = matches!(topic.rows, Rows::Described(_));
        entry.acts.first().is_none_or(|act| {
            key_here(app, *act).is_some()
                && (is_own || applies(app, *act, object.as_ref()))
                && listed.insert(*act)
        })
    })
}

/// Returns the entries of all screens that match every word. A single character is a key.
pub(super) fn matching(app: &App, search: &str) -> Vec<Group> {
    let search = search.trim();
    let lowercase = search.to_lowercase();
    groups(app, topics::ALL, |topic, entry| {
        let mut texts: Vec<&str> = entry.keys.split(' ').collect();
        texts.extend(entry.acts.iter().flat_map(|act| app.keys.keys(*act)));
        if search.chars().count() == 1 {
            return texts.contains(&search);
        }
        texts.extend([topic.title, entry.description.as_str()]);
        let bindings = entry.acts.iter().filter_map(|act| Binding::of(*act));
        for binding in bindings {
            texts.push(binding.name);
        }
        let mut words = lowercase.split_whitespace();
        words.all(|word| texts.iter().any(|text| contains(text, word)))
    })
}

/// Whether an action can have an effect on this screen and its selected object.
fn applies(app: &App, act: Act, object: Option<&ObjectRef>) -> bool {
    match (act, app.stack.last()) {
        (_, Some(Screen::Text(_) | Screen::Fix(_))) => Binding::of(act)
            .is_some_and(|binding| [key_scope(app), KeyScope::Everywhere].contains(&binding.place)),
        (Act::Side, Some(Screen::Table(table))) => table.has_room,
        (Act::Columns, Some(Screen::Table(table))) => table.view.has_labels(),
        (Act::Overview | Act::Back, None) => false,
        (Act::Halt, _) => app.tray.running_count() > 0,
        (Act::Note, _) => app.has_progress_log,
        _ => object.map_or(!needs_object(act), |object| works(app, act, object)),
    }
}

fn groups(app: &App, topics: &[Topic], mut keep: impl FnMut(&Topic, &Entry) -> bool) -> Vec<Group> {
    let groups = topics.iter().filter_map(|topic| {
        let mut entries = entries(app, &topic.rows);
        entries.retain(|entry| keep(topic, entry));
        let title = topic.title;
        (!entries.is_empty()).then_some(Group { title, entries })
    });
    groups.collect()
}

fn entries(app: &App, rows: &Rows) -> Vec<Entry> {
    match rows {
        Rows::Actions(acts) => acts
            .iter()
            .filter_map(|act| Entry::with_related(app, *act))
            .collect(),
        Rows::Described(rows) => rows
            .iter()
            .map(|(act, text)| Entry::of(app, &[*act], text))
            .collect(),
        Rows::Legend(rows) => rows
            .iter()
            .map(|(sign, text)| Entry::plain(sign, text))
            .collect(),
        Rows::Tables => {
            let words: Vec<&str> = TableId::words().collect();
            vec![Entry::plain(":", &words.join(" "))]
        }
        Rows::UserCommands => {
            let commands = app.keys.commands().iter();
            commands
                .map(|command| Entry::plain(&command.key, &command.label()))
                .collect()
        }
    }
}

/// Returns the key of an action here, or else elsewhere, or else that of an action which leads to it.
fn key_for(app: &App, act: Act) -> Option<&str> {
    let elsewhere = app.keys.keys(act).next().or(app.keys.shared_key(act));
    key_here(app, act).or(elsewhere).or_else(|| match act {
        Act::Scale => key_here(app, Act::Change),
        Act::Describe => key_here(app, Act::Open),
        _ => None,
    })
}

impl Entry {
    fn plain(keys: &str, description: &str) -> Self {
        Self {
            keys: keys.into(),
            description: description.into(),
            acts: Vec::new(),
        }
    }

    fn of(app: &App, acts: &[Act], description: &str) -> Self {
        let keys = acts
            .iter()
            .map(|act| key_for(app, *act).map_or("(none)", key_label));
        let keys = keys.collect::<Vec<_>>().join(" ");
        Self {
            keys: keys.replace("1 2 3 4 5 6", "1-6"),
            description: description.into(),
            acts: acts.to_vec(),
        }
    }

    fn with_related(app: &App, act: Act) -> Option<Self> {
        Some(match RELATED.iter().find(|(acts, _)| acts.contains(&act)) {
            Some((acts, description)) => Self::of(app, acts, description),
            None => Self::of(app, &[act], Binding::of(act)?.description),
        })
    }
}
