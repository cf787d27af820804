//! The commands behind the shell and debug keys, each with its alternatives, best first.
//!
//! A name from the cluster is always the value of a flag, or follows `KIND/` or `--`, so no tool can
//! take it for an option.

use super::{launch::Launch, target::Containers};
use crate::{
    domain::{Key, Text, Time},
    gate::command::{TerminalUse, Verdict, judge_shell},
    text::{cut, shell_words},
};

/// Starts bash if the image has it, and otherwise sh.
const BASH_OR_SH: &str = "command -v bash >/dev/null && exec bash || exec sh";
/// The image that brings a shell where there is none.
const DEBUG_IMAGE: &str = "--image=busybox";
/// Without this, an image with no tag is always pulled, which fails on a node that has no registry.
const IF_NOT_PRESENT: &str = "--image-pull-policy=IfNotPresent";
/// The most characters of a pod's name in the name of its copy, which must fit a host name.
const COPY_PREFIX: usize = 40;

fn launch(arguments: &[&str], verdict: Verdict, why: &str) -> Launch {
    Launch {
        classification: judge_shell(shell_words(arguments), verdict, why),
        terminal: Some(TerminalUse::Shell),
        leftover: None,
        container: None,
        inspection: None,
        playbook: None,
    }
}

/// A debug session, which is confirmed because it creates something.
fn debug(arguments: &[&str], effect: &str, leftover: Option<String>) -> Launch {
    let end = leftover.as_deref();
    let end = end.unwrap_or("oc deletes it when the shell ends");
    let launch = launch(arguments, Verdict::Ask, &format!("{effect}; {end}"));
    Launch { leftover, ..launch }
}

/// A shell in a running container.
pub(super) fn shell(pod: &Key, container: &Text) -> Vec<Launch> {
    let name = format!("pod/{}", pod.name);
    let with = |tool| {
        let place = [tool, "exec", "-it", "-n", &pod.namespace, &name];
        let arguments = [&place[..], &["-c", container, "--", "sh", "-c", BASH_OR_SH]].concat();
        Launch {
            container: Some((pod.clone(), container.clone())),
            ..launch(&arguments, Verdict::Allowed, "opens a shell")
        }
    };
    vec![with("oc"), with("kubectl")]
}

/// The serial console of a VM.
pub(super) fn console(vm: &Key) -> Vec<Launch> {
    let arguments = ["virtctl", "console", "-n", &vm.namespace, "--", &vm.name];
    vec![launch(&arguments, Verdict::Allowed, "opens a VM console")]
}

/// A shell in a Proxmox VE guest, with the arguments that the console has built.
pub(super) fn ssh(arguments: &[String]) -> Vec<Launch> {
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    vec![launch(&arguments, Verdict::Allowed, "opens a shell")]
}

/// A privileged pod on a node.
pub(super) fn debug_node(node: &str) -> Vec<Launch> {
    let name = format!("node/{node}");
    let effect = format!("starts a privileged pod on {node}, with the node's files in /host");
    let leftover = format!("kubectl leaves its pod node-debugger-{node}-… for you to delete");
    let kubectl = ["kubectl", "debug", "-it", &name];
    let kubectl = [
        &kubectl[..],
        &[DEBUG_IMAGE, "--profile=sysadmin", IF_NOT_PRESENT],
    ]
    .concat();
    vec![
        debug(&["oc", "debug", &name], &effect, None),
        debug(&kubectl, &effect, Some(leftover)),
    ]
}

/// A debug session for a container. If its image may have no shell, another image is used.
pub(super) fn debug_container(
    target: &Containers,
    container: &str,
    has_shell: bool,
    now: Time,
) -> Vec<Launch> {
    let kind = target.object.kind.to_lowercase();
    let key = &target.object.key;
    let name = format!("{kind}/{}", key.name);
    let mut arguments = vec!["oc", "debug", "-n", &key.namespace, &name, "-c", container];
    arguments.extend((!has_shell).then_some(DEBUG_IMAGE));
    let effect = format!("starts a pod like {name}, with its volumes and a shell in {container}");
    let oc = debug(&arguments, &effect, None);
    let kubectl = target.pod.as_ref().map(|pod| {
        if target.is_running(container) {
            ephemeral_container(&pod.meta.key, container)
        } else {
            let has_pvc = pod.claims().next().is_some();
            copy(&pod.meta.key, container, has_pvc, now)
        }
    });
    let mut launches: Vec<Launch> = std::iter::once(oc).chain(kubectl).collect();
    if !has_shell {
        // only an ephemeral container sees the processes and the files of the running one
        launches.reverse();
    }
    launches
}

fn ephemeral_container(pod: &Key, container: &str) -> Launch {
    let name = format!("pod/{}", pod.name);
    let target = format!("--target={container}");
    let place = ["kubectl", "debug", "-it", "-n", &pod.namespace, &name];
    let arguments = [
        &place[..],
        &[&target, DEBUG_IMAGE, "--profile=baseline", IF_NOT_PRESENT],
    ]
    .concat();
    let effect = format!("adds an ephemeral container that sees the processes of {container}");
    let leftover = format!("the ephemeral container stays in {name} until the pod is deleted");
    debug(&arguments, &effect, Some(leftover))
}

fn copy(pod: &Key, container: &str, has_pvc: bool, now: Time) -> Launch {
    let prefix = cut(&pod.name, COPY_PREFIX).trim_end_matches(['-', '.']);
    let copy = format!("{prefix}-debug-{}", now.strftime("%H%M%S"));
    let name = format!("pod/{}", pod.name);
    let copy_to = format!("--copy-to={copy}");
    let mut arguments = vec!["kubectl", "debug", "-it", "-n", &pod.namespace, &name];
    arguments.extend(["-c", container, &copy_to, "--profile=baseline"]);
    // a ReadWriteOnce volume can be mounted on one node only
    arguments.extend(has_pvc.then_some("--same-node"));
    arguments.extend(["--", "sh"]);
    let effect = format!("starts a copy of {name}, with its volumes and a shell in {container}");
    let delete = shell_words(&["kubectl", "delete", "pod", "-n", &pod.namespace, &copy]);
    let leftover = format!("the copy stays until you run `{delete}`");
    debug(&arguments, &effect, Some(leftover))
}
