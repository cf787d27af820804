//! Compares a failing PV with its error, its own file system and the other PVs.

use std::collections::BTreeMap;

use crate::{
    domain::{Backend, ObjectRef, Pod, Volume, counted},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Mark, Remark},
            signal::field,
        },
        logs::{
            csi,
            error_text::{Errno, ErrorText, has_word},
        },
        lookup::csi_drivers::driver_of,
    },
};

const MOUNT_OPTIONS: &str = "spec.mountOptions";
const UNSET: &str = "not set";
const DISK_FILE_SYSTEMS: [&str; 4] = ["btrfs", "ext3", "ext4", "xfs"];
/// Mount options that only NFS and SMB take.
#[rustfmt::skip]
const SHARE_OPTIONS: [&str; 16] = [
    "actimeo", "dir_mode", "file_mode", "hard", "intr", "nconnect", "nfsvers", "noac", "nolock",
    "proto", "retrans", "rsize", "soft", "timeo", "vers", "wsize",
];
const UNREACHABLE: &[&str] = &[
    "timed out",
    "deadline",
    "\"timeout\":true",
    "no route",
    "unreachable",
    "refused",
    "resolve",
];
/// The last part of a field, and what an error says if that field is wrong. Any other field counts
/// only if the error names it.
const SIGNS: [(&str, &[&str]); 4] = [
    ("server", UNREACHABLE),
    ("portal", UNREACHABLE),
    (
        "mountOptions",
        &["option", "not supported", "invalid argument"],
    ),
    ("fsType", &["fs type", "fs_type", "unknown filesystem"]),
];

/// Examines the spec of a PV whose mount ends in `failure`.
pub(super) fn examine(cx: &mut Context<'_>, volume: &Volume, failure: &Evidence) {
    if !foreign_options(cx, volume, failure) {
        difference(cx, volume, failure);
    }
}

/// Reports the options of a network share on a disk's file system. Returns whether there are any.
fn foreign_options(cx: &mut Context<'_>, volume: &Volume, failure: &Evidence) -> bool {
    let Backend::Csi { fs, .. } = &volume.backend else {
        return false;
    };
    let names = volume
        .mount_options
        .iter()
        .filter_map(|option| option.split('=').next());
    let foreign: Vec<&str> = names.filter(|name| SHARE_OPTIONS.contains(name)).collect();
    let is_disk = DISK_FILE_SYSTEMS.contains(&&**fs) && failure.quote.contains("/dev/");
    if foreign.is_empty() || !is_disk || !failure.quote.contains("bad option") {
        return false;
    }
    let object = volume.reference();
    let options = foreign.join(", ");
    let values = Comparison::between(
        field(&object, MOUNT_OPTIONS, &options),
        field(&object, "spec.csi.fsType", &**fs),
    );
    cx.findings.remark(
        Mark::START,
        |found| rests_on(found, failure),
        Remark::Superseded,
    );
    let facts = [("options", &*options), ("fs", fs), ("class", &volume.class)];
    let cause = causes::MOUNT_OPTION_INVALID;
    let finding = Finding::new(cause, &object, confidence::CERTAIN)
        .evidence([failure.clone()])
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    true
}

fn rests_on(finding: &Finding, failure: &Evidence) -> bool {
    finding
        .evidence
        .first()
        .is_some_and(|first| first.quote == failure.quote)
}

/// Returns the fields that say how a volume is reached and mounted.
fn settings(volume: &Volume) -> BTreeMap<String, String> {
    let mut all = BTreeMap::from([(MOUNT_OPTIONS.into(), volume.mount_options.join(","))]);
    match &volume.backend {
        Backend::Csi { attributes, fs, .. } => {
            all.insert("spec.csi.fsType".into(), fs.to_string());
            let own = attributes.iter().filter(|(key, _)| !key.contains('/'));
            all.extend(own.map(|(key, value)| {
                (
                    format!("spec.csi.volumeAttributes.{key}"),
                    value.to_string(),
                )
            }));
        }
        Backend::Nfs(server, _) => all.extend([("spec.nfs.server".into(), server.to_string())]),
        _ => {}
    }
    all.retain(|_, value| !value.is_empty());
    all
}

/// Returns the settings of the other bound PVs of the same driver that no pod waits for.
fn peers(cx: &Context<'_>, volume: &Volume) -> Vec<BTreeMap<String, String>> {
    let inventory = cx.inventory();
    let similar = inventory.volumes.iter().filter(|other| {
        let mut users = other
            .claim
            .iter()
            .flat_map(|(key, _)| inventory.pods_of_claim(key));
        other.phase == "Bound"
            && other.meta.key != volume.meta.key
            && std::mem::discriminant(&other.backend) == std::mem::discriminant(&volume.backend)
            && driver_of(other) == driver_of(volume)
            && users.all(|pod| pod.phase != "Pending")
    });
    similar.map(|other| settings(other)).collect()
}

/// Reports a field on which the other PVs agree, and that can cause this failure.
fn difference(cx: &mut Context<'_>, volume: &Volume, failure: &Evidence) {
    let own = settings(volume);
    let peers = peers(cx, volume);
    let Some(usual) = peers.first() else { return };
    let error = csi::driver_message(&failure.quote);
    let lower = error.to_lowercase();
    let can_cause = |path: &str| {
        let name = path.rsplit('.').next().unwrap_or(path);
        let is_missed = !own.contains_key(path) && has_word(&error, "undefined");
        match SIGNS.iter().find(|(known, _)| *known == name) {
            Some((_, signs)) => signs.iter().any(|sign| lower.contains(sign)),
            // Each volume has a share of its own.
            None if name == "share" => is_missed,
            None => has_word(&error, name),
        }
    };
    let Some(path) = usual.keys().chain(own.keys()).find(|path| {
        own.get(*path) != usual.get(*path)
            && peers.iter().all(|peer| peer.get(*path) == usual.get(*path))
            && can_cause(path)
    }) else {
        return;
    };
    let [value, usual] = [&own, usual].map(|all| all.get(path).map_or(UNSET, String::as_str));
    let comparison = format!(
        "{value}, but {usual} in {}",
        counted(peers.len(), "other PV")
    );
    let object = volume.reference();
    let quote = field(&object, path, &comparison);
    let generic = [
        causes::MOUNT_FAILED_NFS,
        causes::MOUNT_REJECTED,
        causes::PROVISIONER_UNREACHABLE_BACKEND,
    ];
    let is_exact =
        |found: &Finding| rests_on(found, failure) && !generic.contains(&&*found.runbook);
    if cx.findings.iter().any(is_exact) {
        return cx
            .findings
            .remark(Mark::START, is_exact, Remark::Supported(vec![quote]));
    }
    cx.findings.remark(
        Mark::START,
        |found| rests_on(found, failure),
        Remark::AtMost(confidence::LIKELY),
    );
    let facts = [
        ("field", &**path),
        ("comparison", &comparison),
        ("error", &error),
    ];
    let finding = Finding::new(causes::PV_DIFFERS, &object, confidence::STRONG)
        .evidence([failure.clone(), quote])
        .facts(&facts);
    cx.report(finding);
}

/// Reports another bound PV with the same handle, if it is meant for another share or the `waiting`
/// pod needs both. Returns whether there is one.
pub(super) fn shared_handle(cx: &mut Context<'_>, volume: &Volume, waiting: Option<&Pod>) -> bool {
    let Backend::Csi { driver, handle, .. } = &volume.backend else {
        return false;
    };
    let conflicts = |other: &Volume| match waiting {
        Some(pod) => other
            .claim
            .iter()
            .any(|(claim, _)| pod.claims().any(|key| key == *claim)),
        None => other.backend.nfs() != volume.backend.nfs(),
    };
    let Some(other) = cx.inventory().volumes.iter().find(|other| {
        matches!(&other.backend, Backend::Csi { handle: same, .. } if same == handle)
            && driver_of(other) == Some(driver)
            && other.meta.key != volume.meta.key
            && other.phase == "Bound"
            && volume.phase == "Bound"
            && conflicts(other)
    }) else {
        return false;
    };
    let mut pair = [volume, other];
    pair.sort_by_key(|pv| (pv.meta.created.time(), pv.meta.name().clone()));
    let [original, copy] =
        pair.map(|pv| field(&pv.reference(), "spec.csi.volumeHandle", &**handle));
    let facts = [("other", &**pair[0].meta.name()), ("handle", handle)];
    let evidence = vec![copy.clone(), original.clone()];
    let values = Comparison::between(copy, original);
    let finding = Finding::new(
        causes::PV_HANDLE_SHARED,
        &pair[1].reference(),
        confidence::CERTAIN,
    )
    .evidence(evidence)
    .facts(&facts)
    .confirmed_by(values);
    cx.report(finding);
    true
}

/// Reports, for a PV or its PVC, a driver that misses the volume at another path than the PV has.
pub(super) fn other_path(
    cx: &mut Context<'_>,
    volume: &Volume,
    object: &ObjectRef,
    failure: &Evidence,
) {
    let (Backend::Csi { handle, .. }, Some((_, share))) = (&volume.backend, volume.backend.nfs())
    else {
        return;
    };
    let error = ErrorText::new(&csi::driver_message(&failure.quote), "");
    let name = format!("/{handle}");
    let mut words = error.text.split([' ', '"', '\'', ':']);
    // An absolute path is one in the driver's container or API, and not comparable.
    let sought = words.find(|word| word.ends_with(&name) && !word.starts_with('/'));
    if let Some(sought) = sought.filter(|sought| share.ends_with(&name) && !share.ends_with(sought))
        && error.errno == Some(Errno::NotFound)
    {
        let evidence = vec![
            failure.clone(),
            field(
                &volume.reference(),
                "spec.csi.volumeAttributes.share",
                share,
            ),
        ];
        let facts = [("sought", sought), ("share", share)];
        let finding = Finding::new(causes::VOLUME_PATH_DIFFERS, object, confidence::CERTAIN)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
    }
}
