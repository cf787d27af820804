//! `volume.guard` and `volume.unguard`: install the admission policies by which the API server refuses to
//! lose a volume, and remove them.

use std::{path::PathBuf, sync::Arc};

use futures::future::BoxFuture;

use super::{MAX_NAMES, choice_file, cluster_target, start};
use crate::{
    domain::{Key, counted, join_truncated},
    gate::{
        DataAtRisk, DryRun, ImpactLevel, ImpactLine, Tier,
        exec::kube::session::Session,
        keep::{choice, guard},
        model::{
            outcome::WaitResult,
            stakes::{Loss, Stakes},
        },
        operation::{
            guided::Guided,
            spec::{Drift, Spec},
            step::{Call, Inputs, Procedure, Step},
        },
    },
    insight::volumes::{
        guard::{Guard, holder, pvc_to_try},
        keeping::BoundVolumes,
    },
    inventory::{Inventory, KeepChoice},
};

pub(in crate::gate::operation) const INSTALL: Guided = Guided {
    spec: Spec {
        name: "volume.guard",
        title: "guard the volumes of {}",
        tier: Tier::Disrupt,
        kinds: &["PersistentVolume"],
        stakes: Stakes::deletes_nothing("run `redbutton volumes guard --remove`"),
        drift: Drift::None,
    },
    label: "install the guard",
    is_listed: |inventory, _| matches!(Guard::of(inventory), Guard::Missing | Guard::Outdated),
    ways: |inputs, _| vec![installing(inputs)],
};

pub(in crate::gate::operation) const REMOVE: Guided = Guided {
    spec: Spec {
        name: "volume.unguard",
        title: "remove the guard of {}",
        tier: Tier::Disrupt,
        kinds: &["PersistentVolume"],
        stakes: Stakes::new(Loss::Later, "run `redbutton volumes guard`"),
        drift: Drift::None,
    },
    label: "remove the guard",
    // If it is in Git, only the subcommand takes it out.
    is_listed: |inventory, _| Guard::of(inventory).exists() && holder(inventory).is_none(),
    ways: |inputs, _| vec![removing(inputs)],
};

/// Returns the state of the guard, provided that the server has policies and they were read.
fn read_guard(inventory: &Inventory) -> Result<Guard, String> {
    match Guard::of(inventory) {
        Guard::Unsupported => {
            Err("the server has no ValidatingAdmissionPolicies, which need Kubernetes 1.30".into())
        }
        Guard::Unknown(reason) => Err(format!("ValidatingAdmissionPolicies: {reason}")),
        guard => Ok(guard),
    }
}

fn installing(inputs: &Inputs<'_>) -> Result<Step, String> {
    let inventory = inputs.inventory;
    let file = choice_file(inventory)?;
    read_guard(inventory)?;
    let texts = [
        "the API server will refuse to delete a PVC or its namespace until its volume is kept, whichever client asks",
        "it will refuse to take Retain from a kept volume. Temporary and excluded volumes pass",
    ];
    let mut impact = Vec::from(texts.map(|text| ImpactLine::new(ImpactLevel::Plain, text)));
    impact.extend(start::impact_on_present(inventory));
    let mut keep = start::Keep::of(inventory, file);
    keep.rules.is_guarded = true;
    Ok(Step {
        way: "admission policies".into(),
        target: cluster_target(inventory),
        command: "redbutton volumes guard".into(),
        impact,
        at_risk: DataAtRisk::Nothing,
        call: Call::Kubernetes(Arc::new(Install {
            keep,
            pvc: pvc_to_try(inventory).cloned(),
        })),
    })
}

fn removing(inputs: &Inputs<'_>) -> Result<Step, String> {
    let inventory = inputs.inventory;
    let file = choice_file(inventory)?;
    if !read_guard(inventory)?.exists() {
        return Err("the cluster has no guard".into());
    }
    let text =
        "any client can then delete a new PVC with its data, before redbutton has kept its volume";
    let mut impact = vec![ImpactLine::new(ImpactLevel::Caution, text)];
    let bound = BoundVolumes::of(inventory);
    // The gate keeps the others first, so a deletion that waits loses nothing.
    let is_kept_first = inventory.keeping().choice == KeepChoice::On;
    let unkept = bound.exposed().filter(|pvc| {
        !is_kept_first
            || bound
                .to_keep
                .iter()
                .all(|(_, kept)| kept.meta.key != pvc.meta.key)
    });
    let unkept: Vec<String> = unkept.map(|pvc| pvc.meta.key.to_string()).collect();
    if !unkept.is_empty() {
        let text = format!(
            "a deletion that waits for the guard goes on, and would delete the data of {}: {}",
            counted(unkept.len(), "PVC"),
            join_truncated(&unkept, MAX_NAMES)
        );
        impact.push(ImpactLine::new(ImpactLevel::Loss, text));
    }
    impact.push(ImpactLine::new(
        ImpactLevel::Plain,
        "kept volumes stay kept",
    ));
    Ok(Step {
        way: "admission policies".into(),
        target: cluster_target(inventory),
        command: "redbutton volumes guard --remove".into(),
        impact,
        at_risk: DataAtRisk::Nothing,
        call: Call::Kubernetes(Arc::new(Remove { file })),
    })
}

/// It keeps the volumes first, because the guard cannot stop a deletion that has begun.
#[derive(Debug)]
struct Install {
    keep: start::Keep,
    /// The PVC on which it is proven.
    pvc: Option<Key>,
}

impl Procedure for Install {
    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            guard::apply(session, &self.keep.rules.exclusions).await?;
            self.keep.check(session).await
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            let kept = self.keep.run(session).await?;
            let failed =
                |failure: WaitResult| failure.followed_by(&format!("Before that, it {kept}"));
            let applied = guard::apply(session, &self.keep.rules.exclusions).await;
            applied.map_err(|err| failed(err.into()))?;
            guard::wait_until(session, self.pvc.as_ref(), true)
                .await
                .map_err(failed)?;
            choice::remember_guard(&self.keep.file, true);
            Ok(format!(
                "the guard holds: the API server refused a dry run. Also {kept}"
            ))
        })
    }
}

#[derive(Debug)]
struct Remove {
    file: PathBuf,
}

impl Procedure for Remove {
    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move { Ok(guard::delete(session).await?) })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            guard::remove(session, &self.file).await?;
            Ok("the guard is removed. Volumes are still kept".into())
        })
    }
}
