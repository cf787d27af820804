//! Layout of the overview: panes stand side by side if there is room, each as tall as its content.

use ratatui::{
    Frame,
    layout::{Constraint, Layout, Rect},
    text::{Line, Span},
};

use super::{
    ARGO_CD, INCIDENTS, NODES, PROXMOX, STORAGE, VMS, argocd,
    content::{Pane, PaneArea},
    incidents, object_limit, pane, past, shown_panes,
    view::draw,
};
use crate::{
    text::{fit, pad, width as cells, wrap},
    tui::app::App,
};

/// Minimum width for two columns.
const TWO_COLUMN_WIDTH: u16 = 110;
/// Below this height there is only one column.
const TWO_COLUMN_HEIGHT: u16 = 24;
/// Below this size only the focused pane is drawn whole.
const MIN_GRID_WIDTH: u16 = 70;
const MIN_GRID_HEIGHT: u16 = 15;
/// Minimum height of a pane, including its border.
const MIN_PANE_HEIGHT: u16 = 3;
/// The height up to which the nodes get all that they need: that of four nodes.
const NODES_HEIGHT: u16 = 7;
/// The rows that the incidents must have to spare one for the morning.
const MIN_DIGEST_ROWS: usize = 3;
/// Maximum width of the title of a pane that has only one line.
const MAX_BRIEF_TITLE: usize = 36;

/// The position of each pane.
type PaneAreas = Vec<PaneArea>;

/// Draws all panes and returns their positions. The places depend on the size of the screen and on the systems, never on their state.
pub(in crate::tui) fn overview(frame: &mut Frame<'_>, area: Rect, app: &App) -> PaneAreas {
    let shown = shown_panes(app);
    if area.width < MIN_GRID_WIDTH || area.height < MIN_GRID_HEIGHT {
        return stacked(frame, area, app);
    }
    let mut draw = |area, rows: &[&[usize]]| {
        let rows = rows
            .iter()
            .map(|row| Vec::from_iter(row.iter().copied().filter(|pane| shown.contains(pane))));
        column(
            frame,
            area,
            app,
            rows.filter(|row| !row.is_empty()).collect(),
        )
    };
    if area.width < TWO_COLUMN_WIDTH || area.height < TWO_COLUMN_HEIGHT || shown.len() <= 3 {
        return draw(
            area,
            &[&[NODES], &[INCIDENTS], &[STORAGE, ARGO_CD], &[VMS, PROXMOX]],
        );
    }
    let [left, right] = Layout::horizontal([46, 54].map(Constraint::Fill)).areas(area);
    let mut drawn = draw(left, &[&[NODES], &[STORAGE], &[VMS]]);
    drawn.extend(draw(right, &[&[INCIDENTS], &[ARGO_CD], &[PROXMOX]]));
    drawn
}

/// Returns the text width of a pane, which leaves one cell of padding before the right border.
const fn inside(area: &Rect) -> u16 {
    area.width.saturating_sub(3)
}

/// Draws rows of panes, each as tall as it needs.
fn column(frame: &mut Frame<'_>, area: Rect, app: &App, rows: Vec<Vec<usize>>) -> PaneAreas {
    let build = |row: Vec<usize>| {
        let places = Layout::horizontal(row.iter().map(|_| Constraint::Fill(1))).split(area);
        Vec::from_iter(row.into_iter().zip(places.iter()).map(|(number, place)| {
            (
                number,
                *place,
                pane(
                    app,
                    number,
                    inside(place),
                    object_limit(app, number, area.height),
                ),
            )
        }))
    };
    let rows: Vec<_> = rows.into_iter().map(build).collect();
    let needs = rows.iter().filter_map(|row| {
        row.iter()
            .map(|(number, place, pane)| request(app, *number, pane, place.width))
            .reduce(HeightRequest::beside)
    });
    let heights = heights(&Vec::from_iter(needs), area.height);
    let mut y = area.y;
    let mut drawn = PaneAreas::new();
    for (row, height) in rows.into_iter().zip(heights) {
        for (number, place, mut pane) in row {
            let place = Rect { y, height, ..place };
            expand(app, number, &mut pane, place);
            drawn.push(draw(frame, place, app, number, &pane));
        }
        y += height;
    }
    drawn
}

fn request(app: &App, number: usize, pane: &Pane, width: u16) -> HeightRequest {
    let count = |lines: usize| u16::try_from(lines).unwrap_or(u16::MAX).min(1000);
    let rows = preferred_height(pane, width);
    let spare = count(pane.spare);
    let cut = count(
        pane.lines
            .iter()
            .take(pane.lines.len() - pane.spare)
            .filter(|line| line.is_cut())
            .count(),
    );
    let weight = if number == app.pane { 2 } else { 1 };
    match number {
        NODES => HeightRequest {
            least: rows
                .min(count(app.derived.totals.nodes.len() + 3))
                .min(NODES_HEIGHT),
            rows,
            spare,
            weight,
            is_spare_whole: true,
        },
        // Each has a line for what it blocks, and can use more for its advice.
        INCIDENTS => {
            let open =
                count(incidents::counts(app).map_or(0, |(critical, warnings)| critical + warnings));
            HeightRequest {
                least: MIN_PANE_HEIGHT,
                rows: rows + open.saturating_sub(1) + cut.min(open),
                spare: spare + 3 * open,
                weight: weight + 1,
                is_spare_whole: false,
            }
        }
        _ => HeightRequest {
            least: MIN_PANE_HEIGHT,
            rows,
            spare: spare + if number == ARGO_CD { cut } else { 0 },
            weight,
            is_spare_whole: false,
        },
    }
}

/// Lets a pane use the rows of `room` that it leaves empty for the texts that it cut or left out.
fn expand(app: &App, number: usize, pane: &mut Pane, room: Rect) {
    let rows = usize::from(room.height.saturating_sub(2));
    let free_rows = rows.saturating_sub(pane.lines.len() - pane.spare);
    let width = inside(&room);
    let limit = object_limit(app, number, room.height);
    match number {
        // the history is shown for all nodes or for none
        NODES => pane.settle_spare(free_rows),
        INCIDENTS
            if free_rows == 0 && rows >= MIN_DIGEST_ROWS && !past::is_among(&pane.lines, rows) =>
        {
            pane.lines
                .splice(0..0, past::digest(app, usize::from(width)));
        }
        _ if free_rows == 0 => {}
        INCIDENTS => *pane = incidents::pane(app, width, limit, free_rows),
        ARGO_CD if pane.is_cut() => *pane = argocd::pane(app, width, free_rows),
        _ => {}
    }
}

/// Returns the preferred height of a pane.
fn preferred_height(pane: &Pane, width: u16) -> u16 {
    let lines = match pane.lines.len() - pane.spare {
        0 => wrap(&pane.empty, usize::from(width).saturating_sub(4)).len(),
        lines => lines,
    };
    let lines = lines.clamp(1, 1000);
    u16::try_from(lines).unwrap_or(u16::MAX - 2) + 2
}

/// The height that a pane requests.
struct HeightRequest {
    /// Preferred rows, including the border.
    rows: u16,
    /// Additional rows that the pane can fill.
    spare: u16,
    weight: u16,
    /// The rows that it gets before any other pane grows.
    least: u16,
    /// Whether it can use only all of its additional rows.
    is_spare_whole: bool,
}

impl HeightRequest {
    fn beside(self, other: Self) -> Self {
        Self {
            rows: self.rows.max(other.rows),
            spare: self.spare.max(other.spare),
            weight: self.weight.max(other.weight),
            ..self
        }
    }
}

/// Distributes the rows. Small requests are met in full and the other panes share the rest by
/// weight. Leftover rows go to panes that can fill them, and then to the last pane.
fn heights(needs: &[HeightRequest], room: u16) -> Vec<u16> {
    let mut given: Vec<u16> = needs.iter().map(|_| MIN_PANE_HEIGHT).collect();
    let mut left = room.saturating_sub(given.iter().sum());
    while left > 0 {
        let most_starved = |limit: fn(&HeightRequest) -> u16| {
            (0..needs.len())
                .filter(|at| given[*at] < limit(&needs[*at]))
                .min_by_key(|at| (given[*at] - 2) * 6 / needs[*at].weight)
                .map(|at| (at, 1))
        };
        let whole = || {
            needs
                .iter()
                .zip(&given)
                .position(|(need, given)| {
                    need.is_spare_whole && *given == need.rows && (1..=left).contains(&need.spare)
                })
                .map(|at| (at, needs[at].spare))
        };
        let wanted = most_starved(|need| need.least)
            .or_else(|| most_starved(|need| need.rows))
            .or_else(whole)
            .or_else(|| {
                most_starved(|need| {
                    if need.is_spare_whole {
                        0
                    } else {
                        need.rows + need.spare
                    }
                })
            });
        let Some((at, more)) = wanted.or(needs.len().checked_sub(1).map(|last| (last, left)))
        else {
            break;
        };
        given[at] += more;
        left -= more;
    }
    given
}

/// Draws the focused pane, and one line for each of the others.
fn stacked(frame: &mut Frame<'_>, area: Rect, app: &App) -> PaneAreas {
    let mut numbers = shown_panes(app);
    numbers.retain(|number| *number != app.pane);
    let others = u16::try_from(numbers.len()).unwrap_or_default();
    let height = area
        .height
        .saturating_sub(others)
        .max(MIN_PANE_HEIGHT)
        .min(area.height);
    let limit = object_limit(app, app.pane, area.height);
    let mut focused = pane(app, app.pane, inside(&area), limit);
    let pane_area = Rect { height, ..area };
    expand(app, app.pane, &mut focused, pane_area);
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

#[cfg(test)]
mod tests {
    use super::*;

    fn shared(needs: &[(u16, u16, u16)], room: u16) -> Vec<u16> {
        let needs = needs.iter().map(|(rows, spare, weight)| HeightRequest {
            rows: *rows,
            spare: *spare,
            weight: *weight,
            least: MIN_PANE_HEIGHT,
            is_spare_whole: false,
        });
        heights(&needs.collect::<Vec<_>>(), room)
    }

    #[test]
    fn small_requests_are_met_and_other_panes_share_the_rest() {
        assert_eq!(shared(&[(8, 0, 1), (30, 0, 1), (5, 0, 1)], 36), [8, 23, 5]);
        assert_eq!(
            shared(&[(40, 0, 2), (20, 0, 1), (20, 0, 1)], 40),
            [19, 11, 10]
        );
        assert_eq!(shared(&[(30, 0, 1), (30, 0, 1)], 7).len(), 2);
    }

    #[test]
    fn leftover_rows_go_to_panes_that_can_fill_them() {
        assert_eq!(shared(&[(6, 0, 1), (6, 0, 1)], 20), [6, 14]);
        assert_eq!(shared(&[(6, 9, 1), (6, 0, 1)], 18), [12, 6]);
        assert_eq!(shared(&[(6, 2, 1), (6, 0, 1)], 18), [8, 10]);
    }
}
