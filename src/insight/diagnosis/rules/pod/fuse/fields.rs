//! The fields of a pod that the FUSE rules quote.

use crate::{
    domain::{Container, Mount, Pod},
    insight::diagnosis::{Evidence, engine::signal::field},
};

pub(super) fn of_container(pod: &Pod, container: &Container, path: &str, value: &str) -> Evidence {
    let list = if container.is_sidecar() {
        "initContainers"
    } else {
        "containers"
    };
    let path = format!("spec.{list}[{}].{path}", container.name);
    field(&pod.reference(), &path, value)
}

pub(super) fn command(pod: &Pod, container: &Container) -> Evidence {
    match (&container.command[..], &container.args[..]) {
        ([], []) => of_container(pod, container, "image", &container.image),
        (words, []) => of_container(pod, container, "command", &words.join(" ")),
        (_, words) => of_container(pod, container, "args", &words.join(" ")),
    }
}

pub(super) fn volume_mount(pod: &Pod, container: &Container, mount: &Mount) -> Evidence {
    let mode = if mount.propagation.is_empty() {
        "None"
    } else {
        &mount.propagation
    };
    let sub_path = match &*mount.sub_path {
        "" => String::new(),
        path => format!(", subPath: {path}"),
    };
    let value = format!(
        "mountPath: {}{sub_path}, mountPropagation: {mode}",
        mount.path
    );
    of_container(
        pod,
        container,
        &format!("volumeMounts[{}]", mount.volume),
        &value,
    )
}
