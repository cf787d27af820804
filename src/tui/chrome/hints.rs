//! The key hints of each screen, filtered to the keys that apply to the selected object.

use crate::{
    domain::{CheckoutState, Kind, ObjectRef},
    gate::operation::Operation,
    insight::{
        alerts::is_alert,
        diagnosis::{ASK, Cause, Via, certainty::Certainty},
    },
    tui::{
        alerts,
        app::{App, Screen},
        assistant, checkout,
        diagnosis::{affected, state::Guide, steps},
        fix, forwards,
        incidents::{history, snooze},
        interactive::{self, state::Purpose},
        keymap::action::Act,
        modal::confirm::command,
        overview,
        pager::logs::{self, has_log},
        resources::pods::has_pod_table,
        reveal::update::is_secret,
        selection::current,
        table::id::TableId,
    },
};

/// A key and its short label.
pub(crate) type Hint = (Act, &'static str);

/// Returns the hints for the current screen, most useful first. The last one is always shown.
pub(crate) fn hints(app: &App) -> Vec<Hint> {
    let mut hints = applicable(app);
    let is_list = match app.stack.last() {
        Some(Screen::Table(table)) => table.view != TableId::Findings,
        screen => screen.is_none(),
    };
    if is_list && let Some(label) = steps::fix_label(app) {
        hints.retain(|(act, _)| *act != Act::Fix);
        hints.insert(0, (Act::Fix, label));
    }
    if let Some((_, label)) = hints.iter_mut().find(|(act, _)| *act == Act::Snooze)
        && snooze::is_at_loss(app)
    {
        *label = "acknowledge";
    }
    hints
}

fn applicable(app: &App) -> Vec<Hint> {
    let all = of_screen(app.stack.last()).iter().copied();
    match app.stack.last() {
        None => all
            .filter(|(act, _)| match act {
                Act::Pane(_) => overview::shown_panes(app).len() == crate::tui::app::PANES.len(),
                Act::History => app.is_live(),
                Act::Pull => has_checkout(app, CheckoutState::is_behind),
                Act::Push => has_checkout(app, |checkout| checkout.ahead > 0),
                Act::Diagnose => overview::selected(app).is_some(),
                Act::Snooze => {
                    app.is_live()
                        && app
                            .scans
                            .found
                            .as_ref()
                            .zip(overview::selected(app))
                            .is_some_and(|(scan, object)| scan.incident_of(&object).is_some())
                }
                Act::Logs => overview::selected(app).is_some_and(|object| has_log(app, &object)),
                Act::Fix => overview::selected(app).is_some_and(|object| has_cause(app, &object)),
                _ => true,
            })
            .collect(),
        Some(Screen::Table(table)) => {
            let object = table.object();
            all.filter(|(act, _)| match (act, &object) {
                (Act::Side, _) => table.has_room,
                (Act::Columns, _) => table.view.has_labels(),
                // one key toggles between incidents and their symptoms
                (Act::NextPane, _) => matches!(table.view, TableId::Incidents | TableId::Symptoms),
                _ if table.view == TableId::Journal => true,
                (Act::Open, None) => table.len() > 0,
                (_, None) => !needs_object(*act),
                (Act::Fix, Some(object)) if table.view != TableId::Findings => {
                    has_cause(app, object)
                }
                (_, Some(object)) => works(app, *act, object),
            })
            .collect()
        }
        Some(Screen::Detail(detail)) => all
            .filter(|(act, _)| match act {
                _ if detail.object == history::reference() => {
                    *act == Act::Copy || !needs_object(*act)
                }
                Act::Mark => &*detail.object.kind == Kind::App.as_str(),
                act => works(app, *act, &detail.object),
            })
            .collect(),
        Some(Screen::Guide(guide)) if is_alert(&guide.subject) => ALERT
            .iter()
            .copied()
            .filter(|(act, _)| match act {
                Act::Diagnose => alerts::keys::object_of(app, &guide.subject).is_some(),
                Act::Container => alerts::keys::runbook_of(app, &guide.subject).is_some(),
                Act::Right => guide.scrolls,
                _ => true,
            })
            .collect(),
        Some(Screen::Guide(guide)) => all
            .filter(|(act, _)| match act {
                Act::Right => guide.scrolls,
                Act::Order => !affected::blocked_objects(app).is_empty(),
                Act::Container => guide.has_command(),
                Act::Ask => guide.current().is_some_and(|cause| {
                    app.has_assistant && is_unconfirmed(cause)
                        || cause.fix.steps.iter().any(|step| step.starts_with(ASK))
                }),
                Act::Fix => steps::has_fix(app, guide),
                Act::SearchNext => guide.has_command(),
                Act::Inside => interactive::can_inspect(app, &guide.subject),
                Act::Change => current(app).is_some_and(|object| can_change(app, &object)),
                Act::Logs => guide.log_evidence().is_some() || logs::selection_has_log(app),
                _ => true,
            })
            .map(|hint| match hint {
                (Act::Open, _) if steps::selected(app, guide).is_some() => (Act::Open, "run ▶"),
                (Act::Fix, label) => (Act::Fix, steps::fix_label(app).unwrap_or(label)),
                other => other,
            })
            .collect(),
        Some(Screen::Capacity(screen)) => all
            .filter(|(act, _)| !needs_object(*act) || screen.object().is_some())
            .filter(|(act, _)| *act != Act::Fix || screen.resize().is_some())
            .map(|hint| match hint {
                (Act::Open, _) if screen.opens_pods() => (Act::Open, "its pods"),
                other => other,
            })
            .collect(),
        Some(Screen::Assistant(_)) => all
            .filter(|(act, _)| assistant::keys::applies(app, *act))
            .collect(),
        Some(Screen::Fix(_)) => fix::keys::hints(app, all),
        Some(Screen::Text(_)) if interactive::playbook::is_offered(app) => {
            std::iter::once((Act::Open, "run it for real"))
                .chain(all)
                .collect()
        }
        Some(Screen::Text(view)) => {
            let log = view.log.as_ref();
            let several = log.is_some_and(|log| log.containers.len() > 1);
            all.filter(|(act, _)| *act != Act::Container || several)
                .collect()
        }
    }
}

fn has_checkout(app: &App, needs_key: fn(&CheckoutState) -> bool) -> bool {
    checkout::update::can_change(app) && app.inventory.checkouts.iter().any(needs_key)
}

/// Returns a key as it is shown. The name of an arrow key would read as a word of its hint.
pub(super) fn key_label(key: &str) -> &str {
    match key {
        "up" => "↑",
        "down" => "↓",
        "left" => "←",
        "right" => "→",
        "pageup" => "pgup",
        "pagedown" => "pgdn",
        other => other,
    }
}

/// Whether the last scan found a cause for an object that a patch may end.
fn has_cause(app: &App, object: &ObjectRef) -> bool {
    if fix::update::is_deleting_class(app, object) {
        return true;
    }
    let scan = app.scans.found.as_ref();
    let diagnosis = scan.and_then(|scan| scan.diagnoses.get(object));
    diagnosis.is_some_and(|diagnosis| {
        diagnosis
            .first()
            .is_some_and(|cause| cause.fix.via == Via::Git)
    }) && app.incidents.recovering(object).is_none()
}

fn is_unconfirmed(cause: &Cause) -> bool {
    cause.certainty() != Certainty::Confirmed.as_str()
}

pub(super) const fn needs_object(act: Act) -> bool {
    matches!(
        act,
        Act::Open
            | Act::Describe
            | Act::Pods
            | Act::Scale
            | Act::Diagnose
            | Act::Fix
            | Act::Ask
            | Act::Change
            | Act::Timeline
            | Act::Yaml
            | Act::Reveal
            | Act::Logs
            | Act::Shell
            | Act::Debug
            | Act::PortForward
            | Act::OpenUrl
            | Act::CopyUrl
            | Act::Mark
            | Act::Copy
            | Act::Evidence
            | Act::Edit
            | Act::Delete
    )
}

/// Whether a key has an effect on an object.
pub(super) fn works(app: &App, act: Act, object: &ObjectRef) -> bool {
    match act {
        Act::Ask => app.has_assistant,
        Act::Snooze => app.is_live(),
        Act::Yaml => crate::tui::resources::names::is_api_kind(app, &object.kind),
        Act::Reveal => is_secret(object) && app.glass.seal().is_none(),
        Act::Logs => has_log(app, object),
        Act::Pods => has_pod_table(&app.inventory, object),
        Act::Scale => matches!(&*object.kind, "Deployment" | "StatefulSet"),
        Act::Shell => interactive::applies(app, Purpose::Shell, object),
        Act::Debug => interactive::applies(app, Purpose::Debug, object),
        Act::PortForward => forwards::is_possible(app, object),
        Act::OpenUrl | Act::CopyUrl => crate::insight::addresses::urls::has_urls(&object.kind),
        Act::Change if is_alert(object) => true,
        // marking rows is only useful for changing them together
        Act::Change | Act::Mark => can_change(app, object),
        Act::Edit if object.is_guest() => app.glass.seal().is_none(),
        Act::Edit | Act::Delete => {
            app.glass.seal().is_none() && app.inventory.api_kind(&object.kind).is_some()
        }
        Act::Diagnose | Act::Timeline => !matches!(&*object.kind, "task" | "probe"),
        _ => true,
    }
}

fn can_change(app: &App, object: &ObjectRef) -> bool {
    let inventory = &app.inventory;
    let found = inventory.object(object);
    let verbs = found.map(|found| Operation::with_deletion(inventory, &found));
    let verbs = verbs.or_else(|| inventory.guest(object).map(Operation::for_guest));
    verbs.is_some_and(|verbs| !verbs.is_empty()) || inventory.needs_supplement(object)
}

const OVERVIEW: &[Hint] = &[
    (Act::Open, "open"),
    (Act::Diagnose, "diagnose"),
    (Act::Fix, "fix"),
    (Act::Pull, "pull"),
    (Act::Push, "push"),
    (Act::Snooze, "snooze"),
    (Act::Command, "command"),
    (Act::NextPane, "next pane"),
    (Act::History, "history"),
    (Act::Pane(1), "-6 zoom"),
    (Act::Filter, "filter"),
    (Act::Timeline, "timeline"),
    (Act::WhatIf, "what if"),
    (Act::Logs, "logs"),
    (Act::Quit, "quit"),
    (Act::Help, "keys"),
];
const TABLE: &[Hint] = &[
    (Act::Open, "open"),
    (Act::Pods, "pods"),
    (Act::Describe, "describe"),
    (Act::Reveal, "reveal"),
    (Act::OpenUrl, "open URL"),
    (Act::CopyUrl, "copy URL"),
    (Act::Diagnose, "diagnose"),
    (Act::Fix, "fix"),
    (Act::Change, "actions"),
    (Act::Filter, "filter"),
    (Act::Scale, "scale"),
    (Act::Command, "command"),
    (Act::NextPane, "incidents"),
    (Act::Sort, "sort"),
    (Act::Timeline, "timeline"),
    (Act::Side, "details"),
    (Act::Columns, "columns"),
    (Act::Yaml, "yaml"),
    (Act::Logs, "logs"),
    (Act::Shell, "shell"),
    (Act::Debug, "debug"),
    (Act::PortForward, "forward"),
    (Act::Mark, "mark"),
    (Act::Back, "back"),
    (Act::Edit, "edit"),
    (Act::Delete, "delete"),
    (Act::Help, "keys"),
];
const INCIDENTS: &[Hint] = &[
    (Act::Open, "diagnose"),
    (Act::Fix, "fix"),
    (Act::Snooze, "snooze"),
    (Act::NextPane, "symptoms"),
    (Act::Change, "actions"),
    (Act::Filter, "filter"),
    (Act::Command, "command"),
    (Act::Timeline, "timeline"),
    (Act::Sort, "sort"),
    (Act::Side, "details"),
    (Act::Yaml, "yaml"),
    (Act::Logs, "logs"),
    (Act::Ask, "ask"),
    (Act::Back, "back"),
    (Act::Help, "keys"),
];
const OBJECT: &[Hint] = &[
    (Act::Open, "open link"),
    (Act::NextPane, "next link"),
    (Act::Pods, "pods"),
    (Act::Reveal, "reveal"),
    (Act::OpenUrl, "open URL"),
    (Act::CopyUrl, "copy URL"),
    (Act::Diagnose, "diagnose"),
    (Act::Timeline, "timeline"),
    (Act::Mark, "fold"),
    (Act::Yaml, "yaml"),
    (Act::Logs, "logs"),
    (Act::Change, "actions"),
    (Act::Shell, "shell"),
    (Act::Debug, "debug"),
    (Act::PortForward, "forward"),
    (Act::Copy, "copy"),
    (Act::Back, "back"),
    (Act::Edit, "edit"),
    (Act::Delete, "delete"),
    (Act::Help, "keys"),
];
const LOG: &[Hint] = &[
    (Act::Filter, "search"),
    (Act::LogFilter, "filter"),
    (Act::NextError, "next error"),
    (Act::Container, "container"),
    (Act::Previous, "previous run"),
    (Act::TimeRange, "time range"),
    (Act::Templates, "group lines"),
    (Act::Raw, "raw JSON"),
    (Act::Follow, "follow"),
    (Act::Wrap, "wrap"),
    (Act::Timestamps, "timestamps"),
    (Act::SearchNext, "next match"),
    (Act::Save, "save"),
    (Act::Back, "back"),
    (Act::Help, "keys"),
];
const TEMPLATES: &[Hint] = &[
    (Act::Open, "its lines"),
    (Act::LogFilter, "filter"),
    (Act::Right, "scroll"),
    (Act::Copy, "copy"),
    (Act::Back, "back"),
];
const OUTPUT: &[Hint] = &[
    (Act::Filter, "search"),
    (Act::SearchNext, "next match"),
    (Act::Wrap, "wrap"),
    (Act::Save, "save"),
    (Act::Back, "stop and go back"),
];
const TEXT: &[Hint] = &[
    (Act::Filter, "search"),
    (Act::SearchNext, "next match"),
    (Act::Wrap, "wrap"),
    (Act::Save, "save"),
    (Act::Back, "back"),
];
const CAPACITY: &[Hint] = &[
    (Act::Fix, "patch"),
    (Act::Open, "open"),
    (Act::WhatIf, "what if"),
    (Act::Filter, "filter"),
    (Act::Command, "command"),
    (Act::Back, "back"),
    (Act::Save, "save"),
    (Act::Help, "keys"),
];
const JOURNAL: &[Hint] = &[
    (Act::Open, "record"),
    (Act::Yaml, "all in full"),
    (Act::Filter, "filter"),
    (Act::Sort, "sort"),
    (Act::Back, "back"),
    (Act::Help, "keys"),
];
const HISTORY: &[Hint] = &[
    (Act::Open, "story"),
    (Act::Filter, "filter"),
    (Act::Diagnose, "diagnose"),
    (Act::Timeline, "timeline"),
    (Act::Sort, "sort"),
    (Act::Back, "back"),
    (Act::Save, "save"),
    (Act::Side, "details"),
    (Act::Help, "keys"),
];
const STORY: &[Hint] = &[
    (Act::Open, "open object"),
    (Act::Diagnose, "diagnose"),
    (Act::Timeline, "timeline"),
    (Act::Copy, "copy"),
    (Act::Back, "back"),
    (Act::Save, "save"),
    (Act::Help, "keys"),
];
const RULES: &[Hint] = &[
    (Act::Open, "findings"),
    (Act::Filter, "filter all findings"),
    (Act::Command, "command"),
    (Act::Sort, "sort"),
    (Act::Namespace, "namespace"),
    (Act::Back, "back"),
    (Act::Help, "keys"),
];
const FINDINGS: &[Hint] = &[
    (Act::Open, "details and patch"),
    (Act::Fix, "fix"),
    (Act::Copy, "copy patch"),
    (Act::Filter, "filter"),
    (Act::Command, "command"),
    (Act::Sort, "sort"),
    (Act::Namespace, "namespace"),
    (Act::Side, "details"),
    (Act::Yaml, "yaml"),
    (Act::Back, "back"),
    (Act::Help, "keys"),
];
const FINDING: &[Hint] = &[
    (Act::Fix, "fix"),
    (Act::Copy, "copy patch"),
    (Act::Open, "open link"),
    (Act::Yaml, "yaml"),
    (Act::Change, "actions"),
    (Act::Back, "back"),
    (Act::Help, "keys"),
];
const FIX: &[Hint] = &[
    (Act::FixFetch, "pull the chart"),
    (Act::Pull, "pull"),
    (Act::FixPush, "commit and push"),
    (Act::FixCommit, "commit"),
    (Act::FixValue, "change value"),
    (Act::FixEdit, "editor"),
    (Act::FixMessage, "message"),
    (Act::FixRefresh, "refresh"),
    (Act::FixSync, "sync"),
    (Act::Note, "PROGRESS.md"),
    (Act::Copy, "copy patch"),
    (Act::Open, "details"),
    (Act::Back, "back"),
    (Act::Help, "keys"),
];
const ASSISTANT: &[Hint] = &[
    (Act::Open, "set up"),
    (Act::AskSend, "send"),
    (Act::AskCancel, "cancel"),
    (Act::Learn, "save runbook"),
    (Act::Fix, "fix"),
    (Act::AskRun, "use command"),
    (Act::NextPane, "next command"),
    (Act::Ask, "ask again"),
    (Act::Back, "back"),
    (Act::Help, "keys"),
];

fn of_screen(top: Option<&Screen>) -> &'static [Hint] {
    match top {
        None => OVERVIEW,
        Some(Screen::Table(table)) => match table.view {
            TableId::Findings if table.finding().is_none() => RULES,
            TableId::Findings => FINDINGS,
            TableId::History => HISTORY,
            TableId::Journal => JOURNAL,
            TableId::Incidents => INCIDENTS,
            _ => TABLE,
        },
        Some(Screen::Detail(detail)) if detail.finding.is_some() => FINDING,
        Some(Screen::Detail(detail)) if detail.story.is_some() => STORY,
        Some(Screen::Detail(_)) => OBJECT,
        Some(Screen::Text(view)) if view.shows_templates() => TEMPLATES,
        Some(screen @ Screen::Text(_)) if command::is_running(screen) => OUTPUT,
        Some(Screen::Text(view)) if command::is_output(&view.about) => TEXT,
        Some(Screen::Text(view)) if logs::is_task(&view.about) => TEXT,
        Some(Screen::Text(view)) if view.log.is_some() => LOG,
        Some(Screen::Text(_)) => TEXT,
        Some(Screen::Guide(guide)) => of_guide(guide),
        Some(Screen::Capacity(_)) => CAPACITY,
        Some(Screen::Fix(_)) => FIX,
        Some(Screen::Assistant(_)) => ASSISTANT,
    }
}

const HEALTHY: &[Hint] = &[
    (Act::Open, "details"),
    (Act::Timeline, "timeline"),
    (Act::Right, "scroll"),
    (Act::Logs, "logs"),
    (Act::Inside, "check inside"),
    (Act::Change, "actions"),
    (Act::Back, "back"),
];
const ALERT: &[Hint] = &[
    (Act::Open, "labels"),
    (Act::Diagnose, "diagnose object"),
    (Act::Change, "silence"),
    (Act::Container, "copy runbook URL"),
    (Act::Yaml, "yaml"),
    (Act::Right, "scroll"),
    (Act::Back, "back"),
];
const ONE_CAUSE: &[Hint] = &[
    (Act::Fix, "fix"),
    (Act::Open, "details"),
    (Act::SearchNext, "next step"),
    (Act::Ask, "ask"),
    (Act::Container, "copy command"),
    (Act::NextPane, "checks"),
    (Act::Order, "what it blocks"),
    (Act::Logs, "log"),
    (Act::Inside, "check inside"),
    (Act::Right, "scroll"),
    (Act::Side, "object"),
    (Act::Change, "actions"),
    (Act::Timeline, "timeline"),
    (Act::Back, "back"),
    (Act::Help, "keys"),
];
const SEVERAL_CAUSES: &[Hint] = &[
    (Act::Fix, "fix"),
    (Act::Open, "details"),
    (Act::SearchNext, "next step"),
    (Act::Ask, "ask"),
    (Act::Container, "copy command"),
    (Act::NextPane, "checks"),
    (Act::Order, "what it blocks"),
    (Act::Down, "next cause"),
    (Act::Logs, "log"),
    (Act::Inside, "check inside"),
    (Act::Right, "scroll"),
    (Act::Side, "object"),
    (Act::Change, "actions"),
    (Act::Back, "back"),
    (Act::Help, "keys"),
];
const CHECKS: &[Hint] = &[
    (Act::NextPane, "evidence and fix"),
    (Act::Order, "what it blocks"),
    (Act::Inside, "check inside"),
    (Act::Right, "scroll"),
    (Act::Open, "details"),
    (Act::Change, "actions"),
    (Act::Back, "back"),
];

fn of_guide(guide: &Guide) -> &'static [Hint] {
    let causes = match &guide.diagnosis {
        Some(diagnosis) if diagnosis.fault && !guide.unknown => diagnosis.causes.len(),
        _ => return HEALTHY,
    };
    match causes {
        _ if guide.checks_focused => CHECKS,
        0 | 1 => ONE_CAUSE,
        _ => SEVERAL_CAUSES,
    }
}
