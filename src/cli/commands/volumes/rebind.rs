//! `redbutton volumes rebind`: puts a kept volume behind its former PVC, or behind another.

use std::sync::Arc;

use clap::Args;

use super::parse_key;
use crate::{
    changes::git_way,
    cli::{
        confirm::make_operation,
        volume_operation::{check_journal, inputs, read, refuse},
    },
    context::Ctx,
    domain::{Key, Kind, ObjectRef, Volume},
    gate::operation::rebind::{self, Obstacle, gives_up_volume},
    insight::volumes::{
        keeping::former_temporary_use,
        released::{
            REBOUND, awaiting_release, deleted_since_saved, describe_release, former_pvc,
            is_displaced, just_deleted_pvc, released_volumes, why_not_recreated,
        },
    },
    output::{exit::Exit, print::complain},
    snapshot::Snapshot,
    text::clean,
};

/// The number of volumes of other PVCs that are suggested.
const MAX_OTHERS: usize = 5;

/// Options of `volumes rebind`.
#[derive(Debug, Args)]
pub(super) struct RebindArgs {
    /// The PV, or NAMESPACE/NAME of its former PVC. Several come back together
    #[arg(value_name = "PV|NS/PVC", required = true)]
    volumes: Vec<String>,
    /// Put the volume behind this PVC, as after an app was renamed; once for each volume
    #[arg(long, value_name = "NAMESPACE/PVC", value_parser = parse_key)]
    to: Vec<Key>,
    /// Do not ask, unless a PVC has to be replaced
    #[arg(long)]
    yes: bool,
}

pub(super) async fn run(args: &RebindArgs, ctx: &Ctx) -> Result<Exit, Exit> {
    if !args.to.is_empty() && args.to.len() != args.volumes.len() {
        complain!("redbutton: expected one --to for each volume, in the same order");
        return Err(Exit::Usage);
    }
    let snapshot = read(ctx).await?;
    check_journal(&snapshot)?;
    let mut wanted = Vec::new();
    for (index, volume) in args.volumes.iter().enumerate() {
        let to = args.to.get(index);
        let pv = match volume.split_once('/') {
            Some((namespace, name)) => only_volume_of(&snapshot, &Key::new(namespace, name), to)?,
            None => {
                check_recreation(&snapshot, |pv| *pv.meta.name() == **volume)?;
                ObjectRef::new(Kind::Volume.as_str(), "", volume)
            }
        };
        wanted.push((pv, to.cloned()));
    }
    let inputs = inputs(ctx, &snapshot);
    let reason = match rebind::plan(&inputs, wanted, &ctx.rules()?) {
        Ok(plan) => return Ok(make_operation(ctx, &snapshot, plan, args.yes).await),
        Err(Obstacle::Plain(reason)) => reason,
        Err(Obstacle::InGit(way)) => {
            let found = git_way::look_up(ctx, snapshot.reader(), &snapshot.inventory, &[way]).await;
            found.into_iter().map(|way| way.text).collect()
        }
    };
    Err(refuse(&snapshot, &reason))
}

/// Refuses a wanted volume that the journal has, but that was no longer kept when its PV went.
fn check_recreation(snapshot: &Snapshot, is_wanted: impl Fn(&Volume) -> bool) -> Result<(), Exit> {
    let inventory = &snapshot.inventory;
    let mut wanted = deleted_since_saved(inventory).filter(|pv| is_wanted(pv));
    match wanted.find_map(|pv| why_not_recreated(inventory, pv)) {
        Some(reason) => Err(refuse(snapshot, &reason)),
        None => Ok(()),
    }
}

/// Returns the volume that a PVC had, but never one that a rebind displaced. If there are several, the
/// user must choose.
fn only_volume_of(snapshot: &Snapshot, key: &Key, to: Option<&Key>) -> Result<ObjectRef, Exit> {
    let inventory = &snapshot.inventory;
    let all = released_volumes(inventory).into_iter().cloned();
    let (mut own, mut others): (Vec<_>, Vec<_>) = all.partition(|pv| former_pvc(pv) == Some(key));
    own.extend(awaiting_release(inventory, key).into_iter().cloned());
    let (displaced, mut candidates): (Vec<_>, Vec<_>) =
        own.into_iter().partition(|pv| is_displaced(pv));
    let pvc = inventory.claims.get(key);
    let present = pvc.and_then(|pvc| inventory.volumes.find("", &pvc.volume));
    let present = present.filter(|pv| just_deleted_pvc(inventory, pv).is_none());
    let is_leaving = pvc.is_some_and(|pvc| gives_up_volume(inventory, pvc, to.unwrap_or(key)))
        || present.is_some_and(|pv| pv.meta.deleting.is_some());
    candidates.extend(
        present
            .filter(|pv| is_leaving && pv.phase == "Bound" && !is_displaced(pv))
            .cloned(),
    );
    let chosen = present.filter(|pv| {
        !is_leaving && pv.phase == "Bound" && pv.meta.annotations.is(REBOUND, &key.to_string())
    });
    let (message, listed) = match (candidates.as_slice(), chosen) {
        (_, Some(pv)) => {
            let name = pv.meta.name();
            let message = format!(
                "PVC {key} already has its data, from the rebind of PV {name}. To swap back, name the other PV"
            );
            (message, [candidates, displaced].concat())
        }
        ([pv], _) => return Ok(pv.reference()),
        ([], _) if displaced.is_empty() => {
            check_recreation(snapshot, |pv| former_pvc(pv) == Some(key))?;
            others.retain(|pv| !is_displaced(pv) && former_temporary_use(pv).is_none());
            others.truncate(MAX_OTHERS);
            let message = format!(
                "no kept volume has lost PVC {key}: see `redbutton volumes`. If the PVC had another name, run `redbutton volumes rebind PV --to {key}`"
            );
            (message, others)
        }
        ([], _) => (
            format!("only displaced volumes had PVC {key}. Name one to use it anyway:"),
            displaced,
        ),
        _ => (
            format!("several volumes had PVC {key}. Name one:"),
            [candidates, displaced].concat(),
        ),
    };
    complain!("redbutton: {}", clean(&message));
    for pv in &listed {
        complain!("  {}", clean(&describe(snapshot, pv)));
    }
    Err(Exit::Usage)
}

fn describe(snapshot: &Snapshot, pv: &Arc<Volume>) -> String {
    let pvc = pv
        .claim
        .as_ref()
        .map(|(key, _)| key.to_string())
        .unwrap_or_default();
    let name = pv.meta.name();
    let size = pv.capacity.bytes();
    let text = format!(
        "{name}  {pvc}, {size}, {}",
        describe_release(pv, Some(snapshot.now))
    );
    match snapshot.inventory.volumes.get(&pv.meta.key) {
        Some(_) => text,
        None => format!("{text}, deleted and in the journal"),
    }
}
