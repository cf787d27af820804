//! Rules for a container that fails to make or keep its FUSE mount.

use super::fields;
use crate::{
    domain::{ContainerStatus, Pod},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::{Finding, Mark, Remark},
                signal::{Signal, field},
            },
            logs::compact,
            lookup::log_tail,
        },
        fuse::FuseMount,
    },
};

/// The runbooks whose errors a dead mount produces.
const OF_DEAD_MOUNT: [&str; 2] = [causes::FUSE_MOUNT_DEAD, causes::RCLONE_MOUNT_POINT_TAKEN];

pub(super) fn examine(
    cx: &mut Context<'_>,
    pod: &Pod,
    mount: &FuseMount<'_>,
    status: &ContainerStatus,
    since: Mark,
) {
    match_helper_error(cx, pod, status);
    let is_own = |item: &Evidence| {
        item.log
            .as_ref()
            .is_some_and(|log| log.container == status.name)
    };
    let error = |runbooks: &[&str]| {
        let matches = cx
            .findings
            .since(since)
            .filter(|found| runbooks.contains(&&*found.runbook));
        matches
            .flat_map(|found| &found.evidence)
            .find(|item| is_own(item))
            .cloned()
    };
    let command = || fields::command(pod, mount.container);
    let found = if let Some(exit) = exit_as_daemon(pod, mount, status) {
        Some((causes::RCLONE_RUNS_AS_DAEMON, exit, command()))
    } else if let Some(error) = error(&[causes::FUSE_MOUNT_POINT_MISSING]) {
        Some((causes::FUSE_MOUNT_POINT_MISSING, error, command()))
    } else {
        let holder = if can_meet_dead_mount(pod, mount) {
            mount.holder
        } else {
            None
        };
        error(&OF_DEAD_MOUNT).zip(holder).map(|(error, holder)| {
            let propagation = fields::volume_mount(pod, mount.container, holder);
            (causes::FUSE_MOUNT_LEFT_BEHIND, error, propagation)
        })
    };
    let is_about_sidecar = |found: &Finding| found.evidence.iter().any(is_own);
    if let Some(directory) = mount.directory() {
        let misses_files = |found: &Finding| {
            let mut lines = found.evidence.iter().filter(|item| item.log.is_some());
            !is_about_sidecar(found) && lines.any(|line| line.quote.contains(directory))
        };
        cx.findings.remark(since, misses_files, Remark::Symptom);
    }
    let Some((runbook, failure, setting)) = found else {
        return;
    };
    cx.findings
        .remark(since, is_about_sidecar, Remark::Superseded);
    let mut facts = vec![("container", &*status.name)];
    facts.extend(mount.directory().map(|path| ("directory", path)));
    let values = Comparison::between(failure, setting);
    let finding = Finding::new(runbook, &pod.reference(), confidence::CERTAIN)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Matches the error of fusermount, which rclone passes on as a notice before it fails.
fn match_helper_error(cx: &mut Context<'_>, pod: &Pod, status: &ContainerStatus) {
    let signal = log_tail::failure_log(cx, pod, status).and_then(|(key, _)| {
        let lines = compact::tail(cx.input.logs.at(&key)?.ok()?);
        let error = lines
            .filter_map(|line| line.get(line.find("mount helper error: ")?..))
            .last()?;
        Some(Signal::line(&pod.reference(), "log:app", &key, error, None))
    });
    if let Some(signal) = signal {
        cx.match_runbooks(&signal.with("container", &*status.name));
    }
}

/// Quotes the clean exit of a container whose last command puts itself in the background.
fn exit_as_daemon(pod: &Pod, mount: &FuseMount<'_>, status: &ContainerStatus) -> Option<Evidence> {
    let command = mount.command.as_ref()?;
    let end = status.last_termination()?;
    let path = format!("{}.exitCode", log_tail::termination_path(status));
    (command.is_last && command.has_flag("--daemon") && end.exit_code == 0)
        .then(|| field(&pod.reference(), &path, "0"))
}

/// Whether a mount can outlive the container, and nothing else in the pod takes its mount point.
fn can_meet_dead_mount(pod: &Pod, mount: &FuseMount<'_>) -> bool {
    let place = |own: &FuseMount<'_>| Some((own.holder?.volume.clone(), own.path_in_volume()?));
    let is_rival = |other: &FuseMount<'_>| {
        other.container.name != mount.container.name
            && place(other).is_some()
            && place(other) == place(mount)
    };
    mount.is_propagated()
        && !mount.covers_volume()
        && !FuseMount::all(&pod.spec).iter().any(is_rival)
}
