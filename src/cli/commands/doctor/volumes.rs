//! Says whether the volumes outlive their PVCs, and proves the guard.

use crate::{
    changes::writer::kube_writer,
    cli::{checklist::Checklist, volume_operation::report_keeping},
    context::Ctx,
    domain::Kind,
    gate::{
        Stop,
        keep::guard::{Proof, prove},
    },
    insight::volumes::guard::{Guard, pvc_to_try},
    inventory::Inventory,
    output::exit::Exit,
};

pub(super) async fn check(ctx: &Ctx, inventory: &Inventory, checklist: &mut Checklist) {
    let is_read = |kind: Kind| inventory.freshness(kind).is_complete();
    if inventory.is_dump() || !is_read(Kind::Volume) || !is_read(Kind::Claim) {
        return;
    }
    if Guard::of(inventory) != Guard::Holds || prove_guard(ctx, inventory, checklist).await {
        report_keeping(inventory, checklist);
    }
}

/// Returns false if the guard lets a deletion pass, although its policies say otherwise.
async fn prove_guard(ctx: &Ctx, inventory: &Inventory, checklist: &mut Checklist) -> bool {
    let pvc = pvc_to_try(inventory);
    let context = &inventory.identity.context;
    let proof = match ctx.read_only(context) {
        Some(reason) => Proof::NotTried(format!("a dry run is audited as a write, and {reason}")),
        None => match kube_writer(ctx, context, Stop::default()).await {
            Ok(writer) => prove(&writer, pvc).await,
            Err(err) => Proof::NotTried(err.to_string()),
        },
    };
    match (&proof, pvc) {
        (Proof::Refused, Some(pvc)) => checklist.pass(&format!(
            "the guard holds: the API server refused a dry run that deletes PVC {pvc}"
        )),
        (Proof::Refused, None) => checklist.pass(
            "the guard holds: the API server refused a dry run. There is no PVC to try it on yet",
        ),
        (Proof::Accepted(request), _) => checklist.fail(
            Exit::Critical,
            &format!("the guard does not hold: the API server accepted a dry run of {request}"),
            "its admission plugin ValidatingAdmissionPolicy must be enabled. If it is, restart the API server\nuntil then, run `redbutton volumes keep` for each new PVC",
        ),
        (Proof::NotTried(reason), _) => {
            checklist.advise("?", &format!("the guard was not tried: {reason}"), "");
        }
    }
    !matches!(proof, Proof::Accepted(_))
}
