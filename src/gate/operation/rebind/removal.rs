//! The requests that delete a PVC together with its pods.

use std::time::Duration;

use serde_json::Value;

use super::{
    destination::Occupant,
    trail::{Halt, Trail},
};
use crate::{
    domain::{
        Kind,
        json::{items, name, text_at},
    },
    gate::{
        exec::{
            kube::session::{RequestError, Session},
            wait::Progress,
        },
        model::outcome::WaitResult,
        operation::requests::{core, path, uses},
    },
    insight::volumes::{backup::restores::RESTORE_LABEL, guard::refusal::Refusal},
};

/// The longest wait for a deletion, which includes the grace periods of pods.
pub(super) const DELETION_TIMEOUT: Duration = Duration::from_secs(600);

pub(super) fn uid(object: &Value) -> &str {
    text_at(object, "/metadata/uid")
}

/// Deletes an object, unless it has ended by itself. A new one may have its name by then.
async fn delete(session: &Session<'_>, path: &str, uid: &str) -> Result<(), RequestError> {
    match session.delete(path, uid).await {
        Err(RequestError::Rejected {
            code: 404 | 409, ..
        }) => Ok(()),
        // a dry run has not really kept the volume
        Err(RequestError::Rejected { message, .. })
            if session.journal().is_none()
                && matches!(Refusal::find(&message), Some(Refusal::Pvc(_))) =>
        {
            Ok(())
        }
        result => result.map(drop),
    }
}

impl Occupant {
    fn pods_path(&self) -> String {
        core(self.pvc.meta.namespace(), "pods")
    }

    /// Returns the pods that keep the PVC from being deleted.
    async fn users(&self, session: &Session<'_>) -> Result<Vec<Value>, RequestError> {
        let mut pods = session.list(&self.pods_path()).await?;
        pods.retain(|pod| pod["spec"]["nodeName"].is_string() && uses(pod, self.pvc.meta.name()));
        Ok(pods)
    }

    /// Whether a pod was shown, has the controller of one that was, or was restored with the PVC.
    fn is_expected(&self, pod: &Value) -> bool {
        let owners = items(&pod["metadata"]["ownerReferences"]);
        let mut controllers = self.pods.iter().filter_map(|pod| pod.meta.controller());
        let restore = pod["metadata"]["labels"][RESTORE_LABEL].as_str();
        self.pods.iter().any(|shown| shown.meta.uid == uid(pod))
            || controllers.any(|shown| owners.iter().any(|owner| owner["uid"] == *shown.uid))
            || restore.is_some_and(|restore| self.pvc.meta.labels.is(RESTORE_LABEL, restore))
    }

    /// Returns the pods to delete, unless the dialog did not cover one of them.
    pub(super) async fn expected_pods(&self, session: &Session<'_>) -> Result<Vec<Value>, Halt> {
        let pods = self.users(session).await?;
        if pods.iter().all(|pod| self.is_expected(pod)) {
            Ok(pods)
        } else {
            Err(Halt::Changed(format!(
                "the set of pods that use PVC {}",
                self.pvc.meta.key
            )))
        }
    }

    pub(super) async fn wait_until_gone(&self, session: &Session<'_>) -> Result<(), WaitResult> {
        let meta = &self.pvc.meta;
        let read = || async {
            let pvc = session.get(&path(Kind::Claim, &meta.key)).await?;
            if pvc.is_none_or(|pvc| meta.uid != uid(&pvc)) {
                return Ok(Progress::Done("is gone".into()));
            }
            let pods = self.users(session).await?;
            let pods: Vec<&str> = pods.iter().map(name).collect();
            Ok(Progress::Running(match pods.as_slice() {
                [] => "is Terminating".into(),
                pods => format!("is Terminating, and used by {}", pods.join(", ")),
            }))
        };
        let title = format!("PVC {}", meta.key);
        session
            .wait_for(&title, DELETION_TIMEOUT, read)
            .await
            .map(drop)
    }
}

/// Deletes all PVCs before any pod, so that no new pod starts on one of them.
pub(super) async fn remove(
    session: &Session<'_>,
    occupants: &[&Occupant],
    trail: &mut Trail,
) -> Result<(), Halt> {
    for occupant in occupants {
        let meta = &occupant.pvc.meta;
        let state = format!("PVC {} was deleted", meta.key);
        let path = path(Kind::Claim, &meta.key);
        trail.step(state, delete(session, &path, &meta.uid)).await?;
    }
    for occupant in occupants {
        for pod in occupant.expected_pods(session).await? {
            let path = format!("{}/{}", occupant.pods_path(), name(&pod));
            let state = format!("pod {} was deleted", name(&pod));
            trail.step(state, delete(session, &path, uid(&pod))).await?;
        }
    }
    Ok(())
}
