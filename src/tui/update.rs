//! The update function. It does no I/O: external work goes to the outbox as jobs.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::{
    alerts,
    app::{App, Derived, PANES, Screen},
    assistant, capacity,
    channel::{ContextSwitch, Event, Job},
    chrome::{command_bar, help, picker, state::InputKind},
    detail::line::DetailLine,
    diagnosis::{
        scan::{self, apply_scan, diagnose, scan_if_due},
        scan_state::ScanState,
        steps,
    },
    edit, fix, forwards,
    incidents::{history, paused, snooze, tracker},
    interactive::{self, state::Purpose},
    keymap::{action::Act, habits},
    kinds::argocd::details::status_key,
    memory,
    modal::{
        self, action_menu, break_glass,
        confirm::{self, command},
        delete, interrupted, operation, progress_note,
        state::AfterReading,
        what_if,
    },
    navigation::{self, key_scope, quit},
    overview,
    pager::{self, logs::logs},
    policy, requests, reveal,
    selection::marked_or_current,
    table::{self, id::TableId},
    urls::{self, UrlAction},
    user_commands,
};
use crate::{
    domain::{AppDetails, ObjectRef},
    inventory::Inventory,
    tui::checkout,
};

/// Applies an event to the state. The resulting jobs are in the outbox.
pub fn apply(app: &mut App, event: Event) {
    let tick = matches!(event, Event::Tick(_));
    let may_change_view = tick || event.is_awaited();
    let shown = pager::logs::logs_shown(app);
    let had_modal = app.modal.is_some();
    on_event(app, event);
    if tick {
        pager::logs::sync(app);
        capacity::refresh::refresh_if_due(app);
        operation::refresh_choice(app);
        confirm::refresh_backup_offer(app);
        fix::lookup::request(app);
        operation::backup::await_proof(app);
    }
    if app.modal.is_some() && !had_modal {
        // a dialog that opens by itself takes the keyboard, so nothing may cover it
        app.close_overlays();
    }
    if !shown.is_empty() {
        let still_shown = pager::logs::logs_shown(app);
        let closed = shown.into_iter().filter(|id| !still_shown.contains(id));
        app.outbox.extend(closed.map(Job::StopLog));
    }
    if may_change_view {
        memory::observe(app);
        overview::leave_hidden_pane(app);
    }
    super::resources::update::follow_screen(app, tick);
    request_app_details(app, tick);
    policy::check_if_due(app, tick);
    requests::settle(app);
}

/// Passes an event to the feature that handles it.
pub(super) fn on_event(app: &mut App, event: Event) {
    requests::observe(app, &event);
    match event {
        Event::Key(key) => on_key(app, key),
        Event::Paste(text) => paste(app, &text),
        Event::Scroll(_) | Event::Click(..) if app.has_overlay() => {}
        Event::Scroll(lines) => navigation::move_cursor(app, isize::from(lines)),
        Event::Click(x, y) => navigation::click(app, x, y),
        Event::Resize => {}
        Event::Quiet => modal::quiet(app),
        Event::Tick(now) => {
            app.now = now;
            app.tray.sweep(now);
            reveal::update::hide_if_glass_closed(app);
            what_if::refresh(app);
            tracker::on_tick(app);
            checkout::update::read_if_due(app);
            scan_if_due(app);
            fix::update::observe(app);
            assistant::update::observe(app);
        }
        Event::PolicyChecked(evaluation, namespace) => {
            policy::on_checked(app, *evaluation, namespace.as_deref())
        }
        Event::DryRunEnded(id, plan, dry_run) => modal::preflighted(app, id, *plan, dry_run),
        Event::Progress(id, message) => app.tray.progress(id, message),
        Event::Outcome(id, outcome) => {
            app.notes.finish(id, &outcome);
            operation::backup::on_ended(app, id, &outcome);
            interactive::playbook::on_outcome(app, id, &outcome);
            app.tray.ended(id, outcome, app.now);
            app.outbox.push(Job::ReadActions);
        }
        Event::Update(update) => {
            app.inventory.sample(&update, app.now);
            app.inventory.apply(*update);
        }
        Event::Yaml(object, result) => pager::update::on_document(app, &object, result),
        Event::AppDetails(object, response) => on_app_details(app, &object, &response),
        Event::LogPart(id, part) => {
            interactive::playbook::on_output(app, id, &part);
            steps::on_output(app, id, &part);
            pager::logs::on_part(app, id, &part);
        }
        Event::LogEnd(id, reason) => {
            steps::on_end(app, id, reason.is_some());
            pager::logs::on_end(app, id, reason);
            pager::logs::sync(app);
        }
        Event::Actions(actions) => app.set_actions(actions),
        Event::Journal(records) => pager::journal::on_listed(app, records),
        Event::Rechecked(results) => interrupted::on_rechecked(app, results),
        Event::ToolFound(line) => command::ask(app, &line),
        Event::Notice(text) => app.notify(text),
        Event::Noted {
            is_appended,
            notice,
        } => {
            app.notes.on_written(is_appended);
            app.notify(notice);
        }
        Event::ContextSwitched(next) => switch_context(app, *next),
        Event::ContextNotSwitched(reason) => {
            app.type_ahead.on_switch_failed();
            app.notify(reason);
        }
        Event::ContextColour(colour) => app.context_colour = Some(colour),
        Event::Handover(handover) => app.handover = Some(handover),
        Event::Assistant(id, reply) => assistant::update::on_reply(app, id, reply),
        Event::Fix(reply) => fix::update::on_reply(app, reply),
        Event::GitWays(id, found) => confirm::on_git_ways(app, id, found),
        Event::PlannedAgain(id, current) => modal::confirm::replan::on_planned(app, id, current),
        Event::Superseded(plan) => modal::confirm::replan::on_superseded(app, *plan),
        Event::PushPlanned(id, found) => command::on_push_planned(app, id, found),
        Event::Evidence(result) => super::diagnosis::copy::on_reply(app, result),
        Event::Capacity(result, took) => capacity::refresh::on_report(app, &result, took),
        Event::UrlNotOpened(url, reason) => urls::on_not_opened(app, url, &reason),
        Event::Resources(reply) => super::resources::update::on_reply(app, reply),
        Event::Supplement(id, result) => delete::on_read(app, id, result),
        Event::Edit(id, reply) => edit::update::on_reply(app, id, reply),

        Event::Reveal(id, reply) => reveal::update::on_reply(app, id, reply),
        Event::LogRefused(id, reason) => pager::logs::on_end(app, id, Some(reason)),
        Event::Interactive(reply) => interactive::on_reply(app, reply),
        Event::StoredIncidents(server, log, failure) => {
            tracker::on_stored(app, &server, *log, failure)
        }
        Event::Checkout(reply) => checkout::update::on_reply(app, reply),
        Event::Totals(totals) => app.set_totals(*totals),
        Event::Monitoring(update) => {
            app.inventory.apply_monitoring(update);
            app.link_changed_alerts();
        }
        Event::Keeping(keeping) => operation::keep::on_choice(app, *keeping),
        Event::Scanned(scan, pause) => apply_scan(app, *scan, pause),
        Event::Forward(id, event) => forwards::on_event(app, id, event),
        Event::ChangeRequested(arrival) => requests::on_arrival(app, *arrival),
    }
}

/// Requests the details that only the Argo CD API has, when an application is opened or has
/// changed. In a table, requests them only for the row that the cursor is on at a tick.
fn request_app_details(app: &mut App, tick: bool) {
    let detail = match app.stack.last_mut() {
        Some(Screen::Detail(detail)) => Some(detail),
        Some(Screen::Table(table)) if tick => table.side.as_mut(),
        _ => None,
    };
    let Some(detail) = detail else { return };
    if &*detail.object.kind != "Application" {
        return;
    }
    let Some(application) = app.inventory.apps.get(&detail.object.key) else {
        return;
    };
    let current = status_key(application);
    if !app.inventory.can_ask_about(application) || !detail.details.needs_fetch(&current) {
        return;
    }
    detail.details.mark_requested(current);
    app.outbox.push(Job::FetchAppDetails {
        object: detail.object.clone(),
        instance: application.instance.clone(),
        project: application.project.clone(),
    });
}

/// Handles Argo CD's response with the details of an application.
fn on_app_details(app: &mut App, object: &ObjectRef, response: &Result<Box<AppDetails>, String>) {
    for screen in &mut app.stack {
        let detail = match screen {
            Screen::Detail(detail) => Some(detail),
            Screen::Table(table) => table.side.as_mut(),
            _ => None,
        };
        if let Some(detail) = detail.filter(|detail| detail.object == *object) {
            detail.details.set_response(response.clone());
        }
    }
}

/// Opens the action menu for the marked rows, or for the object under the cursor.
fn open_action_menu(app: &mut App) {
    if let Some(Screen::Detail(detail)) = app.stack.last()
        && let Some(DetailLine::Past(id, ..)) = detail.lines(&app.source()).get(detail.cursor)
    {
        let id = *id;
        let object = detail.object.clone();
        action_menu::open_with_rollback(app, object, id);
        return;
    }
    let objects = marked_or_current(app);
    delete::read_then(app, objects, AfterReading::Menu);
}

/// Resets the state for another context. Pending responses for the previous context are no longer
/// delivered.
fn switch_context(app: &mut App, next: ContextSwitch) {
    app.outbox.push(Job::AcknowledgeSwitch);
    tracker::store(app);
    app.type_ahead.on_switched(app.now);
    app.inventory = Inventory::new();
    app.profile = next.profile;
    app.context_colour = None;
    app.glass = next.glass;
    app.interactive = Default::default();
    app.registry = next.registry;
    super::resources::context::keep_view(app);
    memory::enter_context(app, &next.context);
    app.derived = Derived::default();
    app.scans = ScanState::default();
    app.incidents = Default::default();
    app.actions.clear();
    app.fixes.clear();
    app.checkout_watch = Default::default();
    app.questions.clear();
    app.modal = None;
    app.close_overlays();
    app.notify(format!("context {}", next.context));
    super::resources::open::open_pending(app, &next.context);
    app.show_interrupted(next.unsettled);
}

fn paste(app: &mut App, text: &str) {
    if app.modal.is_some() {
        modal::paste(app, text);
    } else if let Some(shown) = &mut app.help {
        help::paste(shown, text);
    } else {
        command_bar::paste(app, text);
    }
}

fn on_key(app: &mut App, key: KeyEvent) {
    if key.code == KeyCode::Char('c') && key.modifiers.contains(KeyModifiers::CONTROL) {
        app.outbox.push(Job::Quit);
        return;
    }
    tracker::on_key(app);
    app.checkout_watch.on_key();
    let bound = app.keys.act(key, key_scope(app));
    // a dialog or an input line may need any other key that the user has chosen for this
    let is_ctrl_z = (key.code, key.modifiers) == (KeyCode::Char('z'), KeyModifiers::CONTROL);
    if is_ctrl_z && bound == Some(Act::Suspend) {
        return navigation::suspend(app);
    }
    if app.modal.is_some() {
        return modal::key(app, key);
    }
    if let Some(job) = capacity::keys::save_job(app, key) {
        return app.outbox.push(job);
    }
    if app.picker.is_some() {
        return picker::key(app, key);
    }
    if app.input.is_some() {
        return command_bar::key(app, key);
    }
    if app.help.is_some() {
        return help::key(app, key, bound);
    }
    if let Some(job) = history::save_job(app, key) {
        return app.outbox.push(job);
    }
    if let Some(advice) = habits::advice(app, key, bound) {
        return app.notify(advice);
    }
    let Some(act) = bound else {
        return;
    };
    app.notice = None;
    let act = habits::act_here(app, key, act);
    perform(app, act);
}

fn perform(app: &mut App, act: Act) {
    if alerts::keys::perform(app, act)
        || assistant::keys::perform(app, act)
        || capacity::keys::perform(app, act)
        || steps::perform(app, act)
        || pager::input::perform(app, act)
    {
        return;
    }
    let page = isize::try_from(app.page.max(2) - 1).unwrap_or(20);
    match act {
        Act::Quit => quit(app),
        Act::Suspend => navigation::suspend(app),
        Act::Help => help::open(app),
        Act::Back => navigation::back(app),
        Act::Up => navigation::move_cursor(app, -1),
        Act::Down => navigation::move_cursor(app, 1),
        Act::PageUp => navigation::move_cursor(app, -page),
        Act::PageDown => navigation::move_cursor(app, page),
        Act::Top => navigation::move_cursor(app, isize::MIN),
        Act::Bottom => navigation::move_cursor(app, isize::MAX),
        Act::NextPane => navigation::cycle_pane(app, 1),
        Act::PreviousPane => navigation::cycle_pane(app, PANES.len() - 1),
        Act::Pane(number) if fix::keys::offers_choices(app) => {
            fix::keys::choose(app, number.into())
        }
        Act::Pane(number) => navigation::zoom(app, usize::from(number) - 1),
        Act::Left | Act::Right => navigation::sideways(app, act == Act::Right),
        Act::Open if interactive::playbook::is_offered(app) => {
            interactive::playbook::run_checked(app)
        }
        Act::Open if fix::keys::next_step(app).is_some() => fix::keys::take_next_step(app),
        Act::Open => navigation::open(app),
        Act::Pull => checkout::update::pull(app),
        Act::Push => checkout::update::push(app, None),
        Act::Describe => navigation::describe(app),
        Act::Pods => navigation::open_pods(app),
        Act::Diagnose => diagnose(app),
        Act::Fix => steps::fix(app),
        Act::FixValue
        | Act::FixEdit
        | Act::FixFetch
        | Act::FixMessage
        | Act::FixCommit
        | Act::FixPush
        | Act::FixRefresh
        | Act::FixSync => fix::keys::perform(app, act),
        Act::Timeline => scan::open_timeline(app),
        Act::Snooze => snooze::toggle(app),
        Act::History => history::open(app),
        Act::Restore => paused::restore(app),
        Act::WhatIf => what_if::open(app),
        Act::Policy => navigation::open_view(app, TableId::Findings),
        Act::Change => open_action_menu(app),
        Act::Scale => action_menu::open_scale(app, marked_or_current(app)),
        Act::Glass => break_glass::open_dialog(app),
        Act::Note => progress_note::open(app),
        Act::Halt => app.outbox.extend(app.tray.halt().map(Job::StopChange)),
        Act::Filter => command_bar::begin_filter(app),
        Act::Command => command_bar::begin(app, InputKind::Command),
        Act::Namespace => picker::namespaces(app),
        Act::Order if matches!(app.stack.last(), Some(Screen::Guide(_))) => picker::blocked(app),
        Act::Order => picker::columns(app),
        Act::Columns => picker::added_columns(app),
        Act::Sort | Act::Reverse => table::update::sort(app, act == Act::Reverse),
        Act::Mark => table::update::mark(app),
        Act::MarkAll => table::update::mark_all(app),
        Act::MarkRange => table::update::mark_range(app),
        Act::Side => app.side_panel = !app.side_panel,
        Act::Yaml if pager::journal::open_all(app) => {}
        Act::Yaml => pager::update::yaml(app),
        Act::Reveal => reveal::update::open(app),
        Act::Logs => logs(app),
        Act::Copy => pager::update::copy(app),
        Act::Container if matches!(app.stack.last(), Some(Screen::Guide(_))) => {
            pager::update::copy(app);
        }
        Act::Save => pager::update::save(app),
        Act::Delete => delete::begin(app),
        Act::Edit => edit::update::begin(app),
        Act::Shell => interactive::open(app, Purpose::Shell),
        Act::Debug => interactive::open(app, Purpose::Debug),
        Act::Evidence => super::diagnosis::copy::request(app),
        Act::Inside => interactive::inspect(app),
        Act::PortForward => forwards::port_dialog::open(app),
        Act::OpenUrl => urls::begin(app, UrlAction::Open),
        Act::CopyUrl => urls::begin(app, UrlAction::Copy),
        Act::UserCommand(index) => user_commands::run(app, index),
        Act::Overview => navigation::close_screens(app),
        act => pager::update::act(app, act),
    }
}
