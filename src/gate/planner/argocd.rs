//! Names Argo CD applications and their resources, and records their state in a plan.

use crate::{
    domain::{App, AppResource, Object, join_truncated},
    gate::{OperationPlan, Refusal, Shown, Standing, model::app_preview::Preview},
};

/// Returns an application's name for the command line, qualified with its namespace if that is not
/// the controller's.
pub(in crate::gate) fn qualified_name(app: &App) -> String {
    let namespace = app.namespace_there();
    let name = &app.meta.key.name;
    if app.home.is_empty() || *app.home == *namespace {
        name.to_string()
    } else {
        format!("{namespace}/{name}")
    }
}

/// Adds a snapshot of an application to a plan.
pub(super) fn add_app(
    plan: &mut OperationPlan,
    object: &Object,
    preview: Preview,
) -> Result<(), Refusal> {
    let Object::App(app) = object else {
        return Ok(());
    };
    if !plan.apps.shown.is_empty() && plan.apps.instance != app.instance {
        return Err(Refusal::Instances);
    }
    plan.apps.instance.clone_from(&app.instance);
    let mut state = Standing::of(app);
    state.preview = preview;
    plan.apps.shown.push(Shown {
        named: qualified_name(app),
        project: app.project.clone(),
        standing: state,
    });
    Ok(())
}

/// The maximum number of resources that one line lists.
const MAX_LISTED: usize = 12;

/// Lists resources by kind and name, truncated if there are many.
pub(in crate::gate) fn names<'a>(resources: impl Iterator<Item = &'a AppResource>) -> String {
    let labels = resources.map(|resource| format!("{} {}", resource.kind, resource.name));
    join_truncated(&labels.collect::<Vec<_>>(), MAX_LISTED)
}

/// Whether a sync of the `selected` resources covers this one. No selection covers all.
pub(in crate::gate) fn is_selected(selected: &[AppResource], resource: &AppResource) -> bool {
    let is_same = |other: &AppResource| {
        other.group == resource.group && other.reference() == resource.reference()
    };
    selected.is_empty() || selected.iter().any(is_same)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{AutoSync, Key, Meta},
        gate::{
            SyncOptions,
            operation::{AppOperation, Operation},
        },
    };

    fn app() -> App {
        App {
            meta: Meta {
                key: Key::new("openshift-gitops", "homer"),
                ..Meta::default()
            },
            home: "openshift-gitops".into(),
            ..App::default()
        }
    }

    #[test]
    fn commands_match_the_argocd_cli() {
        let options = SyncOptions {
            dry_run: true,
            prune: true,
            ..SyncOptions::default()
        };
        let command_line = |operation: AppOperation, app: &App, resources: &[AppResource]| {
            operation.command(app, resources)
        };
        assert_eq!(
            command_line(AppOperation::Sync(options), &app(), &[]),
            "argocd app sync homer --dry-run --prune"
        );
        let resource = AppResource {
            group: "apps".into(),
            kind: "Deployment".into(),
            namespace: "homer".into(),
            name: "web".into(),
            ..AppResource::default()
        };
        assert_eq!(
            command_line(
                AppOperation::Sync(SyncOptions::default()),
                &app(),
                &[resource]
            ),
            "argocd app sync homer --resource apps:Deployment:homer/web"
        );
        assert_eq!(
            command_line(AppOperation::Rollback(0), &app(), &[]),
            "argocd app rollback homer 0"
        );
        let mut elsewhere = app();
        elsewhere.meta.key = Key::new("team-apps@second", "web");
        assert_eq!(
            command_line(AppOperation::Terminate, &elsewhere, &[]),
            "argocd app terminate-op team-apps/web"
        );
    }

    #[test]
    fn only_relevant_fields_count_as_a_change() {
        let then = Standing::of(&app());
        let mut now = app();
        now.meta.resource_version = "77".into();
        now.health_message = "other".into();
        let sync = Operation::App(AppOperation::Sync(SyncOptions::default()));
        assert_eq!(then.difference(&Standing::of(&now), sync), None);
        now.revision = "abc".into();
        assert!(then.difference(&Standing::of(&now), sync).is_some());
        let changed = |now: &App, on| {
            then.difference(
                &Standing::of(now),
                Operation::App(AppOperation::AutoSync(on)),
            )
        };
        assert!(changed(&now, true).is_some());
        assert_eq!(changed(&now, false), None);
        now.auto_sync = Some(AutoSync::default());
        assert!(changed(&now, false).is_some());
        assert_eq!(
            then.difference(&Standing::of(&now), Operation::App(AppOperation::Refresh)),
            None
        );
        assert!(
            then.difference(&Standing::of(&now), Operation::App(AppOperation::Terminate))
                .is_some()
        );
    }
}
