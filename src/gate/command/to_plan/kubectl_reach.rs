//! Finds what one `kubectl` or `virtctl` command can reach, as a part of a line or with flags that have no
//! plan. The pods that it may stop besides are the job of [`super::write_scope`].

use super::{
    changes::{self, ARGOCD_KEYS, ObjectEdit},
    extent::{Reached, has_flag, scope},
    kubectl_args::{KubectlCommand, delete_action},
    manifests::Reader,
    resources::Scope,
    unplanned::{Unknown, deletes_data, is_stateless, names_only_stateless_kinds, recreates},
};
use crate::{
    domain::{Kind, ObjectRef, Selector, WorkloadKind},
    gate::{
        command::{catalog::invocation::Call, normalize::Command},
        operation::{Operation, WorkloadOperation},
        planner::impact::{
            ownership::EVERY_NAME,
            reach::{APP_SET, Extent},
        },
    },
    inventory::Inventory,
};

pub(super) const FILES: [&str; 2] = ["--filename", "--kustomize"];

/// `earlier` is the reach of the commands before it in its line.
pub(super) fn of(
    command: &Command,
    call: &Call,
    inventory: &Inventory,
    earlier: &Reached,
) -> Reached {
    let mut own = Reached::default();
    let has_files = has_flag(call, &FILES);
    let is_known = command.is_here && command.is_literal;
    match call.words.as_slice() {
        _ if !command.is_kubectl() => {}
        ["delete", arguments @ ..] if !is_known && names_only_stateless_kinds(arguments) => {
            own.unknown
                .push(Unknown::shown("the objects that it deletes may own PVCs"));
            return own;
        }
        ["delete", ..] => {
            of_deletion(&mut own, command, call, inventory, earlier);
            return own;
        }
        ["create", ..] if !has_files => {}
        ["apply" | "create" | "edit" | "patch" | "replace", ..] => {
            of_changes(&mut own, command, call, inventory, earlier);
        }
        ["annotate" | "label", arguments @ ..] => of_metadata(&mut own, arguments, inventory),
        [
            "set",
            "env" | "image" | "resources" | "probe" | "volume" | "volumes",
            arguments @ ..,
        ]
        | ["set", "sa" | "serviceaccount", arguments @ .., _]
        | ["rollout", "undo", arguments @ ..]
            if is_known =>
        {
            let resources = arguments
                .iter()
                .copied()
                .filter(|word| !is_assignment(word));
            let workloads = scope(call).objects(&resources.collect::<Vec<_>>(), inventory);
            let rollouts = workloads.into_iter().flatten().map(Extent::Rollout);
            own.here.extend(rollouts.map(|extent| (extent, Vec::new())));
        }
        ["rollout", "resume", arguments @ ..] if is_known => {
            for workload in scope(call)
                .objects(arguments, inventory)
                .into_iter()
                .flatten()
            {
                own.add(Extent::Pods(workload));
            }
        }
        // a plugin
        _ if deletes_data(command, call) => own.add(any_object()),
        // its scope is all that is known
        _ => {}
    }
    let typed = if is_known {
        KubectlCommand::parse(&command.words())
    } else {
        None
    };
    let operation = typed.as_ref().and_then(|typed| typed.resolve(inventory));
    let is_selection_stale = earlier.relabels && has_flag(call, &["--selector"]);
    if let ["scale" | "autoscale", arguments @ ..] = call.words.as_slice()
        && (operation.is_none() || is_selection_stale)
    {
        of_scaled(&mut own, command, call, arguments, inventory);
    }
    own.actions.extend(operation);
    own
}

/// Whether an argument sets or removes a key: `a=b`, `a-`.
pub(super) fn is_assignment(word: &str) -> bool {
    word.contains('=') || word.ends_with('-')
}

fn any_object() -> Extent {
    Extent::Deleted(vec![ObjectRef::new(
        Kind::Namespace.as_str(),
        "",
        EVERY_NAME,
    )])
}

/// The objects of `-f` and `-k`. `None` if there are none, or if they cannot be read here.
pub(super) fn objects_in_files(
    command: &Command,
    call: &Call,
    inventory: &Inventory,
) -> Option<Vec<ObjectRef>> {
    let manifests = Reader::new(command).manifests(call)?;
    let objects = manifests
        .iter()
        .map(|manifest| manifest.object(&scope(call), inventory));
    let objects: Vec<ObjectRef> = objects.collect::<Option<_>>()?;
    (command.is_literal && !objects.is_empty()).then_some(objects)
}

fn of_deletion(
    own: &mut Reached,
    command: &Command,
    call: &Call,
    inventory: &Inventory,
    earlier: &Reached,
) {
    let value = |flag| call.values(flag, flag).last();
    let arguments = call.words.get(1..).unwrap_or_default();
    // a selector that cannot be evaluated may match any object
    let selector = if !earlier.relabels && arguments.len() == 1 {
        value("--selector").and_then(Selector::parse)
    } else {
        None
    };
    let fields = value("--field-selector");
    let name = fields.and_then(|fields| fields.strip_prefix("metadata.name="));
    let name = name
        .map(|name| name.trim_start_matches('='))
        .filter(|name| !name.contains(','));
    let is_exact = command.is_literal
        && selector.is_some() == value("--selector").is_some()
        && name.is_some() == fields.is_some();
    let objects = if has_flag(call, &FILES) {
        objects_in_files(command, call, inventory)
    } else if command.is_literal {
        let scope = Scope {
            selector: selector.as_ref(),
            ..scope(call)
        };
        scope.objects(arguments, inventory)
    } else {
        of_any_name(arguments)
    };
    let Some(mut objects) = objects else {
        return own.add(any_object());
    };
    if command.is_literal
        && let Some(name) = name
    {
        objects.retain(|object| [name, EVERY_NAME].contains(&&*object.key.name));
    }
    if earlier.widens_deletions {
        of_changed_objects(own, &objects);
    }
    if !command.is_here {
        let holds_data = |object: &ObjectRef| !is_stateless(&object.kind);
        if objects.iter().any(holds_data) {
            own.add(Extent::Deleted(objects));
        }
    } else if is_exact {
        let orphans = matches!(value("--cascade"), Some("orphan" | "false"));
        own.actions
            .push((delete_action(&objects, orphans, inventory), objects));
    } else {
        own.add(Extent::Deleted(objects));
    }
}

/// Every object of the kind that a command names before a variable.
fn of_any_name(arguments: &[&str]) -> Option<Vec<ObjectRef>> {
    let kind = Kind::typed(arguments.first()?).filter(|kind| kind.resource().builtin)?;
    (kind != Kind::Volume).then(|| vec![ObjectRef::new(kind.as_str(), "", EVERY_NAME)])
}

/// An earlier command may have given the objects a finalizer or a policy that deletes more.
fn of_changed_objects(own: &mut Reached, objects: &[ObjectRef]) {
    for object in objects {
        let namespace = &*object.key.namespace;
        let name = object.key.name.to_string();
        match Kind::parse(&object.kind) {
            _ if is_stateless(&object.kind) => {}
            Some(Kind::Claim | Kind::Namespace) => {}
            Some(Kind::App) => own.here.push((
                Extent::Apps {
                    may_start_sync: true,
                },
                vec![name],
            )),
            _ if namespace.is_empty() || &*object.kind == APP_SET => own.add(any_object()),
            _ => own.add(Extent::Deleted(vec![ObjectRef::new(
                Kind::Namespace.as_str(),
                "",
                namespace,
            )])),
        }
    }
}

fn of_changes(
    own: &mut Reached,
    command: &Command,
    call: &Call,
    inventory: &Inventory,
    earlier: &Reached,
) {
    if has_flag(call, &["--prune"]) {
        own.add(any_object());
    } else if recreates(call) {
        own.add(
            objects_in_files(command, call, inventory).map_or_else(any_object, Extent::Deleted),
        );
    }
    own.relabels = true;
    let Some(changes) = changes::of(command, call, inventory) else {
        own.widens_deletions = true;
        return match call.verb.as_str() {
            "create" => own
                .unknown
                .push(Unknown::confirmed("its manifests cannot be read here")),
            "apply" | "replace" => own.add(Extent::Manifests),
            _ => own.add(Extent::Anything),
        };
    };
    own.widens_deletions = changes.iter().any(ObjectEdit::may_widen_deletions);
    for change in &changes {
        own.edits_pv |= change.object().kind == Kind::Volume.as_str();
        own.here
            .extend(change.extents(inventory, earlier.is_empty()));
        own.unknown.extend(change.unknown(inventory));
        own.actions.extend(change.finalizer_removal(inventory));
    }
}

/// Labels and annotations delete nothing, but tell Argo CD what it may delete.
fn of_metadata(own: &mut Reached, arguments: &[&str], inventory: &Inventory) {
    let (keys, resources): (Vec<&str>, Vec<&str>) = arguments
        .iter()
        .copied()
        .partition(|word| is_assignment(word));
    own.relabels = true;
    own.widens_deletions = !names_only_stateless_kinds(&resources);
    let kinds = resources.iter().enumerate().filter_map(|(index, word)| {
        let kinds = word.split_once('/').map(|(kinds, _)| kinds);
        kinds.or((index == 0).then_some(*word))
    });
    let is_argocd = |word: &str| {
        let word = word.split('.').next().unwrap_or(word).to_lowercase();
        let mut resolved = inventory.kinds_matching(&word).into_iter();
        word.starts_with("app") || resolved.any(|kind| matches!(&*kind, "Application" | APP_SET))
    };
    let names_argocd =
        resources.is_empty() || kinds.flat_map(|list| list.split(',')).any(is_argocd);
    if names_argocd || keys.iter().any(|key| key.starts_with(ARGOCD_KEYS)) {
        own.unknown.push(Unknown::confirmed(
            "labels and annotations tell Argo CD what it may delete",
        ));
    }
}

/// The StatefulSets of an `autoscale`, or of a `scale` that has no plan.
fn of_scaled(
    own: &mut Reached,
    command: &Command,
    call: &Call,
    arguments: &[&str],
    inventory: &Inventory,
) {
    let objects = if has_flag(call, &FILES) {
        objects_in_files(command, call, inventory)
    } else {
        scope(call).objects(arguments, inventory)
    };
    let every = || vec![ObjectRef::new(Kind::StatefulSet.as_str(), "", EVERY_NAME)];
    let mut objects = objects.unwrap_or_else(every);
    let minimum = call
        .values("--min", "--min")
        .last()
        .and_then(|value| value.parse::<i32>().ok());
    objects.retain(|object| {
        let set = inventory
            .workloads(WorkloadKind::StatefulSet)
            .get(&object.key);
        set.zip(minimum)
            .is_none_or(|(set, minimum)| minimum < set.desired)
    });
    own.here.extend(scaled_sets(&objects));
}

fn scaled_sets(objects: &[ObjectRef]) -> Vec<(Extent, Vec<String>)> {
    let sets = objects
        .iter()
        .filter(|object| &*object.kind == Kind::StatefulSet.as_str());
    let extents = sets.map(|set| {
        let extent = Extent::StatefulSets {
            namespace: set.key.namespace.to_string(),
            may_set_policy: false,
        };
        let name = Some(set.key.name.to_string()).filter(|name| name != EVERY_NAME);
        (extent, Vec::from_iter(name))
    });
    extents.collect()
}

/// What an action can still reach if its plan is refused: kubectl goes on with its other objects.
pub(in crate::gate::command) fn of_refused(
    operation: Operation,
    mut objects: Vec<ObjectRef>,
    inventory: &Inventory,
) -> Vec<(Extent, Vec<String>)> {
    if matches!(operation, Operation::Workload(WorkloadOperation::Scale(_))) {
        return scaled_sets(&objects);
    }
    objects.retain(|object| {
        let found = inventory.object(object);
        operation.deletes_target() && found.is_some_and(|found| found.meta().deleting.is_none())
    });
    Vec::from_iter((!objects.is_empty()).then_some((Extent::Deleted(objects), Vec::new())))
}
