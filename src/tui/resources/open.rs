//! Opens a table from the command bar.

use super::{
    arguments::{ArgumentError, Arguments},
    names::{Target, discovered_kind, target},
    state::Resource,
};
use crate::{
    domain::{ApiKind, Freshness, Kind, group_of},
    inventory::ServerTable,
    tui::{
        app::{App, Screen},
        chrome::picker::namespace_names,
        msg::Effect,
        navigation::open_view,
        table::{id::TableId, state::TableScreen, update::set_namespace},
    },
};

/// Whether a line opens a table, although its first word may also name a program: `ip -n olm` lists
/// InstallPlans, and `ip addr` runs a command.
pub(crate) fn is_table_line(app: &App, name: &str, rest: &str) -> bool {
    let has_only_flags = Arguments::parse(rest).is_ok_and(|parsed| parsed.words.is_empty());
    TableId::named(name).is_some() || (has_only_flags && discovered_kind(app, name).is_some())
}

/// Opens the table with this name. `rest` holds flags, a namespace or a filter.
pub(crate) fn open(app: &mut App, name: &str, rest: &str) -> Vec<Effect> {
    let Some(target) = target(app, name) else {
        app.notify(format!(
            "`{name}` is not in the dump, and is no table or command; press ? for help"
        ));
        return Vec::new();
    };
    let is_timeline = target == Target::Own(TableId::Timeline);
    match Arguments::parse(rest).and_then(|arguments| open_target(app, name, target, arguments)) {
        Ok(()) if is_timeline => return vec![Effect::ReadDeeds],
        Ok(()) => {}
        Err(err) => app.notify(err.to_string()),
    }
    Vec::new()
}

fn open_target(
    app: &mut App,
    name: &str,
    target: Target,
    mut arguments: Arguments,
) -> Result<(), ArgumentError> {
    let has_labels = !matches!(target, Target::Own(view) if view.kind().is_none());
    if arguments.selector.is_some() && !has_labels {
        return Err(ArgumentError::NoLabels(name.into()));
    }
    if is_namespaced(app, name, &target) {
        let namespace = namespace(app, &mut arguments)?;
        if namespace != app.namespace {
            set_namespace(app, namespace);
        }
    }
    match target {
        Target::Own(view) => match view.kind().filter(|kind| is_unwatched_here(app, *kind)) {
            Some(kind) => push(app, TableId::Server, &kind.plural_group(), None),
            None => open_view(app, view),
        },
        Target::Server => push(app, TableId::Server, name, None),
        Target::Stored(kind) => {
            let described = stored_kind(app, &kind);
            push(app, TableId::Stored, &kind, described);
        }
    }
    if let Some(Screen::Table(table)) = app.stack.last_mut() {
        table.selector = arguments.selector;
        table.set_filter(&arguments.words.join(" "));
    }
    Ok(())
}

fn push(app: &mut App, view: TableId, name: &str, kind: Option<ApiKind>) {
    let mut table = TableScreen::new(view);
    table.resource = Some(Resource {
        name: name.into(),
        table: ServerTable {
            kind,
            ..ServerTable::default()
        },
        ..Resource::default()
    });
    app.stack.push(Screen::Table(Box::new(table)));
}

/// Describes a kind of a dump by one of its objects.
fn stored_kind(app: &App, name: &str) -> Option<ApiKind> {
    let object = app.inventory.custom(name)?.iter().next()?;
    Some(ApiKind {
        namespaced: !object.meta.key.namespace.is_empty(),
        ..ApiKind::guessed(name, group_of(&object.api_version))
    })
}

fn is_namespaced(app: &App, name: &str, target: &Target) -> bool {
    match target {
        Target::Own(view) => view.is_namespaced(),
        Target::Server => discovered_kind(app, name).is_none_or(|kind| kind.namespaced),
        Target::Stored(kind) => stored_kind(app, kind).is_none_or(|kind| kind.namespaced),
    }
}

/// Whether the inventory lacks a kind in the selected namespace for want of permission elsewhere.
/// The user may still be allowed to list it there.
fn is_unwatched_here(app: &App, kind: Kind) -> bool {
    let selected = app.namespace.as_deref();
    let Some(selected) = selected.filter(|_| kind.resource().namespaced) else {
        return false;
    };
    // applications may come from the Argo CD API
    match app.inventory.freshness(kind) {
        _ if kind == Kind::App && !app.inventory.apps.is_empty() => false,
        Freshness::Forbidden(_) => true,
        Freshness::Partial(watched, _) => !watched.iter().any(|name| **name == *selected),
        _ => false,
    }
}

/// Returns the namespace to show. A first word that names a namespace is taken out of the filter.
fn namespace(app: &App, arguments: &mut Arguments) -> Result<Option<String>, ArgumentError> {
    let known = namespace_names(app);
    let are_all_known = app.inventory.freshness(Kind::Namespace).is_complete();
    match arguments.namespace.take() {
        _ if arguments.all_namespaces => Ok(None),
        Some(name) if are_all_known && !known.contains(&name) => {
            Err(ArgumentError::UnknownNamespace(name))
        }
        Some(name) => Ok(Some(name)),
        None => {
            // a user who cannot list namespaces still has that of the context
            let exists = |word: &String| {
                known.contains(word)
                    || (!are_all_known && *app.inventory.identity.namespace == **word)
            };
            Ok(match arguments.words.first().is_some_and(exists) {
                true => Some(arguments.words.remove(0)),
                false => app.namespace.clone(),
            })
        }
    }
}
