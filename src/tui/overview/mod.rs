//! The six panes of the overview.

pub(super) mod argocd;
mod incidents;
mod layout;
mod nodes;
mod proxmox;
pub(super) mod source_status;
mod storage;
mod vms;

use ratatui::{
    Frame,
    layout::Rect,
    text::{Line, Span},
    widgets::{Paragraph, Wrap},
};

pub(super) use incidents::{counted, counts as incident_counts};
pub(super) use layout::overview;

use super::{
    app::App,
    text::{fit, width as cells},
    theme::Theme,
    widgets::{on_border, panel},
};
use crate::{
    domain::{Freshness, ObjectRef},
    insight::capacity::Level,
};

/// The content of a pane: a title, a freshness marker, and lines linked to objects.
pub(super) struct Pane {
    pub title: String,
    pub mark: String,
    /// A short summary, for layouts that give the pane only one line.
    pub brief: Vec<Span<'static>>,
    pub lines: Vec<PaneLine>,
    /// Number of trailing lines that are shown only if no other pane needs the space.
    pub spare: usize,
    /// Number of objects left out because of the line limit.
    pub more: usize,
    /// Text shown when there are no lines.
    pub empty: String,
}

/// One line, and the object that Enter opens from it.
pub(super) struct PaneLine {
    pub line: Line<'static>,
    pub object: Option<ObjectRef>,
}

impl PaneLine {
    fn about(line: Line<'static>, object: ObjectRef) -> Self {
        Self {
            line,
            object: Some(object),
        }
    }

    fn plain(line: Line<'static>) -> Self {
        Self { line, object: None }
    }
}

/// Index of the incidents pane.
const INCIDENTS: usize = 1;

/// Builds the pane with this zero-based index for `width` cells. Long lists stop at `limit`
/// objects, so that invisible lines are not laid out.
pub(super) fn pane(app: &App, number: usize, width: u16, limit: usize) -> Pane {
    match number {
        0 => nodes::pane(app, width, limit),
        INCIDENTS => incidents::pane(app, width, limit, false),
        2 => storage::pane(app, width, limit),
        3 => argocd::pane(app, width, limit),
        4 => vms::pane(app, width),
        _ => proxmox::pane(app, width),
    }
}

/// Returns the selectable objects of a pane.
pub(super) fn objects(app: &App, number: usize) -> Vec<ObjectRef> {
    first_objects(app, number, usize::MAX)
}

/// Returns at least the first `limit` selectable objects, if the pane has that many.
fn first_objects(app: &App, number: usize, limit: usize) -> Vec<ObjectRef> {
    let lines = pane(app, number, 80, limit).lines.into_iter();
    lines.filter_map(|line| line.object).collect()
}

/// Returns the object under the cursor of the overview.
pub(super) fn selected(app: &App) -> Option<ObjectRef> {
    let cursor = app.cursors[app.pane];
    let mut objects = first_objects(app, app.pane, cursor + 1);
    objects.truncate(cursor + 1);
    objects.pop()
}

/// The position at which a pane was drawn.
pub(super) struct PaneArea {
    /// Zero-based index of the pane.
    pub number: usize,
    /// Area of the pane, including its border.
    pub area: Rect,
    /// For each visible line, the index of the object that it belongs to.
    rows: Vec<Option<usize>>,
}

impl PaneArea {
    /// Returns the index of the object at screen row `y`.
    pub(super) fn object_at(&self, y: u16) -> Option<usize> {
        let row = y.checked_sub(self.area.y + 1)?;
        self.rows.get(usize::from(row)).copied().flatten()
    }
}

/// Draws a pane.
fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, number: usize, pane: &Pane) -> PaneArea {
    let mut drawn = PaneArea {
        number,
        area,
        rows: Vec::new(),
    };
    let focus = app.pane == number;
    let title = format!("{} {}", number + 1, pane.title);
    let inner = panel(frame, area, &app.theme, &title, &pane.mark, focus);
    if pane.lines.is_empty() {
        let room = Rect {
            x: inner.x + 1,
            width: inner.width.saturating_sub(2),
            ..inner
        };
        let text = Line::styled(pane.empty.clone(), app.theme.dim());
        let text = Paragraph::new(text).wrap(Wrap { trim: true });
        frame.render_widget(text, room);
        return drawn;
    }
    let cursor = selected_line(pane, app.cursors[number]);
    let visible = usize::from(inner.height);
    let offset = cursor.map_or(0, |cursor| {
        (cursor + 2)
            .saturating_sub(visible)
            .min(pane.lines.len().saturating_sub(visible))
    });
    drawn.rows = rows(pane, offset, visible);
    for (line, content) in pane.lines.iter().enumerate().skip(offset).take(visible) {
        let y = inner.y + u16::try_from(line - offset).unwrap_or_default();
        let row = Rect {
            y,
            height: 1,
            ..inner
        };
        // leave one cell of padding before the border
        let text = Rect {
            width: row.width.saturating_sub(1),
            ..row
        };
        frame.render_widget(&content.line, text);
        if focus && cursor == Some(line) {
            frame.buffer_mut().set_style(row, app.theme.selected());
        }
    }
    let hidden = hidden(pane, offset + visible);
    if hidden > 0 && area.width > 20 {
        on_border(frame, inner, &format!(" {hidden} more "), app.theme.dim());
    }
    drawn
}

/// Counts the objects below the visible lines. An object counts once, however many lines it takes.
fn hidden(pane: &Pane, seen: usize) -> usize {
    let needed = pane.lines.len() - pane.spare;
    let below = pane.lines.iter().take(needed).skip(seen);
    below.filter(|line| line.object.is_some()).count() + pane.more
}

/// Returns the object index of each visible line. Continuation lines belong to the object above
/// them.
fn rows(pane: &Pane, offset: usize, visible: usize) -> Vec<Option<usize>> {
    let objects = pane
        .lines
        .iter()
        .scan(None, |object: &mut Option<usize>, line| {
            if line.object.is_some() {
                *object = Some(object.map_or(0, |before| before + 1));
            }
            Some(*object)
        });
    objects.skip(offset).take(visible).collect()
}

/// Returns the line of the object under the cursor.
fn selected_line(pane: &Pane, cursor: usize) -> Option<usize> {
    let with_objects: Vec<usize> = pane
        .lines
        .iter()
        .enumerate()
        .filter(|(_, line)| line.object.is_some())
        .map(|(at, _)| at)
        .collect();
    let last = with_objects.len().checked_sub(1)?;
    with_objects.get(cursor.min(last)).copied()
}

/// Returns how many objects are needed to fill `height` lines around the cursor of a pane.
fn object_limit(app: &App, number: usize, height: u16) -> usize {
    app.cursors[number] + usize::from(height)
}

/// Appends a count to a title if the data has been loaded.
fn titled(name: &str, freshness: &Freshness, count: &str) -> String {
    if freshness.has_rows() {
        format!("{name} · {count}")
    } else {
        name.to_owned()
    }
}

/// Returns the width of a column that holds these texts, clamped to `min..=max`.
fn column<T: AsRef<str>>(texts: impl Iterator<Item = T>, min: usize, max: usize) -> usize {
    texts
        .map(|text| cells(text.as_ref()))
        .max()
        .unwrap_or(0)
        .clamp(min, max)
}

/// Aligns `left` and `right` on one line. If both do not fit, the last span on the left is
/// truncated.
pub(super) fn spread(
    mut left: Vec<Span<'static>>,
    right: Vec<Span<'static>>,
    width: usize,
) -> Line<'static> {
    let taken = |spans: &[Span<'_>]| spans.iter().map(|span| cells(&span.content)).sum::<usize>();
    let gap = usize::from(!right.is_empty());
    let room = width.saturating_sub(taken(&right) + gap);
    if taken(&left) > room
        && let Some(last) = left.pop()
    {
        let before = taken(&left);
        left.push(Span::styled(
            fit(&last.content, room.saturating_sub(before)),
            last.style,
        ));
    }
    let gap = width.saturating_sub(taken(&left) + taken(&right));
    left.push(Span::raw(" ".repeat(gap)));
    left.extend(right);
    Line::from(left)
}

/// Joins as many items as fit, without truncating any. An item that does not fit may be shortened
/// to the part before its colon.
fn join_fitting(items: impl Iterator<Item = String>, room: usize) -> String {
    let mut out = String::new();
    for item in items {
        let gap = if out.is_empty() { "" } else { "  " };
        let room = room.saturating_sub(cells(&out) + gap.len());
        let brief = item.split(": ").next().unwrap_or_default();
        let Some(fitting) = [&item, brief]
            .into_iter()
            .find(|candidate| cells(candidate) <= room)
        else {
            break;
        };
        out = format!("{out}{gap}{fitting}");
        if fitting.len() < item.len() {
            break;
        }
    }
    out
}

/// Counts objects by level, as in `✖ 2  ▲ 1  ● 17  ○ 3`. Zero counts are omitted.
fn tally(theme: &Theme, levels: impl Iterator<Item = Level>) -> Vec<Span<'static>> {
    let mut counts = [0_usize; 4];
    for level in levels {
        counts[level as usize] += 1;
    }
    [Level::Critical, Level::Warning, Level::Ok, Level::Off]
        .into_iter()
        .filter(|level| counts[*level as usize] > 0)
        .map(|level| {
            let (symbol, _) = theme.symbol(level);
            Span::styled(
                format!("{symbol} {}  ", counts[level as usize]),
                theme.level(level),
            )
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_are_never_truncated() {
        let joined = |room| {
            let items = [
                "not migratable: a disk is not shared",
                "no agent",
                "10.128.1.9",
            ];
            join_fitting(items.into_iter().map(str::to_owned), room)
        };
        assert_eq!(
            joined(60),
            "not migratable: a disk is not shared  no agent  10.128.1.9"
        );
        assert_eq!(joined(46), "not migratable: a disk is not shared  no agent");
        assert_eq!(joined(24), "not migratable");
        assert_eq!(joined(9), "");
    }
}
