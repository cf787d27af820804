//! `redbutton volumes free`: deletes the data of kept volumes whose PVCs are gone.

use clap::Args;

use crate::{
    cli::{
        confirm::make_operation,
        volume_operation::{plan_ways, read},
    },
    context::Ctx,
    domain::{Kind, ObjectRef},
    gate::operation::Operation,
    insight::volumes::{
        keeping::former_temporary_use,
        released::{former_pvc, released_volumes},
    },
    inventory::Inventory,
    output::{exit::Exit, print::say},
};

/// Options of `volumes free`.
#[derive(Debug, Args)]
pub(super) struct FreeArgs {
    /// Names of Released PVs
    #[arg(value_name = "PV", required_unless_present = "temporary")]
    names: Vec<String>,
    /// Free all released volumes that were temporary, such as old boot images
    #[arg(long, conflicts_with = "names")]
    temporary: bool,
}

pub(super) async fn run(args: &FreeArgs, ctx: &Ctx) -> Result<Exit, Exit> {
    let snapshot = read(ctx).await?;
    let pvs = if args.temporary {
        temporary(&snapshot.inventory, ctx.globals.namespace.as_deref())
    } else {
        let names = args.names.iter().map(|name| name.trim_start_matches("pv/"));
        names
            .map(|name| ObjectRef::new(Kind::Volume.as_str(), "", name))
            .collect()
    };
    if pvs.is_empty() {
        say!("no released volume is known to be temporary");
        return Ok(snapshot.exit(Exit::Healthy));
    }
    let plan = plan_ways(ctx, &snapshot, Operation::FREE_VOLUME, &pvs)?.remove(0);
    Ok(make_operation(ctx, &snapshot, plan, false).await)
}

fn temporary(inventory: &Inventory, namespace: Option<&str>) -> Vec<ObjectRef> {
    let is_wanted = |own: &str| namespace.is_none_or(|wanted| ["", own].contains(&wanted));
    released_volumes(inventory)
        .into_iter()
        .filter(|pv| former_pvc(pv).is_some_and(|pvc| is_wanted(&pvc.namespace)))
        .filter(|pv| former_temporary_use(pv).is_some())
        .map(|pv| pv.reference())
        .collect()
}
