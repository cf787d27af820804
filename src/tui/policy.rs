//! Policy checks in the UI: schedules them and holds their findings.

use std::sync::Arc;

use ratatui::text::Line;

use super::{
    app::{App, Screen},
    msg::Effect,
    table::kinds::View,
    text::fit,
};
use crate::{
    domain::Time,
    insight::policy::{Finding, Judgement, Severity},
};

/// Seconds after which the checks run again if the inventory has changed.
const ANEW_AFTER: i64 = 60;

/// The result of the policy checks. It is kept while the findings table is open.
pub(super) struct Judged {
    pub findings: Vec<Arc<Finding>>,
    /// One line for each thing that could not be checked.
    gaps: Vec<String>,
    of: Of,
}

/// Identifies the input of a policy run.
#[derive(Clone, PartialEq)]
pub(super) struct Of {
    facts: u64,
    namespace: Option<String>,
    at: Time,
}

/// Requests a policy run if the findings table is open and its findings are missing or stale.
/// Discards them once the table is closed.
pub(super) fn ask(app: &mut App, tick: bool) -> Option<Effect> {
    let is_table =
        |screen: &Screen| matches!(screen, Screen::Table(table) if table.view == View::Findings);
    if !app.stack.iter().any(is_table) {
        app.judged = None;
        app.judging = None;
        return None;
    }
    let now = Of {
        facts: app.inventory.facts(),
        namespace: app.namespace.clone(),
        at: app.now,
    };
    let holds = |of: &Of| {
        let is_old = now.at.duration_since(of.at).as_secs() >= ANEW_AFTER;
        of.namespace == now.namespace && (of.facts == now.facts || !is_old || !tick)
    };
    let held = app
        .judging
        .as_ref()
        .or(app.judged.as_ref().map(|judged| &judged.of));
    if held.is_some_and(holds) {
        return None;
    }
    app.judging = Some(now.clone());
    Some(Effect::Judge {
        inventory: Box::new(app.inventory.clone()),
        namespace: now.namespace,
        now: now.at,
    })
}

/// Stores the findings if they match the pending request.
pub(super) fn judged(app: &mut App, judgement: Judgement, namespace: Option<&str>) {
    let asked = app
        .judging
        .take_if(|of| of.namespace.as_deref() == namespace);
    let Some(of) = asked else { return };
    let gaps = judgement.gaps();
    app.take_findings(Judged {
        findings: judgement.findings.into_iter().map(Arc::new).collect(),
        gaps,
        of,
    });
}

/// Formats the number of critical and high findings for the title.
pub(super) fn counts(app: &App) -> String {
    let findings = app
        .judged
        .as_ref()
        .map_or(&[] as &[_], |judged| &judged.findings);
    let count = |severity: Severity| {
        findings
            .iter()
            .filter(|one| one.severity == severity && one.suppressed.is_none())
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
    let gaps = app.judged.iter().flat_map(|judged| &judged.gaps);
    let room = usize::from(width).saturating_sub(4);
    gaps.map(|gap| Line::styled(format!(" ? {}", fit(gap, room)), app.theme.warning()))
        .collect()
}

/// Returns the text to show when there are no findings.
pub(super) fn nothing(app: &App) -> String {
    match &app.judged {
        None => "◌ Running the policy checks.".into(),
        Some(_) => "● No policy violations.".into(),
    }
}

/// Returns the patch of the selected finding.
pub(super) fn patch(app: &App) -> Option<String> {
    let finding = match app.stack.last()? {
        Screen::Table(table) => table.finding(),
        Screen::Detail(detail) => detail.finding.clone(),
        _ => None,
    };
    finding?.fix.patch.clone()
}
