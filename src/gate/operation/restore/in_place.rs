//! What all restores in place share: the copy is made under another name, and a rebind swaps it in.

use super::Request;
use crate::{
    domain::{Conditions, Key, Kind, Node, Text},
    gate::{ImpactLevel, ImpactLine, operation::rebind::Destination},
    insight::volumes::terminating::mounted_with,
    text::shell_word,
};

/// Has a provisioner make a volume for a node, as the scheduler does for the first pod of a PVC.
pub(super) const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";

/// The command that swaps a restored PVC in.
pub(super) fn swap_command(copy: &Key, pvc: &Key) -> String {
    let [copy, pvc] = [copy, pvc].map(Key::to_string);
    format!(
        "redbutton volumes rebind {} --to {}",
        shell_word(&copy),
        shell_word(&pvc)
    )
}

impl Request<'_> {
    /// Plans the swap for a PVC, and adds its impact.
    pub(super) fn plan_swap(
        &self,
        pvc: &Key,
        impact: &mut Vec<ImpactLine>,
    ) -> Result<Destination, String> {
        let destination = Destination::plan(self.inputs, pvc, None)?;
        impact.extend(destination.impact(self.inventory(), ""));
        impact.extend(destination.sync_impact());
        impact.extend(self.kept_volume_lines(pvc));
        // a snapshot has one volume
        if self.copy.kind != Kind::Backup.as_str() {
            let others = mounted_with(self.inventory(), pvc).into_iter();
            impact.extend(others.map(|other| {
                ImpactLine::new(
                    ImpactLevel::Caution,
                    format!("its pods also mount PVC {other}, which is not restored"),
                )
                .listed(
                    "its pods also mount these PVCs, which are not restored",
                    other.name,
                )
            }));
        }
        Ok(destination)
    }

    /// Returns the node for a copy that no pod will ask for, if its class waits for one. The oldest volume
    /// of the PVC decides, because a local snapshot can be restored only beside it.
    pub(super) fn node_for_copy(&self, pvc: &Key, class: &str) -> Option<Text> {
        let inventory = self.inventory();
        if inventory
            .classes
            .find("", class)
            .is_some_and(|class| class.binding != "WaitForFirstConsumer")
        {
            return None;
        }
        let volumes = inventory.volumes.iter();
        let volumes = volumes.filter(|pv| pv.claim.as_ref().is_some_and(|(key, _)| key == pvc));
        let oldest = volumes.min_by_key(|pv| pv.meta.created.time());
        let terms = oldest.map_or(&[][..], |pv| &pv.node_affinity);
        let rank = |node: &Node| {
            let mut pods = inventory.pods_of_claim(pvc);
            (
                terms.iter().any(|term| term.accepts(node)),
                pods.any(|pod| pod.node.as_ref() == Some(node.meta.name())),
                node.conditions.holds("Ready") && node.taints.is_empty(),
            )
        };
        let best = inventory.nodes.iter().max_by_key(|node| rank(node))?;
        Some(best.meta.name().clone())
    }
}
