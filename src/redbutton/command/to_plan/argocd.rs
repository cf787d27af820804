//! Plans typed `argocd` commands that have an equivalent action in the console.

use super::selector::selector;
use crate::{
    domain::{App, AppResource, AppVia, Kind, Object, ObjectRef, Profile, Selector, Time},
    inventory::Inventory,
    redbutton::{
        Fact, Plan, Refusal, SyncOptions, Target, Unsaved, Verb, Weight,
        model::app_preview::{Preview, TypedFlags},
        planner::{argocd::named, plan_apps},
    },
};

/// A placeholder ID for the deployment before the last one, the default target of a rollback.
const BEFORE: i64 = -1;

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
struct Meaning<'l> {
    verb: Option<Verb>,
    apps: Vec<&'l str>,
    selector: Option<Selector>,
    projects: Vec<&'l str>,
    /// The namespace of applications that are named without one.
    namespace: Option<&'l str>,
    /// Resources as they were typed: `GROUP:KIND:NAMESPACE/NAME`.
    resources: Vec<&'l str>,
    flags: TypedFlags,
}

impl Meaning<'_> {
    fn names(&self, name: &str, app: &App) -> bool {
        let own = (app.namespace_there(), &*app.meta.key.name);
        match name.split_once('/').or(self.namespace.zip(Some(name))) {
            Some(qualified) => qualified == own,
            None => named(app) == name,
        }
    }

    fn may_delete(&self, verb: Verb) -> bool {
        self.flags.prune
            || verb == Verb::Delete { alone: false }
            || matches!(verb, Verb::Sync(options) if (options.prune || options.force) && !options.dry_run)
    }

    fn has_filter(&self) -> bool {
        self.selector.is_some() || !self.projects.is_empty()
    }

    fn selects(&self, app: &App) -> bool {
        self.has_filter()
            && (self.selector.as_ref()).is_none_or(|selector| selector.matches(&app.meta.labels))
            && (self.projects.is_empty() || self.projects.contains(&&*app.project))
            && (self.namespace).is_none_or(|namespace| namespace == app.namespace_there())
    }
}

/// Plans a command. Returns `None` if the console has no equivalent action, or if a flag may change
/// what the command does.
pub(super) fn plan_of(
    line: &[String],
    inventory: &Inventory,
    profile: &Profile,
    now: Time,
) -> Option<Result<Plan, Refusal>> {
    let meaning = read(line)?;
    let mut verb = meaning.verb?;
    let all = || inventory.apps.iter();
    let mut apps: Vec<_> = all().filter(|app| meaning.selects(app)).collect();
    let mut unknown = Vec::new();
    for name in &meaning.apps {
        let mut called = all().filter(|app| meaning.names(name, app));
        match (called.next(), called.next()) {
            (Some(app), None) if meaning.selects(app) => {}
            (Some(app), None) => apps.push(app),
            // it is not known which Argo CD instance the CLI is logged in to
            (Some(_), Some(_)) => return None,
            (None, _) => {
                let object = ObjectRef::new(Kind::App.as_str(), "", name);
                unknown.push(Refusal::Gone(object));
            }
        }
    }
    if inventory.apps.iter().next().is_none() && meaning.may_delete(verb) {
        return Some(Ok(unseen_plan(&meaning, verb, inventory)));
    }
    if apps.is_empty() {
        let none = || Refusal::Unseen("such application".into());
        return Some(Err(unknown.pop().unwrap_or_else(none)));
    }
    if let (Verb::Rollback(BEFORE), [app]) = (verb, apps.as_slice()) {
        verb = Verb::Rollback(app.history.iter().rev().nth(1)?.id);
    }
    // a pattern or an exclusion counts as the whole application
    let resources = match apps.as_slice() {
        [app] => chosen(app, &meaning.resources).unwrap_or_default(),
        _ => Vec::new(),
    };
    let objects = apps.into_iter().map(|app| {
        let mut preview = Preview {
            typed: meaning.flags,
            ..Preview::default()
        };
        preview.typed.other_manifests |= deletes_from_unseen_commit(verb, app);
        // The preflight refuses a busy application. Without a plan, the command would run unchecked.
        let app = App {
            operation_filed: app.operation_filed && !verb.deploys(),
            ..App::clone(app)
        };
        (Object::App(app.into()), preview)
    });
    let planned = plan_apps(inventory, profile, verb, objects.collect(), &resources, now);
    Some(planned.map(|mut plan| {
        let missing = unknown.iter().map(ToString::to_string);
        plan.impact
            .extend(missing.map(|text| Fact::new(Weight::Caution, text).of_whole()));
        plan
    }))
}

/// Plans a command that deletes something when no application could be read.
fn unseen_plan(meaning: &Meaning<'_>, verb: Verb, inventory: &Inventory) -> Plan {
    let name = meaning.apps.first().unwrap_or(&"applications");
    let object = ObjectRef::new(Kind::App.as_str(), "", name);
    let scope = format!("resource={}", object.short());
    let mut plan = Plan::new(verb, inventory.identity.context.to_string());
    plan.targets.push(Target::new(object, "", ""));
    plan.require_override(Unsaved::Lost);
    let text =
        "data may be deleted, and its backups are not checked: no Argo CD application was read";
    plan.fact(Weight::Loss, text);
    plan.weighed(scope)
}

/// With auto-sync on, the command syncs the newest commit, which only the API can show.
fn deletes_from_unseen_commit(verb: Verb, app: &App) -> bool {
    matches!(verb, Verb::Sync(options) if options.prune || options.force)
        && app.auto_sync.is_some()
        && app.via == AppVia::Kubernetes
}

fn read(line: &[String]) -> Option<Meaning<'_>> {
    let words: Vec<&str> = line.iter().map(String::as_str).collect();
    let ["argocd", "app", verb, rest @ ..] = words.as_slice() else {
        return None;
    };
    let mut options = SyncOptions::APPLY;
    let (mut policy, mut alone) = (None, false);
    let mut meaning = Meaning::default();
    let mut rest = rest.iter().copied();
    while let Some(word) = rest.next() {
        let (flag, value) = match word.split_once('=') {
            Some((flag, value)) => (flag, Some(value)),
            None => (word, None),
        };
        let is_on = !matches!(value, Some("0" | "f" | "F" | "false" | "FALSE" | "False"));
        let mut value = || value.or_else(|| rest.next());
        match (*verb, flag) {
            (_, name) if !name.starts_with('-') => meaning.apps.push(word),
            ("sync", "--prune") => options.prune = is_on,
            ("sync", "--force") => options.force = is_on,
            ("sync", "--replace") => options.replace = is_on,
            ("sync", "--dry-run") => options.dry_run = is_on,
            ("sync", "--resource") => meaning.resources.push(value()?),
            // resources by label: the plan covers all of them
            ("sync", "--label") => drop(value()?),
            ("sync", "--project") => meaning.projects.push(value()?),
            ("sync", "--retry-refresh") => meaning.flags.other_manifests |= is_on,
            ("sync", _) if OTHER_MANIFESTS.contains(&flag) => {
                value()?;
                meaning.flags.other_manifests = true;
            }
            ("sync" | "delete", "-l" | "--selector") => {
                meaning.selector = Some(selector(value()?)?)
            }
            ("rollback", "--prune") | ("set", "--auto-prune") => meaning.flags.prune = is_on,
            ("delete", "--cascade") => alone = !is_on,
            ("set", "--sync-policy") => policy = Some(value()?),
            // for `set`, `-p` changes a parameter of the source
            ("set", "-p") => return None,
            (_, "-N" | "--app-namespace") => meaning.namespace = Some(value()?),
            _ if NEUTRAL.contains(&flag) => {}
            _ if NEUTRAL_WITH_VALUE.contains(&flag) => drop(value()?),
            _ => return None,
        }
    }
    meaning.flags.drops_settings = policy.is_some();
    meaning.verb = Some(match (*verb, policy) {
        ("sync", _) => Verb::Sync(options),
        ("terminate-op", _) => Verb::Terminate,
        ("confirm-deletion", _) => Verb::ApproveDeletion,
        ("delete", _) => Verb::Delete { alone },
        ("rollback", _) if meaning.apps.len() == 1 => Verb::Rollback(BEFORE),
        ("rollback", _) => Verb::Rollback(meaning.apps.pop()?.parse().ok()?),
        ("set", Some("none" | "manual")) => Verb::AutoSync(false),
        ("set", Some("auto" | "automated" | "automatic")) => Verb::AutoSync(true),
        _ => return None,
    });
    (!meaning.apps.is_empty() || meaning.has_filter()).then_some(meaning)
}

/// Resolves `--resource` arguments to the application's resources.
fn chosen(app: &App, typed: &[&str]) -> Option<Vec<AppResource>> {
    let find = |typed: &&str| {
        let mut parts = typed.splitn(3, ':');
        let (group, kind, place) = (parts.next()?, parts.next()?, parts.next()?);
        let (namespace, name) = place.split_once('/').unwrap_or(("", place));
        let is_meant = |one: &&AppResource| {
            (&*one.group, &*one.kind, &*one.name) == (group, kind, name)
                && (namespace.is_empty() || &*one.namespace == namespace)
        };
        app.resources.iter().find(is_meant).cloned()
    };
    typed.iter().map(find).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_the_console_does_too_is_understood() {
        let prune = SyncOptions {
            prune: true,
            ..SyncOptions::APPLY
        };
        for (line, verb, apps) in [
            (
                "argocd app sync a b --prune",
                Verb::Sync(prune),
                &["a", "b"][..],
            ),
            ("argocd app rollback a 7", Verb::Rollback(7), &["a"]),
            ("argocd app rollback a", Verb::Rollback(BEFORE), &["a"]),
            ("argocd app terminate-op a", Verb::Terminate, &["a"]),
            (
                "argocd app delete a -y --cascade=false",
                Verb::Delete { alone: true },
                &["a"],
            ),
            (
                "argocd app confirm-deletion a",
                Verb::ApproveDeletion,
                &["a"],
            ),
            (
                "argocd app set a --sync-policy none",
                Verb::AutoSync(false),
                &["a"],
            ),
            (
                "argocd app set a --sync-policy=automated",
                Verb::AutoSync(true),
                &["a"],
            ),
        ] {
            let words = shlex::split(line).unwrap();
            let meaning = read(&words).unwrap();
            assert_eq!((meaning.verb, &*meaning.apps), (Some(verb), apps), "{line}");
        }
        for line in [
            "argocd app sync",
            "argocd app sync a --server other.example",
            "argocd app set a --path other",
            "argocd app set a --sync-policy auto -p image=other",
            "argocd cluster rm a",
        ] {
            let words = shlex::split(line).unwrap();
            assert_eq!(read(&words), None, "{line}");
        }
    }
}
