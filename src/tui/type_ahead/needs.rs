//! The data that a key needs. Each function returns the name of what is still loading.

use crossterm::event::{KeyCode, KeyEvent};

use crate::{
    domain::{Freshness, Kind, ObjectRef},
    gate::command::{judge_line, runs_freely},
    inventory::{Backend, Part, Unanswered},
    tui::{
        app::{App, PANES, Screen},
        chrome::{command_bar::runs_program, state::InputKind},
        keymap::{action::Act, habits},
        navigation::key_scope,
        resources::{
            aliases::{self, Command},
            namespace,
            open::named_context,
        },
        selection::current,
        table::id::TableId,
    },
};

/// Seconds after the start of a context for which a change waits for all lists. After that, one slow
/// list does not block it, and its dialog says what was not read.
const ALL_LISTS_TIMEOUT_SECS: i64 = 30;

/// What an action works on.
#[derive(PartialEq, Eq)]
enum Need {
    Nothing,
    Context,
    Namespaces,
    /// The rows, the text or the diagnosis on the screen.
    Content,
    /// That, and the selected object with those around it.
    Objects,
}

const fn need_of(act: Act) -> Need {
    use Act::*;
    match act {
        Glass | Pull | Push => Need::Context,
        Namespace => Need::Namespaces,
        Open | Describe | Diagnose | Yaml | Timeline | Snooze | Restore | Mark | MarkAll
        | MarkRange | Up | Down | PageUp | PageDown | Top | Bottom | SearchNext
        | SearchPrevious | Save | Copy | Logs => Need::Content,
        Change | Delete | Scale | Edit | Fix | Shell | Debug | Inside | PortForward | Reveal
        | Pods | Columns | Evidence | Ask | OpenUrl | CopyUrl | UserCommand(_) => Need::Objects,
        Quit | Suspend | Help | Back | NextPane | PreviousPane | Pane(_) | Left | Right
        | Filter | Command | Sort | Order | Reverse | Previous | Follow | Wrap | Timestamps
        | Container | WhatIf | Policy | Note | Halt | History | Side | Overview | Raw
        | LogFilter | TimeRange | Templates | NextError | PreviousError => Need::Nothing,
        // These answer what a screen proposes, which has to be read first.
        FixValue | FixEdit | FixFetch | FixMessage | FixCommit | FixPush | FixRefresh | FixSync
        | AskSend | AskCancel | AskRun | Learn => Need::Nothing,
    }
}

pub(super) fn missing_for(app: &mut App, key: KeyEvent) -> Option<String> {
    if app.has_overlay() {
        return None;
    }
    if let Some(input) = &app.input {
        return match (input.kind, key.code) {
            (InputKind::Command, KeyCode::Enter) => for_command(app, input.text.trim()),
            (InputKind::Search, _) => content(app),
            _ => None,
        };
    }
    let bound = app.keys.act(key, key_scope(app))?;
    let need = need_of(habits::act_here(app, key, bound));
    // rows may have arrived since the last frame
    if need != Need::Nothing
        && matches!(app.stack.last(), Some(Screen::Table(_)))
        && selected_row(app).is_none()
    {
        app.refill();
    }
    match need {
        Need::Nothing => None,
        Need::Context => context(app),
        Need::Namespaces => list(app, Kind::Namespace),
        Need::Content => content(app),
        Need::Objects => content(app).or_else(|| around(app, &current(app)?)),
    }
}

/// The object that a key would act on. A row that is only similar to the filter does not count, because
/// the right one may be on its way.
pub(super) fn selected_row(app: &App) -> Option<ObjectRef> {
    if app.input.is_some() {
        return None;
    }
    match app.stack.last() {
        Some(Screen::Table(table)) if table.filter.is_fuzzy() => None,
        Some(Screen::Guide(guide)) => Some(guide.subject.clone()),
        _ => current(app),
    }
}

fn for_command(app: &App, line: &str) -> Option<String> {
    let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
    if runs_program(app, word, rest) {
        let classification = judge_line(line.trim_start_matches('!').trim(), &app.registry);
        if runs_freely(&classification) {
            return context(app);
        }
        return cluster(app).or_else(|| all_lists(app, is_proxmox));
    }
    // another context is the way out of one that does not answer
    let leaves_context = matches!(word, "ctx" | "context")
        || matches!(aliases::command(word), Some(Command::Contexts))
        || named_context(rest).is_some();
    if leaves_context {
        return None;
    }
    match word {
        "logs" | "log" => cluster(app),
        "ns" | "namespace" => list(app, Kind::Namespace),
        // a word after the name of a table is a namespace if one has that name
        _ => rest
            .starts_with(char::is_alphanumeric)
            .then(|| list(app, Kind::Namespace))?,
    }
}

fn content(app: &App) -> Option<String> {
    match app.stack.last() {
        None if current(app).is_none() => rows(app, PANES[app.pane]),
        Some(Screen::Table(table)) if selected_row(app).is_none() => match &table.resource {
            Some(resource) if table.view == TableId::Server => {
                is_loading(&resource.table.freshness).then(|| resource.title())
            }
            _ => rows(app, table.view),
        },
        Some(Screen::Guide(guide)) if guide.diagnosis.is_none() && !guide.unknown => {
            Some("the diagnosis".into())
        }
        Some(Screen::Text(view)) if view.waiting && view.log.is_none() => Some("the text".into()),
        _ => None,
    }
}

fn rows(app: &App, table: TableId) -> Option<String> {
    match table {
        TableId::Incidents | TableId::Symptoms => {
            app.scans.found.is_none().then(|| "the first scan".into())
        }
        TableId::Findings => app
            .policy_results
            .is_none()
            .then(|| "the policy checks".into()),
        TableId::Alerts => pending(app, |backend| matches!(backend, Backend::Monitoring(_))),
        TableId::Guests | TableId::Tasks | TableId::PveStorages | TableId::Hosts => {
            pending(app, is_proxmox)
        }
        TableId::Apps => list(app, Kind::App)
            .or_else(|| pending(app, |backend| matches!(backend, Backend::Argo(_)))),
        TableId::Nodes
            if app.derived.totals.nodes.is_empty() && !app.inventory.nodes.is_empty() =>
        {
            Some(Kind::Node.plural_group())
        }
        other => list(app, other.kind()?),
    }
}

fn around(app: &App, object: &ObjectRef) -> Option<String> {
    if object.is_guest() {
        return context(app).or_else(|| all_lists(app, is_proxmox));
    }
    // the table of pods has its rows before their objects
    if app.inventory.object(object).is_none()
        && let Some(own_list) = Kind::parse(&object.kind).and_then(|kind| list(app, kind))
    {
        return Some(own_list);
    }
    cluster(app)
}

fn context(app: &App) -> Option<String> {
    let inventory = &app.inventory;
    (inventory.has_cluster() && inventory.identity.context.is_empty()).then(|| "the context".into())
}

/// What a change to the cluster is planned from, and the name of the user for the journal.
fn cluster(app: &App) -> Option<String> {
    let is_cluster = |backend: &Backend| matches!(backend, Backend::Kubernetes | Backend::Argo(_));
    if let Some(missing) = context(app).or_else(|| all_lists(app, is_cluster)) {
        return Some(missing);
    }
    let pods = app.inventory.freshness(Kind::Pod);
    let may_answer = pods.has_rows() || list(app, Kind::Pod).is_some();
    (is_starting(app) && may_answer && app.inventory.identity.server.is_empty())
        .then(|| Backend::Kubernetes.to_string())
}

fn is_starting(app: &App) -> bool {
    let since = app.type_ahead.loading_since;
    since.is_some_and(|since| app.now.duration_since(since).as_secs() < ALL_LISTS_TIMEOUT_SECS)
}

fn all_lists(app: &App, is_wanted: fn(&Backend) -> bool) -> Option<String> {
    is_starting(app).then(|| pending(app, is_wanted))?
}

fn pending(app: &App, is_wanted: fn(&Backend) -> bool) -> Option<String> {
    if app.inventory.sources.is_empty() {
        return Some("the first response".into());
    }
    let record = app.inventory.read_record();
    // events are many, and no change depends on them
    let events = Part::Kind(Kind::Event.as_str().into());
    let is_awaited = |entry: &&Unanswered| {
        entry.is_pending() && is_wanted(&entry.backend) && entry.part != events
    };
    record
        .unanswered
        .iter()
        .find(is_awaited)
        .map(Unanswered::name)
}

fn list(app: &App, kind: Kind) -> Option<String> {
    let is_awaited = is_loading(&namespace::freshness(app, kind))
        && !app.inventory.read_record().is_cluster_unavailable();
    is_awaited.then(|| kind.plural_group())
}

const fn is_proxmox(backend: &Backend) -> bool {
    matches!(backend, Backend::Proxmox(_))
}

const fn is_loading(freshness: &Freshness) -> bool {
    matches!(freshness, Freshness::Waiting | Freshness::Loading(..))
}
