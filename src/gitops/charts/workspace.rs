//! What all versions of one draft share about their charts.

use std::{
    path::PathBuf,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use serde_json::Value;

use super::{
    cache::{CacheMode, ChartCache, Remote, not_pulled},
    output::Output,
};
use crate::{
    domain::edit::FieldEdit,
    gitops::{error::SourceError, patch::FileChange, source::place::Place},
};

/// The chart cache, and the results of Helm's runs.
#[derive(Clone, Debug, Default)]
pub(in crate::gitops) struct Workspace {
    pub(in crate::gitops) cache: ChartCache,
    /// The APIs of the cluster, as far as they are known.
    pub(in crate::gitops) api_versions: Arc<[String]>,
    /// The version of its Kubernetes, or `""`.
    pub(in crate::gitops) kube_version: String,
    runs: Arc<Mutex<Runs>>,
}

#[derive(Debug, Default)]
struct Runs {
    pulls: Vec<(Remote, Result<(), String>)>,
    renderings: Vec<Arc<LastRun>>,
}

/// The latest rendering of a release.
#[derive(Debug)]
pub(in crate::gitops) struct LastRun {
    pub release: Place,
    pub changes: Vec<FileChange>,
    pub application_edits: Vec<FieldEdit>,
    pub output: Output,
    /// The fields that differ between two runs, as JSON pointers into the list of objects, with the
    /// values of the first run.
    pub random: Vec<(String, Value)>,
}

impl Workspace {
    pub(in crate::gitops) fn new(cache: &ChartCache) -> Self {
        Self {
            cache: cache.clone(),
            ..Self::default()
        }
    }

    fn runs(&self) -> MutexGuard<'_, Runs> {
        self.runs.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the directory of a chart. If that is allowed, the chart is pulled, at most once.
    pub(in crate::gitops) fn require(&self, chart: &Remote) -> Result<PathBuf, SourceError> {
        let cache = &self.cache;
        if cache.mode == CacheMode::Pinned && !chart.is_pinned() {
            return Err(SourceError::Untraceable {
                what: format!("the chart {chart}"),
                reason: "its version is not pinned".into(),
            });
        }
        if cache.has(chart) && (chart.is_pinned() || cache.mode == CacheMode::Cached) {
            return Ok(cache.path(chart));
        }
        if cache.mode != CacheMode::Fetch {
            let chart = chart.to_string();
            return Err(SourceError::ChartMissing { chart });
        }
        let mut runs = self.runs();
        let earlier = runs.pulls.iter().find(|(pulled, _)| pulled == chart);
        let earlier = earlier.map(|(_, result)| result.clone());
        let result = earlier.unwrap_or_else(|| {
            let result = cache.pull(chart);
            runs.pulls.push((chart.clone(), result.clone()));
            result
        });
        result.map_err(|message| not_pulled(chart, &message))?;
        Ok(cache.path(chart))
    }

    pub(in crate::gitops) fn last_run(&self, release: &Place) -> Option<Arc<LastRun>> {
        let runs = self.runs();
        let found = runs.renderings.iter().find(|run| run.release == *release);
        found.cloned()
    }

    pub(in crate::gitops) fn record(&self, run: LastRun) {
        let mut runs = self.runs();
        runs.renderings.retain(|old| old.release != run.release);
        runs.renderings.push(Arc::new(run));
    }
}
