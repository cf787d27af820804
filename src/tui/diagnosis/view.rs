//! Draws the diagnosis screen: the cause, its evidence and its fix, beside what it blocks and the checks.

use ratatui::{
    Frame,
    layout::{Constraint, Layout, Rect},
    style::Style,
    text::{Line, Span},
    widgets::Paragraph,
};

use super::{
    affected::blocked_lines,
    cause,
    checks::{Disclosure, stuck_stages},
    healthy::{draw_healthy, unknown},
    parts::{check_sections, display_name, draw_pane},
    state::Guide,
};
use crate::{
    domain::{Object, ObjectRef},
    insight::{alerts::is_alert, capacity::Level, diagnosis::Diagnosis},
    text::{bytes, clean, fit, pad, width as cells, wrap_within},
    tui::{
        alerts,
        app::App,
        keymap::action::Act,
        kinds::incident_level,
        overview::spread,
        theme::Theme,
        widgets::{more_lines, on_border, panel},
    },
};

/// Minimum width at which the checks are shown beside the cause.
const TWO_COLUMN_WIDTH: u16 = 110;
/// The list of causes takes at most this many lines, or a fifth of the height if that is more.
const CAUSE_LINES: usize = 4;

/// Draws the diagnosis screen.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, guide: &mut Guide) {
    let theme = &app.theme;
    if is_alert(&guide.subject) {
        let (width, _) = inside(area);
        let lines = alerts::view::stand_alone(app, &guide.subject, width);
        let title = format!("alert {}", clean(&guide.subject.key.name));
        guide.scrolls = draw_pane(
            frame,
            area,
            app,
            &title,
            lines,
            Some(&mut guide.offset),
            Act::Down,
        ) > 0;
        return;
    }
    let diagnosis = if guide.unknown {
        None
    } else {
        guide.diagnosis.as_deref()
    };
    let Some(diagnosis) = diagnosis else {
        guide.scrolls = false;
        return unknown(frame, area, theme, guide);
    };
    let mut offset = guide.offset;
    let draw = if diagnosis.fault {
        draw_faulty
    } else {
        draw_healthy
    };
    let hidden = draw(frame, area, app, (&*guide, diagnosis), &mut offset);
    (guide.offset, guide.scrolls) = (offset, hidden > 0);
    guide.shows_step &= guide.runs.values().any(|run| run.id.is_some());
}

/// Draws the view for an object with a fault. Returns the number of lines of the focused pane that
/// do not fit.
fn draw_faulty(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    (guide, diagnosis): (&Guide, &Diagnosis),
    offset: &mut usize,
) -> usize {
    let stages = guide
        .diagnosis
        .as_ref()
        .and_then(|found| stuck_stages(app, found));
    let height = Constraint::Length(1 + u16::from(stages.is_some()));
    let [head, area] = Layout::vertical([height, Constraint::Min(5)]).areas(area);
    let mut lines = vec![headline(app, guide, diagnosis, usize::from(head.width))];
    lines.extend(stages);
    frame.render_widget(Paragraph::new(lines), head);
    // Among several causes, up and down select one.
    let (area, scrolls_with) = match diagnosis.causes.len() {
        0 | 1 => (area, Act::Down),
        _ => (draw_causes(frame, area, app, guide, diagnosis), Act::Right),
    };
    let draw_cause = |frame: &mut Frame<'_>, area: Rect, mut offset: Option<&mut usize>| {
        let (title, lines) = cause::pane(app, guide, diagnosis, inside(area));
        let step = lines.iter().position(|line| {
            line.spans
                .first()
                .is_some_and(|head| head.content == super::evidence::SELECTED)
        });
        if guide.shows_step
            && let Some((offset, step)) = offset.as_deref_mut().zip(step)
        {
            // The lower half has room for the result of a check.
            let (_, height) = inside(area);
            *offset = step.saturating_sub(height / 2);
        }
        draw_pane(frame, area, app, &title, lines, offset, scrolls_with)
    };
    let draw_checks = |frame: &mut Frame<'_>, area: Rect, offset: Option<&mut usize>| {
        let lines = checks_pane(app, guide, diagnosis, inside(area));
        draw_pane(
            frame,
            area,
            app,
            "Impact and checks",
            lines,
            offset,
            scrolls_with,
        )
    };
    let [left, right] = Layout::horizontal([Constraint::Fill(3), Constraint::Fill(2)]).areas(area);
    match (area.width >= TWO_COLUMN_WIDTH, guide.checks_focused) {
        (true, true) => {
            draw_cause(frame, left, None);
            draw_checks(frame, right, Some(offset))
        }
        (true, false) => {
            draw_checks(frame, right, None);
            draw_cause(frame, left, Some(offset))
        }
        (false, true) => draw_checks(frame, area, Some(offset)),
        (false, false) => draw_cause(frame, area, Some(offset)),
    }
}

/// Draws the list of causes at the top of `area`. Returns the area below it.
fn draw_causes(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    guide: &Guide,
    diagnosis: &Diagnosis,
) -> Rect {
    let theme = &app.theme;
    let (width, _) = inside(area);
    let (lines, chosen) = causes(theme, guide, diagnosis, width);
    let max_lines = CAUSE_LINES.max(usize::from(area.height) / 5);
    let room = lines.len().min(max_lines);
    let height = u16::try_from(room + 2).unwrap_or(u16::MAX);
    let parts = [Constraint::Length(height), Constraint::Min(5)];
    let [top, below] = Layout::vertical(parts).areas(area);
    let title = format!("Causes · {}", diagnosis.causes.len());
    let inner = panel(frame, top, theme, &title, "", false);
    let above = chosen.end.saturating_sub(room).min(chosen.start);
    let hidden = lines.len().saturating_sub(above + room);
    let shown: Vec<Line<'static>> = lines.into_iter().skip(above).collect();
    frame.render_widget(Paragraph::new(shown), inner);
    if hidden > 0 {
        let hint = more_lines(hidden, app.keys.key(Act::Down));
        on_border(frame, inner, &hint, theme.dim());
    }
    below
}

/// Renders what the incident blocks, its alerts and the checks.
fn checks_pane(
    app: &App,
    guide: &Guide,
    diagnosis: &Diagnosis,
    (width, height): (usize, usize),
) -> Vec<Line<'static>> {
    let render = |disclosure| {
        let blocked = blocked_lines(app, &guide.subject, width);
        let checks = check_sections(app, diagnosis, disclosure, width);
        // each section starts with a blank line, which the first one does not need
        blocked.into_iter().chain(checks).skip(1).collect()
    };
    if guide.checks_focused {
        return render(Disclosure::All);
    }
    let problems: Vec<Line<'static>> = render(Disclosure::Problems);
    if problems.len() <= height {
        return problems;
    }
    render(Disclosure::ShortProblems)
}

/// Returns the width and height inside a border.
fn inside(area: Rect) -> (usize, usize) {
    let less = |cells: u16| usize::from(cells.saturating_sub(2));
    (less(area.width), less(area.height))
}

/// Returns the severity of the subject, matching the list that the view was opened from.
fn level(app: &App, subject: &ObjectRef) -> Level {
    let survey = app.scans.found.as_ref();
    let incident = survey.and_then(|survey| survey.incident_of(subject));
    let mut symptoms = app.derived.totals.symptoms.iter();
    let symptom = symptoms.find(|symptom| symptom.object == *subject);
    match (incident, symptom) {
        (Some(incident), _) if incident.subject == *subject => incident_level(incident),
        (_, Some(symptom)) => symptom.level,
        (Some(incident), None) => incident_level(incident),
        (None, None) => Level::Critical,
    }
}

/// Renders the subject, its state and, if it fits, the date on which the cause was seen before.
fn headline(app: &App, guide: &Guide, diagnosis: &Diagnosis, width: usize) -> Line<'static> {
    let theme = &app.theme;
    let level = level(app, &guide.subject);
    let (symbol, style) = theme.symbol(level);
    let name = display_name(&guide.subject);
    let state = clean(&diagnosis.state).into_owned();
    let about = about(app, &guide.subject);
    let mut left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(name, theme.title(level)),
    ];
    let mut room = width.saturating_sub(left.iter().map(|span| cells(&span.content)).sum());
    for (text, style) in [(state, theme.warning()), (about, theme.dim())] {
        let text = fit(&text, room.saturating_sub(4));
        if !text.is_empty() {
            room -= cells(&text) + 3;
            left.push(Span::styled(format!("   {text}"), style));
        }
    }
    let seen = guide
        .current()
        .map_or(&[] as &[_], |cause| cause.seen.as_slice());
    let right = seen
        .iter()
        .find_map(|seen| day(seen))
        .map(|day| format!("known issue: {day} ({}) ", seen.len()))
        .filter(|label| cells(label) + 3 <= room)
        .map(|label| Span::styled(label, theme.accent()));
    spread(left, right.into_iter().collect(), width)
}

/// Returns a short description of the subject.
fn about(app: &App, subject: &ObjectRef) -> String {
    match app.inventory.object(subject) {
        Some(Object::Claim(claim)) => format!(
            "{} {} {}",
            claim
                .class_name()
                .map_or("default StorageClass", |class| class),
            bytes(claim.requested.value().unsigned_abs()),
            claim.short_modes()
        ),
        Some(Object::Pod(pod)) => pod.node.as_deref().unwrap_or_default().to_owned(),
        Some(Object::App(application)) => application.path().to_owned(),
        _ => String::new(),
    }
}

/// Returns the date that a record starts with, if any.
fn day(seen: &str) -> Option<&str> {
    let day = seen.split(' ').next()?;
    let is_day = day.len() == 10
        && day
            .bytes()
            .all(|byte| byte.is_ascii_digit() || byte == b'-');
    is_day.then_some(day)
}

/// Width of the marker and certainty before the title of a cause.
const CAUSE_HEAD: usize = 13;

/// Renders the causes and returns the line range of the selected one. The others get one line each.
fn causes(
    theme: &Theme,
    guide: &Guide,
    diagnosis: &Diagnosis,
    width: usize,
) -> (Vec<Line<'static>>, std::ops::Range<usize>) {
    let mut lines = Vec::new();
    let mut selected_range = 0..0;
    for (at, cause) in diagnosis.causes.iter().enumerate() {
        let chosen = at == guide.cause;
        let (mark, line_style) = if chosen {
            ("▶", theme.selected())
        } else {
            (" ", Style::default())
        };
        let title_style = if chosen { theme.text() } else { theme.dim() };
        let room = width.saturating_sub(CAUSE_HEAD + 1);
        let from = lines.len();
        let max_lines = if chosen { usize::MAX } else { 1 };
        let titles = wrap_within(&clean(&cause.title), room, max_lines);
        for (nth, text) in titles.into_iter().enumerate() {
            let head = if nth == 0 {
                format!(" {mark} {:<9} ", cause.certainty())
            } else {
                " ".repeat(CAUSE_HEAD)
            };
            lines.push(
                Line::from(vec![
                    Span::styled(head, theme.accent()).patch_style(line_style),
                    Span::styled(pad(&text, room + 1, false), title_style).patch_style(line_style),
                ])
                .patch_style(line_style),
            );
        }
        if chosen {
            selected_range = from..lines.len();
        }
    }
    (lines, selected_range)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn day_returns_the_leading_date_of_a_record() {
        assert_eq!(day("2026-01-11 annotation too long"), Some("2026-01-11"));
        assert_eq!(day("Prometheus out of disk"), None);
    }
}
