//! Opens a table from the command bar.

use super::{
    arguments::{ArgumentError, Arguments},
    names::{Target, discovered_kind, expand, target},
    namespace::{are_all_known, check},
    state::{PendingTable, Resource},
};
use crate::{
    domain::{ApiKind, group_of, is_dns_label},
    tui::{
        app::{App, Screen},
        channel::Job,
        chrome::picker::{go_to_context, namespace_names},
        memory,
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

/// The context in the arguments of a table.
pub(crate) fn named_context(rest: &str) -> Option<String> {
    Arguments::parse(rest).ok()?.context
}

/// Opens the table with this name. `rest` holds flags, a namespace, labels, a filter or a context.
pub(crate) fn open(app: &mut App, name: &str, rest: &str) {
    match named_context(rest).filter(|context| **context != *app.inventory.identity.context) {
        Some(context) => {
            go_to_context(app, context.clone());
            app.pending_table = Some(PendingTable {
                context,
                name: name.into(),
                arguments: rest.into(),
            });
        }
        None => open_here(app, name, rest),
    }
}

/// Opens the table that was asked for together with the switch to `context`, if any.
pub(crate) fn open_pending(app: &mut App, context: &str) {
    if let Some(table) = app
        .pending_table
        .take()
        .filter(|table| table.context == context)
    {
        open_here(app, &table.name, &table.arguments);
    }
}

fn open_here(app: &mut App, name: &str, rest: &str) {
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
    let has_labels = !matches!(target, Target::Own(view) if !view.has_labels());
    if has_labels {
        arguments.select_labels()?;
    } else if arguments.selector.is_some() || arguments.label_columns.is_some() {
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
        table.selector = arguments.selector.take();
        table.typed_labels.clone_from(&arguments.label_columns);
    }
    memory::apply_typed_labels(app);
    if arguments
        .label_columns
        .as_ref()
        .is_some_and(|keys| !keys.is_empty())
    {
        app.notify(format!(
            "these columns are remembered: :{name} -L removes them"
        ));
    }
    set_filter(app, &arguments.filter());
    Ok(())
}

fn push(app: &mut App, view: TableId, name: &str, kind: Option<ApiKind>) {
    let mut table = TableScreen::new(view);
    table.resource.insert(Resource::named(name)).table.kind = kind;
    memory::apply_columns(&app.added_columns, &mut table);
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

/// Returns the namespace to show. If the first word without a `/` names one, or is `all`, it is
/// taken out of the filter.
fn namespace(app: &App, arguments: &mut Arguments) -> Result<Option<String>, ArgumentError> {
    match arguments.namespace.take() {
        _ if arguments.all_namespaces => Ok(None),
        Some(name) => {
            check(app, &name)?;
            Ok(Some(name))
        }
        None => {
            let Some(at) = arguments
                .words
                .iter()
                .position(|word| !word.starts_with('/'))
            else {
                return Ok(app.namespace.clone());
            };
            let word = &arguments.words[at];
            // a user who cannot list namespaces still has that of the context, and those of another
            // context are not read yet
            let is_likely = *app.inventory.identity.namespace == **word
                || (arguments.context.is_some() && is_dns_label(word));
            let namespace = match word.as_str() {
                _ if namespace_names(app).contains(word) => Some(word.clone()),
                "all" => None,
                _ if is_likely && !are_all_known(app) => Some(word.clone()),
                _ => return Ok(app.namespace.clone()),
            };
            arguments.words.remove(at);
            Ok(namespace)
        }
    }
}
