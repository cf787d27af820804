//! Resolves an environment variable that is missing, empty or not expanded.

use super::failure::{Failure, Lead};
use crate::{
    domain::{Container, EnvValue, Lookup, Pod, Text},
    insight::diagnosis::{
        causes, confidence,
        engine::{context::Context, findings::Finding, signal::field},
        logs::error_text::has_word,
        lookup::{
            mounts,
            settings::{self, Setting, Source},
            similar,
        },
    },
};

/// Phrases that say that a value is missing, in lower case.
const MISSING: [&str; 12] = [
    "keyerror",
    "not set",
    "unset",
    "unbound",
    "missing",
    "required",
    "must be set",
    "must specify",
    "must be provided",
    "not defined",
    "undefined",
    "empty",
];

/// Finds a reference such as `$(HOST)` that reached the program as it was written.
pub(super) fn unexpanded(_: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    let mut references = settings::references(&failure.error.text);
    references.find_map(|(name, written)| {
        // Resolvers print a host in lower case.
        let has = |setting: &&Setting| {
            !setting.is_code
                && setting
                    .text()
                    .to_lowercase()
                    .contains(&written.to_lowercase())
        };
        let setting = failure.settings.iter().find(has)?;
        let at = setting
            .text()
            .to_ascii_lowercase()
            .find(&written.to_ascii_lowercase())?;
        let written = setting.text().get(at..at + written.len())?;
        let name = written
            .trim_matches(['$', '(', ')', '{', '}'])
            .get(..name.len())?;
        let is_set = failure.settings.variable(name).is_some();
        let is_in_spec = matches!(setting.source, Source::Variable(_, None) | Source::Command);
        let near = near_miss(failure, name).and_then(Setting::variable);
        // The reason selects the wording of the runbook.
        let (reason, meant) = match (is_in_spec, written.starts_with("$(")) {
            (true, true) if is_set => ("later", None),
            (true, true) => ("undefined", near),
            (true, false) => ("for_shell", is_set.then_some(name)),
            (false, _) if is_set => ("in_file", None),
            (false, _) => return None,
        };
        let lead = Lead::new(causes::VARIABLE_NOT_EXPANDED, confidence::CERTAIN)
            .correcting(meant.and_then(|meant| setting.corrected(written, format!("$({meant})"))))
            .with(reason, name)
            .with("reference", written)
            .with_some("near", near);
        Some(
            lead.changing(Some(setting))
                .checked(format!("{written} is not expanded")),
        )
    })
}

/// Reports a variable that refers to one that comes later in `env`, and so keeps the reference as it is. An
/// error need not show that, as when the reference stands for a password.
pub(crate) fn defined_later(cx: &mut Context<'_>, pod: &Pod, container: &str) {
    let is_settled = |found: &Finding| found.confirmed && found.confidence >= confidence::CONFIRMED;
    let Some((user, later)) = pod.spec.container(container).and_then(forward_reference) else {
        return;
    };
    if cx.findings.iter().any(is_settled) {
        return;
    }
    let object = pod.reference();
    let path = |name: &str| format!("spec.containers[{container}].env[{name}]");
    let is_involved = |found: &Finding| {
        found.evidence.iter().any(|item| {
            let is_about =
                |name: &&Text| item.reference.ends_with(&path(name)) || has_word(&item.quote, name);
            item.object == object && [user, later].iter().any(is_about)
        })
    };
    let level = if cx.findings.iter().any(is_involved) {
        confidence::STRONG
    } else {
        confidence::POSSIBLE
    };
    let text = format!("{user} has $({later}), which is defined after it");
    let finding = Finding::new(causes::VARIABLE_NOT_EXPANDED, &object, level)
        .evidence([field(&object, &path(user), text)])
        .fact("container", container)
        .fact("later", later)
        .fact("reference", &format!("$({later})"))
        .fact("setting", &format!("variable {user}"));
    let before = cx.findings.mark();
    cx.report(finding);
    let is_effect =
        |found: &Finding| found.runbook != causes::VARIABLE_NOT_EXPANDED && is_involved(found);
    cx.explain(is_effect, before, confidence::STRONG);
}

/// Returns the first variable that refers to a later one, and that one.
fn forward_reference(container: &Container) -> Option<(&Text, &Text)> {
    let env = &container.env;
    env.iter().enumerate().find_map(|(at, user)| {
        let EnvValue::Literal(text) = &user.value else {
            return None;
        };
        let later = env[at + 1..].iter().find(|later| {
            let reference = format!("$({})", later.name);
            text.contains(&reference)
                && !text.contains(&format!("${reference}"))
                && env[..at].iter().all(|earlier| earlier.name != later.name)
        });
        Some((&user.name, &later?.name))
    })
}

pub(super) fn missing(cx: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    if !failure.error.has(&MISSING) {
        return None;
    }
    let mut names = failure.error.variables();
    names.find_map(|name| {
        let lead = match failure.settings.variable(name) {
            Some(setting) => without_value(cx, failure, setting)?,
            None => not_set(cx, failure, name)?,
        };
        Some(lead.with("variable", name))
    })
}

/// Checks a variable that the spec sets and the program misses.
fn without_value(cx: &Context<'_>, failure: &Failure<'_>, setting: &Setting) -> Option<Lead> {
    let name = setting.variable()?;
    if setting.text.as_deref() == Some("") {
        let lead =
            Lead::new(causes::MISSING_ENV, confidence::CERTAIN).with("empty", setting.describe());
        return Some(
            lead.changing(Some(setting))
                .checked(format!("{name} is empty")),
        );
    }
    let (object, key) = setting.holder()?;
    let mut env = failure.container.env.iter();
    if env.all(|variable| variable.name != name) {
        // It comes from `envFrom`, whose prefix is not known here.
        let lead = Lead::new(causes::VARIABLE_NOT_IMPORTED, confidence::SUPPORTED);
        return Some(lead.naming(Some(setting)));
    }
    let mut uses = mounts::uses(failure.pod, failure.container).into_iter();
    uses.find(|used| used.is_optional && used.object == *object && used.key == Some(key))?;
    let (confidence, keys) = match mounts::keys(cx, object) {
        Lookup::Found(keys) if keys.contains(&key.as_str()) => return None,
        Lookup::Found(keys) => (confidence::CERTAIN, keys),
        Lookup::Absent => (confidence::CERTAIN, Vec::new()),
        Lookup::NotRead(_) => (confidence::STRONG, Vec::new()),
    };
    let lead = Lead::new(causes::VARIABLE_OPTIONAL_SOURCE, confidence)
        .with("key", key)
        .with_some("near", keys.iter().find(|other| resembles(key, other)));
    Some(lead.naming(Some(setting)))
}

/// Looks for what was meant to set a variable.
fn not_set(cx: &Context<'_>, failure: &Failure<'_>, name: &str) -> Option<Lead> {
    let checked = format!("{} does not set {name}", failure.container.name);
    if let Some(near) = near_miss(failure, name) {
        let is_typo = similar::is_typo(name, near.variable()?);
        let confidence = if is_typo && failure.settings.unread.is_empty() {
            confidence::CERTAIN
        } else {
            confidence::STRONG
        };
        let lead =
            Lead::new(causes::VARIABLE_MISSPELT, confidence).with_some("near", near.variable());
        return Some(lead.changing(Some(near)).checked(checked));
    }
    let mut others = failure.pod.spec.all_containers();
    if let Some(other) = others.find(|other| other.env.iter().any(|var| var.name == name)) {
        let settings = settings::Settings::of(cx, failure.pod, other);
        let lead = Lead::new(causes::MISSING_ENV, confidence::CONFIRMED)
            .with("other", &other.name)
            .quoting(settings.variable(name).map(Setting::evidence));
        return Some(lead.checked(checked));
    }
    let mut uses = mounts::uses(failure.pod, failure.container).into_iter();
    let absent = uses.find(|used| {
        used.path.ends_with(mounts::ENV_FROM) && mounts::keys(cx, &used.object).is_absent()
    })?;
    let source = format!("{} {}", absent.object.kind, absent.object.key.name);
    let lead = Lead::new(causes::MISSING_ENV, confidence::STRONG);
    Some(lead.with("source", source).checked(checked))
}

fn near_miss<'f>(failure: &'f Failure<'_>, name: &str) -> Option<&'f Setting> {
    let with = |is_close: fn(&str, &str) -> bool| {
        let mut all = failure.settings.iter();
        all.find(|setting| {
            setting
                .variable()
                .is_some_and(|own| own != name && is_close(name, own))
        })
    };
    with(similar::is_typo).or_else(|| with(resembles))
}

/// Whether two names mean the same: by a typo, with a prefix, or with a word abbreviated.
fn resembles(a: &str, b: &str) -> bool {
    let words = |name: &str| -> Vec<String> {
        let words = name.split(['_', '-', '.']);
        words.map(str::to_ascii_lowercase).collect()
    };
    let mut short = words(a);
    let mut long = words(b);
    if short.len() > long.len() {
        std::mem::swap(&mut short, &mut long);
    }
    let abbreviates = |short: &str, long: &str| {
        let mut letters = long.chars();
        short.len() > 1
            && short.get(..1) == long.get(..1)
            && short.chars().all(|c| letters.any(|other| other == c))
    };
    let is_same = |(a, b): (&String, &String)| {
        similar::is_typo(a, b) || abbreviates(a, b) || abbreviates(b, a)
    };
    let aligned = short.iter().rev().zip(long.iter().rev()).all(is_same);
    similar::is_typo(a, b) || aligned && short.len() > 1 && long.len() - short.len() < 2
}

#[cfg(test)]
mod tests {
    use super::resembles;

    #[test]
    fn a_prefix_or_an_abbreviation_resembles_and_a_sibling_does_not() {
        assert!(resembles("DATABASE_URL", "DB_URL"));
        assert!(resembles("DB_PASSWORD", "APP_DB_PASS"));
        assert!(resembles("API_KEY", "api-key"));
        assert!(!resembles("DB_USER", "DB_HOST"));
        assert!(!resembles("REDIS_URL", "DB_URL"));
    }
}
