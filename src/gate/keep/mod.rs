//! Keeps the data of volumes: sets the reclaim policy Retain, and journals what is needed to create a
//! PV again. `insight::volumes::keeping` decides which volumes are kept.

pub(crate) mod choice;
pub(crate) mod guard;
mod manifest;
pub(in crate::gate) mod pvc_record;

use std::{collections::BTreeSet, io};

use serde_json::{Value, json};

use super::{
    DryRun, Target,
    exec::kube::session::{RequestError, Session},
    model::outcome::WaitResult,
};
use crate::{
    domain::{Key, Kind, Object, ObjectRef, Volume, counted},
    insight::volumes::{
        keeping::{
            BoundVolumes, FREE, KEPT_FROM, LEFT_ALONE, LeftAlone, RETAIN, is_bound, is_kept,
            lacks_note,
        },
        released::DISPLACED,
    },
    inventory::{Exclusions, Inventory, Keeping, ObjectChange, Update},
    sources::kube::read_list,
};

pub(crate) use manifest::saved_volumes;
pub(in crate::gate) use manifest::{forget, manifest_of};
pub(in crate::gate) use pvc_record::KEPT_PVC;

pub(in crate::gate) const VOLUMES: &str = "/api/v1/persistentvolumes";
const CLAIMS: &str = "/api/v1/persistentvolumeclaims";

/// The reason why volumes were not kept.
#[derive(Debug, thiserror::Error)]
pub(in crate::gate) enum KeepError {
    #[error("cannot list {kind}: {source}")]
    List {
        kind: &'static str,
        source: RequestError,
    },
    #[error("the list of {kind} cannot be decoded: {reason}")]
    Decode { kind: &'static str, reason: String },
    #[error("cannot set Retain on PV {name}: {source}")]
    Patch { name: String, source: RequestError },
    #[error("the journal cannot be used: {0}")]
    Journal(#[from] io::Error),
}

impl KeepError {
    const fn request(&self) -> Option<&RequestError> {
        match self {
            Self::List { source, .. } | Self::Patch { source, .. } => Some(source),
            Self::Decode { .. } | Self::Journal(_) => None,
        }
    }

    /// The result of the change that it ends.
    pub(in crate::gate) fn result(&self) -> WaitResult {
        match self.request() {
            Some(RequestError::Lost(_)) => WaitResult::Unknown(self.to_string()),
            Some(RequestError::Stopped) => WaitResult::Stopped(self.to_string()),
            _ => WaitResult::Failed(self.to_string()),
        }
    }
}

impl From<KeepError> for WaitResult {
    fn from(err: KeepError) -> Self {
        err.result()
    }
}

impl From<KeepError> for DryRun {
    fn from(err: KeepError) -> Self {
        match err.request() {
            Some(RequestError::Rejected { .. }) => Self::Refused(err.to_string()),
            _ => Self::Unknown(err.to_string()),
        }
    }
}

/// The API path of a PV.
pub(in crate::gate) fn volume_path(name: &str) -> String {
    format!("{VOLUMES}/{name}")
}

/// Describes a failed patch of a PV. If its response was lost, the PV is read to see what it is now.
pub(in crate::gate) async fn after_failed_patch(
    session: &Session<'_>,
    name: &str,
    err: RequestError,
) -> WaitResult {
    let RequestError::Lost(err) = err else {
        return err.into();
    };
    let state = match session.get(&volume_path(name)).await {
        Ok(Some(pv)) => {
            let policy = pv["spec"]["persistentVolumeReclaimPolicy"].as_str();
            format!("has the reclaim policy {}", policy.unwrap_or_default())
        }
        Ok(None) => "is gone".into(),
        Err(err) => format!("cannot be read: {err}"),
    };
    WaitResult::lost(err, &format!("PV {name} {state}"))
}

fn metadata<'a>(pv: &'a Value, field: &str) -> &'a str {
    pv["metadata"][field].as_str().unwrap_or_default()
}

pub(in crate::gate) fn target_of(pv: &Value) -> Target {
    let object = ObjectRef::new(Kind::Volume.as_str(), "", metadata(pv, "name"));
    Target::new(object, metadata(pv, "uid"), metadata(pv, "resourceVersion"))
}

/// Sets Retain on a PV, notes its earlier policy and its PVC on it, and journals its manifest.
/// Returns the PV as it is then.
pub(in crate::gate) async fn keep_volume(
    session: &Session<'_>,
    pv: &Value,
) -> Result<Value, KeepError> {
    keep_marked(session, pv, None).await
}

/// Keeps the volume whose PVC is about to be deleted, and marks it as replaced on purpose.
pub(in crate::gate) async fn displace(session: &Session<'_>, pv: &Value) -> Result<(), KeepError> {
    keep_marked(session, pv, Some(DISPLACED)).await.map(drop)
}

/// `mark` is an annotation that gets the UID of the PVC.
async fn keep_marked(
    session: &Session<'_>,
    pv: &Value,
    mark: Option<&str>,
) -> Result<Value, KeepError> {
    let mut annotations = pvc_record::read(session, pv).await.unwrap_or(json!({}));
    let policy = &pv["spec"]["persistentVolumeReclaimPolicy"];
    if policy != RETAIN {
        annotations[KEPT_FROM] = policy.clone();
    }
    annotations[FREE] = Value::Null;
    annotations[LEFT_ALONE] = Value::Null;
    if let Some(mark) = mark {
        annotations[mark] = pv["spec"]["claimRef"]["uid"].clone();
    }
    // only the UID is a precondition, because controllers keep writing to a new PV
    let patch = json!({
        "metadata": {"uid": metadata(pv, "uid"), "annotations": annotations},
        "spec": {"persistentVolumeReclaimPolicy": RETAIN},
    });
    let name = metadata(pv, "name");
    let kept = session.patch(&volume_path(name), patch).await;
    let kept = kept.map_err(|source| KeepError::Patch {
        name: name.into(),
        source,
    })?;
    manifest::save(session, &kept)?;
    Ok(kept)
}

/// The patch that gives a kept PV the policy Delete, with the annotation by which the guard allows that.
pub(in crate::gate) fn give_up_patch(name: &str) -> Value {
    json!({
        "metadata": {"annotations": {FREE: name}},
        "spec": {"persistentVolumeReclaimPolicy": "Delete"},
    })
}

/// What decides which volumes are written to.
#[derive(Clone, Debug)]
pub(crate) struct KeepRules {
    pub exclusions: Exclusions,
    /// Whether the guard is in the cluster, and needs the marks of the volumes that are left alone.
    pub is_guarded: bool,
}

impl KeepRules {
    pub(crate) fn of(keeping: &Keeping) -> Self {
        Self {
            exclusions: keeping.exclusions.clone(),
            is_guarded: keeping.guard_held,
        }
    }
}

/// What it takes to keep the volumes of a cluster, by the lists of its API server.
#[derive(Debug, Default)]
pub(in crate::gate) struct Backlog {
    /// The PVs to set to Retain.
    pub to_keep: Vec<Value>,
    /// The PVs with Retain, such as from their class, on which their PVC is not noted.
    to_note: Vec<Value>,
    /// The other PVs with Retain whose present manifest is not in the journal.
    to_save: Vec<Value>,
    /// The PVs without Retain whose PVC is temporary or excluded, and that do not say so.
    to_mark: Vec<Value>,
    /// The PVCs whose volumes stay as they are, without Retain.
    pub left_alone: Vec<Key>,
}

impl Backlog {
    /// Lists the PVs, and the PVCs if any PV may have to be kept. The guard would refuse to delete the PVCs in
    /// `deleted`, so their volumes are kept even if Argo CD manages them.
    pub(in crate::gate) async fn read(
        session: &Session<'_>,
        rules: &KeepRules,
        deleted: &[&Key],
    ) -> Result<Self, KeepError> {
        let mut cluster = Inventory::new();
        cluster.set_keeping(Keeping {
            exclusions: rules.exclusions.clone(),
            ..Keeping::default()
        });
        let pvs = list(session, &mut cluster, (Kind::Volume, "PVs"), VOLUMES).await?;
        let may_be_new = cluster
            .volumes
            .iter()
            .any(|pv| is_bound(pv) && (!is_kept(pv) || lacks_note(pv)));
        if may_be_new {
            list(session, &mut cluster, (Kind::Claim, "PVCs"), CLAIMS).await?;
        }
        let bound = BoundVolumes::of(&cluster);
        let (refused, left_alone): (Vec<_>, Vec<_>) =
            bound.left_alone.iter().partition(|(_, pvc, reason)| {
                let is_in_git = matches!(reason, LeftAlone::InGit(_));
                rules.is_guarded && is_in_git && deleted.contains(&&pvc.meta.key)
            });
        let to_keep = bound.to_keep.iter().map(|(pv, _)| *pv);
        let to_keep = names(to_keep.chain(refused.iter().map(|(pv, ..)| *pv)));
        let to_note = names(bound.to_note(&cluster));
        let to_mark = if rules.is_guarded {
            names(bound.to_mark())
        } else {
            Default::default()
        };
        let mut backlog = Self {
            left_alone: left_alone
                .iter()
                .map(|(_, pvc, _)| pvc.meta.key.clone())
                .collect(),
            ..Self::default()
        };
        for pv in pvs {
            match metadata(&pv, "name") {
                name if to_keep.contains(name) => backlog.to_keep.push(pv),
                name if to_note.contains(name) => backlog.to_note.push(pv),
                name if to_mark.contains(name) => backlog.to_mark.push(pv),
                _ if pv["spec"]["persistentVolumeReclaimPolicy"] == RETAIN => {
                    backlog.to_save.push(pv)
                }
                // left alone, or not bound: nothing counts it as kept
                _ => {}
            }
        }
        if !backlog.to_save.is_empty()
            && let Some((journal, context)) = session.journal()
        {
            let saved = saved_volumes(&journal.entries()?, context, session.server());
            backlog.to_save = manifest::unsaved(backlog.to_save, &saved);
        }
        Ok(backlog)
    }

    /// Keeps the volumes one by one, and describes what was done.
    pub(in crate::gate) async fn work_off(
        &self,
        session: &Session<'_>,
    ) -> Result<String, KeepError> {
        let mut kept = 0_usize;
        for pv in &self.to_keep {
            match keep_volume(session, pv).await {
                Ok(_) => kept += 1,
                // it was deleted since the list
                Err(KeepError::Patch {
                    source: RequestError::Rejected { code: 404, .. },
                    ..
                }) => {}
                Err(err) => return Err(err),
            }
        }
        for pv in &self.to_note {
            match keep_volume(session, pv).await {
                // its data is safe without the note
                Err(KeepError::Patch { .. }) => manifest::save(session, pv)?,
                result => drop(result?),
            }
        }
        for pv in &self.to_save {
            manifest::save(session, pv)?;
        }
        mark_left_alone(session, &self.to_mark).await?;
        let saved = kept + self.to_note.len() + self.to_save.len();
        if saved == 0 {
            return Ok("found no new volume to keep".into());
        }
        Ok(format!(
            "set Retain on {} and journalled {}",
            counted(kept, "PV"),
            counted(saved, "manifest")
        ))
    }
}

fn names<'a>(pvs: impl Iterator<Item = &'a Volume>) -> BTreeSet<&'a str> {
    pvs.map(|pv| &**pv.meta.name()).collect()
}

/// Marks PVs so that the guard lets their namespace be deleted. No data depends on that, so one that cannot be
/// patched is skipped.
async fn mark_left_alone(session: &Session<'_>, pvs: &[Value]) -> io::Result<()> {
    let mut marked = Vec::new();
    for pv in pvs {
        let annotations = json!({LEFT_ALONE: pv["spec"]["claimRef"]["uid"]});
        let patch = json!({"metadata": {"uid": metadata(pv, "uid"), "annotations": annotations}});
        if session
            .patch(&volume_path(metadata(pv, "name")), patch)
            .await
            .is_ok()
        {
            marked.push(target_of(pv).recorded());
        }
    }
    if marked.is_empty() {
        return Ok(());
    }
    session.note(
        marked,
        "marked as temporary or excluded, for the guard",
        Vec::new(),
    )
}

/// Lists a kind, and also adds its objects to `cluster`.
async fn list(
    session: &Session<'_>,
    cluster: &mut Inventory,
    (kind, label): (Kind, &'static str),
    path: &str,
) -> Result<Vec<Value>, KeepError> {
    let items = session.list(path).await.map_err(|source| KeepError::List {
        kind: label,
        source,
    })?;
    let body = json!({"items": items}).to_string();
    let objects: Vec<Object> =
        read_list(kind, false, body.into()).map_err(|reason| KeepError::Decode {
            kind: label,
            reason,
        })?;
    cluster.apply(Update::Changes(
        objects.into_iter().map(ObjectChange::Put).collect(),
    ));
    Ok(items)
}
