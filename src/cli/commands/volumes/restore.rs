//! `redbutton volumes restore`: restores a PVC from a snapshot or a Velero Backup.

use clap::{ArgGroup, Args};

use super::parse_key;
use crate::{
    cli::{
        confirm::make_operation,
        volume_operation::{check_answered, check_journal, inputs, read},
    },
    context::Ctx,
    domain::{Key, Kind, ObjectRef, Text, is_dns_label},
    gate::{
        Rules,
        operation::{
            Inputs, Offers,
            restore::{self, Placement, RestoreOptions},
        },
    },
    insight::volumes::backup::{
        self,
        copies::{CONTENT, Copies},
        origin::copies_before_loss,
    },
    inventory::Inventory,
    output::{exit::Exit, print::complain},
    text::clean,
};

/// Options of `volumes restore`.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("subject").required(true).multiple(true))]
#[command(group = ArgGroup::new("copy"))]
pub(super) struct RestoreArgs {
    /// The PVC, lost or not. Unless a copy is named, the newest of its data is used: after a loss, from before it
    #[arg(value_name = "NAMESPACE/PVC", value_parser = parse_key, group = "subject")]
    pvc: Option<Key>,
    /// Restore from this VolumeSnapshot
    #[arg(long, value_name = "NAMESPACE/NAME", value_parser = parse_key, groups = ["subject", "copy"])]
    snapshot: Option<Key>,
    /// Restore from this VolumeSnapshotContent, also if its VolumeSnapshot is gone
    #[arg(long, value_name = "NAME", groups = ["subject", "copy"])]
    content: Option<String>,
    /// Restore from this Velero Backup; -n chooses among its namespaces
    #[arg(long, value_name = "NAME", groups = ["subject", "copy"])]
    backup: Option<String>,
    /// Restore beside the original: to a new PVC, or from Velero into a new namespace
    #[arg(long)]
    beside: bool,
    /// Like --beside, with this name for the new PVC or namespace
    #[arg(long = "as", value_name = "NAME", value_parser = parse_name)]
    name: Option<Text>,
    /// The StorageClass of a PVC that is restored from a snapshot
    #[arg(long, value_name = "NAME")]
    storage_class: Option<String>,
    /// Do not ask, unless a PVC has to be replaced
    #[arg(long)]
    yes: bool,
}

fn parse_name(text: &str) -> Result<Text, &'static str> {
    let is_valid = is_dns_label(text);
    is_valid
        .then(|| text.into())
        .ok_or("expected at most 63 lowercase letters, digits and hyphens")
}

impl RestoreArgs {
    fn copy(&self, inventory: &Inventory) -> Option<ObjectRef> {
        let snapshot = self.snapshot.iter().map(|key| Kind::VolumeSnapshot.at(key));
        let content = self
            .content
            .iter()
            .map(|name| ObjectRef::new(CONTENT, "", name));
        let backup = self.backup.iter().map(|name| {
            let found = backup::all(inventory).find(|backup| backup.meta.name() == name.as_str());
            found.map_or_else(
                || Kind::Backup.at(&Key::new("", name)),
                |backup| backup.reference(),
            )
        });
        snapshot.chain(content).chain(backup).next()
    }
}

/// Plans the restore. After a loss, a later copy is used only if it is named: it lacks the lost data.
fn offers(
    inputs: &Inputs<'_>,
    object: &ObjectRef,
    options: &RestoreOptions,
    rules: &Rules,
) -> Offers {
    let inventory = inputs.inventory;
    let pvc = &object.key;
    let earlier = match options.copy {
        None => copies_before_loss(inventory, pvc, inputs.now),
        Some(_) => None,
    };
    let has_copies = |_: &Vec<_>| !Copies::of(inventory).of_pvc(pvc).is_empty();
    let Some(earlier) = earlier.filter(has_copies) else {
        return restore::offers(inputs, object, options, rules);
    };
    let mut all = Offers::default();
    for copy in earlier {
        let options = RestoreOptions {
            copy: Some(copy.reference()),
            ..options.clone()
        };
        let offers = restore::offers(inputs, object, &options, rules);
        all.obstacles.extend(offers.obstacles);
        if !offers.plans.is_empty() {
            all.plans = offers.plans;
            return all;
        }
    }
    if all.obstacles.is_empty() {
        all.obstacles.push(format!(
            "there is no copy from before PVC {pvc} lost its volume. To use a later one, name it with --backup or --snapshot"
        ));
    }
    all
}

pub(super) async fn run(args: &RestoreArgs, ctx: &Ctx) -> Result<Exit, Exit> {
    let rules = ctx.rules()?;
    let snapshot = read(ctx).await?;
    let is_beside = args.beside || args.name.is_some();
    let options = RestoreOptions {
        copy: args.copy(&snapshot.inventory),
        namespace: ctx
            .globals
            .namespace
            .as_deref()
            .filter(|name| !name.is_empty())
            .map(Text::from),
        // A restore beside the original may start pods, so it is never chosen unasked.
        placement: Some(if is_beside {
            Placement::Beside(args.name.clone())
        } else {
            Placement::InPlace
        }),
        storage_class: args.storage_class.as_deref().map(Text::from),
    };
    let pvc = args.pvc.as_ref().map(|key| Kind::Claim.at(key));
    let object = pvc.or_else(|| options.copy.clone()).ok_or(Exit::Usage)?;
    check_journal(&snapshot)?;
    let inputs = inputs(ctx, &snapshot);
    let mut offers = offers(&inputs, &object, &options, &rules);
    if offers.plans.is_empty() {
        check_answered(&snapshot)?;
    }
    for obstacle in &offers.obstacles {
        complain!("⊘ {}", clean(obstacle));
    }
    if offers.plans.is_empty() {
        let hint = if is_beside { "" } else { " in place" };
        complain!("redbutton: nothing was done: it cannot be restored{hint}");
        return Err(Exit::Critical);
    }
    if args.pvc.is_none() && offers.plans.len() > 1 {
        for plan in &offers.plans {
            complain!("· {}", clean(&plan.way));
        }
        complain!("redbutton: the Backup has several namespaces: choose one with -n");
        return Err(Exit::Usage);
    }
    Ok(make_operation(ctx, &snapshot, offers.plans.remove(0), args.yes).await)
}
