//! `redbutton capacity`: shows capacity and requests, and simulates new workloads or the loss of a
//! node.

mod json;
mod print;

pub(crate) use print::{blade_grid, class_grid, loss_lines, mark};

use clap::Args;

use crate::{
    cli::{Ctx, Exit, Scene, gather, output::format::Form},
    domain::{Kind, Text},
    insight::capacity::{self, Blade, Cluster, Forecast, Level, NamespaceUse, Verdict, Wish},
    inventory::Inventory,
};

/// Options of `capacity`.
#[derive(Debug, Args)]
pub struct CapacityArgs {
    /// Check whether a workload fits: [N x] SIZE or CPU/MEMORY [CLASS/SIZE] [LABEL=VALUE]
    /// [tolerate:TAINT], for example `3 x medium` or `2 x 4/8Gi truenas-nfs/20Gi`; uses the quotas
    /// of --namespace
    #[arg(long, value_name = "SPEC", conflicts_with = "lose")]
    what_if: Option<String>,
    /// Check whether the pods of this node could be scheduled elsewhere; exit code 0 if they fit, 1
    /// if tight or not checked, 2 if they do not fit
    #[arg(long, value_name = "NODE")]
    lose: Option<String>,
    /// Output format
    #[arg(short, long, value_enum, default_value_t = Form::Text)]
    output: Form,
}

/// The capacity overview, shown when nothing is simulated.
pub(crate) struct Stand {
    pub(super) blades: Vec<Blade>,
    pub(super) cluster: Cluster,
    /// Labels of the nodes whose free capacity does not count, each with the reason.
    unavailable: Vec<(String, &'static str)>,
    pub(crate) namespaces: Vec<NamespaceUse>,
    pub(super) classes: Vec<capacity::ClassUse>,
    pub(super) losses: Vec<Forecast>,
}

impl Stand {
    pub(crate) fn of(inventory: &Inventory, ctx: &Ctx) -> Self {
        let blades = capacity::blades(inventory, &ctx.profile);
        let unavailable =
            |node: &Blade| Some((node.label.clone(), node.why_unavailable(inventory)?));
        Self {
            unavailable: blades.iter().filter_map(unavailable).collect(),
            cluster: capacity::cluster(inventory, &ctx.profile, &blades),
            blades,
            namespaces: capacity::namespaces(inventory),
            classes: capacity::classes(inventory, &ctx.profile),
            losses: capacity::loss_forecasts(inventory),
        }
    }

    /// Returns the label that the profile gives a node.
    pub(super) fn label(&self, node: &str) -> String {
        let known = self.blades.iter().find(|blade| *blade.node == *node);
        known.map_or_else(|| node.to_owned(), |blade| blade.label.clone())
    }

    fn level(&self, ctx: &Ctx) -> Level {
        let limits = &ctx.profile.thresholds;
        let classes = self.classes.iter().map(|class| {
            Level::of(
                class.share(),
                limits.storage_warning,
                limits.storage_critical,
            )
        });
        // a single full node is only a warning: the other nodes may have room for new pods
        let blades = self
            .blades
            .iter()
            .map(|blade| blade.level.min(Level::Warning));
        classes.chain(blades).fold(self.cluster.level, Level::max)
    }
}

/// Runs the command.
pub async fn run(args: &CapacityArgs, ctx: &Ctx) -> Exit {
    let wish = match &args.what_if {
        Some(text) => match Wish::parse(text, &ctx.profile) {
            Ok(wish) => Some(Wish {
                namespace: ctx.globals.namespace.as_deref().unwrap_or_default().into(),
                ..wish
            }),
            Err(why) => {
                complain!("redbutton: {why}");
                return Exit::Usage;
            }
        },
        None => None,
    };
    let scene = match gather(ctx).await {
        Ok(scene) => scene,
        Err(exit) => return exit,
    };
    if let Some(why) = scene.unread(&[Kind::Node, Kind::Pod]) {
        complain!("redbutton: {why}");
        return Exit::Unreadable;
    }
    match (wish, &args.lose) {
        (Some(wish), _) => wanted(args.output, ctx, &scene, &wish),
        (None, Some(node)) => lost(args.output, ctx, &scene, node),
        (None, None) => stand(args.output, ctx, &scene),
    }
}

fn stand(form: Form, ctx: &Ctx, scene: &Scene) -> Exit {
    let stand = Stand::of(&scene.inventory, ctx);
    let context = &scene.inventory.identity.context;
    match form {
        Form::Text => say!("{}", print::stand(&stand, false).trim_end()),
        Form::Markdown => {
            let title = crate::cli::output::table::escaped(context);
            let text = print::stand(&stand, true);
            say!(
                "# Capacity of {title}\n\n{} \n\n{}",
                scene.now,
                text.trim_end()
            );
        }
        Form::Json => say!(
            "{:#}",
            json::stand(&stand, context, scene.now, &ctx.profile)
        ),
    }
    exit(stand.level(ctx))
}

fn wanted(form: Form, ctx: &Ctx, scene: &Scene, wish: &Wish) -> Exit {
    let answer = capacity::with_reserve(&scene.inventory, &ctx.profile, wish);
    match form {
        Form::Text => say!("{}", print::answer(wish, &answer, false).trim_end()),
        Form::Markdown => say!("{}", print::answer(wish, &answer, true).trim_end()),
        Form::Json => say!("{:#}", json::answer(wish, &answer)),
    }
    exit(answer.level)
}

fn lost(form: Form, ctx: &Ctx, scene: &Scene, name: &str) -> Exit {
    let blades = capacity::blades(&scene.inventory, &ctx.profile);
    let meant = |blade: &&Blade| *blade.node == *name || blade.label == name;
    let Some(blade) = blades.iter().find(meant) else {
        let known: Vec<&str> = blades.iter().map(|blade| blade.label.as_str()).collect();
        complain!(
            "redbutton: unknown node {name}; known nodes: {}",
            known.join(", ")
        );
        return Exit::Unreadable;
    };
    let forecast = Forecast::of_loss(&scene.inventory, &blade.node);
    let label = |node: &Text| {
        let known = blades.iter().find(|blade| blade.node == *node);
        known.map_or_else(|| node.to_string(), |blade| blade.label.clone())
    };
    match form {
        Form::Text => say!(
            "{}",
            print::loss(&blade.label, &forecast, &label, false).trim_end()
        ),
        Form::Markdown => say!(
            "{}",
            print::loss(&blade.label, &forecast, &label, true).trim_end()
        ),
        Form::Json => say!("{:#}", json::loss(&forecast)),
    }
    match forecast.verdict() {
        Verdict::Fits => Exit::Healthy,
        Verdict::Unknown | Verdict::Tight => Exit::Warnings,
        Verdict::No => Exit::Critical,
    }
}

const fn exit(level: Level) -> Exit {
    match level {
        Level::Off | Level::Ok => Exit::Healthy,
        Level::Warning => Exit::Warnings,
        Level::Critical => Exit::Critical,
    }
}
