//! The diagnosis screen's checks, and the provisioning steps of a PVC.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    domain::{CompactSort, counted},
    insight::{
        StageStatus,
        diagnosis::{CheckResult, Conclusion, Diagnosis},
        storage_path,
    },
    text::{clean, fit, fit_name, width as cells, wrap, wrap_within},
    tui::{app::App, keymap::action::Act},
};

/// Maximum number of lines for the detail of a check, where room is short.
const DETAIL_LINES: usize = 3;

/// How much of the checks is shown.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Disclosure {
    All,
    /// The checks that passed are only counted.
    Problems,
    /// The same, and long details are cut.
    ShortProblems,
}

/// Renders the checks with their results: failed checks first, those that passed last.
pub(super) fn checks(
    app: &App,
    diagnosis: &Diagnosis,
    disclosure: Disclosure,
    width: usize,
) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let mut lines = Vec::new();
    let (mut checks, folded): (Vec<_>, Vec<_>) = diagnosis
        .checks
        .iter()
        .partition(|check| disclosure == Disclosure::All || check.result != CheckResult::Pass);
    let max_lines = match disclosure {
        Disclosure::ShortProblems => DETAIL_LINES,
        Disclosure::All | Disclosure::Problems => usize::MAX,
    };
    checks.compact_sort_by_key(|check| match check.result {
        CheckResult::Fail => 0,
        CheckResult::Unknown | CheckResult::Skipped => 1,
        CheckResult::Pass => 2,
    });
    for check in checks {
        let (mark, style) = match check.result {
            CheckResult::Pass => ("●", theme.good()),
            CheckResult::Fail => ("✖", theme.broken()),
            CheckResult::Unknown => ("?", theme.warning()),
            CheckResult::Skipped => ("-", theme.dim()),
        };
        let passed = check.result == CheckResult::Pass;
        let title_style = if passed { theme.dim() } else { theme.text() };
        let [title, detail] = [&check.title, &check.detail].map(|text| match disclosure {
            Disclosure::All => clean(text).into_owned(),
            _ => fit_words(&clean(text), width.saturating_sub(6)),
        });
        let fits_inline = cells(&title) + cells(&detail) + 6 <= width;
        let mut titles = wrap(&title, width.saturating_sub(4)).into_iter();
        let mut spans = vec![
            Span::styled(format!(" {mark} "), style),
            Span::styled(titles.next().unwrap_or_default(), title_style),
        ];
        if fits_inline {
            spans.push(Span::styled(format!("  {detail}"), theme.dim()));
        }
        lines.push(Line::from(spans));
        lines.extend(titles.map(|text| Line::styled(format!("   {text}"), title_style)));
        if !fits_inline && !detail.is_empty() {
            let rest = wrap_within(&detail, width.saturating_sub(6), max_lines);
            lines.extend(
                rest.into_iter()
                    .map(|text| Line::styled(format!("     {text}"), theme.dim())),
            );
        }
    }
    if !folded.is_empty() {
        let count = counted(folded.len(), "check");
        let key = app.keys.key(Act::NextPane);
        lines.push(Line::from(vec![
            Span::styled(" ● ", theme.good()),
            Span::styled(format!("{count} passed: {key} opens"), theme.dim()),
        ]));
    }
    lines
}

/// Shortens each name that wrapping would break.
fn fit_words(text: &str, width: usize) -> String {
    Vec::from_iter(text.split(' ').map(|word| fit_name(word, width))).join(" ")
}

fn stage_style(app: &App, status: StageStatus) -> Style {
    match status {
        StageStatus::Passed => app.theme.good(),
        StageStatus::Stuck => app.theme.broken(),
        StageStatus::Waits => app.theme.accent(),
        StageStatus::Ahead => app.theme.dim(),
    }
}

/// Renders in one line where a repair, a stuck volume or a Secret has stopped.
pub(crate) fn stuck_stages(app: &App, diagnosis: &Conclusion) -> Option<Line<'static>> {
    let mut spans = Vec::new();
    for (name, status) in diagnosis.stages(&app.inventory) {
        let style = stage_style(app, status);
        let label = if status == StageStatus::Stuck {
            style
        } else {
            app.theme.dim()
        };
        let gap = if spans.is_empty() { " " } else { "  " };
        spans.push(Span::styled(format!("{gap}{name} "), label));
        spans.push(Span::styled(status.symbol(), style));
    }
    (!spans.is_empty()).then(|| Line::from(spans))
}

/// Renders the provisioning steps of a PVC and marks the one it has reached.
pub(crate) fn provisioning_steps(
    app: &App,
    diagnosis: &Diagnosis,
    width: usize,
) -> Vec<Line<'static>> {
    let theme = &app.theme;
    if &*diagnosis.subject.kind != "PersistentVolumeClaim" {
        return Vec::new();
    }
    let Some(claim) = app.inventory.claims.get(&diagnosis.subject.key) else {
        return Vec::new();
    };
    let mut lines = Vec::new();
    for stage in storage_path(&app.inventory, claim, diagnosis) {
        let mark = stage.stand.symbol();
        let style = stage_style(app, stage.stand);
        let status = match stage.stand {
            StageStatus::Passed => clean(&stage.answer).into_owned(),
            StageStatus::Stuck => "no ◀ stuck here".into(),
            StageStatus::Waits => "◀ waiting here".into(),
            StageStatus::Ahead => String::new(),
        };
        let question_style = if stage.stand == StageStatus::Ahead {
            theme.dim()
        } else {
            theme.text()
        };
        let is_current = matches!(stage.stand, StageStatus::Stuck | StageStatus::Waits);
        lines.push(Line::from(vec![
            Span::styled(format!(" {mark} "), style),
            Span::styled(format!("{:<19}", stage.question), question_style),
            Span::styled(
                fit(&status, width.saturating_sub(23)),
                if is_current { style } else { theme.dim() },
            ),
        ]));
        if is_current {
            let rest = wrap(&clean(&stage.answer), width.saturating_sub(7));
            lines.extend(rest.into_iter().enumerate().map(|(at, text)| {
                let branch = if at == 0 { "└─" } else { "  " };
                Line::styled(format!("   {branch} {text}"), theme.text())
            }));
        }
    }
    lines
}
