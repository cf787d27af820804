//! Deletes and expands PVCs, and deletes PVs.

use std::{future::ready, time::Duration};

use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::{CommandWords, KubeOperation};
use crate::{
    domain::{Claim, Object, Quantity},
    gate::{
        DryRun, OperationPlan, Target, Tier,
        exec::{
            kube::{
                follow::{LiveObject, not_completed},
                object::ObjectSession,
                readiness::is_condition_true,
                request::{self, KubeCall},
            },
            wait::Progress,
        },
        model::{
            outcome::WaitResult,
            stakes::{RECREATE, Stakes},
        },
        operation::spec::{Drift, Spec},
        planner::impact::{self, context::ImpactContext},
    },
};

/// Bytes in one Gi.
const GIB: i64 = 1 << 30;
/// The longest wait for a volume to grow.
const EXPANSION_TIMEOUT: Duration = Duration::from_secs(60);

/// An operation on a PVC or a PV.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(test, derive(strum::EnumCount))]
pub enum StorageOperation {
    /// Deletes a PVC.
    DeletePvc,
    /// Expands a PVC to this many Gi.
    ExpandPvc(u32),
    /// Deletes a PV.
    DeletePv,
}

impl StorageOperation {
    pub(in crate::gate::operation) const fn spec(self) -> Spec {
        match self {
            Self::DeletePvc => Spec {
                name: "claim.delete",
                title: "delete {}",
                tier: Tier::Destroy,
                kinds: &["PersistentVolumeClaim"],
                stakes: Stakes::in_impact(RECREATE),
                drift: Drift::Missing("it again, empty,"),
            },
            Self::ExpandPvc(_) => Spec {
                name: "claim.expand",
                title: "expand {} to {value}",
                tier: Tier::Disrupt,
                kinds: &["PersistentVolumeClaim"],
                stakes: Stakes::deletes_nothing("this cannot be undone: a volume cannot shrink"),
                drift: Drift::Size,
            },
            Self::DeletePv => Spec {
                name: "volume.delete",
                title: "delete {}",
                tier: Tier::Catastrophe,
                kinds: &["PersistentVolume"],
                stakes: Stakes::in_impact(RECREATE),
                drift: Drift::DELETED,
            },
        }
    }

    pub(in crate::gate::operation) fn offered(object: &Object) -> Vec<Self> {
        match object {
            Object::Claim(pvc) => for_pvc(pvc),
            Object::Volume(_) => vec![Self::DeletePv],
            _ => Vec::new(),
        }
    }

    fn request(self, target: &Target) -> KubeCall {
        match self {
            Self::DeletePvc | Self::DeletePv => request::delete(target),
            Self::ExpandPvc(gib) => request::spec_patch(target, &spec_with_size(gib)),
        }
    }
}

impl KubeOperation for StorageOperation {
    fn label(&self) -> String {
        match *self {
            Self::DeletePvc => "delete the PVC".into(),
            Self::ExpandPvc(gib) => format!("expand to {}", format_gib(gib.into())),
            Self::DeletePv => "delete the PV".into(),
        }
    }

    fn command(&self, words: &CommandWords<'_>) -> String {
        match *self {
            Self::DeletePvc | Self::DeletePv => words.verb("delete"),
            Self::ExpandPvc(gib) => {
                let patch = json!({"spec": spec_with_size(gib)});
                format!("{} -p '{patch}'", words.verb("patch"))
            }
        }
    }

    fn add_impact(&self, plan: &mut OperationPlan, cx: &ImpactContext<'_>, object: &Object) {
        match (*self, object) {
            (Self::DeletePvc, Object::Claim(pvc)) => impact::pvc::of_claim(plan, cx, pvc),
            (Self::ExpandPvc(gib), Object::Claim(pvc)) => {
                impact::pvc::of_expansion(plan, cx, pvc, Quantity::whole(i64::from(gib) * GIB))
            }
            (Self::DeletePv, Object::Volume(pv)) => impact::pvc::of_volume(plan, cx, pv),
            (Self::DeletePvc | Self::ExpandPvc(_) | Self::DeletePv, _) => {}
        }
    }

    fn check<'a>(&'a self, object: ObjectSession<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move { object.check(&self.request(object.target())).await })
    }

    fn run<'a>(&'a self, object: ObjectSession<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            object.send(&self.request(object.target())).await?;
            let followed = object.follow();
            match *self {
                Self::DeletePvc | Self::DeletePv => followed.until_gone().await,
                Self::ExpandPvc(gib) => followed
                    .until(EXPANSION_TIMEOUT, |live| ready(expansion(&live, gib)))
                    .await
                    .map_err(not_completed),
            }
        })
    }
}

/// The operations on a PVC. Only a bound PVC with a StorageClass can be expanded.
fn for_pvc(claim: &Claim) -> Vec<StorageOperation> {
    let mut offered = vec![StorageOperation::DeletePvc];
    let size = (claim.capacity.value() + GIB - 1) / GIB;
    let has_class = claim.class_name().is_some_and(|name| !name.is_empty());
    let is_bound = &*claim.phase == "Bound" && claim.meta.deleting.is_none();
    if is_bound && has_class && size > 0 {
        for increase in [size / 4, size] {
            if let Ok(wanted) = u32::try_from(size + increase.max(1)) {
                offered.push(StorageOperation::ExpandPvc(wanted));
            }
        }
        offered.dedup();
    }
    offered
}

fn spec_with_size(gib: u32) -> Value {
    json!({"resources": {"requests": {"storage": format!("{gib}Gi")}}})
}

fn expansion(pvc: &LiveObject, gib: u32) -> Progress {
    if is_condition_true(&pvc.json, "FileSystemResizePending") {
        let later = "Its file system is resized when a pod uses it";
        return pvc.blocked(format!("the volume of {} was expanded. {later}", pvc.name));
    }
    let capacity = pvc.json["status"]["capacity"]["storage"].as_str();
    match capacity.and_then(|text| text.parse::<Quantity>().ok()) {
        Some(capacity) if capacity.value() >= i64::from(gib) * GIB => {
            pvc.done_after("was expanded")
        }
        _ => pvc.running(),
    }
}

/// Formats a PVC size, exactly where it is a whole number of Gi.
pub(in crate::gate) fn size(quantity: Quantity) -> String {
    match quantity.value() {
        bytes if bytes >= GIB && bytes % GIB == 0 => format_gib(bytes / GIB),
        _ => quantity.bytes(),
    }
}

/// Formats a number of Gi, as Ti where it is a multiple of a quarter Ti.
pub(in crate::gate) fn format_gib(gib: i64) -> String {
    let tib = gib / 1024;
    let quarters = gib % 1024 / 256;
    if tib == 0 || gib % 256 != 0 {
        return format!("{gib} Gi");
    }
    let rest = ["", ".25", ".5", ".75"];
    let rest = usize::try_from(quarters).ok().and_then(|at| rest.get(at));
    format!("{tib}{} Ti", rest.unwrap_or(&""))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Text;

    #[test]
    fn sizes_are_formatted_consistently() {
        for (text, expected) in [
            ("125Gi", "125 Gi"),
            ("14080Gi", "13.75 Ti"),
            ("1Ti", "1 Ti"),
            ("1100Gi", "1100 Gi"),
            ("500Mi", "500 Mi"),
        ] {
            assert_eq!(size(text.parse().unwrap()), expected, "{text}");
        }
    }

    #[test]
    fn only_a_pvc_with_a_storage_class_can_be_expanded() {
        let can_expand = |class: Option<&str>| {
            let claim = Claim {
                class: class.map(Text::from),
                phase: "Bound".into(),
                capacity: Quantity::whole(GIB),
                ..Claim::default()
            };
            for_pvc(&claim).contains(&StorageOperation::ExpandPvc(2))
        };
        assert!(can_expand(Some("lvms-vg1")));
        assert!(!can_expand(Some("")) && !can_expand(None));
    }
}
