//! Builds the request that deletes an object of any kind.

use serde_json::json;

use super::{
    request::{self, KubeCall},
    status::finalizers,
};
use crate::{
    domain::Kind,
    redbutton::{
        Action, DryRun, KubeWriter, Plan, Target, exec::response::Response,
        planner::impact::ownership::APP_FINALIZER,
    },
};

/// Whether the server of a deleted target may ignore `dryRun` and the preconditions.
pub(super) fn may_ignore_options(plan: &Plan, target: &Target) -> bool {
    let resource = plan.resource_of(target);
    matches!(plan.verb, Action::Delete { .. })
        && resource.is_some_and(|resource| resource.may_be_aggregated)
}

impl KubeWriter {
    /// Returns the request of [`Action::Delete`], after the checks that no precondition can make.
    pub(super) async fn deletion(&self, plan: &Plan, target: &Target) -> Result<KubeCall, DryRun> {
        let path = request::target_path(plan, target).ok_or_else(|| {
            DryRun::Refused(format!(
                "the API resource of {} is not known",
                target.object.kind
            ))
        })?;
        let is_static = plan
            .resource_of(target)
            .is_some_and(|resource| resource.is_static);
        let mut call = if is_static {
            request::delete(target)
        } else {
            request::delete_by_uid(target)
        };
        let is_alone = plan.verb == Action::Delete { alone: true };
        if &*target.object.kind == Kind::App.as_str() {
            if !plan.runs_as_typed {
                self.check_application(plan, target, &path, is_alone)
                    .await?;
            }
        } else if is_alone {
            call.body["propagationPolicy"] = json!("Orphan");
        }
        if may_ignore_options(plan, target) {
            let found = self.send(&request::get(path.clone()), false).await;
            let check = if is_static {
                Target::check_version
            } else {
                Target::check_identity
            };
            check(target, &found.into_result()?)?;
        }
        call.path = path;
        Ok(call)
    }

    /// Checks that an Application is in this cluster, and deletes no resources that the plan keeps.
    async fn check_application(
        &self,
        plan: &Plan,
        target: &Target,
        path: &str,
        is_alone: bool,
    ) -> Result<(), DryRun> {
        let found = match self.send(&request::get(path.into()), false).await {
            Response::Rejected(404, _) if !plan.apps.instance.is_empty() => {
                return Err(DryRun::Refused(format!(
                    "it is not in this cluster: delete it with `argocd app delete` in {}",
                    plan.apps.instance
                )));
            }
            response => response.into_result()?,
        };
        target.check_identity(&found)?;
        let cascades = finalizers(&found)
            .iter()
            .any(|name| name.starts_with(APP_FINALIZER));
        if cascades && is_alone {
            let message = "it has the resources finalizer, so its resources would be deleted too";
            return Err(DryRun::Refused(message.into()));
        }
        Ok(())
    }
}
