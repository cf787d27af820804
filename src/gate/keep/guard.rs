//! The requests that apply the guard, remove it, and prove it with dry runs.

use std::{path::Path, time::Duration};

use serde_json::{Value, json};

use super::{VOLUMES, choice, metadata};
use crate::{
    domain::Key,
    gate::{
        KubeWriter,
        exec::{
            kube::{
                request::{JSON, KubeCall},
                session::{RequestError, Session},
            },
            wait::Progress,
        },
        model::outcome::WaitResult,
    },
    insight::volumes::guard::{
        BINDING, GROUP, NAMES, OF_PVCS, OF_RETAIN, POLICY, PROBE_GRACE_SECONDS, PROBE_PV, identify,
        manifests,
    },
    inventory::Exclusions,
};

/// The longest wait for the API server to load a policy, or to drop it. It usually takes a second.
const LOAD_TIMEOUT: Duration = Duration::from_secs(60);

fn collection(kind: &str) -> String {
    let plural = match kind {
        POLICY => "validatingadmissionpolicies",
        _ => "validatingadmissionpolicybindings",
    };
    format!("/apis/{GROUP}/v1/{plural}")
}

/// Creates the objects of the guard that are missing, and updates those that differ.
pub(in crate::gate) async fn apply(
    session: &Session<'_>,
    exclusions: &Exclusions,
) -> Result<(), RequestError> {
    for manifest in manifests(exclusions) {
        session
            .repeat_on_conflict(|| apply_one(session, &manifest))
            .await?;
    }
    Ok(())
}

async fn apply_one(session: &Session<'_>, manifest: &Value) -> Result<(), RequestError> {
    let (kind, name) = identify(manifest);
    let path = format!("{}/{name}", collection(kind));
    match session.get(&path).await? {
        None => drop(session.create(&collection(kind), manifest.clone()).await?),
        Some(live) if live["spec"] == manifest["spec"] => {}
        Some(mut live) => {
            live["spec"] = manifest["spec"].clone();
            session.replace(&path, live).await?;
        }
    }
    Ok(())
}

/// Deletes the objects of the guard. The policy that answers the probe goes last.
pub(in crate::gate) async fn delete(session: &Session<'_>) -> Result<(), RequestError> {
    for name in NAMES {
        for kind in [BINDING, POLICY] {
            let path = format!("{}/{name}", collection(kind));
            if let Some(live) = session.get(&path).await? {
                session.delete(&path, metadata(&live, "uid")).await?;
            }
        }
    }
    Ok(())
}

/// Deletes the guard, and waits until the server has dropped it. `file` stores the choice to keep volumes.
pub(in crate::gate) async fn remove(session: &Session<'_>, file: &Path) -> Result<(), WaitResult> {
    // first, so that no push counts on it
    choice::remember_guard(file, false);
    delete(session).await?;
    wait_until(session, None, false).await
}

/// Waits until the API server refuses the probes, or no longer does.
pub(in crate::gate) async fn wait_until(
    session: &Session<'_>,
    pvc: Option<&Key>,
    is_wanted: bool,
) -> Result<(), WaitResult> {
    let read = || async {
        let accepted = first_accepted(session, pvc).await?;
        let state = match &accepted {
            Some(request) => format!("does not refuse {request}"),
            None => "is in force".into(),
        };
        Ok(if accepted.is_none() == is_wanted {
            Progress::Done(state)
        } else {
            Progress::Running(state)
        })
    };
    let waited = session.wait_for("the guard", LOAD_TIMEOUT, read).await;
    waited.map(drop)
}

/// What dry runs show of the guard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Proof {
    /// It refused the probe, and the deletion of the PVC if there was one to try.
    Refused,
    /// The server would accept this request, which the guard should refuse.
    Accepted(String),
    /// A dry run failed for this other reason.
    NotTried(String),
}

/// Sends dry runs that the guard must refuse. `pvc` is any PVC that has a volume.
pub(crate) async fn prove(writer: &KubeWriter, pvc: Option<&Key>) -> Proof {
    match first_accepted(&Session::dry_run(writer), pvc).await {
        Ok(None) => Proof::Refused,
        Ok(Some(request)) => Proof::Accepted(request),
        Err(err) => Proof::NotTried(err.to_string()),
    }
}

/// Describes the first probe that the guard lets pass.
async fn first_accepted(
    session: &Session<'_>,
    pvc: Option<&Key>,
) -> Result<Option<String>, RequestError> {
    let mut probes = vec![(probe_pv(), OF_RETAIN, format!("creating PV {PROBE_PV}"))];
    probes.extend(pvc.map(|pvc| (probe_pvc(pvc), OF_PVCS, format!("deleting PVC {pvc}"))));
    for (call, policy, request) in probes {
        let denial = format!("'{policy}' denied request: ");
        match session.try_out(&call).await {
            Ok(_) => return Ok(Some(request)),
            Err(RequestError::Rejected { message, .. }) if message.contains(&denial) => {}
            Err(err) => return Err(err),
        }
    }
    Ok(None)
}

fn probe_pv() -> KubeCall {
    let spec = json!({
        "accessModes": ["ReadWriteOnce"],
        "capacity": {"storage": "1Mi"},
        "csi": {"driver": "redbutton.io", "volumeHandle": PROBE_PV},
    });
    KubeCall {
        method: "POST",
        path: VOLUMES.into(),
        content_type: JSON,
        body: json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": PROBE_PV}, "spec": spec}),
    }
}

fn probe_pvc(Key { namespace, name }: &Key) -> KubeCall {
    KubeCall {
        method: "DELETE",
        // It stays a dry run even if a proxy drops the body.
        path: format!("/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}?dryRun=All"),
        content_type: JSON,
        body: json!({"apiVersion": "v1", "kind": "DeleteOptions", "gracePeriodSeconds": PROBE_GRACE_SECONDS}),
    }
}
