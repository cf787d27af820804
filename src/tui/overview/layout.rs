//! Layout of the overview: panes stand side by side if there is room, each as tall as its content.

use ratatui::{
    Frame,
    layout::{Constraint, Layout, Rect},
    text::{Line, Span},
};

use super::{INCIDENTS, Pane, Place, draw, enough, incidents, pane};
use crate::tui::{
    app::{App, PANES},
    text::{fit, pad, width as cells, wrap},
};

/// Minimum width for two columns.
const TWO: u16 = 110;
/// Minimum width for three columns.
const THREE: u16 = 170;
/// Below this height the panes are stacked, whatever the width.
const TALL: u16 = 24;
/// Minimum height of a pane, including its border.
const LEAST: u16 = 4;

/// The position of each pane.
type Places = Vec<Place>;

/// Draws all panes and returns their positions. On a narrow screen, the focused pane is large and
/// the others get one line each.
pub(in crate::tui) fn overview(frame: &mut Frame<'_>, area: Rect, app: &App) -> Places {
    if area.width < TWO || area.height < TALL {
        return stacked(frame, area, app);
    }
    let wide = area.width >= THREE;
    let shares: &[u16] = if wide { &[33, 34, 33] } else { &[46, 54] };
    let places =
        Layout::horizontal(shares.iter().map(|share| Constraint::Fill(*share))).split(area);
    let told = |numbers: &[usize], place: &Rect| -> Vec<(usize, Pane)> {
        let width = inside(place);
        let tell = |number: &usize| {
            let most = enough(app, *number, area.height);
            (*number, pane(app, *number, width, most))
        };
        numbers.iter().map(tell).collect()
    };
    let mut drawn = Places::new();
    if let [left, middle, right] = places[..] {
        drawn.extend(column(frame, left, app, told(&[0, 2, 4], &left)));
        drawn.extend(column(frame, middle, app, told(&[INCIDENTS], &middle)));
        drawn.extend(column(frame, right, app, told(&[3, 5], &right)));
    } else if let [left, right] = places[..] {
        let mut first = told(&[0, 2, 4], &left);
        let mut second = told(&[INCIDENTS, 3], &right);
        // put the last pane in the column with more room left
        let spare = |panes: &[(usize, Pane)], width: u16| {
            let needs = panes.iter().map(|(_, pane)| need(pane, width));
            area.height.saturating_sub(needs.sum())
        };
        if spare(&first, left.width) > spare(&second, right.width) {
            first.extend(told(&[5], &left));
        } else {
            second.extend(told(&[5], &right));
        }
        drawn.extend(column(frame, left, app, first));
        drawn.extend(column(frame, right, app, second));
    }
    drawn
}

/// Returns the text width of a pane, which leaves one cell of padding before the right border.
const fn inside(area: &Rect) -> u16 {
    area.width.saturating_sub(3)
}

/// Draws panes in a column, each as tall as it needs.
fn column(frame: &mut Frame<'_>, area: Rect, app: &App, mut panes: Vec<(usize, Pane)>) -> Places {
    let need = |pane: &Pane| need(pane, area.width);
    let needed: u16 = panes.iter().map(|(_, pane)| need(pane)).sum();
    if let Some((_, pane)) = panes.iter_mut().find(|(number, _)| *number == INCIDENTS) {
        let most = enough(app, INCIDENTS, area.height);
        let roomy = incidents::pane(app, inside(&area), most, true);
        if needed - need(pane) + need(&roomy) <= area.height {
            *pane = roomy;
        }
    }
    let needs: Vec<Need> = panes
        .iter()
        .map(|(number, pane)| Need {
            rows: need(pane),
            spare: u16::try_from(pane.spare).unwrap_or(u16::MAX),
            // incidents may take twice the space of any other pane
            weight: if *number == INCIDENTS { 2 } else { 1 },
        })
        .collect();
    let mut y = area.y;
    let mut drawn = Places::new();
    for ((number, pane), height) in panes.iter().zip(heights(&needs, area.height)) {
        let place = Rect { y, height, ..area };
        drawn.push(draw(frame, place, app, *number, pane));
        y += height;
    }
    drawn
}

/// Returns the preferred height of a pane.
fn need(pane: &Pane, width: u16) -> u16 {
    let lines = match pane.lines.len() - pane.spare {
        0 => wrap(&pane.empty, usize::from(width).saturating_sub(4)).len(),
        lines => lines,
    };
    let lines = lines.max(2);
    u16::try_from(lines).unwrap_or(u16::MAX - 2) + 2
}

/// The height that a pane requests.
struct Need {
    /// Preferred rows, including the border.
    rows: u16,
    /// Additional rows that the pane can fill.
    spare: u16,
    weight: u16,
}

/// Distributes the rows. Small requests are met in full and the other panes share the rest by
/// weight. Leftover rows go to panes that can fill them, and then to the last pane.
fn heights(needs: &[Need], room: u16) -> Vec<u16> {
    let mut given: Vec<u16> = needs.iter().map(|need| LEAST.min(need.rows)).collect();
    let mut left = room.saturating_sub(given.iter().sum());
    while left > 0 {
        let poorest = |most: fn(&Need) -> u16| {
            (0..needs.len())
                .filter(|at| given[*at] < most(&needs[*at]))
                .min_by_key(|at| given[*at] * 2 / needs[*at].weight)
        };
        let wanted = poorest(|need| need.rows)
            .or_else(|| poorest(|need| need.rows.saturating_add(need.spare)));
        let Some(at) = wanted.or(needs.len().checked_sub(1)) else {
            break;
        };
        let more = if wanted.is_some() { 1 } else { left };
        given[at] += more;
        left -= more;
    }
    given
}

/// Draws the focused pane, and one line for each of the others.
fn stacked(frame: &mut Frame<'_>, area: Rect, app: &App) -> Places {
    let others = u16::try_from(PANES.len() - 1).unwrap_or(5);
    let height = area
        .height
        .saturating_sub(others)
        .max(LEAST)
        .min(area.height);
    let most = enough(app, app.pane, area.height);
    let focused = pane(app, app.pane, inside(&area), most);
    let place = Rect { height, ..area };
    let mut drawn = vec![draw(frame, place, app, app.pane, &focused)];
    let lines = (0..PANES.len()).filter(|number| *number != app.pane);
    for (y, number) in (area.y + height..area.bottom()).zip(lines) {
        let line = Rect {
            y,
            height: 1,
            ..area
        };
        frame.render_widget(brief(app, number, area.width), line);
        drawn.push(Place {
            number,
            area: line,
            rows: Vec::new(),
        });
    }
    drawn
}

/// Renders a pane as one line: its title and status.
fn brief(app: &App, number: usize, width: u16) -> Line<'static> {
    const TITLE: usize = 30;
    let pane = pane(app, number, width, 0);
    let mut spans = vec![
        Span::styled(format!(" {} ", number + 1), app.theme.accent()),
        Span::styled(pad(&pane.title, TITLE, false), app.theme.text()),
        Span::raw("  "),
    ];
    let mut room = usize::from(width).saturating_sub(TITLE + 5);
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
        let needs = needs.iter().map(|(rows, spare, weight)| Need {
            rows: *rows,
            spare: *spare,
            weight: *weight,
        });
        heights(&needs.collect::<Vec<_>>(), room)
    }

    #[test]
    fn who_needs_little_gets_it_and_the_others_share_the_rest() {
        assert_eq!(shared(&[(8, 0, 1), (30, 0, 1), (5, 0, 1)], 36), [8, 23, 5]);
        assert_eq!(
            shared(&[(40, 0, 2), (20, 0, 1), (20, 0, 1)], 40),
            [20, 10, 10]
        );
        assert_eq!(shared(&[(30, 0, 1), (30, 0, 1)], 7).len(), 2);
    }

    #[test]
    fn what_nobody_needs_goes_to_who_can_fill_it() {
        assert_eq!(shared(&[(6, 0, 1), (6, 0, 1)], 20), [6, 14]);
        assert_eq!(shared(&[(6, 9, 1), (6, 0, 1)], 18), [12, 6]);
        assert_eq!(shared(&[(6, 2, 1), (6, 0, 1)], 18), [8, 10]);
    }
}
