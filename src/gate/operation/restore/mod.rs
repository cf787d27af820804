//! Restores the data of a PVC from a copy, in place or beside the original. A restore writes only into
//! new volumes.

mod follow;
mod in_place;
mod snapshot;
mod velero;

use std::sync::Arc;

use super::{
    Offers, Operation,
    guided::{Guided, WaysFn},
    rebind::reserved_for,
    spec::{Drift, Spec},
    step::{Inputs, Step, Ways},
};
use crate::{
    domain::{CompactSort, Custom, Key, Kind, Lookup, Object, ObjectRef, Text},
    gate::{
        ImpactLevel, ImpactLine, Refusal, Rules, Target, Tier,
        model::{
            stakes::{SWAP_BACK, Stakes},
            target::target,
        },
    },
    insight::volumes::{
        backup::{
            copies::{self, Copies},
            describe_copy,
            origin::{CopiedFrom, VolumeHistory},
        },
        keeping::is_bound,
        released::{describe_release, describe_use, former_pvc, is_displaced, released_volumes},
    },
    inventory::Inventory,
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "claim.restore",
        title: "restore {} ({value})",
        tier: Tier::Disrupt,
        kinds: &[
            "PersistentVolumeClaim",
            "VolumeSnapshot",
            "VolumeSnapshotContent",
            "Backup",
        ],
        stakes: Stakes::risks("no persistent data is deleted", "delete what it creates")
            .if_raised(SWAP_BACK),
        drift: Drift::None,
    },
    label: "restore",
    is_listed: |_, _| true,
    ways,
};

/// The number of copies that are offered for a PVC.
const MAX_COPIES: usize = 4;
/// The longest name of a namespace, and of a PVC whose name may become a label.
const MAX_NAME: usize = 63;

/// The choices that the user has made before a restore is planned.
#[derive(Clone, Debug, Default)]
pub(crate) struct RestoreOptions {
    /// The copy from which to restore a PVC, instead of all that are known to hold it.
    pub copy: Option<ObjectRef>,
    /// The one namespace to restore from a Velero Backup.
    pub namespace: Option<Text>,
    pub placement: Option<Placement>,
    pub storage_class: Option<Text>,
}

/// Where a copy is restored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Placement {
    InPlace,
    /// Under this name or a generated one: of the PVC, or for Velero of the namespace.
    Beside(Option<Text>),
}

/// One copy to restore.
struct Request<'a> {
    inputs: &'a Inputs<'a>,
    options: &'a RestoreOptions,
    copies: &'a Copies<'a>,
    copy: &'a Custom,
    /// The PVC whose data is wanted, if it is known.
    pvc: Option<Key>,
    /// The object from which the user started: the PVC or the copy.
    target: Target,
}

fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    ways_with(inputs, object, &RestoreOptions::default())
}

/// Plans the ways that agree with the user's options, for the best copy first.
pub(crate) fn offers(
    inputs: &Inputs<'_>,
    object: &ObjectRef,
    options: &RestoreOptions,
    rules: &Rules,
) -> Offers {
    let options = options.clone();
    let ways: WaysFn = Arc::new(move |inputs, object| ways_with(inputs, object, &options));
    Operation::RESTORE.offers_by(&ways, inputs, std::slice::from_ref(object), rules)
}

fn ways_with(inputs: &Inputs<'_>, object: &ObjectRef, options: &RestoreOptions) -> Ways {
    let inventory = inputs.inventory;
    let copies = Copies::of(inventory);
    let found = inventory.object(object);
    let request = |copy, pvc| Request {
        inputs,
        options,
        copies: &copies,
        copy,
        pvc,
        target: found
            .as_ref()
            .map_or_else(|| Target::new(object.clone(), "", ""), target),
    };
    if object.kind != Kind::Claim.as_str() {
        return match &found {
            Some(Object::Custom(copy)) => request(copy, copies.source_of(copy)).ways(),
            _ => vec![Err(Refusal::Gone(object.clone()).to_string())],
        };
    }
    let all = match &options.copy {
        None => {
            let history = VolumeHistory::of(inventory, &object.key, inputs.now);
            let mut all = copies.of_pvc(&object.key);
            all.compact_sort_by_key(|copy| history.rank(&history.source_of(&copies, copy)));
            all
        }
        Some(copy) => match inventory
            .custom(&copy.kind)
            .and_then(|all| all.get(&copy.key))
        {
            Some(copy) => vec![&**copy],
            None => return vec![Err(Refusal::Gone(copy.clone()).to_string())],
        },
    };
    if all.is_empty() {
        return vec![Err(format!(
            "no VolumeSnapshot, snapshot content or Velero Backup that was read is known to hold PVC {}",
            object.key
        ))];
    }
    let older = all.len().saturating_sub(MAX_COPIES);
    let older = (older > 0).then(|| {
        format!("{older} other copies are not listed: start the restore from one of them")
    });
    let newest = all.into_iter().take(MAX_COPIES);
    let ways = newest.flat_map(|copy| request(copy, Some(object.key.clone())).ways());
    ways.chain(older.map(Err)).collect()
}

impl Request<'_> {
    fn ways(&self) -> Ways {
        let title = self.title();
        let mut ways = match self.copies.defect(self.copy) {
            Some(defect) => return vec![Err(format!("{title} {defect}"))],
            None if self.copy.kind == Kind::Backup.as_str() => velero::ways(self),
            None => snapshot::ways(self),
        };
        for step in ways.iter_mut().flatten() {
            step.impact.extend(self.source_line());
        }
        if self.target.object.kind != Kind::Claim.as_str() {
            return ways;
        }
        // The list of a PVC has several copies.
        let taken = copies::taken(self.copy).map(|at| at.strftime(" of %F %R UTC").to_string());
        let label = |step: Step| Step {
            way: format!(
                "{title}{}, {}",
                taken.as_deref().unwrap_or_default(),
                step.way
            ),
            ..step
        };
        let ways = ways.into_iter();
        ways.map(|way| {
            way.map(label)
                .map_err(|reason| format!("{title}: {reason}"))
        })
        .collect()
    }

    const fn inventory(&self) -> &Inventory {
        self.inputs.inventory
    }

    fn title(&self) -> String {
        format!("{} {}", self.copy.kind, self.copy.meta.name())
    }

    /// The line with the copy's age and expiry, and whether it was ever restored.
    fn copy_line(&self) -> ImpactLine {
        let pvc = self.pvc.as_ref();
        let now = self.inputs.now;
        let text = describe_copy(self.inventory(), self.copy, pvc, now);
        ImpactLine::new(ImpactLevel::Caution, format!("{} was {text}", self.title()))
    }

    /// Says of which volume the copy is, if the PVC has had several.
    fn source_line(&self) -> Option<ImpactLine> {
        let pvc = self.pvc.as_ref()?;
        let now = self.inputs.now;
        let history = VolumeHistory::of(self.inventory(), pvc, now);
        let is_of_deleted =
            |copy: &&Custom| matches!(history.source_of(self.copies, copy), CopiedFrom::Deleted);
        let source = history.source_of(self.copies, self.copy);
        let text = match source {
            CopiedFrom::Unknown => return None,
            CopiedFrom::Deleted => {
                format!("it is a copy of another volume of PVC {pvc}, which no longer exists")
            }
            CopiedFrom::Volume(pv) if !is_bound(pv) || history.rank(&source) > 0 => format!(
                "it is a copy of PV {} ({})",
                pv.meta.name(),
                describe_release(pv, Some(now))
            ),
            CopiedFrom::Volume(pv) => {
                let earlier = self
                    .copies
                    .of_pvc(pvc)
                    .into_iter()
                    .filter(|copy| copies::taken(copy) < pv.meta.created.time())
                    .find(is_of_deleted)?;
                format!(
                    "it is a copy of the present volume ({}). For the data from before that, choose {} {}",
                    describe_use(pv),
                    earlier.kind,
                    earlier.meta.name()
                )
            }
        };
        Some(ImpactLine::new(ImpactLevel::Caution, text))
    }

    /// Whether a PVC exists.
    fn pvc_exists(&self, key: &Key) -> Result<bool, String> {
        match self.inventory().exists(&Kind::Claim.at(key)) {
            Lookup::Found(()) => Ok(true),
            Lookup::Absent => Ok(false),
            Lookup::NotRead(reason) => Err(format!("the PVCs are not known: {reason}")),
        }
    }

    /// Refuses a name under which a new PVC would get an existing volume.
    fn check_unreserved(&self, pvc: &Key) -> Result<(), String> {
        match reserved_for(self.inventory(), pvc).next() {
            Some(pv) => Err(format!(
                "PV {} is reserved for PVC {pvc}, which would get that volume and its data",
                pv.meta.name()
            )),
            None => Ok(()),
        }
    }

    /// Whether a copy can be made under the name of a PVC: that is gone, and neither CDI nor Argo CD would
    /// create it meanwhile.
    fn is_name_free(&self, pvc: &Key) -> Result<bool, String> {
        let inventory = self.inventory();
        let reference = Kind::Claim.at(pvc);
        let apps = inventory.apps.iter().filter(|app| app.auto_sync.is_some());
        let mut synced = apps.flat_map(|app| &app.resources);
        Ok(!self.pvc_exists(pvc)?
            && inventory.data_volumes.get(pvc).is_none()
            && !synced.any(|resource| resource.reference() == reference))
    }

    /// The lines about the kept volumes that could give a PVC its data instead.
    fn kept_volume_lines(&self, pvc: &Key) -> Vec<ImpactLine> {
        let kept = released_volumes(self.inventory()).into_iter();
        let kept = kept.filter(|pv| former_pvc(pv) == Some(pvc));
        kept.map(|pv| {
            let name = pv.meta.name();
            let history = describe_release(pv, Some(self.inputs.now));
            let (level, advice) = if is_displaced(pv) {
                (ImpactLevel::Plain, "stays as it is")
            } else {
                (
                    ImpactLevel::Caution,
                    "may have newer data: rebind it instead, unless that data is damaged",
                )
            };
            ImpactLine::new(
                level,
                format!("PV {name} was kept from PVC {pvc} ({history}) and {advice}"),
            )
        })
        .collect()
    }
}

/// Returns `STEM-SUFFIX`, with a number if that is taken.
fn unused_name(stem: &str, suffix: &str, is_taken: impl Fn(&str) -> bool) -> Text {
    let name = |suffix: String| {
        let stem: String = stem.chars().take(MAX_NAME - suffix.len() - 1).collect();
        format!("{}-{suffix}", stem.trim_end_matches(['-', '.']))
    };
    let numbered = (2..).map(|number: u32| format!("{suffix}-{number}"));
    let mut names = std::iter::once(suffix.to_owned()).chain(numbered).map(name);
    names
        .find(|name| !is_taken(name))
        .unwrap_or_default()
        .into()
}
