//! The rclone sidecars, the library and the preferred nodes of a media application.

use serde::Serialize;
use serde_json::{Value, json};

use super::{
    ScaffoldError, Site, Syntax,
    library::{self, RemoteMount, Remotes},
    neighbours::{Usual, origin},
    resources,
};
use crate::{
    insight::{capacity::Footprint, fuse::StopHook},
    new::advise,
};

/// The prefix of a sidecar's name, before the name of its rclone remote.
const PREFIX: &str = "rclone-";
/// Where the sidecars mount if neither the checkout nor the profile says.
const DEFAULT_MOUNT: &str = "/mnt/media";
/// Where a writable sidecar mounts the PVC with its cache.
pub(super) const CACHE: &str = "/var/cache/rclone";
/// The remotes whose usual directory is not their name.
const DIRECTORIES: [(&str, &str); 2] = [("zurg", "__all__"), ("torbox", "torrents")];

/// Options for a media application.
#[derive(Clone, Debug, Default)]
pub(crate) struct MediaOptions {
    /// Whether it is a media application although the profile does not list it.
    pub enabled: bool,
    /// rclone remotes in addition to those of the neighbours or the profile.
    pub remotes: Vec<String>,
    /// The remotes that the application may write to. The others are mounted read-only.
    pub writable: Vec<String>,
    /// The size of the PVC in which written files wait for their upload.
    pub upload_cache: Option<String>,
    pub rclone_image: Option<String>,
}

/// The values of a media application.
#[derive(Debug, Serialize)]
pub(super) struct Media<'a> {
    mount: &'a str,
    pub sidecars: Vec<Sidecar>,
    /// The pod's grace period, if a sidecar uploads.
    grace_seconds: Option<i64>,
    image: Option<&'a str>,
    resources: Value,
    nodes: Vec<String>,
    library: Option<Library>,
}

#[derive(Debug, Serialize)]
pub(super) struct Sidecar {
    name: String,
    remote: String,
    folder: String,
    directory: String,
    /// The directory of its cache, unless it is read-only.
    cache: Option<String>,
    pre_stop: String,
}

impl Sidecar {
    fn new(name: String, mount: RemoteMount) -> Self {
        Self {
            name,
            pre_stop: StopHook::detaching(&mount.directory).script,
            remote: mount.remote,
            folder: mount.folder,
            directory: mount.directory,
            cache: None,
        }
    }

    /// Returns the grace period that the uploads need.
    fn make_writable(&mut self) -> Option<i64> {
        let cache = format!("{CACHE}/{}", self.name);
        let hook = StopHook::uploading(&self.directory, Some(&cache), None);
        (self.cache, self.pre_stop) = (Some(cache), hook.script);
        hook.grace_seconds
    }
}

#[derive(Debug, Serialize)]
struct Library {
    claim: String,
    mount: String,
    read_only: bool,
    /// The NFS server and path of a new PV, or `None` if the PVC exists.
    export: Option<Value>,
}

impl Media<'_> {
    /// Whether a sidecar takes writes.
    pub(super) const fn uploads(&self) -> bool {
        self.grace_seconds.is_some()
    }

    /// Whether a directory is taken by the sidecars or the library.
    pub(super) fn mounts_at(&self, path: &str) -> bool {
        let own = self.library.as_ref().map(|library| library.mount.as_str());
        library::is_within(path, self.mount) || own == Some(path)
    }
}

impl MediaOptions {
    fn applies_to(&self, site: Site<'_>, name: &str) -> bool {
        let is_listed = site.profile.media.apps.iter().any(|app| app == name);
        self.enabled || !self.remotes.is_empty() || !self.writable.is_empty() || is_listed
    }

    /// Returns the namespace of the checkout's media PVC, which only pods there can mount. A
    /// namespace that is named after its workload is not joined.
    pub(super) fn shared_namespace<'a>(
        &self,
        site: Site<'a>,
        name: &str,
        notes: &mut Vec<String>,
    ) -> Option<&'a str> {
        if !self.applies_to(site, name) {
            return None;
        }
        let parent = parent(site, library::remotes(site, name).as_ref());
        let claim = library::claim(site, name, parent)?.declared;
        let namespace = claim.namespace.as_str();
        let mut workloads = site.declared("Deployment");
        let is_private = workloads.any(|one| one.name == namespace && one.namespace == namespace);
        if is_private || namespace == name {
            return None;
        }
        notes.push(format!(
            "Namespace {namespace}: from the media PVC in {}. -n chooses another.",
            claim.file
        ));
        Some(namespace)
    }

    /// Returns the values, or `None` if the application is not a media application.
    pub(super) fn resolve<'a>(
        &'a self,
        site: Site<'a>,
        (namespace, name): (&str, &str),
        sidecar_size: &Footprint,
        notes: &mut Vec<String>,
    ) -> Result<Option<Media<'a>>, ScaffoldError> {
        if !self.applies_to(site, name) {
            return Ok(None);
        }
        let usual = library::remotes(site, namespace);
        let mount = parent(site, usual.as_ref());
        Syntax::AbsolutePath.check("the profile's media.mount", mount)?;
        let source = usual.as_ref().map_or("the profile", |usual| usual.file);
        let usual = usual.map(|usual| usual.value.mounts);
        let mut sidecars = self.sidecars(site, name, mount, usual)?;
        let mut grace_seconds = None;
        for remote in &self.writable {
            let sidecar = sidecars.iter_mut().find(|one| one.remote == *remote);
            let sidecar = sidecar.ok_or(ScaffoldError::Invalid {
                origin: "--writable",
                expected: "a remote that a sidecar mounts; --remote adds one",
            })?;
            grace_seconds = sidecar.make_writable();
        }
        let library = library_of(site, (namespace, name), mount, notes);
        if sidecars.is_empty() && library.as_ref().is_none_or(|one| one.export.is_some()) {
            return Err(ScaffoldError::Missing {
                flag: "--remote",
                reason: "neither the checkout nor the profile has rclone sidecars",
            });
        }
        let inherited = sidecars.iter();
        let inherited = inherited.filter(|sidecar| !self.remotes.contains(&sidecar.remote));
        let directories: Vec<&str> = inherited.map(|one| one.directory.as_str()).collect();
        if !directories.is_empty() {
            let what = format!("rclone mounts at {}", directories.join(" and "));
            notes.push(origin(&what, source));
        }
        if !sidecars.is_empty() {
            notes.push("The rclone sidecars are privileged, as FUSE requires. `policy` reports that with low severity, and the namespace's Pod Security level must allow it.".into());
        }
        if sidecars.iter().any(|sidecar| sidecar.cache.is_none()) {
            notes.push("A remote is mounted read-only, unless --writable names it.".into());
        }
        Ok(Some(Media {
            mount,
            sidecars,
            grace_seconds,
            image: self.rclone_image.as_deref(),
            resources: resources::of_container(sidecar_size),
            nodes: advise::fast_nodes(site.profile),
            library,
        }))
    }

    /// Returns the neighbours' sidecars or else the profile's, and those for `--remote`.
    fn sidecars(
        &self,
        site: Site<'_>,
        app: &str,
        mount: &str,
        usual: Option<Vec<RemoteMount>>,
    ) -> Result<Vec<Sidecar>, ScaffoldError> {
        let named = |name: String| {
            let remote = name.strip_prefix(PREFIX).unwrap_or(&name).to_owned();
            let known = DIRECTORIES.iter().find(|(known, _)| *known == remote);
            let directory = known.map_or(remote.as_str(), |(_, directory)| *directory);
            let mount = RemoteMount {
                directory: format!("{mount}/{directory}"),
                folder: String::new(),
                remote,
            };
            Sidecar::new(name, mount)
        };
        let mut all: Vec<(&'static str, Sidecar)> = Vec::new();
        match usual {
            Some(mounts) => all.extend(mounts.into_iter().map(|mount| {
                let sidecar = Sidecar::new(format!("{PREFIX}{}", mount.remote), mount);
                ("the name of a neighbour's rclone remote", sidecar)
            })),
            None => all.extend(
                site.profile
                    .media
                    .sidecars
                    .iter()
                    .map(|name| ("the profile's media.sidecars", named(name.clone()))),
            ),
        }
        let given = self.remotes.iter();
        all.extend(given.map(|remote| ("--remote", named(format!("{PREFIX}{remote}")))));
        let mut sidecars: Vec<Sidecar> = Vec::new();
        for (origin, sidecar) in all {
            Syntax::Label.check(origin, &sidecar.name)?;
            if sidecar.name == app {
                return Err(ScaffoldError::DuplicateContainer(sidecar.name));
            }
            if sidecars.iter().all(|other| other.name != sidecar.name) {
                sidecars.push(sidecar);
            }
        }
        Ok(sidecars)
    }
}

/// Returns the directory that holds the sidecars' mounts.
fn parent<'a>(site: Site<'a>, usual: Option<&Usual<'a, Remotes<'a>>>) -> &'a str {
    match (usual, site.profile.media.mount.trim_end_matches('/')) {
        (Some(usual), _) => usual.value.parent,
        (None, "") => DEFAULT_MOUNT,
        (None, mount) => mount,
    }
}

/// Returns the namespace's media PVC, otherwise a new one for the neighbours' or the profile's export.
fn library_of(
    site: Site<'_>,
    (namespace, name): (&str, &str),
    parent: &str,
    notes: &mut Vec<String>,
) -> Option<Library> {
    let claim = library::claim(site, namespace, parent);
    let default_mount = format!("{parent}/local");
    if let Some(claim) = claim.filter(|claim| claim.declared.namespace == namespace) {
        let (mount, read_only) = claim.mount.unwrap_or((default_mount.as_str(), true));
        let what = format!("Media PVC {}, mounted at {mount}", claim.declared.name);
        notes.push(origin(&what, &claim.declared.file));
        if !read_only {
            notes.push("The pod gets no fsGroup, because that could change the group of every file in the library. Its own PVC must be writable for its UID.".into());
        }
        return Some(Library {
            claim: claim.declared.name.clone(),
            mount: mount.to_owned(),
            read_only,
            export: None,
        });
    }
    let media = &site.profile.media;
    let in_profile = (!media.server.is_empty() && !media.path.is_empty()).then_some(Usual {
        value: (media.server.as_str(), media.path.as_str()),
        file: "the profile",
    });
    let export = claim.and_then(|claim| library::export(site, claim.declared));
    if let Some(claim) = claim {
        notes.push(format!(
            "Media PVC {} can be mounted only in its namespace, which -n {} chooses.",
            claim.declared.name, claim.declared.namespace
        ));
    }
    let export = export.or(in_profile)?;
    let (server, path) = export.value;
    notes.push(origin(&format!("NFS export {server}:{path}"), export.file));
    Some(Library {
        claim: format!("{name}-library"),
        mount: default_mount,
        read_only: true,
        export: Some(json!({"server": server, "path": path})),
    })
}
