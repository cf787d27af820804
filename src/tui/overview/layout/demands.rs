//! The rows that each pane asks for, and what it shows in those that it gets.

use super::heights::{Demand, Need};
use crate::{
    insight::Level,
    text::wrap,
    tui::{
        app::App,
        overview::{
            ARGO_CD, INCIDENTS, NODES, argocd, content::Pane, incidents, nodes, object_limit, past,
        },
    },
};

/// The lines after the problems of a list, which come before the rest of any list.
const FIRST_LINES: usize = 4;
/// The share of the rows for which the nodes compete with the other lists. Beyond it, they get what is left.
const NODES_PERCENT: usize = 36;
/// The rows that the other panes keep before charts may take a row from a problem's explanation.
const ROWS_BELOW_CHARTS: usize = 31;
/// The rows that the incidents must have to spare one for the morning.
const MIN_DIGEST_ROWS: usize = 3;

/// Returns the demand of a pane that was built for `width` cells, on a screen of `room` rows.
pub(super) fn demand(app: &App, number: usize, pane: &Pane, width: u16, room: u16) -> Demand {
    if pane.lines.is_empty() {
        let lines = wrap(&pane.empty, usize::from(width).saturating_sub(1));
        return Demand::new(1, room).up_to(Need::Urgent, lines.len());
    }
    let required = &pane.lines[..pane.lines.len() - pane.spare];
    let last_problem = required.iter().rposition(|line| line.level > Level::Ok);
    let urgent = last_problem.map_or(0, |last| last + 1);
    let cut = required.iter().filter(|line| line.is_cut()).count();
    match number {
        NODES => of_nodes(app, (urgent, required.len()), width, room),
        // Each has a line for what it blocks, and can use more for its advice.
        INCIDENTS => {
            let open = incidents::counts(app).map_or(0, |(critical, warnings)| critical + warnings);
            let limit = object_limit(app, number, room);
            let longest = incidents::pane(app, width, limit, room.into());
            let explained = required.len() + open.saturating_sub(1) + cut.min(open);
            Demand::new(3, room)
                .up_to(Need::Urgent, required.len())
                .up_to(Need::Summary, explained.min(longest.required()))
                .up_to(Need::Detail, longest.lines.len())
        }
        _ => {
            // The explanation of an Application can move to a row of its own.
            let wrapped = if number == ARGO_CD { cut } else { 0 };
            let first = if wrapped > 0 {
                required.len() + wrapped
            } else {
                required.len().min(urgent + FIRST_LINES)
            };
            Demand::new(1, room)
                .up_to(Need::Urgent, urgent)
                .up_to(Need::Summary, first)
                .up_to(Need::Whole, required.len())
                .up_to(Need::Detail, pane.lines.len() + wrapped)
        }
    }
}

fn of_nodes(app: &App, (urgent, required): (usize, usize), width: u16, room: u16) -> Demand {
    let rows = usize::from(room);
    let fair_share = rows * NODES_PERCENT / 100;
    let first = app.derived.totals.nodes.len().min(nodes::ALWAYS_SHOWN);
    let list = Demand::new(2, room)
        .up_to(Need::Least, first + 1)
        .up_to(Need::Urgent, urgent)
        .up_to(Need::Summary, required.min(fair_share))
        .up_to(Need::Whole, required);
    let added = nodes::added_rows(app, width, rows).into_iter();
    added.fold(list, |demand, added| {
        let lines = required + added;
        let need = match lines {
            _ if lines > fair_share => Need::Rest,
            _ if lines + ROWS_BELOW_CHARTS > rows => Need::Whole,
            _ => Need::Summary,
        };
        demand.at_once(need, lines)
    })
}

/// Lets a pane use those of its `rows` that it leaves empty, for what it has cut or left out.
pub(super) fn expand(app: &App, number: usize, pane: &mut Pane, width: u16, rows: u16) {
    let limit = object_limit(app, number, rows);
    let rows = usize::from(rows);
    let free_rows = rows.saturating_sub(pane.required());
    match number {
        // The morning has the last row, until the user moves down the list.
        INCIDENTS
            if pane.required() > rows
                && rows >= MIN_DIGEST_ROWS
                && app.cursors[number] == 0
                && !past::is_among(&pane.lines, rows) =>
        {
            let digest = past::digest(app, width.into());
            pane.lines.splice(rows - 1..rows - 1, digest);
        }
        _ if free_rows == 0 => {}
        NODES => *pane = nodes::pane(app, width, limit, free_rows),
        INCIDENTS => *pane = incidents::pane(app, width, limit, free_rows),
        ARGO_CD if pane.is_cut() => *pane = argocd::pane(app, width, free_rows),
        _ => {}
    }
}
