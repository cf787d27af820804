//! The actions that an object offers in its current state.

use super::{argocd, kubevirt};
use crate::{
    domain::{Claim, Kind, Object},
    redbutton::{Verb, model::verb::GIB},
};

impl Verb {
    /// The actions that an object offers, mildest first.
    #[must_use]
    pub fn for_object(object: &Object) -> Vec<Self> {
        let mut verbs = match object {
            Object::App(app) => argocd::verbs(app),
            Object::Pod(_) => vec![Self::Evict, Self::DeletePod],
            Object::Node(node) if node.unschedulable => vec![Self::Uncordon, Self::Drain],
            Object::Node(_) => vec![Self::Cordon, Self::Drain],
            Object::Claim(claim) => for_claim(claim),
            Object::Volume(_) => vec![Self::DeleteVolume],
            Object::Vm(vm) => kubevirt::for_vm(vm),
            Object::Vmi(vmi) => kubevirt::for_vmi(vmi),
            Object::Job(_) => vec![Self::DeleteJob],
            Object::CronJob(job) if job.suspended => vec![Self::Resume, Self::Trigger],
            Object::CronJob(_) => vec![Self::Suspend, Self::Trigger],
            Object::Workload(one) => match one.kind.kind() {
                Kind::Deployment | Kind::StatefulSet => vec![
                    Self::Restart,
                    Self::Scale(one.desired + 1),
                    Self::Scale((one.desired - 1).max(0)),
                    Self::Scale(0),
                ],
                Kind::DaemonSet => vec![Self::Restart],
                _ => Vec::new(),
            },
            _ => Vec::new(),
        };
        if let Object::Workload(one) = object {
            verbs.retain(|verb| *verb != Self::Scale(one.desired));
            verbs.dedup();
        }
        if object.meta().deleting.is_some() && !object.meta().finalizers.is_empty() {
            let count = object.meta().finalizers.len();
            if count > 1 {
                verbs.extend((0..count).map(|nth| Self::RemoveFinalizers(Some(nth))));
            }
            verbs.push(Self::RemoveFinalizers(None));
        }
        verbs
    }
}

/// The actions on a PVC. Only a bound PVC with a StorageClass can be expanded.
fn for_claim(claim: &Claim) -> Vec<Verb> {
    let mut verbs = vec![Verb::DeleteClaim];
    let size = (claim.capacity.value() + GIB - 1) / GIB;
    let has_class = claim.class_name().is_some_and(|name| !name.is_empty());
    let is_bound = &*claim.phase == "Bound" && claim.meta.deleting.is_none();
    if is_bound && has_class && size > 0 {
        for more in [size / 4, size] {
            if let Ok(wanted) = u32::try_from(size + more.max(1)) {
                verbs.push(Verb::Expand(wanted));
            }
        }
        verbs.dedup();
    }
    verbs
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::{Quantity, Text};

    #[test]
    fn only_what_a_class_made_can_grow() {
        let grows = |class: Option<&str>| {
            let claim = Claim {
                class: class.map(Text::from),
                phase: "Bound".into(),
                capacity: Quantity::whole(GIB),
                ..Claim::default()
            };
            for_claim(&claim).contains(&Verb::Expand(2))
        };
        assert!(grows(Some("lvms-vg1")));
        assert!(!grows(Some("")) && !grows(None));
    }
}
