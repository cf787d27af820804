//! Turns the figures of `redbutton capacity` into the sections of the screen.

use super::{
    review,
    section::{Cell, Column, Gauge, Row, Section},
};
use crate::{
    domain::{Kind, ObjectRef, Profile, Quantity, Thresholds},
    insight::capacity::{
        CapacityOverview, ClassUse, Cluster, Forecast, Level, NamespaceUse, NodeCapacity, PodCount,
        Share,
        review::{CapacityReview, TrendGroup},
    },
    text::{bytes, capitalized, percent},
};

/// The content of the capacity screen. It grows with the cluster, so a job builds it.
pub(crate) struct CapacityReport {
    pub(super) sections: Vec<Section>,
    /// What `redbutton capacity` prints, for saving.
    pub(super) text: String,
}

impl CapacityReport {
    /// `forecasts` are the sentences on when storage will be full, and `reads` those on what was
    /// and was not read.
    pub(crate) fn new(
        overview: &CapacityOverview,
        review: &CapacityReview,
        profile: &Profile,
        forecasts: Vec<(Level, String, Option<ObjectRef>)>,
        reads: Vec<String>,
        text: String,
    ) -> Self {
        let forecasts = forecasts.into_iter().map(|(level, sentence, object)| Row {
            level: Some(level),
            sentence,
            object,
            ..Row::default()
        });
        let reads = review
            .describe_history()
            .into_iter()
            .chain(reads)
            .map(remark);
        let [first_resizes, more_resizes] = review::resizes(review);
        let node_requests = format!("{} requests", capitalized(profile.node_noun()));
        let sections = vec![
            review::dates(review),
            first_resizes,
            nodes(overview, profile),
            losses(overview, profile),
            review::changes(review, TrendGroup::Nodes, &node_requests),
            review::hosts(&overview.hosts, &profile.thresholds),
            classes(&overview.classes, &profile.thresholds),
            Section::new("Storage forecast", Vec::new(), forecasts.collect()),
            review::changes(review, TrendGroup::Storage, "Storage use"),
            review::changes(review, TrendGroup::Namespaces, "Namespace requests"),
            more_resizes,
            namespaces(&overview.namespaces),
            Section::new("Sources", Vec::new(), reads.collect()),
        ];
        Self { sections, text }
    }
}

fn remark(sentence: String) -> Row {
    Row {
        level: Some(Level::Off),
        sentence,
        ..Row::default()
    }
}

fn cluster_scoped(kind: Kind, name: &str) -> ObjectRef {
    ObjectRef::new(kind.as_str(), "", name)
}

fn cores(amount: Quantity) -> String {
    format!("{:.1}", amount.as_f64())
}

fn size(amount: Quantity) -> String {
    bytes(amount.value().unsigned_abs())
}

/// Formats a count that is only of interest above zero.
fn if_any(count: usize) -> String {
    match count {
        0 => String::new(),
        count => count.to_string(),
    }
}

/// Returns the gauge of a resource, with its requested share.
fn requested(share: &Share, bounds: &Thresholds) -> Cell {
    let requested = share.requested_share();
    let level = Level::of(requested, bounds.blade_warning, bounds.blade_critical);
    Cell {
        text: percent(requested),
        level: level.min(Level::Warning),
        gauge: Some(Gauge {
            requested,
            used: share.used_share(),
            threshold: bounds.blade_warning,
        }),
    }
}

fn nodes(overview: &CapacityOverview, profile: &Profile) -> Section {
    let cluster = &overview.cluster;
    let bounds = &profile.thresholds;
    let columns = vec![
        Column::new("CPU requested", "CPU requested", 0),
        Column::new("cores", "cores", 3),
        Column::new("used", "CPU used", 2),
        Column::new("limits", "CPU limits", 4),
        Column::new("Memory requested", "memory requested", 0),
        Column::new("size", "memory", 3),
        Column::new("used", "memory used", 2),
        Column::new("limits", "memory limits", 4),
        Column::new("Pods", "pods", 1),
        Column::new("Link", "link", 5),
    ];
    let each = overview.nodes.iter();
    let mut rows: Vec<Row> = each.map(|node| node_row(overview, node, bounds)).collect();
    rows.push(Row {
        level: Some(cluster.level),
        name: "all".into(),
        cells: node_cells(&cluster.cpu, &cluster.memory, cluster.pods, bounds),
        ..Row::default()
    });
    rows.push(free_row(cluster));
    Section::new(&capitalized(&profile.nodes_noun()), columns, rows)
}

fn node_row(overview: &CapacityOverview, node: &NodeCapacity, bounds: &Thresholds) -> Row {
    let mut unavailable = overview.unavailable.iter();
    let unavailable = unavailable.find(|(label, _)| *label == node.label);
    let level = match unavailable {
        _ if !node.ready => Level::Critical,
        Some(_) => Level::Warning,
        None => node.level.min(Level::Warning),
    };
    let mut cells = node_cells(&node.cpu, &node.memory, node.pods, bounds);
    if node.link_gbit > 0 {
        cells.push(format!("{}G", node.link_gbit).into());
    }
    Row {
        level: Some(level),
        name: node.label.clone(),
        cells,
        sentence: unavailable.map_or_else(String::new, |(_, state)| {
            format!("{state}: its free capacity is not counted")
        }),
        object: Some(cluster_scoped(Kind::Node, &node.node)),
        opens_pods: true,
        resize: None,
    }
}

fn node_cells(cpu: &Share, memory: &Share, pods: PodCount, bounds: &Thresholds) -> Vec<Cell> {
    let resource = |share: &Share, amount: fn(Quantity) -> String| {
        let limits = share.limited.share_of(share.allocatable);
        [
            requested(share, bounds),
            format!("{}/{}", amount(share.requested), amount(share.allocatable)).into(),
            percent(share.used_share()).into(),
            percent(limits.filter(|share| *share > 0.0)).into(),
        ]
    };
    let mut cells = Vec::from(resource(cpu, cores));
    cells.extend(resource(memory, size));
    cells.push(pods.to_string().into());
    cells
}

fn free_row(cluster: &Cluster) -> Row {
    let PodCount { current, max } = cluster.pods;
    let free_pods = usize::try_from(max).unwrap_or(0).saturating_sub(current);
    Row {
        name: "free".into(),
        sentence: format!(
            "{} cores, {} of memory, {free_pods} pods",
            cores(cluster.cpu.free()),
            size(cluster.memory.free())
        ),
        ..Row::default()
    }
}

fn losses(overview: &CapacityOverview, profile: &Profile) -> Section {
    let row = |forecast: &Forecast| {
        let (level, sentence) = forecast.summarize_loss();
        Row {
            level: Some(level),
            name: overview.label(&forecast.loss.node),
            sentence,
            object: Some(cluster_scoped(Kind::Node, &forecast.loss.node)),
            ..Row::default()
        }
    };
    let mut rows: Vec<Row> = overview.losses.iter().map(row).collect();
    if rows.is_empty() && overview.nodes.len() > 1 {
        let advice = "not checked here: run `redbutton capacity --lose NODE`";
        rows.push(remark(advice.into()));
    }
    let title = format!("If one {} fails", profile.node_noun());
    Section::new(&title, Vec::new(), rows)
}

fn classes(classes: &[ClassUse], bounds: &Thresholds) -> Section {
    let columns = vec![
        Column::new("In use", "in use", 0),
        Column::new("size", "in use", 1),
        Column::new("PVCs", "PVCs", 2),
        Column::new("pending", "pending", 0),
        Column::new("Modes", "modes", 3),
    ];
    let rows = classes.iter().map(|class| class_row(class, bounds));
    Section::new("StorageClasses", columns, rows.collect())
}

fn class_row(class: &ClassUse, bounds: &Thresholds) -> Row {
    let share = class.share();
    let fill = Cell {
        text: percent(share),
        level: Level::of(share, bounds.storage_warning, bounds.storage_critical),
        gauge: share.map(|used| Gauge {
            requested: None,
            used: Some(used),
            threshold: bounds.storage_warning,
        }),
    };
    let pending = Cell {
        text: if_any(class.unbound),
        level: match class.unbound {
            0 => Level::Ok,
            _ => Level::Warning,
        },
        gauge: None,
    };
    Row {
        level: Some(fill.level.max(pending.level)),
        name: class.class.to_string(),
        cells: vec![
            fill,
            class.describe_amount().into(),
            class.claims.to_string().into(),
            pending,
            class.modes.clone().into(),
        ],
        object: Some(cluster_scoped(Kind::StorageClass, &class.class)),
        ..Row::default()
    }
}

/// Lists the namespaces without gauges, which their small shares of the cluster would leave empty.
fn namespaces(namespaces: &[NamespaceUse]) -> Section {
    let columns = vec![
        Column::new("CPU req.", "CPU requested", 0),
        Column::new("share", "CPU share", 3),
        Column::new("used", "CPU used", 2),
        Column::new("limits", "CPU limits", 4),
        Column::new("Memory req.", "memory requested", 0),
        Column::new("share", "memory share", 3),
        Column::new("used", "memory used", 2),
        Column::new("limits", "memory limits", 4),
        Column::new("Pods", "pods", 1),
        Column::new("no limit", "pods without a memory limit", 5),
    ];
    let resource = |share: &Share, amount: fn(Quantity) -> String| {
        let if_known = |value: Option<Quantity>| value.map_or_else(|| "-".to_owned(), amount);
        [
            Cell::from(amount(share.requested)),
            percent(share.requested_share()).into(),
            if_known(share.used).into(),
            if_known(Some(share.limited).filter(|sum| !sum.is_zero())).into(),
        ]
    };
    let row = |namespace: &NamespaceUse| {
        let mut cells = Vec::from(resource(&namespace.cpu, cores));
        cells.extend(resource(&namespace.memory, size));
        cells.push(namespace.pods.to_string().into());
        cells.push(if_any(namespace.unbounded).into());
        Row {
            name: namespace.name.to_string(),
            cells,
            object: Some(cluster_scoped(Kind::Namespace, &namespace.name)),
            opens_pods: true,
            ..Row::default()
        }
    };
    Section::new("Namespaces", columns, namespaces.iter().map(row).collect())
}
