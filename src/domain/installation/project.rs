//! What an AppProject lets its Applications deploy.

use glob::{MatchOptions, Pattern};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::domain::declared::manifest::{OWN_CLUSTER, OWN_SERVER};

/// The restrictions in the `spec` of an AppProject.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Project {
    pub source_repos: Vec<String>,
    destinations: Vec<Destination>,
    cluster_resource_whitelist: Vec<Resource>,
    cluster_resource_blacklist: Vec<Resource>,
    /// Without it, all are allowed.
    namespace_resource_whitelist: Option<Vec<Resource>>,
    namespace_resource_blacklist: Vec<Resource>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Destination {
    name: String,
    server: String,
    namespace: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Resource {
    group: String,
    kind: String,
    name: String,
}

/// Matches a glob as Argo CD does: `*` also matches `/`, and `{a,b}` gives alternatives.
pub(crate) fn matches(pattern: &str, text: &str) -> bool {
    matches_with(pattern, text, false)
}

fn matches_with(pattern: &str, text: &str, stops_at_slash: bool) -> bool {
    if let Some((head, tail)) = pattern.split_once('}')
        && let Some((head, choices)) = head.rsplit_once('{')
    {
        let mut patterns = choices.split(',').map(|one| format!("{head}{one}{tail}"));
        return patterns.any(|pattern| matches_with(&pattern, text, stops_at_slash));
    }
    let options = MatchOptions {
        require_literal_separator: stops_at_slash && pattern != "*" && !pattern.contains("**"),
        ..MatchOptions::new()
    };
    Pattern::new(&pattern.replace("**", "*")).is_ok_and(|glob| glob.matches_with(text, options))
}

/// A pattern that begins with `!` matches all but what the rest of it matches.
fn allows(pattern: &str, text: &str) -> bool {
    match pattern.strip_prefix('!') {
        Some(denied) => !matches(denied, text),
        None => matches(pattern, text),
    }
}

/// Brings a Git URL into the form in which Argo CD compares it. HTTPS and SSH stay apart.
fn normalized(url: &str) -> String {
    let url = url.trim().to_lowercase();
    let url = url.trim_end_matches('/').trim_end_matches(".git");
    match url.strip_prefix("ssh://") {
        Some(rest) => rest.into(),
        None if url.contains("://") => url.into(),
        None => url.replacen(':', "/", usize::from(url.contains('@'))),
    }
}

impl Project {
    /// Reads the manifest of an AppProject.
    pub(crate) fn of(manifest: &Value) -> Option<Self> {
        Self::deserialize(&manifest["spec"]).ok()
    }

    pub(crate) fn permits_source(&self, url: &str) -> bool {
        let url = normalized(url);
        let is_it = |pattern: &str| matches_with(&normalized(pattern), &url, true);
        let mut is_permitted = false;
        for pattern in &self.source_repos {
            match pattern.strip_prefix('!') {
                Some(denied) if is_it(denied) => return false,
                Some(_) => is_permitted = true,
                None => is_permitted |= is_it(pattern),
            }
        }
        is_permitted
    }

    /// Whether it permits a namespace of Argo CD's own cluster.
    pub(crate) fn permits_namespace(&self, namespace: &str) -> bool {
        self.permits_destination(namespace, |entry| {
            allows(&entry.name, OWN_CLUSTER) || allows(&entry.server, OWN_SERVER)
        })
    }

    /// Whether it permits a namespace of a cluster that is not known.
    pub(crate) fn may_permit_namespace(&self, namespace: &str) -> bool {
        self.permits_destination(namespace, |_| true)
    }

    fn permits_destination(&self, namespace: &str, has_cluster: fn(&Destination) -> bool) -> bool {
        let mut is_permitted = false;
        for entry in &self.destinations {
            let denies_cluster = entry.name.starts_with('!') || entry.server.starts_with('!');
            match (has_cluster(entry), allows(&entry.namespace, namespace)) {
                (true, true) => is_permitted = true,
                (false, true) if denies_cluster => return false,
                (true, false) if entry.namespace.starts_with('!') => return false,
                _ => {}
            }
        }
        is_permitted
    }

    /// Returns the list that keeps an object out, if one does.
    pub(crate) fn refusing_list(
        &self,
        (group, kind, name): (&str, &str, &str),
        is_namespaced: bool,
    ) -> Option<&'static str> {
        let is_in = |list: &[Resource]| {
            list.iter().any(|entry| {
                matches(&entry.group, group)
                    && matches(&entry.kind, kind)
                    && (entry.name.is_empty() || matches(&entry.name, name))
            })
        };
        let refusals = if is_namespaced {
            let allowed = self.namespace_resource_whitelist.as_deref();
            [
                ("namespaceResourceWhitelist", !allowed.is_none_or(is_in)),
                (
                    "namespaceResourceBlacklist",
                    is_in(&self.namespace_resource_blacklist),
                ),
            ]
        } else {
            [
                (
                    "clusterResourceWhitelist",
                    !is_in(&self.cluster_resource_whitelist),
                ),
                (
                    "clusterResourceBlacklist",
                    is_in(&self.cluster_resource_blacklist),
                ),
            ]
        };
        refusals
            .into_iter()
            .find_map(|(list, refuses)| refuses.then_some(list))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_project_permits_what_its_patterns_match() {
        let project = Project::of(&json!({"spec": {
            "sourceRepos": ["https://git.example/Lab/*", "git@git.example:lab/keys.git", "!https://git.example/lab/old"],
            "destinations": [{"server": "*", "namespace": "media-*"}, {"name": "east", "namespace": "*"}],
            "clusterResourceWhitelist": [{"group": "", "kind": "Namespace"}],
            "namespaceResourceBlacklist": [{"group": "*", "kind": "ResourceQuota"}],
        }}))
        .unwrap();
        assert!(project.permits_source("https://git.example/lab/apps.git"));
        assert!(project.permits_source("ssh://git@git.example/lab/keys"));
        assert!(!project.permits_source("https://git.example/lab/old.git"));
        assert!(project.permits_namespace("media-tv"));
        assert!(!project.permits_namespace("wiki"));
        let refusing = |kind, is_namespaced| project.refusing_list(("", kind, "a"), is_namespaced);
        assert_eq!(refusing("Namespace", false), None);
        assert_eq!(refusing("Service", true), None);
        assert_eq!(
            refusing("PersistentVolume", false),
            Some("clusterResourceWhitelist")
        );
        assert_eq!(
            refusing("ResourceQuota", true),
            Some("namespaceResourceBlacklist")
        );
    }
}
