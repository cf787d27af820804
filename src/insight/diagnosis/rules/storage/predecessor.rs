//! The rule for a PVC that was made again on a new volume, while its former volume is kept.

use crate::{
    domain::{Key, Object, Volume},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            lookup::workloads,
        },
        volumes::released::{
            describe_release, former_pvc, is_journal_only, is_reserved, successor,
        },
    },
};

/// Examines the PVCs of a subject that has no other fault. Returns whether one has a predecessor.
pub(crate) fn examine(cx: &mut Context<'_>, subject: &Object) -> bool {
    let released = cx.memo.released_volumes(cx.inventory());
    if released.is_empty() {
        return false;
    }
    let pvcs = pvcs_of(cx, subject);
    let before = cx.findings.mark();
    for pvc in &pvcs {
        if unfinished_rebind(cx, pvc) {
            continue;
        }
        let mut former = released.get(pvc).into_iter().flatten();
        let volume = match subject {
            Object::Volume(pv) => Some(pv),
            _ => former.find(|pv| successor(cx.inventory(), pv).is_some()),
        };
        if let Some(volume) = volume {
            report(cx, volume);
        }
    }
    cx.findings.has_since(before)
}

fn report(cx: &mut Context<'_>, volume: &Volume) {
    let Some(pvc) = successor(cx.inventory(), volume) else {
        return;
    };
    let key = &pvc.meta.key;
    let name = volume.meta.name();
    let (runbook, object, state, mut evidence) = if is_journal_only(cx.inventory(), volume) {
        let evidence = vec![journal_record(volume)];
        (
            causes::VOLUME_REPLACED_PV_DELETED,
            pvc.reference(),
            "deleted",
            evidence,
        )
    } else {
        let evidence = vec![
            field(&volume.reference(), "status.phase", &*volume.phase),
            field(&volume.reference(), "spec.claimRef", key.to_string()),
        ];
        (
            causes::VOLUME_REPLACED,
            volume.reference(),
            &*volume.phase,
            evidence,
        )
    };
    cx.fail(
        format!("PVC {key} is bound to a new volume"),
        format!("its former PV {name} is {state}"),
    );
    evidence.push(field(&pvc.reference(), "spec.volumeName", &*pvc.volume));
    let facts = [
        ("pvc", &*key.to_string()),
        ("former", name.as_str()),
        ("history", &describe_release(volume, None)),
        ("present", pvc.volume.as_str()),
    ];
    // The objects do not say whether the new start was intended.
    let level = confidence::STRONG;
    cx.report(
        Finding::new(runbook, &object, level)
            .evidence(evidence)
            .facts(&facts),
    );
}

/// Quotes what the journal has of a kept PV that was deleted.
pub(crate) fn journal_record(volume: &Volume) -> Evidence {
    let pvc = volume.claim.as_ref().map(|(key, _)| key.to_string());
    let quote = format!("kept, with the claimRef {}", pvc.unwrap_or_default());
    field(&volume.reference(), "the journal's manifest", quote)
}

pub(crate) fn pvcs_of(cx: &mut Context<'_>, subject: &Object) -> Vec<Key> {
    match subject {
        Object::Claim(pvc) => vec![pvc.meta.key.clone()],
        Object::Volume(pv) => former_pvc(pv).cloned().into_iter().collect(),
        Object::Pod(pod) => pod.claims().collect(),
        Object::Workload(workload) => {
            let pods = workloads::pods_of(cx, workload);
            pods.iter().flat_map(|pod| pod.claims()).collect()
        }
        Object::Vm(vm) => {
            let names = vm.spec.disks.iter().filter_map(|disk| disk.source.claim());
            names
                .map(|name| Key::new(vm.meta.namespace(), name))
                .collect()
        }
        _ => Vec::new(),
    }
}

/// Reports the volume that a rebind has reserved for a PVC. Returns whether there is one.
pub(super) fn unfinished_rebind(cx: &mut Context<'_>, pvc: &Key) -> bool {
    let released = cx.memo.released_volumes(cx.inventory());
    let Some(pv) = released
        .get(pvc)
        .into_iter()
        .flatten()
        .find(|pv| is_reserved(pv))
    else {
        return false;
    };
    let object = pv.reference();
    let name = pv.meta.name();
    cx.fail(
        format!("the rebind of PVC {pvc} has not finished"),
        format!("PV {name} is {}", pv.phase),
    );
    let values = Comparison::differs(field(&object, "status.phase", &*pv.phase), "Bound");
    let evidence = vec![field(&object, "spec.claimRef", pvc.to_string())];
    let facts = [("pvc", &*pvc.to_string()), ("former", name.as_str())];
    let finding = Finding::new(causes::REBIND_UNFINISHED, &object, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    true
}
