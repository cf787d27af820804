//! Charts from Helm repositories, which are kept in the program's own cache.

use std::{
    fmt, fs,
    path::{Path, PathBuf},
    process::Command,
};

use sha2::{Digest, Sha256};

use crate::{
    gitops::{
        error::SourceError,
        source::tool::{self, CheckRun},
    },
    text::git_url::without_credentials,
};

/// The root of a cache that holds nothing.
const NOWHERE: &str = "/dev/null";
/// Phrases with which a pull fails if the artifact is something other than a chart.
const NOT_A_CHART: [&str; 3] = [
    "mediatype",
    "minimum number of descriptors",
    "no Chart.yaml",
];

/// A chart in a Helm repository or an OCI registry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gitops) struct Remote {
    repository: String,
    pub name: String,
    /// A version, a range, or `""` for the latest.
    version: String,
}

impl Remote {
    pub(in crate::gitops) fn new(repository: &str, name: &str, version: &str) -> Self {
        Self {
            repository: without_credentials(repository.trim_end_matches('/')),
            name: name.into(),
            version: version.into(),
        }
    }

    /// Whether it names one version, so that a copy cannot become outdated.
    pub(in crate::gitops) fn is_pinned(&self) -> bool {
        let mut release = self.version.trim_start_matches('v').split(['-', '+']);
        let numbers = release.next().unwrap_or_default().split('.');
        let numbers: Vec<_> = numbers.map(str::parse::<u64>).collect();
        numbers.len() == 3 && numbers.iter().all(Result::is_ok) && !self.version.contains(' ')
    }

    /// Returns the arguments of `helm pull`, or `None` if they could name a file or a Helm plugin.
    fn arguments(&self) -> Option<Vec<String>> {
        let Self {
            repository, name, ..
        } = self;
        let is_word = |part: &str| part.starts_with(|c: char| c.is_ascii_alphanumeric());
        if !name.split('/').all(is_word) || name.contains(':') {
            return None;
        }
        let alias = repository.strip_prefix('@');
        let alias = alias.or_else(|| repository.strip_prefix("alias:"));
        let mut arguments = match (alias, repository.split_once("://")) {
            (Some(alias), None) if is_word(alias) => vec![format!("{alias}/{name}")],
            (None, Some(("http" | "https", _))) => {
                vec![name.clone(), format!("--repo={repository}")]
            }
            (None, Some(("oci", _))) if self.version.starts_with("sha256:") => {
                return Some(vec![format!("{repository}/{name}@{}", self.version)]);
            }
            (None, Some(("oci", _))) => vec![format!("{repository}/{name}")],
            // An Application names a registry without a scheme.
            (None, None) if is_word(repository) => vec![format!("oci://{repository}/{name}")],
            _ => return None,
        };
        if !self.version.is_empty() {
            arguments.push(format!("--version={}", self.version));
        }
        Some(arguments)
    }
}

impl fmt::Display for Remote {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let chart = format!("{} {}", self.name, self.version);
        write!(out, "{} of {}", chart.trim_end(), self.repository)
    }
}

/// The directory of pulled charts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ChartCache {
    pub dir: Option<PathBuf>,
    pub mode: CacheMode,
    /// Set for the check of a push, which also fetches from Git.
    pub run: Option<CheckRun>,
}

/// Which charts a cache provides.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum CacheMode {
    /// Only those that it has and that cannot be outdated.
    Pinned,
    /// Those that it has.
    #[default]
    Cached,
    /// Any: the user has agreed that charts are pulled.
    Fetch,
}

impl ChartCache {
    /// Returns the check that may fetch remote bases and Git sources.
    pub(in crate::gitops) fn fetching_run(&self) -> Option<&CheckRun> {
        if self.mode == CacheMode::Fetch {
            self.run.as_ref()
        } else {
            None
        }
    }

    /// Returns the directory that has the chart once it is pulled.
    pub(in crate::gitops) fn path(&self, chart: &Remote) -> PathBuf {
        let id = format!("{}\n{}\n{}", chart.repository, chart.name, chart.version);
        let hash = hex::encode(Sha256::digest(id));
        let name = chart
            .name
            .replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        let root = self.dir.as_deref().unwrap_or(Path::new(NOWHERE));
        root.join(format!("{name}-{}", &hash[..32]))
    }

    pub(in crate::gitops) fn has(&self, chart: &Remote) -> bool {
        self.path(chart).join("Chart.yaml").is_file()
    }

    /// Pulls a chart, and replaces any earlier copy. An interrupted pull leaves no part of a chart.
    pub(in crate::gitops) fn pull(&self, chart: &Remote) -> Result<(), String> {
        let arguments = chart
            .arguments()
            .ok_or("expected a chart's name, and an http, https or oci repository")?;
        let root = self.dir.as_deref().ok_or("there is no cache directory")?;
        let in_cache = |err: std::io::Error| format!("cannot write to {}: {err}", root.display());
        fs::create_dir_all(root).map_err(in_cache)?;
        let staging = tempfile::tempdir_in(root).map_err(in_cache)?;
        let mut command = Command::new("helm");
        command.args(["pull", "--untar"]).args(arguments);
        command.current_dir(staging.path());
        tool::download(&mut command, staging.path(), "it", self.run.as_ref())
            .ok_or("helm is not installed")??;

        let entries = fs::read_dir(staging.path()).map_err(in_cache)?;
        let mut dirs = entries.flatten().map(|entry| entry.path());
        let pulled = dirs.find(|dir| dir.join("Chart.yaml").is_file());
        let pulled = pulled.ok_or("the archive has no Chart.yaml")?;
        let path = self.path(chart);
        if path.exists() {
            fs::rename(&path, staging.path().join(".replaced")).map_err(in_cache)?;
        }
        fs::rename(pulled, path).map_err(in_cache)
    }
}

/// Returns the error for a chart that `helm pull` did not get.
pub(in crate::gitops) fn not_pulled(chart: &Remote, message: &str) -> SourceError {
    if chart.repository.starts_with("oci://")
        && NOT_A_CHART.iter().any(|phrase| message.contains(phrase))
    {
        return SourceError::InRegistry(format!("{}/{}", chart.repository, chart.name));
    }
    SourceError::ChartNotPulled {
        // Helm says so after it has read the repository's index.
        is_absent: message.contains("not found in") && message.ends_with("repository"),
        chart: chart.to_string(),
        message: without_credentials(message),
    }
}
