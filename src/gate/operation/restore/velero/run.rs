//! Creates a Velero Restore, and follows it until its volumes are back and its pods are ready.
//!
//! It needs to create and get `restores`, to list `podvolumebackups` and `podvolumerestores`, and to
//! read the pods and PVCs that it restores.

use std::{collections::BTreeSet, time::Duration};

use futures::future::BoxFuture;
use serde_json::Value;

use super::{
    MAX_NAMES,
    modifiers::{MOUNTS, NO_SCHEDULER},
    new_namespace::{self, NewNamespace},
};
use crate::{
    domain::{
        Key, Text, bytes, counted, join_truncated,
        json::{name, text_at},
    },
    gate::{
        DryRun, OperationPlan, Tier,
        exec::{
            kube::session::{RequestError, Session},
            wait::Progress,
        },
        model::outcome::{WaitResult, with_sentence},
        operation::{
            rebind::{Destination, swap_in},
            requests::{core, is_deleted, uses},
            restore::{
                follow::{
                    ShownCopy, awaits_first_pod, pod_state, pvc_path, pvc_progress, refuse,
                    wait_until_bound,
                },
                in_place::swap_command,
            },
            step::{Inputs, Procedure, STEP_TIMEOUT},
        },
        planner::caused,
    },
    insight::volumes::backup::restores::{RESTORE_LABEL, TransferState},
};

/// The longest wait for the restored pods, once the Restore is Completed.
const READY_TIMEOUT: Duration = Duration::from_secs(600);
/// The same for idle pods, which only have an image to pull.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(super) struct VeleroRestore {
    pub copy: ShownCopy,
    pub restore: Value,
    /// The namespace that gets the objects.
    pub into: Text,
    /// That namespace, unless it is the original one.
    pub new_namespace: Option<NewNamespace>,
    /// The PVCs that must exist afterwards.
    pub pvcs: BTreeSet<Text>,
    /// The PVCs whose copies have a record.
    pub recorded: BTreeSet<Text>,
    /// The restored PVCs whose volumes are then moved, each with its destination.
    pub swaps: Vec<(Key, Destination)>,
    /// For each volume of a file system backup, its pod and its PVC.
    pub file_copies: Vec<(Text, Option<Text>)>,
}

impl VeleroRestore {
    /// The path of a collection in Velero's namespace.
    fn path(&self, version: &str, plural: &str) -> String {
        let namespace = text_at(&self.restore, "/metadata/namespace");
        format!("/apis/velero.io/{version}/namespaces/{namespace}/{plural}")
    }

    fn restores(&self) -> String {
        self.path("v1", "restores")
    }

    /// The pods through which the files of PVCs are written.
    fn pods_with_pvcs(&self) -> Vec<&Text> {
        let of_pvcs = self.file_copies.iter().filter(|(_, pvc)| pvc.is_some());
        of_pvcs.map(|(pod, _)| pod).collect()
    }

    /// Refuses the restore if something has appeared that it could write into.
    async fn check_preconditions(&self, session: &Session<'_>) -> Result<(), DryRun> {
        self.copy.check(session).await?;
        let into = &self.into;
        match session.get(&format!("/api/v1/namespaces/{into}")).await? {
            None => return Ok(()),
            Some(_) if self.new_namespace.is_some() => {
                return refuse(format!("namespace {into} exists by now"));
            }
            Some(found) if is_deleted(&found) => {
                return refuse(format!("namespace {into} is being deleted"));
            }
            Some(_) => {}
        }
        let pods = session.list(&core(into, "pods")).await?;
        for (pod, pvc) in &self.file_copies {
            let Some(pvc) = pvc else { continue };
            if session
                .get(&pvc_path(&Key::new(into, pvc)))
                .await?
                .is_some()
            {
                return refuse(format!(
                    "PVC {into}/{pvc} exists by now, and Velero could write over its files"
                ));
            }
            if let Some(user) = pods
                .iter()
                .find(|other| name(other) == &**pod || uses(other, pvc))
            {
                return refuse(format!(
                    "pod {into}/{} exists by now, and would start on an empty PVC {pvc}",
                    name(user)
                ));
            }
        }
        Ok(())
    }

    /// Lists the PodVolumeRestores and DataDownloads of a Restore. Older versions of Velero lack the
    /// second kind, and a user may lack the permission.
    async fn transfers(&self, session: &Session<'_>, restore: &str) -> Vec<Value> {
        let mut all = Vec::new();
        for (version, plural) in [("v1", "podvolumerestores"), ("v2alpha1", "datadownloads")] {
            let listed = created_by(session, &self.path(version, plural), restore).await;
            all.extend(listed.unwrap_or_default());
        }
        all
    }

    async fn progress(
        &self,
        session: &Session<'_>,
        restore: &str,
    ) -> Result<Progress, RequestError> {
        let Some(found) = session
            .get(&format!("{}/{restore}", self.restores()))
            .await?
        else {
            return Ok(Progress::Failed("was deleted".into()));
        };
        let phase = text_at(&found, "/status/phase");
        match phase {
            "Completed" => return Ok(Progress::Done("is Completed".into())),
            "" | "New" => return Ok(Progress::Running(self.queued(session).await)),
            _ => {}
        }
        let transfers = self.transfers(session, restore).await;
        let first = |state| {
            transfers
                .iter()
                .find(|transfer| state_of(transfer) == state)
        };
        let failure = first(TransferState::Failed).map(|transfer| {
            format!(
                "{} was not restored: {}",
                volume_of(transfer),
                text_at(transfer, "/status/message")
            )
        });
        if matches!(phase, "Failed" | "PartiallyFailed" | "FailedValidation") {
            let namespace = text_at(&found, "/metadata/namespace");
            let errors = found["status"]["validationErrors"]
                .as_array()
                .into_iter()
                .flatten();
            let mut own = errors.chain([&found["status"]["failureReason"]]);
            let reason = own.find_map(Value::as_str).map(str::to_owned).or(failure);
            let reason = reason.unwrap_or_else(|| {
                format!("`velero restore describe {restore} -n {namespace}` has the errors")
            });
            return Ok(Progress::Failed(format!("is {phase}: {reason}")));
        }
        let detail = match (
            failure,
            first(TransferState::Copying),
            first(TransferState::Waiting),
        ) {
            (Some(failure), ..) => failure,
            (_, Some(transfer), _) => copied(transfer),
            (_, _, Some(transfer)) => awaited(session, transfer).await?,
            _ => return Ok(Progress::Running(format!("is {phase}"))),
        };
        Ok(Progress::Running(format!("is {phase}: {detail}")))
    }

    async fn queued(&self, session: &Session<'_>) -> String {
        let all = session.list(&self.restores()).await.unwrap_or_default();
        match all
            .iter()
            .find(|other| other["status"]["phase"] == "InProgress")
        {
            Some(ahead) => format!(
                "waits behind Restore {}: Velero runs one at a time",
                name(ahead)
            ),
            None => "waits for Velero to start it".into(),
        }
    }

    /// Checks that a Completed Restore did what it was for: Velero only warns about what it skips.
    async fn check_volumes(
        &self,
        session: &Session<'_>,
        restore: &str,
    ) -> Result<usize, WaitResult> {
        let unread = |err| WaitResult::Unknown(format!("its volumes were not checked: {err}"));
        let pvcs = session
            .list(&core(&self.into, "persistentvolumeclaims"))
            .await
            .map_err(unread)?;
        if let Some(missing) = self
            .pvcs
            .iter()
            .find(|wanted| pvcs.iter().all(|present| name(present) != &***wanted))
        {
            return Err(WaitResult::Failed(format!(
                "PVC {missing} was not restored"
            )));
        }
        let expected = self.pods_with_pvcs();
        if !expected.is_empty() {
            let path = self.path("v1", "podvolumerestores");
            let written = created_by(session, &path, restore).await.map_err(unread)?;
            let is_skipped = |pod: &&Text| {
                written
                    .iter()
                    .all(|transfer| text_at(transfer, "/spec/pod/name") != &***pod)
            };
            if let Some(pod) = expected.into_iter().find(is_skipped) {
                return Err(WaitResult::Failed(format!(
                    "Velero did not create pod {pod}, so its files were not restored"
                )));
            }
        }
        let is_new = |pvc: &&Value| pvc["metadata"]["labels"][RESTORE_LABEL] == restore;
        let has_data = |pvc: &Value| {
            self.recorded.contains(name(pvc))
                || pvc["spec"]["dataSource"]["kind"] == "VolumeSnapshot"
        };
        // in a new namespace, no pod asks for the other PVCs
        let is_wanted = |pvc: &&Value| {
            self.new_namespace.is_none()
                || self.pvcs.contains(name(pvc))
                || self.swaps.is_empty() && has_data(pvc)
        };
        let restored: Vec<&Value> = pvcs.iter().filter(is_new).filter(is_wanted).collect();
        if restored.is_empty() {
            return Err(WaitResult::Failed("it created no PVC".into()));
        }
        for pvc in &restored {
            if !has_data(pvc) && !self.swaps.is_empty() {
                return Err(WaitResult::Failed(format!(
                    "nothing shows that PVC {} was restored with its data",
                    name(pvc)
                )));
            }
            wait_until_bound(session, pvc).await?;
        }
        Ok(restored.len())
    }

    async fn pods_progress(
        &self,
        session: &Session<'_>,
        restore: &str,
    ) -> Result<Progress, RequestError> {
        let pods = created_by(session, &core(&self.into, "pods"), restore).await?;
        let is_running =
            |pod: &&Value| !matches!(text_at(pod, "/status/phase"), "Succeeded" | "Failed");
        let pods: Vec<&Value> = pods
            .iter()
            .filter(is_running)
            .filter(|pod| !is_deleted(pod))
            .collect();
        let is_ready = |pod: &Value| {
            let mut conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
            conditions
                .any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
        };
        Ok(match pods.iter().find(|pod| !is_ready(pod)) {
            Some(pod) => {
                let state = pod_state(session, pod).await;
                Progress::Running(format!("pod {} is not Ready. It {state}", name(pod)))
            }
            None => Progress::Done(format!("{} Ready", counted(pods.len(), "pod"))),
        })
    }

    async fn restore(&self, session: &Session<'_>) -> Result<String, WaitResult> {
        let checked = self.check_preconditions(session).await;
        checked.map_err(|failure| WaitResult::not_sent(failure.describe()))?;
        let Some(new) = &self.new_namespace else {
            let (restore, done) = self.restore_volumes(session).await?;
            let read = || self.pods_progress(session, &restore);
            return session
                .wait_for(&format!("{done};"), READY_TIMEOUT, read)
                .await;
        };
        let namespace = new.create(session).await?;
        if self.swaps.is_empty() {
            let (restore, done) = self.restore_volumes(session).await?;
            return Ok(match self.describe_idle_pods(session, &restore).await {
                Some(pods) => with_sentence(&done, &pods),
                None => done,
            });
        }
        let left = format!("Namespace {} is left", self.into);
        let (restore, _) = self
            .restore_volumes(session)
            .await
            .map_err(|result| self.not_swapped(result).followed_by(&left))?;
        let bound = swap_in(session, &self.swaps)
            .await
            .map_err(|result| result.followed_by(&left))?;
        let done = format!("Restore {restore} is Completed. {bound}");
        Ok(match new_namespace::remove(session, &namespace).await {
            Ok(()) => done,
            Err(err) => with_sentence(&done, &format!("{left}: {err}")),
        })
    }

    /// Says where the files are. The copies are whole even if an image cannot sleep.
    async fn describe_idle_pods(&self, session: &Session<'_>, restore: &str) -> Option<String> {
        let pods: BTreeSet<&Text> = self.pods_with_pvcs().into_iter().collect();
        if pods.is_empty() {
            return None;
        }
        let read = || self.pods_progress(session, restore);
        Some(
            match session.wait_for("its idle", IDLE_TIMEOUT, read).await {
                Ok(_) => format!(
                    "The files are in {MOUNTS} of the idle pod {}",
                    join_truncated(&Vec::from_iter(pods), MAX_NAMES)
                ),
                Err(
                    WaitResult::Reached(state)
                    | WaitResult::Blocked(state)
                    | WaitResult::Stopped(state)
                    | WaitResult::Unknown(state)
                    | WaitResult::Failed(state),
                ) => format!("Mount the PVCs in a pod of your own: {state}"),
            },
        )
    }

    /// Deletes the restored pods that have no files of a PVC. They have never started.
    async fn delete_unneeded_pods(
        &self,
        session: &Session<'_>,
        restore: &str,
    ) -> Result<(), RequestError> {
        let collection = core(&self.into, "pods");
        for pod in created_by(session, &collection, restore).await? {
            if pod["spec"]["schedulerName"] == NO_SCHEDULER {
                let path = format!("{collection}/{}", name(&pod));
                let uid = text_at(&pod, "/metadata/uid");
                session.delete(&path, uid).await?;
            }
        }
        Ok(())
    }

    fn not_swapped(&self, result: WaitResult) -> WaitResult {
        let commands = self
            .swaps
            .iter()
            .map(|(copy, to)| swap_command(copy, &to.pvc));
        let commands = commands.collect::<Vec<_>>().join(" && ");
        match result.followed_by("No PVC was replaced") {
            failed @ WaitResult::Failed(_) => failed,
            open => open.followed_by(&format!("If the Restore completes, run `{commands}`")),
        }
    }

    /// Creates the Restore and waits for its volumes. Returns its name, and what it did.
    async fn restore_volumes(&self, session: &Session<'_>) -> Result<(String, String), WaitResult> {
        let created = match session.create(&self.restores(), self.restore.clone()).await {
            Err(RequestError::Lost(err)) => {
                let state = "a Restore may be running: look before you start another";
                return Err(WaitResult::lost(err, state));
            }
            result => result?,
        };
        let restore = name(&created);
        let namespace = text_at(&created, "/metadata/namespace");
        let title = format!("Restore {restore}");
        let read = || self.progress(session, restore);
        let ended = session.wait_for(&title, STEP_TIMEOUT, read).await;
        let ended = ended.map_err(|result| {
            let advice = format!("See `redbutton diagnose restore/{namespace}/{restore}`");
            reworded(result, |message| with_sentence(message, &advice))
        })?;
        if self.new_namespace.is_some() && self.swaps.is_empty() {
            let deleted = self.delete_unneeded_pods(session, restore).await;
            deleted.map_err(|err| {
                WaitResult::Unknown(format!("{ended}, but its Pending pods are left: {err}"))
            })?;
        }
        let checked = self.check_volumes(session, restore).await;
        let count = checked
            .map_err(|error| reworded(error, |message| format!("{ended}, but {message}")))?;
        let done = format!(
            "{ended}: {} restored in {}",
            counted(count, "PVC"),
            self.into
        );
        Ok((restore.into(), done))
    }
}

impl Procedure for VeleroRestore {
    fn caused(&self, inputs: &Inputs<'_>) -> Option<OperationPlan> {
        let pvcs: Vec<&Key> = self.swaps.iter().map(|(_, to)| &to.pvc).collect();
        Some(caused::replacement(inputs, &pvcs))
    }

    fn tier(&self) -> Option<Tier> {
        let mut swaps = self.swaps.iter();
        swaps
            .any(|(_, to)| to.replaces_pvc())
            .then_some(Tier::Destroy)
    }

    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            self.check_preconditions(session).await?;
            let created = session
                .create(&self.restores(), self.restore.clone())
                .await?;
            if let Some(new) = &self.new_namespace {
                if created["spec"]["resourceModifier"].is_null() {
                    return refuse(
                        "this Velero has no resource modifiers, so Argo CD could prune the copy: it takes Velero 1.13",
                    );
                }
                new.create(session).await?;
            }
            for (_, to) in &self.swaps {
                to.dry_run(session).await?;
            }
            Ok(())
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(self.restore(session))
    }
}

fn reworded(result: WaitResult, reword: impl Fn(&str) -> String) -> WaitResult {
    match result {
        WaitResult::Failed(message) => WaitResult::Failed(reword(&message)),
        WaitResult::Unknown(message) => WaitResult::Unknown(reword(&message)),
        WaitResult::Blocked(message) => WaitResult::Blocked(reword(&message)),
        other => other,
    }
}

/// Lists the objects of a collection that a Restore has created.
async fn created_by(
    session: &Session<'_>,
    collection: &str,
    restore: &str,
) -> Result<Vec<Value>, RequestError> {
    let label = RESTORE_LABEL.replace('/', "%2F");
    session
        .list(&format!("{collection}?labelSelector={label}%3D{restore}"))
        .await
}

fn state_of(transfer: &Value) -> TransferState {
    TransferState::of_phase(text_at(transfer, "/status/phase"))
}

fn volume_of(transfer: &Value) -> String {
    match text_at(transfer, "/spec/pod/name") {
        "" => format!("PVC {}", text_at(transfer, "/spec/targetVolume/pvc")),
        pod => format!("volume {} of pod {pod}", text_at(transfer, "/spec/volume")),
    }
}

fn copied(transfer: &Value) -> String {
    let amount = |field: &str| transfer["status"]["progress"][field].as_u64();
    let volume = volume_of(transfer);
    match amount("totalBytes") {
        Some(total) => {
            let done = bytes(amount("bytesDone").unwrap_or(0));
            format!("{done} of {} written to {volume}", bytes(total))
        }
        None => format!("writing {volume}"),
    }
}

/// Describes what a transfer that has not started waits for.
async fn awaited(session: &Session<'_>, transfer: &Value) -> Result<String, RequestError> {
    let namespace = text_at(transfer, "/spec/pod/namespace");
    let pod = text_at(transfer, "/spec/pod/name");
    let by_agent = format!("{} waits for Velero's node agent", volume_of(transfer));
    if pod.is_empty() {
        let [namespace, name] = ["namespace", "pvc"]
            .map(|field| text_at(&transfer["spec"]["targetVolume"], &format!("/{field}")));
        let key = Key::new(namespace, name);
        let pvc = session.get(&pvc_path(&key)).await?.unwrap_or_default();
        if awaits_first_pod(session, &pvc).await {
            return Ok(format!(
                "PVC {key} gets its data only when a pod first uses it (WaitForFirstConsumer)"
            ));
        }
        return Ok(match pvc_progress(session, &key).await? {
            Progress::Running(_) | Progress::Done(_) => by_agent,
            held_up => format!("PVC {key} {}", held_up.into_state()),
        });
    }
    let found = session
        .get(&format!("{}/{pod}", core(namespace, "pods")))
        .await?;
    let Some(found) =
        found.filter(|live| live["metadata"]["uid"] == transfer["spec"]["pod"]["uid"])
    else {
        return Ok(format!(
            "pod {pod}, through which its files are written, was deleted"
        ));
    };
    if found
        .pointer("/status/initContainerStatuses/0/state/running")
        .is_some()
    {
        return Ok(by_agent);
    }
    let state = pod_state(session, &found).await;
    Ok(format!("it waits for pod {pod}, which {state}"))
}
