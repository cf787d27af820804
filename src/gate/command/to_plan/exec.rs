//! Finds what `oc exec`, `rsh`, `debug`, `cp` and `rsync` reach in a container or on a node, and what
//! `ssh` destroys on a node.

use std::path::Path;

use super::{
    destroyed_paths::{content, destroyed_by, entry},
    extent::{Reached, has_flag, scope},
};
use crate::{
    domain::{Kind, ObjectRef},
    gate::{
        Tier,
        command::{
            Classification,
            catalog::invocation::Call,
            classify::unwrap,
            normalize::{Context, PodCall, pod_calls, ssh_calls},
        },
        planner::impact::{
            files::{Destroyed, FileAccess},
            ownership::EVERY_NAME,
            reach::Extent,
            write_scope::is_host_of,
        },
    },
    inventory::Inventory,
};

/// What one call changes, by its words alone.
struct Write<'w> {
    /// `NAME` or `KIND/NAME`. `None` if files or a selector name it.
    object: Option<&'w str>,
    /// The namespace in `NAMESPACE/POD:PATH`.
    namespace: Option<&'w str>,
    destroyed: Vec<Destroyed>,
}

pub(super) fn add_files(
    line: &mut Reached,
    classification: &Classification,
    inventory: &Inventory,
    context: Context<'_>,
) {
    add_files_of_nodes(line, classification, inventory);
    for found in pod_calls(classification, context) {
        let Some(call) = found.call.call() else {
            continue;
        };
        let Some(write) = Write::of(&found, &call) else {
            continue;
        };
        if !found.call.is_here {
            line.anywhere |= !write.destroyed.is_empty();
            continue;
        }
        // `debug` adds a container of its own, which sees the files of its target
        let container = call.values("--target", "--target");
        let container = container.chain(call.values("-c", "--container")).next();
        let is_literal =
            !(found.call.is_expanded && found.call.arguments.iter().any(|word| word.dynamic));
        let named = if is_literal {
            write.objects(&call, inventory)
        } else {
            None
        };
        for object in named.unwrap_or_else(|| vec![write.any_object()]) {
            line.add(Extent::Files(FileAccess {
                object,
                container: container.map(Into::into),
                destroyed: write.destroyed.clone(),
            }));
        }
    }
}

/// Any other host has no volume that is known here.
fn add_files_of_nodes(line: &mut Reached, classification: &Classification, inventory: &Inventory) {
    for (host, command) in ssh_calls(classification) {
        let mut names = inventory.nodes.iter().map(|node| node.meta.name());
        let Some(node) = names.find(|name| is_host_of(inventory, &host, name)) else {
            continue;
        };
        let destroyed = destroyed_by(&unwrap(&command));
        if !destroyed.is_empty() {
            line.add(Extent::Files(FileAccess {
                object: ObjectRef::new(Kind::Node.as_str(), "", node),
                container: None,
                destroyed,
            }));
        }
    }
}

impl<'w> Write<'w> {
    /// Returns `None` for a call that is known only to read there.
    fn of(found: &PodCall, call: &Call<'w>) -> Option<Self> {
        if let ["cp" | "rsync", source, destination, ..] = call.words[..] {
            return Self::of_copy(call, source, destination);
        }
        let inner = unwrap(&found.inner);
        let is_shell = found.inner.words.is_empty();
        let changes = inner.parts.iter().any(|part| part.tier > Tier::Observe);
        (is_shell || changes).then(|| Self {
            object: call.words.get(1).copied(),
            namespace: None,
            destroyed: destroyed_by(&inner),
        })
    }

    /// Whether a file is there already is not known, so a copy counts as overwriting one.
    fn of_copy(call: &Call<'w>, source: &str, destination: &'w str) -> Option<Self> {
        let (pod, path) = match destination.split_once(':') {
            Some(remote) => remote,
            None if destination.contains(['$', '`']) && !source.contains(':') => (destination, "/"),
            None => return None,
        };
        let (namespace, pod) = match pod.split_once('/') {
            Some((namespace, name)) if call.verb == "cp" => (Some(namespace), name),
            Some(_) | None => (None, pod),
        };
        // Into a directory, only the entries with the source's name are replaced.
        let name = Path::new(source).file_name().unwrap_or_default();
        let is_named =
            path.ends_with('/') && !source.ends_with(['/', '.']) && !has_flag(call, &["--delete"]);
        let destroyed = if is_named {
            entry(Path::new(""), &format!("{path}{}", name.display()))
        } else {
            content(Path::new(""), path)
        };
        Some(Self {
            object: Some(pod),
            namespace,
            destroyed: vec![destroyed],
        })
    }

    fn objects(&self, call: &Call<'w>, inventory: &Inventory) -> Option<Vec<ObjectRef>> {
        let mut scope = scope(call);
        scope.namespace = self.namespace.or(scope.namespace);
        match self.object? {
            _ if has_flag(call, &["--filename"]) => None,
            name if name.contains('/') => scope.objects(&[name], inventory),
            name => scope.objects(&["pod", name], inventory),
        }
    }

    /// Stands for its object if that is in a variable or a file.
    fn any_object(&self) -> ObjectRef {
        let named = self.object.and_then(|object| object.split_once('/'));
        let kind = match named.and_then(|(kind, _)| Kind::typed(kind)) {
            Some(Kind::Node) => Kind::Node,
            Some(_) | None => Kind::Pod,
        };
        ObjectRef::new(kind.as_str(), "", EVERY_NAME)
    }
}
