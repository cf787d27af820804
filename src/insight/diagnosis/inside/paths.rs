//! Compares the owners of paths with the user of the container.

use std::path::Path;

use super::{
    Report,
    findings::{About, Assessment, Bearing, Found, Stance},
    inspection::PathQuery,
    report::{Owner, PathState},
};
use crate::insight::diagnosis::{
    CheckResult, Evidence, causes, confidence,
    logs::error_text::{Errno, ErrorText},
};

/// Causes that say that the container's user may not write to a path.
const DENIED: [&str; 3] = [VOLUME, IMAGE_PATH, causes::PERMISSION_DENIED_HOME];
const VOLUME: &str = causes::PERMISSION_DENIED_VOLUME;
const IMAGE_PATH: &str = causes::PERMISSION_DENIED_IMAGE_PATH;

pub(super) fn assess(assessment: &mut Assessment<'_>, report: &Report) {
    let Some((uid, gid)) = report.user else {
        let reason = report.reason_for_gap("/proc");
        return assessment.check("user and paths", CheckResult::Unknown, reason);
    };
    let user = format!("uid {uid}, gid {gid}");
    assessment.check("the user is read", CheckResult::Pass, &user);
    // A program that has switched to another user has other permissions than the checks.
    let is_only_user = report.process_users.iter().all(|other| *other == uid);
    let inspection = assessment.inspection;
    for (index, query) in inspection.paths.iter().enumerate() {
        let title = format!("{} is writable", query.path);
        let state = report.paths.get(&index);
        let Some(state) = state.filter(|state| Path::new(&query.path).starts_with(&state.path))
        else {
            assessment.check(&title, CheckResult::Unknown, report.reason_for_gap("/proc"));
            continue;
        };
        let detail = describe(query, state, uid);
        let evidence = assessment.evidence(&detail);
        let bearing = |stance, causes: &'static [&'static str]| Bearing {
            evidence: evidence.clone(),
            stance,
            causes,
            about: About::Name(query.path.clone()),
        };
        if !state.is_writable {
            assessment.check(&title, CheckResult::Fail, detail);
            if state.is_mounted_read_only {
                assessment.add(bearing(Stance::Confirms, &[causes::READONLY_FILESYSTEM]));
            } else if is_only_user {
                blame_owner(assessment, query, state, uid, evidence);
            }
        } else if is_only_user {
            assessment.check(&title, CheckResult::Pass, detail);
            // The mode does not bind root, but root squash and SELinux do. Executing a file and
            // changing its owner take more than write access.
            if uid != 0 && state.is_directory && query.error.as_ref().is_some_and(is_denial) {
                assessment.add(bearing(Stance::Refutes, &DENIED));
            }
        } else {
            let detail = format!("{detail}; some processes run as another user");
            assessment.check(&title, CheckResult::Unknown, detail);
        }
    }
}

fn is_denial(error: &Evidence) -> bool {
    ErrorText::new(&error.quote, "").errno == Some(Errno::Denied)
}

fn describe(query: &PathQuery, state: &PathState, uid: u32) -> String {
    let owner = match state.owner {
        Some(Owner { uid, gid, mode }) => format!("belongs to {uid}:{gid} with mode {mode:o}"),
        None => "has an unknown owner (the image has no stat)".into(),
    };
    let access = match (state.is_writable, state.is_readable) {
        (true, _) => format!("uid {uid} may write to it"),
        _ if state.is_mounted_read_only => "it is mounted read-only".into(),
        (false, true) => format!("uid {uid} may only read it"),
        (false, false) => format!("uid {uid} may neither read nor write it"),
    };
    let is_absent = state.is_readable && Path::new(&state.path) != Path::new(&query.path);
    let absent = if is_absent { "does not exist; " } else { "" };
    format!("{absent}{} {owner}, and {access}", state.path)
}

/// Proposes the owner as the cause, if the container has logged that access was denied.
fn blame_owner(
    assessment: &mut Assessment<'_>,
    query: &PathQuery,
    state: &PathState,
    uid: u32,
    evidence: Evidence,
) {
    let error = query.error.as_ref().filter(|error| is_denial(error));
    let Some((error, owner)) = error.zip(state.owner.filter(|owner| owner.uid != uid)) else {
        return;
    };
    let inspection = assessment.inspection;
    let container = inspection.pod.spec.container(&inspection.container);
    let mut mounts = container.into_iter().flat_map(|own| &own.mounts);
    let is_on_volume = mounts.any(|mount| Path::new(&state.path).starts_with(&*mount.path));
    let (runbook, wrong_place, place) = if is_on_volume {
        (causes::INSIDE_VOLUME_OWNER, &[IMAGE_PATH], "on a volume")
    } else {
        (causes::INSIDE_IMAGE_OWNER, &[VOLUME], "in the image")
    };
    assessment.add(Bearing {
        evidence: assessment.evidence(format!("{} is {place}", state.path)),
        stance: Stance::Refutes,
        causes: wrong_place,
        about: About::Name(query.path.clone()),
    });
    assessment.propose(Found {
        runbook,
        object: inspection.pod.reference(),
        // The program may have wanted to execute a file that it can read.
        level: if state.is_directory || !state.is_readable {
            confidence::CERTAIN
        } else {
            confidence::SUPPORTED
        },
        measured: evidence,
        needed: error.clone(),
        facts: &[
            ("file", &state.path),
            ("uid", &uid.to_string()),
            ("owner", &owner.uid.to_string()),
            ("mode", &format!("{:o}", owner.mode)),
        ],
        unless: None,
    });
}
