//! The rule for a PVC that was made again on a new volume, while its former volume is kept.

use crate::{
    domain::{Key, Object, Volume},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{comparison::Comparison, context::Context, signal::field},
            lookup::workloads,
        },
        volumes::released::{describe_release, former_pvc, is_reserved, successor},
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
    let (object, key, name) = (volume.reference(), &pvc.meta.key, volume.meta.name());
    cx.fail(
        format!("PVC {key} is bound to a new volume"),
        format!("its former PV {name} is {}", volume.phase),
    );
    let evidence = vec![
        field(&object, "status.phase", &*volume.phase),
        field(&object, "spec.claimRef", key.to_string()),
        field(&pvc.reference(), "spec.volumeName", &*pvc.volume),
    ];
    let facts = [
        ("pvc", &*key.to_string()),
        ("former", name.as_str()),
        ("history", &describe_release(volume, None)),
        ("present", pvc.volume.as_str()),
    ];
    // The objects do not say whether the new start was intended.
    let level = confidence::STRONG;
    cx.report(causes::VOLUME_REPLACED, &object, level, evidence, &facts);
}

pub(super) fn pvcs_of(cx: &mut Context<'_>, subject: &Object) -> Vec<Key> {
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
    let (object, name) = (pv.reference(), pv.meta.name());
    cx.fail(
        format!("the rebind of PVC {pvc} has not finished"),
        format!("PV {name} is {}", pv.phase),
    );
    let values = Comparison::differs(field(&object, "status.phase", &*pv.phase), "Bound");
    let evidence = vec![field(&object, "spec.claimRef", pvc.to_string())];
    let facts = [("pvc", &*pvc.to_string()), ("former", name.as_str())];
    cx.confirm(
        values,
        causes::REBIND_UNFINISHED,
        &object,
        confidence::CERTAIN,
        evidence,
        &facts,
    );
    true
}
