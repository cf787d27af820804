//! The FUSE mounts that the containers of a pod make, as far as its spec shows them.

mod command;
mod stop;

use std::path::{Path, PathBuf};

use crate::{
    domain::{Container, EnvValue, Mount, PodSpec, Text, VolumeSource},
    text::shell_word,
};

pub(crate) use command::MountCommand;
pub(crate) use stop::StopHook;

/// The propagation that passes a container's mounts on.
pub(crate) const SENDS: &str = "Bidirectional";
/// The propagation that shows a container the mounts of others.
pub(crate) const RECEIVES: &str = "HostToContainer";
const PROGRAMS: [&str; 8] = [
    "rclone", "s3fs", "sshfs", "gcsfuse", "blobfuse", "goofys", "mergerfs", "mount-s3",
];

/// A container that keeps a FUSE file system mounted.
pub(crate) struct FuseMount<'a> {
    pub container: &'a Container,
    /// `None` for another program than rclone, and for a script that is not in the spec.
    pub command: Option<MountCommand>,
    /// The volume mount that holds the mount point.
    pub holder: Option<&'a Mount>,
}

impl<'a> FuseMount<'a> {
    pub(crate) fn all(spec: &'a PodSpec) -> Vec<Self> {
        lasting(spec)
            .filter_map(|container| Self::of(spec, container))
            .collect()
    }

    pub(crate) fn of(spec: &PodSpec, container: &'a Container) -> Option<Self> {
        let runs = |program: &str| {
            container.image.contains(program) || words(container).any(|word| word.contains(program))
        };
        let command = runs("rclone").then(|| command_of(container)).flatten();
        let holder = if let Some(command) = &command {
            let mounts = container.mounts.iter();
            mounts
                .filter(|mount| Path::new(&command.directory).starts_with(&*mount.path))
                .max_by_key(|mount| mount.path.len())
        } else {
            let sent = sent_mounts(spec, container).next()?;
            if !PROGRAMS.into_iter().any(runs) {
                return None;
            }
            Some(sent)
        };
        Some(Self {
            container,
            command,
            holder,
        })
    }

    /// The mount point in the container.
    pub(crate) fn directory(&self) -> Option<&str> {
        self.command.as_ref().map(|command| &*command.directory)
    }

    /// The mount point, relative to the root of its volume.
    pub(crate) fn path_in_volume(&self) -> Option<PathBuf> {
        let holder = self.holder?;
        let below = Path::new(self.directory()?)
            .strip_prefix(&*holder.path)
            .ok()?;
        Some(Path::new(&*holder.sub_path).join(below))
    }

    /// Whether the mount point is that of a volume, which an unmount could remove instead.
    pub(crate) fn covers_volume(&self) -> bool {
        let both = self.holder.zip(self.directory());
        both.is_some_and(|(holder, directory)| holder.path.trim_end_matches('/') == directory)
    }

    /// Whether the mount reaches the node, where it can outlive its container.
    pub(crate) fn is_propagated(&self) -> bool {
        self.holder
            .is_some_and(|holder| holder.propagation == SENDS)
    }

    /// Whether a preStop hook or a trap detaches the mount, or is a script that may do so.
    pub(crate) fn detaches_on_stop(&self) -> bool {
        let hook = self
            .container
            .pre_stop
            .as_deref()
            .unwrap_or_default()
            .join(" ");
        let is_trapped = |script: &Text| script.contains("trap ") && detaches(script);
        detaches(&hook) || hook.contains(".sh") || words(self.container).any(is_trapped)
    }
}

/// Returns the containers that run for as long as the pod does, the regular ones first.
pub(crate) fn lasting(spec: &PodSpec) -> impl Iterator<Item = &Container> {
    let sidecars = spec.init_containers.iter().filter(|init| init.is_sidecar());
    spec.containers
        .iter()
        .chain(sidecars)
        .map(|container| &**container)
}

/// Returns a container's `Bidirectional` mounts of volumes that the kubelet tears down with the pod.
/// That leaves out the hostPaths of a CSI node plugin.
pub(crate) fn sent_mounts<'a>(
    spec: &PodSpec,
    container: &'a Container,
) -> impl Iterator<Item = &'a Mount> {
    container.mounts.iter().filter(move |mount| {
        mount.propagation == SENDS
            && !matches!(source(spec, mount), Some(VolumeSource::HostPath(..)))
    })
}

pub(crate) fn is_empty_dir(spec: &PodSpec, mount: &Mount) -> bool {
    matches!(source(spec, mount), Some(VolumeSource::EmptyDir { .. }))
}

/// Whether a script unmounts lazily, which succeeds even while a file is open.
pub(crate) fn detaches(script: &str) -> bool {
    script.split([';', '\n', '&', '|']).any(|command| {
        let has = |letter: char| {
            let mut options = command
                .split_whitespace()
                .filter(|word| word.starts_with('-'));
            options.any(|option| option.contains(letter))
        };
        command.contains("umount") && has('l') || command.contains("fusermount") && has('z')
    })
}

/// Returns a script that detaches a mount, if there is one.
pub(crate) fn detach_script(directory: &str) -> String {
    format!("umount -l {} 2>/dev/null || true", shell_word(directory))
}

fn source<'a>(spec: &'a PodSpec, mount: &Mount) -> Option<&'a VolumeSource> {
    let volume = spec
        .volumes
        .iter()
        .find(|volume| volume.name == mount.volume);
    volume.map(|volume| &volume.source)
}

fn words(container: &Container) -> impl Iterator<Item = &Text> {
    container.command.iter().chain(&container.args)
}

fn command_of(container: &Container) -> Option<MountCommand> {
    let words: Vec<&str> = words(container).map(|word| &**word).collect();
    let variables = container
        .env
        .iter()
        .filter_map(|variable| match &variable.value {
            EnvValue::Literal(value) => Some((&*variable.name, &**value)),
            _ => None,
        });
    MountCommand::parse(&words, variables.collect())
}
