//! The pane of KubeVirt VMs.

use ratatui::text::{Line, Span};

use super::{
    content::{Pane, PaneLine},
    format::{
        GAP, INDENT, USAGE, attention_order, column, empty_message, join_fitting, tally, titled,
        usage,
    },
};
use crate::{
    domain::{CompactSort, Conditions, Kind, Quantity, Vm, Vmi},
    insight::capacity::Compute,
    text::{bytes, fit_name, pad},
    tui::{app::App, kinds::VmStatus, resources::namespace, widgets::fresh_mark},
};

/// Width from which the name of a node is shortened.
const NODE_WIDTH: usize = 10;
/// Width of the notes that matters more than the size: an address or a short warning.
const NOTE_WIDTH: usize = 14;

/// A VM with its node and status.
struct VmRow<'a> {
    vm: &'a Vm,
    vmi: Option<&'a Vmi>,
    status: VmStatus<'a>,
    node: String,
    size: String,
}

pub(super) fn pane(app: &App, width: u16) -> Pane {
    let freshness = &namespace::freshness(app, Kind::Vm);
    let mut rows: Vec<VmRow<'_>> = app
        .inventory
        .vms
        .iter()
        .filter(|vm| app.shows_namespace(vm.meta.namespace()))
        .map(|vm| vm_row(app, vm))
        .collect();
    rows.compact_sort_by_key(|row| attention_order(row.status.row_level));
    let running = rows
        .iter()
        .filter(|row| row.status.word == "Running")
        .count();
    let widths = fitted_widths(app, &rows, width);
    let count = match rows.len() {
        0 if app.namespace.is_some() => "none here".to_owned(),
        0 => "none".to_owned(),
        all => format!("{running}/{all} running"),
    };
    Pane {
        title: titled("VMs", freshness, &count),
        mark: fresh_mark(freshness, app.now),
        brief: tally(&app.theme, rows.iter().map(|row| row.status.row_level)),
        lines: rows
            .iter()
            .map(|row| line(app, row, widths, width))
            .collect(),
        spare: 0,
        more: 0,
        empty: empty_message(app, freshness, "virtual machines"),
    }
}

/// Returns the widths of name, status, node and size. The status is never cut. Where room is short,
/// the size loses its usage, then it is left out, and then the name and the node share what is left.
fn fitted_widths(app: &App, rows: &[VmRow<'_>], width: u16) -> [usize; 4] {
    let name = column(rows.iter().map(|row| &**row.vm.meta.name()), 4, 24);
    let status = column(rows.iter().map(|row| row.status.word), 7, 24);
    let node = column(rows.iter().map(|row| row.node.as_str()), 4, 16);
    let size = column(rows.iter().map(|row| row.size.as_str()), 4, 12) + GAP;
    let has_notes = rows.iter().any(|row| row.vmi.is_some());
    let notes = if has_notes { GAP + NOTE_WIDTH } else { 0 };
    let room = usize::from(width).saturating_sub(INDENT + status + 2 * GAP);
    if app.derived.totals.consumers.is_measured && name + node + USAGE + notes <= room {
        return [name, status, node, USAGE];
    }
    if name + node + size + notes <= room {
        return [name, status, node, size];
    }
    let name = name.min(room.saturating_sub(node).max(room / 2));
    [name, status, node.min(room - name), 0]
}

fn vm_row<'a>(app: &'a App, vm: &'a Vm) -> VmRow<'a> {
    let vmi = app.inventory.vmis.get(&vm.meta.key).map(|vmi| &**vmi);
    let vmi = vmi.filter(|vmi| !vmi.has_ended());
    let names = &app.derived.totals.node_names;
    let node = vmi.map_or("", |vmi| {
        names.of(&vmi.node, NODE_WIDTH).unwrap_or(&vmi.node)
    });
    VmRow {
        vm,
        vmi,
        status: VmStatus::of(&app.inventory, app.scanned_incidents(), vm),
        node: node.to_owned(),
        size: app.inventory.vm_size(vm).map_or_else(
            || "size unknown".into(),
            |size| {
                format!(
                    "{}c {}",
                    size.vcpus,
                    bytes(size.memory.value().unsigned_abs())
                )
            },
        ),
    }
}

/// Returns the notes on a VM, warnings first, and whether there is any warning.
fn notes(vm: &Vm, vmi: Option<&Vmi>) -> (Vec<String>, bool) {
    let Some(vmi) = vmi else {
        return (Vec::new(), false);
    };
    let conditions = vmi.conditions.as_slice();
    let mut notes = Vec::from_iter(vm.restart_required().map(|_| "restart required".to_owned()));
    let migration = vmi.migration.as_ref();
    match migration.filter(|state| !state.completed && !state.failed) {
        Some(state) => notes.push(format!("migrating to {}", state.target)),
        None => notes.extend(
            vmi.evacuation_node
                .as_ref()
                .map(|node| format!("has to leave {node}")),
        ),
    }
    if conditions.fails("LiveMigratable") {
        let reason = conditions
            .condition("LiveMigratable")
            .map(|condition| &*condition.reason);
        notes.push(match reason.and_then(describe_blocker) {
            Some(description) => format!("not migratable: {description}"),
            None => "not migratable".into(),
        });
    }
    if vmi.phase == "Running" && !vmi.has_agent() {
        notes.push("no agent".into());
    }
    let has_warning = !notes.is_empty();
    notes.extend(vmi.addresses.first().map(|address| address.to_string()));
    if !vmi.guest_os.is_empty() {
        notes.push(vmi.guest_os.to_string());
    }
    (notes, has_warning)
}

/// Translates a reason of KubeVirt's `LiveMigratable` condition.
fn describe_blocker(reason: &str) -> Option<&'static str> {
    Some(match reason {
        "DisksNotLiveMigratable" => "a disk is not shared",
        "InterfaceNotLiveMigratable" => "network binding",
        "HostDeviceNotLiveMigratable" => "a host device",
        "HotplugNotLiveMigratable" => "a hotplugged disk",
        "VirtIOFSNotLiveMigratable" => "virtiofs",
        "CPUModeLiveMigratable" | "CPUModeNotLiveMigratable" => "host CPU mode",
        "SEVNotLiveMigratable" | "SecureExecutionNotLiveMigratable" => "encrypted memory",
        _ => return None,
    })
}

fn line(app: &App, row: &VmRow<'_>, widths: [usize; 4], width: u16) -> PaneLine {
    let theme = &app.theme;
    let (symbol, style) = theme.symbol(row.status.row_level);
    let (notes, has_warning) = notes(row.vm, row.vmi);
    let [name, status, node, size] = widths;
    let rest = usize::from(width).saturating_sub(INDENT + widths.iter().sum::<usize>() + 3 * GAP);
    let mut spans = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(
            pad(&fit_name(row.vm.meta.name(), name), name + GAP, false),
            theme.name(row.status.row_level),
        ),
        Span::styled(
            pad(row.status.word, status + GAP, false),
            theme.level(row.status.level),
        ),
        Span::styled(pad(&fit_name(&row.node, node), node, false), theme.dim()),
    ];
    spans.extend(size_column(app, row, size));
    let style = if has_warning {
        theme.warning()
    } else {
        theme.dim()
    };
    let notes = join_fitting(notes.into_iter(), rest);
    spans.push(Span::styled(format!("  {notes}"), style));
    PaneLine::about(Line::from(spans), Kind::Vm.at(&row.vm.meta.key)).at(row.status.row_level)
}

/// Renders the size of a VM and, in a column that is wide enough, what its pod uses of it.
fn size_column(app: &App, row: &VmRow<'_>, width: usize) -> Vec<Span<'static>> {
    let size = if width == USAGE {
        app.inventory.vm_size(row.vm)
    } else {
        None
    };
    let Some(size) = size else {
        return vec![Span::styled(pad(&row.size, width, true), app.theme.dim())];
    };
    let share = |resource: Compute, whole: Quantity| {
        let consumers = &app.derived.totals.consumers;
        consumers
            .used_by_vm(&row.vm.meta.key, resource)?
            .share_of(whole)
    };
    let cpu = share(Compute::Cpu, Quantity::whole(size.vcpus.into()));
    let memory = share(Compute::Memory, size.memory);
    let cores = format!("{}c", size.vcpus);
    let bytes = size.memory.bytes();
    let resources = [(cpu, cores.as_str()), (memory, bytes.as_str())];
    usage(&app.theme, row.vmi.is_some(), resources)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stopped_vm_has_no_notes() {
        assert_eq!(notes(&Vm::default(), None), (Vec::new(), false));
    }

    #[test]
    fn migration_blockers_are_translated() {
        assert_eq!(
            describe_blocker("DisksNotLiveMigratable"),
            Some("a disk is not shared")
        );
        assert_eq!(describe_blocker("SomethingNew"), None);
    }
}
