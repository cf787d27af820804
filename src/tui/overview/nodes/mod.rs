//! The nodes pane: the requests and usage of each node and, with room, its past and its largest consumers.

mod columns;
mod consumers;
mod history;
mod lines;

use std::cmp::Reverse;

use ratatui::text::{Line, Span};

use super::{
    content::{Pane, PaneLine},
    format::{tally, titled},
    upgrades,
};
use crate::{
    domain::{CompactSort, Freshness, Kind},
    insight::{
        self,
        capacity::{Level, NodeCapacity, Share},
        trends::old_usage,
        upgrades::Upgrades,
    },
    text::{capitalized, clean, percent},
    tui::{
        app::App,
        consumers::MAX_NODES,
        widgets::{fresh_mark, fresh_message},
    },
};
use columns::{Columns, Form, STATUS_TEXT_WIDTH};
use history::History;
use lines::NodeLines;

/// Number of nodes that every layout has room for. With more, those with a problem come first.
pub(super) const ALWAYS_SHOWN: usize = 4;

/// A node with its status.
struct Listed<'a> {
    capacity: &'a NodeCapacity,
    level: Level,
    /// Empty if it is healthy.
    reason: String,
}

/// Builds the pane with at most `limit` nodes, in the tallest form that adds no more than `free_rows`.
pub(super) fn pane(app: &App, width: u16, limit: usize, free_rows: usize) -> Pane {
    let nodes = &app.derived.totals.nodes;
    // the totals follow the inventory with a delay, during which the nodes are not absent
    let freshness = if nodes.is_empty() && !app.inventory.nodes.is_empty() {
        &Freshness::Waiting
    } else {
        app.inventory.freshness(Kind::Node)
    };
    let noun = app.profile.nodes_noun();
    let mut listed = Vec::from_iter(nodes.iter().map(|capacity| {
        let (level, reason) = node_status(app, capacity);
        Listed {
            capacity,
            level,
            reason,
        }
    }));
    if nodes.len() > ALWAYS_SHOWN {
        listed.compact_sort_by_key(|node| Reverse(node.level));
    }
    let pending = insight::upgrades::upgrades(&app.inventory);
    let brief = brief(app, &listed, &pending);
    listed.truncate(limit);
    let history = History::of(app);
    let mut lines = Vec::new();
    let mut mark = fresh_mark(freshness, app.now);
    // without nodes, the pane says why it is empty
    if !nodes.is_empty() {
        let forms = forms(app, history.is_some(), width, free_rows);
        let form = forms.last().map_or(Form::Gauges, |(form, _)| *form);
        let renderer = NodeLines {
            app,
            form,
            columns: Columns::new(app, &listed, form, history.is_some(), width),
            history: history.as_ref(),
        };
        lines.push(renderer.heading());
        for node in &listed {
            lines.push(renderer.gauges(node));
            if !matches!(form, Form::Charts(_)) {
                lines.extend(condition_line(app, node.capacity, width));
            }
            lines.extend(renderer.below(node));
        }
        lines.extend(renderer.axis());
        lines.extend(upgrades::lines(app, &pending, width));
        if mark.is_empty() {
            mark = usage_mark(app, &renderer);
        }
    }
    let (ready, _) = app.derived.totals.cluster.ready;
    Pane {
        title: titled(
            &capitalized(&noun),
            freshness,
            &format!("{ready}/{} ready", nodes.len()),
        ),
        mark,
        brief,
        lines,
        spare: 0,
        more: nodes.len().saturating_sub(limit),
        empty: fresh_message(freshness, &noun, app.now),
    }
}

/// Says how old the usage is if it is old, and what the charts rest on.
fn usage_mark(app: &App, renderer: &NodeLines<'_>) -> String {
    let mut facts = Vec::from_iter(old_usage(&app.inventory, app.now));
    if let (Form::Charts(_), Some(history)) = (renderer.form, renderer.history) {
        facts.push(format!("usage: {}", history.sources));
    }
    facts.join(" · ")
}

/// Returns the rows that each taller form adds to the pane, as far as they are at most `free_rows`.
pub(super) fn added_rows(app: &App, width: u16, free_rows: usize) -> Vec<usize> {
    let forms = forms(app, History::of(app).is_some(), width, free_rows);
    forms.into_iter().map(|(_, added)| added).collect()
}

/// Returns the forms that add from one to `free_rows` rows, each with their number.
fn forms(app: &App, has_history: bool, width: u16, free_rows: usize) -> Vec<(Form, usize)> {
    let nodes = &app.derived.totals.nodes;
    if nodes.len() > MAX_NODES {
        return Vec::new();
    }
    let conditions = nodes
        .iter()
        .filter_map(|node| condition_line(app, node, width));
    let conditions = conditions.count();
    let forms = (1..=free_rows).map(|rows| {
        let form = Form::with(rows, has_history);
        let added: usize = match form {
            // They have an axis, and a condition is beside them.
            Form::Charts(_) => nodes.len() * rows + 1 - conditions,
            _ => {
                let lists = nodes.iter().map(|node| consumers::count(app, node));
                lists.map(|count| count.min(rows)).sum()
            }
        };
        (form, added)
    });
    forms
        .filter(|(_, added)| (1..=free_rows).contains(added))
        .collect()
}

fn brief(app: &App, listed: &[Listed<'_>], pending: &Upgrades) -> Vec<Span<'static>> {
    let cluster = &app.derived.totals.cluster;
    let mut spans = tally(&app.theme, listed.iter().map(|node| node.level));
    if !app.derived.totals.nodes.is_empty() {
        let summary = match app.derived.totals.uncounted_pods {
            Some(reason) => format!("pods {reason}"),
            None => format!(
                "requested: cpu {}  memory {}",
                percent(cluster.cpu.requested_share()).trim(),
                percent(cluster.memory.requested_share()).trim()
            ),
        };
        spans.push(Span::styled(summary, app.theme.level(cluster.level)));
    }
    spans.extend(upgrades::brief(app, pending));
    spans
}

/// Returns what is wrong with a node itself, apart from its requests.
fn condition(app: &App, capacity: &NodeCapacity) -> Option<(Level, String)> {
    let node = app.inventory.nodes.find("", &capacity.node);
    let problem = node.and_then(|node| node.ailments().next());
    match (capacity.ready, capacity.cordoned, problem) {
        (false, ..) => Some((Level::Critical, "not ready".into())),
        (_, _, Some(condition)) => Some((Level::Warning, condition.kind.to_string())),
        (_, true, _) => Some((Level::Warning, "cordoned".into())),
        _ => None,
    }
}

/// Returns the level of a node and, if it is not healthy, the reason.
fn node_status(app: &App, capacity: &NodeCapacity) -> (Level, String) {
    let bounds = &app.profile.thresholds;
    let over = |share: &Share| {
        Level::of(
            share.requested_share(),
            bounds.blade_warning,
            bounds.blade_critical,
        ) > Level::Ok
    };
    match condition(app, capacity) {
        Some(condition) => condition,
        _ if over(&capacity.memory) => (Level::Warning, "mem requests".into()),
        _ if over(&capacity.cpu) => (Level::Warning, "cpu requests".into()),
        _ => (Level::Ok, String::new()),
    }
}

/// Renders the condition of a node on a line of its own, for a pane without room beside it.
fn condition_line(app: &App, node: &NodeCapacity, width: u16) -> Option<PaneLine> {
    if width >= STATUS_TEXT_WIDTH {
        return None;
    }
    let (level, condition) = condition(app, node)?;
    let line = Line::styled(
        format!("     {}", clean(&condition)),
        app.theme.level(level),
    );
    Some(PaneLine::plain(line).at(level))
}
