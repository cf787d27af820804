//! How the checkout's media applications mount the library and their rclone remotes.

use serde_json::Value;

use super::{
    Site, Syntax,
    neighbours::{Usual, containers, pod_spec},
};
use crate::{
    domain::{
        CompactSort, Declared,
        json::{items, text},
    },
    insight::fuse::MountCommand,
};

/// The directory in which an rclone sidecar mounts a remote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct RemoteMount {
    pub remote: String,
    /// The part of the remote that is mounted; empty for all of it.
    pub folder: String,
    pub directory: String,
}

/// The sidecars of a workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Remotes<'a> {
    /// The mount point of the volume that holds the directories.
    pub parent: &'a str,
    pub mounts: Vec<RemoteMount>,
}

/// The PVC of the library.
#[derive(Clone, Copy, Debug)]
pub(super) struct Claim<'a> {
    pub declared: &'a Declared,
    /// Where a neighbour mounts it, and whether read-only.
    pub mount: Option<(&'a str, bool)>,
}

/// Returns the sidecars that most media applications have.
pub(super) fn remotes<'a>(site: Site<'a>, namespace: &str) -> Option<Usual<'a, Remotes<'a>>> {
    site.usual(namespace, |object| remotes_of(pod_spec(&object.manifest)?))
}

fn remotes_of(pod: &Value) -> Option<Remotes<'_>> {
    let sidecars = containers(pod).filter(|one| text(&one["image"]).contains("rclone"));
    let mut parent = None;
    let mut mounts = Vec::new();
    for sidecar in sidecars {
        let Some(mount) = remote_mount(sidecar) else {
            continue;
        };
        let paths = items(&sidecar["volumeMounts"]).iter();
        let mut paths = paths.map(|one| text(&one["mountPath"]).trim_end_matches('/'));
        let holder = paths.find(|path| is_within(&mount.directory, path));
        // Where each remote has a volume of its own, the one volume here holds them all.
        let holder = holder.and_then(|path| {
            if path == mount.directory {
                path.rsplit_once('/').map(|(dir, _)| dir)
            } else {
                Some(path)
            }
        });
        parent = parent.or(holder.filter(|path| Syntax::AbsolutePath.accepts(path)));
        if parent.is_some_and(|parent| is_within(&mount.directory, parent)) {
            mounts.push(mount);
        }
    }
    mounts.compact_sort_by(|a, b| a.remote.cmp(&b.remote));
    parent.map(|parent| Remotes { parent, mounts })
}

/// Returns what a container mounts, if a template can repeat it.
fn remote_mount(container: &Value) -> Option<RemoteMount> {
    let words = items(&container["command"]).iter();
    let words: Vec<&str> = words.chain(items(&container["args"])).map(text).collect();
    let variables = items(&container["env"]).iter();
    let variables = variables.map(|variable| (text(&variable["name"]), text(&variable["value"])));
    let MountCommand {
        remote,
        folder,
        directory,
        ..
    } = MountCommand::parse(&words, variables.collect())?;
    let is_known = Syntax::Label.accepts(&remote)
        && Syntax::AbsolutePath.accepts(&directory)
        && !folder.contains('$');
    is_known.then_some(RemoteMount {
        remote,
        folder,
        directory,
    })
}

/// Returns the library's PVC: one that is mounted in the media directory, or has the profile's
/// export, or is shared and named for it. One in `namespace` wins, then the one that is mounted most.
pub(super) fn claim<'a>(site: Site<'a>, namespace: &str, parent: &str) -> Option<Claim<'a>> {
    let claims = site.declared("PersistentVolumeClaim").filter(|claim| {
        Syntax::Subdomain.accepts(&claim.name) && Syntax::Label.accepts(&claim.namespace)
    });
    let candidates = claims.filter_map(|declared| {
        let mounts = mounts_of(site, declared);
        let in_parent = mounts.iter().find(|(path, _)| is_within(path, parent));
        let modes = declared.items("/spec/accessModes");
        let is_shared = modes.iter().any(|mode| text(mode).ends_with("Many"));
        let mut words = declared.name.split(['-', '.']);
        let is_named = words
            .clone()
            .any(|word| ["media", "library"].contains(&word))
            && !words.any(|word| ["config", "cache"].contains(&word));
        let has_export = export(site, declared)
            .map(|export| export.value)
            .is_some_and(|(_, path)| path == site.profile.media.path.as_str());
        if !is_shared || !(in_parent.is_some() || has_export || is_named) {
            return None;
        }
        let is_near = declared.namespace == namespace;
        let rank = (is_near, in_parent.is_some(), has_export, mounts.len());
        let mount = in_parent.or(mounts.first()).copied();
        Some((rank, Claim { declared, mount }))
    });
    let best = candidates.max_by_key(|(rank, _)| *rank);
    best.map(|(_, claim)| claim)
}

/// Returns where the workloads mount the whole of a PVC, and whether read-only.
fn mounts_of<'a>(site: Site<'a>, claim: &Declared) -> Vec<(&'a str, bool)> {
    let workloads = site
        .checkout
        .iter()
        .filter(|one| one.namespace == claim.namespace);
    let mut found = Vec::new();
    for pod in workloads.filter_map(|workload| pod_spec(&workload.manifest)) {
        for volume in items(&pod["volumes"]) {
            let source = &volume["persistentVolumeClaim"];
            if source["claimName"] != claim.manifest["metadata"]["name"] {
                continue;
            }
            let mut mounts = containers(pod).flat_map(|one| items(&one["volumeMounts"]));
            let whole =
                mounts.find(|one| one["name"] == volume["name"] && one["subPath"].is_null());
            found.extend(whole.map(|mount| {
                let is_read_only = mount["readOnly"] == true || source["readOnly"] == true;
                let path = text(&mount["mountPath"]).trim_end_matches('/');
                (path, is_read_only)
            }));
        }
    }
    found.retain(|(path, _)| Syntax::AbsolutePath.accepts(path));
    found
}

/// Returns the NFS server and path behind a PVC, from its PV in the checkout or the cluster.
pub(super) fn export<'a>(
    site: Site<'a>,
    claim: &Declared,
) -> Option<Usual<'a, (&'a str, &'a str)>> {
    let name = claim.text("/spec/volumeName");
    let mut volumes = site.declared("PersistentVolume");
    let volume = volumes.find(|volume| {
        let is_reserved = volume.text("/spec/claimRef/name") == Some(&*claim.name)
            && volume.text("/spec/claimRef/namespace") == Some(&*claim.namespace);
        is_reserved || volume.text("/metadata/name") == name
    });
    let declared = volume.and_then(|volume| {
        let at = |pointers: [&str; 2]| pointers.into_iter().find_map(|at| volume.text(at));
        let server = at(["/spec/nfs/server", "/spec/csi/volumeAttributes/server"])?;
        let path = at(["/spec/nfs/path", "/spec/csi/volumeAttributes/share"])?;
        Some(Usual {
            value: (server, path),
            file: volume.origin.as_str(),
        })
    });
    declared.or_else(|| {
        let value = site.inventory.volumes.find("", name?)?.backend.nfs()?;
        let file = "its PV in the cluster";
        Some(Usual { value, file })
    })
}

/// Whether a path is `parent` or below it.
pub(super) fn is_within(path: &str, parent: &str) -> bool {
    let rest = path.strip_prefix(parent);
    !parent.is_empty() && rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}
