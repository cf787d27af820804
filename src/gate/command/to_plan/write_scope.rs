//! Finds where a typed command may stop pods. What cannot be narrowed down is the whole cluster, and only
//! the listed exceptions stop none.

use super::{
    changes,
    extent::{has_flag, scope},
    kubectl_reach::{FILES, is_assignment, objects_in_files},
    resources::Scope,
};
use crate::{
    domain::{Kind, ObjectRef},
    gate::{
        Tier,
        command::{
            Classification,
            catalog::invocation::Call,
            normalize::{Command, Context, carriers, commands, remote_hosts},
        },
        model::plan::WriteScope,
        planner::impact::{
            ownership::EVERY_NAME,
            write_scope::{is_inert, of_app, of_object},
        },
    },
    inventory::Inventory,
};

/// Besides the inert kinds, what `kubectl create` can make without stopping a pod.
const HARMLESS_WHEN_NEW: [&str; 8] = [
    "cm",
    "configmap",
    "namespace",
    "ns",
    "pdb",
    "poddisruptionbudget",
    "secret",
    "token",
];

/// The scopes of the commands in a line.
#[derive(Default)]
pub(in crate::gate::command) struct LineScopes {
    pub all: Vec<WriteScope>,
    /// Whether one is that of a client which is known to go to the cluster that is read.
    pub has_client: bool,
}

pub(in crate::gate::command) fn of_line(
    classification: &Classification,
    inventory: &Inventory,
    context: Context<'_>,
) -> LineScopes {
    let mut line = LineScopes::default();
    for command in [
        commands(classification, context),
        carriers(classification, context),
    ]
    .concat()
    {
        let scopes = of_command(&command, inventory);
        let is_client = command.call().is_some_and(|call| call.tool.cluster);
        line.has_client |= is_client && command.is_here && !scopes.is_empty();
        line.all.extend(scopes);
    }
    let hosts = remote_hosts(classification).into_iter();
    line.all
        .extend(hosts.map(|host| WriteScope::Node(host.into())));
    line
}

fn of_command(command: &Command, inventory: &Inventory) -> Vec<WriteScope> {
    if command.tier <= Tier::Nudge {
        return Vec::new();
    }
    let call = match command.call() {
        Some(call) if call.tool.cluster => call,
        _ if command.is_script || command.is_unknown() || calls_api(command) => {
            return vec![WriteScope::Cluster];
        }
        // the catalog knows it as a tool for something else
        _ => return Vec::new(),
    };
    if call.tool.stops_no_pod(&call.words) {
        return Vec::new();
    }
    let write = Write {
        command,
        call: &call,
        inventory,
    };
    let scopes = match (call.name, call.words.as_slice()) {
        ("kubectl", _) if !has_flag(&call, &["--raw", "--prune"]) => write.of_kubectl(),
        ("helm" | "virtctl", _) => Some(vec![write.namespace()]),
        ("argocd", ["app", "actions", "run", app, ..] | ["app", _, app]) => {
            let name = app.rsplit('/').next().unwrap_or(app);
            Some(of_app(inventory, name))
        }
        _ => None,
    };
    match scopes {
        Some(scopes) if scopes.is_empty() || command.is_literal => scopes,
        _ => vec![WriteScope::Cluster],
    }
}

/// Whether a command has a URL with a path of the Kubernetes API.
fn calls_api(command: &Command) -> bool {
    command
        .arguments
        .iter()
        .any(|word| word.text.contains("/api/v1/") || word.text.contains("/apis/"))
}

struct Write<'a> {
    command: &'a Command,
    call: &'a Call<'a>,
    inventory: &'a Inventory,
}

impl Write<'_> {
    /// Returns `None` for a command that can reach any pod.
    fn of_kubectl(&self) -> Option<Vec<WriteScope>> {
        let has_files = has_flag(self.call, &FILES);
        match self.call.words.as_slice() {
            ["create", kind, ..] if !has_files && is_harmless_when_new(kind) => Some(Vec::new()),
            ["apply" | "create" | "edit" | "patch" | "replace", ..] if has_files => self.of_edits(),
            ["edit", resources @ ..] => {
                let objects = self
                    .named(resources)?
                    .into_iter()
                    .map(with_finalizers_removed);
                Some(self.of_objects(&Vec::from_iter(objects)))
            }
            ["patch", resources @ ..] => {
                Some([self.of_resources(resources)?, self.of_edits()?].concat())
            }
            _ if has_files => {
                let objects = objects_in_files(self.command, self.call, self.inventory)?;
                Some(self.of_objects(&objects))
            }
            ["annotate" | "label", arguments @ ..] if self.sets_only_plain_keys(arguments) => {
                Some(Vec::new())
            }
            [
                "annotate" | "autoscale" | "delete" | "label" | "scale",
                resources @ ..,
            ]
            | ["rollout" | "set", _, resources @ ..] => self.of_resources(resources),
            ["debug", words @ ..] => {
                let is_node = |word: &&str| {
                    word.split_once('/')
                        .is_some_and(|(kind, _)| Kind::typed(kind) == Some(Kind::Node))
                };
                let nodes: Vec<&str> = words.iter().copied().filter(is_node).collect();
                of_nodes(&nodes).or_else(|| Some(vec![self.namespace()]))
            }
            ["adm", "drain", nodes @ ..] | ["drain", nodes @ ..] => of_nodes(nodes),
            ["adm", "taint", _, nodes @ ..] | ["taint", _, nodes @ ..] => of_nodes(nodes),
            ["cp" | "rsync", _, destination] if !destination.contains(':') => Some(Vec::new()),
            ["cp" | "rsync", _, destination] => {
                let (pod, _) = destination.split_once(':')?;
                let named = pod
                    .split_once('/')
                    .map(|(namespace, _)| WriteScope::Namespace(namespace.into()));
                Some([self.namespace()].into_iter().chain(named).collect())
            }
            [
                "attach" | "cancel-build" | "create" | "exec" | "idle" | "new-app" | "new-build"
                | "rsh" | "run",
                ..,
            ] => Some(vec![self.namespace()]),
            _ => None,
        }
    }

    /// The namespace of the command, or the cluster if that is not known.
    fn namespace(&self) -> WriteScope {
        let pod = self
            .resource_scope()
            .object(Kind::Pod.as_str(), EVERY_NAME, self.inventory);
        if self.is_in_one_namespace() {
            WriteScope::Namespace(pod.key.namespace)
        } else {
            WriteScope::Cluster
        }
    }

    /// Another context may be one for this cluster, with a namespace of its own.
    fn is_in_one_namespace(&self) -> bool {
        let scope = self.resource_scope();
        !scope.all_namespaces && (self.command.is_here || scope.namespace.is_some())
    }

    fn resource_scope(&self) -> Scope<'_> {
        scope(self.call)
    }

    fn of_objects(&self, objects: &[ObjectRef]) -> Vec<WriteScope> {
        let scopes = objects
            .iter()
            .flat_map(|object| of_object(self.inventory, object));
        let widened = scopes.map(|scope| match scope {
            WriteScope::Namespace(_) if !self.is_in_one_namespace() => WriteScope::Cluster,
            scope => scope,
        });
        widened.collect()
    }

    /// A name, a selector, `--all` and a bare kind all count for the kind in the namespace.
    fn of_resources(&self, arguments: &[&str]) -> Option<Vec<WriteScope>> {
        Some(self.of_objects(&self.named(arguments)?))
    }

    fn named(&self, arguments: &[&str]) -> Option<Vec<ObjectRef>> {
        let resources: Vec<&str> = arguments
            .iter()
            .copied()
            .filter(|word| !is_assignment(word))
            .collect();
        self.resource_scope().named(&resources, self.inventory)
    }

    fn of_edits(&self) -> Option<Vec<WriteScope>> {
        let mut objects = Vec::new();
        for edit in changes::of(self.command, self.call, self.inventory)? {
            let object = edit.object();
            if edit.may_release_pvc() {
                objects.push(with_finalizers_removed(object.clone()));
            } else if self.call.verb != "create" || !is_harmless_when_new(&object.kind) {
                objects.push(object.clone());
            }
        }
        Some(self.of_objects(&objects))
    }

    /// Whether it sets only keys without a prefix on built-in kinds. Controllers act on keys with their
    /// own prefix, and selectors on the labels of pods, ReplicaSets, nodes and namespaces.
    fn sets_only_plain_keys(&self, arguments: &[&str]) -> bool {
        let assignments = arguments.iter().filter(|word| is_assignment(word));
        let mut keys = assignments.map(|word| word.split('=').next().unwrap_or(word));
        let is_passive = |object: &ObjectRef| match Kind::parse(&object.kind) {
            Some(Kind::Pod | Kind::ReplicaSet | Kind::Revision | Kind::Node | Kind::Namespace) => {
                self.call.verb == "annotate"
            }
            kind => kind.is_some_and(|kind| kind.resource().builtin),
        };
        self.command.is_literal
            && keys.all(|key| !key.contains('/'))
            && self
                .named(arguments)
                .is_some_and(|objects| objects.iter().all(is_passive))
    }
}

/// Without its finalizers, a PVC does not wait for its pods, so such a write counts as one to them.
fn with_finalizers_removed(object: ObjectRef) -> ObjectRef {
    if object.kind == Kind::Claim.as_str() {
        Kind::Pod.at(&object.key)
    } else {
        object
    }
}

fn is_harmless_when_new(kind: &str) -> bool {
    HARMLESS_WHEN_NEW.contains(&&*kind.to_lowercase())
        || is_inert(Kind::typed(kind).map_or(kind, |kind| kind.as_str()))
}

/// Returns `None` if no node is named, as with a selector or `--all`.
fn of_nodes(arguments: &[&str]) -> Option<Vec<WriteScope>> {
    let names = arguments
        .iter()
        .filter(|word| !is_assignment(word) && !word.contains(':'));
    let names = names.map(|word| word.rsplit('/').next().unwrap_or(word));
    let nodes: Vec<WriteScope> = names.map(|name| WriteScope::Node(name.into())).collect();
    (!nodes.is_empty()).then_some(nodes)
}
