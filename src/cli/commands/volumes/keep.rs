//! `redbutton volumes keep`: keeps the bound volumes, now and from then on. It loses nothing and is what a
//! refusal of the guard names, so it asks no question.

use clap::Args;

use super::parse_key;
use crate::{
    cli::volume_operation::make,
    context::Ctx,
    domain::{Key, Kind},
    gate::operation::{Operation, keep::cluster},
    output::exit::Exit,
};

/// Options of `volumes keep`.
#[derive(Debug, Args)]
pub(super) struct KeepArgs {
    /// Keep only the volumes of these PVCs, such as those that are Terminating
    #[arg(value_name = "NAMESPACE/PVC", value_parser = parse_key)]
    pvcs: Vec<Key>,

    /// Has no effect, because keeping asks no question
    #[arg(short = 'y', long = "yes")]
    _yes: bool,
}

pub(super) async fn run(args: &KeepArgs, ctx: &Ctx) -> Result<Exit, Exit> {
    if args.pvcs.is_empty() {
        return make(
            ctx,
            Operation::KEEP_VOLUMES,
            |inventory| vec![cluster(inventory)],
            true,
        )
        .await;
    }
    let pvcs = args.pvcs.iter().map(|pvc| Kind::Claim.at(pvc)).collect();
    make(ctx, Operation::RETAIN_VOLUME, |_| pvcs, true).await
}
