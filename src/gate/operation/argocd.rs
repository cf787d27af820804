//! Operations on Argo CD Applications.

use serde_json::{Value, json};

use super::spec::{Drift, Spec};
use crate::{
    domain::{App, AppResource, AppVia, Object, Time},
    gate::{
        OperationPlan, Refusal, SyncOptions, Target, Tier,
        exec::kube::revert::Setting,
        model::{
            app_preview::Preview,
            outcome::{WaitResult, with_state},
            stakes::Stakes,
        },
        planner::{
            argocd::qualified_name,
            impact::{self, context::ImpactContext},
        },
    },
    sources::argocd::application,
    text::shell_word,
};

/// The annotation that approves a pending deletion. Its value is the time of the approval.
const APPROVED: &str = "argocd.argoproj.io/deletion-approved";
const MANUAL_CHANGES: &str = "the manifests overwrite fields that were edited by hand";

/// An operation on an Argo CD Application.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(test, derive(strum::EnumCount))]
pub enum AppOperation {
    /// Compares it with Git again.
    Refresh,
    /// A refresh without Argo CD's manifest cache.
    HardRefresh,
    /// Applies the manifests from Git.
    Sync(SyncOptions),
    /// Terminates its running operation.
    Terminate,
    /// Rolls back to the deployment with this history ID.
    Rollback(i64),
    /// Turns automated sync on or off.
    AutoSync(bool),
    /// Approves a deletion that Argo CD is waiting to have confirmed.
    ApproveDeletion,
}

/// A request that can go to Argo CD's API, or else to the Application's Kubernetes object.
pub(in crate::gate) enum AppRequest {
    /// A `normal` or a `hard` refresh.
    Refresh(&'static str),
    /// A merge patch of the Application.
    Patch(Value),
    Sync(SyncOptions),
    Rollback(i64),
    Terminate,
}

/// What is awaited after an accepted request.
pub(in crate::gate) enum AppCompletion {
    /// Nothing. It holds the value that self-heal may revert, if there is one.
    Accepted(Option<Setting>),
    OperationEnded,
    /// The deletion of the objects that waited for the approval.
    Deleted,
}

impl AppOperation {
    pub(super) const fn spec(self) -> Spec {
        match self {
            Self::Refresh => Spec {
                name: "app.refresh",
                title: "refresh {}",
                tier: Tier::Nudge,
                kinds: &["Application"],
                stakes: Stakes::deletes_nothing("nothing needs undoing"),
                drift: Drift::None,
            },
            Self::HardRefresh => Spec {
                name: "app.hard-refresh",
                title: "refresh {} without its manifest cache",
                tier: Tier::Nudge,
                kinds: &["Application"],
                stakes: Stakes::deletes_nothing("nothing needs undoing"),
                drift: Drift::None,
            },
            Self::Sync(options) => Spec {
                name: "app.sync",
                title: match options {
                    SyncOptions { dry_run: true, .. } => "dry-run a sync of {}",
                    SyncOptions { prune: true, .. } => "sync and prune {}",
                    _ => "sync {}",
                },
                tier: options.tier(),
                kinds: &["Application"],
                stakes: if options.dry_run {
                    Stakes::deletes_nothing("nothing needs undoing")
                } else {
                    Stakes::risks(MANUAL_CHANGES, "revert the change in Git, and sync again")
                },
                drift: Drift::None,
            },
            Self::Terminate => Spec {
                name: "app.terminate",
                title: "terminate the running sync of {}",
                tier: Tier::Disrupt,
                kinds: &["Application"],
                stakes: Stakes::in_impact("sync again"),
                drift: Drift::None,
            },
            Self::Rollback(_) => Spec {
                name: "app.rollback",
                title: "roll back {}",
                tier: Tier::Destroy,
                kinds: &["Application"],
                stakes: Stakes::risks(MANUAL_CHANGES, "sync again, which deploys what Git has"),
                drift: Drift::None,
            },
            Self::AutoSync(on) => Spec {
                name: "app.auto-sync",
                title: if on {
                    "switch auto-sync on for {}"
                } else {
                    "switch auto-sync off for {}"
                },
                tier: Tier::Disrupt,
                kinds: &["Application"],
                stakes: if on {
                    Stakes::risks(
                        MANUAL_CHANGES,
                        "switch auto-sync off; what it has synced stays",
                    )
                } else {
                    Stakes::deletes_nothing("switch auto-sync on")
                },
                drift: Drift::Field(
                    "automated.enabled",
                    &["spec", "syncPolicy", "automated", "enabled"],
                ),
            },
            Self::ApproveDeletion => Spec {
                name: "app.approve-deletion",
                title: "approve the pending deletion in {}",
                tier: Tier::Destroy,
                kinds: &["Application"],
                stakes: Stakes::in_impact("deploy the resources again from Git"),
                drift: Drift::None,
            },
        }
    }

    pub(super) fn label(self) -> String {
        match self {
            Self::Refresh => "refresh".into(),
            Self::HardRefresh => "hard refresh".into(),
            Self::Sync(options) if options.dry_run => "dry-run a sync".into(),
            Self::Sync(_) => "sync".into(),
            Self::Terminate => "terminate the operation".into(),
            Self::Rollback(id) => format!("roll back to {id}"),
            Self::AutoSync(true) => "switch auto-sync on".into(),
            Self::AutoSync(false) => "switch auto-sync off".into(),
            Self::ApproveDeletion => "approve the pending deletion".into(),
        }
    }

    /// Returns the operations that an application offers, including the approval of a pending deletion.
    pub(super) fn offered(app: &App) -> Vec<Self> {
        let mut offered = vec![Self::Refresh, Self::HardRefresh];
        if app.operation_filed {
            offered.push(Self::Terminate);
        } else if app.meta.deleting.is_none() {
            offered.push(Self::Sync(SyncOptions::default()));
            if let Some(last) = app.history.last() {
                offered.push(Self::Rollback(last.id));
            }
        }
        if app.meta.deleting.is_none() {
            offered.push(Self::AutoSync(app.auto_sync.is_none()));
        }
        let awaits_approval = app
            .operation
            .as_ref()
            .is_some_and(|operation| operation.message.contains("pruning confirmation"));
        if awaits_approval || app.meta.deleting.is_some() {
            offered.push(Self::ApproveDeletion);
        }
        offered
    }

    /// Returns the reason why Argo CD would refuse it in the application's current state, if
    /// any.
    pub(in crate::gate) fn refusal(self, object: &Object) -> Option<Refusal> {
        let Object::App(app) = object else {
            return None;
        };
        let reference = object.reference();
        Some(match self {
            Self::Terminate if !app.operation_filed => Refusal::Ended(reference),
            Self::Sync(_) | Self::Rollback(_) if app.operation_filed => Refusal::Busy(reference),
            Self::Rollback(_) if app.auto_sync.is_some() => Refusal::Automated(reference),
            Self::Rollback(id) if !app.history.iter().any(|entry| entry.id == id) => {
                Refusal::Wrong(reference, self.label())
            }
            Self::AutoSync(on) if on == app.auto_sync.is_some() => {
                Refusal::Wrong(reference, self.label())
            }
            _ => return None,
        })
    }

    /// Returns the equivalent `argocd` command.
    pub(in crate::gate) fn command(self, app: &App, resources: &[AppResource]) -> String {
        let name = qualified_name(app);
        let name = shell_word(&name);
        match self {
            Self::Refresh => format!("argocd app get {name} --refresh"),
            Self::HardRefresh => format!("argocd app get {name} --hard-refresh"),
            Self::Sync(options) => {
                let mut line = format!("argocd app sync {name}{}", options.flags());
                for resource in resources {
                    let namespace_prefix = if resource.namespace.is_empty() {
                        String::new()
                    } else {
                        format!("{}/", resource.namespace)
                    };
                    let resource = format!(
                        "{}:{}:{namespace_prefix}{}",
                        resource.group, resource.kind, resource.name
                    );
                    line.push_str(&format!(" --resource {}", shell_word(&resource)));
                }
                line
            }
            Self::Terminate => format!("argocd app terminate-op {name}"),
            Self::Rollback(id) => format!("argocd app rollback {name} {id}"),
            Self::AutoSync(on) => {
                format!(
                    "argocd app patch {name} --type merge --patch '{}'",
                    auto_sync_patch(on)
                )
            }
            Self::ApproveDeletion => format!("argocd app confirm-deletion {name}"),
        }
    }

    /// Adds its impact on an Application, which is the last of the plan's targets so far.
    pub(in crate::gate) fn add_impact(
        self,
        plan: &mut OperationPlan,
        cx: &ImpactContext<'_>,
        app: &App,
    ) {
        let shown = plan.apps.shown.last();
        let preview = &shown.map_or_else(Preview::default, |shown| shown.standing.preview.clone());
        match self {
            Self::Refresh | Self::HardRefresh => impact::argocd::of_refresh(plan, app),
            Self::Sync(options) => impact::argocd::sync::of(plan, cx, app, preview, options),
            Self::Terminate => impact::argocd::of_termination(plan, app),
            Self::Rollback(id) => impact::argocd::of_rollback(plan, cx, app, preview, id),
            Self::AutoSync(true) => impact::argocd::of_auto_sync_on(plan, cx, app, preview),
            Self::AutoSync(false) => impact::argocd::of_auto_sync_off(plan, app, preview),
            Self::ApproveDeletion => impact::argocd::of_approval(plan, cx, app),
        }
        impact::argocd::of_state(plan, app);
    }

    pub(in crate::gate) fn request(self) -> AppRequest {
        match self {
            Self::Refresh => AppRequest::Refresh("normal"),
            Self::HardRefresh => AppRequest::Refresh("hard"),
            Self::Sync(options) => AppRequest::Sync(options),
            Self::Terminate => AppRequest::Terminate,
            Self::Rollback(id) => AppRequest::Rollback(id),
            Self::AutoSync(on) => AppRequest::Patch(auto_sync_patch(on)),
            Self::ApproveDeletion => {
                // the controller requires whole seconds
                let now = Time::now().strftime("%Y-%m-%dT%H:%M:%SZ").to_string();
                AppRequest::Patch(json!({"metadata": {"annotations": {APPROVED: now}}}))
            }
        }
    }

    /// Fails if an accepted request had no effect: older servers silently drop `automated.enabled`.
    pub(in crate::gate) fn check_response(self, response: &Value) -> Result<(), WaitResult> {
        const DROPPED: &str = "this Argo CD does not support `automated.enabled`, so nothing changed. `argocd app set NAME --sync-policy none` works but discards the prune and self-heal settings";
        match self {
            Self::AutoSync(on) if application(response, AppVia::Api).auto_sync.is_some() != on => {
                Err(WaitResult::Failed(DROPPED.into()))
            }
            _ => Ok(()),
        }
    }

    pub(in crate::gate) const fn completion(self) -> AppCompletion {
        match self {
            Self::Refresh | Self::HardRefresh => AppCompletion::Accepted(None),
            Self::AutoSync(on) => AppCompletion::Accepted(Some(Setting::AutoSync(on))),
            Self::Sync(_) | Self::Terminate | Self::Rollback(_) => AppCompletion::OperationEnded,
            Self::ApproveDeletion => AppCompletion::Deleted,
        }
    }

    /// Describes its result if it takes effect at once. `state` describes the Application.
    pub(in crate::gate) fn describe_accepted(self, target: &Target, state: String) -> String {
        let name = target.object.short();
        match self {
            Self::Refresh | Self::HardRefresh => with_state("the refresh was requested", &state),
            Self::AutoSync(true) => format!("auto-sync of {name} is on"),
            Self::AutoSync(false) => format!("auto-sync of {name} is off"),
            Self::Sync(_) | Self::Terminate | Self::Rollback(_) | Self::ApproveDeletion => state,
        }
    }
}

/// The patch that turns auto-sync on or off. Its prune and self-heal settings are kept.
pub(super) fn auto_sync_patch(on: bool) -> Value {
    json!({"spec": {"syncPolicy": {"automated": {"enabled": on}}}})
}
