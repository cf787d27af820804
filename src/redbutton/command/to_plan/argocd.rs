//! Typed commands of `argocd` that do what the console does too.

use crate::{
    domain::{App, AppResource, Kind, ObjectRef, Profile, Time},
    inventory::Inventory,
    redbutton::{
        Plan, Refusal, SyncOptions, Verb, Weight, plan_part,
        planner::{argocd::named, impact::argocd::KEPT},
    },
};

/// Stands for the deployment before the last one, which is meant where none is named.
const BEFORE: i64 = -1;

/// What a line means.
#[derive(Debug, Default, PartialEq, Eq)]
struct Meaning<'l> {
    verb: Option<Verb>,
    apps: Vec<&'l str>,
    /// Resources as they were typed: `GROUP:KIND:NAMESPACE/NAME`.
    resources: Vec<&'l str>,
}

/// The plan of a line; nothing where the console has no such change, or a flag may make another of it.
pub(super) fn plan_of(
    line: &[String],
    inventory: &Inventory,
    profile: &Profile,
    now: Time,
) -> Option<Result<Plan, Refusal>> {
    let meaning = read(line)?;
    let mut verb = meaning.verb?;
    let mut apps = Vec::with_capacity(meaning.apps.len());
    let mut unknown = Vec::new();
    for name in &meaning.apps {
        let mut called = inventory.apps.iter().filter(|app| named(app) == **name);
        match (called.next(), called.next()) {
            (Some(app), None) => apps.push(app),
            // which of the instances the tool is logged in to is not known
            (Some(_), Some(_)) => return None,
            (None, _) => {
                let object = ObjectRef::new(Kind::App.as_str(), "", name);
                unknown.push(Refusal::Gone(object));
            }
        }
    }
    if apps.is_empty() {
        return unknown.pop().map(Err);
    }
    if let (Verb::Rollback(BEFORE), [app]) = (verb, apps.as_slice()) {
        verb = Verb::Rollback(app.history.iter().rev().nth(1)?.id);
    }
    let objects: Vec<_> = apps.iter().map(|app| app.reference()).collect();
    let resources = match apps.as_slice() {
        _ if meaning.resources.is_empty() => Vec::new(),
        [app] => chosen(app, &meaning.resources)?,
        _ => return None,
    };
    let sets = line.get(2).is_some_and(|word| word == "set");
    // it comes back without what it was set to do
    let is_resting = apps.iter().any(|app| app.resting_sync.is_some());
    if sets && verb == Verb::AutoSync(true) && is_resting {
        return None;
    }
    let planned = plan_part(inventory, profile, verb, &objects, &resources, now);
    Some(planned.map(|mut plan| {
        for one in unknown {
            plan.fact(Weight::Caution, one.to_string());
        }
        if sets && plan.impact.iter().any(|fact| fact.text.ends_with(KEPT)) {
            plan.impact.retain(|fact| !fact.text.ends_with(KEPT));
            let words = "whether it prunes and heals itself is forgotten";
            plan.fact(Weight::Caution, words);
        }
        plan
    }))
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
        match (*verb, flag) {
            (_, name) if !name.starts_with('-') => meaning.apps.push(word),
            ("sync", "--prune") if value.is_none() => options.prune = true,
            ("sync", "--force") if value.is_none() => options.force = true,
            ("sync", "--replace") if value.is_none() => options.replace = true,
            ("sync", "--dry-run") if value.is_none() => options.dry_run = true,
            ("sync", "--async") if value.is_none() => {}
            ("sync", "--resource") => meaning.resources.push(value.or_else(|| rest.next())?),
            ("sync" | "rollback", "--timeout") => drop(value.or_else(|| rest.next())?),
            ("delete", "--cascade") => alone = value == Some("false"),
            ("delete", "-y" | "--yes" | "--wait") => {}
            ("set", "--sync-policy") => policy = Some(value.or_else(|| rest.next())?),
            _ => return None,
        }
    }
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
    (!meaning.apps.is_empty()).then_some(meaning)
}

/// The resources of an application that were typed.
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
            "argocd app sync -l team=x",
            "argocd app sync a --revision v2",
            "argocd app rollback a 7 --prune",
            "argocd app set a --path other",
            "argocd app delete -l team=x",
            "argocd cluster rm a",
        ] {
            let words = shlex::split(line).unwrap();
            assert_eq!(read(&words), None, "{line}");
        }
    }
}
