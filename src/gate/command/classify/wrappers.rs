//! Wrappers, which run another command: `sudo`, `timeout`, `xargs`, `sh -c`, `eval`, `watch`.

use super::{Classifier, env_prefix, find, git, remote_exec, shells, xargs};
use crate::gate::{
    Tier,
    command::{
        Simple, Word,
        catalog::{Wrapper, catalog, is_kubectl},
        verdict::{Verdict, allowed, needs_confirmation, part},
        words::{after_flags, joined, strip_syntax, texts},
    },
};

/// Classifies the wrapped command. Returns whether the command is only a wrapper.
pub(in crate::gate::command) fn unwrap(
    classifier: &mut Classifier,
    name: &str,
    words: &[Word],
    simple: &Simple,
) -> bool {
    let arguments = &words[1..];
    let wrappers = &catalog().wrapper;
    if let Some(wrapper) = wrappers
        .iter()
        .find(|item| item.names.iter().any(|alias| alias == name))
    {
        wrapped(classifier, wrapper, name, arguments, simple);
        return true;
    }
    match name {
        "sh" | "bash" | "zsh" | "dash" | "ash" | "ksh" | "fish" | "su" | "script" | "rbash" => {
            shells::shell(classifier, name, arguments, simple);
        }
        "runuser" => shells::runuser(classifier, arguments, simple),
        "at" | "batch" => shells::at(classifier, name, arguments, simple),
        "watch" => watch(classifier, arguments),
        "sshpass" => classifier.classify_words(after_flags(&["-p", "-f", "-d", "-P"], arguments)),
        "ssh" | "mosh" | "autossh" => remote_exec::classify_ssh(classifier, arguments),
        "find" | "gfind" => find::find(classifier, words),
        "ansible" => remote_exec::ansible(classifier, arguments),
        // these two also have verbs of their own, which the catalog classifies
        "git" => {
            git::classify_subcommands(classifier, words);
            return false;
        }
        "tmux" => {
            remote_exec::tmux(classifier, arguments);
            return false;
        }
        "k3s" | "k0s" | "rke2" | "microk8s" | "minikube" => {
            return remote_exec::bundled_client(classifier, arguments);
        }
        _ if is_kubectl(name) => return remote_exec::classify_exec(classifier, name, words),
        "docker" | "podman" | "nerdctl" | "crictl" | "pct" | "qm" | "docker-compose"
        | "podman-compose" | "virtctl" | "toolbox" | "distrobox" | "lxc" | "incus" | "buildah"
        | "redbutton" => {
            return remote_exec::classify_exec(classifier, name, words);
        }
        _ => return shells::builtin(classifier, name, arguments),
    }
    true
}

fn wrapped(
    classifier: &mut Classifier,
    wrapper: &Wrapper,
    name: &str,
    arguments: &[Word],
    simple: &Simple,
) {
    if name == "env"
        && let Some(text) = split_string(arguments)
    {
        classifier.classify_text(text);
        return;
    }
    if runs_nothing(wrapper, name, arguments) {
        classifier.report(allowed(name, name));
        return;
    }
    let rest = after_flags(&wrapper.values, arguments);
    let rest = rest.get(wrapper.own..).unwrap_or_default();
    let mut rest = after_flags::<&str>(&[], rest);
    if matches!(name, "sudo" | "env") {
        let stripped = strip_syntax(rest);
        env_prefix::check_assignments(classifier, &rest[..rest.len() - stripped.len()]);
        rest = stripped;
    }
    if rest.is_empty() {
        let idle = wrapper.idle && arguments.is_empty();
        let (verdict, tier) = if idle {
            (Verdict::Allowed, Tier::Observe)
        } else {
            (Verdict::Ask, Tier::Disrupt)
        };
        classifier.report(part(name, verdict, tier, "has no visible command", name));
        return;
    }
    classifier.classify_words(rest);
    if name.ends_with("xargs") {
        let own_args = &arguments[..arguments.len() - rest.len()];
        xargs::classify_with_input(classifier, own_args, rest, simple.input.as_deref());
    }
    if wrapper.line {
        classifier.classify_text(&joined(rest));
    }
    if wrapper.unsure && rest.len() > 1 && classifier.is_last_unknown {
        classifier.classify_words(&rest[1..]);
    }
}

/// `command -v NAME`, `sudo -l`, `taskset -p PID`, `xargs --help` run nothing.
fn runs_nothing(wrapper: &Wrapper, name: &str, arguments: &[Word]) -> bool {
    let list: Vec<&str> = texts(arguments).collect();
    let read_only = |flag: &str| wrapper.read_only.iter().any(|item| item == flag);
    match list.as_slice() {
        ["--help" | "--version"] => true,
        ["-v" | "-V", ..] if name == "command" => true,
        [flag] => read_only(flag),
        ["-p" | "-cp" | "-pc" | "-ap" | "--pid", process]
            if matches!(name, "taskset" | "chrt" | "ionice" | "prlimit") =>
        {
            process.chars().all(|c| c.is_ascii_digit())
        }
        // `sudo -l CMD` only checks whether CMD is permitted
        _ if name == "sudo" => {
            let flags =
                &arguments[..arguments.len() - after_flags(&wrapper.values, arguments).len()];
            flags.first().is_some_and(|word| read_only(&word.text))
        }
        _ => false,
    }
}

/// The argument of `env -S`, which is split into words.
fn split_string(arguments: &[Word]) -> Option<&str> {
    let joined = texts(arguments).find_map(|text| {
        text.strip_prefix("--split-string=")
            .or_else(|| text.strip_prefix("-S").filter(|rest| !rest.is_empty()))
    });
    let apart = || {
        let at = texts(arguments).position(|text| matches!(text, "-S" | "--split-string"))?;
        arguments.get(at + 1).map(|word| word.text.as_str())
    };
    joined.or_else(apart)
}

fn watch(classifier: &mut Classifier, arguments: &[Word]) {
    let rest = after_flags(&["-n", "--interval"], arguments);
    if rest.is_empty() {
        classifier.report(needs_confirmation(
            "watch",
            "has no command to watch",
            "watch",
        ));
    } else {
        classifier.classify_text(&joined(rest));
    }
}
