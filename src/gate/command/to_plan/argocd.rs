//! Plans typed `argocd` commands that have an equivalent action in the console.

use crate::{
    domain::{App, AppResource, AppVia, Kind, Object, ObjectRef, Profile, Selector, Time},
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine, OperationPlan, Refusal, SyncOptions, Target,
        model::app_preview::{Preview, TypedFlags},
        operation::{AppOperation, ObjectOperation, Operation},
        planner::{argocd::qualified_name, plan_apps},
    },
    inventory::Inventory,
};

/// A placeholder ID for the deployment before the last one, the default target of a rollback.
const PREVIOUS_DEPLOYMENT: i64 = -1;

/// Flags that change neither the server nor what is deleted.
const NEUTRAL: [&str; 14] = [
    "--apply-out-of-sync-only",
    "--assumeYes",
    "--async",
    "--grpc-web",
    "--insecure",
    "--plaintext",
    "--preview-changes",
    "--self-heal",
    "--allow-empty",
    "--server-side",
    "--skip-test-tls",
    "--wait",
    "--yes",
    "-y",
];
/// Like [`NEUTRAL`], for flags that take a value.
const NEUTRAL_WITH_VALUE: [&str; 13] = [
    "--grpc-web-root-path",
    "--info",
    "--loglevel",
    "--output",
    "--propagation-policy",
    "--retry-backoff-duration",
    "--retry-backoff-factor",
    "--retry-backoff-max-duration",
    "--retry-limit",
    "--strategy",
    "--timeout",
    "-o",
    "-p",
];
/// Flags of `sync` that select manifests other than those in the spec. Each takes a value.
const OTHER_MANIFESTS: [&str; 6] = [
    "--local",
    "--local-repo-root",
    "--revision",
    "--revisions",
    "--source-names",
    "--source-positions",
];

/// A parsed `argocd app` command.
#[derive(Debug, Default, PartialEq, Eq)]
struct AppCommand<'l> {
    operation: Option<Operation>,
    apps: Vec<&'l str>,
    selector: Option<Selector>,
    projects: Vec<&'l str>,
    /// The namespace of applications that are named without one.
    namespace: Option<&'l str>,
    /// Resources as they were typed: `GROUP:KIND:NAMESPACE/NAME`.
    resources: Vec<&'l str>,
    flags: TypedFlags,
}

impl AppCommand<'_> {
    fn refers_to(&self, name: &str, app: &App) -> bool {
        let actual = (app.namespace_there(), &*app.meta.key.name);
        match name.split_once('/').or(self.namespace.zip(Some(name))) {
            Some(qualified) => qualified == actual,
            None => qualified_name(app) == name,
        }
    }

    fn may_delete(&self, operation: Operation) -> bool {
        self.flags.prune
            || operation == Operation::DELETE
            || operation
                .sync_options()
                .is_some_and(|options| (options.prune || options.force) && !options.dry_run)
    }

    fn has_filter(&self) -> bool {
        self.selector.is_some() || !self.projects.is_empty()
    }

    fn selects(&self, app: &App) -> bool {
        self.has_filter()
            && self
                .selector
                .as_ref()
                .is_none_or(|selector| selector.matches(&app.meta.labels))
            && (self.projects.is_empty() || self.projects.contains(&&*app.project))
            && self
                .namespace
                .is_none_or(|namespace| namespace == app.namespace_there())
    }
}

/// Plans a command. Returns `None` if the console has no equivalent action, or if a flag may change
/// what the command does.
pub(super) fn plan_of(
    line: &[String],
    inventory: &Inventory,
    profile: &Profile,
    now: Time,
) -> Option<Result<OperationPlan, Refusal>> {
    let command = parse(line)?;
    let mut operation = command.operation?;
    let all = || inventory.apps.iter();
    let mut apps: Vec<_> = all().filter(|app| command.selects(app)).collect();
    let mut unknown = Vec::new();
    for name in &command.apps {
        let mut matching = all().filter(|app| command.refers_to(name, app));
        match (matching.next(), matching.next()) {
            (Some(app), None) if command.selects(app) => {}
            (Some(app), None) => apps.push(app),
            // it is not known which Argo CD instance the CLI is logged in to
            (Some(_), Some(_)) => return None,
            (None, _) => {
                let object = ObjectRef::new(Kind::App.as_str(), "", name);
                unknown.push(Refusal::Gone(object));
            }
        }
    }
    if inventory.apps.iter().next().is_none() && command.may_delete(operation) {
        return Some(Ok(plan_without_apps(&command, operation, inventory)));
    }
    // `--auto-prune` alone does not turn auto-sync on
    let keeps_policy =
        operation == Operation::App(AppOperation::AutoSync(true)) && !command.flags.drops_settings;
    if keeps_policy && apps.iter().any(|app| app.auto_sync.is_none()) {
        return None;
    }
    if apps.is_empty() {
        let no_match = || Refusal::Unseen("such application".into());
        return Some(Err(unknown.pop().unwrap_or_else(no_match)));
    }
    if let Operation::App(AppOperation::Rollback(PREVIOUS_DEPLOYMENT)) = operation
        && let [app] = apps.as_slice()
    {
        operation = Operation::App(AppOperation::Rollback(app.history.iter().rev().nth(1)?.id));
    }
    // a pattern or an exclusion counts as the whole application
    let resources = match apps.as_slice() {
        [app] => resolve_resources(app, &command.resources).unwrap_or_default(),
        _ => Vec::new(),
    };
    let objects = apps.into_iter().map(|app| {
        let mut preview = Preview {
            typed: command.flags,
            ..Preview::default()
        };
        preview.typed.other_manifests |= deletes_from_unseen_commit(operation, app);
        // The preflight refuses a busy application. Without a plan, the command would run unchecked.
        let app = App {
            operation_filed: app.operation_filed && !operation.deploys(),
            ..App::clone(app)
        };
        (Object::App(app.into()), preview)
    });
    let planned = plan_apps(
        inventory,
        profile,
        operation,
        objects.collect(),
        &resources,
        now,
    );
    Some(planned.map(|mut plan| {
        let missing = unknown.iter().map(ToString::to_string);
        plan.impact.extend(
            missing.map(|text| ImpactLine::new(ImpactLevel::Caution, text).for_whole_change()),
        );
        plan
    }))
}

/// Plans a command that deletes something when no application could be read.
fn plan_without_apps(
    command: &AppCommand<'_>,
    operation: Operation,
    inventory: &Inventory,
) -> OperationPlan {
    let name = command.apps.first().unwrap_or(&"applications");
    let object = ObjectRef::new(Kind::App.as_str(), "", name);
    let scope = format!("resource={}", object.short());
    let mut plan = OperationPlan::new(operation, inventory.identity.context.to_string());
    plan.targets.push(Target::new(object, "", ""));
    plan.require_override(DataAtRisk::Lost);
    let text =
        "data may be deleted, and its backups are not checked: no Argo CD application was read";
    plan.add_impact(ImpactLevel::Loss, text);
    plan.finish(scope)
}

/// With auto-sync on, the command syncs the newest commit, which only the API can show.
fn deletes_from_unseen_commit(operation: Operation, app: &App) -> bool {
    operation
        .sync_options()
        .is_some_and(|options| options.prune || options.force)
        && app.auto_sync.is_some()
        && app.via == AppVia::Kubernetes
}

fn parse(line: &[String]) -> Option<AppCommand<'_>> {
    let words: Vec<&str> = line.iter().map(String::as_str).collect();
    let ["argocd", "app", verb, rest @ ..] = words.as_slice() else {
        return None;
    };
    let mut options = SyncOptions::APPLY;
    let mut policy = None;
    let mut orphans = false;
    let mut command = AppCommand::default();
    let mut rest = rest.iter().copied();
    while let Some(word) = rest.next() {
        let (flag, value) = match word.split_once('=') {
            Some((flag, value)) => (flag, Some(value)),
            None => (word, None),
        };
        let is_on = !matches!(value, Some("0" | "f" | "F" | "false" | "FALSE" | "False"));
        let mut value = || value.or_else(|| rest.next());
        match (*verb, flag) {
            (_, name) if !name.starts_with('-') => command.apps.push(word),
            ("sync", "--prune") => options.prune = is_on,
            ("sync", "--force") => options.force = is_on,
            ("sync", "--replace") => options.replace = is_on,
            ("sync", "--dry-run") => options.dry_run = is_on,
            ("sync", "--resource") => command.resources.push(value()?),
            // resources by label: the plan covers all of them
            ("sync", "--label") => drop(value()?),
            ("sync", "--project") => command.projects.push(value()?),
            ("sync", "--retry-refresh") => command.flags.other_manifests |= is_on,
            ("sync", _) if OTHER_MANIFESTS.contains(&flag) => {
                value()?;
                command.flags.other_manifests = true;
            }
            ("sync" | "delete", "-l" | "--selector") => {
                command.selector = Some(Selector::parse(value()?)?)
            }
            ("rollback", "--prune") | ("set", "--auto-prune") => command.flags.prune = is_on,
            ("delete", "--cascade") => orphans = !is_on,
            ("set", "--sync-policy") => policy = Some(value()?),
            // for `set`, `-p` changes a parameter of the source
            ("set", "-p") => return None,
            (_, "-N" | "--app-namespace") => command.namespace = Some(value()?),
            _ if NEUTRAL.contains(&flag) => {}
            _ if NEUTRAL_WITH_VALUE.contains(&flag) => drop(value()?),
            _ => return None,
        }
    }
    command.flags.drops_settings = policy.is_some();
    command.operation = Some(match (*verb, policy) {
        ("sync", _) => Operation::App(AppOperation::Sync(options)),
        ("terminate-op", _) => Operation::App(AppOperation::Terminate),
        ("confirm-deletion", _) => Operation::App(AppOperation::ApproveDeletion),
        ("delete", _) => Operation::Object(ObjectOperation::Delete { alone: orphans }),
        ("rollback", _) if command.apps.len() == 1 => {
            Operation::App(AppOperation::Rollback(PREVIOUS_DEPLOYMENT))
        }
        ("rollback", _) => {
            Operation::App(AppOperation::Rollback(command.apps.pop()?.parse().ok()?))
        }
        ("set", Some("none" | "manual")) => Operation::App(AppOperation::AutoSync(false)),
        ("set", Some("auto" | "automated" | "automatic")) => {
            Operation::App(AppOperation::AutoSync(true))
        }
        ("set", None) if command.flags.prune => Operation::App(AppOperation::AutoSync(true)),
        _ => return None,
    });
    (!command.apps.is_empty() || command.has_filter()).then_some(command)
}

/// Resolves `--resource` arguments to the application's resources.
fn resolve_resources(app: &App, typed: &[&str]) -> Option<Vec<AppResource>> {
    let find = |typed: &&str| {
        let mut parts = typed.splitn(3, ':');
        let group = parts.next()?;
        let kind = parts.next()?;
        let qualified_name = parts.next()?;
        let (namespace, name) = qualified_name
            .split_once('/')
            .unwrap_or(("", qualified_name));
        let is_match = |resource: &&AppResource| {
            (&*resource.group, &*resource.kind, &*resource.name) == (group, kind, name)
                && (namespace.is_empty() || &*resource.namespace == namespace)
        };
        app.resources.iter().find(is_match).cloned()
    };
    typed.iter().map(find).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_with_an_equivalent_action_are_parsed() {
        let prune = SyncOptions {
            prune: true,
            ..SyncOptions::APPLY
        };
        for (line, operation, apps) in [
            (
                "argocd app sync a b --prune",
                Operation::App(AppOperation::Sync(prune)),
                &["a", "b"][..],
            ),
            (
                "argocd app rollback a 7",
                Operation::App(AppOperation::Rollback(7)),
                &["a"],
            ),
            (
                "argocd app rollback a",
                Operation::App(AppOperation::Rollback(PREVIOUS_DEPLOYMENT)),
                &["a"],
            ),
            (
                "argocd app terminate-op a",
                Operation::App(AppOperation::Terminate),
                &["a"],
            ),
            (
                "argocd app delete a -y --cascade=false",
                Operation::DELETE_ALONE,
                &["a"],
            ),
            (
                "argocd app confirm-deletion a",
                Operation::App(AppOperation::ApproveDeletion),
                &["a"],
            ),
            (
                "argocd app set a --sync-policy none",
                Operation::App(AppOperation::AutoSync(false)),
                &["a"],
            ),
            (
                "argocd app set a --sync-policy=automated",
                Operation::App(AppOperation::AutoSync(true)),
                &["a"],
            ),
        ] {
            let words = shlex::split(line).unwrap();
            let command = parse(&words).unwrap();
            assert_eq!(
                (command.operation, &*command.apps),
                (Some(operation), apps),
                "{line}"
            );
        }
        for line in [
            "argocd app sync",
            "argocd app sync a --server other.example",
            "argocd app set a --path other",
            "argocd app set a --sync-policy auto -p image=other",
            "argocd cluster rm a",
        ] {
            let words = shlex::split(line).unwrap();
            assert_eq!(parse(&words), None, "{line}");
        }
    }
}
