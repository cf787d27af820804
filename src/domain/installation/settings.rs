//! The settings in `argocd-cm` that decide which manifests are applied, and which objects are pruned.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{IgnoreRule, project::matches};

/// The label that marks the objects of an Application, unless the settings name another.
const INSTANCE_LABEL: &str = "app.kubernetes.io/instance";

/// The groups and kinds that no Argo CD applies.
const ALWAYS_EXCLUDED: [(&str, &str); 4] = [
    ("", "Event"),
    ("coordination.k8s.io", "Lease"),
    ("events.k8s.io", "*"),
    ("metrics.k8s.io", "*"),
];

/// Those that Argo CD 3 or OpenShift GitOps excludes by default, and that a repository may have.
const OFTEN_EXCLUDED: [(&str, &str); 7] = [
    ("", "Endpoints"),
    ("apiregistration.k8s.io", "APIService"),
    ("cert-manager.io", "CertificateRequest"),
    ("certificates.k8s.io", "CertificateSigningRequest"),
    ("discovery.k8s.io", "EndpointSlice"),
    ("tekton.dev", "PipelineRun"),
    ("tekton.dev", "TaskRun"),
];

/// The mark by which Argo CD knows its objects. With `annotation+label`, only the annotation counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Tracking {
    Annotation,
    Label,
}

/// An entry of `resource.exclusions` or `resource.inclusions`. An empty list matches everything.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct ResourceFilter {
    api_groups: Vec<String>,
    kinds: Vec<String>,
    clusters: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Settings {
    /// Whether `argocd-cm` itself was read, so that what is not set has its default. A checkout shows
    /// only some keys.
    pub is_whole: bool,
    /// The addresses of its API.
    pub urls: Vec<String>,
    pub tracking: Option<Tracking>,
    pub label_key: Option<String>,
    pub exclusions: Option<Vec<ResourceFilter>>,
    pub inclusions: Vec<ResourceFilter>,
    pub ignored: Vec<IgnoreRule>,
    /// The kinds whose health a script decides.
    pub custom_health: BTreeSet<String>,
    /// Whether kustomize may render charts.
    pub enables_helm: bool,
    /// Whether kustomize may read files outside its directory.
    pub loads_outside_files: bool,
    /// Whether the controller compares with the result of a dry run.
    pub diffs_on_server: bool,
}

fn any_matches(patterns: &[String], value: &str) -> bool {
    patterns.is_empty() || patterns.iter().any(|pattern| matches(pattern, value))
}

impl ResourceFilter {
    fn has(&self, group: &str, kind: &str, server: &str) -> bool {
        any_matches(&self.api_groups, group)
            && any_matches(&self.kinds, kind)
            && any_matches(&self.clusters, server)
    }
}

impl Settings {
    pub(crate) fn label_key(&self) -> &str {
        self.label_key.as_deref().unwrap_or(INSTANCE_LABEL)
    }

    /// Whether Argo CD drops the manifests of a kind for the cluster with this URL. Settings that are not
    /// known leave that open only for a kind that is excluded by default.
    pub(crate) fn excludes(&self, group: &str, kind: &str, server: &str) -> Option<bool> {
        let is_among =
            |list: &[(&str, &str)]| list.contains(&(group, kind)) || list.contains(&(group, "*"));
        let is_in = |filters: &[ResourceFilter]| {
            filters.iter().any(|filter| filter.has(group, kind, server))
        };
        let mut inclusions = self.inclusions.iter();
        let is_left_out = inclusions.any(|filter| any_matches(&filter.clusters, server))
            && !is_in(&self.inclusions);
        match &self.exclusions {
            _ if is_among(&ALWAYS_EXCLUDED) || is_left_out => Some(true),
            Some(exclusions) => Some(is_in(exclusions)),
            None => (!is_among(&OFTEN_EXCLUDED)).then_some(false),
        }
    }
}
