//! The settings of an Application that decide the fates of its objects.

use serde_json::Value;

use super::options::value_of;
use crate::domain::{
    App,
    declared::manifest::{auto_prune, kind},
    installation::Release,
    json::texts,
};

/// The finalizer with which an Application takes its objects with it.
pub(crate) const APP_FINALIZER: &str = "resources-finalizer.argocd.argoproj.io";

/// Whether an Application with these finalizers takes its objects with it.
pub(crate) fn cascades<'a>(finalizers: impl IntoIterator<Item = &'a str>) -> bool {
    finalizers
        .into_iter()
        .any(|finalizer| finalizer.starts_with(APP_FINALIZER))
}

/// The flags of one sync.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct SyncFlags {
    pub prune: bool,
    pub force: bool,
    pub replace: bool,
}

/// What happens to the Application.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Sync(SyncFlags),
    Deletion { cascades: bool },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SyncPolicy {
    pub(super) step: Step,
    options: Vec<String>,
    /// Whether auto-sync stops, because it would prune everything.
    pub(super) is_refused_as_empty: bool,
    /// The version of Argo CD, if it is known.
    version: Option<Release>,
}

impl SyncPolicy {
    fn new<'a>(step: Step, options: impl IntoIterator<Item = &'a str>) -> Self {
        Self {
            step,
            options: options.into_iter().map(String::from).collect(),
            is_refused_as_empty: false,
            version: None,
        }
    }

    /// A sync that prunes, by an Application of which no more is known.
    pub(crate) fn pruning() -> Self {
        Self::new(
            Step::Sync(SyncFlags {
                prune: true,
                ..SyncFlags::default()
            }),
            [],
        )
    }

    pub(crate) fn for_app(app: &App, step: Step) -> Self {
        Self::new(step, app.sync_options.iter().map(|option| &**option))
    }

    /// The next sync that nobody asks for. An ApplicationSet prunes Applications, with or without auto-sync.
    pub(crate) fn automatic(app: &Value, has_manifests: bool) -> Self {
        let policy = &app["spec"]["syncPolicy"];
        let is_set = kind(app) == "ApplicationSet";
        let prune = if is_set {
            !matches!(
                policy["applicationsSync"].as_str(),
                Some("create-only" | "create-update")
            )
        } else {
            auto_prune(app) == Some(true)
        };
        let flags = SyncFlags {
            prune,
            ..SyncFlags::default()
        };
        Self {
            is_refused_as_empty: !is_set
                && !has_manifests
                && policy["automated"]["allowEmpty"] != true,
            ..Self::new(Step::Sync(flags), texts(&policy["syncOptions"]))
        }
    }

    /// The deletion of an Application or an ApplicationSet. The latter owns its Applications.
    pub(crate) fn deletion(app: &Value) -> Self {
        let cascades =
            kind(app) == "ApplicationSet" || cascades(texts(&app["metadata"]["finalizers"]));
        Self::new(
            Step::Deletion { cascades },
            texts(&app["spec"]["syncPolicy"]["syncOptions"]),
        )
    }

    pub(crate) const fn on_argocd(mut self, version: Option<Release>) -> Self {
        self.version = version;
        self
    }

    /// Whether Argo CD has what a release has brought, if that is known.
    pub(super) fn is_at_least(&self, release: Release) -> Option<bool> {
        self.version.map(|version| version >= release)
    }

    pub(crate) const fn prunes(&self) -> bool {
        matches!(self.step, Step::Sync(SyncFlags { prune: true, .. }))
    }

    pub(super) fn option(&self, name: &str) -> Option<&str> {
        value_of(self.options.iter().map(|option| option.trim()), name)
    }
}
