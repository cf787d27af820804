//! Finds what a command can reach where its effect on PVCs depends on files, a chart or a repository.

use super::{
    changes::{self, Input},
    unplanned::may_delete_pvcs,
};
use crate::{
    domain::Kind,
    inventory::Inventory,
    redbutton::{
        Tier,
        command::{
            Judgement, Part, Verdict, Word,
            catalog::{find_tool, flags::Flag, invocation::Call},
            lex,
            words::{base_name, joined, strip_syntax},
        },
        planner::impact::reach::Extent,
    },
};

/// Flags that may send a command to another cluster or Argo CD instance than the one that is read.
const OTHER_SERVER: [&str; 8] = [
    "--argocd-context",
    "--cluster",
    "--context",
    "--kube-apiserver",
    "--kube-context",
    "--kubeconfig",
    "--kubecontext",
    "--server",
];
/// Flags of `argocd app set` that change neither the manifests nor when they are deployed.
const DEPLOY_NOTHING: [&str; 9] = [
    "--app-namespace",
    "--core",
    "--grpc-web",
    "--insecure",
    "--plaintext",
    "--revision-history-limit",
    "--server",
    "--sync-retry-limit",
    "-N",
];

/// Where a line may delete data.
#[derive(Default)]
pub(in crate::redbutton::command) struct Reached {
    /// Extents of this cluster, each with the positional arguments that may name its objects.
    pub here: Vec<(Extent, Vec<String>)>,
    /// Whether it may also do so in a place that cannot be told from the line.
    pub anywhere: bool,
}

/// Returns where a line may delete data.
pub(in crate::redbutton::command) fn reached_by(
    judgement: &Judgement,
    inventory: &Inventory,
) -> Reached {
    let parts = judgement.parts.iter();
    let changing: Vec<&Part> = parts.filter(|part| part.tier > Tier::Observe).collect();
    let mut reached = Reached::default();
    for part in &changing {
        // a wrapper such as `ssh` or `env` may lead to another cluster
        let runs_directly = program(&part.command) == program(&judgement.line);
        let is_here = runs_directly && !judgement.is_interpreted() && changing.len() == 1;
        add_part(&mut reached, judgement, part, is_here, inventory);
    }
    reached
}

fn program(command: &str) -> Option<&str> {
    command.split_whitespace().next().map(base_name)
}

/// Returns the words of a part and its standard input. A part inside a wrapper has lost its quotes.
fn words_of(judgement: &Judgement, part: &Part) -> (Vec<Word>, Option<String>) {
    let mut commands = lex(&judgement.line).commands;
    commands.retain(|simple| joined(strip_syntax(&simple.words)) == part.command);
    match commands.as_slice() {
        [simple] => (strip_syntax(&simple.words).to_vec(), simple.input.clone()),
        _ => (
            part.command.split_whitespace().map(Word::plain).collect(),
            None,
        ),
    }
}

fn add_part(
    reached: &mut Reached,
    judgement: &Judgement,
    part: &Part,
    is_here: bool,
    inventory: &Inventory,
) {
    let (words, stdin) = words_of(judgement, part);
    let Some((first, arguments)) = words.split_first() else {
        return;
    };
    let name = base_name(&first.text);
    let Some(tool) = find_tool(name) else { return };
    let call = Call::parse(tool, name, arguments);
    // wherever it runs, a push reaches this cluster
    if moves_branch(&call) {
        reached.here.push((Extent::Push, Vec::new()));
        return;
    }
    if part.tier <= Tier::Nudge {
        return;
    }
    let is_here = is_here && !has_flag(&call, &OTHER_SERVER) && !has_flag(&call, &["-s"]);
    let is_kubectl = tool.names.iter().any(|name| name == "kubectl");
    let extent = match name {
        "helm" => of_helm(&call),
        "argocd" => of_argocd(&call, &part.command),
        "velero" => of_velero(&call),
        _ if is_kubectl => of_kubectl(&call, part),
        _ => None,
    };
    let names = call.words.iter().skip(call.verb.split(' ').count());
    // the arguments of `argocd appset create` are files
    let names = names.filter(|_| extent != Some(Extent::AppSets));
    let names: Vec<String> = names.map(|name| (*name).to_owned()).collect();
    let extents = match extent {
        Some(extent) => vec![(extent, names)],
        None if is_kubectl => {
            let input = Input {
                stdin: stdin.as_deref(),
                reads_local_files: !judgement.shell
                    && judgement.parts.len() == 1
                    && program(&judgement.line) == Some(name),
                is_expanded: judgement.shell || program(&judgement.line) != Some(name),
            };
            // what exists in this cluster says nothing about another
            let nothing = Inventory::new();
            changes::reached(&call, input, if is_here { inventory } else { &nothing })
        }
        None => Vec::new(),
    };
    if is_here {
        reached.here.extend(extents);
    } else {
        reached.anywhere |= !extents.is_empty();
    }
}

/// Whether a command moves a branch of a remote repository.
fn moves_branch(call: &Call) -> bool {
    matches!(
        (call.name, call.words.as_slice()),
        ("git", ["push" | "send-pack", ..] | ["subtree", "push", ..])
            | ("gh", ["pr", "merge", ..] | ["repo", "sync", ..])
            | ("glab" | "tea", ["mr" | "pr" | "pulls", "merge", ..])
    ) || (call.name == "git" && call.dynamic_verb)
}

fn of_helm(call: &Call) -> Option<Extent> {
    let verbs = ["upgrade", "rollback", "uninstall", "delete", "del", "un"];
    verbs
        .contains(&call.verb.as_str())
        .then(|| Extent::Release {
            namespace: namespace(call),
        })
}

fn of_velero(call: &Call) -> Option<Extent> {
    let words = call.words.as_slice();
    matches!(words, ["backup", "delete", ..] | ["delete", "backup", ..]).then_some(Extent::Backups)
}

fn of_argocd(call: &Call, command: &str) -> Option<Extent> {
    let deploys_nothing = |flag: &Flag| {
        let is_manual = matches!(flag.value().or(flag.next), Some("none" | "manual"));
        DEPLOY_NOTHING.contains(&flag.name()) || (flag.name() == "--sync-policy" && is_manual)
    };
    if call.words.starts_with(&["appset", "create"]) {
        return has_flag(call, &["--upsert"]).then_some(Extent::AppSets);
    }
    let may_start_sync = match call.verb.strip_prefix("app ")? {
        "set" if call.flags.iter().all(deploys_nothing) => return None,
        "create" if !has_flag(call, &["--upsert"]) => return None,
        "actions" | "terminate-op" => return None,
        "set" | "unset" | "patch" | "add-source" | "remove-source" => mentions_sync(command),
        _ => true,
    };
    Some(Extent::Apps { may_start_sync })
}

/// Whether flags or a patch may turn auto-sync on or start an operation.
fn mentions_sync(command: &str) -> bool {
    let marks = ["--sync-policy", "syncPolicy", "operation", "--patch-file"];
    marks.iter().any(|mark| command.contains(mark))
}

fn of_kubectl(call: &Call, part: &Part) -> Option<Extent> {
    let command = part.command.as_str();
    let kind = call
        .words
        .get(1)
        .and_then(|word| word.split(['/', '.']).next());
    let is_about = |wanted: Kind| kind.and_then(Kind::typed) == Some(wanted);
    if part.verdict == Verdict::Destructive && may_delete_pvcs(command) {
        let namespace = namespace(call).filter(|_| !has_flag(call, &["-A", "--all-namespaces"]));
        // `-n` does not limit the deletion of a namespace or a PV
        let is_cluster_scoped = is_about(Kind::Namespace) || is_about(Kind::Volume);
        Some(Extent::Objects {
            namespace: namespace.filter(|_| !is_cluster_scoped),
        })
    } else if is_about(Kind::StatefulSet) && call.verb == "scale" {
        Some(Extent::StatefulSets {
            may_set_policy: false,
        })
    } else {
        None
    }
}

pub(super) fn has_flag(call: &Call, names: &[&str]) -> bool {
    call.flags.iter().any(|flag| names.contains(&flag.name()))
}

/// The value of the last `-n` or `--namespace`.
pub(super) fn namespace(call: &Call) -> Option<String> {
    let value = call.flags.iter().rev().find_map(|flag| match flag.name() {
        "-n" | "--namespace" => flag.value(),
        _ => flag.text.strip_prefix("-n"),
    });
    value.map(str::to_owned)
}
