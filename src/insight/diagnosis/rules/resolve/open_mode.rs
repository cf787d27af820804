//! Resolves a file that a program refuses because others may use it: what gives the file its mode.

use super::{
    access::DENIED,
    failure::{Failure, Lead},
};
use crate::insight::{
    diagnosis::{
        causes, confidence,
        engine::{context::Context, findings::Mark},
        logs::error_text::ErrorText,
    },
    volumes::fs_group,
};

/// Words after which a message gives the mode that it wants.
const WANTING: [&str; 7] = [
    "should", "must", "use", "expected", "chmod", "change", "most",
];
/// Complaints about the bits of other users, which fsGroup does not set.
const ABOUT_OTHERS: [&str; 2] = ["world", "other users"];

pub(super) fn resolve(cx: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    let mut found = cx.findings.root_causes(Mark::START, confidence::LIKELY);
    let found = found.find(|found| {
        found.cause == causes::MODE_TOO_OPEN && found.object == failure.pod.reference()
    })?;
    let quote = &found.evidence.first()?.quote;
    let (first, rest) = quote.split_at(quote.find('\n').unwrap_or(quote.len()));
    let error = ErrorText::new(first, rest);
    let paths = error.operands();
    let on_volume = paths.iter().find(|path| failure.mount_at(path).is_some());
    let path = on_volume.or(paths.first());
    let modes = wanted_modes(&error);
    let lead = |runbook, level| {
        Lead::new(runbook, level)
            .with_some("file", path)
            .with("mode", modes.first().unwrap_or(&"go-rwx"))
            .deciding(DENIED)
    };
    let Some((path, mounted)) = path.and_then(|path| Some((path, failure.mount_at(path)?))) else {
        return Some(lead(causes::MODE_TOO_OPEN, confidence::STRONG));
    };
    let security = &failure.pod.spec.security;
    let group_may = |bit: u32| {
        let mut groups = modes
            .iter()
            .filter_map(|mode| u32::from_str_radix(mode, 8).ok());
        groups.any(|mode| mode & bit != 0)
    };
    let is_about_group = error.has(&["group"]) || !error.has(&ABOUT_OTHERS);
    let is_opened = security.fs_group.is_some() && is_about_group && !group_may(0o020);
    let gets_group = fs_group::applies(cx.inventory(), failure.pod, &mounted.mount.volume);
    let lead = if mounted.is_configuration() {
        let lead = lead(causes::MOUNTED_MODE_TOO_OPEN, confidence::STRONG)
            .with("volume_name", &mounted.mount.volume);
        // Root owns these files, so any other user reads them through the group.
        match (group_may(0o040) || !is_about_group, is_opened) {
            (true, _) => lead.with("default_mode", "0440"),
            (false, false) if failure.uid().is_none_or(|uid| uid == 0) => {
                lead.with("default_mode", "0400")
            }
            (false, _) => lead,
        }
    } else if is_opened && mounted.is_storage() && gets_group != Some(false) {
        let level = gets_group.map_or(confidence::STRONG, |_| confidence::CERTAIN);
        let is_root = *path == mounted.mount.path.trim_end_matches('/');
        lead(causes::FSGROUP_OPENS_MODE, level)
            .with("is_volume_root", is_root)
            .with("skips_matching_root", security.skips_matching_root)
    } else {
        lead(causes::MODE_TOO_OPEN, confidence::STRONG)
    };
    Some(lead.on(&mounted).quoting(failure.identity()))
}

/// Returns the octal modes that an error asks for.
fn wanted_modes(error: &ErrorText) -> Vec<&str> {
    let is_mode = |word: &&str| {
        let digits = word.strip_prefix('0').unwrap_or(word).as_bytes();
        matches!(digits, [b'4'..=b'7', b'0'..=b'7', b'0'])
    };
    let is_wanting = |word: &str| WANTING.iter().any(|own| own.eq_ignore_ascii_case(word));
    let words = error.words().skip_while(|word| !is_wanting(word));
    words.filter(is_mode).collect()
}
