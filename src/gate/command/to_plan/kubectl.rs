//! Plans typed `kubectl` and `virtctl` commands.

use std::collections::BTreeSet;

use super::kubectl_args::{DELETE_EMPTYDIR_DATA, FORCE, IGNORE_DAEMONSETS, KubectlCommand};
use crate::{
    domain::{Object, ObjectRef, Profile, Time, Vmi, counted},
    gate::{
        ImpactLevel, OperationPlan, Refusal,
        operation::{NodeOperation, Operation},
        planner::plan_typed,
    },
    inventory::Inventory,
};

/// The plan of a command. `None` if the command or one of its flags is not known.
pub(super) fn plan_of(
    line: &[String],
    inventory: &Inventory,
    profile: &Profile,
    now: Time,
) -> Option<Result<OperationPlan, Refusal>> {
    let typed = KubectlCommand::parse(line)?;
    let (mut operation, objects) = typed.resolve(inventory)?;
    let Some(first) = objects.first() else {
        return Some(Err(Refusal::Unseen("such object".into())));
    };
    let mut facts = Vec::new();
    if typed.has(FORCE) {
        facts.extend(force_warning(operation).map(|text| (ImpactLevel::Loss, text.to_owned())));
    }
    if operation == Operation::Node(NodeOperation::Drain)
        && let Some(reason) = missing_drain_flags(&typed, inventory, first)
    {
        let text = format!("the command only cordons the node and then fails: {reason}");
        facts = vec![(ImpactLevel::Caution, text)];
        operation = Operation::Node(NodeOperation::Cordon);
    }
    let kinds: BTreeSet<&str> = objects.iter().map(|object| &*object.kind).collect();
    for kind in kinds.into_iter().filter(|kind| !inventory.is_listed(kind)) {
        let text = format!("objects of kind {kind} were not read, or their list is out of date");
        facts.push((ImpactLevel::Unknown, text));
    }
    for original in objects
        .iter()
        .filter_map(|object| inventory.original_csv(object))
    {
        let text = format!(
            "it can only be a copy of {}: OLM restores a copy, and the operator keeps running",
            original.short()
        );
        facts.push((ImpactLevel::Plain, text));
    }
    let forced = typed
        .cuts_grace_period(operation)
        .then(|| without_grace_periods(inventory));
    let inventory = forced.as_ref().unwrap_or(inventory);
    let planned = plan_remaining(inventory, profile, operation, objects, now);
    Some(planned.map(|mut plan| {
        for (level, text) in facts {
            plan.add_impact(level, text);
        }
        plan
    }))
}

/// Plans for the objects that still exist. A deleted or terminating object must not hide the impact
/// on the others.
pub(in crate::gate::command) fn plan_remaining(
    inventory: &Inventory,
    profile: &Profile,
    operation: Operation,
    mut objects: Vec<ObjectRef>,
    now: Time,
) -> Result<OperationPlan, Refusal> {
    let mut skipped: Vec<Refusal> = Vec::new();
    loop {
        let refusal = match plan_typed(inventory, profile, operation, &objects, now) {
            Ok(mut plan) => {
                for refusal in skipped {
                    plan.add_impact(ImpactLevel::Caution, refusal.to_string());
                }
                return Ok(plan);
            }
            Err(refusal) => refusal,
        };
        let (Refusal::Gone(missing) | Refusal::Going(missing, ..)) = &refusal else {
            return Err(refusal);
        };
        objects.retain(|object| object != missing);
        if objects.is_empty() {
            return Err(refusal);
        }
        skipped.push(refusal);
    }
}

/// Returns a copy in which no guest has a grace period, as virt-api changes a VMI for a forced stop.
fn without_grace_periods(inventory: &Inventory) -> Inventory {
    let mut forced = inventory.clone();
    for vmi in inventory.vmis.iter() {
        let mut vmi = Vmi::clone(vmi);
        vmi.spec.has_no_grace_period = true;
        forced.put(Object::Vmi(vmi.into()));
    }
    forced
}

/// The additional risk of `--force`. The plan for a VM has that in its own lines.
const fn force_warning(operation: Operation) -> Option<&'static str> {
    match operation {
        Operation::Node(NodeOperation::Drain) => {
            Some("--force: pods without a controller are deleted too, and will not be recreated")
        }
        Operation::Vm(_) => None,
        _ => Some("--force: termination is not awaited, so its processes may keep running"),
    }
}

/// Returns why a drain would fail as typed: the missing flags that the node's pods require.
fn missing_drain_flags(
    typed: &KubectlCommand,
    inventory: &Inventory,
    node: &ObjectRef,
) -> Option<String> {
    let deletes_empty_dirs = typed.has(DELETE_EMPTYDIR_DATA) || typed.has("--delete-local-data");
    let mut daemon_set_pods = 0;
    let mut empty_dir_pods = 0;
    let mut unmanaged_pods = 0;
    let pods = inventory.pods_on(&node.key.name);
    for pod in pods.filter(|pod| !pod.is_finished()) {
        let owner = pod.meta.controller();
        if owner.is_some_and(|owner| &*owner.kind == "DaemonSet") {
            daemon_set_pods += usize::from(!typed.has(IGNORE_DAEMONSETS));
        } else if !pod.stays_with_node() {
            empty_dir_pods += usize::from(!deletes_empty_dirs && pod.has_scratch());
            unmanaged_pods += usize::from(!typed.has(FORCE) && owner.is_none());
        }
    }
    let missing = [
        (daemon_set_pods, "of DaemonSets", IGNORE_DAEMONSETS),
        (empty_dir_pods, "with an emptyDir", DELETE_EMPTYDIR_DATA),
        (unmanaged_pods, "without a controller", FORCE),
    ];
    let missing = missing.into_iter().filter(|(count, ..)| *count > 0);
    let missing = missing.map(|(count, description, flag)| {
        let pods = counted(count, "pod");
        format!("{flag} is missing for {pods} {description}")
    });
    Some(missing.collect::<Vec<_>>().join(", ")).filter(|message| !message.is_empty())
}
