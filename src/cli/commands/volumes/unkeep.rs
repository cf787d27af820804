//! `redbutton volumes unkeep`: undoes `volumes keep`.

use clap::Args;

use crate::{
    cli::volume_operation::make,
    context::Ctx,
    gate::operation::{Operation, keep::cluster},
    output::exit::Exit,
    snapshot::gather_promptly,
};

/// Options of `volumes unkeep`.
#[derive(Debug, Args)]
pub(super) struct UnkeepArgs {
    /// Do not ask for the confirmation, unless a PVC has no proven backup
    #[arg(short, long)]
    yes: bool,
}

pub(super) async fn run(args: &UnkeepArgs, ctx: &Ctx) -> Result<Exit, Exit> {
    let exit = make(
        ctx,
        Operation::UNKEEP_VOLUMES,
        |inventory| vec![cluster(inventory)],
        args.yes,
    )
    .await?;
    // The history must not go on taking these PVs for kept.
    gather_promptly(ctx).await.ok();
    Ok(exit)
}
