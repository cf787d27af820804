//! The nodes pane: the requests and usage of each node.

use ratatui::text::{Line, Span};

use super::{
    content::{Pane, PaneLine},
    format::{GAP, INDENT, column, tally, titled},
    trends::sparklines,
    upgrades,
};
use crate::{
    domain::{Freshness, Kind, ObjectRef},
    insight::{
        self,
        capacity::{Level, NodeCapacity, Share},
        upgrades::Upgrades,
    },
    text::{capitalized, clean, fit, fit_middle, pad, percent},
    tui::{
        app::App,
        widgets::{bar, fresh_mark, fresh_message},
    },
};

/// Minimum width of the pods column, as in `110/250`.
const MIN_PODS: usize = 7;
/// Width of the link speed with the gap after it, as in `10G  `.
const LINK: usize = 5;
/// Width of the percentage after a gauge, as in `  55%`.
const PERCENT: usize = 5;
/// Minimum pane width for the status text beside a node.
const STATUS_TEXT_WIDTH: u16 = 84;
/// Names lose their domain and their common prefix to leave a gauge this width.
const PREFERRED_GAUGE: usize = 10;
/// Names are truncated to leave a gauge this width.
const MIN_GAUGE: usize = 8;
/// Width up to which a name is shown whole, whatever that leaves of the gauges.
const MIN_NAME: usize = 10;

/// Column widths shared by all lines.
struct Columns {
    /// The room that decides which form of the names is shown.
    name_room: usize,
    names: usize,
    link: usize,
    bar: u16,
    /// Includes the gap before the column.
    pods: usize,
    status: usize,
}

impl Columns {
    fn new(app: &App, width: u16, limit: usize) -> Self {
        let totals = &app.derived.totals;
        let status = if width >= STATUS_TEXT_WIDTH { 16 } else { 0 };
        let fastest = totals.nodes.iter().map(|node| node.link_gbit).max();
        let link = match fastest.unwrap_or(0) {
            0 => 0,
            1..100 => LINK,
            _ => LINK + 1,
        };
        let counts = totals.nodes.iter().take(limit).map(pod_count);
        let pods = GAP + column(counts, MIN_PODS, usize::MAX);
        let fixed = INDENT + GAP + link + 2 * PERCENT + GAP + pods + status;
        let room = usize::from(width).saturating_sub(fixed);
        let name_room = room.saturating_sub(2 * PREFERRED_GAUGE).max(MIN_NAME);
        let form = totals.node_names.within(name_room);
        let max_name = room.saturating_sub(2 * MIN_GAUGE).max(MIN_NAME);
        let names = form.map_or(0, |form| form.width).min(max_name);
        let bar = room.saturating_sub(names) / 2;
        Self {
            name_room,
            names,
            link,
            bar: u16::try_from(bar).unwrap_or(30).clamp(4, 30),
            pods,
            status,
        }
    }

    /// Returns the width of everything before the first gauge.
    const fn start(&self) -> usize {
        INDENT + self.names + GAP + self.link
    }

    /// Returns the width of a gauge with its percentage.
    fn gauge(&self) -> usize {
        usize::from(self.bar) + PERCENT
    }

    fn name(&self, app: &App, node: &NodeCapacity) -> String {
        let name = app.derived.totals.node_names.of(&node.node, self.name_room);
        fit_middle(name.unwrap_or(&node.label), self.names)
    }
}

pub(super) fn pane(app: &App, width: u16, limit: usize) -> Pane {
    let nodes = &app.derived.totals.nodes;
    // the totals follow the inventory with a delay, during which the nodes are not absent
    let freshness = if nodes.is_empty() && !app.inventory.nodes.is_empty() {
        &Freshness::Waiting
    } else {
        app.inventory.freshness(Kind::Node)
    };
    let noun = app.profile.nodes_noun();
    let columns = Columns::new(app, width, limit);
    let mut lines: Vec<PaneLine> = Vec::new();
    if !nodes.is_empty() {
        lines.push(PaneLine::plain(head(app, &columns)));
    }
    for node in nodes.iter().take(limit) {
        lines.push(line(app, node, &columns));
        if columns.status == 0 {
            lines.extend(condition_line(app, node));
        }
    }

    let pending = insight::upgrades::upgrades(&app.inventory);
    // without nodes, the pane says why it is empty
    if !nodes.is_empty() {
        lines.extend(upgrades::lines(app, &pending, width));
    }
    let name = |node: &NodeCapacity| columns.name(app, node);
    let history = sparklines(app, name, columns.start(), columns.bar.into());
    let spare = history.len();
    lines.extend(history);
    let (ready, _) = app.derived.totals.cluster.ready;
    Pane {
        title: titled(
            &capitalized(&noun),
            freshness,
            &format!("{ready}/{} ready", nodes.len()),
        ),
        mark: fresh_mark(freshness, app.now),
        brief: brief(app, &pending),
        lines,
        spare,
        more: nodes.len().saturating_sub(limit),
        empty: fresh_message(freshness, &noun, app.now),
    }
}

fn brief(app: &App, pending: &Upgrades) -> Vec<Span<'static>> {
    let cluster = &app.derived.totals.cluster;
    let mut spans = tally(
        &app.theme,
        app.derived
            .totals
            .nodes
            .iter()
            .map(|node| node_status(app, node))
            .map(|(level, _)| level),
    );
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

fn head(app: &App, columns: &Columns) -> Line<'static> {
    let measured = app.derived.totals.cluster.cpu.used.is_some();
    let room = columns.gauge();
    let heading = |wordings: &[&str]| {
        let fitting = wordings
            .iter()
            .find(|text| crate::text::width(text) <= room);
        pad(fitting.unwrap_or(&""), room, false)
    };
    let cpu = [
        "cpu requested, ■ used",
        "cpu req., ■ used",
        "cpu requested",
        "cpu req.",
    ];
    let text = format!(
        "{}{}  {}{}",
        " ".repeat(columns.start()),
        heading(if measured { &cpu } else { &cpu[2..] }),
        heading(&["memory requested", "mem requested", "mem req."]),
        pad("pods", columns.pods, true)
    );
    Line::styled(text, app.theme.dim())
}

fn line(app: &App, node: &NodeCapacity, columns: &Columns) -> PaneLine {
    let theme = &app.theme;
    let (level, reason) = node_status(app, node);
    let (symbol, style) = theme.symbol(level);
    let link = match node.link_gbit {
        0 => String::new(),
        gbit => format!("{gbit}G  "),
    };
    let mut spans = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(
            pad(&columns.name(app, node), columns.names + GAP, false),
            theme.name(level),
        ),
        Span::styled(pad(&link, columns.link, true), theme.dim()),
    ];
    if let Some(reason) = app.derived.totals.uncounted_pods {
        let room = 2 * columns.gauge() + GAP + columns.pods;
        let text = format!("pods {reason}");
        spans.push(Span::styled(pad(&text, room, false), theme.dim()));
    } else {
        spans.extend(share(app, &node.cpu, columns.bar));
        spans.push(Span::raw("  "));
        spans.extend(share(app, &node.memory, columns.bar));
        let full = Level::of(ratio(node.pods.current, node.pods.max), 0.9, 0.95);
        let text = pad(&pod_count(node), columns.pods, true);
        spans.push(Span::styled(text, theme.level(full)));
    }
    let status = fit(&reason, columns.status.saturating_sub(2));
    spans.push(Span::styled(format!("  {status}"), theme.level(level)));
    PaneLine::about(Line::from(spans), ObjectRef::new("Node", "", &node.node))
}

fn pod_count(node: &NodeCapacity) -> String {
    node.pods.to_string()
}

/// Renders the condition of a node on a line of its own, for a pane without room beside it.
fn condition_line(app: &App, node: &NodeCapacity) -> Option<PaneLine> {
    let (level, condition) = condition(app, node)?;
    let line = Line::styled(
        format!("     {}", clean(&condition)),
        app.theme.level(level),
    );
    Some(PaneLine::plain(line))
}

#[allow(clippy::cast_precision_loss)] // only a ratio
fn ratio(part: usize, all: i64) -> Option<f64> {
    (all > 0).then(|| part as f64 / all as f64)
}

/// Renders a bar and its percentage.
fn share(app: &App, share: &Share, cells: u16) -> Vec<Span<'static>> {
    let bounds = &app.profile.thresholds;
    let requested = share.requested_share();
    let level = Level::of(requested, bounds.blade_warning, bounds.blade_critical);
    let mut spans = bar(
        &app.theme,
        cells,
        requested,
        share.used_share(),
        bounds.blade_warning,
    );
    spans.push(Span::styled(
        format!(" {}", percent(requested)),
        app.theme.level(level.min(Level::Warning)),
    ));
    spans
}
