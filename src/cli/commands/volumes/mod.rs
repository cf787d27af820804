//! `redbutton volumes`: lists, keeps, guards, rebinds and frees volumes. Each verb has a file.

mod free;
mod guard;
mod keep;
mod list;
mod rebind;
mod restore;
mod unkeep;

use clap::Subcommand;

use crate::{
    context::Ctx,
    domain::{Key, is_dns_label},
    output::exit::Exit,
};

/// Options of `volumes`.
#[derive(Debug, clap::Args)]
pub(crate) struct VolumesArgs {
    #[command(flatten)]
    list: list::ListArgs,
    #[command(subcommand)]
    verb: Option<Verb>,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List the volumes, and whether each outlives its PVC (the default)
    List(list::ListArgs),
    /// Set the reclaim policy Retain on the bound volumes, now and whenever a new one is seen
    Keep(keep::KeepArgs),
    /// Have the API server refuse to lose a volume, whichever client asks
    Guard(guard::GuardArgs),
    /// Give the bound volumes their earlier reclaim policy, and stop keeping new ones
    Unkeep(unkeep::UnkeepArgs),
    /// Put a kept volume behind its former PVC, or behind another
    Rebind(rebind::RebindArgs),
    /// Delete the data of a kept volume whose PVC is gone
    Free(free::FreeArgs),
    /// Restore a PVC from a snapshot or a Velero Backup, in place or beside it
    Restore(restore::RestoreArgs),
}

/// Runs the command.
pub(crate) async fn run(args: &VolumesArgs, ctx: &Ctx) -> Result<Exit, Exit> {
    match &args.verb {
        None => list::run(&args.list, ctx).await,
        Some(Verb::List(args)) => list::run(args, ctx).await,
        Some(Verb::Keep(args)) => keep::run(args, ctx).await,
        Some(Verb::Guard(args)) => guard::run(args, ctx).await,
        Some(Verb::Unkeep(args)) => unkeep::run(args, ctx).await,
        Some(Verb::Rebind(args)) => rebind::run(args, ctx).await,
        Some(Verb::Free(args)) => free::run(args, ctx).await,
        Some(Verb::Restore(args)) => restore::run(args, ctx).await,
    }
}

fn parse_key(text: &str) -> Result<Key, &'static str> {
    let is_part = |part: &str| {
        let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        !part.is_empty() && part.chars().all(is_allowed)
    };
    text.split_once('/')
        .filter(|(namespace, name)| is_dns_label(namespace) && name.split('.').all(is_part))
        .map(|(namespace, name)| Key::new(namespace, name))
        .ok_or("expected NAMESPACE/NAME")
}
