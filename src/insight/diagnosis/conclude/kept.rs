//! Gives a finding about a missing, Lost, Terminating or guarded PVC the text that fits the state of its volume.

use std::sync::Arc;

use crate::{
    domain::{Key, Kind, Volume},
    insight::{
        diagnosis::{
            causes,
            engine::{context::Context, findings::Finding, signal::field},
            rules::storage::{guard::reclaim_policy, predecessor::journal_record},
        },
        volumes::{
            keeping::is_kept,
            released::{describe_release, is_displaced, is_journal_only, is_reserved},
            terminating::is_at_risk,
        },
    },
};

pub(super) fn look_up(cx: &Context<'_>, finding: &mut Finding) {
    if finding.runbook == causes::GUARD_REFUSED {
        return after_refusal(cx, finding);
    }
    let Some(name) = finding.facts.get("claim") else {
        return;
    };
    let own = (&*finding.object.key.namespace, name.as_str());
    let (namespace, name) = name.split_once('/').unwrap_or(own);
    let inventory = cx.inventory();
    let key = Key::new(namespace, name);
    if ![
        causes::PVC_MISSING,
        causes::PVC_PROTECTION_IN_USE,
        causes::PV_LOST,
    ]
    .contains(&&*finding.cause)
    {
        return;
    }
    let released = cx.memo.released_volumes(inventory);
    let former = || released.get(&key).into_iter().flatten();
    let pvc = inventory.claims.get(&key);
    let present = pvc.and_then(|pvc| inventory.volumes.find("", &pvc.volume));
    let (runbook, pv) = if let Some(pv) = former().find(|pv| is_reserved(pv)) {
        finding.cause = causes::REBIND_UNFINISHED.into();
        finding.object = pv.reference();
        (causes::REBIND_UNFINISHED, Some(pv))
    } else if &*finding.cause == causes::PVC_MISSING {
        match former().find(|pv| !is_displaced(pv)) {
            Some(pv) if is_journal_only(inventory, pv) => {
                (causes::PVC_MISSING_PV_DELETED, Some(pv))
            }
            pv => (causes::PVC_MISSING_VOLUME_KEPT, pv),
        }
    } else if &*finding.cause == causes::PV_LOST {
        let is_own = |pv: &&Arc<Volume>| pvc.is_some_and(|pvc| pvc.volume == *pv.meta.name());
        (
            causes::PV_LOST_IN_JOURNAL,
            former().find(|pv| is_own(pv) && is_journal_only(inventory, pv)),
        )
    } else if pvc.is_some_and(|pvc| is_at_risk(inventory, pvc)) {
        (causes::PVC_TERMINATING_DATA_AT_RISK, present)
    } else {
        (
            causes::PVC_TERMINATING_VOLUME_KEPT,
            present.filter(|pv| is_kept(pv)),
        )
    };
    let Some(pv) = pv else { return };
    finding.runbook = runbook.into();
    if is_journal_only(inventory, pv) {
        finding.quote([journal_record(pv)]);
    } else {
        finding.quote([
            field(&pv.reference(), "spec.claimRef", key.to_string()),
            reclaim_policy(pv),
        ]);
    }
    finding.facts.extend([
        ("pvc".into(), key.to_string()),
        ("former".into(), pv.meta.name().to_string()),
        ("history".into(), describe_release(pv, None)),
    ]);
}

/// A message that quotes the guard stays after the volume was kept.
fn after_refusal(cx: &Context<'_>, finding: &mut Finding) {
    let inventory = cx.inventory();
    let app = inventory.apps.get(&finding.object.key);
    let is_elsewhere = finding.object.kind == Kind::App.as_str()
        && app.is_some_and(|app| !app.deploys_beside_itself());
    let key = finding
        .facts
        .get("guarded")
        .and_then(|guarded| guarded.split_once('/'));
    let pvc = key.and_then(|(namespace, name)| inventory.claims.find(namespace, name));
    let pv = pvc.and_then(|pvc| inventory.volumes.find("", &pvc.volume));
    if is_elsewhere {
        return;
    }
    let Some(pv) = pv else {
        return;
    };
    if is_kept(pv) {
        finding.runbook = causes::GUARD_REFUSED_BEFORE_KEEPING.into();
    }
    finding.quote([reclaim_policy(pv)]);
}
