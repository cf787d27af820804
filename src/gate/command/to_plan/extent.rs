//! Finds what the commands of a line can delete, where the line as a whole has no plan. Whatever this
//! finds, each command also has its [scope](super::write_scope).

use super::{
    kubectl_reach,
    resources::Scope,
    unplanned::{Approval, Unknown, is_uninstall},
};
use crate::{
    domain::ObjectRef,
    gate::{
        Tier,
        command::{
            Classification,
            catalog::{flags::Flag, invocation::Call},
            normalize::{Command, Context, commands},
            words::joined,
        },
        operation::Operation,
        planner::impact::{
            reach::Extent,
            release::{Release, ReleaseChange},
        },
    },
    inventory::Inventory,
};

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
pub(in crate::gate::command) struct Reached {
    /// The commands that have a plan of their own.
    pub actions: Vec<(Operation, Vec<ObjectRef>)>,
    /// Extents of this cluster, each with the positional arguments that may name its objects.
    pub here: Vec<(Extent, Vec<String>)>,
    /// Whether it may also do so in a place that cannot be told from the line.
    pub anywhere: bool,
    /// What is not computed.
    pub unknown: Vec<Unknown>,
    /// Whether it changes labels, so that a later selector may match other objects.
    pub(super) relabels: bool,
    /// Whether it changes objects in a way that can make a later deletion take more with it.
    pub(super) widens_deletions: bool,
    /// Whether it changes a PV, whose present fields decide what that does.
    pub(super) edits_pv: bool,
}

impl Reached {
    pub(super) fn add(&mut self, extent: Extent) {
        self.here.push((extent, Vec::new()));
    }

    /// Whether the objects of the cluster decide what the line needs.
    pub(crate) fn depends_on_cluster(&self) -> bool {
        let mut unknown = self.unknown.iter();
        self.edits_pv
            || !self.actions.is_empty()
            || !self.here.is_empty()
            || unknown.any(|unknown| unknown.approval == Approval::Ignored)
    }

    /// Whether nothing so far can have changed the objects that hold data.
    pub(super) fn is_empty(&self) -> bool {
        self.actions.is_empty()
            && self.here.iter().all(|(extent, _)| extent.only_stops_pods())
            && !self.widens_deletions
    }
}

/// Returns where a line may delete data.
pub(in crate::gate::command) fn reached_by(
    classification: &Classification,
    inventory: &Inventory,
    context: Context<'_>,
) -> Reached {
    let mut line = Reached::default();
    let nothing = Inventory::new();
    for command in commands(classification, context) {
        if command.is_script {
            let reason = format!("what `{}` does is not read", command.tool);
            line.unknown
                .push(Unknown::new(reason, Approval::NotOffered));
        }
        let Some(call) = command.call() else { continue };
        // wherever it runs, a push reaches this cluster
        if moves_branch(&call) {
            line.add(Extent::Push);
        } else if command.tier <= Tier::Nudge {
            continue;
        }
        // what exists in this cluster says nothing about another, or about a name in a variable
        let is_known = command.is_here && command.is_literal;
        let mut own = of_command(
            &command,
            &call,
            if is_known { inventory } else { &nothing },
            &line,
        );
        if !command.is_here {
            line.anywhere |= own.here.iter().any(|(extent, _)| !extent.only_stops_pods());
            for unknown in &mut own.unknown {
                unknown.is_here = false;
            }
            own.here.clear();
        } else if !command.is_literal
            && own
                .here
                .iter()
                .any(|(extent, _)| !extent.is_deletion() && !extent.only_stops_pods())
        {
            own.add(Extent::Anything);
        }
        line.actions.append(&mut own.actions);
        line.here.append(&mut own.here);
        line.unknown.append(&mut own.unknown);
        line.edits_pv |= own.edits_pv && command.is_here;
        line.relabels |= own.relabels;
        line.widens_deletions |= own.widens_deletions;
    }
    if !classification.is_inspection {
        super::exec::add_files(&mut line, classification, inventory, context);
    }
    line
}

fn of_command(command: &Command, call: &Call, inventory: &Inventory, earlier: &Reached) -> Reached {
    let mut own = Reached::default();
    let names = call.words.iter().skip(call.verb.split(' ').count());
    let mut names: Vec<String> = names.map(|name| (*name).to_owned()).collect();
    let extent = match call.name {
        "kubectl" | "virtctl" => return kubectl_reach::of(command, call, inventory, earlier),
        "helm" => of_helm(&mut own, call, &names, inventory),
        "argocd" => of_argocd(&mut own, call, &joined(&command.arguments)),
        "velero" => of_velero(call),
        // its scope is all that is known
        _ => return own,
    };
    // the arguments of `argocd appset create` are files
    if call.verb == "appset create" {
        names.clear();
    }
    own.here.extend(extent.map(|extent| (extent, names)));
    own.relabels = matches!(
        call.verb.as_str(),
        "install" | "upgrade" | "rollback" | "app sync" | "app set" | "app patch"
    );
    own.widens_deletions = own.relabels;
    own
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

fn of_helm(
    own: &mut Reached,
    call: &Call,
    names: &[String],
    inventory: &Inventory,
) -> Option<Extent> {
    let adopts = has_flag(call, &["--force", "--force-replace", "--take-ownership"]);
    let change = match call.verb.as_str() {
        _ if is_uninstall(call) => Some(ReleaseChange::Uninstall),
        "upgrade" | "rollback" if adopts => Some(ReleaseChange::Adopt),
        "upgrade" | "rollback" => Some(ReleaseChange::Upgrade),
        "install" => None,
        _ => return None,
    };
    let namespace = namespace(call).map(str::to_owned);
    let release = Release::find(inventory, namespace.as_deref(), names);
    own.unknown.push(if release.defines_apps() {
        Unknown::confirmed("the release defines Argo CD Applications, and its chart is not read")
    } else {
        Unknown::shown("the chart and its hooks are not read")
    });
    change.map(|change| Extent::Release { namespace, change })
}

fn of_velero(call: &Call) -> Option<Extent> {
    let words = call.words.as_slice();
    matches!(words, ["backup", "delete", ..] | ["delete", "backup", ..]).then_some(Extent::Backups)
}

fn of_argocd(own: &mut Reached, call: &Call, arguments: &str) -> Option<Extent> {
    let deploys_nothing = |flag: &Flag| {
        let is_manual = matches!(flag.value().or(flag.next), Some("none" | "manual"));
        DEPLOY_NOTHING.contains(&flag.name()) || (flag.name() == "--sync-policy" && is_manual)
    };
    let sets_images = |flag: &Flag| flag.name() == "--kustomize-image" || deploys_nothing(flag);
    let may_start_sync = match call.verb.as_str() {
        "app create" | "appset create" if !has_flag(call, &["--upsert"]) => {
            let reason = "a new Application adopts the objects that still carry its name, and may prune them";
            own.unknown.push(Unknown::confirmed(reason));
            return None;
        }
        "appset create" => return Some(Extent::AppSets),
        "appset delete" | "appset rm" => return Some(Extent::DeletedAppSets),
        "app set" if call.flags.iter().all(deploys_nothing) => return None,
        "app set" if call.flags.iter().all(sets_images) => {
            own.unknown
                .push(Unknown::shown("Argo CD syncs manifests that are not read"));
            return Some(Extent::AppImages);
        }
        "app actions" | "app terminate-op" => return None,
        "app set" | "app unset" | "app patch" | "app add-source" | "app remove-source" => {
            mentions_sync(arguments)
        }
        verb if verb.starts_with("app ") => true,
        _ => return None,
    };
    Some(Extent::Apps { may_start_sync })
}

/// Whether flags or a patch may turn auto-sync on or start an operation.
fn mentions_sync(arguments: &str) -> bool {
    let marks = ["--sync-policy", "syncPolicy", "operation", "--patch-file"];
    marks.iter().any(|mark| arguments.contains(mark))
}

/// Whether one of the flags is given, and not turned off.
pub(super) fn has_flag(call: &Call, names: &[&str]) -> bool {
    let mut flags = call.flags.iter();
    flags.any(|flag| names.contains(&flag.name()) && flag.value() != Some("false"))
}

fn namespace<'w>(call: &Call<'w>) -> Option<&'w str> {
    call.values("--namespace", "--namespace").next()
}

/// Where a call looks for objects. Without names, it takes all of a kind.
pub(super) fn scope<'w>(call: &Call<'w>) -> Scope<'w> {
    Scope {
        namespace: namespace(call),
        all_namespaces: has_flag(call, &["-A", "--all-namespaces"]),
        selector: None,
        selects_many: true,
    }
}
