//! Plans actions on Argo CD applications.

use serde_json::Value;

use crate::{
    domain::{App, AppResource, Object, told},
    redbutton::{Plan, Refusal, Shown, Standing, SyncOptions, Verb, model::app_preview::Preview},
};

/// Returns the actions that an application offers, including the approval of a pending deletion.
pub(in crate::redbutton) fn verbs(app: &App) -> Vec<Verb> {
    let mut verbs = vec![Verb::Refresh, Verb::HardRefresh];
    if app.operation_filed {
        verbs.push(Verb::Terminate);
    } else if app.meta.deleting.is_none() {
        verbs.push(Verb::Sync(SyncOptions::default()));
        if let Some(last) = app.history.last() {
            verbs.push(Verb::Rollback(last.id));
        }
    }
    if app.meta.deleting.is_none() {
        verbs.push(Verb::AutoSync(app.auto_sync.is_none()));
    }
    let waits = app
        .operation
        .as_ref()
        .is_some_and(|operation| operation.message.contains("pruning confirmation"));
    if waits || app.meta.deleting.is_some() {
        verbs.push(Verb::ApproveDeletion);
    }
    verbs
}

/// The patch that turns auto-sync on or off. Its prune and self-heal settings are kept.
pub(in crate::redbutton) fn switch(on: bool) -> Value {
    serde_json::json!({"spec": {"syncPolicy": {"automated": {"enabled": on}}}})
}

/// Returns the equivalent `argocd` command, or `None` if Argo CD does not perform the action.
pub(in crate::redbutton) fn command(
    verb: Verb,
    app: &App,
    resources: &[AppResource],
) -> Option<String> {
    let name = named(app);
    Some(match verb {
        Verb::Refresh => format!("argocd app get {name} --refresh"),
        Verb::HardRefresh => format!("argocd app get {name} --hard-refresh"),
        Verb::Sync(options) => {
            let mut line = format!("argocd app sync {name}{}", options.flags());
            for one in resources {
                let place = if one.namespace.is_empty() {
                    String::new()
                } else {
                    format!("{}/", one.namespace)
                };
                line.push_str(&format!(
                    " --resource {}:{}:{place}{}",
                    one.group, one.kind, one.name
                ));
            }
            line
        }
        Verb::Terminate => format!("argocd app terminate-op {name}"),
        Verb::Rollback(id) => format!("argocd app rollback {name} {id}"),
        Verb::AutoSync(on) => {
            format!(
                "argocd app patch {name} --type merge --patch '{}'",
                switch(on)
            )
        }
        Verb::ApproveDeletion => format!("argocd app confirm-deletion {name}"),
        _ => return None,
    })
}

/// Returns an application's name for the command line, qualified with its namespace if that is not
/// the controller's.
pub(in crate::redbutton) fn named(app: &App) -> String {
    let (namespace, name) = (app.namespace_there(), &app.meta.key.name);
    if app.home.is_empty() || *app.home == *namespace {
        name.to_string()
    } else {
        format!("{namespace}/{name}")
    }
}

/// Returns the reason why Argo CD would refuse the action in the application's current state, if
/// any.
pub(in crate::redbutton) fn objection(verb: Verb, object: &Object) -> Option<Refusal> {
    let Object::App(app) = object else {
        return None;
    };
    let reference = object.reference();
    Some(match verb {
        Verb::Terminate if !app.operation_filed => Refusal::Ended(reference),
        Verb::Sync(_) | Verb::Rollback(_) if app.operation_filed => Refusal::Busy(reference),
        Verb::Rollback(_) if app.auto_sync.is_some() => Refusal::Automated(reference),
        Verb::Rollback(id) if !app.history.iter().any(|past| past.id == id) => {
            Refusal::Wrong(reference, verb.words())
        }
        Verb::AutoSync(on) if on == app.auto_sync.is_some() => {
            Refusal::Wrong(reference, verb.words())
        }
        _ => return None,
    })
}

/// Adds a snapshot of an application to a plan.
pub(super) fn take_in(plan: &mut Plan, object: &Object, preview: Preview) -> Result<(), Refusal> {
    let Object::App(app) = object else {
        return Ok(());
    };
    if !plan.apps.shown.is_empty() && plan.apps.instance != app.instance {
        return Err(Refusal::Instances);
    }
    plan.apps.instance.clone_from(&app.instance);
    let mut standing = Standing::of(app);
    standing.preview = preview;
    plan.apps.shown.push(Shown {
        named: named(app),
        project: app.project.clone(),
        standing,
    });
    Ok(())
}

/// The maximum number of resources that one line lists.
const NAMED: usize = 12;

/// Lists resources by kind and name, truncated if there are many.
pub(in crate::redbutton) fn names<'a>(resources: impl Iterator<Item = &'a AppResource>) -> String {
    let all = resources.map(|one| format!("{} {}", one.kind, one.name));
    told(&all.collect::<Vec<_>>(), NAMED)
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
    fn commands_are_those_of_the_tool() {
        let options = SyncOptions {
            dry_run: true,
            prune: true,
            ..SyncOptions::default()
        };
        let said = |verb, app: &App, resources: &[AppResource]| {
            command(verb, app, resources).unwrap_or_default()
        };
        assert_eq!(
            said(Verb::Sync(options), &app(), &[]),
            "argocd app sync homer --dry-run --prune"
        );
        let one = AppResource {
            group: "apps".into(),
            kind: "Deployment".into(),
            namespace: "homer".into(),
            name: "web".into(),
            ..AppResource::default()
        };
        assert_eq!(
            said(Verb::Sync(SyncOptions::default()), &app(), &[one]),
            "argocd app sync homer --resource apps:Deployment:homer/web"
        );
        assert_eq!(
            said(Verb::Rollback(0), &app(), &[]),
            "argocd app rollback homer 0"
        );
        let mut elsewhere = app();
        elsewhere.meta.key = Key::new("team-apps@second", "web");
        assert_eq!(
            said(Verb::Terminate, &elsewhere, &[]),
            "argocd app terminate-op team-apps/web"
        );
    }

    #[test]
    fn only_what_matters_counts_as_a_change() {
        let then = Standing::of(&app());
        let mut now = app();
        now.meta.resource_version = "77".into();
        now.health_message = "other".into();
        let sync = Verb::Sync(SyncOptions::default());
        assert_eq!(then.changed(&Standing::of(&now), sync), None);
        now.revision = "abc".into();
        assert!(then.changed(&Standing::of(&now), sync).is_some());
        let changed = |now: &App, on| then.changed(&Standing::of(now), Verb::AutoSync(on));
        assert!(changed(&now, true).is_some());
        assert_eq!(changed(&now, false), None);
        now.auto_sync = Some(AutoSync::default());
        assert!(changed(&now, false).is_some());
        assert_eq!(then.changed(&Standing::of(&now), Verb::Refresh), None);
        assert!(then.changed(&Standing::of(&now), Verb::Terminate).is_some());
    }
}
