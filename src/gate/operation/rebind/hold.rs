//! The requests that keep Argo CD from undoing a rebind.
//!
//! A sync with Force and Replace waits for the old PVC to go, and does not look at its phase meanwhile.
//! If it fails, it overwrites `Terminating` with a retry. So it ends only once the old PVC is gone, and may
//! have to be terminated again.

use std::time::Duration;

use serde_json::{Value, json};

use super::{
    destination::Destination,
    removal::{DELETION_TIMEOUT, uid},
    syncs::{ManagingApp, Threat},
    trail::{Halt, Trail},
};
use crate::{
    domain::{AppVia, Key, Kind, fate::SYNC_OPTIONS, json::text},
    gate::{
        exec::{
            kube::session::{RequestError, Session},
            wait::Progress,
        },
        operation::{
            auto_sync::{app_path, pause_with_parents, read},
            requests::{is_deleted, path},
        },
    },
    insight::volumes::keeping::class::without_forcing,
    sources::argocd::application,
};

/// How long the pods stay down for a sync to end. An Argo CD that is down must not block a rescue.
const PATIENCE: Duration = Duration::from_secs(30);

fn uses_force(found: &Value) -> bool {
    let strategy = &found["operation"]["sync"]["syncStrategy"];
    strategy["hook"]["force"] == true || strategy["apply"]["force"] == true
}

impl ManagingApp {
    /// Pauses it, and the parents that would undo that. Returns the commands that resume them.
    async fn pause(
        &self,
        session: &Session<'_>,
        trail: &mut Trail,
    ) -> Result<Vec<String>, RequestError> {
        if !self.is_paused() {
            return Ok(Vec::new());
        }
        pause_with_parents(session, &self.app, &self.parents, trail).await
    }

    /// Asks for the end of its sync, and returns whether that is still running.
    async fn terminate(&self, session: &Session<'_>) -> Result<bool, RequestError> {
        let found = read(session, &self.app).await?;
        let is_harmless = found["operation"]["sync"]["dryRun"] == true
            || self.threat == Some(Threat::ManualSync) && !uses_force(&found);
        if !found["operation"].is_object() || is_harmless {
            return Ok(false);
        }
        if found["status"]["operationState"]["phase"] == "Running" {
            // on an idle Application, the phase would stay
            let version = &found["metadata"]["resourceVersion"];
            let patch = json!({
                "metadata": {"resourceVersion": version},
                "status": {"operationState": {"phase": "Terminating"}},
            });
            match session.patch(&app_path(&self.app), patch).await {
                // the wait for its end asks again
                Err(RequestError::Rejected { code: 409, .. }) => drop(session.take_conflict()),
                result => drop(result?),
            }
        }
        Ok(true)
    }

    async fn wait_until_idle(&self, session: &Session<'_>, timeout: Duration) -> Result<(), Halt> {
        let read = || async {
            Ok(if self.terminate(session).await? {
                Progress::Running("has not ended yet".into())
            } else {
                Progress::Done("has ended".into())
            })
        };
        let title = format!("the sync of Argo CD app {}", self.app.meta.name());
        session.wait_for(&title, timeout, read).await?;
        Ok(())
    }

    fn not_held(&self, err: RequestError) -> Halt {
        match err {
            RequestError::Rejected { .. } => Halt::NotHeld {
                app: self.app.meta.name().to_string(),
                source: err,
            },
            RequestError::Lost(_) | RequestError::Stopped => err.into(),
        }
    }

    /// What the user has to change before the next sync.
    fn correction(&self, pvc: &Key) -> Option<String> {
        let name = self.app.meta.name();
        let step = match self.threat.as_ref()? {
            Threat::ManualSync => return None,
            Threat::Prunes(object) => format!("put {} back into Git", object.short()),
            Threat::Recreates(object) | Threat::MayRecreate(object) => {
                let is_cleared = *object == Kind::Claim.at(pvc) && self.generator().is_none();
                let place = if is_cleared {
                    "Git"
                } else {
                    "Git and in the cluster"
                };
                format!(
                    "remove Force and Replace from the sync options of {} in {place}",
                    object.short()
                )
            }
        };
        Some(format!("Before Argo CD app {name} syncs again, {step}"))
    }
}

impl Destination {
    fn held_apps(&self) -> impl Iterator<Item = &ManagingApp> {
        self.syncs.apps.iter().filter(|managing| managing.is_held())
    }

    /// Pauses auto-sync, and asks the running syncs to end.
    pub(super) async fn hold_syncs(
        &self,
        session: &Session<'_>,
        trail: &mut Trail,
    ) -> Result<(), Halt> {
        for managing in self
            .syncs
            .apps
            .iter()
            .filter(|managing| managing.threat.is_none())
        {
            // a rebind that holds nothing needs no permission for Applications
            let Ok(found) = read(session, &managing.app).await else {
                continue;
            };
            let threat = self.syncs.threat(&application(&found, AppVia::Kubernetes));
            if threat.is_some_and(|threat| threat != Threat::ManualSync || uses_force(&found)) {
                let name = managing.app.meta.name();
                return Err(Halt::Changed(format!("the sync of Argo CD app {name}")));
            }
        }
        for managing in self.held_apps() {
            let requests = async {
                managing.pause(session, trail).await?;
                managing.terminate(session).await
            };
            requests.await.map_err(|err| managing.not_held(err))?;
        }
        Ok(())
    }

    /// Gives the syncs time to end, once the old PVC is gone.
    pub(super) async fn let_syncs_end(&self, session: &Session<'_>) {
        for managing in self.held_apps() {
            // `finish_hold` waits for the rest, and reports it
            managing.wait_until_idle(session, PATIENCE).await.ok();
        }
    }

    /// Makes sure that no sync is left once the PVC is bound. Returns the sentences about what the user
    /// has to do: the corrections, and then the way to resume.
    pub(super) async fn finish_hold(
        &self,
        session: &Session<'_>,
        trail: &mut Trail,
    ) -> Result<(Vec<String>, Vec<String>), Halt> {
        let mut resumptions = Vec::new();
        for managing in self.held_apps() {
            // a parent may have synced before it was paused
            let paused = managing.pause(session, trail).await;
            let commands = paused.map_err(|err| managing.not_held(err))?;
            managing.wait_until_idle(session, DELETION_TIMEOUT).await?;
            if !commands.is_empty() {
                resumptions.push(format!(
                    "Auto-sync of Argo CD app {} is off: resume it after that with {}",
                    managing.app.meta.name(),
                    commands.join(" and ")
                ));
            }
        }
        let apps = &self.syncs.apps;
        let corrections = Vec::from_iter(
            apps.iter()
                .filter_map(|managing| managing.correction(&self.pvc)),
        );
        // with auto-sync on, the difference would start a sync
        if !corrections.is_empty() && apps.iter().all(|managing| managing.generator().is_none()) {
            self.clear_options(session).await?;
        }
        Ok((corrections, resumptions))
    }

    /// Argo CD also reads Force and Replace from the live object. With them, the very sync that takes them
    /// away would delete the PVC.
    async fn clear_options(&self, session: &Session<'_>) -> Result<(), Halt> {
        let path = path(Kind::Claim, &self.pvc);
        let Some(pvc) = session.get(&path).await?.filter(|live| !is_deleted(live)) else {
            return Err(Halt::Changed(format!("PVC {}", self.pvc)));
        };
        let options = text(&pvc["metadata"]["annotations"][SYNC_OPTIONS]);
        if let Some(others) = without_forcing(options) {
            let others = (!others.is_empty()).then_some(others);
            let metadata = json!({"uid": uid(&pvc), "annotations": {SYNC_OPTIONS: others}});
            session.patch(&path, json!({"metadata": metadata})).await?;
        }
        Ok(())
    }
}
