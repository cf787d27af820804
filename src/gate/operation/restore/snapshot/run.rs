//! Creates the objects of a snapshot's restore, and follows them until the PVC has its volume.

use futures::future::BoxFuture;
use serde_json::Value;

use super::{SnapshotRestore, VERSION};
use crate::{
    domain::json::{name, text_at},
    gate::{
        DryRun, OperationPlan, Tier,
        exec::{
            kube::session::{RequestError, Session},
            wait::Progress,
        },
        model::outcome::{WaitResult, with_sentence},
        operation::{
            backup::pvc::snapshot_progress,
            rebind::{NAMESPACES, swap_in},
            requests::core,
            restore::{
                follow::{self, pvc_path, refuse},
                in_place::swap_command,
            },
            step::{Inputs, Procedure, STEP_TIMEOUT},
        },
        planner::caused,
    },
    insight::volumes::backup::copies::CONTENT,
};

impl SnapshotRestore {
    /// The objects in the order in which they are created.
    pub(super) fn objects(&self) -> impl Iterator<Item = &Value> {
        let import = self.import.iter().flatten();
        self.namespace.iter().chain(import).chain([&self.pvc])
    }

    fn collection(&self, object: &Value) -> String {
        let namespace = &self.key.namespace;
        match text_at(object, "/kind") {
            "Namespace" => NAMESPACES.into(),
            CONTENT => format!("/apis/{VERSION}/volumesnapshotcontents"),
            "VolumeSnapshot" => format!("/apis/{VERSION}/namespaces/{namespace}/volumesnapshots"),
            _ => core(namespace, "persistentvolumeclaims"),
        }
    }

    async fn check_preconditions(&self, session: &Session<'_>) -> Result<(), DryRun> {
        self.copy.check(session).await?;
        match session.get(&pvc_path(&self.key)).await? {
            Some(_) => refuse(format!("PVC {} exists by now", self.key)),
            None => Ok(()),
        }
    }

    /// Creates an object. After a lost response, says whether it exists.
    async fn create(&self, session: &Session<'_>, object: &Value) -> Result<Value, WaitResult> {
        let collection = self.collection(object);
        let err = match session.create(&collection, object.clone()).await {
            Err(RequestError::Lost(err)) => err,
            result => return Ok(result?),
        };
        let state = match session.get(&format!("{collection}/{}", name(object))).await {
            Ok(Some(_)) => "exists",
            Ok(None) => "does not exist",
            Err(_) => "cannot be read",
        };
        let state = format!("{} {} {state}", text_at(object, "/kind"), name(object));
        Err(WaitResult::lost(err, &state))
    }

    async fn wait_for_import(
        &self,
        session: &Session<'_>,
        snapshot: &Value,
    ) -> Result<(), WaitResult> {
        let path = format!("{}/{}", self.collection(snapshot), name(snapshot));
        let read = || async {
            let found = session.get(&path).await?;
            let deleted = || Progress::Failed("was deleted".into());
            Ok(found.as_ref().map_or_else(deleted, snapshot_progress))
        };
        let title = format!("VolumeSnapshot {}", name(snapshot));
        session.wait_for(&title, STEP_TIMEOUT, read).await.map(drop)
    }

    /// Kubernetes binds a PVC to any free PV that fits, whatever its data source is.
    async fn check_volume_is_new(&self, session: &Session<'_>) -> Result<(), WaitResult> {
        const CREATED: &str = "/metadata/creationTimestamp";
        let key = &self.key;
        let unread = |err| {
            WaitResult::Unknown(format!(
                "PVC {key} is Bound, but its PV was not checked: {err}"
            ))
        };
        let pvc = session.get(&pvc_path(key)).await.map_err(unread)?;
        let pvc = pvc.unwrap_or_default();
        let volume = text_at(&pvc, "/spec/volumeName");
        if volume.ends_with(text_at(&pvc, "/metadata/uid")) {
            return Ok(());
        }
        let path = format!("/api/v1/persistentvolumes/{volume}");
        match session.get(&path).await.map_err(unread)? {
            Some(pv) if text_at(&pv, CREATED) < text_at(&pvc, CREATED) => {
                Err(WaitResult::Failed(format!(
                    "PVC {key} was bound to the older PV {volume}, which does not hold the copy"
                )))
            }
            _ => Ok(()),
        }
    }

    async fn restore(
        &self,
        session: &Session<'_>,
        created: &mut Vec<String>,
    ) -> Result<(), WaitResult> {
        for object in self.objects() {
            let kind = text_at(object, "/kind");
            let object = self.create(session, object).await?;
            created.push(format!("{kind} {}", name(&object)));
            match kind {
                "VolumeSnapshot" => self.wait_for_import(session, &object).await?,
                "PersistentVolumeClaim" => follow::wait_until_bound(session, &object).await?,
                _ => {}
            }
        }
        self.check_volume_is_new(session).await
    }
}

impl Procedure for SnapshotRestore {
    fn caused(&self, inputs: &Inputs<'_>) -> Option<OperationPlan> {
        Some(caused::replacement(inputs, &[&self.swap.as_ref()?.pvc]))
    }

    fn tier(&self) -> Option<Tier> {
        self.swap.as_ref()?.replaces_pvc().then_some(Tier::Destroy)
    }

    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            self.check_preconditions(session).await?;
            if let Some(to) = &self.swap {
                to.dry_run(session).await?;
            }
            // Nothing can be tried in a namespace that does not exist yet.
            let can_be_tried = |object: &&Value| {
                self.namespace.is_none() || object["metadata"]["namespace"].is_null()
            };
            let objects: Vec<&Value> = self.objects().filter(can_be_tried).collect();
            for object in objects {
                session
                    .create(&self.collection(object), object.clone())
                    .await?;
            }
            Ok(())
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            let checked = self.check_preconditions(session).await;
            checked.map_err(|failure| WaitResult::not_sent(failure.describe()))?;
            let mut created = Vec::new();
            match self.restore(session, &mut created).await {
                Ok(()) => match &self.swap {
                    Some(to) => {
                        let bound = swap_in(session, &[(self.key.clone(), to.clone())]).await?;
                        Ok(format!("the copy was restored. {bound}"))
                    }
                    None => Ok(format!("PVC {} was restored and is Bound", self.key)),
                },
                Err(WaitResult::Failed(message)) if !created.is_empty() => {
                    let left = format!("Created and left: {}", created.join(", "));
                    Err(WaitResult::Failed(with_sentence(&message, &left)))
                }
                Err(other) => Err(match &self.swap {
                    Some(to) if !created.is_empty() => {
                        let command = swap_command(&self.key, &to.pvc);
                        other.followed_by(&format!("Once it is Bound, `{command}` swaps it in"))
                    }
                    _ => other,
                }),
            }
        })
    }
}
