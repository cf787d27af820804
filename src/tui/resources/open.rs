//! Opens a table from the command bar.

use super::{
    arguments::{ArgumentError, Arguments},
    names::{Target, discovered_kind, expand, target},
    namespace::{are_all_known, check},
    state::Resource,
};
use crate::{
    domain::{ApiKind, group_of},
    tui::{
        app::{App, Screen},
        channel::Job,
        chrome::picker::namespace_names,
        navigation::open_view,
        table::{
            id::TableId,
            state::TableScreen,
            update::{set_filter, set_namespace},
        },
    },
};

/// Whether a line opens a table, although its first word may also name a program: `ip -n olm` lists
/// InstallPlans, and `ip addr` runs a command.
pub(crate) fn is_table_line(app: &App, name: &str, rest: &str) -> bool {
    let has_only_flags = Arguments::parse(rest).is_ok_and(|parsed| parsed.words.is_empty());
    TableId::named(name).is_some() || (has_only_flags && discovered_kind(app, name).is_some())
}

/// Opens the table with this name. `rest` holds flags, a namespace or a filter.
pub(crate) fn open(app: &mut App, name: &str, rest: &str) {
    let name = expand(app, name);
    let Some(target) = target(app, name) else {
        app.notify(format!(
            "`{name}` is not in the dump, and is no table or command; press ? for help"
        ));
        return;
    };
    let is_timeline = target == Target::Own(TableId::Timeline);
    match Arguments::parse(rest).and_then(|arguments| open_target(app, name, target, arguments)) {
        Ok(()) if is_timeline => app.outbox.push(Job::ReadActions),
        Ok(()) => {}
        Err(err) => app.notify(err.to_string()),
    }
}

/// Lists the objects of the CRD under the cursor of a table of CRDs. Returns whether it did.
pub(crate) fn list_objects_of_crd(app: &mut App) -> bool {
    let selected = match app.stack.last() {
        Some(Screen::Table(table)) if table.resource.is_some() => table.object(),
        _ => None,
    };
    let Some(crd) = selected.filter(|object| &*object.kind == "CustomResourceDefinition") else {
        return false;
    };
    // the name of a CRD is the plural of its kind, with the group
    let name = &*crd.key.name;
    let Some(target) = target(app, name) else {
        app.notify(format!("the dump has no {name}"));
        return false;
    };
    open_target(app, name, target, Arguments::default()).is_ok()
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
        Target::Own(view) => open_view(app, view),
        Target::Server => push(app, TableId::Server, name, None),
        Target::Stored(kind) => {
            let described = stored_kind(app, &kind);
            push(app, TableId::Stored, &kind, described);
        }
    }
    if let Some(Screen::Table(table)) = app.stack.last_mut() {
        table.selector = arguments.selector;
    }
    set_filter(app, &arguments.words.join(" "));
    Ok(())
}

fn push(app: &mut App, view: TableId, name: &str, kind: Option<ApiKind>) {
    let mut table = TableScreen::new(view);
    table.resource.insert(Resource::named(name)).table.kind = kind;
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

/// Returns the namespace to show. A first word that names a namespace is taken out of the filter.
fn namespace(app: &App, arguments: &mut Arguments) -> Result<Option<String>, ArgumentError> {
    match arguments.namespace.take() {
        _ if arguments.all_namespaces => Ok(None),
        Some(name) => {
            check(app, &name)?;
            Ok(Some(name))
        }
        None => {
            // a user who cannot list namespaces still has that of the context
            let exists = |word: &String| {
                namespace_names(app).contains(word)
                    || (!are_all_known(app) && *app.inventory.identity.namespace == **word)
            };
            Ok(match arguments.words.first().is_some_and(exists) {
                true => Some(arguments.words.remove(0)),
                false => app.namespace.clone(),
            })
        }
    }
}
