//! What a commit means for an Application whose chart comes from a Helm repository.

use std::fs;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{
    domain::BeforeAfter,
    gitops::{
        Build, CacheMode, Checkouts,
        charts::{ChartCache, Remote},
        comparison::{
            AppScope, Branch, BuildError, Built, IfUnfollowed, RepoDiff, Revisions, Version,
        },
        tests::repo::{Repo, URL, is_installed},
    },
};

const CHARTS: &str = "https://charts.example.com";
const TEMPLATE: &str = "{{ if .Values.keep }}
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}}
{{ end }}";

/// A repository, the `sources` of its Application, and values that remove the PVC.
struct Layout {
    repo: Repo,
    sources: Value,
    without_pvc: &'static str,
}

/// Returns `helmCharts`, a wrapper chart, and a remote chart with values in Git.
fn layouts(version: &str) -> Vec<Layout> {
    if !is_installed("helm") || !is_installed("kustomize") {
        return Vec::new();
    }
    let chart = format!("name: web, version: '{version}'");
    let entry = format!("helmCharts: [{{{chart}, repo: '{CHARTS}', valuesFile: values.yaml}}]");
    let wrapper = format!(
        "{{apiVersion: v2, name: app, version: 1.0.0, \
         dependencies: [{{{chart}, repository: '{CHARTS}'}}]}}"
    );
    let in_git = json!([{"repoURL": URL, "path": "app", "targetRevision": "main"}]);
    let remote = json!([
        {"repoURL": CHARTS, "chart": "web", "targetRevision": version,
            "helm": {"valueFiles": ["$git/app/values.yaml"]}},
        {"repoURL": URL, "targetRevision": "main", "ref": "git"},
    ]);
    [
        ("app/kustomization.yaml", &*entry, &in_git, "keep: false"),
        ("app/Chart.yaml", &*wrapper, &in_git, "web: {keep: false}"),
        ("app/README.md", "", &remote, "keep: false"),
    ]
    .into_iter()
    .filter_map(|(file, text, sources, without_pvc)| {
        Some(Layout {
            repo: Repo::new(&[(file, text), ("app/values.yaml", "other: 1")])?,
            sources: sources.clone(),
            without_pvc,
        })
    })
    .collect()
}

fn cache_with(version: &str) -> TempDir {
    let dir = TempDir::new().unwrap();
    let cache = ChartCache {
        dir: Some(dir.path().into()),
        ..ChartCache::default()
    };
    let chart = cache.path(&Remote::new(CHARTS, "web", version));
    fs::create_dir_all(chart.join("templates")).unwrap();
    for (file, text) in [
        ("Chart.yaml", "{apiVersion: v2, name: web, version: 1.0.0}"),
        ("values.yaml", "keep: true"),
        ("templates/pvc.yaml", TEMPLATE),
    ] {
        fs::write(chart.join(file), text).unwrap();
    }
    dir
}

impl Layout {
    /// Commits a file on top of the commit to which the Application is synced.
    fn diff(&self, file: &str, text: &str, cache: Option<&TempDir>) -> Option<BeforeAfter<Built>> {
        let synced = self.repo.git(&["rev-parse", "HEAD"]);
        self.repo.write(file, text);
        let head = self.repo.commit();
        let sources = self.sources.as_array().unwrap().iter();
        let revisions = sources.map(|source| {
            if source["chart"].is_null() {
                &*synced
            } else {
                "1.0.0"
            }
        });
        let application = json!({
            "metadata": {"name": "shop"},
            "spec": {"sources": self.sources, "destination": {"namespace": "shop"}},
            "status": {"sync": {"status": "Synced", "revisions": revisions.collect::<Vec<_>>()}},
        });
        let branch = Branch {
            urls: vec![URL.into()],
            name: "main".into(),
            is_default: true,
        };
        let charts = ChartCache {
            dir: cache.map(|dir| dir.path().into()),
            mode: CacheMode::Pinned,
            run: None,
        };
        let revisions = Revisions {
            root: self.repo.root().into(),
            base: Version::Commit(synced),
            head: Version::Commit(head),
            branch,
            if_unfollowed: IfUnfollowed::Unchanged,
        };
        RepoDiff::new(
            revisions,
            AppScope::Cluster,
            vec![application],
            Checkouts {
                charts,
                ..Checkouts::default()
            },
        )
        .unwrap()
        .apps
        .remove(0)
        .builds
    }

    fn remove_pvc(&self, cache: Option<&TempDir>) -> Option<BeforeAfter<Built>> {
        self.diff("app/values.yaml", self.without_pvc, cache)
    }
}

#[test]
fn a_cached_chart_shows_what_a_commit_removes() {
    let cache = cache_with("1.0.0");
    for layout in layouts("1.0.0") {
        let diff = layout.remove_pvc(Some(&cache));
        let Some(BeforeAfter {
            before: Ok(Build {
                objects: before, ..
            }),
            after: Ok(Build { objects: after, .. }),
        }) = &diff
        else {
            panic!("{diff:?}");
        };
        assert_eq!(before[0]["kind"], "PersistentVolumeClaim");
        assert_eq!((before.len(), after.len()), (1, 0));
    }
}

#[test]
fn a_commit_to_other_files_needs_no_chart() {
    for layout in layouts("1.0.0") {
        let diff = layout.diff("other/values.yaml", "keep: false", None);
        assert!(diff.is_none(), "{diff:?}");
    }
}

#[test]
fn a_missing_or_unpinned_chart_leaves_the_result_unknown() {
    let cache = cache_with("1.x");
    for (version, expected) in [("1.0.0", "nor in the cache"), ("1.x", "not pinned")] {
        for layout in layouts(version) {
            let diff = layout.remove_pvc(Some(&cache));
            let after = diff.as_ref().map(|builds| &builds.after);
            let is_expected = matches!(after, Some(Err(BuildError::Unknown(why)) | Ok(Build { approximation: Some(why), .. })) if why.contains(expected));
            assert!(is_expected, "{diff:?}");
        }
    }
}
