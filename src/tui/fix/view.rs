//! Draws the fix screen: the place, the reason, the diff and the checks, above the steps.

use ratatui::{
    Frame,
    layout::{Constraint, Layout, Rect},
    style::{Modifier, Style},
    text::Line,
    widgets::Paragraph,
};

use super::{
    diff,
    keys::next_step_of,
    state::Fix,
    steps::{Mark, steps},
};
use crate::{
    domain::short_revision,
    gate::git::PreparedFix,
    text::clean,
    tui::{
        app::App,
        keymap::action::Act,
        modal::confirm::dialog::{DialogSection, MarkedLine, wrapped},
        widgets::{more_lines, on_border, panel, rule},
    },
};

/// Width from which the diff is beside the explanation.
const SIDE_BY_SIDE: u16 = 150;

/// Draws the screen, and clamps its scroll offset.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &mut App, id: u64) {
    let Some(fix) = app.fixes.get(&id) else {
        return;
    };
    let progress = progress(app, fix, usize::from(area.width).saturating_sub(2));
    let height = match progress.len() {
        0 => 0,
        lines => u16::try_from(lines + 2).unwrap_or(u16::MAX),
    };
    // Once the patch is committed, what is left to do matters more.
    let most = if fix.is_committed() {
        area.height.saturating_sub(4)
    } else {
        area.height / 2
    };
    let heights = [Constraint::Min(3), Constraint::Length(height.min(most))];
    let [above, below] = Layout::vertical(heights).areas(area);
    if !progress.is_empty() {
        let inner = panel(frame, below, &app.theme, "Steps", "", false);
        frame.render_widget(Paragraph::new(progress), inner);
    }
    let offset = draw_patch(frame, above, app, fix);
    app.fixes.entry(id).and_modify(|fix| fix.offset = offset);
}

/// Draws the patch, or why there is none. Returns the clamped scroll offset.
fn draw_patch(frame: &mut Frame<'_>, area: Rect, app: &App, fix: &Fix) -> usize {
    let theme = &app.theme;
    let title = format!("Fix · {}", clean(&fix.title));
    let state = fix.busy.map(|work| format!("◌ {}", work.describe()));
    let inner = panel(frame, area, theme, &title, &state.unwrap_or_default(), true);
    let room = usize::from(inner.width);
    let columns = match &fix.prepared {
        None => vec![(inner, without_patch(app, fix, room))],
        Some(prepared) if area.width >= SIDE_BY_SIDE => {
            let halves = Layout::horizontal([Constraint::Fill(1); 2]).spacing(1);
            let [left, right] = halves.areas(inner);
            let room = usize::from(left.width);
            let text = [
                place(app, fix, prepared, room),
                explanation(app, prepared, room),
            ];
            let diff = diff::lines(theme, &fix.diff, usize::from(right.width));
            vec![(left, text.concat()), (right, diff)]
        }
        Some(prepared) => {
            let parts = [
                place(app, fix, prepared, room),
                vec![rule(theme, "Diff", room)],
                diff::lines(theme, &fix.diff, room),
                vec![rule(theme, "Reason and checks", room)],
                explanation(app, prepared, room),
            ];
            vec![(inner, parts.concat())]
        }
    };
    let longest = columns.iter().map(|(_, lines)| lines.len()).max();
    let overflow = longest.unwrap_or(0).saturating_sub(inner.height.into());
    let offset = fix.offset.min(overflow);
    for (area, mut lines) in columns {
        let hidden = offset.min(lines.len().saturating_sub(area.height.into()));
        frame.render_widget(Paragraph::new(lines.split_off(hidden)), area);
    }
    if overflow > offset {
        let hint = more_lines(overflow - offset, app.keys.key(Act::Down));
        on_border(frame, inner, &hint, theme.dim());
    }
    offset
}

/// Renders lines under a heading, one cell from the border.
pub(crate) fn section(
    app: &App,
    head: &'static str,
    lines: Vec<MarkedLine>,
    room: usize,
) -> Vec<Line<'static>> {
    const HEADING_WIDTH: usize = 11;
    let mut lines = wrapped(
        app,
        DialogSection { head, lines },
        HEADING_WIDTH,
        room.saturating_sub(2),
    );
    for line in &mut lines {
        line.spans.insert(0, " ".into());
    }
    lines
}

fn plain(text: impl Into<String>, style: Style) -> Vec<MarkedLine> {
    vec![(None, text.into(), style)]
}

/// Lists the fixes that can be chosen in place of the one that is shown.
fn options(app: &App, fix: &Fix) -> Vec<MarkedLine> {
    let others = (1..=u8::MAX)
        .zip(&fix.options)
        .filter(|(_, option)| fix.commit.is_none() && fix.proposal.as_ref() != Some(option));
    let lines = others.map(|(number, option)| match app.keys.key(Act::Pane(number)) {
        "" => format!("{} (redbutton fix --choice {number})", option.summary),
        key => format!("{key}: {}", option.summary),
    });
    lines.map(|text| (None, text, app.theme.text())).collect()
}

fn without_patch(app: &App, fix: &Fix, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let object = plain(fix.problem.object().short(), theme.text());
    let reasons = fix.error.iter().flat_map(|error| error.lines());
    let reasons = reasons.map(|line| (None, line.to_owned(), theme.warning()));

    let file = fix.place.iter();
    let file = file.map(|at| (None, format!("{}:{}", at.file, at.line), theme.text()));
    let committed = fix.followed.iter().map(|commit| {
        let text = format!(
            "Commit {} changes what fails, so there is no other patch.",
            short_revision(&commit.id)
        );
        (None, text, theme.text())
    });
    [
        section(app, "Object", object, room),
        section(app, "In Git", committed.collect(), room),
        section(app, "No patch", reasons.collect(), room),
        section(app, "Choose", options(app, fix), room),
        section(app, "File", file.collect(), room),
    ]
    .concat()
}

/// Renders the change, its place in Git, and what prevents a commit.
fn place(app: &App, fix: &Fix, prepared: &PreparedFix, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let at = &prepared.patch.location;
    let bold = theme.text().add_modifier(Modifier::BOLD);
    let repository = match at.revision.as_str() {
        "" => at.repository.clone(),
        revision => format!("{} at {revision}", at.repository),
    };
    let blockers = prepared.patch.obstacles().into_iter();
    let blockers = blockers.map(|text| (Some(("✖", theme.broken())), text, theme.text()));
    [
        ("Change", plain(&prepared.proposal.summary, bold)),
        ("Or", options(app, fix)),
        (
            "Message",
            if prepared.message.is_some() {
                plain(prepared.subject(), theme.text())
            } else {
                Vec::new()
            },
        ),
        ("Repository", plain(repository, theme.text())),
        (
            "File",
            plain(format!("{}:{}", at.file, at.line), theme.text()),
        ),
        ("Blocked", blockers.collect()),
    ]
    .map(|(head, lines)| section(app, head, lines, room))
    .concat()
}

/// Renders the reason for the value, the side effects and the checks.
fn explanation(app: &App, prepared: &PreparedFix, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let patch = &prepared.patch;
    let notes = prepared.proposal.notes.iter().chain(&patch.notes);
    let notes = notes.map(|text| (Some(("▲", theme.warning())), text.clone(), theme.text()));
    let checks = patch.checks.iter().map(|check| {
        let name = &check.name;
        let detail = &check.detail;
        let (mark, text) = if check.ran {
            (("●", theme.good()), format!("{name}: {detail}"))
        } else {
            (("?", theme.warning()), format!("{name} not run: {detail}"))
        };
        (Some(mark), text, theme.dim())
    });
    let checkout = patch.location.checkout.display().to_string();
    [
        ("Why", plain(&prepared.proposal.reason, theme.text())),
        ("Notes", notes.collect()),
        ("Checks", checks.collect()),
        ("Checkout", plain(checkout, theme.dim())),
    ]
    .map(|(head, lines)| section(app, head, lines, room))
    .concat()
}

/// Renders the last error and the steps. Without a patch or a commit there are none.
fn progress(app: &App, fix: &Fix, room: usize) -> Vec<Line<'static>> {
    if fix.prepared.is_none() && fix.followed.is_none() {
        return Vec::new();
    }
    let theme = &app.theme;
    let error = fix.error.iter();
    let error = error.map(|text| (Some(("✖", theme.broken())), text.clone(), theme.broken()));
    let mut lines = section(app, "Error", error.collect(), room);
    for step in steps(app, fix) {
        let (mark, style) = match step.mark {
            Mark::Later => (("·", theme.dim()), theme.dim()),
            Mark::Waiting => (("◌", theme.accent()), theme.text()),
            Mark::Done => (("●", theme.good()), theme.text()),
            Mark::Failed => (("✖", theme.broken()), theme.text()),
            Mark::Unknown => (("?", theme.warning()), theme.text()),
        };
        let line = (Some(mark), step.text, style);
        lines.extend(section(app, step.name, vec![line], room));
    }
    if let Some(step) = next_step_of(app, fix) {
        let text = format!("{}: {} does it", step.describe(), app.keys.key(Act::Open));
        let line = (
            Some(("▶", theme.accent())),
            text,
            theme.text().add_modifier(Modifier::BOLD),
        );
        lines.extend(section(app, "Next", vec![line], room));
    }
    lines
}
