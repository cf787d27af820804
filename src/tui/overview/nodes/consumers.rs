//! The largest consumers of a node, in the columns of one resource.

use ratatui::text::Span;

use super::columns::{PERCENT, fitting};
use crate::{
    domain::{Kind, Quantity},
    insight::capacity::{Compute, NodeCapacity, Share, format_share},
    text::{fit_name, pad, width as cells},
    tui::{app::App, consumers::Consumer, overview::format::GAP},
};

/// Width of an amount with the gap before it, as in ` 512 Mi`.
const AMOUNT: usize = 7;
/// Maximum width of a name that is followed by a bar.
const MAX_NAME: usize = 40;
/// Minimum width of that bar.
const MIN_BAR: usize = 6;
/// Minimum room for a name with its namespace.
const MIN_QUALIFIED: usize = 26;
const SEPARATOR: &str = " · ";

pub(super) fn share_of(node: &NodeCapacity, resource: Compute) -> &Share {
    match resource {
        Compute::Cpu => &node.cpu,
        Compute::Memory => &node.memory,
    }
}

/// Returns the number of rows that the longer list of a node has.
pub(super) fn count(app: &App, node: &NodeCapacity) -> usize {
    let consumers = &app.derived.totals.consumers;
    let [cpu, memory] = Compute::ALL.map(|resource| consumers.on(&node.node, resource).len());
    cpu.max(memory)
}

/// Says whether the amounts are usage or requests.
pub(super) fn heading(app: &App, room: usize) -> &'static str {
    if app.derived.totals.consumers.is_measured {
        fitting(&["most used", "used", "use"], room)
    } else {
        fitting(&["most requested", "requested", "req."], room)
    }
}

/// Renders a consumer in `width` cells: its name, its namespace if that fits, and its amount.
fn entry(app: &App, consumer: &Consumer, resource: Compute, width: usize) -> Vec<Span<'static>> {
    let theme = &app.theme;
    let key = &consumer.workload.key;
    let room = width.saturating_sub(AMOUNT);
    let name = fit_name(&key.name, room);
    let namespace = format!(" {}", key.namespace);
    let remark = if consumer.workload.kind == Kind::Vm.as_str() {
        " VM"
    } else if room >= MIN_QUALIFIED && key.namespace != key.name {
        namespace.as_str()
    } else {
        ""
    };
    let rest = room.saturating_sub(cells(&name));
    let amount = resource.format(consumer.amount);
    vec![
        Span::styled(name, theme.text()),
        Span::styled(pad(fitting(&[remark], rest), rest, false), theme.dim()),
        Span::styled(pad(&amount, AMOUNT, true), theme.text()),
    ]
}

/// Renders the `nth` consumer for the column beside a chart or a sparkline.
pub(super) fn beside(
    app: &App,
    node: &NodeCapacity,
    resource: Compute,
    nth: usize,
    width: usize,
) -> Vec<Span<'static>> {
    let consumers = app.derived.totals.consumers.on(&node.node, resource);
    match consumers.get(nth) {
        Some(consumer) if width > 0 => {
            let mut spans = vec![Span::raw(" ".repeat(GAP))];
            spans.extend(entry(app, consumer, resource, width - GAP));
            spans
        }
        _ => Vec::new(),
    }
}

/// Renders the amount of the whole node, above its consumers.
pub(super) fn total(app: &App, share: &Share, resource: Compute, width: usize) -> Span<'static> {
    let amount = if app.derived.totals.consumers.is_measured {
        share.used
    } else {
        Some(share.requested)
    };
    let format = |amount: Quantity| match resource {
        Compute::Cpu => format!("{:.1}", amount.as_f64()).replace(".0", ""),
        Compute::Memory => amount.bytes(),
    };
    let text = format!(
        "{} of {}{}",
        amount.map_or_else(|| "?".into(), format),
        format(share.allocatable),
        if resource == Compute::Cpu {
            " cores"
        } else {
            ""
        }
    );
    let room = width.saturating_sub(cells(&text) + GAP);
    let label = pad(fitting(&["all "], room), room, false);
    Span::styled(format!("  {label}{text}"), app.theme.dim())
}

/// Renders the `nth` consumer with its share of the node, and a bar that compares it with the largest.
pub(super) fn with_bar(
    app: &App,
    node: &NodeCapacity,
    resource: Compute,
    nth: usize,
    width: usize,
) -> Vec<Span<'static>> {
    let theme = &app.theme;
    let consumers = app.derived.totals.consumers.on(&node.node, resource);
    let Some((largest, consumer)) = consumers.first().zip(consumers.get(nth)) else {
        return Vec::new();
    };
    let named = (width * 3 / 5).min(MAX_NAME + AMOUNT);
    let room = width.saturating_sub(named + PERCENT + GAP);
    if room < MIN_BAR {
        return entry(app, consumer, resource, width);
    }
    let share = consumer
        .amount
        .share_of(share_of(node, resource).allocatable);
    let figure = share.map_or_else(|| "?".into(), format_share);
    let relative = consumer.amount.share_of(largest.amount).unwrap_or(0.0);
    let length = (relative * room as f64).ceil() as usize;
    let threshold = app.profile.thresholds.blade_warning;
    let mut spans = entry(app, consumer, resource, named);
    spans.extend([
        Span::styled(format!("{}  ", pad(&figure, PERCENT, true)), theme.dim()),
        Span::styled(
            "━".repeat(length),
            theme.load(share.unwrap_or(0.0), threshold),
        ),
    ]);
    spans
}

/// Renders as many consumers as fit in one row.
pub(super) fn in_one_row(
    app: &App,
    node: &NodeCapacity,
    resource: Compute,
    width: usize,
) -> Vec<Span<'static>> {
    let theme = &app.theme;
    let mut spans = Vec::new();
    let mut room = width;
    for consumer in app.derived.totals.consumers.on(&node.node, resource) {
        let separator = if spans.is_empty() { "" } else { SEPARATOR };
        let amount = format!(" {}", resource.format(consumer.amount));
        let name = &consumer.workload.key.name;
        let name = fit_name(name, width.saturating_sub(cells(&amount)));
        let taken = cells(separator) + cells(&name) + cells(&amount);
        let Some(left) = room.checked_sub(taken) else {
            break;
        };
        room = left;
        spans.extend([
            Span::styled(separator, theme.dim()),
            Span::styled(name, theme.text()),
            Span::styled(amount, theme.dim()),
        ]);
    }
    spans
}
