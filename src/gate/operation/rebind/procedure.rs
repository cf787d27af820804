//! The requests of a rebind. Each leaves a state from which a new rebind can go on.

use std::{collections::BTreeSet, time::Duration};

use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::{
    Rebind, Rebinds,
    destination::{Destination, Occupant},
    dialog, manifest,
    namespace::{NAMESPACES, NamespaceState},
    obstacle::Mismatch,
    removal::{DELETION_TIMEOUT, remove, uid},
    trail::{Halt, Trail},
};
use crate::{
    domain::{
        Key, Kind,
        json::{name, text_at},
    },
    gate::{
        DryRun, OperationPlan, Tier,
        exec::{
            kube::session::{RequestError, Session},
            wait::Progress,
        },
        keep::{VOLUMES, displace, keep_volume, volume_path},
        model::outcome::{WaitResult, with_sentence},
        operation::{
            requests::{bound_pv, core, is_deleted, path},
            step::{Inputs, Procedure},
        },
        planner::caused,
    },
    insight::volumes::{
        keeping::is_kept,
        released::{DISPLACED, REBOUND},
    },
    sources::kube::{decode_pv, decode_pvc},
};

/// The longest wait for the PV controller, which looks at every object each 15 seconds.
const BINDING_TIMEOUT: Duration = Duration::from_secs(120);

/// A rebind with its objects as they were just read. They agree with the dialog.
struct Live<'a> {
    rebind: &'a Rebind,
    /// The PV, or its saved manifest.
    pv: Value,
    namespace: NamespaceState,
    pvc: Option<Value>,
    replaced: Option<&'a Occupant>,
    /// The other PV that the replaced PVC has.
    displaced: Option<Value>,
}

fn volume_name(pvc: &Value) -> &str {
    text_at(pvc, "/spec/volumeName")
}

fn phase(object: &Value) -> &str {
    object["status"]["phase"].as_str().unwrap_or("Pending")
}

/// Accepts the response with this status code, which says that someone else was faster.
fn or_done(code: u16, result: Result<Value, RequestError>) -> Result<(), RequestError> {
    match result {
        Err(RequestError::Rejected { code: got, .. }) if got == code => Ok(()),
        other => other.map(drop),
    }
}

impl Procedure for Rebinds {
    fn tier(&self) -> Option<Tier> {
        let mut all = self.0.iter();
        all.any(|rebind| rebind.to.replaces_pvc() || rebind.holder.is_some())
            .then_some(Tier::Destroy)
    }

    fn undo(&self) -> Option<&'static str> {
        let displaces = |rebind: &Rebind| {
            rebind
                .to
                .replaced
                .as_ref()
                .is_some_and(|old| !["", rebind.pv()].contains(&old.pvc.volume.as_str()))
        };
        (!self.0.iter().any(displaces)).then_some(super::DEFINITION.spec.stakes.undo)
    }

    fn caused(&self, inputs: &Inputs<'_>) -> Option<OperationPlan> {
        let occupants = self
            .0
            .iter()
            .flat_map(|rebind| rebind.holder.iter().chain(&rebind.to.replaced));
        Some(caused::replacement(
            inputs,
            &Vec::from_iter(occupants.map(|occupant| &occupant.pvc.meta.key)),
        ))
    }

    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            for rebind in &self.0 {
                rebind
                    .check(session)
                    .await
                    .inspect_err(|halt| halt.report_to(session))?;
            }
            Ok(())
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            let mut trail = Trail::default();
            let result = execute(session, &self.0, &mut trail).await;
            match &result {
                // the trail would say that no volume was deleted
                Err(halt @ Halt::ReleasedUnkept(_)) => {
                    return Err(WaitResult::Failed(halt.to_string()));
                }
                Err(halt) => halt.report_to(session),
                Ok(_) => {}
            }
            match result.map_err(WaitResult::from) {
                Ok(state) => Ok(state),
                Err(WaitResult::Failed(reason) | WaitResult::Unknown(reason))
                    if trail.has_sent_nothing() =>
                {
                    Err(WaitResult::not_sent(reason))
                }
                Err(result) => {
                    let mut states = Vec::new();
                    for rebind in &self.0 {
                        states.push(rebind.state(session).await);
                    }
                    Err(trail.explain(result, &states.join("; "), &dialog::command(&self.0)))
                }
            }
        })
    }
}

/// Moves the volume of each restored PVC to its destination.
pub(in crate::gate::operation) async fn swap_in(
    session: &Session<'_>,
    copies: &[(Key, Destination)],
) -> Result<String, WaitResult> {
    let mut rebinds = Vec::new();
    for (copy, to) in copies {
        let pvc = session
            .get(&path(Kind::Claim, copy))
            .await?
            .unwrap_or_default();
        let pv = bound_pv(session, &pvc).await?;
        let Some((volume, pvc)) = pv.as_ref().and_then(decode_pv).zip(decode_pvc(&pvc)) else {
            return Err(WaitResult::Failed(format!(
                "the restored PVC {copy} has no volume"
            )));
        };
        if let Some(Mismatch { problem, .. }) = Mismatch::of(to, &volume) {
            return Err(WaitResult::Failed(format!(
                "the copy is in PVC {copy}, but PVC {} {problem}",
                to.pvc
            )));
        }
        let holder = Some(Occupant {
            pvc,
            pods: Vec::new(),
        });
        rebinds.push(Rebind {
            volume,
            saved: None,
            holder,
            awaits_release: false,
            to: to.clone(),
        });
    }
    let mut trail = Trail::default();
    execute(session, &rebinds, &mut trail)
        .await
        .map_err(|halt| {
            trail.explain(
                halt.into(),
                "the copy waits for its rebind",
                &dialog::command(&rebinds),
            )
        })
}

impl Destination {
    /// Tries the writes of a swap in a dry run, before a copy is made for it.
    pub(in crate::gate::operation) async fn dry_run(
        &self,
        session: &Session<'_>,
    ) -> Result<(), DryRun> {
        let trail = &mut Trail::default();
        self.hold_syncs(session, trail).await?;
        Ok(remove(session, &Vec::from_iter(&self.replaced), trail).await?)
    }
}

/// Takes all rebinds through each step together, so that no pod starts on a mix of old and new volumes.
async fn execute(
    session: &Session<'_>,
    rebinds: &[Rebind],
    trail: &mut Trail,
) -> Result<String, Halt> {
    for rebind in rebinds {
        let live = rebind.read(session).await?;
        if phase(&live.pv) == "Bound" {
            let state = format!("PV {} is kept", rebind.pv());
            let kept = trail.step(state, keep_volume(session, &live.pv)).await?;
            if phase(&kept) != "Bound" && !decode_pv(&live.pv).is_some_and(|pv| is_kept(&pv)) {
                return Err(Halt::ReleasedUnkept(rebind.pv().into()));
            }
        }
    }
    for rebind in rebinds {
        rebind.to.hold_syncs(session, trail).await?;
    }
    let mut present = Vec::new();
    for rebind in rebinds {
        present.push(if rebind.lets_pv_go() {
            rebind.let_pv_go(session, trail).await?
        } else {
            rebind.clone()
        });
    }
    let rebinds = &present;
    let holders = Vec::from_iter(rebinds.iter().flat_map(|rebind| &rebind.holder));
    remove(session, &holders, trail).await?;
    let mut all = Vec::new();
    for rebind in rebinds {
        rebind.wait_until_free(session).await?;
        let live = rebind.read(session).await?;
        live.prepare(session, trail).await?;
        if !rebind.to.has_data_volume && !live.binds_at_once() {
            live.reserve(session, trail).await?;
            // Until the PV controller has seen the reservation, it would provision for a new PVC.
            rebind
                .wait_for_phase(session, &["Available", "Bound"])
                .await?;
        }
        all.push(live);
    }
    let replaced = Vec::from_iter(all.iter().flat_map(|live| live.replaced));
    remove(session, &replaced, trail).await?;
    for occupant in replaced {
        occupant.wait_until_gone(session).await?;
    }
    for rebind in rebinds {
        rebind.to.let_syncs_end(session).await;
    }
    let mut states = Vec::new();
    for live in &all {
        if live.binds_at_once() {
            live.reserve(session, trail).await?;
        }
        states.push(live.bind(session, trail).await?);
    }
    let mut corrections = BTreeSet::new();
    let mut resumptions = BTreeSet::new();
    for rebind in rebinds {
        let (correct, resume) = rebind.to.finish_hold(session, trail).await?;
        corrections.extend(correct);
        resumptions.extend(resume);
    }
    states.extend(corrections.into_iter().chain(resumptions));
    Ok(states.join(". "))
}

impl Live<'_> {
    /// Whether a PVC waits for the reservation. Its pod could then start, so the others must be gone.
    const fn binds_at_once(&self) -> bool {
        self.pvc.is_some() && self.replaced.is_none() && !self.rebind.to.has_data_volume
    }

    /// Creates the namespace, keeps the present volume, and tells CDI to create no PVC.
    async fn prepare(&self, session: &Session<'_>, trail: &mut Trail) -> Result<(), Halt> {
        let to = &self.rebind.to;
        let key = &self.rebind.to.pvc;
        if self.namespace == NamespaceState::Missing {
            let create = async {
                or_done(
                    409,
                    session.create(NAMESPACES, to.namespace.manifest()).await,
                )
            };
            trail
                .step(format!("namespace {} was created", key.namespace), create)
                .await?;
        }
        if let Some(present) = &self.displaced {
            let state = format!("the present PV {} is kept", name(present));
            trail.step(state, displace(session, present)).await?;
        }
        if to.has_data_volume {
            let path = path(Kind::DataVolume, key);
            let mark = async { or_done(404, session.patch(&path, manifest::populated(key)).await) };
            trail
                .step(format!("DataVolume {key} is marked as populated"), mark)
                .await?;
        }
        Ok(())
    }

    async fn reserve(&self, session: &Session<'_>, trail: &mut Trail) -> Result<(), Halt> {
        let key = &self.rebind.to.pvc;
        let pv = self.rebind.pv();
        // A PVC that has lost its PV binds again only by its UID.
        let waiting = self
            .pvc
            .as_ref()
            .filter(|pvc| self.replaced.is_none() && volume_name(pvc) == pv);
        let waiting = waiting.map(uid);
        let state = format!("PV {pv} is reserved for PVC {key}");
        if self.rebind.saved.is_some() {
            let reserved = manifest::reserved_pv(&self.pv, key, waiting);
            trail.step(state, session.create(VOLUMES, reserved)).await?;
        } else {
            let patch = || self.rebind.patch_reservation(session, waiting);
            trail.step(state, session.repeat_on_conflict(patch)).await?;
        }
        Ok(())
    }

    async fn create_pvc(&self, session: &Session<'_>) -> Result<(), RequestError> {
        let to = &self.rebind.to;
        let mut pvc = manifest::new_pvc(self.rebind, &self.pv, self.pvc.as_ref());
        // Otherwise it may not be in Git, and would be pruned.
        let stays_tracked = self.pvc.as_ref().is_some_and(|pvc| !is_deleted(pvc))
            && !to.has_data_volume
            && !to.syncs.gives_up_pvc;
        if !stays_tracked {
            to.tracking.remove_from(session, &mut pvc).await;
        }
        let collection = core(&to.pvc.namespace, "persistentvolumeclaims");
        or_done(409, session.create(&collection, pvc).await)
    }

    /// Creates the PVC, and waits until it has the volume.
    async fn bind(&self, session: &Session<'_>, trail: &mut Trail) -> Result<String, Halt> {
        let rebind = self.rebind;
        let title = format!("PVC {}", self.rebind.to.pvc);
        if self
            .replaced
            .is_some_and(|replaced| replaced.pvc.volume == rebind.pv())
            && rebind.to.has_data_volume
            && rebind.saved.is_none()
        {
            rebind
                .wait_for_phase(session, &["Released", "Available"])
                .await?;
        }
        if self.replaced.is_some() || self.pvc.is_none() {
            trail
                .step(format!("{title} exists again"), self.create_pvc(session))
                .await?;
        }
        if rebind.to.has_data_volume {
            // Only now, and only if the PVC is not one into which CDI would import.
            rebind.read(session).await?.reserve(session, trail).await?;
        }
        let read = || rebind.binding(session);
        let mut bound = match session.wait_for(&title, BINDING_TIMEOUT, read).await {
            Err(WaitResult::Failed(_)) if rebind.has_other_volume(session).await? => {
                return Err(Halt::Changed(format!("the volume of {title}")));
            }
            result => result?,
        };
        // The records of the volume still name its former PVC.
        if !rebind.is_to_former_pvc()
            && let Ok(Some(pv)) = session.get(&rebind.pv_path()).await
            && let Err(err) = keep_volume(session, &pv).await
        {
            bound = with_sentence(&bound, &format!("That was not recorded: {err}"));
        }
        Ok(match &self.displaced {
            Some(pv) => with_sentence(&bound, &format!("Its previous PV {} is kept", name(pv))),
            None => bound,
        })
    }
}

impl Rebind {
    fn namespace_path(&self) -> String {
        format!("{NAMESPACES}/{}", self.to.pvc.namespace)
    }

    pub(super) fn pv_path(&self) -> String {
        volume_path(self.pv())
    }

    fn pvc_path(&self) -> String {
        path(Kind::Claim, &self.to.pvc)
    }

    async fn check(&self, session: &Session<'_>) -> Result<(), Halt> {
        let live = self.read(session).await?;
        let trail = &mut Trail::default();
        self.to.hold_syncs(session, trail).await?;
        live.prepare(session, trail).await?;
        live.reserve(session, trail).await?;
        let occupants = Vec::from_iter(self.holder.iter().chain(live.replaced));
        remove(session, &occupants, trail).await?;
        if live.namespace == NamespaceState::Exists && live.pvc.is_none() {
            live.create_pvc(session).await?;
        }
        Ok(())
    }

    /// Reads the PV, or returns its saved manifest.
    pub(super) async fn read_pv(&self, session: &Session<'_>) -> Result<Value, Halt> {
        match (session.get(&self.pv_path()).await?, &self.saved) {
            (None, Some(saved)) => Ok(saved.clone()),
            (Some(pv), None) if self.is_as_shown(&pv) => Ok(pv),
            // the journal has it, if it was kept
            (None, None) if self.lets_pv_go() => Err(Halt::Changed(format!("PV {}", self.pv()))),
            (None, None) => Err(Halt::Gone(self.pv().into())),
            _ => Err(Halt::Changed(format!("PV {}", self.pv()))),
        }
    }

    /// Reserves the PV for the name of the PVC, or for the PVC with the UID `waiting`.
    pub(super) async fn patch_reservation(
        &self,
        session: &Session<'_>,
        waiting: Option<&str>,
    ) -> Result<Value, Halt> {
        let pv = self.read_pv(session).await?;
        let key = &self.to.pvc;
        let metadata = json!({
            "uid": uid(&pv),
            "resourceVersion": pv["metadata"]["resourceVersion"],
            "annotations": {REBOUND: key.to_string(), DISPLACED: null},
        });
        let patch = json!({"metadata": metadata, "spec": manifest::reservation(key, waiting)});
        Ok(session.patch(&self.pv_path(), patch).await?)
    }

    /// Reads the objects, and refuses them if the rebind would do more than was shown.
    async fn read(&self, session: &Session<'_>) -> Result<Live<'_>, Halt> {
        let to = &self.to;
        let key = &self.to.pvc;
        let pv = self.read_pv(session).await?;
        // A PVC that is newer than the list of PVCs only seems to be gone.
        if self.awaits_release
            && let Some((former, former_uid)) = &self.volume.claim
            && let Some(pvc) = session.get(&path(Kind::Claim, former)).await?
            && former_uid == uid(&pvc)
        {
            return Err(Halt::Changed(format!("PVC {former}")));
        }
        let namespace = match session.get(&self.namespace_path()).await? {
            Some(found) if is_deleted(&found) => NamespaceState::Terminating,
            Some(_) => NamespaceState::Exists,
            None => NamespaceState::Missing,
        };
        let was_shown = match namespace {
            NamespaceState::Terminating => to.namespace.state == namespace,
            NamespaceState::Missing => to.namespace.state != NamespaceState::Exists,
            NamespaceState::Exists | NamespaceState::NotRead => true,
        };
        if !was_shown {
            return Err(Halt::Changed(format!("namespace {}", key.namespace)));
        }
        let pvc = match namespace {
            NamespaceState::Exists => session.get(&self.pvc_path()).await?,
            _ => None,
        };
        let mut replaced = None;
        let mut displaced = None;
        let is_in_the_way =
            |pvc: &&Value| decode_pvc(pvc).is_none_or(|pvc| !to.can_bind(&pvc, self.pv()));
        if let Some(pvc) = pvc.as_ref().filter(is_in_the_way) {
            let shown = to
                .replaced
                .as_ref()
                .filter(|replaced| replaced.pvc.meta.uid == uid(pvc));
            replaced = Some(shown.ok_or_else(|| Halt::Changed(format!("PVC {key}")))?);
            displaced = bound_pv(session, pvc)
                .await?
                .filter(|bound| name(bound) != self.pv());
        }
        for occupant in self.holder.iter().chain(replaced) {
            occupant.expected_pods(session).await?;
        }
        Ok(Live {
            rebind: self,
            pv,
            namespace,
            pvc,
            replaced,
            displaced,
        })
    }

    /// Its version is not compared, because keeping and releasing it are part of the rebind.
    fn is_as_shown(&self, pv: &Value) -> bool {
        decode_pv(pv).is_some_and(|pv| {
            (&pv.meta.uid, &pv.claim) == (&self.volume.meta.uid, &self.volume.claim)
                && pv.meta.deleting.is_some() == self.volume.meta.deleting.is_some()
                && (is_kept(&pv) || pv.phase == "Bound")
        })
    }

    /// Waits until no other PVC has the volume, and a Terminating namespace is gone.
    async fn wait_until_free(&self, session: &Session<'_>) -> Result<(), WaitResult> {
        if let Some(holder) = &self.holder {
            holder.wait_until_gone(session).await?;
            if self.saved.is_none() {
                self.wait_for_phase(session, &["Released"]).await?;
            }
        }
        if self.to.namespace.state == NamespaceState::Terminating {
            let title = format!("namespace {}", self.to.pvc.namespace);
            let read = || self.namespace_deletion(session);
            session.wait_for(&title, DELETION_TIMEOUT, read).await?;
        }
        Ok(())
    }

    async fn wait_for_phase(
        &self,
        session: &Session<'_>,
        wanted: &[&str],
    ) -> Result<(), WaitResult> {
        let read = || async {
            let pv = session.get(&self.pv_path()).await?;
            let is_reserved = pv
                .as_ref()
                .is_some_and(|pv| text_at(pv, "/spec/claimRef/uid").is_empty());
            Ok(match pv.as_ref().map(phase) {
                None => Progress::Failed("was deleted".into()),
                // that phase is from before the reservation
                Some("Bound") if is_reserved => Progress::Running("is still Bound".into()),
                Some(phase) if wanted.contains(&phase) => Progress::Done(format!("is {phase}")),
                Some(phase) => Progress::Running(format!("is still {phase}")),
            })
        };
        let title = format!("PV {}", self.pv());
        session
            .wait_for(&title, BINDING_TIMEOUT, read)
            .await
            .map(drop)
    }

    /// Describes the PV and the PVC as they are now.
    async fn state(&self, session: &Session<'_>) -> String {
        let describe = |read: Result<Option<Value>, RequestError>| match read {
            Ok(Some(found)) if is_deleted(&found) => "is Terminating".to_owned(),
            Ok(Some(found)) => format!("is {}", phase(&found)),
            Ok(None) => "does not exist".into(),
            Err(_) => "could not be read".into(),
        };
        let pv_path = self.pv_path();
        let pvc_path = self.pvc_path();
        let (pv, pvc) = tokio::join!(session.get(&pv_path), session.get(&pvc_path));
        format!("the PV {}, and the PVC {}", describe(pv), describe(pvc))
    }

    async fn namespace_deletion(&self, session: &Session<'_>) -> Result<Progress, RequestError> {
        Ok(match session.get(&self.namespace_path()).await? {
            Some(found) if is_deleted(&found) => Progress::Running("is still Terminating".into()),
            _ => Progress::Done("is gone".into()),
        })
    }

    /// Whether the PVC was made again and got a new volume, before the reservation took effect.
    async fn has_other_volume(&self, session: &Session<'_>) -> Result<bool, RequestError> {
        let pvc = session.get(&self.pvc_path()).await?;
        Ok(pvc.is_some_and(|pvc| !["", self.pv()].contains(&volume_name(&pvc))))
    }

    async fn binding(&self, session: &Session<'_>) -> Result<Progress, RequestError> {
        let Some(pvc) = session.get(&self.pvc_path()).await? else {
            return Ok(Progress::Failed("was deleted by someone else".into()));
        };
        let pv = self.pv();
        let volume = volume_name(&pvc);
        Ok(match phase(&pvc) {
            _ if !["", pv].contains(&volume) => {
                Progress::Failed(format!("has got PV {volume} instead"))
            }
            _ if is_deleted(&pvc) => Progress::Failed("is being deleted by someone else".into()),
            "Bound" if self.is_to_former_pvc() => {
                Progress::Done(format!("is Bound to PV {pv} again"))
            }
            "Bound" => Progress::Done(format!("is Bound to PV {pv}")),
            phase => Progress::Running(format!("is {phase}")),
        })
    }
}
