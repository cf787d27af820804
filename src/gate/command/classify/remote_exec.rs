//! Tools that run a command elsewhere: in a pod, a guest or a new container, or on another host.

use super::Classifier;
use crate::gate::{
    Tier,
    command::{
        Word,
        catalog::{catalog, find_tool, invocation::Call, is_kubectl},
        verdict::{Verdict, allowed, destructive, needs_confirmation, part},
        words::{after_flags, joined, texts},
    },
};

/// Classifies the command in `oc exec POD -- CMD` and the like.
pub(super) fn classify_exec(classifier: &mut Classifier, name: &str, words: &[Word]) -> bool {
    let values = &catalog().remote_exec.exec;
    // the tool's global flags precede the verb
    let global_flags = find_tool(name).map_or(values, |tool| &tool.values);
    let before = after_flags(global_flags, &words[1..]);
    let Some((verb, mut rest)) = exec_verb(before).or_else(|| must_gather(before)) else {
        return false;
    };
    if runs_nothing(name, &words[1..], rest) {
        return false;
    }
    if let Some(flag) = (verb == "observe")
        .then(|| observe_program_flag(rest))
        .flatten()
    {
        classifier.report(needs_confirmation(
            &joined(words),
            "runs another program",
            flag,
        ));
    }
    if verb == "debug"
        && let Some(flag) = pod_stopping_flag(rest)
    {
        classifier.report(needs_confirmation(
            &joined(words),
            "can stop the pod that it copies",
            flag,
        ));
    }
    if matches!(verb, "compose" | "container" | "guest") {
        let group = after_flags(values, rest);
        match group.split_first() {
            Some((second, after)) if matches!(second.text.as_str(), "exec" | "run") => rest = after,
            _ => return false,
        }
    }
    if verb == "ssh"
        && let Some(text) = flag_value(rest, &["-c", "--command"])
    {
        classifier.classify_text(text);
        return true;
    }
    let starts_container = verb == "run" || before.get(1).is_some_and(|word| word.text == "run");
    let inner = if starts_container && !is_kubectl(name) && !matches!(name, "redbutton" | "toolbox")
    {
        container_command(rest)
    } else {
        exec_command(name, verb, rest)
    };
    if inner.is_empty() {
        classifier.report(needs_confirmation(
            &joined(words),
            "opens a remote shell",
            verb,
        ));
        return true;
    }
    let mark = classifier.mark();
    classifier.classify_words(&inner);
    if verb == "debug" && classifier.worst_since(mark) == Some(Verdict::Allowed) {
        let reason = "starts a pod or a container for its command";
        classifier.report(part(verb, Verdict::Allowed, Tier::Nudge, reason, verb));
    }
    if verb == "must-gather" {
        classifier.report(
            needs_confirmation(&joined(words), super::kubernetes::MUST_GATHER, verb)
                .always_confirm(),
        );
    }
    if starts_container && name != "redbutton" && classifier.worst_since(mark) < Some(Verdict::Ask)
    {
        classifier.report(needs_confirmation(
            &joined(words),
            "starts a container",
            "run",
        ));
    }
    true
}

/// `oc observe … --delete PROGRAM` runs programs besides the one after `--`.
fn observe_program_flag(rest: &[Word]) -> Option<&str> {
    own_flag(rest, &["--delete", "-d", "--names"])
}

/// `debug --replace` deletes the original. With its labels, the copy is one replica too many.
fn pod_stopping_flag(rest: &[Word]) -> Option<&str> {
    own_flag(rest, &["--replace", "--keep-labels"])
}

/// Returns the first of some flags that stands before `--`.
fn own_flag<'w>(rest: &'w [Word], names: &[&str]) -> Option<&'w str> {
    let own_args = texts(rest).take_while(|text| *text != "--");
    let mut flags = own_args.map(|text| text.split('=').next().unwrap_or(text));
    flags.find(|flag| names.contains(flag))
}

/// `docker run --help` and `kubectl run … --dry-run=client -- CMD` are left to the catalog.
fn runs_nothing(name: &str, arguments: &[Word], rest: &[Word]) -> bool {
    let separator = texts(arguments).position(|text| text == "--");
    let own_args = &arguments[..separator.unwrap_or(arguments.len())];
    let dry = |tool| Call::parse(tool, name, own_args).dry_run_flag().is_some();
    let help = rest.first().is_some_and(|word| word.text == "--help");
    help || find_tool(name).is_some_and(dry)
}

/// Classifies a bundled client: `k3s kubectl get pods`, `minikube kubectl -- get pods`.
pub(super) fn bundled_client(classifier: &mut Classifier, arguments: &[Word]) -> bool {
    let rest = after_flags(&["-p", "--profile"], arguments);
    let Some((client, after)) = rest.split_first() else {
        return false;
    };
    if !matches!(
        client.text.as_str(),
        "kubectl" | "crictl" | "ctr" | "helm" | "helm3"
    ) {
        return false;
    }
    let arguments = match after {
        [dashes, rest @ ..] if dashes.text == "--" => rest,
        all => all,
    };
    let mut words = vec![client.clone()];
    words.extend_from_slice(arguments);
    classifier.classify_words(&words);
    true
}

/// `tmux new -d LINE` and `tmux send-keys LINE Enter` pass the line to a shell.
pub(super) fn tmux(classifier: &mut Classifier, arguments: &[Word]) {
    const RUN: [&str; 10] = [
        "new",
        "new-session",
        "neww",
        "new-window",
        "splitw",
        "split-window",
        "run",
        "run-shell",
        "send",
        "send-keys",
    ];
    let Some((verb, rest)) = after_flags(&["-L", "-S", "-f"], arguments).split_first() else {
        return;
    };
    let line = after_flags(&["-s", "-n", "-t", "-c", "-e", "-x", "-y"], rest);
    if RUN.contains(&verb.text.as_str()) && !line.is_empty() {
        classifier.classify_text(&joined(line));
    }
}

/// The verb, if it runs a command, and its arguments.
fn exec_verb(before: &[Word]) -> Option<(&str, &[Word])> {
    let (first, rest) = before.split_first()?;
    let verb = first.text.as_str();
    matches!(
        verb,
        "exec"
            | "rsh"
            | "debug"
            | "enter"
            | "ssh"
            | "run"
            | "unshare"
            | "compose"
            | "container"
            | "guest"
            | "observe"
    )
    .then_some((verb, rest))
}

/// `adm must-gather -- CMD`. Without a command, the catalog decides.
fn must_gather(before: &[Word]) -> Option<(&str, &[Word])> {
    let [group, verb, rest @ ..] = before else {
        return None;
    };
    let gathers = group.text == "adm" && verb.text == "must-gather";
    (gathers && texts(rest).any(|text| text == "--")).then_some((verb.text.as_str(), rest))
}

/// The command after `--`, or after the flags and the pod's name.
pub(in crate::gate::command) fn exec_command(name: &str, verb: &str, rest: &[Word]) -> Vec<Word> {
    let values = &catalog().remote_exec.exec;
    if verb == "unshare" || name == "toolbox" {
        return after_flags(values, rest).to_vec();
    }
    if let Some(at) = texts(rest).position(|text| text == "--") {
        return rest[at + 1..].to_vec();
    }
    let only_behind_dashes =
        matches!(verb, "debug" | "ssh" | "observe") || (verb == "run" && is_kubectl(name));
    if only_behind_dashes {
        return Vec::new();
    }
    let after = after_flags(values, rest);
    if name == "redbutton" {
        return after.to_vec();
    }
    after_flags(values, after.get(1..).unwrap_or_default()).to_vec()
}

/// The command of a new container: its entry point, then the words after the image.
fn container_command(rest: &[Word]) -> Vec<Word> {
    let after = after_flags(&catalog().remote_exec.run, rest);
    let own_args = &rest[..rest.len() - after.len()];
    let entry = flag_value(own_args, &["--entrypoint"])
        .or_else(|| texts(own_args).find_map(|text| text.strip_prefix("--entrypoint=")));
    let given = after.get(1..).unwrap_or_default();
    entry
        .map(Word::plain)
        .into_iter()
        .chain(given.iter().cloned())
        .collect()
}

/// The word after one of the flags.
fn flag_value<'w>(words: &'w [Word], flags: &[&str]) -> Option<&'w str> {
    let at = texts(words).position(|text| flags.contains(&text))?;
    words.get(at + 1).map(|word| word.text.as_str())
}

/// `ssh [options] HOST COMMAND…` joins the words and passes them to the remote shell.
pub(super) fn classify_ssh(classifier: &mut Classifier, arguments: &[Word]) {
    let values = &catalog().remote_exec.ssh;
    let rest = after_flags(values, arguments);
    let after_host = after_flags(values, rest.get(1..).unwrap_or_default());
    let own_args = &arguments[..arguments.len() - after_host.len()];
    check_ssh_options(classifier, own_args);
    if let Some(flag) = texts(own_args)
        .next()
        .filter(|flag| matches!(*flag, "-G" | "-V" | "-Q"))
    {
        classifier.report(allowed("ssh", flag));
        return;
    }
    if after_host.is_empty() {
        classifier.report(needs_confirmation(
            "ssh",
            "opens a shell on another host",
            "ssh",
        ));
        return;
    }
    let mark = classifier.mark();
    classifier.classify_text(&joined(after_host));
    // ssh itself is allowed only if the remote command is
    let verdict = if classifier.worst_since(mark) == Some(Verdict::Allowed) {
        Verdict::Allowed
    } else {
        Verdict::Ask
    };
    classifier.report(part(
        "ssh",
        verdict,
        Tier::Observe,
        "runs on another host",
        "ssh",
    ));
}

/// Reports ssh options that run a local program, read an option file or write a log.
fn check_ssh_options(classifier: &mut Classifier, own_args: &[Word]) {
    for (at, text) in texts(own_args).enumerate() {
        let next = own_args.get(at + 1).map_or("", |word| word.text.as_str());
        let option = match text.strip_prefix("-o") {
            Some("") => next,
            Some(joined) => joined,
            None => {
                if matches!(text, "-F" | "-E") && next != "/dev/null" {
                    classifier.report(needs_confirmation(
                        "ssh",
                        "reads its options from a file, or writes one",
                        text,
                    ));
                }
                continue;
            }
        };
        let Some((key, value)) = option.split_once(['=', ' ']) else {
            continue;
        };
        let runs = &catalog().remote_exec.ssh_programs;
        if runs
            .iter()
            .any(|item| item.eq_ignore_ascii_case(key.trim()))
            && value.trim() != "none"
        {
            classifier.report(needs_confirmation(
                "ssh",
                "an option runs a local program",
                key,
            ));
            classifier.classify_text(value);
        }
    }
}

/// `ansible HOSTS -m MODULE -a ARGUMENTS`.
pub(super) fn ansible(classifier: &mut Classifier, arguments: &[Word]) {
    let read_only = ["--list-hosts", "--version", "--help", "-h"];
    if let Some(flag) = texts(arguments).find(|text| read_only.contains(text)) {
        classifier.report(allowed("ansible", flag));
        return;
    }
    let module = flag_value(arguments, &["-m", "--module-name"]).unwrap_or("command");
    let module = module.rsplit('.').next().unwrap_or(module);
    let text = flag_value(arguments, &["-a", "--args"]).unwrap_or_default();
    let reads = &catalog().remote_exec.ansible_reads;
    match module {
        "shell" | "command" | "raw" | "script" if !text.is_empty() => {
            classifier.classify_text(&free_form(text));
        }
        _ if module.ends_with("_info") || module.ends_with("_facts") => {
            classifier.report(allowed("ansible", module));
        }
        _ if texts(arguments).any(|word| matches!(word, "--check" | "-C")) => {
            classifier.report(allowed("ansible", "--check"));
        }
        _ if reads.iter().any(|item| item == module) => {
            classifier.report(allowed("ansible", module))
        }
        _ if text.contains("state=absent") || text.contains("state=destroyed") => {
            classifier.report(destructive("ansible", "state=absent"));
        }
        _ => {
            let reason = format!("module {module} changes something");
            classifier.report(needs_confirmation("ansible", &reason, module));
        }
    }
}

/// The command in a module's free-form arguments: `chdir=/x rm -rf y`, `cmd='rm -rf y'`.
fn free_form(text: &str) -> String {
    const KEYS: [&str; 6] = [
        "chdir=",
        "creates=",
        "removes=",
        "executable=",
        "warn=",
        "stdin=",
    ];
    let mut rest = text.trim_start();
    while KEYS.iter().any(|key| rest.starts_with(key)) {
        rest = rest
            .split_once(' ')
            .map_or("", |(_, after)| after.trim_start());
    }
    let named = ["cmd=", "_raw_params="]
        .iter()
        .find_map(|key| rest.strip_prefix(key));
    match named {
        Some(value) => value.replace(['\'', '"'], " "),
        None => rest.to_owned(),
    }
}
