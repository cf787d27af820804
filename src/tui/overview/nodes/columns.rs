//! The forms of the nodes pane, and the columns that its lines share.

use ratatui::text::Span;

use super::Listed;
use crate::{
    insight::capacity::{Compute, NodeCapacity},
    text::{fit_middle, width as cells},
    tui::{
        app::App,
        overview::format::{GAP, INDENT, column, padded},
    },
};

/// Minimum width of the pods column, as in `110/250`.
const MIN_PODS: usize = 7;
/// Width of the link speed with the gap after it, as in `10G  `.
const LINK: usize = 5;
/// Width of the percentage after a gauge, as in `  55%`.
pub(super) const PERCENT: usize = 5;
/// Minimum pane width for the status text beside a node.
pub(super) const STATUS_TEXT_WIDTH: u16 = 84;
/// Maximum width of the status text.
const MAX_STATUS: usize = 18;
/// Names lose their domain and their common prefix to leave a gauge this width.
const PREFERRED_GAUGE: usize = 10;
/// Names are truncated to leave a gauge this width.
const MIN_GAUGE: usize = 8;
/// Width up to which a name is shown whole, whatever that leaves of the gauges.
const MIN_NAME: usize = 10;
/// Minimum width of a gauge that gives a part to a sparkline.
const MIN_SHARED_GAUGE: usize = 18;
/// The widths of a resource from which its consumers are beside its chart, and beside its sparkline.
const LIST_BESIDE_CHART: usize = 46;
const LIST_BESIDE_SPARKLINE: usize = 64;
/// Minimum and maximum width of the consumers there.
const LIST: (usize, usize) = (24, 36);

/// What the pane shows below the gauges of each node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
    /// Nothing.
    Gauges,
    /// The largest consumers in one row.
    Summary,
    /// A row for each of this many consumers, because there is no history.
    List(usize),
    /// Charts and consumers in this many rows.
    Charts(usize),
}

impl Form {
    /// Returns the form that takes up to `rows` below each node.
    pub(super) const fn with(rows: usize, has_history: bool) -> Self {
        match rows {
            0 => Self::Gauges,
            1 => Self::Summary,
            _ if has_history => Self::Charts(rows),
            _ => Self::List(rows),
        }
    }
}

/// The widths of the columns. Each but the gauge includes the gap before it, and is 0 if it is left out.
pub(super) struct Columns {
    /// The room that decides which form of the names is shown.
    name_room: usize,
    pub names: usize,
    pub link: usize,
    /// The width of everything before the first gauge.
    pub start: usize,
    pub gauge: usize,
    pub sparkline: usize,
    pub consumers: usize,
    /// The gap between CPU and memory.
    between: usize,
    pub pods: usize,
    pub status: usize,
}

impl Columns {
    pub(super) fn new(
        app: &App,
        listed: &[Listed<'_>],
        form: Form,
        has_history: bool,
        width: u16,
    ) -> Self {
        let totals = &app.derived.totals;
        let is_wide = width >= STATUS_TEXT_WIDTH;
        let width = usize::from(width);
        let fastest = totals.nodes.iter().map(|node| node.link_gbit).max();
        let link = match fastest.unwrap_or(0) {
            0 => 0,
            1..100 => LINK,
            _ => LINK + 1,
        };
        let counts = listed.iter().map(|node| node.capacity.pods.to_string());
        let mut pods = GAP + column(counts, MIN_PODS, usize::MAX);
        let reasons = column(listed.iter().map(|node| &node.reason), 0, MAX_STATUS);
        let mut status = if is_wide && reasons > 0 {
            GAP + reasons
        } else {
            0
        };
        let between = if is_wide { 2 * GAP } else { GAP };
        let fixed = INDENT + GAP + link + 2 * PERCENT + between + pods + status;
        let room = width.saturating_sub(fixed);
        let name_room = room.saturating_sub(2 * PREFERRED_GAUGE).max(MIN_NAME);
        let max_name = room.saturating_sub(2 * MIN_GAUGE).max(MIN_NAME);
        let names = totals.node_names.within(name_room);
        let names = names.map_or(0, |form| form.width).min(max_name);
        let mut start = INDENT + names + GAP + link;
        if let Form::Charts(_) = form {
            // both are below the name
            start = start.max(INDENT + (pods + cells(" pods")).max(reasons + GAP));
            pods = 0;
            status = 0;
        }
        let resource = width.saturating_sub(start + between + pods + status) / 2;
        let has_list = match form {
            _ if totals.consumers.is_empty() => false,
            Form::Gauges => resource >= LIST_BESIDE_SPARKLINE,
            Form::Charts(_) => resource >= LIST_BESIDE_CHART,
            Form::Summary | Form::List(_) => false,
        };
        let consumers = if has_list {
            (resource * 2 / 5).clamp(LIST.0, LIST.1)
        } else {
            0
        };
        let rest = resource.saturating_sub(consumers + PERCENT).max(4);
        let sparkline = match form {
            Form::Gauges | Form::Summary if has_history && rest >= MIN_SHARED_GAUGE => {
                rest * 9 / 20
            }
            _ => 0,
        };
        Self {
            name_room,
            names,
            link,
            start,
            gauge: rest - sparkline,
            sparkline,
            consumers,
            between,
            pods,
            status,
        }
    }

    /// Returns the width of all columns of one resource.
    pub(super) const fn resource(&self) -> usize {
        self.gauge + PERCENT + self.sparkline + self.consumers
    }

    pub(super) fn name(&self, app: &App, node: &NodeCapacity) -> String {
        let name = app.derived.totals.node_names.of(&node.node, self.name_room);
        fit_middle(name.unwrap_or(&node.label), self.names)
    }

    /// Aligns what comes before the gauges, and the columns of each resource.
    pub(super) fn row(
        &self,
        lead: Vec<Span<'static>>,
        mut part: impl FnMut(Compute) -> Vec<Span<'static>>,
    ) -> Vec<Span<'static>> {
        let mut spans = padded(lead, self.start);
        spans.extend(padded(part(Compute::Cpu), self.resource() + self.between));
        spans.extend(padded(part(Compute::Memory), self.resource()));
        spans
    }
}

/// Returns the first of the wordings that fits.
pub(super) fn fitting<'a>(wordings: &[&'a str], room: usize) -> &'a str {
    let mut wordings = wordings.iter().copied();
    wordings.find(|text| cells(text) <= room).unwrap_or("")
}
