//! Checks that the other containers of a pod can see and read a working FUSE mount. One that cannot
//! usually finds an empty directory, and logs no error.

use std::path::Path;

use super::fields;
use crate::{
    domain::{Container, ContainerState, Mount, Pod, Time},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::{Finding, Mark, Remark},
                signal::Signal,
            },
            lookup::log_tail,
        },
        fuse::{self, FuseMount, RECEIVES, SENDS},
    },
};

/// Seconds that a container may need from its start until it has mounted.
const MOUNT_SECONDS: i64 = 5;

/// A container with its mount of the volume that holds the mount point.
type Reader<'a> = (&'a Container, &'a Mount);

/// What keeps a container from a mount.
struct Obstacle<'a> {
    runbook: &'static str,
    reader: &'a Container,
    evidence: Evidence,
    is_certain: bool,
    facts: Vec<(&'static str, &'a str)>,
}

/// Returns whether a container cannot use the mount.
pub(super) fn examine(cx: &mut Context<'_>, pod: &Pod, mount: &FuseMount<'_>, since: Mark) -> bool {
    let apps: Vec<&Container> = fuse::lasting(&pod.spec)
        .filter(|container| FuseMount::of(&pod.spec, container).is_none())
        .collect();
    let readers: Vec<Reader<'_>> = apps
        .iter()
        .filter_map(|app| Some((*app, way_to(mount, app)?)))
        .collect();
    // Further containers may mount the volume for its other files.
    let reader = readers
        .iter()
        .find(|(_, own)| !own.propagation.is_empty())
        .or(readers.first());
    let obstacle = match reader {
        Some(&reader) => not_sent(pod, mount, reader)
            .or_else(|| not_received(cx, pod, mount, reader))
            .or_else(|| not_allowed(cx, pod, mount, reader)),
        None => apps.first().and_then(|app| not_shared(pod, mount, app)),
    };
    let Some(obstacle) = obstacle else {
        return false;
    };
    let path = reader.map(|(_, own)| &*own.path).or(mount.directory());
    let is_effect = |found: &Finding| {
        let mut quotes = found.evidence.iter().map(|item| &item.quote);
        !found.facts.contains_key("sidecar")
            && path.is_some_and(|path| quotes.any(|quote| quote.contains(path)))
    };
    cx.findings.remark(since, is_effect, Remark::Symptom);
    report(cx, pod, mount, obstacle, since);
    true
}

fn report<'a>(
    cx: &mut Context<'_>,
    pod: &Pod,
    mount: &'a FuseMount<'_>,
    obstacle: Obstacle<'a>,
    since: Mark,
) {
    let sidecar = &*mount.container.name;
    let reader = &*obstacle.reader.name;
    cx.fail(
        format!("{reader} cannot use the mount of {sidecar}"),
        &obstacle.evidence.quote,
    );
    let fails_otherwise = !pod.is_ready() && cx.has_root_cause_since(since, confidence::CONFIRMED);
    let level = match (fails_otherwise, obstacle.is_certain) {
        (true, _) => confidence::SUPPORTED,
        (false, true) => confidence::CERTAIN,
        (false, false) => confidence::STRONG,
    };
    let mut facts = obstacle.facts;
    facts.extend([("sidecar", sidecar), ("reader", reader)]);
    facts.extend(mount.directory().map(|path| ("directory", path)));
    facts.extend(mount.holder.map(|holder| ("volume", &*holder.volume)));
    let command = fields::command(pod, mount.container);
    let values = if obstacle.is_certain {
        Comparison::against(Some(&obstacle.evidence), &command)
    } else {
        None
    };
    let evidence = vec![obstacle.evidence, command];
    let finding = Finding::new(obstacle.runbook, &pod.reference(), level)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Returns the volume mount of a container that has the mount point, or else a directory below it.
fn way_to<'a>(mount: &FuseMount<'_>, container: &'a Container) -> Option<&'a Mount> {
    let holder = mount.holder?;
    let path = mount.path_in_volume();
    let is_above = |own: &Mount| {
        path.as_ref().map_or(own.sub_path.is_empty(), |path| {
            path.starts_with(&*own.sub_path)
        })
    };
    let mounts = container.mounts.iter();
    mounts
        .filter(|own| own.volume == holder.volume && (is_above(own) || is_below(mount, own)))
        .min_by_key(|own| (!is_above(own), own.propagation.is_empty()))
}

fn is_below(mount: &FuseMount<'_>, own: &Mount) -> bool {
    let sub_path = Path::new(&*own.sub_path);
    mount
        .path_in_volume()
        .is_some_and(|path| sub_path.starts_with(&path) && sub_path != path)
}

/// Finds a mount that nothing can use: no later command, no other container and no other pod.
fn not_shared<'a>(pod: &Pod, mount: &FuseMount<'_>, app: &'a Container) -> Option<Obstacle<'a>> {
    let may_merge =
        |other: &FuseMount<'_>| other.command.is_none() && way_to(mount, other.container).is_some();
    let is_unused = mount.command.as_ref()?.is_last
        && mount
            .holder
            .is_none_or(|holder| fuse::is_empty_dir(&pod.spec, holder))
        && !FuseMount::all(&pod.spec).iter().any(may_merge);
    let lacking = if mount.holder.is_some() {
        app
    } else {
        mount.container
    };
    let mounts = lacking.mounts.iter();
    let mounts: Vec<String> = mounts
        .map(|own| format!("{} at {}", own.volume, own.path))
        .collect();
    let quote = if mounts.is_empty() {
        "none".into()
    } else {
        mounts.join(", ")
    };
    is_unused.then(|| Obstacle {
        runbook: causes::FUSE_MOUNT_NOT_SHARED,
        reader: app,
        evidence: fields::of_container(pod, lacking, "volumeMounts", &quote),
        is_certain: false,
        facts: Vec::new(),
    })
}

fn not_sent<'a>(pod: &Pod, mount: &FuseMount<'a>, (reader, _): Reader<'a>) -> Option<Obstacle<'a>> {
    if mount.is_propagated() {
        return None;
    }
    let holder = mount.holder?;
    Some(Obstacle {
        runbook: causes::FUSE_MOUNT_NOT_PROPAGATED,
        reader,
        evidence: fields::volume_mount(pod, mount.container, holder),
        is_certain: true,
        facts: vec![
            ("container", &*mount.container.name),
            ("propagation", SENDS),
        ],
    })
}

/// Without propagation, a container still has the mounts that existed when it started.
fn not_received<'a>(
    cx: &mut Context<'_>,
    pod: &Pod,
    mount: &FuseMount<'_>,
    (reader, own): Reader<'a>,
) -> Option<Obstacle<'a>> {
    let runbook = match (is_below(mount, own), own.propagation.is_empty()) {
        (true, _) => causes::FUSE_MOUNT_NOT_SHARED,
        (false, true) => causes::FUSE_MOUNT_NOT_PROPAGATED,
        (false, false) => return None,
    };
    let sidecar = mount.container;
    let delay = started(pod, reader)?
        .duration_since(started(pod, sidecar)?)
        .as_secs();
    let position = |container: &Container| {
        pod.spec
            .all_containers()
            .position(|other| other.name == container.name)
    };
    let is_earlier = (delay, position(reader)) < (0, position(sidecar));
    let is_awaited =
        !sidecar.post_start.is_empty() || sidecar.is_sidecar() && sidecar.startup.is_some();
    if !is_earlier && (is_awaited || delay > MOUNT_SECONDS) {
        cx.unknown(
            format!(
                "whether {} sees the mount of {} was not checked",
                reader.name, sidecar.name
            ),
            "it receives no new mounts, but this one may be older than the container",
        );
        return None;
    }
    Some(Obstacle {
        runbook,
        reader,
        evidence: fields::volume_mount(pod, reader, own),
        is_certain: is_earlier && mount.command.is_some(),
        facts: vec![("container", &*reader.name), ("propagation", RECEIVES)],
    })
}

/// Without `allow_other`, the kernel admits only the user who mounted.
fn not_allowed<'a>(
    cx: &Context<'_>,
    pod: &Pod,
    mount: &FuseMount<'a>,
    (reader, own): Reader<'a>,
) -> Option<Obstacle<'a>> {
    let sidecar = mount.container;
    let command = mount.command.as_ref()?;
    let user = |container: &Container| {
        container
            .security
            .run_as_user
            .or(pod.spec.security.run_as_user)
    };
    if command.has_flag("--allow-other")
        || sidecar
            .env
            .iter()
            .any(|variable| variable.name == "RCLONE_ALLOW_OTHER")
        || user(reader).is_some() && user(reader) == user(sidecar)
    {
        return None;
    }
    let is_complete = sidecar.env_from.is_empty() && !command.has_unknown_options();
    // The image of rclone runs as root.
    let other_user = user(reader).filter(|uid| is_complete && *uid != user(sidecar).unwrap_or(0));
    let denial = denial(cx, pod, mount, (reader, own));
    let is_certain = is_complete && (denial.is_some() || user(sidecar).is_some());
    let evidence = denial.or_else(|| {
        let path = "securityContext.runAsUser";
        Some(fields::of_container(
            pod,
            reader,
            path,
            &other_user?.to_string(),
        ))
    })?;
    Some(Obstacle {
        runbook: causes::FUSE_ALLOW_OTHER_MISSING,
        reader,
        evidence,
        is_certain,
        facts: vec![("container", &*sidecar.name)],
    })
}

/// Quotes an error in which a container is denied access to the mount.
fn denial(
    cx: &Context<'_>,
    pod: &Pod,
    mount: &FuseMount<'_>,
    (reader, own): Reader<'_>,
) -> Option<Evidence> {
    let in_volume = mount.path_in_volume()?;
    let path = Path::new(&*own.path).join(in_volume.strip_prefix(&*own.sub_path).ok()?);
    let path = path.to_str()?.trim_end_matches('/');
    let errors = log_tail::last_errors(cx, pod, pod.status_of(&reader.name)?);
    let is_denial =
        |error: &&Signal| error.text.contains(path) && error.text.to_lowercase().contains("denied");
    errors.iter().find(is_denial).map(Signal::evidence)
}

fn started(pod: &Pod, container: &Container) -> Option<Time> {
    match &pod.status_of(&container.name)?.state {
        ContainerState::Running(since) => since.time(),
        _ => None,
    }
}
