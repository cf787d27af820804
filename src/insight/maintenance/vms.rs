//! The VMs that a maintenance has moved to other nodes.

use super::Record;
use crate::{
    domain::{Node, Vmi},
    insight::{
        upgrades::node_update::cordoned_since,
        vm_fate::{VmRequest, VmState},
    },
    inventory::Inventory,
};

/// Returns the node that a VM left in its last maintenance, if that takes pods again.
pub(crate) fn former_node<'a>(inventory: &'a Inventory, vmi: &Vmi) -> Option<&'a Node> {
    let name = vmi.meta.key.to_string();
    let records = inventory.nodes.iter();
    let records = records.filter_map(|node| Some((&**node, Record::of(node)?)));
    let (node, _) = records
        .filter(|(_, record)| record.forecast.vms.contains(&name))
        .max_by_key(|(_, record)| record.since)?;
    // The taint outlasts the cordon by a moment.
    let takes_pods = !node.unschedulable && cordoned_since(node).is_none();
    (takes_pods && vmi.node != *node.meta.name()).then_some(node)
}

/// Returns the VMs that can migrate back to a node.
pub(crate) fn vms_to_move_back<'a>(
    inventory: &'a Inventory,
    node: &Node,
    record: &Record,
) -> Vec<&'a Vmi> {
    let can_return = |vmi: &&Vmi| {
        let state = VmState::of_vmi(vmi, Some(inventory));
        state.refusal(VmRequest::Migrate).is_none()
            && former_node(inventory, vmi).is_some_and(|former| former.meta.key == node.meta.key)
    };
    let vmis = record.vms().filter_map(|key| inventory.vmis.get(&key));
    vmis.map(|vmi| &**vmi).filter(can_return).collect()
}
