//! Plans actions on Argo CD applications.

use serde_json::Value;

use crate::{
    domain::{App, AppResource, Object, join_truncated},
    redbutton::{Action, Plan, Refusal, Shown, Standing, SyncOptions, model::app_preview::Preview},
    text::shell_word,
};

/// Returns the actions that an application offers, including the approval of a pending deletion.
pub(in crate::redbutton) fn verbs(app: &App) -> Vec<Action> {
    let mut verbs = vec![Action::Refresh, Action::HardRefresh];
    if app.operation_filed {
        verbs.push(Action::Terminate);
    } else if app.meta.deleting.is_none() {
        verbs.push(Action::Sync(SyncOptions::default()));
        if let Some(last) = app.history.last() {
            verbs.push(Action::Rollback(last.id));
        }
    }
    if app.meta.deleting.is_none() {
        verbs.push(Action::AutoSync(app.auto_sync.is_none()));
    }
    let awaits_approval = app
        .operation
        .as_ref()
        .is_some_and(|operation| operation.message.contains("pruning confirmation"));
    if awaits_approval || app.meta.deleting.is_some() {
        verbs.push(Action::ApproveDeletion);
    }
    verbs
}

/// The patch that turns auto-sync on or off. Its prune and self-heal settings are kept.
pub(in crate::redbutton) fn auto_sync_patch(on: bool) -> Value {
    serde_json::json!({"spec": {"syncPolicy": {"automated": {"enabled": on}}}})
}

/// Returns the equivalent `argocd` command, or `None` if Argo CD does not perform the action.
pub(in crate::redbutton) fn command(
    action: Action,
    app: &App,
    resources: &[AppResource],
) -> Option<String> {
    let name = qualified_name(app);
    let name = shell_word(&name);
    Some(match action {
        Action::Refresh => format!("argocd app get {name} --refresh"),
        Action::HardRefresh => format!("argocd app get {name} --hard-refresh"),
        Action::Sync(options) => {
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
        Action::Terminate => format!("argocd app terminate-op {name}"),
        Action::Rollback(id) => format!("argocd app rollback {name} {id}"),
        Action::AutoSync(on) => {
            format!(
                "argocd app patch {name} --type merge --patch '{}'",
                auto_sync_patch(on)
            )
        }
        Action::ApproveDeletion => format!("argocd app confirm-deletion {name}"),
        _ => return None,
    })
}

/// Returns an application's name for the command line, qualified with its namespace if that is not
/// the controller's.
pub(in crate::redbutton) fn qualified_name(app: &App) -> String {
    let (namespace, name) = (app.namespace_there(), &app.meta.key.name);
    if app.home.is_empty() || *app.home == *namespace {
        name.to_string()
    } else {
        format!("{namespace}/{name}")
    }
}

/// Returns the reason why Argo CD would refuse the action in the application's current state, if
/// any.
pub(in crate::redbutton) fn objection(action: Action, object: &Object) -> Option<Refusal> {
    let Object::App(app) = object else {
        return None;
    };
    let reference = object.reference();
    Some(match action {
        Action::Terminate if !app.operation_filed => Refusal::Ended(reference),
        Action::Sync(_) | Action::Rollback(_) if app.operation_filed => Refusal::Busy(reference),
        Action::Rollback(_) if app.auto_sync.is_some() => Refusal::Automated(reference),
        Action::Rollback(id) if !app.history.iter().any(|entry| entry.id == id) => {
            Refusal::Wrong(reference, action.describe())
        }
        Action::AutoSync(on) if on == app.auto_sync.is_some() => {
            Refusal::Wrong(reference, action.describe())
        }
        _ => return None,
    })
}

/// Adds a snapshot of an application to a plan.
pub(super) fn add_app(plan: &mut Plan, object: &Object, preview: Preview) -> Result<(), Refusal> {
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
pub(in crate::redbutton) fn names<'a>(resources: impl Iterator<Item = &'a AppResource>) -> String {
    let labels = resources.map(|resource| format!("{} {}", resource.kind, resource.name));
    join_truncated(&labels.collect::<Vec<_>>(), MAX_LISTED)
}

/// Whether a sync of the `selected` resources covers this one. No selection covers all.
pub(in crate::redbutton) fn is_selected(selected: &[AppResource], resource: &AppResource) -> bool {
    let is_same = |other: &AppResource| {
        other.group == resource.group && other.reference() == resource.reference()
    };
    selected.is_empty() || selected.iter().any(is_same)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::{AutoSync, Key, Meta};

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
        let command_line = |action, app: &App, resources: &[AppResource]| {
            command(action, app, resources).unwrap_or_default()
        };
        assert_eq!(
            command_line(Action::Sync(options), &app(), &[]),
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
            command_line(Action::Sync(SyncOptions::default()), &app(), &[resource]),
            "argocd app sync homer --resource apps:Deployment:homer/web"
        );
        assert_eq!(
            command_line(Action::Rollback(0), &app(), &[]),
            "argocd app rollback homer 0"
        );
        let mut elsewhere = app();
        elsewhere.meta.key = Key::new("team-apps@second", "web");
        assert_eq!(
            command_line(Action::Terminate, &elsewhere, &[]),
            "argocd app terminate-op team-apps/web"
        );
    }

    #[test]
    fn only_relevant_fields_count_as_a_change() {
        let then = Standing::of(&app());
        let mut now = app();
        now.meta.resource_version = "77".into();
        now.health_message = "other".into();
        let sync = Action::Sync(SyncOptions::default());
        assert_eq!(then.changed(&Standing::of(&now), sync), None);
        now.revision = "abc".into();
        assert!(then.changed(&Standing::of(&now), sync).is_some());
        let changed = |now: &App, on| then.changed(&Standing::of(now), Action::AutoSync(on));
        assert!(changed(&now, true).is_some());
        assert_eq!(changed(&now, false), None);
        now.auto_sync = Some(AutoSync::default());
        assert!(changed(&now, false).is_some());
        assert_eq!(then.changed(&Standing::of(&now), Action::Refresh), None);
        assert!(
            then.changed(&Standing::of(&now), Action::Terminate)
                .is_some()
        );
    }
}
