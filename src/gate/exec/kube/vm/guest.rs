//! Finds out what became of the guest whose pod or VMI was taken away.

use std::time::Duration;

use futures::future::join_all;

use super::end::GuestEnd;
use crate::{
    domain::{Key, Kind, Vmi, counted, join_truncated},
    gate::{
        KubeWriter, Target,
        exec::{kube::readiness::has_ended, response::Response, wait::Progress},
    },
    insight::vm_fate::{AfterShutdown, Disruption, by_run_strategy},
    sources::kube::{decode_vm, decode_vmi},
};

/// The time that a guest is given to boot again before its state is reported as it is.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The maximum number of VMs that a summary describes.
const MAX_LISTED: usize = 5;

/// A guest as it was before a change.
pub(in crate::gate) struct VmGuest {
    vmi: Key,
    uid: String,
    /// Its VMI, if that could be read.
    before: Option<Vmi>,
    node: String,
    disruption: Disruption,
}

/// What was read of a guest afterwards.
struct Observation {
    has_migrated: bool,
    /// Worded to follow the VM's name.
    text: String,
    /// Whether nothing further is expected.
    is_final: bool,
}

impl Observation {
    fn new(text: impl Into<String>, is_final: bool) -> Self {
        Self {
            has_migrated: false,
            text: text.into(),
            is_final,
        }
    }
}

impl VmGuest {
    /// The guest in a virt-launcher pod, a VMI or a VM. Call it before the change is sent.
    pub(crate) async fn of(writer: &KubeWriter, target: &Target) -> Option<Self> {
        let key = &target.object.key;
        match Kind::parse(&target.object.kind)? {
            kind @ (Kind::Vm | Kind::Vmi) => {
                let vmi = writer.read_vmi(key).await?;
                (!vmi.has_ended()).then(|| Self {
                    vmi: key.clone(),
                    uid: vmi.meta.uid.to_string(),
                    node: vmi.node.to_string(),
                    disruption: match kind {
                        Kind::Vm => Disruption::VmDeletion,
                        _ => Disruption::VmiDeletion,
                    },
                    before: Some(vmi),
                })
            }
            Kind::Pod => Self::of_pod(writer, target).await,
            _ => None,
        }
    }

    async fn of_pod(writer: &KubeWriter, target: &Target) -> Option<Self> {
        let pod = writer.read(&target.object).await.into_result().ok()?;
        let mut owners = pod["metadata"]["ownerReferences"].as_array()?.iter();
        let owner = owners.find(|owner| owner["kind"] == Kind::Vmi.as_str())?;
        if has_ended(&pod) {
            return None;
        }
        let vmi = Key::new(&target.object.key.namespace, owner["name"].as_str()?);
        let guest = Self {
            before: writer.read_vmi(&vmi).await,
            vmi,
            uid: owner["uid"].as_str()?.to_owned(),
            node: pod["spec"]["nodeName"].as_str()?.to_owned(),
            disruption: Disruption::PodDeletion,
        };
        // the target pod of a migration has the same owner
        let before = guest.before.as_ref();
        let is_elsewhere = before.is_some_and(|vmi| vmi.has_ended() || guest.has_moved(vmi));
        (!is_elsewhere).then_some(guest)
    }

    fn has_moved(&self, vmi: &Vmi) -> bool {
        !vmi.node.is_empty() && *vmi.node != *self.node
    }

    /// What its pod is waiting for after KubeVirt has taken over the eviction, and whether that is an
    /// obstacle.
    pub(crate) async fn evacuation_state(&self, writer: &KubeWriter) -> (String, bool) {
        match writer.read_vmi(&self.vmi).await {
            Some(vmi) if vmi.meta.deleting.is_some() || vmi.has_ended() => {
                ("its VM is shutting down".into(), false)
            }
            Some(vmi) if self.has_moved(&vmi) => (format!("its VM runs on {}", vmi.node), false),
            Some(vmi) => writer.evacuation_state(&vmi).await,
            None => ("its VMI was not found".into(), false),
        }
    }

    /// Describes what became of it, as in `its VM has migrated to NODE`.
    pub(crate) async fn outcome(&self, writer: &KubeWriter) -> String {
        let noun = match self.disruption {
            Disruption::VmDeletion => "guest",
            _ => "VM",
        };
        format!("its {noun} {}", self.settle(writer).await.text)
    }

    /// Describes what became of several guests. `None` if there are none.
    pub(crate) async fn summary(writer: &KubeWriter, guests: &[&Self]) -> Option<String> {
        let observations = join_all(guests.iter().map(|guest| guest.settle(writer))).await;
        let others = guests.iter().zip(&observations);
        let others: Vec<String> = others
            .filter(|(_, observation)| !observation.has_migrated)
            .map(|(guest, observation)| format!("VM {} {}", guest.vmi, observation.text))
            .collect();
        let mut parts = Vec::new();
        if guests.len() > others.len() {
            let migrated = counted(guests.len() - others.len(), "VM");
            parts.push(format!("{migrated} migrated"));
        }
        if !others.is_empty() {
            parts.push(join_truncated(&others, MAX_LISTED));
        }
        (!parts.is_empty()).then(|| parts.join(", "))
    }

    /// Reads its state until nothing further is expected.
    async fn settle(&self, writer: &KubeWriter) -> Observation {
        let read = || async {
            match self.observe(writer).await {
                observation if observation.is_final => Progress::Done(observation),
                observation => Progress::Running(observation.text),
            }
        };
        let settled = writer.wait(TIMEOUT).until(read).await;
        settled.unwrap_or_else(|unfinished| Observation::new(unfinished.state, false))
    }

    async fn observe(&self, writer: &KubeWriter) -> Observation {
        let vmi = match writer.read(&Kind::Vmi.at(&self.vmi)).await {
            Response::Ok(found) => Some(decode_vmi(&found)),
            Response::Rejected(404, _) => None,
            Response::Rejected(_, err) | Response::Unknown(err) => {
                return Observation::new(format!("could not be read: {err}"), true);
            }
        };
        match vmi.filter(|vmi| !vmi.has_ended()) {
            Some(vmi) if *vmi.meta.uid != *self.uid => match &*vmi.phase {
                "Running" => {
                    let ended = self.end(writer).await;
                    Observation::new(format!("{ended} and runs again on {}", vmi.node), true)
                }
                _ => self.observe_stopped(writer, true).await,
            },
            Some(vmi) if &*vmi.phase == "Running" && self.has_moved(&vmi) => Observation {
                has_migrated: true,
                ..Observation::new(format!("has migrated to {}", vmi.node), true)
            },
            // the VMI's status follows that of its pod
            Some(vmi) => Observation::new(
                format!("is still reported as {} on {}", vmi.phase, vmi.node),
                false,
            ),
            None => self.observe_stopped(writer, false).await,
        }
    }

    /// Says how it has ended, worded to follow its name.
    async fn end(&self, writer: &KubeWriter) -> &'static str {
        match &self.before {
            Some(before) => writer.end_of(before).await.describe(),
            None => GuestEnd::Unknown.describe(),
        }
    }

    /// The state of a VM whose guest has stopped.
    async fn observe_stopped(&self, writer: &KubeWriter, is_starting: bool) -> Observation {
        let ended = self.end(writer).await;
        if self.disruption == Disruption::VmDeletion {
            return Observation::new(ended, true);
        }
        let Response::Ok(found) = writer.read(&Kind::Vm.at(&self.vmi)).await else {
            return Observation::new(ended, true);
        };
        let vm = decode_vm(&found);
        let after = by_run_strategy(&vm, self.disruption);
        if !is_starting && !matches!(after, AfterShutdown::Boots(_)) {
            // the controller has yet to decide whether to rerun it
            let may_rerun = after == AfterShutdown::BootsIfFailed && &*vm.status != "Stopped";
            let text = format!("{ended} and is off (run strategy {})", vm.run_strategy);
            return Observation::new(text, !may_rerun);
        }
        match writer.boot_progress(&found, &self.uid, String::new()).await {
            Progress::Failed(reason) | Progress::Stuck(reason) => {
                Observation::new(format!("{ended}, and {reason}"), true)
            }
            _ => Observation::new(format!("{ended} and is not running again yet"), false),
        }
    }
}
