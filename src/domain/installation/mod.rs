//! How one Argo CD is set up, as far as that decides what it does with a manifest.
//!
//! `None` always means "not known". The record is stored as JSON, so its fields keep their names.

mod ignored;
mod permissions;
mod project;
mod settings;

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use serde::{Deserialize, Serialize};

pub(crate) use self::{
    ignored::{IgnoreRule, Ignores},
    permissions::{
        GITOPS_CONTROLLER, MANAGED_BY, OPENSHIFT_GITOPS, may_write_as_admin, may_write_everywhere,
    },
    project::{Project, matches},
    settings::{Settings, Tracking},
};

/// The instances of Argo CD in one cluster, by their namespaces.
pub(crate) type Installations = BTreeMap<String, Installation>;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Installation {
    pub(crate) namespace: String,
    pub(crate) version: Option<Release>,
    pub(crate) helm: Option<Release>,
    pub(crate) kustomize: Option<Release>,
    pub(crate) settings: Settings,
    /// The AppProjects that are known, by name.
    pub(crate) projects: BTreeMap<String, Project>,
    /// Whether it has no others.
    pub(crate) has_all_projects: bool,
    /// The names and URLs of the other clusters that its Applications deploy to.
    pub(crate) destinations: BTreeSet<String>,
    /// Whether any other cluster than its own is registered.
    pub(crate) has_other_clusters: Option<bool>,
    /// The ServiceAccount of its application controller.
    pub(crate) controller: Option<String>,
    /// Whether that account may do everything.
    pub(crate) is_cluster_admin: Option<bool>,
    /// The URLs that its Applications read, without credentials.
    pub(crate) repositories: BTreeSet<String>,
}

/// A major and a minor version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Release {
    pub major: u32,
    pub minor: u32,
}

impl Release {
    /// From this Argo CD on, tracking is by annotation unless the settings say otherwise.
    pub(crate) const TRACKS_BY_ANNOTATION: Self = Self::new(3, 0);
    /// From this one on, `Force` and `Replace` also count on the live object.
    pub(crate) const READS_LIVE_OPTIONS: Self = Self::new(3, 3);
    /// From this one on, `Prune` and `Delete` also count on the Application.
    pub(crate) const READS_APP_OPTIONS: Self = Self::new(3, 4);

    pub(crate) const fn new(major: u32, minor: u32) -> Self {
        Self { major, minor }
    }

    /// Finds the first version in a text such as `v3.1.9+8665140` or `{Version:kustomize/v4.5.7`.
    pub(crate) fn find(text: &str) -> Option<Self> {
        let mut words = text.split(|c: char| !c.is_ascii_digit() && c != '.');
        words.find_map(|word| {
            let mut numbers = word.split('.');
            Some(Self::new(
                numbers.next()?.parse().ok()?,
                numbers.next()?.parse().ok()?,
            ))
        })
    }
}

impl fmt::Display for Release {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}.{}", self.major, self.minor)
    }
}

impl Installation {
    /// Returns how it marks its objects.
    pub(crate) fn tracking(&self) -> Option<Tracking> {
        let by_default = || match self.version? >= Release::TRACKS_BY_ANNOTATION {
            true => Some(Tracking::Annotation),
            false => Some(Tracking::Label),
        };
        let settings = &self.settings;
        settings
            .tracking
            .or_else(|| settings.is_whole.then(by_default)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_version_is_found_in_what_the_programs_print() {
        for (text, expected) in [
            ("v3.10.1+8665140", Some(Release::new(3, 10))),
            ("{Version:kustomize/v4.5.7 Go", Some(Release::new(4, 5))),
            ("v5.8.1 2026-02-09T16:15:27Z", Some(Release::new(5, 8))),
            ("latest", None),
        ] {
            assert_eq!(Release::find(text), expected, "{text}");
        }
    }

    #[test]
    fn the_default_tracking_needs_both_the_settings_and_the_version() {
        let tracking = |is_whole, version| {
            let settings = Settings {
                is_whole,
                ..Settings::default()
            };
            Installation {
                version,
                settings,
                ..Installation::default()
            }
            .tracking()
        };
        let [old, new] = [Release::new(2, 14), Release::new(3, 1)].map(Some);
        assert_eq!(tracking(true, old), Some(Tracking::Label));
        assert_eq!(tracking(true, new), Some(Tracking::Annotation));
        assert_eq!(tracking(true, None), None);
        assert_eq!(tracking(false, new), None);
    }
}
