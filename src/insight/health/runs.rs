//! Objects that each record one run, such as a backup or a build, and the series that they form.

use std::sync::Arc;

use crate::{
    domain::{Custom, Meta, Object, ObjectRef},
    inventory::Inventory,
};

/// Seconds after which a failed run that was not repeated is ignored.
pub(crate) const OBSOLETE_SECS: i64 = 7 * 86_400;

/// Suffixes of the kinds that record the run of a pipeline, or of a part of one.
const PIPELINES: [&str; 3] = ["Run", "Build", "Workflow"];
/// Suffixes of the other kinds whose objects each record one run.
const OTHER_RUNS: [&str; 11] = [
    "DataUpload",
    "Backup",
    "Restore",
    "InstallPlan",
    "Request",
    "Order",
    "Upload",
    "Download",
    "Migration",
    "Snapshot",
    "Job",
];
/// Labels that name the series of a run.
const SERIES_LABELS: [&str; 10] = [
    "velero.io/pvc-uid",
    "velero.io/schedule-name",
    "tekton.dev/pipeline",
    "tekton.dev/task",
    "openshift.io/build-config.name",
    "buildconfig",
    "build.shipwright.io/name",
    "cnpg.io/scheduled-backup",
    "workflows.argoproj.io/cron-workflow",
    "workflows.argoproj.io/workflow-template",
];
/// Labels that hold the name of a series and the number of the run, as in `web-12`.
const NUMBERED_LABELS: [&str; 2] = [
    "openshift.io/build.name",
    "openshift.io/deployer-pod-for.name",
];
/// No real chain of runs is longer: a TaskRun, its PipelineRun, and the run that started that.
const MAX_NESTING: usize = 3;

/// What the runs of one series share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Series<'a> {
    /// The label that names it, or empty if it is only guessed from the owner or the name.
    label: &'static str,
    name: &'a str,
    /// All TaskRuns of a pipeline inherit its label.
    task: Option<&'a str>,
}

fn ends_with_any(kind: &str, suffixes: &[&str]) -> bool {
    let kind = kind.split('.').next().unwrap_or_default();
    suffixes.iter().any(|suffix| kind.ends_with(suffix))
}

/// Whether each object of this kind records one run.
pub(crate) fn is_run(object: &Custom) -> bool {
    is_pipeline(&object.kind) || ends_with_any(&object.kind, &OTHER_RUNS)
}

/// Whether a kind records the runs of pipelines, of their tasks, or of builds.
pub(crate) fn is_pipeline(kind: &str) -> bool {
    ends_with_any(kind, &PIPELINES)
}

/// Returns the run that controls an object, if it was read.
pub(crate) fn controlling(inventory: &Inventory, meta: &Meta) -> Option<Arc<Custom>> {
    let owner = inventory.owner_reference(meta.controller()?, meta.namespace());
    match inventory.object(&owner)? {
        Object::Custom(run) if is_run(&run) => Some(run),
        _ => None,
    }
}

/// Returns the runs of pipelines that an object is a part of, the nearest first.
pub(crate) fn enclosing(inventory: &Inventory, meta: &Meta) -> Vec<Arc<Custom>> {
    let parent = |meta: &Meta| {
        meta.controller().filter(|owner| is_pipeline(&owner.kind))?;
        controlling(inventory, meta)
    };
    let all = std::iter::successors(parent(meta), |run| parent(&run.meta));
    all.take(MAX_NESTING).collect()
}

/// Returns the outermost run of a pipeline that an object is, or is a part of.
pub(crate) fn outermost(inventory: &Inventory, object: &ObjectRef) -> Option<ObjectRef> {
    let outer = enclosing(inventory, inventory.object(object)?.meta()).pop();
    let itself = || is_pipeline(&object.kind).then(|| object.clone());
    outer.map(|run| run.reference()).or_else(itself)
}

/// Returns the later runs of the same schedule, pipeline or owner. The parts of one run of a pipeline
/// do not follow each other.
pub(crate) fn later<'a>(
    inventory: &'a Inventory,
    run: &'a Custom,
) -> impl Iterator<Item = &'a Custom> {
    let own = if is_run(run) { series(&run.meta) } else { None };
    let whole = run
        .meta
        .controller()
        .filter(|owner| is_pipeline(&owner.kind));
    let table = own.and_then(|_| inventory.custom(&run.kind)).into_iter();
    let all = table.flat_map(|table| table.in_namespace(run.meta.namespace()));
    all.map(|other| &**other).filter(move |other| {
        other.meta.created > run.meta.created
            && series(&other.meta) == own
            && (whole.is_none() || other.meta.controller() != whole)
    })
}

/// Returns the series that the labels of a run, or of its pod, name.
pub(crate) fn labelled_series(meta: &Meta) -> Option<Series<'_>> {
    let value = |label: &str| meta.labels.get(label).map(|value| &**value);
    let named = |label: &'static str| Some((label, value(label)?));
    let numbered = |label: &'static str| {
        value(label)?
            .rsplit_once('-')
            .map(|(name, _)| (label, name))
    };
    let (label, name) = SERIES_LABELS
        .into_iter()
        .find_map(named)
        .or_else(|| NUMBERED_LABELS.into_iter().find_map(numbered))?;
    let task = value("tekton.dev/pipelineTask");
    Some(Series { label, name, task })
}

fn series(meta: &Meta) -> Option<Series<'_>> {
    labelled_series(meta).or_else(|| {
        let owner = meta.owners.first().map(|owner| &*owner.name);
        let stem = || meta.name().rsplit_once('-').map(|(stem, _)| stem);
        Some(Series {
            label: "",
            name: owner.or_else(stem)?,
            task: None,
        })
    })
}
