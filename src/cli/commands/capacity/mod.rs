//! `redbutton capacity`: shows capacity and requests, and simulates new workloads or the loss of a
//! node.

mod json;
mod print;

pub(crate) use print::{class_grid, loss_lines, mark, node_grid};

use clap::Args;

use crate::{
    cli::{Ctx, Exit, Snapshot, gather, output::format::OutputFormat},
    domain::{Kind, Text},
    insight::capacity::{
        self, Cluster, Forecast, Level, NamespaceUse, NodeCapacity, Verdict, WorkloadRequest,
    },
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
    #[arg(short, long, value_enum, default_value_t = OutputFormat::Text)]
    output: OutputFormat,
}

/// The capacity overview, shown when nothing is simulated.
pub(crate) struct CapacityOverview {
    pub(super) nodes: Vec<NodeCapacity>,
    pub(super) cluster: Cluster,
    /// Labels of the nodes whose free capacity does not count, each with the reason.
    unavailable: Vec<(String, &'static str)>,
    pub(crate) namespaces: Vec<NamespaceUse>,
    pub(super) classes: Vec<capacity::ClassUse>,
    pub(super) losses: Vec<Forecast>,
}

impl CapacityOverview {
    pub(crate) fn of(inventory: &Inventory, ctx: &Ctx) -> Self {
        let nodes = capacity::nodes(inventory, &ctx.profile);
        let unavailable =
            |node: &NodeCapacity| Some((node.label.clone(), node.unavailable_reason(inventory)?));
        Self {
            unavailable: nodes.iter().filter_map(unavailable).collect(),
            cluster: capacity::cluster(inventory, &ctx.profile, &nodes),
            nodes,
            namespaces: capacity::namespaces(inventory),
            classes: capacity::classes(inventory, &ctx.profile),
            losses: capacity::loss_forecasts(inventory),
        }
    }

    /// Returns the label that the profile gives a node.
    pub(super) fn label(&self, node: &str) -> String {
        let found = self.nodes.iter().find(|capacity| *capacity.node == *node);
        found.map_or_else(|| node.to_owned(), |capacity| capacity.label.clone())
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
        let nodes = self.nodes.iter().map(|node| node.level.min(Level::Warning));
        classes.chain(nodes).fold(self.cluster.level, Level::max)
    }
}

/// Runs the command.
pub async fn run(args: &CapacityArgs, ctx: &Ctx) -> Exit {
    let request = match &args.what_if {
        Some(text) => match WorkloadRequest::parse(text, &ctx.profile) {
            Ok(request) => Some(WorkloadRequest {
                namespace: ctx.globals.namespace.as_deref().unwrap_or_default().into(),
                ..request
            }),
            Err(err) => {
                complain!("redbutton: {err}");
                return Exit::Usage;
            }
        },
        None => None,
    };
    let scene = match gather(ctx).await {
        Ok(scene) => scene,
        Err(exit) => return exit,
    };
    if let Some(reason) = scene.unread(&[Kind::Node, Kind::Pod]) {
        complain!("redbutton: {reason}");
        return Exit::Unreadable;
    }
    match (request, &args.lose) {
        (Some(request), _) => simulate_workload(args.output, ctx, &scene, &request),
        (None, Some(node)) => simulate_node_loss(args.output, ctx, &scene, node),
        (None, None) => show_overview(args.output, ctx, &scene),
    }
}

fn show_overview(format: OutputFormat, ctx: &Ctx, scene: &Snapshot) -> Exit {
    let overview = CapacityOverview::of(&scene.inventory, ctx);
    let context = &scene.inventory.identity.context;
    match format {
        OutputFormat::Text => say!("{}", print::overview(&overview, false).trim_end()),
        OutputFormat::Markdown => {
            let title = crate::cli::output::table::escaped(context);
            let text = print::overview(&overview, true);
            say!(
                "# Capacity of {title}\n\n{} \n\n{}",
                scene.now,
                text.trim_end()
            );
        }
        OutputFormat::Json => say!(
            "{:#}",
            json::overview(&overview, context, scene.now, &ctx.profile)
        ),
    }
    exit(overview.level(ctx))
}

fn simulate_workload(
    format: OutputFormat,
    ctx: &Ctx,
    scene: &Snapshot,
    request: &WorkloadRequest,
) -> Exit {
    let answer = capacity::with_reserve(&scene.inventory, &ctx.profile, request);
    match format {
        OutputFormat::Text => say!("{}", print::answer(request, &answer, false).trim_end()),
        OutputFormat::Markdown => say!("{}", print::answer(request, &answer, true).trim_end()),
        OutputFormat::Json => say!("{:#}", json::answer(request, &answer)),
    }
    exit(answer.level)
}

fn simulate_node_loss(format: OutputFormat, ctx: &Ctx, scene: &Snapshot, name: &str) -> Exit {
    let nodes = capacity::nodes(&scene.inventory, &ctx.profile);
    let is_match = |node: &&NodeCapacity| *node.node == *name || node.label == name;
    let Some(lost_node) = nodes.iter().find(is_match) else {
        let known: Vec<&str> = nodes.iter().map(|node| node.label.as_str()).collect();
        complain!(
            "redbutton: unknown node {name}; known nodes: {}",
            known.join(", ")
        );
        return Exit::Unreadable;
    };
    let forecast = Forecast::of_loss(&scene.inventory, &lost_node.node);
    let label = |node: &Text| {
        let found = nodes.iter().find(|capacity| capacity.node == *node);
        found.map_or_else(|| node.to_string(), |capacity| capacity.label.clone())
    };
    match format {
        OutputFormat::Text => say!(
            "{}",
            print::loss(&lost_node.label, &forecast, &label, false).trim_end()
        ),
        OutputFormat::Markdown => say!(
            "{}",
            print::loss(&lost_node.label, &forecast, &label, true).trim_end()
        ),
        OutputFormat::Json => say!("{:#}", json::loss(&forecast)),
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
