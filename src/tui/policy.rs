//! The rules of the house on the screen: when they are held against the cluster, and what came of it.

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

/// Seconds after which findings are made anew where something changed.
const ANEW_AFTER: i64 = 60;

/// What the rules found. It is kept as long as its table is open.
pub(super) struct Judged {
    pub findings: Vec<Arc<Finding>>,
    /// What could not be judged, a line each.
    gaps: Vec<String>,
    of: Of,
}

/// What was judged.
#[derive(Clone, PartialEq)]
pub(super) struct Of {
    facts: u64,
    namespace: Option<String>,
    at: Time,
}

/// Asks for findings where their table is open and has none, or old ones; forgets them once it is closed.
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

/// Takes in what the rules found, where it is still what was asked for.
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

/// How many findings there are of the worse sorts, for the title.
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

/// What could not be judged, a line each: `redbutton policy` tells all of it.
pub(super) fn gaps(app: &App, width: u16) -> Vec<Line<'static>> {
    let gaps = app.judged.iter().flat_map(|judged| &judged.gaps);
    let room = usize::from(width).saturating_sub(4);
    gaps.map(|gap| Line::styled(format!(" ? {}", fit(gap, room)), app.theme.warning()))
        .collect()
}

/// What stands in place of findings that are not there.
pub(super) fn nothing(app: &App) -> String {
    match &app.judged {
        None => "◌ Holding the rules against what there is.".into(),
        Some(_) => "● All rules are kept.".into(),
    }
}

/// The patch of the finding that is looked at.
pub(super) fn patch(app: &App) -> Option<String> {
    let finding = match app.stack.last()? {
        Screen::Table(table) => table.finding(),
        Screen::Detail(detail) => detail.finding.clone(),
        _ => None,
    };
    finding?.fix.patch.clone()
}
