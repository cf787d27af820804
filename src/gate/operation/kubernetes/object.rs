//! Deletes an object of any kind, and removes its finalizers.

use futures::future::BoxFuture;
use serde_json::json;

use super::{CommandWords, KubeOperation};
use crate::{
    domain::{Kind, Meta, Object, fate::APP_FINALIZER},
    gate::{
        DryRun, OperationPlan, Refusal, Target, Tier,
        exec::{
            kube::{
                object::{ObjectSession, PlannedObject},
                request::{self, JSON_PATCH, KubeCall},
                status::finalizers,
                vm::VmGuest,
            },
            response::Response,
        },
        model::{
            outcome::{WaitResult, not_sent},
            stakes::{IRREVERSIBLE, RECREATE, Stakes},
        },
        operation::spec::{Drift, Spec},
        planner::impact::{self, context::ImpactContext},
    },
    inventory::Inventory,
};

/// An operation on an object of any kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(test, derive(strum::EnumCount))]
pub enum ObjectOperation {
    /// Deletes an object whose kind has no deletion of its own.
    Delete {
        /// Whether its dependents are orphaned instead of deleted.
        alone: bool,
    },
    /// Removes the finalizer at this index, or all of them, from an object that is being deleted.
    RemoveFinalizers(Option<usize>),
}

impl ObjectOperation {
    pub(in crate::gate::operation) const fn spec(self) -> Spec {
        match self {
            Self::Delete { .. } => Spec {
                name: "object.delete",
                title: "delete {}",
                tier: Tier::Destroy,
                kinds: &["any kind without a delete of its own"],
                stakes: Stakes::in_impact(RECREATE),
                drift: Drift::DELETED,
            },
            Self::RemoveFinalizers(index) => Spec {
                name: "object.remove-finalizers",
                title: match index {
                    Some(_) => "remove a finalizer of {}",
                    None => "remove the finalizers of {}",
                },
                tier: Tier::Destroy,
                kinds: &["any object that is being deleted"],
                stakes: Stakes::in_impact(IRREVERSIBLE),
                drift: match index {
                    // the other finalizers keep the object
                    Some(_) => Drift::None,
                    None => Drift::DELETED,
                },
            },
        }
    }

    /// The deletion is not listed: [`Operation::deleting`](crate::gate::operation::Operation::deleting)
    /// chooses it.
    pub(in crate::gate::operation) fn offered(meta: &Meta) -> Vec<Self> {
        let count = meta.finalizers.len();
        if meta.deleting.is_none() || count == 0 {
            return Vec::new();
        }
        let mut offered = Vec::new();
        if count > 1 {
            offered.extend((0..count).map(Some).map(Self::RemoveFinalizers));
        }
        offered.push(Self::RemoveFinalizers(None));
        offered
    }

    async fn request(self, object: ObjectSession<'_>) -> Result<KubeCall, DryRun> {
        let target = object.target();
        let path = object.planned.path().ok_or_else(|| {
            let kind = &target.object.kind;
            DryRun::Refused(format!("the API resource of {kind} is not known"))
        })?;
        let call = match self {
            Self::Delete { alone } => deletion(object, &path, alone).await?,
            Self::RemoveFinalizers(index) => remove_finalizers(target, index),
        };
        Ok(KubeCall { path, ..call })
    }
}

impl KubeOperation for ObjectOperation {
    fn label(&self) -> String {
        match *self {
            Self::Delete { .. } => "delete".into(),
            Self::RemoveFinalizers(Some(_)) => "remove one finalizer".into(),
            Self::RemoveFinalizers(None) => "remove its finalizers".into(),
        }
    }

    fn command(&self, words: &CommandWords<'_>) -> String {
        match self {
            Self::Delete { .. } => words.verb("delete"),
            Self::RemoveFinalizers(Some(nth)) => {
                let path = format!("/metadata/finalizers/{nth}");
                let patch = json!([{"op": "remove", "path": path}]);
                format!("{} --type=json -p '{patch}'", words.verb("patch"))
            }
            Self::RemoveFinalizers(None) => {
                let patch = json!({"metadata": {"finalizers": null}});
                format!("{} --type=merge -p '{patch}'", words.verb("patch"))
            }
        }
    }

    fn refusal(&self, _: &Inventory, object: &Object) -> Option<Refusal> {
        // its finalizers may have changed since the menu was opened
        let is_outdated = matches!(self, Self::RemoveFinalizers(Some(_)))
            && !Self::offered(object.meta()).contains(self);
        is_outdated.then(|| Refusal::Wrong(object.reference(), self.label()))
    }

    fn add_impact(&self, plan: &mut OperationPlan, cx: &ImpactContext<'_>, object: &Object) {
        match (*self, object) {
            (_, Object::Pod(pod)) => impact::pod::of_pod(plan, cx, pod),
            (_, Object::Workload(workload)) => impact::workload::of_disruption(plan, cx, workload),
            (Self::Delete { alone }, Object::App(app)) => {
                impact::argocd::of_deletion(plan, cx, app, alone)
            }
            _ => {}
        }
        if let Self::Delete { alone } = *self {
            impact::cascade::of_object(plan, cx, object, alone);
        }
    }

    fn check<'a>(&'a self, object: ObjectSession<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            let call = self.request(object).await?;
            if matches!(self, Self::Delete { .. }) && may_ignore_options(object.planned) {
                return Err(DryRun::None);
            }
            object.check(&call).await
        })
    }

    fn run<'a>(&'a self, object: ObjectSession<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            let call = self.request(object).await.map_err(not_sent)?;
            let guest = match self {
                // its VMI stays
                Self::Delete { alone: true }
                    if object.target().object.kind == Kind::Vm.as_str() =>
                {
                    None
                }
                Self::Delete { .. } => VmGuest::of(object.client(), object.target()).await,
                Self::RemoveFinalizers(_) => None,
            };
            object.send(&call).await?;
            let followed = object.follow();
            let state = match self {
                Self::Delete { .. } | Self::RemoveFinalizers(None) => followed.until_gone().await?,
                Self::RemoveFinalizers(Some(_)) => followed.read_back().await?,
            };
            Ok(match guest {
                Some(guest) => format!("{state}: {}", guest.outcome(object.client()).await),
                None => state,
            })
        })
    }
}

/// Whether the object's server may ignore the `dryRun` and the preconditions of a deletion.
fn may_ignore_options(planned: &PlannedObject) -> bool {
    planned
        .resource
        .as_ref()
        .is_some_and(|resource| resource.may_be_aggregated)
}

/// Returns the request of a deletion, after the checks that no precondition can make.
async fn deletion(
    object: ObjectSession<'_>,
    path: &str,
    is_alone: bool,
) -> Result<KubeCall, DryRun> {
    let planned = object.planned;
    let target = object.target();
    let is_static = planned
        .resource
        .as_ref()
        .is_some_and(|resource| resource.is_static);
    let mut call = if is_static {
        request::delete(target)
    } else {
        delete_by_uid(target)
    };
    if &*target.object.kind == Kind::App.as_str() {
        if !planned.runs_as_typed {
            check_application(object, path, is_alone).await?;
        }
    } else if is_alone {
        call.body["propagationPolicy"] = json!("Orphan");
    }
    if may_ignore_options(planned) {
        let found = object.session.exchange(&request::get(path.into())).await;
        let check = if is_static {
            Target::check_version
        } else {
            Target::check_identity
        };
        check(target, &found.into_result()?)?;
    }
    Ok(call)
}

/// Checks that an Application is in this cluster, and deletes no resources that the plan keeps.
async fn check_application(
    app: ObjectSession<'_>,
    path: &str,
    is_alone: bool,
) -> Result<(), DryRun> {
    let instance = &app.planned.argocd_instance;
    let found = match app.session.exchange(&request::get(path.into())).await {
        Response::Rejected(404, _) if !instance.is_empty() => {
            return Err(DryRun::Refused(format!(
                "it is not in this cluster: delete it with `argocd app delete` in {instance}"
            )));
        }
        response => response.into_result()?,
    };
    app.target().check_identity(&found)?;
    let cascades = finalizers(&found)
        .iter()
        .any(|name| name.starts_with(APP_FINALIZER));
    if cascades && is_alone {
        let message = "it has the resources finalizer, so its resources would be deleted too";
        return Err(DryRun::Refused(message.into()));
    }
    Ok(())
}

/// Deletes an object whose status keeps changing, so only the UID is a precondition.
fn delete_by_uid(target: &Target) -> KubeCall {
    let mut call = request::delete(target);
    call.body["preconditions"] = json!({"uid": target.uid});
    call
}

/// Removes the finalizer at an index, or all of them. An index is only valid for the version that was
/// shown. `replace` checks that version, because a failed `test` gives no reason.
fn remove_finalizers(target: &Target, index: Option<usize>) -> KubeCall {
    let Some(nth) = index else {
        return request::guarded(target, json!({"metadata": {"finalizers": null}}));
    };
    let patch = json!([
        {"op": "test", "path": "/metadata/uid", "value": target.uid},
        {"op": "replace", "path": "/metadata/resourceVersion", "value": target.version},
        {"op": "remove", "path": format!("/metadata/finalizers/{nth}")},
    ]);
    KubeCall::patch(
        request::path(&target.object, "").unwrap_or_default(),
        JSON_PATCH,
        patch,
    )
}
