//! The Proxmox VE pane: hosts and guests of all installations.

use ratatui::text::{Line, Span};

use super::{
    content::{Pane, PaneLine},
    fill::{FILL_WIDTH, Fill},
    format::{GAP, INDENT, USAGE, attention_order, column, join_fitting, row, tally, usage},
    source_status, upgrades,
};
use crate::{
    domain::{CompactSort, Guest, GuestKind, GuestState, ObjectRef, PveNode, PveState, PveStorage},
    insight::{self, capacity::Level, health::pve_health},
    text::{age, bytes, fit, pad, percent, seconds, width as text_width},
    tui::{
        app::App,
        kinds::{describe_task, guest_level, pve_level, storage_fill, used_fraction},
        widgets::bar,
    },
};

/// Minimum pane width for showing the cores and memory of guests.
const SHOW_SIZE_WIDTH: u16 = 62;
/// The room that an address needs beside the usage of a guest.
const ADDRESS: usize = 15;
/// Width of a host's usage figure without its bar, as in `cpu   30%`.
const SHARE: usize = 9;
/// The label before a host's usage figures.
const USED: &str = "used: ";
/// Minimum width of a useful bar.
const MIN_BAR_WIDTH: usize = 5;

pub(super) fn pane(app: &App, width: u16) -> Pane {
    let mut guests: Vec<(&PveState, &Guest)> = app
        .inventory
        .proxmox
        .values()
        .flat_map(|state| state.guests.iter().map(move |guest| (&**state, guest)))
        .collect();
    guests.retain(|(_, guest)| !guest.template);
    guests.compact_sort_by_cached_key(|(state, guest)| {
        (attention_order(guest_level(state, guest)), guest.id)
    });
    let count = |kind: GuestKind| {
        guests
            .iter()
            .filter(|(_, guest)| guest.kind == kind)
            .count()
    };
    let title = match app.inventory.proxmox.len() {
        0 => "Proxmox".to_owned(),
        _ => format!(
            "Proxmox · {} LXC {} VM",
            count(GuestKind::Lxc),
            count(GuestKind::Qemu)
        ),
    };
    let ids = column(guests.iter().map(|(_, guest)| guest.id.to_string()), 3, 9);
    let names = column(guests.iter().map(|(_, guest)| &*guest.name), 6, 20);
    let statuses = column(guests.iter().map(|(_, guest)| guest.status_label()), 7, 14);
    let mut lines = source_status::pane_lines(app, source_status::proxmox, width);
    let guest_line = |(state, guest): &(&PveState, &Guest)| {
        line(app, state, guest, [ids, names, statuses], width)
    };
    let (failing, others) = guests
        .split_at(guests.partition_point(|(state, guest)| guest_level(state, guest) > Level::Ok));
    lines.extend(failing.iter().map(guest_line));
    lines.extend(hosts(app, width));
    // otherwise they are below the cluster's nodes
    if app.derived.totals.nodes.is_empty() {
        let updates = insight::upgrades::of_hosts(&app.inventory);
        lines.extend(upgrades::lines(app, &updates, width));
    }
    lines.extend(others.iter().map(guest_line));
    let required = lines.len();
    let installations = app.inventory.proxmox.values();
    let storages = installations.flat_map(|state| &state.storages);
    lines.extend(storages.filter_map(|storage| healthy_storage_line(app, storage, width.into())));
    let (mark, empty) = state(app);
    Pane {
        title,
        mark,
        brief: tally(
            &app.theme,
            guests
                .iter()
                .map(|(state, guest)| guest_level(state, guest)),
        ),
        spare: lines.len() - required,
        lines,
        more: 0,
        empty,
    }
}

/// Renders the hosts, followed by their pools, disks and storages that need attention.
fn hosts(app: &App, width: u16) -> Vec<PaneLine> {
    let mut lines = Vec::new();
    for state in app.inventory.proxmox.values() {
        for node in &state.nodes {
            lines.push(host_line(app, state, node, width));
            let components = pve_health::components(state, &node.name, &app.profile);
            let faulty = components.iter();
            for component in
                faulty.filter(|component| component.is_faulty() && !component.shows_in_storage)
            {
                let text = format!("{}: {}", component.title(), component.state);
                let level = component.level.unwrap_or_default();
                lines.push(problem_line(app, level, &text, width));
            }
        }
        let storages = state.storages.iter();
        lines.extend(storages.filter_map(|storage| storage_line(app, storage, width)));
    }
    lines
}

fn problem_line(app: &App, level: Level, text: &str, width: u16) -> PaneLine {
    let (symbol, style) = app.theme.symbol(level);
    let text = fit(text, usize::from(width).saturating_sub(3));
    PaneLine::plain(Line::from(vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(text, app.theme.level(level)),
    ]))
    .at(level)
}

/// Renders a host and its resource usage.
fn host_line(app: &App, state: &PveState, node: &PveNode, width: u16) -> PaneLine {
    let theme = &app.theme;
    let version = if node.version.is_empty() {
        &state.version
    } else {
        &node.version
    };
    let memory = used_fraction(node.memory, node.memory_max);
    let level = pve_level(&app.inventory, &app.profile, node);
    let (symbol, style) = theme.symbol(level);
    let object = ObjectRef::new("pve-node", &node.host, &node.name);
    let name = fit(&qualified_name(app, &node.host, &node.name), 24);
    let mut spans = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(format!("{name}  "), theme.name(level)),
    ];
    if &*node.status != "online" {
        spans.push(Span::styled(node.status.to_string(), theme.level(level)));
        return PaneLine::about(Line::from(spans), object).at(level);
    }
    // never truncate the figures: drop the bars first, then the version
    let used = if width < 45 { "" } else { USED };
    let taken = text_width(&name) + 5 + used.len() + 2 * SHARE + GAP;
    let left = usize::from(width).saturating_sub(taken);
    let version = format!("{}  ", fit(version, 10));
    let left = match left.checked_sub(text_width(&version)) {
        Some(left) => {
            spans.push(Span::styled(version, theme.dim()));
            left
        }
        None => left,
    };
    let cells = match left / 2 {
        room @ MIN_BAR_WIDTH.. => room.min(12),
        _ => 0,
    };
    spans.push(Span::styled(used, theme.dim()));
    spans.extend(share(app, "cpu", node.cpu, cells));
    spans.extend(share(app, "mem", memory, cells));
    if let Some(up) = node.uptime {
        let up = format!("up {}", seconds(up));
        let fits = GAP + text_width(&up) + 2 * cells <= left;
        spans.extend(fits.then(|| Span::styled(up, theme.dim())));
    }
    let cores = node.cores.map(|cores| format!("{cores}c"));
    let size = Vec::from_iter(cores.into_iter().chain(node.memory_max.map(bytes))).join(" ");
    let load = node.load.first().map(|load| format!("load {load}"));
    let taken: usize = spans.iter().map(Span::width).sum();
    let room = usize::from(width).saturating_sub(taken + GAP);
    let facts = join_fitting(std::iter::once(size).chain(load), room);
    spans.push(Span::styled(
        format!("  {}", fit(&facts, room)),
        theme.dim(),
    ));
    PaneLine::about(Line::from(spans), object).at(level)
}

/// Renders the usage of one host resource, with a bar `cells` wide.
fn share(app: &App, label: &str, share: Option<f64>, cells: usize) -> Vec<Span<'static>> {
    let theme = &app.theme;
    let bounds = &app.profile.thresholds;
    let cells = u16::try_from(cells).unwrap_or_default();
    let mut spans = vec![Span::styled(format!("{label} "), theme.dim())];
    spans.extend(bar(theme, cells, share, share, bounds.blade_warning));
    let level = Level::of(share, bounds.blade_warning, bounds.blade_critical);
    spans.push(Span::styled(
        format!(" {}  ", percent(share)),
        theme.level(level.min(Level::Warning)),
    ));
    spans
}

/// Renders a storage if it is nearly full or unreachable.
fn storage_line(app: &App, storage: &PveStorage, width: u16) -> Option<PaneLine> {
    let (share, level) = storage_fill(&app.profile, storage);
    if level == Level::Ok {
        return None;
    }
    let status = match (storage.active, share) {
        (Some(false), _) => "unreachable".to_owned(),
        (_, Some(share)) => format!("{:.0}% full", share * 100.0),
        _ => String::new(),
    };
    let text = format!(
        "storage {} on {}: {status}",
        storage.name,
        qualified_name(app, &storage.host, &storage.node)
    );
    Some(problem_line(app, level, &text, width))
}

/// Renders how full a storage is that needs no attention.
fn healthy_storage_line(app: &App, storage: &PveStorage, width: usize) -> Option<PaneLine> {
    let theme = &app.theme;
    let (_, level) = storage_fill(&app.profile, storage);
    let size = storage.used.zip(storage.total)?;
    if level != Level::Ok {
        return None;
    }
    let name = format!("storage {}", storage.name);
    let place = qualified_name(app, &storage.host, &storage.node);
    let fill = Fill::of(&name, level, size);
    Some(PaneLine::plain(if width >= FILL_WIDTH {
        let remark = if storage.shared {
            "shared"
        } else {
            place.as_str()
        };
        fill.line(app, Span::styled(remark, theme.dim()), width)
    } else {
        let name = Span::styled(format!("{name} on {place}"), theme.dim());
        row(theme, theme.symbol(level), name, &fill.amount, width)
    }))
}

/// Returns the marker for the title, and the text to show if there are no guests.
fn state(app: &App) -> (String, String) {
    let mark = source_status::mark(app, source_status::proxmox).unwrap_or_default();
    let message = match mark.chars().next() {
        None => "No VMs or containers.",
        Some('◌') => "◌ Waiting for Proxmox VE.",
        // the error is already shown above
        Some(_) => "",
    };
    (mark, message.into())
}

/// Prefixes a name with its installation if there are several installations.
fn qualified_name(app: &App, host: &str, name: &str) -> String {
    if app.inventory.proxmox.len() > 1 && host != name {
        format!("{host}/{name}")
    } else {
        name.to_owned()
    }
}

fn line(
    app: &App,
    state: &PveState,
    guest: &Guest,
    [ids, names, statuses]: [usize; 3],
    width: u16,
) -> PaneLine {
    let theme = &app.theme;
    let level = guest_level(state, guest);
    let host = &guest.host;
    let (symbol, style) = theme.symbol(level);
    let memory = guest.memory_max.map_or_else(|| "-".into(), bytes);
    let cores = guest
        .cores
        .map_or_else(|| "-".into(), |cores| format!("{cores:.0}c"));
    let several = app.inventory.proxmox.len() > 1;
    let installation = if several {
        format!("  {}", pad(host, 14, false))
    } else {
        String::new()
    };
    let columns = INDENT + ids + names + statuses + 3 * GAP;
    let room = usize::from(width).saturating_sub(columns + text_width(&installation));
    // in a narrow pane, the address of a guest matters more than its size
    let size = if room >= USAGE + ADDRESS {
        let used_memory = used_fraction(guest.memory, guest.memory_max);
        let is_running = matches!(guest.state(), GuestState::Running);
        let resources = [(guest.cpu, cores.as_str()), (used_memory, memory.as_str())];
        usage(theme, is_running, resources)
    } else if width >= SHOW_SIZE_WIDTH {
        let size = format!("{}{}", pad(&cores, 5, true), pad(&memory, 8, true));
        vec![Span::styled(size, theme.dim())]
    } else {
        Vec::new()
    };
    let rest = room.saturating_sub(size.iter().map(Span::width).sum());
    let tail_style = if level == Level::Ok {
        theme.dim()
    } else {
        theme.level(level)
    };
    let mut spans = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(pad(&guest.id.to_string(), ids + GAP, false), theme.dim()),
        Span::styled(
            pad(&fit(&guest.name, names), names + GAP, false),
            theme.name(level),
        ),
        Span::styled(
            pad(guest.status_label(), statuses, false),
            theme.level(level),
        ),
        Span::styled(installation, theme.dim()),
    ];
    spans.extend(size);
    let tail = fit(&tail(app, state, guest, rest), rest);
    spans.push(Span::styled(format!("  {tail}"), tail_style));
    let object = ObjectRef::new(guest.kind.as_str(), host, &guest.id.to_string());
    PaneLine::about(Line::from(spans), object).at(level)
}

/// Returns a guest's problem, the address and uptime of a running one, or when and why it stopped.
fn tail(app: &App, state: &PveState, guest: &Guest, room: usize) -> String {
    if let Some(start) = state.failed_start(guest) {
        return format!("start failed {} ago", age(start.ended, app.now));
    }
    if let Some((_, problem)) = pve_health::guest_problem(state, guest)
        && !guest.is_down()
    {
        return problem;
    }
    let address = guest
        .addresses
        .as_ref()
        .and_then(|all| all.first())
        .map_or("", |address| address);
    match (guest.state(), &guest.last_change) {
        (GuestState::IoError, _) => "frozen by a disk error".into(),
        (GuestState::Crashed, _) => "crashed".into(),
        (GuestState::Running, _) => {
            let up = guest
                .uptime
                .map_or_else(String::new, |up| format!("up {}", seconds(up)));
            let both = format!("{address:<15}  {up}");
            if both.len() <= room {
                both
            } else if address.len() <= room {
                address.to_owned()
            } else {
                String::new()
            }
        }
        (_, Some(change)) => {
            let when = format!(
                "{} {} ago",
                describe_task(&change.task),
                age(change.at, app.now)
            );
            // show the user in full or not at all
            let with_user = format!("{when} by {}", change.user);
            if text_width(&with_user) <= room {
                with_user
            } else {
                when
            }
        }
        _ if guest.should_run() => "should run".into(),
        _ => String::new(),
    }
}
