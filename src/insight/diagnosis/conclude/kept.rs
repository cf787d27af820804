//! Gives a finding about a missing or Terminating PVC the text for a volume that is kept.

use crate::{
    domain::Key,
    insight::{
        diagnosis::{
            causes,
            engine::{context::Context, findings::Finding, signal::field},
        },
        volumes::{
            keeping::is_kept,
            released::{describe_release, is_displaced},
        },
    },
};

pub(super) fn look_up(cx: &Context<'_>, finding: &mut Finding) {
    let Some(name) = finding.facts.get("claim") else {
        return;
    };
    let own = (&*finding.object.key.namespace, name.as_str());
    let (namespace, name) = name.split_once('/').unwrap_or(own);
    let (inventory, key) = (cx.inventory(), Key::new(namespace, name));
    let (runbook, pv) = match &*finding.cause {
        causes::PVC_MISSING => {
            let released = cx.memo.released_volumes(inventory);
            let mut former = released.get(&key).into_iter().flatten();
            let pv = former.find(|pv| !is_displaced(pv));
            (causes::PVC_MISSING_VOLUME_KEPT, pv.cloned())
        }
        causes::PVC_PROTECTION_IN_USE => {
            let pvc = inventory.claims.get(&key);
            let pv = pvc.and_then(|pvc| inventory.volumes.find("", &pvc.volume));
            (causes::PVC_TERMINATING_VOLUME_KEPT, pv.cloned())
        }
        _ => return,
    };
    let Some(pv) = pv.filter(|pv| is_kept(pv)) else {
        return;
    };
    finding.runbook = runbook.into();
    finding.quote([
        field(&pv.reference(), "spec.claimRef", key.to_string()),
        field(
            &pv.reference(),
            "spec.persistentVolumeReclaimPolicy",
            &*pv.reclaim,
        ),
    ]);
    finding.facts.extend([
        ("pvc".into(), key.to_string()),
        ("former".into(), pv.meta.name().to_string()),
        ("history".into(), describe_release(&pv, None)),
    ]);
}
