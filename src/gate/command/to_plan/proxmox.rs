//! Maps typed `pct`, `qm` and `pvesh` commands to plans.

use crate::{
    domain::{Guest, GuestKind, GuestState, ObjectRef, Profile, Time},
    gate::{
        GuestOptions, OperationPlan, Refusal,
        command::Classification,
        operation::{GuestOperation, Operation, proxmox::plan::GuestFlags},
        plan_guests,
    },
    inventory::Inventory,
};

/// A command on a guest, with the subcommand as `pct` and `qm` name it.
#[derive(Debug, PartialEq, Eq)]
struct GuestCommand<'l> {
    kind: GuestKind,
    id: u32,
    subcommand: &'l str,
    /// The snapshot that the command names; may be empty.
    snapshot: &'l str,
}

/// The arguments of a line that is a single Proxmox VE command, run locally or through `ssh`.
pub(in crate::gate::command) fn guest_command_args(
    classification: &Classification,
) -> Option<Vec<String>> {
    let mut parts = classification
        .parts
        .iter()
        .filter(|part| part.command != "ssh");
    let (Some(part), None) = (parts.next(), parts.next()) else {
        return None;
    };
    let words = shlex::split(&part.command)?;
    matches!(words.first()?.as_str(), "pct" | "qm" | "pvesh").then_some(words)
}

/// The plan for such a command; `None` if the console has no equivalent action.
pub(super) fn plan_of(
    line: &[String],
    inventory: &Inventory,
    profile: &Profile,
    now: Time,
) -> Option<Result<OperationPlan, Refusal>> {
    let line: Vec<&str> = line.iter().map(String::as_str).collect();
    let command = parse(&line)?;
    let hosts = inventory.proxmox.iter();
    let mut matching = hosts.flat_map(|(host, state)| {
        let matches = |guest: &&Guest| (guest.kind, guest.id) == (command.kind, command.id);
        let guests = state.guests.iter().filter(matches);
        guests.map(move |guest| (host, guest))
    });
    let (host, guest) = match (matching.next(), matching.next()) {
        (Some(item), None) => item,
        // several installations have a guest with this ID
        (Some(_), Some(_)) => return None,
        (None, _) => return Some(Err(Refusal::Unseen(format!("guest {}", command.id)))),
    };
    let operation = match command.operation(guest)? {
        Ok(operation) => Operation::Guest(operation),
        Err(err) => return Some(Err(err)),
    };
    let object = ObjectRef::new(command.kind.as_str(), host, &command.id.to_string());
    let options = GuestOptions {
        snapshot: Some(command.snapshot),
        typed: Some(GuestFlags {
            start: asks_to_start(&line),
            overrule_shutdown: line.iter().any(|word| word.contains("-overrule-shutdown")),
        }),
    };
    Some(plan_guests(
        inventory,
        profile,
        operation,
        &[object],
        options,
        now,
    ))
}

/// Whether a line has `--start`, `--start 1` or `--start=1`. One dash is accepted too.
fn asks_to_start(line: &[&str]) -> bool {
    let mut words = line.iter().flat_map(|word| word.split('='));
    words.any(|word| matches!(word, "--start" | "-start"))
        && !matches!(words.next(), Some("0" | "no" | "false" | "off"))
}

impl GuestCommand<'_> {
    /// The equivalent action, with the time of the snapshot that the command names.
    fn operation(&self, guest: &Guest) -> Option<Result<GuestOperation, Refusal>> {
        let operation: fn(i64) -> GuestOperation = match self.subcommand {
            "start" => return Some(Ok(GuestOperation::Start)),
            "resume" if guest.state() == GuestState::Hibernated => {
                return Some(Ok(GuestOperation::Start));
            }
            "resume" if self.kind == GuestKind::Qemu => return Some(Ok(GuestOperation::Resume)),
            "stop" => return Some(Ok(GuestOperation::Stop)),
            "shutdown" => return Some(Ok(GuestOperation::Shutdown)),
            "reboot" => return Some(Ok(GuestOperation::Reboot)),
            "snapshot" => return Some(Ok(GuestOperation::TakeSnapshot(0))),
            "destroy" => return Some(Ok(GuestOperation::Destroy)),
            "rollback" => GuestOperation::Rollback,
            "delsnapshot" => GuestOperation::DeleteSnapshot,
            _ => return None,
        };
        let mut snapshots = guest.snapshots.iter().flatten();
        let snapshots = snapshots.find(|item| *item.name == *self.snapshot);
        let at = snapshots.and_then(|item| item.at).map(Time::as_second);
        let not_found = || Refusal::Unseen(format!("snapshot {} of {}", self.snapshot, self.id));
        Some(at.map(operation).ok_or_else(not_found))
    }
}

/// The arguments that are neither an option nor its value. Options may come first.
fn operands<'l>(args: &[&'l str]) -> Vec<&'l str> {
    const SWITCHES: [&str; 7] = [
        "start",
        "force",
        "vmstate",
        "skiplock",
        "purge",
        "debug",
        "overrule-shutdown",
    ];
    const BOOLEANS: [&str; 8] = ["0", "1", "no", "yes", "off", "on", "false", "true"];
    let mut operands = Vec::new();
    let mut args = args.iter().copied().peekable();
    while let Some(arg) = args.next() {
        if !arg.starts_with('-') {
            operands.push(arg);
        } else if !arg.contains('=') {
            let is_switch = SWITCHES.contains(&arg.trim_start_matches('-'));
            args.next_if(|next| BOOLEANS.contains(next) || !(is_switch || next.starts_with('-')));
        }
    }
    operands
}

fn parse<'l>(line: &[&'l str]) -> Option<GuestCommand<'l>> {
    let (kind, id, word, snapshot) = match line {
        ["pvesh", method, path, ..] => {
            let steps: Vec<&str> = path.trim_matches('/').split('/').collect();
            let ["nodes", _, kind, id, rest @ ..] = steps.as_slice() else {
                return None;
            };
            let (word, snapshot) = match (*method, rest) {
                ("create", ["status", word]) => (*word, ""),
                ("create", ["snapshot"]) => ("snapshot", ""),
                ("create", ["snapshot", name, "rollback"]) => ("rollback", *name),
                ("delete", ["snapshot", name]) => ("delsnapshot", *name),
                ("delete", []) => ("destroy", ""),
                _ => return None,
            };
            (*kind, *id, word, snapshot)
        }
        [tool, word, rest @ ..] => match operands(rest).as_slice() {
            [id, names @ ..] => (
                *tool,
                *id,
                *word,
                names.first().copied().unwrap_or_default(),
            ),
            [] => return None,
        },
        _ => return None,
    };
    Some(GuestCommand {
        kind: match kind {
            "pct" | "lxc" => GuestKind::Lxc,
            "qm" | "qemu" => GuestKind::Qemu,
            _ => return None,
        },
        id: id.parse().ok()?,
        subcommand: word,
        snapshot,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pvesh_and_the_guest_tools_parse_alike() {
        for (tool, api) in [
            (
                "pct stop 211",
                "pvesh create /nodes/pve/lxc/211/status/stop",
            ),
            (
                "qm rollback 215 old",
                "pvesh create nodes/pve/qemu/215/snapshot/old/rollback",
            ),
            (
                "pct delsnapshot 211 old --force 1",
                "pvesh delete /nodes/pve/lxc/211/snapshot/old",
            ),
            (
                "qm rollback --start 1 215 old",
                "pvesh create nodes/pve/qemu/215/snapshot/old/rollback",
            ),
            ("qm destroy 215 --purge", "pvesh delete /nodes/pve/qemu/215"),
        ] {
            let parse_line = |line: &'static str| parse(&line.split(' ').collect::<Vec<_>>());
            assert!(parse_line(tool).is_some(), "{tool}");
            assert_eq!(parse_line(tool), parse_line(api), "{tool}");
        }
        assert_eq!(parse(&["pvesh", "delete", "/access/users/x"]), None);
    }
}
