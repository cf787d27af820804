//! Maps a path in a container to the volume behind it.

use crate::domain::{Container, Kind, Mount, Pod, ProjectedSource, RefVolume, VolumeSource};

/// A mount of a container, with its volume.
#[derive(Clone, Copy)]
pub(crate) struct Mounted<'a> {
    pub pod: &'a Pod,
    pub container: &'a Container,
    pub mount: &'a Mount,
    pub source: &'a VolumeSource,
}

impl Mounted<'_> {
    /// Whether it consists of ConfigMaps and Secrets.
    pub(crate) fn is_configuration(&self) -> bool {
        !references(self.source).is_empty()
    }

    /// Whether nothing can be written to it.
    pub(crate) fn is_read_only(&self) -> bool {
        let by_claim = matches!(self.source, VolumeSource::Claim { read_only, .. } if *read_only);
        self.mount.read_only || by_claim || self.is_configuration()
    }

    /// Whether its files outlive the pod, and so may belong to any user.
    pub(crate) const fn is_storage(&self) -> bool {
        matches!(
            self.source,
            VolumeSource::Claim { .. }
                | VolumeSource::Ephemeral { .. }
                | VolumeSource::Nfs(..)
                | VolumeSource::HostPath(..)
                | VolumeSource::Csi(..)
        )
    }

    /// Names the volume by what is behind it, as in `PVC data`.
    pub(crate) fn describe(&self) -> String {
        describe_source(&self.mount.volume, self.source)
    }
}

/// Names a volume by what is behind it, as in `PVC data`.
pub(crate) fn describe_source(volume: &str, source: &VolumeSource) -> String {
    match source {
        VolumeSource::Claim { name, .. } => format!("PVC {name}"),
        VolumeSource::ConfigMap(reference) => format!("ConfigMap {}", reference.name),
        VolumeSource::Secret(reference) => format!("Secret {}", reference.name),
        VolumeSource::EmptyDir { .. } => format!("emptyDir {volume}"),
        VolumeSource::HostPath(path, _) => format!("hostPath {path}"),
        VolumeSource::Nfs(server, path) => format!("NFS {server}:{path}"),
        _ => format!("volume {volume}"),
    }
}

/// Whether a path is a directory or lies below it.
pub(crate) fn is_under(path: &str, directory: &str) -> bool {
    let directory = directory.trim_end_matches('/');
    let rest = path.strip_prefix(directory);
    !directory.is_empty() && rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns the mounts of a container.
pub(crate) fn all<'a>(pod: &'a Pod, container: &'a Container) -> impl Iterator<Item = Mounted<'a>> {
    container.mounts.iter().filter_map(move |mount| {
        let mut volumes = pod.spec.volumes.iter();
        let source = &volumes.find(|volume| volume.name == mount.volume)?.source;
        Some(Mounted {
            pod,
            container,
            mount,
            source,
        })
    })
}

/// Returns the mount that a path lies on; `None` for a path in the image.
pub(crate) fn at<'a>(pod: &'a Pod, container: &'a Container, path: &str) -> Option<Mounted<'a>> {
    let above = all(pod, container).filter(|mounted| is_under(path, &mounted.mount.path));
    above.max_by_key(|mounted| mounted.mount.path.len())
}

/// Returns the ConfigMaps and Secrets that make up a volume.
pub(crate) fn references(source: &VolumeSource) -> Vec<(Kind, &RefVolume)> {
    match source {
        VolumeSource::ConfigMap(reference) => vec![(Kind::ConfigMap, reference)],
        VolumeSource::Secret(reference) => vec![(Kind::Secret, reference)],
        VolumeSource::Projected(sources) => sources
            .iter()
            .map(|source| match source {
                ProjectedSource::ConfigMap(reference) => (Kind::ConfigMap, reference),
                ProjectedSource::Secret(reference) => (Kind::Secret, reference),
            })
            .collect(),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::is_under;

    #[test]
    fn is_under_compares_whole_path_components() {
        assert!(is_under("/data/db", "/data/"));
        assert!(is_under("/data", "/data"));
        assert!(!is_under("/database", "/data"));
        assert!(!is_under("/etc", "/"));
    }
}
