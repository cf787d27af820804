//! Reads the keys of `argocd-cm`.

use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::{
    domain::{
        installation::{IgnoreRule, Settings, Tracking},
        json::text,
    },
    text::git_url::without_credentials,
    yaml,
};

const CUSTOMIZATIONS: &str = "resource.customizations";

/// Returns the settings of an Argo CD from the data of its `argocd-cm`.
pub(crate) fn settings_of(data: &Value) -> Settings {
    let mut settings = Settings {
        is_whole: true,
        exclusions: Some(Vec::new()),
        ..Settings::default()
    };
    overlay_settings(&mut settings, data);
    settings
}

/// Sets what some keys of `argocd-cm` say, and leaves the rest as it is.
pub(crate) fn overlay_settings(settings: &mut Settings, data: &Value) {
    for (key, value) in data.as_object().into_iter().flatten() {
        match (&**key, text(value).trim()) {
            ("application.resourceTrackingMethod" | "application.instanceLabelKey", "") => {}
            ("application.resourceTrackingMethod", "label") => {
                settings.tracking = Some(Tracking::Label);
            }
            ("application.resourceTrackingMethod", _) => {
                settings.tracking = Some(Tracking::Annotation);
            }
            ("application.instanceLabelKey", label) => settings.label_key = Some(label.into()),
            ("url", url) if !url.is_empty() => settings.urls.push(without_credentials(url)),
            ("additionalUrls", _) => {
                let urls: Vec<String> = parsed(value).unwrap_or_default();
                settings
                    .urls
                    .extend(urls.iter().map(|url| without_credentials(url)));
            }
            ("resource.exclusions", "") => settings.exclusions = Some(Vec::new()),
            ("resource.exclusions", _) => settings.exclusions = parsed(value),
            ("resource.inclusions", _) => settings.inclusions = parsed(value).unwrap_or_default(),
            (CUSTOMIZATIONS, _) => add_customizations(settings, value),
            (key, options) if key.starts_with("kustomize.buildOptions") => {
                settings.enables_helm |= options.contains("--enable-helm");
                settings.loads_outside_files |= options.contains("LoadRestrictionsNone");
            }
            (key, _) => {
                let name = key.strip_prefix(CUSTOMIZATIONS).unwrap_or_default();
                if let Some((what, kind)) = name.trim_start_matches('.').split_once('.') {
                    customize(settings, what, &kind.replace('_', "/"), value);
                }
            }
        }
    }
}

/// Parses a value that holds YAML.
fn parsed<T: DeserializeOwned>(value: &Value) -> Option<T> {
    let (mut documents, None) = yaml::manifests(text(value)) else {
        return None;
    };
    serde_json::from_value(documents.pop()?).ok()
}

/// Reads the older form, in which one key has the customizations of all kinds.
fn add_customizations(settings: &mut Settings, value: &Value) {
    let all: serde_json::Map<String, Value> = parsed(value).unwrap_or_default();
    for (kind, customizations) in &all {
        for (what, value) in customizations.as_object().into_iter().flatten() {
            customize(settings, what.trim_end_matches(".lua"), kind, value);
        }
    }
}

/// `target` is `GROUP/KIND`, a kind of the core group, or `all`.
fn customize(settings: &mut Settings, what: &str, target: &str, value: &Value) {
    let (group, kind) = match target {
        "all" => ("*", "*"),
        target => target.split_once('/').unwrap_or(("", target)),
    };
    match what {
        "health" => drop(settings.custom_health.insert(kind.into())),
        "ignoreDifferences" => {
            let Some(mut rule) = parsed::<IgnoreRule>(value) else {
                return;
            };
            rule.group = group.into();
            rule.kind = kind.into();
            let rules = &mut settings.ignored;
            rules.retain(|old| old.group != group || old.kind != kind);
            rules.push(rule);
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const SERVER: &str = "https://kubernetes.default.svc";

    #[test]
    fn only_a_kind_that_is_often_excluded_is_in_doubt_without_the_settings() {
        let unknown = Settings::default();
        assert_eq!(unknown.excludes("", "Endpoints", SERVER), None);
        assert_eq!(unknown.excludes("apps", "Deployment", SERVER), Some(false));
        assert_eq!(
            unknown.excludes("coordination.k8s.io", "Lease", SERVER),
            Some(true)
        );
        assert_eq!(
            settings_of(&json!({})).excludes("", "Endpoints", SERVER),
            Some(false)
        );
    }

    #[test]
    fn the_keys_of_argocd_cm_are_read() {
        let settings = settings_of(&json!({
            "application.resourceTrackingMethod": "label",
            "application.instanceLabelKey": "lab/app",
            "resource.exclusions": "- {apiGroups: ['*.dev'], kinds: ['*']}\n- {kinds: [Secret], clusters: ['https://east']}",
            "resource.customizations.ignoreDifferences.apps_Deployment": "jsonPointers: [/spec/replicas]",
            "resource.customizations": "PersistentVolumeClaim: {health.lua: return hs}",
            "kustomize.buildOptions": "--enable-helm",
        }));
        assert_eq!(settings.tracking, Some(Tracking::Label));
        assert_eq!(settings.label_key(), "lab/app");
        assert_eq!(settings.excludes("tekton.dev", "Task", SERVER), Some(true));
        assert_eq!(settings.excludes("", "Secret", SERVER), Some(false));
        assert_eq!(settings.ignored[0].group, "apps");
        assert!(settings.custom_health.contains("PersistentVolumeClaim"));
        assert!(settings.enables_helm && !settings.loads_outside_files);
        let only = settings_of(&json!({"resource.inclusions": "- {apiGroups: [apps]}"}));
        assert_eq!(only.excludes("", "Service", SERVER), Some(true));
    }
}
