//! `volume.keep`: sets Retain on the bound volumes, and has the gate do so from then on.

use std::{path::PathBuf, sync::Arc};

use futures::future::BoxFuture;

use super::{MAX_NAMES, choice_file, cluster_target};
use crate::{
    domain::{Claim, Kind, ObjectRef, Quantity, Volume, counted, join_truncated},
    gate::{
        DataAtRisk, DryRun, ImpactLevel, ImpactLine, Tier, describe_sources,
        exec::kube::session::Session,
        keep::{Backlog, KeepError, KeepRules, after_failed_patch, choice},
        model::{outcome::WaitResult, stakes::Stakes},
        operation::{
            guided::Guided,
            spec::{Drift, Spec},
            step::{Call, Inputs, Procedure, Step, Ways},
        },
    },
    insight::volumes::{
        guard::Guard,
        keeping::{
            BoundVolumes, LeftAlone,
            class::{deleting_classes, describe_classes},
        },
    },
    inventory::{Inventory, KeepChoice},
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "volume.keep",
        title: "keep all volumes of {}",
        tier: Tier::Disrupt,
        kinds: &["PersistentVolumeClaim", "PersistentVolume"],
        stakes: Stakes::deletes_nothing(
            "choose \"stop keeping volumes\" on any PV, which resets them all",
        ),
        drift: Drift::None,
    },
    label: "keep all volumes",
    is_listed: |_, _| true,
    ways,
};

fn ways(inputs: &Inputs<'_>, _: &ObjectRef) -> Ways {
    let inventory = inputs.inventory;
    let step = |file| Step {
        way: "reclaim policy Retain".into(),
        target: cluster_target(inventory),
        command: "redbutton volumes keep".into(),
        impact: impact(inventory),
        at_risk: DataAtRisk::Nothing,
        call: Call::Kubernetes(Arc::new(Keep::of(inventory, file))),
    };
    vec![choice_file(inventory).map(step)]
}

fn impact(inventory: &Inventory) -> Vec<ImpactLine> {
    let mut lines = impact_on_present(inventory);
    match Guard::of(inventory) {
        Guard::Holds => {}
        Guard::Missing | Guard::Outdated => {
            let text = "a new volume is kept once redbutton sees it. Until then, only `redbutton volumes guard` protects it";
            lines.push(ImpactLine::new(ImpactLevel::Caution, text));
        }
        Guard::Unsupported | Guard::Unknown(_) => {
            let text = "a new volume is kept once redbutton sees it";
            lines.push(ImpactLine::new(ImpactLevel::Plain, text));
            for (class, text) in deleting_classes(inventory).zip(describe_classes(inventory)) {
                let introduction = "until you set Retain in them (see the details), these StorageClasses make volumes that are not kept";
                let line = ImpactLine::new(ImpactLevel::Caution, text);
                lines.push(line.listed(introduction, class.meta.name()));
            }
        }
    }
    lines
}

/// What keeping does to the volumes that exist.
pub(super) fn impact_on_present(inventory: &Inventory) -> Vec<ImpactLine> {
    use ImpactLevel::{Caution, Git, Plain};
    let bound = BoundVolumes::of(inventory);
    let mut lines = Vec::new();
    let mut add = |level, text: String| lines.push(ImpactLine::new(level, text));
    if !bound.to_keep.is_empty() {
        let pvcs = bound.to_keep.iter();
        let names: Vec<String> = pvcs.map(|(_, pvc)| pvc.meta.key.to_string()).collect();
        let sizes = bound.to_keep.iter().map(|(pv, _)| pv.capacity);
        let size = sizes.fold(Quantity::default(), |sum, size| sum + size);
        let count = counted(names.len(), "PVC");
        let names = join_truncated(&names, MAX_NAMES);
        let text = format!(
            "the data of {count} ({}) will outlive their deletion: {names}",
            size.bytes()
        );
        add(Plain, text);
    }
    let text = "a deleted PVC no longer frees its space: you free its volume yourself";
    add(Caution, text.into());
    let mut others = Vec::new();
    for (pv, pvc, reason) in &bound.left_alone {
        match reason {
            LeftAlone::InGit(app) => add(Git, in_git(inventory, pv, pvc, app)),
            _ => others.push(format!("{} ({reason})", pvc.meta.key)),
        }
    }
    if !others.is_empty() {
        add(
            Plain,
            format!(
                "these are left alone: {}",
                join_truncated(&others, MAX_NAMES)
            ),
        );
    }
    if !bound.kept.is_empty() {
        let count = counted(bound.kept.len(), "PV");
        lines.push(ImpactLine::detail(format!(
            "already Retain, and only recorded: {count}"
        )));
    }
    lines
}

fn in_git(inventory: &Inventory, pv: &Volume, pvc: &Claim, app: &str) -> String {
    let apps = inventory.apps_managing(Kind::Volume.as_str(), &pv.meta);
    let sources = apps.first().map(|app| describe_sources(app));
    let place = sources.filter(|sources| !sources.is_empty());
    format!(
        "PVC {} is not kept, because Argo CD app {app} manages PV {}: set its persistentVolumeReclaimPolicy to Retain in {}",
        pvc.meta.key,
        pv.meta.name(),
        place.as_deref().unwrap_or("the app's repository")
    )
}

/// It lists the volumes again, because the choice also covers those that were bound since the dialog.
#[derive(Debug)]
pub(super) struct Keep {
    pub file: PathBuf,
    pub rules: KeepRules,
}

impl Keep {
    pub(super) fn of(inventory: &Inventory, file: PathBuf) -> Self {
        let rules = KeepRules::of(inventory.keeping());
        Self { file, rules }
    }
}

impl Procedure for Keep {
    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            let backlog = Backlog::read(session, &self.rules, &[]).await?;
            backlog.work_off(session).await?;
            Ok(())
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            let backlog = Backlog::read(session, &self.rules, &[]).await?;
            let done = match backlog.work_off(session).await {
                Ok(done) => done,
                Err(KeepError::Patch { name, source }) => {
                    let failure = after_failed_patch(session, &name, source).await;
                    let rest = format!("PV {name} and those after it may not be kept");
                    return Err(failure.followed_by(&rest));
                }
                Err(err) => return Err(err.into()),
            };
            choice::write(&self.file, &KeepChoice::On).map_err(|err| {
                let file = self.file.display();
                WaitResult::Failed(format!("{done}, but {file} cannot be written: {err}"))
            })?;
            Ok(format!("{done}. Volumes are kept from now on"))
        })
    }
}
