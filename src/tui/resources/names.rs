//! Decides which table a name opens, and completes the names of kinds.

use std::collections::BTreeSet;

use super::aliases;
use crate::{
    domain::{ApiKind, Kind, Text},
    tui::{
        app::{App, Screen, StartMode},
        table::id::TableId,
    },
};

/// The table that a name opens.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Target {
    /// A table of objects in the inventory.
    Own(TableId),
    /// The server's table. The server resolves the name, because it may know more kinds.
    Server,
    /// The objects of a dump that have this kind.
    Stored(Text),
}

/// Returns the table that a name opens, or `None` if a dump has no such kind.
pub(super) fn target(app: &App, name: &str) -> Option<Target> {
    let own = TableId::named(name);
    if app.opening != StartMode::Live {
        return own.map(Target::Own).or_else(|| in_dump(app, name));
    }
    Some(match own {
        None | Some(TableId::Custom(_)) => Target::Server,
        Some(view) if is_taken_by_other_kind(app, view, &name.to_lowercase()) => Target::Server,
        Some(view) => Target::Own(view),
    })
}

/// Returns the name that an alias of k9s stands for, unless the alias names a kind itself. Until
/// discovery is complete only the server can tell, so the alias is left to it.
pub(super) fn expand<'a>(app: &App, name: &'a str) -> &'a str {
    let is_free = || match app.opening {
        // the first discovery does not cover the core group
        StartMode::Live => {
            discovered(app).any(|kind| kind.group.is_empty())
                && discovered_kind(app, name).is_none()
        }
        _ => in_dump(app, name).is_none(),
    };
    match aliases::table(name) {
        Some(table) if is_free() => table,
        _ => name,
    }
}

/// Whether a kind of the cluster or the dump has this name.
pub(crate) fn is_kind(app: &App, name: &str) -> bool {
    discovered_kind(app, name).is_some() || in_dump(app, name).is_some()
}

fn in_dump(app: &App, name: &str) -> Option<Target> {
    let mut kinds = app.inventory.kinds_matching(name).into_iter();
    kinds.find_map(|kind| match Kind::parse(&kind) {
        Some(known) => TableId::named(known.resource().plural).map(Target::Own),
        None => app
            .inventory
            .custom(&kind)
            .map(|_| Target::Stored(kind.clone())),
    })
}

/// Whether a word is only an alias of a table, and the plural or short name of another kind on the
/// server. `volumes` are PVs, except on a cluster that has a kind Volume.
fn is_taken_by_other_kind(app: &App, view: TableId, word: &str) -> bool {
    let is_named =
        |kind: &ApiKind| kind.plural == word || kind.short_names.iter().any(|short| short == word);
    let named: Vec<ApiKind> = discovered(app).filter(is_named).collect();
    let is_shown = |kind: &ApiKind| view.kind().is_some_and(|own| kind.name == own.as_str());
    !TableId::words().any(|main| main == word) && !named.is_empty() && !named.iter().any(is_shown)
}

fn discovered(app: &App) -> impl Iterator<Item = ApiKind> {
    let kinds = app.inventory.discovered_kinds().map(|(kind, _)| kind);
    kinds.filter(|kind| kind.listable)
}

/// Returns the discovered kind that a name probably refers to.
pub(super) fn discovered_kind(app: &App, name: &str) -> Option<ApiKind> {
    ApiKind::resolve(&discovered(app).collect::<Vec<_>>(), name)
}

/// Whether the objects of a kind, named as in the inventory, are read from an API server.
pub(crate) fn is_api_kind(app: &App, name: &str) -> bool {
    // a table can know a new CRD before the inventory does
    let is_open = |screen: &Screen| {
        let Screen::Table(table) = screen else {
            return false;
        };
        let kind = table
            .resource
            .as_ref()
            .and_then(|open| open.table.kind.as_ref());
        kind.is_some_and(|kind| kind.name == name)
    };
    Kind::parse(name).is_some()
        || (app.opening == StartMode::Live
            && (app.inventory.api_kind(name).is_some() || app.stack.iter().any(is_open)))
}

/// Returns the names of kinds that start with `typed`, sorted: plurals, or else short names. A
/// plural has its group if a dot was typed, or if it would otherwise open something else.
pub(crate) fn completions(app: &App, typed: &str) -> Vec<String> {
    let mut kinds: Vec<ApiKind> = discovered(app).collect();
    if app.opening != StartMode::Live {
        kinds = app.inventory.stored_kinds().collect();
    }
    let typed_name = typed.split('.').next().unwrap_or_default();
    let is_ambiguous = |kind: &ApiKind| {
        let own = TableId::named(&kind.plural);
        let is_other = |other: &ApiKind| other.plural == kind.plural && other.group != kind.group;
        own.is_some_and(|view| view.kind().is_none_or(|own| kind.name != own.as_str()))
            || kinds.iter().any(is_other)
    };
    let plurals = kinds
        .iter()
        .filter(|kind| kind.plural.starts_with(typed_name));
    let plurals = plurals.map(|kind| match typed.contains('.') {
        true if kind.group.is_empty() => format!("{}.{}", kind.plural, kind.version),
        false if !is_ambiguous(kind) => kind.plural.clone(),
        _ => kind.plural_group(),
    });
    let mut found: BTreeSet<String> = plurals.filter(|name| name.starts_with(typed)).collect();
    if found.is_empty() {
        let short = kinds.iter().flat_map(|kind| &kind.short_names);
        found.extend(short.filter(|name| name.starts_with(typed)).cloned());
    }
    found.into_iter().collect()
}
