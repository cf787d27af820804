//! Draws the guided view: causes, checks, evidence, fix and verification.

use ratatui::{
    Frame,
    layout::{Constraint, Layout, Rect},
    style::{Modifier, Style},
    text::{Line, Span},
    widgets::Paragraph,
};

use super::{
    affected::held,
    checks::{checks, way},
    evidence::{fix, more_proof, proof, told},
    guide::Guide,
    healthy::{unknown, well},
};
use crate::{
    domain::{Object, ObjectRef},
    insight::{capacity::Level, diagnosis::Diagnosis},
    tui::{
        app::App,
        keymap::Act,
        overview::spread,
        pager::logs::{is_task, task_title},
        table::kinds::incident_level,
        text::{bytes, clean, fit, pad, width as cells, wrap_within},
        theme::Theme,
        widgets::{on_border, panel, rule},
    },
};

/// From this width on, causes and checks stand beside the evidence.
const TWO: u16 = 110;
/// Pieces of evidence that are shown before the fix, where there is room.
const PROOFS: usize = 4;
/// Lines that causes take above the evidence.
const MOST_ABOVE: usize = 4;

/// Draws it.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, guide: &mut Guide) {
    let theme = &app.theme;
    let Some(answer) = guide.answer.as_ref().filter(|_| !guide.unknown) else {
        guide.scrolls = false;
        return unknown(frame, area, theme, guide);
    };
    let mut offset = guide.offset;
    let draw = if answer.fault { ill } else { well };
    let hidden = draw(frame, area, app, (&*guide, answer), &mut offset);
    (guide.offset, guide.scrolls) = (offset, hidden > 0);
}

/// An object in which something is broken. Gives back how many lines of the side that is read have no room.
fn ill(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    (guide, answer): (&Guide, &Diagnosis),
    offset: &mut usize,
) -> usize {
    let [head, area] = Layout::vertical([Constraint::Length(1), Constraint::Min(5)]).areas(area);
    frame.render_widget(headline(app, guide, answer, usize::from(head.width)), head);
    let draw = if area.width >= TWO { wide } else { narrow };
    draw(frame, area, app, (guide, answer), offset)
}

/// The title of the causes.
fn heading(answer: &Diagnosis) -> String {
    format!("Causes · {}", answer.causes.len())
}

/// Causes and what was looked at stand beside evidence and fix. Gives back how many lines of the side that is
/// read have no room.
fn wide(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    (guide, answer): (&Guide, &Diagnosis),
    offset: &mut usize,
) -> usize {
    let sides = [Constraint::Fill(2), Constraint::Fill(3)];
    let [left, right] = Layout::horizontal(sides).areas(area);
    let width = inside(left).0;
    let (mut known, _) = causes(&app.theme, guide, answer, width, false);
    known.extend(held(app, &guide.subject, width));
    known.extend(beside(app, answer, width));
    let told = story(app, guide, inside(right), true);
    let (of_left, of_right) = if guide.aside {
        (Some(offset), None)
    } else {
        (None, Some(offset))
    };
    let of_known = side(frame, left, app, &heading(answer), known, of_left);
    let of_told = side(frame, right, app, "Evidence and fix", told, of_right);
    if guide.aside { of_known } else { of_told }
}

/// The causes stand above what is read: evidence and fix, or what was looked at. Gives back how many lines of
/// that have no room.
fn narrow(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    (guide, answer): (&Guide, &Diagnosis),
    offset: &mut usize,
) -> usize {
    let theme = &app.theme;
    let (known, chosen) = causes(theme, guide, answer, inside(area).0, true);
    let room = known.len().clamp(1, MOST_ABOVE);
    let high = u16::try_from(room + 2).unwrap_or(u16::MAX);
    let parts = [Constraint::Length(high), Constraint::Min(5)];
    let [top, below] = Layout::vertical(parts).areas(area);
    let inner = panel(frame, top, theme, &heading(answer), "", false);
    let above = chosen.end.saturating_sub(room).min(chosen.start);
    let hidden = known.len().saturating_sub(above + room);
    let shown: Vec<Line<'static>> = known.into_iter().skip(above).collect();
    frame.render_widget(Paragraph::new(shown), inner);
    if hidden > 0 {
        let words = format!(" {hidden} more, {} ", app.keys.key(Act::Down));
        on_border(frame, inner, &words, theme.dim());
    }
    let (title, told) = if guide.aside {
        let width = inside(below).0;
        let mut told = held(app, &guide.subject, width);
        told.extend(beside(app, answer, width));
        // the blank line parts them from the causes above, which have a border here
        told.drain(..told.len().min(1));
        ("What was checked", told)
    } else {
        ("Evidence and fix", story(app, guide, inside(below), false))
    };
    side(frame, below, app, title, told, Some(offset))
}

/// Cells and lines within a border.
fn inside(area: Rect) -> (usize, usize) {
    let less = |cells: u16| usize::from(cells.saturating_sub(2));
    (less(area.width), less(area.height))
}

/// One side of the view; the one that is read is scrolled by so many lines. Its border says what does not
/// fit and which key goes on there. Gives back how many lines have no room.
pub(crate) fn side(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    title: &str,
    lines: Vec<Line<'static>>,
    offset: Option<&mut usize>,
) -> usize {
    let read = offset.is_some();
    let inner = panel(frame, area, &app.theme, title, "", read);
    let most = lines.len().saturating_sub(usize::from(inner.height));
    let above = offset.map_or(0, |offset| {
        *offset = (*offset).min(most);
        *offset
    });
    let below = most - above;
    let shown: Vec<Line<'static>> = lines.into_iter().skip(above).collect();
    frame.render_widget(Paragraph::new(shown), inner);
    if below > 0 {
        let act = if read { Act::Right } else { Act::NextPane };
        let words = format!(" {below} more, {} ", app.keys.key(act));
        on_border(frame, inner, &words, app.theme.dim());
    }
    most
}

/// How bad it is, as the list says from which one comes.
fn level(app: &App, subject: &ObjectRef) -> Level {
    let survey = app.surveys.found.as_ref();
    let incident = survey.and_then(|survey| survey.incident_of(subject));
    let mut troubles = app.derived.troubles.iter();
    let trouble = troubles.find(|one| one.object == *subject);
    match (incident, trouble) {
        (Some(incident), _) if incident.subject == *subject => incident_level(incident),
        (_, Some(trouble)) => trouble.level,
        (Some(incident), None) => incident_level(incident),
        (None, None) => Level::Critical,
    }
}

/// What is looked into, how it is, and when its cause was seen before, where there is room for that.
fn headline(app: &App, guide: &Guide, answer: &Diagnosis, width: usize) -> Line<'static> {
    let theme = &app.theme;
    let level = level(app, &guide.subject);
    let (symbol, style) = theme.symbol(level);
    let name = called(&guide.subject);
    let state = clean(&answer.state).into_owned();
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
        .map(|day| format!("seen before: {day} ({}) ", seen.len()))
        .filter(|words| cells(words) + 3 <= room)
        .map(|words| Span::styled(words, theme.accent()));
    spread(left, right.into_iter().collect(), width)
}

/// An object by its short name; a task by what it did, for its own name tells nothing.
pub(crate) fn called(object: &ObjectRef) -> String {
    if is_task(object) {
        format!("task {}", task_title(object))
    } else {
        object.short()
    }
}

/// What the subject is, in a few words.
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
        Some(Object::App(one)) => one.path().to_owned(),
        _ => String::new(),
    }
}

/// The day of a record that begins with one.
fn day(seen: &str) -> Option<&str> {
    let day = seen.split(' ').next()?;
    let is_day = day.len() == 10
        && day
            .bytes()
            .all(|byte| byte.is_ascii_digit() || byte == b'-');
    is_day.then_some(day)
}

/// Evidence and fix of the chosen cause: as much evidence before the fix as leaves room for it. The title of
/// the cause stands in the list of causes already, where that is right above.
fn story(
    app: &App,
    guide: &Guide,
    (width, height): (usize, usize),
    title: bool,
) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let Some(cause) = guide.current() else {
        let verdict = guide.answer.as_ref().and_then(Diagnosis::verdict);
        return told(verdict.unwrap_or_default(), theme.text(), width);
    };
    let below = fix(theme, cause, guide.suspect.as_ref(), guide.copied, width);
    let mut lines = Vec::new();
    if title {
        let bold = theme.text().add_modifier(Modifier::BOLD);
        lines.extend(told(&cause.title, bold, width));
    }
    let why = told(&cause.why, theme.dim(), width);
    let all = cause.evidence.len().min(PROOFS);
    let room = height.saturating_sub(lines.len() + below.len());
    let fits = |why: usize| {
        let mut counts = (1..=all).rev();
        counts.find(|count| why + proof(theme, cause, *count, width).len() <= room)
    };
    // why it leads to what is seen can wait; the evidence and the fix cannot
    let first = fits(why.len());
    let count = first.or_else(|| fits(0)).unwrap_or(1);
    let (before, after) = if first.is_some() {
        (why, Vec::new())
    } else {
        (Vec::new(), why)
    };
    lines.extend(before);
    lines.extend(proof(theme, cause, count, width));
    lines.extend(below);
    if !after.is_empty() {
        lines.push(rule(theme, "Why", width));
        lines.extend(after);
    }
    lines.extend(more_proof(theme, cause, count, width));
    lines
}

/// The checks and, for a PVC, its provisioning steps.
pub(crate) fn beside(app: &App, answer: &Diagnosis, width: usize) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    let parts = [
        ("Checks", checks(&app.theme, answer, width)),
        ("Provisioning steps", way(app, answer, width)),
    ];
    for (title, part) in parts.into_iter().filter(|(_, part)| !part.is_empty()) {
        lines.extend([Line::raw(""), rule(&app.theme, title, width)]);
        lines.extend(part);
    }
    lines
}

/// Cells before the title of a cause: mark and certainty.
const CAUSE_HEAD: usize = 13;

/// The causes, and on which lines the chosen one stands; where room is short only that one is told in
/// full.
fn causes(
    theme: &Theme,
    guide: &Guide,
    answer: &Diagnosis,
    width: usize,
    brief: bool,
) -> (Vec<Line<'static>>, std::ops::Range<usize>) {
    let mut lines = Vec::new();
    let mut place = 0..0;
    for (at, cause) in answer.causes.iter().enumerate() {
        let chosen = at == guide.cause;
        let (mark, line_style) = if chosen {
            ("▶", theme.selected())
        } else {
            (" ", Style::default())
        };
        let title_style = if chosen { theme.text() } else { theme.dim() };
        let room = width.saturating_sub(CAUSE_HEAD + 1);
        let from = lines.len();
        let most = if brief && !chosen { 1 } else { usize::MAX };
        let titles = wrap_within(&clean(&cause.title), room, most);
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
            place = from..lines.len();
        }
    }
    (lines, place)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_is_known_by_its_day() {
        assert_eq!(day("2026-01-11 annotation too long"), Some("2026-01-11"));
        assert_eq!(day("Prometheus out of disk"), None);
    }
}
