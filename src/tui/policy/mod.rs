//! Policy checks in the UI: schedules them and holds their findings.

pub(super) mod groups;
pub(super) mod state;

use std::sync::Arc;

use ratatui::text::Line;

use super::{
    app::{App, Screen, StartMode},
    channel::Job,
    resources::namespace,
    table::id::TableId,
};
use crate::{
    domain::{Freshness, Kind},
    insight::policy::{Evaluation, Finding, Severity},
    text::fit,
};
use state::{PolicyInput, PolicyResult};

/// Seconds after which the checks run again if the inventory has changed.
const RECHECK_AFTER_SECS: i64 = 60;

/// Requests a policy run if the findings table is open and its findings are missing or stale.
/// Discards them once the table is closed.
pub(super) fn check_if_due(app: &mut App, tick: bool) {
    let is_table =
        |screen: &Screen| matches!(screen, Screen::Table(table) if table.view == TableId::Findings);
    if !app.stack.iter().any(is_table) {
        recheck(app);
        return;
    }
    let current = PolicyInput {
        facts: app.inventory.facts(),
        namespace: app.namespace.clone(),
        at: app.now,
        is_loading: is_loading(app),
    };
    let is_current = |input: &PolicyInput| {
        let is_old = current.at.duration_since(input.at).as_secs() >= RECHECK_AFTER_SECS;
        input.namespace == current.namespace
            && (!input.is_loading || current.is_loading)
            && (input.facts == current.facts || !is_old || !tick)
    };
    let existing = app
        .running_policy_check
        .as_ref()
        .or(app.policy_results.as_ref().map(|result| &result.input));
    if existing.is_some_and(is_current) {
        return;
    }
    app.running_policy_check = Some(current.clone());
    app.outbox.push(Job::CheckPolicy {
        inventory: Box::new(app.inventory.clone()),
        namespace: current.namespace,
        now: current.at,
    });
}

fn is_loading(app: &App) -> bool {
    let is_pending = |kind: &Kind| {
        let freshness = namespace::freshness(app, *kind);
        matches!(freshness, Freshness::Waiting | Freshness::Loading(..))
    };
    app.opening == StartMode::Live && Kind::ALL.iter().any(is_pending)
}

/// Discards the findings, so that the checks run again if their table is open.
pub(super) fn recheck(app: &mut App) {
    app.policy_results = None;
    app.running_policy_check = None;
}

/// Stores the findings if they match the pending request.
pub(super) fn on_checked(app: &mut App, evaluation: Evaluation, namespace: Option<&str>) {
    let pending = app
        .running_policy_check
        .take_if(|input| input.namespace.as_deref() == namespace);
    let Some(input) = pending else { return };
    let gaps = evaluation.gaps();
    let findings: Vec<_> = evaluation.findings.into_iter().map(Arc::new).collect();
    app.set_findings(PolicyResult {
        groups: groups::FindingGroup::all(&findings),
        findings,
        gaps,
        input,
    });
}

/// Formats the number of critical and high findings for the title.
pub(super) fn counts(app: &App) -> String {
    let findings = app
        .policy_results
        .as_ref()
        .map_or(&[] as &[_], |result| &result.findings);
    let count = |severity: Severity| {
        findings
            .iter()
            .filter(|finding| finding.severity == severity && finding.suppressed.is_none())
            .count()
    };
    [Severity::Critical, Severity::High]
        .into_iter()
        .map(|severity| (count(severity), severity))
        .filter(|(count, _)| *count > 0)
        .map(|(count, severity)| format!(" · {count} {}", severity.as_str()))
        .collect()
}

/// Renders one line for each thing that could not be checked. `redbutton policy` shows the full
/// text.
pub(super) fn gaps(app: &App, width: u16) -> Vec<Line<'static>> {
    let gaps = app.policy_results.iter().flat_map(|result| &result.gaps);
    let room = usize::from(width).saturating_sub(4);
    gaps.map(|gap| Line::styled(format!(" ? {}", fit(gap, room)), app.theme.warning()))
        .collect()
}

/// Returns the text to show when there are no findings.
pub(super) fn empty_message(app: &App) -> String {
    match &app.policy_results {
        Some(result) if !result.input.is_loading => "● No policy violations.".into(),
        _ => "◌ Running the policy checks.".into(),
    }
}

/// Returns the selected finding.
pub(super) fn selected(app: &App) -> Option<Arc<Finding>> {
    match app.stack.last()? {
        Screen::Table(table) => table.finding(),
        Screen::Detail(detail) => detail.finding.clone(),
        _ => None,
    }
}

/// Returns the patch of the selected finding.
pub(super) fn patch(app: &App) -> Option<String> {
    selected(app)?.fix.patch.clone()
}
