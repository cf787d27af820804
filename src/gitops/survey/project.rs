//! Whether an Application's AppProject admits new objects.

use glob::Pattern;
use serde_json::Value;

use crate::{
    domain::{Declared, DeclaredApp, json::text},
    gitops::source::target::{kind, namespace},
};

/// Returns what the Application's project has to allow first, if the checkout declares that project.
pub(super) fn refusal(
    declared: &[Declared],
    app: &DeclaredApp<'_>,
    objects: &[&Value],
) -> Option<String> {
    let name = text(&app.manifest["spec"]["project"]);
    let mut projects = declared.iter().filter(|one| one.is_argocd("AppProject"));
    let project = projects.find(|project| project.name == name)?;
    let place = format!("AppProject {name} in {}", project.file);
    let destinations = project.items("/spec/destinations").iter();
    let patterns: Vec<&str> = destinations.map(|one| text(&one["namespace"])).collect();
    let namespaces = objects.iter().map(|object| namespace(object));
    let mut namespaces = namespaces.chain([app.namespace()]);
    if let Some(refused) = namespaces.find(|one| !one.is_empty() && !admits(&patterns, one)) {
        return Some(format!(
            "{place} does not have the namespace {refused} among its destinations"
        ));
    }
    let mut allowed = project.items("/spec/clusterResourceWhitelist").iter();
    let allows_namespaces = allowed
        .any(|one| matches(text(&one["group"]), "") && matches(text(&one["kind"]), "Namespace"));
    let has_namespace = objects.iter().any(|object| kind(object) == "Namespace");
    (has_namespace && !allows_namespaces)
        .then(|| format!("{place} does not have Namespace in its clusterResourceWhitelist"))
}

/// A pattern that starts with `!` admits all but what it matches, and wins over the others.
fn admits(patterns: &[&str], namespace: &str) -> bool {
    let mut is_admitted = false;
    for pattern in patterns {
        match pattern.strip_prefix('!') {
            Some(denied) if matches(denied, namespace) => return false,
            Some(_) => is_admitted = true,
            None => is_admitted |= matches(pattern, namespace),
        }
    }
    is_admitted
}

fn matches(pattern: &str, name: &str) -> bool {
    Pattern::new(pattern).is_ok_and(|pattern| pattern.matches(name))
}
