//! The rclone sidecars, the library and the preferred nodes of a media application.

use serde::Serialize;
use serde_json::{Value, json};

use super::{ScaffoldError, Site, Syntax, resources};
use crate::insight::{advise, capacity::Footprint};

/// The prefix of a sidecar's name, before the name of its rclone remote.
const PREFIX: &str = "rclone-";
/// Where the sidecars mount if the profile does not say.
const DEFAULT_MOUNT: &str = "/mnt/media";

/// Options for a media application.
#[derive(Clone, Debug, Default)]
pub(crate) struct MediaOptions {
    /// Whether it is a media application although the profile does not list it.
    pub enabled: bool,
    /// rclone remotes in addition to those of the profile's sidecars.
    pub remotes: Vec<String>,
    pub rclone_image: Option<String>,
}

/// The values of a media application.
#[derive(Debug, Serialize)]
pub(super) struct Media<'a> {
    pub mount: &'a str,
    pub sidecars: Vec<Sidecar>,
    image: Option<&'a str>,
    resources: Value,
    nodes: Vec<String>,
    library: Option<Value>,
}

#[derive(Debug, Serialize)]
pub(super) struct Sidecar {
    name: String,
    remote: String,
}

impl MediaOptions {
    /// Returns the values, or `None` if the application is not a media application.
    pub(super) fn resolve<'a>(
        &'a self,
        site: Site<'a>,
        name: &str,
        sidecar_size: &Footprint,
        notes: &mut Vec<String>,
    ) -> Result<Option<Media<'a>>, ScaffoldError> {
        let media = &site.profile.media;
        if !self.enabled && self.remotes.is_empty() && !media.apps.iter().any(|app| app == name) {
            return Ok(None);
        }
        let mount = Some(media.mount.trim_end_matches('/')).filter(|mount| !mount.is_empty());
        let has_library = !media.server.is_empty() && !media.path.is_empty();
        notes.push("The rclone sidecars are privileged, as FUSE requires. `policy` reports that with low severity, and the namespace's Pod Security level must allow it.".into());
        Ok(Some(Media {
            mount: Syntax::AbsolutePath
                .check("the profile's media.mount", mount.unwrap_or(DEFAULT_MOUNT))?,
            sidecars: self.sidecars(site, name)?,
            image: self.rclone_image.as_deref(),
            resources: resources::of_container(sidecar_size),
            nodes: advise::fast_nodes(site.profile),
            library: has_library.then(|| json!({"server": media.server, "path": media.path})),
        }))
    }

    fn sidecars(&self, site: Site<'_>, app: &str) -> Result<Vec<Sidecar>, ScaffoldError> {
        let listed = site.profile.media.sidecars.iter();
        let listed = listed.map(|name| ("the profile's media.sidecars", name.clone()));
        let given = (self.remotes.iter()).map(|remote| ("--remote", format!("{PREFIX}{remote}")));
        let mut sidecars: Vec<Sidecar> = Vec::new();
        for (origin, name) in listed.chain(given) {
            Syntax::Label.check(origin, &name)?;
            if name == app {
                return Err(ScaffoldError::DuplicateContainer(name));
            }
            if sidecars.iter().all(|sidecar| sidecar.name != name) {
                let remote = name.strip_prefix(PREFIX).unwrap_or(&name).to_owned();
                sidecars.push(Sidecar { name, remote });
            }
        }
        if sidecars.is_empty() {
            return Err(ScaffoldError::Missing {
                flag: "--remote",
                reason: "the profile lists no rclone sidecars",
            });
        }
        Ok(sidecars)
    }
}
