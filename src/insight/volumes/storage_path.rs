//! The stages that a PVC passes from its StorageClass to its release, in the order the cluster
//! performs them, and the stage a PVC has reached.

use crate::{
    domain::{Claim, Key, Kind, ObjectRef, Pod},
    insight::diagnosis::{Diagnosis, causes},
    inventory::Inventory,
};

/// The status of a PVC at one stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StageStatus {
    /// The stage succeeded or does not apply.
    Passed,
    /// The PVC is blocked at this stage.
    Stuck,
    /// The PVC is waiting at this stage, as expected.
    Waits,
    /// Not reached yet.
    Ahead,
}

/// One stage of the storage path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stage {
    /// The stage as a short question.
    pub question: &'static str,
    /// The status of the PVC at this stage.
    pub stand: StageStatus,
    /// Details about the stage; empty if it has not been reached.
    pub answer: String,
}

/// The name and the question of each stage, in order. [`stage_of`] returns an index into this list.
const STAGES: [(&str, &str); 9] = [
    ("class", "class exists?"),
    ("pod", "pod needed first?"),
    ("controller", "provisioner runs?"),
    ("create", "volume created?"),
    ("bind", "volume bound?"),
    ("attach", "attached?"),
    ("mount", "mounted?"),
    ("resize", "resized?"),
    ("release", "released?"),
];
const CLASS: usize = 0;
const CONSUMER: usize = 1;
const PROVISIONER: usize = 2;
const BACK_END: usize = 3;
const BOUND: usize = 4;
const ATTACHED: usize = 5;
const MOUNTED: usize = 6;
const RESIZED: usize = 7;
const RELEASED: usize = 8;

/// Returns the stage at which a cause blocks a PVC, if it is always the same one.
fn stage_of(cause: &str) -> Option<usize> {
    let at = match cause {
        causes::STORAGECLASS_MISSING
        | causes::NO_DEFAULT_STORAGECLASS
        | causes::PROVISIONER_NAME_MISMATCH
        | causes::STORAGECLASS_PARAMETER_INVALID => CLASS,
        causes::WAIT_FOR_FIRST_CONSUMER
        | causes::WAIT_FOR_FIRST_CONSUMER_CONSUMER_UNSCHEDULABLE
        | causes::WFFC_NODENAME_BYPASS => CONSUMER,
        causes::PROVISIONER_NOT_RUNNING | causes::PROVISIONER_SECRET_MISSING => PROVISIONER,
        causes::NO_MATCHING_STATIC_PV | causes::STATIC_PV_ALREADY_CLAIMED | causes::PV_LOST => {
            BOUND
        }
        causes::VOLUME_IN_USE_MULTI_ATTACH
        | causes::RWOP_IN_USE
        | causes::MAX_VOLUME_COUNT
        | causes::CSI_ATTACHER_MISSING
        | causes::PV_NODE_AFFINITY_CONFLICT => ATTACHED,
        causes::MOUNT_FAILED_NFS | causes::FILESYSTEM_CORRUPT => MOUNTED,
        causes::RESIZE_PENDING | causes::RESIZE_FAILED | causes::RESIZER_NOT_RUNNING => RESIZED,
        causes::PROVISIONER_ERROR_DATASET
        | causes::ORPHANED_BACKEND_VOLUME
        | causes::NAMESPACE_QUOTA_EXCEEDED
        | causes::BACKEND_OUT_OF_SPACE
        | causes::LVM_THIN_POOL_LEFTOVER
        | causes::LVM_NO_AVAILABLE_DEVICE
        | causes::ACCESS_MODE_UNSUPPORTED
        | causes::SNAPSHOT_SOURCE_MISSING
        | causes::SNAPSHOT_NOT_READY
        | causes::CLONE_SOURCE_MISSING => BACK_END,
        _ => return None,
    };
    Some(at)
}

/// Returns the stages of a PVC, marking the one at which its diagnosis finds it blocked. Those after
/// the mount are listed only while the PVC is at them.
pub fn storage_path(inventory: &Inventory, claim: &Claim, diagnosis: &Diagnosis) -> Vec<Stage> {
    let path = ClaimPath::new(inventory, claim);
    let current = path.current_stage(diagnosis);
    STAGES
        .into_iter()
        .enumerate()
        .filter(|(at, _)| *at <= MOUNTED || current == Some(*at))
        .map(|(at, (_, question))| Stage {
            question,
            stand: match current {
                Some(here) if at == here && diagnosis.fault => StageStatus::Stuck,
                Some(here) if at == here => StageStatus::Waits,
                Some(here) if at > here => StageStatus::Ahead,
                _ => StageStatus::Passed,
            },
            answer: match current {
                Some(here) if at > here => String::new(),
                Some(here) if at == here => diagnosis
                    .causes
                    .first()
                    .map_or_else(|| path.answer(at), |cause| cause.title.clone()),
                _ => path.answer(at),
            },
        })
        .collect()
}

impl StageStatus {
    pub(crate) const fn symbol(self) -> &'static str {
        match self {
            Self::Passed => "●",
            Self::Stuck => "✖",
            Self::Waits => "◌",
            Self::Ahead => "○",
        }
    }
}

/// Returns the named stages of the PVC that a diagnosis finds stuck: its subject, or one for which its
/// subject waits. Empty if there is none.
pub(crate) fn stuck_path(
    inventory: &Inventory,
    diagnosis: &Diagnosis,
) -> Vec<(&'static str, StageStatus)> {
    let Some(claim) = stuck_claim(inventory, diagnosis) else {
        return Vec::new();
    };
    let stages = storage_path(inventory, claim, diagnosis);
    if stages.iter().all(|stage| stage.stand != StageStatus::Stuck) {
        return Vec::new();
    }
    let named = stages.iter().filter_map(|stage| {
        let at = STAGES
            .iter()
            .position(|(_, question)| *question == stage.question)?;
        let (name, _) = STAGES[at];
        (at != CONSUMER || stage.stand == StageStatus::Stuck).then_some((name, stage.stand))
    });
    named.collect()
}

fn stuck_claim<'a>(inventory: &'a Inventory, diagnosis: &Diagnosis) -> Option<&'a Claim> {
    let claim = |object: &ObjectRef| {
        if object.kind != Kind::Claim.as_str() {
            return None;
        }
        let claim = inventory.claims.get(&object.key);
        claim.map(|claim| &**claim)
    };
    let mut evidence = diagnosis.first()?.evidence.iter();
    claim(&diagnosis.subject).or_else(|| {
        evidence.find_map(|item| {
            let pod = if item.object.kind == "Pod" {
                inventory.pods.get(&item.object.key)
            } else {
                None
            };
            let Some(pod) = pod else {
                return claim(&item.object).filter(|claim| claim.phase != "Bound");
            };
            let mut claims = pod.claims().filter_map(|key| inventory.claims.get(&key));
            let named =
                claims.find(|claim| item.quote.contains(&format!("volume \"{}\"", claim.volume)));
            named.map(|claim| &**claim)
        })
    })
}

/// A PVC with its pods and the relevant properties of its StorageClass.
struct ClaimPath<'a> {
    inventory: &'a Inventory,
    claim: &'a Claim,
    users: Vec<&'a Pod>,
    waits_for_consumer: bool,
    is_static: bool,
}

impl<'a> ClaimPath<'a> {
    fn new(inventory: &'a Inventory, claim: &'a Claim) -> Self {
        let class = match claim.class_name() {
            Some(name) => inventory.classes.find("", name),
            None => inventory.default_class(),
        };
        Self {
            inventory,
            claim,
            users: inventory
                .pods_of_claim(&claim.meta.key)
                .map(|pod| &**pod)
                .filter(|pod| !pod.is_finished())
                .collect(),
            waits_for_consumer: class.is_some_and(|class| class.waits_for_consumer()),
            is_static: class
                .is_none_or(|class| &*class.provisioner == "kubernetes.io/no-provisioner"),
        }
    }

    /// Returns the stage that the PVC is at; `None` if its pods are running with it.
    fn current_stage(&self, diagnosis: &Diagnosis) -> Option<usize> {
        let diagnosed = diagnosis
            .causes
            .first()
            .and_then(|cause| stage_of(&cause.id));
        if &*self.claim.phase == "Bound" {
            if self.claim.meta.deleting.is_some() {
                return Some(RELEASED);
            }
            // the stages before binding cannot block a bound PVC
            let diagnosed = diagnosed.filter(|at| *at > BOUND || (*at == BOUND && diagnosis.fault));
            return diagnosed.or_else(|| self.after_binding(diagnosis));
        }
        if &*self.claim.phase == "Lost" {
            return Some(BOUND);
        }
        if let Some(at) = diagnosed {
            return Some(at.min(BOUND));
        }
        let no_node_selected = self.claim.selected_node().is_none();
        Some(
            match (self.waits_for_consumer && no_node_selected, self.is_static) {
                (true, _) => CONSUMER,
                (false, true) => BOUND,
                (false, false) if self.is_requested() && !Self::controller_fails(diagnosis) => {
                    BACK_END
                }
                (false, false) => PROVISIONER,
            },
        )
    }

    /// Whether the provisioner has asked the driver for the volume.
    fn is_requested(&self) -> bool {
        let events = self
            .inventory
            .events_about(Kind::Claim.as_str(), &self.claim.meta);
        events
            .iter()
            .any(|event| event.reason.starts_with("Provisioning"))
    }

    fn controller_fails(diagnosis: &Diagnosis) -> bool {
        diagnosis
            .causes
            .iter()
            .any(|cause| cause.id == causes::PROVISIONER_NOT_RUNNING)
    }

    fn after_binding(&self, diagnosis: &Diagnosis) -> Option<usize> {
        let is_awaited = self.users.iter().any(|pod| &*pod.phase == "Pending");
        let is_growing =
            !self.claim.capacity.is_zero() && self.claim.requested > self.claim.capacity;
        if is_growing && !is_awaited {
            Some(RESIZED)
        } else if self.users.is_empty() {
            // The fault of a PVC that no pod uses, such as being full, is not that it is unattached.
            (!diagnosis.fault).then_some(ATTACHED)
        } else if !is_awaited {
            None
        } else if self.must_attach() && self.attached_to().is_empty() {
            Some(ATTACHED)
        } else {
            Some(MOUNTED)
        }
    }

    /// Whether the CSIDriver object says that volumes must be attached.
    fn must_attach(&self) -> bool {
        let driver = self.claim.provisioner().map_or("", |name| name);
        self.inventory
            .csi_drivers
            .get(&Key::new("", driver))
            .is_some_and(|driver| driver.attach_required)
    }

    fn attached_to(&self) -> Vec<&'a str> {
        self.inventory
            .attachments
            .iter()
            .filter(|attachment| attachment.attached && attachment.volume == self.claim.volume)
            .map(|attachment| &*attachment.node)
            .collect()
    }

    /// Describes a stage that was passed, or the current stage if no cause is known.
    fn answer(&self, at: usize) -> String {
        match at {
            CLASS => match self.claim.class_name() {
                Some(name) if !name.is_empty() => format!("yes, {name}"),
                Some(_) => "none requested: static volumes only".into(),
                None => "the default".into(),
            },
            CONSUMER if !self.waits_for_consumer => "no, it binds immediately".into(),
            CONSUMER => match (self.claim.selected_node(), self.users.first()) {
                (Some(node), _) => format!("yes, on node {node}"),
                (None, Some(pod)) => format!("yes: {}", pod.meta.key.name),
                (None, None) => "yes, and no pod uses it yet".into(),
            },
            PROVISIONER | BACK_END if self.is_static => "not needed: static volumes".into(),
            PROVISIONER => self
                .claim
                .provisioner()
                .map_or_else(|| "yes".into(), |driver| format!("yes, {driver}")),
            BACK_END => "yes".into(),
            BOUND if self.claim.volume.is_empty() => "no".into(),
            BOUND => format!("yes, {}", self.claim.volume),
            ATTACHED if self.users.is_empty() => "no pod uses it".into(),
            ATTACHED if !self.must_attach() => "not needed by this driver".into(),
            ATTACHED => match self.attached_to()[..] {
                [] => "not yet".into(),
                ref nodes => format!("to {}", nodes.join(", ")),
            },
            RESIZED | RELEASED => "not yet".into(),
            _ => match self.users.first() {
                Some(pod) if &*pod.phase == "Pending" => {
                    format!("{} is waiting", pod.meta.key.name)
                }
                Some(pod) => format!("yes, by {}", pod.meta.key.name),
                None => String::new(),
            },
        }
    }
}
