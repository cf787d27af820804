//! Replaces the files of a checkout's Helm charts with what they render.

use std::path::{Path, PathBuf};

use super::Manifests;
use crate::{
    domain::CompactSort,
    gitops::{DeployedDirectory, comparison::DeployedPaths},
};

/// The most levels of Applications whose charts render further Applications.
const MAX_LEVELS: usize = 8;

/// A chart that is not part of another.
pub(super) struct ChartDir {
    pub path: String,
    /// Whether its templates declare Applications, which may give other charts their values.
    has_applications: bool,
}

impl ChartDir {
    /// Whether only Helm can read a file.
    pub(super) fn owns(&self, file: &str) -> bool {
        let inside = Path::new(file).strip_prefix(&self.path);
        let dirs = ["templates", "charts", "crds"];
        inside.is_ok_and(|inside| dirs.iter().any(|dir| inside.starts_with(dir)))
    }
}

impl Manifests {
    /// Finds the charts, and leaves out their files.
    pub(super) fn take_charts(&mut self) {
        let files = self.texts.keys().map(Path::new);
        let metadata = files.filter(|file| file.ends_with("Chart.yaml"));
        let mut dirs: Vec<PathBuf> = metadata.flat_map(Path::parent).map(Into::into).collect();
        // A chart comes before its subcharts.
        dirs.compact_sort();
        for dir in dirs {
            let path = dir.to_string_lossy().into_owned();
            if self.charts.iter().any(|parent| parent.owns(&path)) {
                continue;
            }
            let mut chart = ChartDir {
                path,
                has_applications: false,
            };
            self.texts.retain(|file, text| {
                let is_own = chart.owns(file);
                chart.has_applications |= is_own && text.contains("kind: Application");
                !is_own
            });
            self.charts.push(chart);
        }
    }

    pub(super) fn chart_paths(&self) -> Vec<String> {
        self.charts.iter().map(|chart| chart.path.clone()).collect()
    }

    /// Renders the charts of the Applications, and then every other chart with its own values.
    pub(super) fn render_charts(
        &mut self,
        directory: &mut DeployedDirectory,
        deployed: Option<&DeployedPaths>,
    ) {
        let paths = self.chart_paths();
        let mut next = self.render_applications(directory, 0);
        for has_applications in [true, false] {
            for (index, path) in paths.iter().enumerate() {
                if !self.charts[index].has_applications
                    && deployed.is_some_and(|deployed| !deployed.files.contains(path))
                {
                    self.undeployed.insert(path.clone());
                    continue;
                }
                if self.charts[index].has_applications == has_applications
                    && let Some(result) = directory.chart_with_defaults(path)
                {
                    self.add_output(result, None);
                    next = self.render_applications(directory, next);
                }
            }
        }
    }

    /// Renders the charts of the Applications from the manifest `next` on. Returns where it stopped.
    fn render_applications(&mut self, directory: &mut DeployedDirectory, mut next: usize) -> usize {
        for _ in 0..MAX_LEVELS {
            let level = next..self.all.len();
            next = level.end;
            for index in level {
                if self.all[index].text("/kind") != "Application" {
                    continue;
                }
                for result in directory.charts_of(&self.all[index].value) {
                    self.add_output(result, Some(index));
                }
            }
        }
        next
    }
}
