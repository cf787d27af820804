//! Parts that the diagnosis screens of healthy and of faulty objects share.

use ratatui::{Frame, layout::Rect, text::Line, widgets::Paragraph};

use super::checks::{Disclosure, checks, provisioning_steps};
use crate::{
    domain::ObjectRef,
    insight::diagnosis::Diagnosis,
    tui::{
        alerts,
        app::App,
        keymap::action::Act,
        pager::logs::{is_task, task_title},
        widgets::{more_lines, on_border, panel, rule},
    },
};

/// Draws one pane. Only the focused pane has a scroll `offset`. The border shows how many lines are
/// hidden and the key that reveals them. Returns the number of lines that do not fit.
pub(super) fn draw_pane(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    title: &str,
    lines: Vec<Line<'static>>,
    offset: Option<&mut usize>,
    scrolls_with: Act,
) -> usize {
    let focused = offset.is_some();
    let inner = panel(frame, area, &app.theme, title, "", focused);
    let overflow = lines.len().saturating_sub(usize::from(inner.height));
    let above = offset.map_or(0, |offset| {
        *offset = (*offset).min(overflow);
        *offset
    });
    let below = overflow - above;
    let shown: Vec<Line<'static>> = lines.into_iter().skip(above).collect();
    frame.render_widget(Paragraph::new(shown), inner);
    if below > 0 {
        let act = if focused { scrolls_with } else { Act::NextPane };
        let hint = more_lines(below, app.keys.key(act));
        on_border(frame, inner, &hint, app.theme.dim());
    }
    overflow
}

/// Returns the short name of an object. A task is named after what it did, because its own name is
/// not informative.
pub(super) fn display_name(object: &ObjectRef) -> String {
    if is_task(object) {
        format!("task {}", task_title(object))
    } else {
        object.short()
    }
}

/// Renders the alerts, the checks and, among all checks of a PVC, its provisioning steps.
pub(super) fn check_sections(
    app: &App,
    diagnosis: &Diagnosis,
    disclosure: Disclosure,
    width: usize,
) -> Vec<Line<'static>> {
    let mut lines = alerts::view::sections(
        app,
        &diagnosis.subject,
        disclosure == Disclosure::All,
        width,
    );
    let steps = match disclosure {
        Disclosure::All => provisioning_steps(app, diagnosis, width),
        Disclosure::Problems | Disclosure::ShortProblems => Vec::new(),
    };
    let parts = [
        ("Checks", checks(app, diagnosis, disclosure, width)),
        ("Provisioning steps", steps),
    ];
    for (title, part) in parts.into_iter().filter(|(_, part)| !part.is_empty()) {
        lines.extend([Line::raw(""), rule(&app.theme, title, width)]);
        lines.extend(part);
    }
    lines
}
