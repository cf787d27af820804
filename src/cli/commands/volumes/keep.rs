//! `redbutton volumes keep`: keeps the bound volumes, now and before every later change.

use clap::Args;

use super::parse_key;
use crate::{
    cli::volume_operation::make,
    domain::{Key, Kind},
    redbutton::operation::{Operation, keep::cluster},
    runtime::{context::Ctx, exit::Exit},
};

/// Options of `volumes keep`.
#[derive(Debug, Args)]
pub(super) struct KeepArgs {
    /// Keep only the volume of this PVC, such as one that is Terminating
    #[arg(value_name = "NAMESPACE/PVC", value_parser = parse_key)]
    pvc: Option<Key>,

    /// Do not ask for the confirmation
    #[arg(short, long)]
    yes: bool,
}

pub(super) async fn run(args: &KeepArgs, ctx: &Ctx) -> Result<Exit, Exit> {
    match &args.pvc {
        Some(pvc) => {
            make(
                ctx,
                Operation::RETAIN_VOLUME,
                |_| Kind::Claim.at(pvc),
                args.yes,
            )
            .await
        }
        None => make(ctx, Operation::KEEP_VOLUMES, cluster, args.yes).await,
    }
}
