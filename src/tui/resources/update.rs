//! Starts and stops the reads for what is on screen, and applies their replies.

use tokio::sync::oneshot;

use super::{
    aliases,
    names::{Target, is_api_kind, target},
    namespace,
    protocol::{ResourceReply, ResourceRequest},
    state::{Resource, Watch},
};
use crate::{
    domain::{Freshness, Kind, Object, Text},
    inventory::{ServerTable, TableQuery},
    tui::{
        app::{App, Screen, StartMode},
        channel::Job,
        chrome::picker::namespace_names,
        detail::Detail,
        kinds::shows_manifest,
        memory,
        reveal::update::is_secret,
        table::{id::TableId, state::TableScreen},
        type_ahead,
    },
};

/// Seconds after which an object is read again if no watch reports its changes.
const REFETCH_SECS: i64 = 10;

/// Watches the table that is on screen and no other, and reads the object whose details are shown.
/// A side panel is read only at a tick, so that scrolling sends no requests.
pub(crate) fn follow_screen(app: &mut App, tick: bool) {
    namespace::follow(app);
    memory::apply_typed_labels(app);
    // the details of a row are part of its table
    let is_detail = |screen: &Screen| matches!(screen, Screen::Detail(_));
    let shown = app.stack.iter().rposition(|screen| !is_detail(screen));
    let mut start = None;
    for (at, screen) in app.stack.iter_mut().enumerate() {
        let Some(resource) = server_resource(screen) else {
            continue;
        };
        if shown != Some(at) {
            resource.watch = None;
        } else if resource.watch.is_none() || resource.namespace != app.namespace {
            start = Some(at);
        }
    }
    if let Some(at) = start {
        start_watch(app, at);
    }
    follow_detail(app, shown, tick);
}

fn server_resource(screen: &mut Screen) -> Option<&mut Resource> {
    match screen {
        Screen::Table(table) if table.view == TableId::Server => table.resource.as_mut(),
        _ => None,
    }
}

fn start_watch(app: &mut App, at: usize) {
    let id = app.next_id();
    let alternatives = alternatives(app);
    let Some(Screen::Table(table)) = app.stack.get_mut(at) else {
        return;
    };
    let Some(resource) = &mut table.resource else {
        return;
    };
    let (open, closed) = oneshot::channel();
    resource.watch = Some(Watch { id, _open: open });
    let selector = table.selector.as_ref().map(|(text, _)| text.clone());
    let query = TableQuery {
        name: resource.name.clone(),
        namespace: app.namespace.clone().unwrap_or_default(),
        selector: selector.unwrap_or_default(),
        alternatives,
    };
    // rows from before the table was covered stay until they are replaced, and keep the cursor
    let mut kept = resource.table.clone();
    if resource.namespace != app.namespace {
        kept.rows = Default::default();
    }
    kept.freshness = Freshness::Waiting;
    resource.namespace.clone_from(&app.namespace);
    table.set_server_table(kept);
    let request = ResourceRequest::Watch { id, query, closed };
    app.outbox.push(Job::Resources(request));
}

/// Returns the namespaces in which the user is most likely to have permissions, best first.
fn alternatives(app: &App) -> Vec<Text> {
    let mut names = vec![app.inventory.identity.namespace.clone()];
    let watched = match app.inventory.freshness(Kind::Pod) {
        Freshness::Partial(namespaces, _) => namespaces.clone(),
        _ => namespace_names(app).into_iter().map(Text::from).collect(),
    };
    names.retain(|name| !name.is_empty());
    let own = names.clone();
    names.extend(watched.into_iter().filter(|name| !own.contains(name)));
    names
}

fn shown_detail(stack: &mut [Screen]) -> Option<&mut Detail> {
    detail_of(stack.last_mut()?)
}

fn detail_of(screen: &mut Screen) -> Option<&mut Detail> {
    match screen {
        Screen::Detail(detail) => Some(detail),
        Screen::Table(table) => table.side.as_deref_mut(),
        _ => None,
    }
}

/// Keeps the shown details current if the inventory lacks some of what they show. `table` is the
/// position of the screen that they were opened from.
fn follow_detail(app: &mut App, table: Option<usize>, tick: bool) {
    let detail = shown_detail(&mut app.stack).filter(|detail| detail.story.is_none());
    let Some(object) = detail.map(|detail| detail.object.clone()) else {
        return;
    };
    let known = app.inventory.object(&object);
    if app.opening != StartMode::Live
        || known.as_ref().is_some_and(|known| !shows_manifest(known))
        || !is_api_kind(app, &object.kind)
    {
        return;
    }
    let row = match table.and_then(|at| app.stack.get(at)) {
        Some(Screen::Table(table)) => table.server_row(&object),
        _ => None,
    };
    let needs_read = match &known {
        // the inventory keeps the objects of these kinds whole
        Some(Object::Custom(_)) => Kind::parse(&object.kind).is_none(),
        Some(_) => true,
        None => row.is_some() || !app.inventory.is_listed(&object.kind),
    };
    // The response has the values of a Secret, so it is requested only when the user opens it.
    let may_poll = !is_secret(&object);
    let may_read = (tick && may_poll) || matches!(app.stack.last(), Some(Screen::Detail(_)));
    let Some(detail) = shown_detail(&mut app.stack) else {
        return;
    };
    let meta = row.as_ref().map(|(row, _)| &row.meta);
    let meta = meta.or_else(|| known.as_ref().map(Object::meta));
    let version = meta.map(|meta| meta.resource_version.clone());
    let remote = &mut detail.remote;
    let is_due = remote.requested.as_ref().is_none_or(|(at, requested)| {
        let is_unwatched = version.is_none() || matches!(remote.fetched, Some(Err(_)));
        let is_old = app.now.duration_since(*at).as_secs() >= REFETCH_SECS;
        *requested != version || (may_poll && is_unwatched && is_old)
    });
    if !needs_read {
        (remote.fetched, remote.requested) = (None, None);
    } else if may_read && is_due {
        remote.requested = Some((app.now, version));
        app.outbox
            .push(Job::Resources(ResourceRequest::Fetch(object)));
    }
    remote.row = row;
}

/// Applies a reply.
pub(crate) fn on_reply(app: &mut App, reply: ResourceReply) {
    match reply {
        ResourceReply::Table(id, state) => {
            if let Some(Screen::Table(table)) = watched_by(app, id).map(|at| &mut app.stack[at]) {
                let is_unresolved = |resource: &Resource| resource.table.kind.is_none();
                let was_unresolved = table.resource.as_ref().is_some_and(is_unresolved);
                show(table, *state);
                if was_unresolved {
                    memory::apply_columns(&app.added_columns, table);
                }
                if was_unresolved && table.sort.is_none() {
                    memory::apply_order(&app.sort_orders, table);
                }
            }
            follow_screen(app, false);
        }
        ResourceReply::Refused(id, reason) => refuse(app, id, reason),
        ResourceReply::NamespaceRefused(name) => {
            app.namespace_watch.is_refused |= app.namespace_watch.requested == name;
        }
        ResourceReply::Object(object, found) => {
            // another screen may have been opened on top meanwhile
            let details = app.stack.iter_mut().filter_map(detail_of);
            for detail in details.filter(|detail| detail.object == object) {
                detail.remote.fetched = Some(found.clone());
            }
        }
    }
}

/// Returns the position of the table that has the watch with this ID.
fn watched_by(app: &mut App, id: u64) -> Option<usize> {
    app.stack.iter_mut().position(|screen| {
        let watch = server_resource(screen).and_then(|resource| resource.watch.as_ref());
        watch.is_some_and(|watch| watch.id == id)
    })
}

/// Shows a new state. Earlier rows stay while a list is loading that has fewer so far.
fn show(table: &mut TableScreen, mut state: ServerTable) {
    if let Some(resource) = &table.resource
        && matches!(state.freshness, Freshness::Waiting | Freshness::Loading(..))
        && resource.table.rows.len() > state.rows.len()
    {
        state.rows = resource.table.rows.clone();
        state.columns = resource.table.columns.clone();
    }
    table.set_server_table(state);
}

/// Closes a table that the server cannot provide. A kind that the inventory knows gets its plain
/// table instead, which says why it is empty. An alias gets the table that it stands for.
fn refuse(app: &mut App, id: u64, reason: String) {
    let Some(at) = watched_by(app, id) else {
        return;
    };
    let Screen::Table(refused) = app.stack.remove(at) else {
        return;
    };
    let name = refused.resource.as_ref().map_or("", |kind| &kind.name);
    let mut table = match (TableId::named(name), aliases::table(name)) {
        (Some(view), _) => TableScreen::new(view),
        (None, Some(name)) => match target(app, name) {
            Some(Target::Own(view)) => TableScreen::new(view),
            _ => {
                let mut table = TableScreen::new(TableId::Server);
                table.resource = Some(Resource::named(name));
                table
            }
        },
        (None, None) => {
            type_ahead::on_table_closed(app);
            return app.notify(reason);
        }
    };
    table.set_filter(&refused.filter.text);
    table.selector = refused.selector;
    table.typed_labels = refused.typed_labels;
    memory::apply_columns(&app.added_columns, &mut table);
    app.stack.insert(at, Screen::Table(Box::new(table)));
    follow_screen(app, false);
}
