//! Layout of the overview: the first panes have the whole width, and the others flow down one or two
//! columns, each as tall as its content.

mod demands;
mod heights;
#[cfg(test)]
mod tests;

use ratatui::{
    Frame,
    layout::Rect,
    text::{Line, Span},
};

use super::{
    ARGO_CD, INCIDENTS, NODES, PROXMOX, STORAGE, VMS,
    content::{Pane, PaneArea},
    object_limit, pane, shown_panes,
    view::draw,
};
use crate::{
    text::{fit, pad, width as cells},
    tui::app::App,
};
use demands::{demand, expand};
use heights::{BORDER, Demand, Heights, MIN_HEIGHT, Region, share};

/// From this size on, the incidents are in a column.
const WIDE_WIDTH: u16 = 110;
const WIDE_HEIGHT: u16 = 24;
/// The width of that column, on a screen whose half is less.
const INCIDENTS_WIDTH: u16 = 65;
/// Below this size only the focused pane is drawn whole.
const MIN_GRID_WIDTH: u16 = 70;
const MIN_GRID_HEIGHT: u16 = 15;
/// The head start of the usual arrangement, and that of the one on the screen. It keeps panes from
/// changing their column for a few rows.
const HEAD_START: i32 = 6;
/// Maximum width of the title of a pane that has only one line.
const MAX_BRIEF_TITLE: usize = 36;

/// The position of each pane.
type PaneAreas = Vec<PaneArea>;

/// The panes in the order in which they flow. An arrangement is the number of those in the right column.
struct Flow {
    area: Rect,
    order: Vec<usize>,
    /// Number of panes above the columns.
    top: usize,
    /// The usual arrangement.
    usual: usize,
    left_width: u16,
}

impl Flow {
    fn new(app: &App, area: Rect) -> Self {
        let is_wide = area.width >= WIDE_WIDTH && area.height >= WIDE_HEIGHT;
        let regions: [&[usize]; 3] = if is_wide {
            [&[NODES], &[INCIDENTS, STORAGE], &[ARGO_CD, VMS, PROXMOX]]
        } else {
            [&[NODES, INCIDENTS], &[STORAGE, VMS], &[ARGO_CD, PROXMOX]]
        };
        let shown = shown_panes(app);
        let [top, left, right] = regions
            .map(|panes| Vec::from_iter(panes.iter().copied().filter(|pane| shown.contains(pane))));
        Self {
            area,
            top: top.len(),
            usual: if left.is_empty() { 0 } else { right.len() },
            order: [top, left, right].concat(),
            left_width: (area.width / 2).max(if is_wide { INCIDENTS_WIDTH } else { 0 }),
        }
    }

    /// Returns the region of the pane at `index`. A single column has all panes.
    fn region(&self, index: usize, on_right: usize) -> Region {
        match index {
            _ if on_right == 0 => Region::Left,
            _ if index < self.top => Region::Top,
            _ if index + on_right < self.order.len() => Region::Left,
            _ => Region::Right,
        }
    }

    /// Returns the part of the screen that has the width of the pane at `index`.
    fn column(&self, index: usize, on_right: usize) -> Rect {
        match self.region(index, on_right) {
            Region::Left if on_right > 0 => Rect {
                width: self.left_width,
                ..self.area
            },
            Region::Right => Rect {
                x: self.area.x + self.left_width,
                width: self.area.width - self.left_width,
                ..self.area
            },
            Region::Top | Region::Left => self.area,
        }
    }

    fn build(&self, app: &App, index: usize, on_right: usize) -> (Pane, Demand) {
        let number = self.order[index];
        let width = inside(self.column(index, on_right).width);
        let room = self.area.height;
        let pane = pane(app, number, width, object_limit(app, number, room));
        let demand = demand(app, number, &pane, width, room);
        (pane, demand)
    }

    fn heights(&self, built: &[(Pane, Demand)], on_right: usize) -> Option<Heights> {
        let panes = built.iter().enumerate();
        let panes = panes.map(|(index, (_, demand))| (self.region(index, on_right), demand));
        share(&Vec::from_iter(panes), self.area.height)
    }

    /// Returns the arrangement that shows the most. Before the first scan, the panes are still filling.
    fn best(&self, app: &App, built: &[(Pane, Demand)]) -> usize {
        if app.scans.found.is_none() {
            return self.usual;
        }
        let drawn = app.panes.iter().map(|pane| pane.area);
        let is_same_screen = drawn.clone().reduce(Rect::union) == Some(self.area);
        let current = drawn.filter(|area| area.x > self.area.x).count();
        let scores = (0..self.order.len() - self.top).filter_map(|on_right| {
            let is_usual = on_right == self.usual;
            let is_current = is_same_screen && on_right == current;
            let head_start = HEAD_START * (i32::from(is_usual) + i32::from(is_current));
            let score = self.heights(built, on_right)?.score + head_start;
            Some((score, is_usual, on_right))
        });
        scores.max().map_or(self.usual, |(.., on_right)| on_right)
    }

    /// Returns each pane with its number and its area, or `None` if they do not fit.
    fn arrange(&self, app: &App) -> Option<Vec<(usize, Rect, Pane)>> {
        let indexes = 0..self.order.len();
        let mut built = Vec::from_iter(indexes.map(|index| self.build(app, index, self.usual)));
        let on_right = self.best(app, &built);
        for (index, pane) in built.iter_mut().enumerate() {
            if self.column(index, on_right).width != self.column(index, self.usual).width {
                *pane = self.build(app, index, on_right);
            }
        }
        let heights = self.heights(&built, on_right)?.of_panes;
        let mut arranged: Vec<(usize, Rect, Pane)> = Vec::new();
        for (index, ((mut pane, _), height)) in built.into_iter().zip(heights).enumerate() {
            let column = self.column(index, on_right);
            let areas = arranged.iter().map(|(_, area, _)| *area);
            let above = areas.rev().find(|area| area.intersects(column));
            let y = above.map_or(column.y, Rect::bottom);
            let region = self.region(index, on_right);
            let is_last = index + 1 == self.order.len()
                || (region == Region::Left && self.region(index + 1, on_right) == Region::Right);
            // The last pane of a column gets the rows that the others do not fill.
            let mut height = if is_last { column.bottom() - y } else { height };
            let number = self.order[index];
            expand(
                app,
                number,
                &mut pane,
                inside(column.width),
                height - BORDER,
            );
            if !is_last && let Ok(lines @ 1..) = u16::try_from(pane.lines.len()) {
                height = height.min(lines.saturating_add(BORDER));
            }
            let area = Rect {
                y,
                height,
                ..column
            };
            arranged.push((number, area, pane));
        }
        Some(arranged)
    }
}

/// Draws all panes and returns their positions.
pub(in crate::tui) fn overview(frame: &mut Frame<'_>, area: Rect, app: &App) -> PaneAreas {
    if area.width >= MIN_GRID_WIDTH
        && area.height >= MIN_GRID_HEIGHT
        && let Some(arranged) = Flow::new(app, area).arrange(app)
    {
        let panes = arranged.iter();
        return panes
            .map(|(number, area, pane)| draw(frame, *area, app, *number, pane))
            .collect();
    }
    stacked(frame, area, app)
}

/// Returns the text width of a pane, which leaves one cell of padding before the right border.
const fn inside(width: u16) -> u16 {
    width.saturating_sub(3)
}

/// Draws the focused pane, and one line for each of the others.
fn stacked(frame: &mut Frame<'_>, area: Rect, app: &App) -> PaneAreas {
    let mut numbers = shown_panes(app);
    numbers.retain(|number| *number != app.pane);
    let others = u16::try_from(numbers.len()).unwrap_or_default();
    let height = area
        .height
        .saturating_sub(others)
        .max(MIN_HEIGHT)
        .min(area.height);
    let limit = object_limit(app, app.pane, area.height);
    let mut focused = pane(app, app.pane, inside(area.width), limit);
    let pane_area = Rect { height, ..area };
    expand(
        app,
        app.pane,
        &mut focused,
        inside(area.width),
        height.saturating_sub(BORDER),
    );
    let mut drawn = vec![draw(frame, pane_area, app, app.pane, &focused)];
    let briefs: Vec<(usize, Pane)> = numbers
        .into_iter()
        .map(|number| (number, pane(app, number, area.width, 0)))
        .collect();
    let titles = briefs.iter().map(|(_, pane)| cells(&pane.title));
    let titles = titles.max().unwrap_or(0).min(MAX_BRIEF_TITLE);
    for (y, (number, pane)) in (area.y + height..area.bottom()).zip(briefs) {
        let line = Rect {
            y,
            height: 1,
            ..area
        };
        frame.render_widget(brief(app, number, pane, titles, area.width), line);
        drawn.push(PaneArea {
            number,
            area: line,
            rows: Vec::new(),
        });
    }
    drawn
}

/// Renders a pane as one line: its title in `titles` cells, and its status.
fn brief(app: &App, number: usize, pane: Pane, titles: usize, width: u16) -> Line<'static> {
    let mut spans = vec![
        Span::styled(format!(" {} ", number + 1), app.theme.accent()),
        Span::styled(pad(&pane.title, titles, false), app.theme.text()),
        Span::raw("  "),
    ];
    let mut room = usize::from(width).saturating_sub(titles + 5);
    let mark = (!pane.mark.is_empty())
        .then(|| Span::styled(format!("{}  ", pane.mark), app.theme.warning()));
    for span in mark.into_iter().chain(pane.brief) {
        let text = fit(&span.content, room);
        room = room.saturating_sub(cells(&text));
        spans.push(Span::styled(text, span.style));
    }
    Line::from(spans)
}
