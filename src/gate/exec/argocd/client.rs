//! Reads one application, and checks permissions and sync windows, through Argo CD's API.

use serde_json::Value;

use super::{
    operation::AppReader,
    request::{AppLocator, ArgoCall, Sender, permission},
    revisions::Revisions,
    verify::AppClient,
};
use crate::{
    domain::{AppVia, json::text},
    gate::{
        DryRun, ImpactLevel, ImpactLine, OperationPlan, Shown, Stop,
        exec::response::Response,
        operation::{AppOperation, Operation},
    },
};

pub(super) struct ApiApp<'a> {
    pub sender: &'a Sender,
    pub place: AppLocator,
    pub stop: &'a Stop,
}

impl AppReader for ApiApp<'_> {
    async fn read_app(&self) -> Response {
        self.sender.send(&self.place.read()).await
    }

    async fn remaining(&self, _: &Value) -> Vec<String> {
        let Response::Ok(tree) = self
            .sender
            .send(&self.place.subresource("/resource-tree"))
            .await
        else {
            return Vec::new();
        };
        let nodes = tree["nodes"].as_array().into_iter().flatten();
        // dependents are deleted with their owners
        nodes
            .filter(|node| node["parentRefs"].is_null())
            .map(|node| format!("{} {}", text(&node["kind"]), text(&node["name"])))
            .collect()
    }

    fn stop(&self) -> &Stop {
        self.stop
    }
}

impl AppClient for ApiApp<'_> {
    const VIA: AppVia = AppVia::Api;

    async fn refresh(&self, _: &Value) -> Response {
        self.sender.send(&self.place.refresh("normal")).await
    }

    async fn commit(&self, revision: &str) -> Option<Response> {
        // the version of a chart is no commit
        let id = Some(revision)
            .filter(|revision| revision.bytes().all(|byte| byte.is_ascii_hexdigit()))?;
        Some(
            self.sender
                .send(&self.place.subresource(&format!("/revisions/{id}/metadata")))
                .await,
        )
    }

    async fn manifests(&self, at: Option<&Revisions>) -> Option<Response> {
        let mut call = self.place.subresource("/manifests");
        match at {
            Some(revisions) => call.query.extend(revisions.query()),
            // the cached head of a branch is up to three minutes old
            None => call.query.push(("noCache", "true".into())),
        }
        Some(self.sender.send(&call).await)
    }

    async fn check_access(
        &self,
        plan: &OperationPlan,
        nth: usize,
    ) -> Result<Vec<ImpactLine>, DryRun> {
        let snapshot = &plan.apps.shown[nth];
        let mut facts = match plan.operation {
            // a typed command uses its own login
            Operation::App(operation) if !plan.runs_as_typed => {
                self.permissions(operation, snapshot).await?
            }
            _ => Vec::new(),
        };
        if plan.operation.starts_sync() {
            facts.extend(self.sync_windows().await?);
        }
        Ok(facts)
    }
}

impl ApiApp<'_> {
    async fn get(&self, path: String) -> Result<Value, DryRun> {
        self.sender.send(&ArgoCall::get(path)).await.into_result()
    }

    async fn is_denied(&self, action: &str, subject: &str) -> Result<bool, DryRun> {
        let path = format!("/account/can-i/applications/{action}/{subject}");
        Ok(self.get(path).await?["value"] == "no")
    }

    async fn permissions(
        &self,
        operation: AppOperation,
        snapshot: &Shown,
    ) -> Result<Vec<ImpactLine>, DryRun> {
        let user = self.get("/session/userinfo".into()).await?;
        if user["loggedIn"] != true {
            return Err(DryRun::Refused(
                "not logged in: the token is expired, revoked, or for another server; log in again"
                    .into(),
            ));
        }
        let name = text(&user["username"]);
        let action = permission(&operation.request());
        let subject = format!("{}/{}", self.place.project, snapshot.named);
        if self.is_denied(action, &subject).await? {
            return Err(DryRun::Refused(format!(
                "permission denied: {name} cannot {action} {subject}"
            )));
        }
        let text = format!("you are logged in to Argo CD as {name}, who may {action} {subject}");
        let plural = format!("allow you to {action}: you are logged in to Argo CD as {name}");
        let mut facts = vec![ImpactLine::detail(text).with_plural(plural)];
        if matches!(operation, AppOperation::Sync(_))
            && self.is_denied("override", &subject).await?
        {
            let text = "whether this server needs the override permission, which you lack, to pin a revision: if so, Git is checked again and the sync is sent unpinned";
            facts.push(ImpactLine::new(ImpactLevel::Unknown, text));
        }
        Ok(facts)
    }

    /// Refuses if a sync window blocks manual syncs.
    async fn sync_windows(&self) -> Result<Option<ImpactLine>, DryRun> {
        let windows = match self
            .sender
            .send(&self.place.subresource("/syncwindows"))
            .await
        {
            Response::Ok(windows) => windows,
            Response::Unknown(err) => return Err(DryRun::Unknown(err)),
            Response::Rejected(_, err) => {
                let text = format!("sync windows could not be read: {err}");
                return Ok(Some(ImpactLine::new(ImpactLevel::Unknown, text)));
            }
        };
        if windows["canSync"] == true {
            return Ok(None);
        }
        let describe = |window: &Value| {
            let [kind, schedule, duration] =
                ["kind", "schedule", "duration"].map(|name| text(&window[name]));
            format!("{kind} at {schedule} for {duration}")
        };
        let active = windows["activeWindows"].as_array().into_iter().flatten();
        let active: Vec<String> = active.map(describe).collect();
        Err(DryRun::Refused(format!(
            "blocked by a sync window: {}",
            active.join(", ")
        )))
    }
}
