//! The maintenances of the nodes, and the VMs that can move back after one.

use crate::{
    domain::{Kind, Node, ObjectRef, seconds_between},
    insight::{
        capacity,
        maintenance::{Record, vms_to_move_back},
    },
    tui::app::App,
};

/// Seconds after a maintenance for which the overview offers to move its VMs back.
const OFFER_SECS: i64 = 3600;

/// Returns the profile's name for a node.
pub(crate) fn label(app: &App, node: &Node) -> String {
    capacity::of_node(&app.inventory, &app.profile, node).label
}

/// Returns the nodes whose maintenance has just ended, each with the VMs that have yet to move back.
pub(crate) fn offers(app: &App) -> Vec<(&Node, Vec<ObjectRef>)> {
    let inventory = &app.inventory;
    let offer = |node: &Node| {
        let record = Record::of(node)?;
        let mut episodes = app.incidents.log.episodes.iter();
        let end = record.ended.or_else(|| {
            let own = episodes.rfind(|own| own.is_maintenance() && own.is_about(&node.reference()));
            Some(own?.seen)
        })?;
        if seconds_between(end, app.now) > OFFER_SECS {
            return None;
        }
        let vmis = vms_to_move_back(inventory, node, &record);
        let have_vms = vmis
            .iter()
            .all(|vmi| inventory.vms.get(&vmi.meta.key).is_some());
        let kind = if have_vms { Kind::Vm } else { Kind::Vmi };
        let objects = Vec::from_iter(vmis.iter().map(|vmi| kind.at(&vmi.meta.key)));
        (!objects.is_empty()).then_some(objects)
    };
    let nodes = inventory.nodes.iter();
    nodes
        .filter_map(|node| Some((&**node, offer(node)?)))
        .collect()
}
