//! The reasons why a rebind would lose something or would not hold, each with the steps past it.

use std::fmt;

use super::destination::{Destination, Occupant};
use crate::{
    domain::{Claim, Kind, Meta, Volume, edit::FieldPath},
    gate::{GitField, GitWay, describe_sources},
    insight::{
        vm_fate::RunStrategy,
        volumes::{
            keeping::{is_kept, managing_app},
            released::vm_of,
        },
    },
    inventory::Inventory,
};

#[derive(Debug)]
pub(crate) enum Obstacle {
    Plain(String),
    /// Its steps change a file, which a checkout can name.
    InGit(GitWay),
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Plain(reason) => f.write_str(reason),
            Self::InGit(way) => {
                let sources = way.fields.first().map_or("Git", |field| &field.sources);
                f.write_str(&way.instructions.replace("{}", sources))
            }
        }
    }
}

impl From<String> for Obstacle {
    fn from(reason: String) -> Self {
        Self::Plain(reason)
    }
}

impl From<Obstacle> for String {
    fn from(obstacle: Obstacle) -> Self {
        obstacle.to_string()
    }
}

/// Returns the steps for an object that Argo CD manages. They are given the place of one of its fields.
fn in_git(
    inventory: &Inventory,
    (kind, meta): (Kind, &Meta),
    field: &[&str],
    steps: impl FnOnce(&str) -> String,
) -> Option<Obstacle> {
    let app = *inventory.apps_managing(kind.as_str(), meta).first()?;
    Some(Obstacle::InGit(GitWay {
        instructions: steps(&format!("{{}} (Argo CD app {})", app.meta.name())),
        fields: vec![GitField {
            object: kind.at(&meta.key),
            path: FieldPath::of(field),
            sources: describe_sources(app),
            wants_value: false,
        }],
        ..GitWay::default()
    }))
}

/// Refuses a volume on which Retain would not stay.
pub(in crate::gate::operation) fn check_can_be_kept(
    inventory: &Inventory,
    pv: &Volume,
) -> Result<(), Obstacle> {
    if is_kept(pv) {
        return Ok(());
    }
    let Some(app) = managing_app(&pv.meta) else {
        return Ok(());
    };
    let name = pv.meta.name();
    let steps = |place: &str| {
        format!(
            "the present PV {name} must be kept: first set its reclaim policy to Retain in {place}"
        )
    };
    let field = ["spec", "persistentVolumeReclaimPolicy"];
    let found = in_git(inventory, (Kind::Volume, &pv.meta), &field, steps);
    Err(found.unwrap_or_else(|| steps(&format!("Argo CD app {app}")).into()))
}

/// Refuses pods that cannot simply be restarted.
pub(super) fn check_pods(inventory: &Inventory, occupant: &Occupant) -> Result<(), Obstacle> {
    let key = &occupant.pvc.meta.key;
    for pod in &occupant.pods {
        let name = pod.meta.name();
        if pod.meta.holds_vm_disks() && !pod.is_finished() {
            return Err(running_vm(inventory, &occupant.pvc, name));
        }
        if pod.meta.controller().is_none() && pod.meta.deleting.is_none() {
            let problem = format!("pod {name} uses PVC {key}, and no controller would recreate it");
            let steps = |place: &str| {
                format!(
                    "{problem}: remove it from {place} and push, run this again, and revert that commit"
                )
            };
            let found = in_git(inventory, (Kind::Pod, &pod.meta), &["kind"], steps);
            return Err(found.unwrap_or_else(|| format!("{problem}: delete it first").into()));
        }
    }
    Ok(())
}

fn running_vm(inventory: &Inventory, pvc: &Claim, pod: &str) -> Obstacle {
    let key = &pvc.meta.key;
    let Some(vm) = vm_of(inventory, key) else {
        return format!("a VM uses PVC {key} in pod {pod}: stop it first").into();
    };
    let problem = format!("VM {} runs on PVC {key}", vm.meta.key);
    let steps = |place: &str| {
        format!(
            "{problem}: set its runStrategy to Halted in {place} and push, run this again, and revert that commit"
        )
    };
    // A stop leaves the other strategies as they are, so Argo CD has nothing to revert.
    let is_reverted = matches!(
        RunStrategy::of(vm),
        Some(RunStrategy::Always | RunStrategy::Once)
    );
    if is_reverted
        && let Some(obstacle) = in_git(
            inventory,
            (Kind::Vm, &vm.meta),
            &["spec", "runStrategy"],
            steps,
        )
    {
        return obstacle;
    }
    format!("{problem}: stop it first").into()
}

/// Something that a PVC asks for and a volume lacks. Kubernetes ignores a reservation then, and
/// provisions a new volume. It does not compare the StorageClass of a reserved PV.
pub(super) struct Mismatch {
    /// Worded to follow the name of the PVC.
    pub problem: String,
    field: &'static [&'static str],
    /// The value that would fit.
    value: String,
}

impl Mismatch {
    pub(super) fn of(to: &Destination, volume: &Volume) -> Option<Self> {
        // Nothing else creates the PVC of a DataVolume, so it is made to fit.
        if to.has_data_volume {
            return None;
        }
        let pvc = to.present.as_ref()?;
        let is_block = |mode: &str| mode == "Block";
        let (problem, field, value): (_, &[&str], _) = if pvc.requested > volume.capacity {
            let wanted = pvc.requested.bytes();
            let size = volume.capacity.bytes();
            let problem = format!("requests {wanted} of a volume that has {size}");
            (
                problem,
                &["spec", "resources", "requests", "storage"],
                volume.capacity.in_manifest(),
            )
        } else if is_block(&pvc.volume_mode) != is_block(&volume.volume_mode) {
            let problem = format!("has the volumeMode {}", pvc.volume_mode);
            (
                problem,
                &["spec", "volumeMode"],
                volume.volume_mode.to_string(),
            )
        } else {
            let lacking = pvc.modes.iter().find(|mode| !volume.modes.contains(mode))?;
            let modes: Vec<&str> = volume.modes.iter().map(|mode| &**mode).collect();
            (
                format!("needs the access mode {lacking}"),
                &["spec", "accessModes"],
                modes.join(", "),
            )
        };
        Some(Self {
            problem,
            field,
            value,
        })
    }

    pub(super) fn steps(&self, inventory: &Inventory, pvc: &Claim) -> Obstacle {
        let key = &pvc.meta.key;
        let field = self.field.join(".");
        let value = &self.value;
        let last = if field.ends_with("storage") {
            format!(
                " 4. Set it to {} again, which expands the volume if its class allows that.",
                pvc.requested.in_manifest()
            )
        } else {
            String::new()
        };
        let steps = |place: &str| {
            format!(
                "the present PVC {key} {}, and would be made again like that. 1. Set {field} to {value} in {place}. \
                 2. Run `redbutton volumes keep`, and delete the PVC and its pods. 3. Run this rebind again.{last}",
                self.problem
            )
        };
        let pushed = |place: &str| {
            steps(&format!(
                "{place}, and push. That sync fails while the present PVC exists"
            ))
        };
        let found = in_git(inventory, (Kind::Claim, &pvc.meta), self.field, pushed);
        found.unwrap_or_else(|| steps("whatever creates it").into())
    }
}
