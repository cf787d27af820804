//! The reads and writes that procedures share.

use serde_json::{Value, json};

use super::step::{STEP_TIMEOUT, name_prefix};
use crate::{
    domain::{ApiKind, Key, Kind, Lookup, Meta, Object, ObjectRef, Time},
    gate::{
        DryRun, Refusal, Target,
        exec::{
            kube::session::{RequestError, Session},
            wait::Progress,
        },
        model::outcome::WaitResult,
    },
    inventory::Inventory,
    text::shell_word,
};

/// Returns the selected object, or the reason why it is not at hand.
pub(super) fn find(inventory: &Inventory, object: &ObjectRef) -> Result<Object, String> {
    let explain = || match inventory.exists(object) {
        Lookup::NotRead(reason) => format!("{} was not read ({reason})", object.short()),
        Lookup::Found(()) | Lookup::Absent => Refusal::Gone(object.clone()).to_string(),
    };
    inventory.object(object).ok_or_else(explain)
}

pub(super) fn path(kind: Kind, key: &Key) -> String {
    ApiKind::of(kind).object_path(&key.namespace, &key.name)
}

/// The path of a collection of the core group.
pub(super) fn core(namespace: &str, plural: &str) -> String {
    format!("/api/v1/namespaces/{namespace}/{plural}")
}

pub(super) fn is_deleted(object: &Value) -> bool {
    !object["metadata"]["deletionTimestamp"].is_null()
}

/// Whether a pod uses a PVC.
pub(super) fn uses(pod: &Value, pvc: &str) -> bool {
    let mut volumes = pod["spec"]["volumes"].as_array().into_iter().flatten();
    volumes.any(|volume| volume["persistentVolumeClaim"]["claimName"] == pvc)
}

/// The command that creates an object.
pub(super) fn create_command(tool: &str, object: &Value) -> String {
    format!("{tool} create -f - <<< {}", shell_word(&object.to_string()))
}

/// The command that keeps a PV.
pub(super) fn retain_command(tool: &str, pv: &str) -> String {
    let patch = r#"{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}"#;
    format!("{tool} patch pv {} -p '{patch}'", shell_word(pv))
}

/// Reads the PV that holds the data of a PVC.
pub(super) async fn bound_pv(
    session: &Session<'_>,
    pvc: &Value,
) -> Result<Option<Value>, RequestError> {
    let Some(name) = pvc["spec"]["volumeName"].as_str() else {
        return Ok(None);
    };
    let pv = session
        .get(&path(Kind::Volume, &Key::new("", name)))
        .await?;
    Ok(pv.filter(|pv| pv["spec"]["claimRef"]["uid"] == pvc["metadata"]["uid"]))
}

/// The reason of a condition that has this status. Snapshots and restores put their messages there.
pub(super) fn reason<'v>(object: &'v Value, kind: &str, status: &str) -> Option<&'v str> {
    let mut conditions = object["status"]["conditions"].as_array()?.iter();
    let found =
        conditions.find(|condition| condition["type"] == kind && condition["status"] == status)?;
    Some(found["reason"].as_str().unwrap_or("it gives no reason"))
}

/// Describes a progress, or the failure to read it, to follow an object's name.
pub(super) fn describe(progress: Result<Progress, RequestError>) -> String {
    progress.map_or_else(|err| format!("cannot be read: {err}"), Progress::into_state)
}

/// An object as it was shown. Only its UID is compared, because its controller keeps writing its status.
#[derive(Debug)]
pub(super) struct Shown {
    pub target: Target,
    pub path: String,
}

impl Shown {
    pub(super) fn of(kind: Kind, meta: &Meta) -> Self {
        Self {
            target: Target::new(kind.at(&meta.key), &*meta.uid, &*meta.resource_version),
            path: path(kind, &meta.key),
        }
    }

    /// Reads it, and refuses the change if it is gone or was replaced.
    pub(super) async fn check(&self, session: &Session<'_>) -> Result<Value, DryRun> {
        let problem = match session.get(&self.path).await? {
            Some(found) if self.target.check_identity(&found).is_ok() => return Ok(found),
            Some(_) => "was replaced by a new object with the same name",
            None => "does not exist",
        };
        Err(DryRun::Refused(format!("{} {problem}", self.target.title)))
    }

    /// Reads it. Returns `None` if it is gone or was replaced.
    pub(super) async fn read(&self, session: &Session<'_>) -> Result<Option<Value>, RequestError> {
        let found = session.get(&self.path).await?;
        Ok(found.filter(|found| self.target.check_identity(found).is_ok()))
    }
}

/// A snapshot or a restore to create. Its name is chosen here, so that it can be found after a lost
/// response.
#[derive(Debug)]
pub(super) struct NewObject {
    collection: String,
    path: String,
    /// Its kind and name.
    title: String,
    body: Value,
}

impl NewObject {
    /// Its name is that in `stem`, followed by the time.
    pub(super) fn new(api_version: &str, kind: &str, stem: &Key, now: Time, spec: &Value) -> Self {
        let namespace = stem.namespace.as_str();
        let name = format!(
            "{}{}",
            name_prefix(&stem.name),
            now.strftime("%Y%m%d-%H%M%S")
        );
        let plural = format!("{}s", kind.to_lowercase());
        let collection = format!("/apis/{api_version}/namespaces/{namespace}/{plural}");
        let metadata = json!({"namespace": namespace, "name": name});
        Self {
            path: format!("{collection}/{name}"),
            collection,
            title: format!("{kind} {name}"),
            body: json!({"apiVersion": api_version, "kind": kind, "metadata": metadata, "spec": spec}),
        }
    }

    pub(super) fn command(&self, tool: &str) -> String {
        create_command(tool, &self.body)
    }

    pub(super) async fn create(&self, session: &Session<'_>) -> Result<Value, RequestError> {
        session.create(&self.collection, self.body.clone()).await
    }

    /// Reads it. Returns `None` if it does not exist.
    pub(super) async fn read(&self, session: &Session<'_>) -> Result<Option<Value>, RequestError> {
        session.get(&self.path).await
    }

    /// Creates it, and waits until `progress` reports its end.
    pub(super) async fn create_and_follow(
        &self,
        session: &Session<'_>,
        progress: fn(&Value) -> Progress,
    ) -> Result<String, WaitResult> {
        let read = || async {
            let missing = || Progress::Failed("does not exist".into());
            Ok(self
                .read(session)
                .await?
                .as_ref()
                .map_or_else(missing, progress))
        };
        match self.create(session).await {
            Ok(_) => session.wait_for(&self.title, STEP_TIMEOUT, read).await,
            Err(RequestError::Lost(err)) => {
                let state = describe(read().await);
                Err(WaitResult::lost(err, &format!("{} {state}", self.title)))
            }
            Err(err) => Err(err.into()),
        }
    }
}
