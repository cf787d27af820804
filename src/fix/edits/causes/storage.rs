//! Corrects the size and the StorageClass of a PVC.

use super::elsewhere::storage_server;
use crate::{
    domain::{
        Claim, ObjectRef, Quantity, StorageClass,
        edit::{FieldPath, PathStep, Proposal},
    },
    fix::edits::{
        FixInput, NoFix,
        no_fix::{only, undecided},
        target::{Target, set},
    },
    insight::{
        diagnosis::{Cause, causes, is_typo},
        policy::{is_local_class, is_shared_class},
    },
    inventory::Inventory,
};

const GIB: i64 = 1 << 30;

/// Returns the StatefulSet that creates a PVC, and the index of its template.
pub(in crate::fix::edits) fn stateful_set_of(
    inventory: &Inventory,
    claim: &ObjectRef,
) -> Option<(ObjectRef, usize)> {
    let key = (claim.kind == "PersistentVolumeClaim").then_some(&claim.key)?;
    let mut sets = inventory.stateful_sets.in_namespace(&key.namespace);
    sets.find_map(|set| {
        let suffix = format!("-{}-{}", set.meta.name(), set.number_of_claim(&key.name)?);
        let name = key.name.strip_suffix(&suffix)?;
        let index = set
            .claim_templates
            .iter()
            .position(|(own, _)| own == name)?;
        Some((set.reference(), index))
    })
}

/// A PVC and the place where its spec is declared: its own manifest, or a StatefulSet.
struct DeclaredClaim<'a> {
    claim: &'a Claim,
    target: Target,
    spec: FieldPath,
}

impl<'a> DeclaredClaim<'a> {
    fn of(input: &FixInput<'a>, cause: &Cause) -> Result<Self, NoFix> {
        // A cause in a volumeClaimTemplate quotes the PVC that was generated from it.
        let is_generated = |claim: &&ObjectRef| {
            cause.id != causes::DISK_FULL
                && stateful_set_of(input.inventory, claim)
                    .is_some_and(|(set, _)| set == cause.object)
        };
        let mut quoted = cause.evidence.iter().map(|evidence| &evidence.object);
        let object = quoted.find(is_generated).unwrap_or(&cause.object);
        let claim = if object.kind == "PersistentVolumeClaim" {
            input.inventory.claims.get(&object.key)
        } else {
            None
        };
        let Some(claim) = claim else {
            return undecided(format!(
                "the evidence names no single PVC of {}: {}",
                object.short(),
                cause.fix.summary
            ));
        };
        let (target, spec) = match stateful_set_of(input.inventory, object) {
            Some((set, index)) => {
                let mut template = FieldPath::of(&["spec", "volumeClaimTemplates"]);
                template.0.push(PathStep::Index(index));
                (Target::of(input, &set)?, template.keys(&["spec"]))
            }
            None => (Target::of(input, object)?, FieldPath::of(&["spec"])),
        };
        Ok(Self {
            claim,
            target,
            spec,
        })
    }

    /// Returns the note for a claim template, or `None` if the PVC has its own manifest.
    fn template_note(&self) -> Option<String> {
        let set = &self.target.object;
        (set.kind == "StatefulSet").then(|| {
            format!(
                "volumeClaimTemplates is immutable: after the push, delete StatefulSet {} with --cascade=orphan, which keeps its pods, so that it is recreated.",
                set.key
            )
        })
    }
}

pub(super) fn expand(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let declared = DeclaredClaim::of(input, cause)?;
    let claim = declared.claim;
    let name = declared.claim.meta.name();
    if !claim.capacity.is_zero() && claim.requested > claim.capacity {
        return Err(NoFix::AlreadyApplied(cause.object.clone()));
    }
    let class = claim
        .class_name()
        .and_then(|class| input.inventory.classes.find("", class));
    let Some(class) = class.filter(|class| !class.provisioner.ends_with("/no-provisioner")) else {
        return undecided(format!(
            "no provisioner manages the volume of PVC {name}: enlarge it or free space {}, or move its data to a larger PVC",
            storage_server(input, cause)
        ));
    };
    let class_name = class.meta.name();
    if !class.expandable {
        return undecided(format!(
            "StorageClass {class_name} does not allow volume expansion: set allowVolumeExpansion if its driver supports it, or move the data of PVC {name} to a larger one"
        ));
    }
    let size = claim.capacity.max(claim.requested);
    let gibibytes = (size.value() + size.value() / 2 + GIB - 1) / GIB;
    let new = Quantity::whole(gibibytes * GIB).in_manifest();
    let usage = input.inventory.volume_usage.get(&claim.meta.key);
    let state = match usage.and_then(|usage| usage.share()) {
        Some(share) => format!("{:.0}% full", share * 100.0),
        None if cause.id == causes::VOLUME_FILLING_UP => "filling up".to_owned(),
        None => "full".to_owned(),
    };
    let reason = format!(
        "PVC {name} is {state} at {}. {new} is 50% more, rounded up, and StorageClass {class_name} allows expansion.",
        size.in_manifest()
    );
    let edit = set(
        declared
            .spec
            .clone()
            .keys(&["resources", "requests", "storage"]),
        &*new,
    );
    let summary = format!("Expand PVC {name} to {new}");
    let mut proposal = declared.target.propose(summary, reason, vec![edit])?;
    if let Some(note) = declared.template_note() {
        let existing =
            format!("The template applies only to new PVCs: expand {name} itself as well.");
        proposal.notes.extend([note, existing]);
        proposal.explains_recreation = true;
    }
    proposal.notes.push("A PVC cannot be shrunk.".into());
    Ok(proposal)
}

pub(super) fn class(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let declared = DeclaredClaim::of(input, cause)?;
    let claim = declared.claim;
    let name = declared.claim.meta.name();
    if claim.phase == "Bound" {
        return undecided(format!(
            "PVC {name} is bound, and its StorageClass is immutable: move its data to a new PVC"
        ));
    }
    let wrong = claim.class_name().map_or("", |class| class);
    let is_shared = claim.modes.iter().any(|mode| mode.ends_with("Many"));
    let classes = input.inventory.classes.iter().map(|class| &**class);
    let usable: Vec<&StorageClass> = classes
        .filter(|class| {
            class.meta.name() != wrong && !class.provisioner.ends_with("/no-provisioner")
        })
        .filter(|class| {
            !is_shared || !is_local_class(input.inventory, input.profile, class.meta.name())
        })
        .collect();
    let Some((class, why)) = choose_class(input, &usable, wrong, is_shared) else {
        let names: Vec<&str> = usable.iter().map(|class| &**class.meta.name()).collect();
        return undecided(if names.is_empty() {
            format!("no StorageClass can provision PVC {name}: create one")
        } else {
            format!(
                "decide which StorageClass PVC {name} should use: {}",
                names.join(", ")
            )
        });
    };
    let problem = match &*cause.runbook {
        causes::STORAGECLASS_MISSING => format!("StorageClass {wrong} does not exist"),
        causes::NO_DEFAULT_STORAGECLASS => {
            "The PVC names no StorageClass, and there is no default".into()
        }
        _ => format!("Its StorageClass does not support {}", claim.short_modes()),
    };
    let class = &**class.meta.name();
    let edit = set(declared.spec.clone().keys(&["storageClassName"]), class);
    let summary = format!("Set the StorageClass of PVC {name} to {class}");
    let reason = format!("{problem}. {class} is {why}.");
    let mut proposal = declared.target.propose(summary, reason, vec![edit])?;
    proposal.notes.extend(declared.template_note());
    proposal.notes.push(format!(
        "The StorageClass of a PVC is immutable: after the push, delete PVC {} so that it is recreated. It is not bound, so it holds no data.",
        claim.meta.key
    ));
    proposal.explains_recreation = true;
    Ok(proposal)
}

/// Returns the class that the evidence singles out, and why.
fn choose_class<'c>(
    input: &FixInput<'_>,
    usable: &[&'c StorageClass],
    wrong: &str,
    is_shared: bool,
) -> Option<(&'c StorageClass, &'static str)> {
    let find = |why, fits: &dyn Fn(&StorageClass) -> bool| {
        only(usable.iter().filter(|class| fits(class))).map(|class| (*class, why))
    };
    let similar = find("the only one with almost that name", &|class| {
        let name = class.meta.name();
        is_typo(name, wrong)
            || !wrong.is_empty() && (name.contains(wrong) || wrong.contains(&**name))
    });
    similar.or_else(|| {
        if is_shared {
            find("the only one with shared storage", &|class| {
                is_shared_class(input.inventory, input.profile, class.meta.name())
            })
        } else {
            find("the only one that can provision it", &|_| true)
                .or_else(|| find("the default StorageClass", &StorageClass::is_default))
        }
    })
}
