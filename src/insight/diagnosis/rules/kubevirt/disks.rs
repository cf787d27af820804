//! The disks of a VM: their PVCs, and the error for which QEMU pauses a guest.

use crate::{
    domain::{Key, Kind, Text, Vmi},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::{Finding, Mark, Remark},
                signal::field,
            },
            rules,
        },
        symptoms::GRACE_SECONDS,
    },
};

/// Examines the disks of a VMI. Returns whether a PVC has a fault.
pub(super) fn examine(cx: &mut Context<'_>, vmi: &Vmi) -> bool {
    if vmi.phase == "Pending" {
        missing_pvcs(cx, vmi);
    }
    volumes(cx, &vmi.meta.key, vmi.spec.claims())
}

/// Examines the named PVCs and DataVolumes of a VM, and the PVC that keeps its TPM and EFI state.
/// Returns whether one has a fault.
pub(super) fn volumes<'a>(
    cx: &mut Context<'_>,
    vm: &Key,
    names: impl Iterator<Item = &'a Text>,
) -> bool {
    let inventory = cx.inventory();
    let mut keys: Vec<Key> = names.map(|name| Key::new(&vm.namespace, name)).collect();
    let pending = inventory.vmis.get(vm).filter(|vmi| vmi.phase == "Pending");
    let since = pending.and_then(|vmi| vmi.meta.created.time());
    if since.is_some_and(|since| cx.is_older_than(since, GRACE_SECONDS)) {
        let claims = inventory.claims.in_namespace(&vm.namespace);
        let state = claims.filter(|pvc| pvc.meta.labels.is("persistent-state-for", &vm.name));
        keys.extend(state.map(|pvc| pvc.meta.key.clone()));
    }
    let mut fault = false;
    for key in &keys {
        let kind = match inventory.data_volumes.get(key) {
            Some(_) => Kind::DataVolume,
            None => Kind::Claim,
        };
        fault |= rules::resource(cx, &kind.at(key));
    }
    fault
}

/// Reports the disks of a pending VMI whose PVC is known to be absent, and that no DataVolume will
/// create.
fn missing_pvcs(cx: &mut Context<'_>, vmi: &Vmi) {
    let inventory = cx.inventory();
    let object = vmi.reference();
    let vm = inventory.vms.get(&vmi.meta.key);
    for disk in &vmi.spec.disks {
        let Some(name) = disk.source.claim() else {
            continue;
        };
        let key = Key::new(vmi.meta.namespace(), name);
        let is_awaited = inventory.data_volumes.get(&key).is_some()
            || vm.is_some_and(|vm| vm.data_volumes.contains(name));
        let claim = cx.look_up(Kind::Claim, &inventory.claims, &key);
        if is_awaited || !claim.is_absent() {
            continue;
        }
        cx.fail(format!("PVC {key} does not exist"), "");
        let volume = field(&object, &format!("spec.volumes[{}]", disk.name), &**name);
        let finding = Finding::new(causes::PVC_MISSING, &object, confidence::CONFIRMED)
            .fact("claim", name)
            .confirmed_by(Comparison::absent(volume, &claim));
        cx.report(finding);
    }
}

/// Makes a pause after an I/O error a part of the finding about its full volume.
pub(super) fn explain_pause(cx: &mut Context<'_>, vmi: &Vmi) {
    if !vmi.has_io_error() {
        return;
    }
    // The event ends with the name of the disk.
    let error = cx.last_event(&vmi.reference(), &vmi.meta, "IOerror");
    let named = error
        .as_ref()
        .and_then(|error| error.quote.rsplit_once("volume: "));
    let disks = vmi.spec.disks.iter();
    let failed = disks.filter(|disk| named.is_none_or(|(_, name)| disk.name == name));
    let pvcs = failed.filter_map(|disk| disk.source.claim());
    let pvcs =
        Vec::from_iter(pvcs.map(|name| Kind::Claim.at(&Key::new(vmi.meta.namespace(), name))));
    let is_full =
        |found: &Finding| found.cause == causes::DISK_FULL && pvcs.contains(&found.object);
    if !cx.findings.iter().any(is_full) {
        return;
    }
    let is_pause = |found: &Finding| {
        found.cause == causes::VMI_PAUSED_IO_ERROR && found.object.key == vmi.meta.key
    };
    let pauses = cx.findings.supersede(Mark::START, is_pause);
    let evidence = pauses.into_iter().flat_map(|pause| pause.evidence);
    cx.findings
        .remark(Mark::START, is_full, Remark::Supported(evidence.collect()));
}
