//! Per-tool corrections that the catalog cannot express.

use super::{git, kubernetes, secret_output};
use crate::gate::{
    Tier,
    command::{
        catalog::{flags::Flag, invocation::Call, is_kubectl},
        tools::storage,
        verdict::{Part, Verdict, allowed, destructive, needs_confirmation},
    },
};

/// Corrects the catalog's verdict on a call.
pub(in crate::gate::command) fn adjust(call: &Call, found: Part) -> Part {
    match call.name {
        "rsync" => rsync(call, found),
        "git" => git::adjust(call, found),
        "argocd" => argocd(call, found),
        name if is_kubectl(name)
            && found.tier == Tier::Observe
            && secret_output::prints_secret(call) =>
        {
            secret_output::part(&found)
        }
        _ if call.dry_run_flag().is_some() => found,
        name if is_kubectl(name) => kubernetes::adjust(call, found),
        "service" | "rc-service" if call.words.get(1..) == Some(&["status"]) => {
            allowed(&found.command, "status")
        }
        "vtysh" | "birdc"
            if !call.flags.is_empty()
                && call.flags.iter().all(is_show_command)
                && call.words.is_empty() =>
        {
            allowed(&found.command, "show")
        }
        "cp" | "mv" | "install" | "tee"
            if call
                .words
                .iter()
                .any(|word| storage::is_device(word, call.name)) =>
        {
            storage::overwrites_device(&found.command)
        }
        "ansible-playbook"
            if found.verdict == Verdict::Ask && found.command.contains("state=absent") =>
        {
            destructive(&found.command, "state=absent")
        }
        _ => found,
    }
}

/// A refresh and a dry-run sync change no resource themselves, but they write to the Application, and
/// auto-sync acts on what they leave.
fn argocd(call: &Call, found: Part) -> Part {
    let refreshes =
        |flag: &Flag| flag.may_be("--refresh", false) || flag.may_be("--hard-refresh", false);
    let reason = match call.verb.as_str() {
        _ if found.tier > Tier::Observe => return found,
        "app sync" => "a dry-run sync replaces the application's last operation",
        _ if call.flags.iter().any(refreshes) => "a refresh may start an automatic sync",
        _ => return found,
    };
    Part {
        tier: Tier::Nudge,
        why: reason.into(),
        ..found
    }
}

/// Whether a flag is `-c 'show …'` for a router shell.
fn is_show_command(flag: &Flag) -> bool {
    flag.name() == "-c" && flag.value().is_some_and(|text| text.starts_with("show "))
}

/// A dry run still runs the remote shell and the remote program.
fn rsync(call: &Call, found: Part) -> Part {
    let is_plain_ssh = |value: &str| {
        let mut words = value.split_whitespace();
        words.next() == Some("ssh") && !words.any(|word| word.starts_with("-o"))
    };
    let runs = call.flags.iter().find(|flag| {
        let shell =
            flag.name() == "--rsh" || flag.letters().is_some_and(|letters| letters.contains('e'));
        (shell && !flag.value().or(flag.next).is_some_and(is_plain_ssh))
            || flag.name() == "--rsync-path"
    });
    match runs {
        Some(flag) if found.verdict == Verdict::Allowed => {
            needs_confirmation(&found.command, "runs another program", flag.text)
        }
        _ => found,
    }
}
