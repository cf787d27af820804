//! Reads and refreshes one Application through its Kubernetes object.

use std::time::Duration;

use serde_json::{Value, json};

use super::{
    app_deletion::remaining_resources,
    app_patch::REFRESH,
    request::{KubeCall, MERGE_PATCH, path},
};
use crate::{
    domain::{AppVia, ObjectRef},
    gate::{
        DryRun, ImpactLine, KubeWriter, OperationPlan, Stop,
        exec::{
            argocd::{operation::AppReader, revisions::Revisions, verify::AppClient},
            response::Response,
            wait::{Progress, Wait},
        },
    },
};

/// Time between two reads while a refresh is pending.
const POLL: Duration = Duration::from_millis(200);

pub(super) struct KubeApp<'a> {
    pub writer: &'a KubeWriter,
    pub object: &'a ObjectRef,
}

impl AppReader for KubeApp<'_> {
    async fn read_app(&self) -> Response {
        self.writer.read(self.object).await
    }

    async fn remaining(&self, app: &Value) -> Vec<String> {
        remaining_resources(self.writer, app).await
    }

    fn stop(&self) -> &Stop {
        &self.writer.stop
    }
}

impl AppClient for KubeApp<'_> {
    const VIA: AppVia = AppVia::Kubernetes;

    /// Sets the refresh annotation, which the controller removes when it has compared.
    async fn refresh(&self, app: &Value) -> Response {
        let is_pending = |app: &Value| app["metadata"]["annotations"][REFRESH].is_string();
        let response = if is_pending(app) {
            Response::Ok(app.clone())
        } else {
            let uid = &app["metadata"]["uid"];
            let patch = json!({"metadata": {"uid": uid, "annotations": {REFRESH: "normal"}}});
            let path = path(self.object, "").unwrap_or_default();
            let call = KubeCall::patch(path, MERGE_PATCH, patch);
            self.writer.send(&call, false).await
        };
        if !matches!(&response, Response::Ok(app) if is_pending(app)) {
            return response;
        }
        let read = || async {
            match self.read_app().await {
                Response::Ok(app) if is_pending(&app) => {
                    Progress::Running("Argo CD did not refresh it".into())
                }
                response => Progress::Done(response),
            }
        };
        let timeout = self.writer.timeout;
        let refreshed = Wait::at_most(timeout).every(POLL).until(read).await;
        refreshed.unwrap_or_else(|unfinished| {
            Response::Unknown(format!(
                "{} within {} s",
                unfinished.state,
                timeout.as_secs()
            ))
        })
    }

    async fn commit(&self, _: &str) -> Option<Response> {
        None
    }

    async fn manifests(&self, _: Option<&Revisions>) -> Option<Response> {
        None
    }

    /// The server-side dry run of the patch checks the permission.
    async fn check_access(&self, _: &OperationPlan, _: usize) -> Result<Vec<ImpactLine>, DryRun> {
        Ok(Vec::new())
    }
}
