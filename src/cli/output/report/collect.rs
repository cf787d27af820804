//! Collects the data of a report from the inventory.

use serde::Serialize;
use serde_json::Value;

use super::{morning::Morning, upgrades::UpgradeList};
use crate::{
    cli::{
        namespace::{belongs_to, has_alert_in, involved},
        output::{alerts, forecasts::Forecasts, reads, scope::Scope, unread_logs},
    },
    context::Ctx,
    domain::{
        Conditions, Denial, Freshness, Health, Kind, ObjectRef, ProbeOutcome, SyncStatus, Time,
        counted,
    },
    insight::{
        alerts::Alerts,
        capacity,
        incidents::{Incident, Scan, Severity},
        trends::old_usage,
    },
    inventory::{DumpSummary, Inventory, Part, ReadRecord, SourceId, SourceState},
    output::exit::Exit,
    snapshot::Snapshot,
};

/// The overview at one time.
#[derive(Debug, Serialize)]
pub(crate) struct Report {
    pub time: Time,
    pub context: String,
    pub cluster: String,
    pub kubernetes: String,
    pub openshift: String,
    pub user: String,
    /// The namespace that the report is limited to, or `None` for all.
    pub namespace: Option<String>,
    pub sources: Vec<Source>,
    /// The profile's word for a node.
    #[serde(skip)]
    pub node_noun: String,
    pub blades: Vec<NodeLine>,
    /// Why the requests and pod counts of `blades` leave out some pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uncounted_pods: Option<&'static str>,
    /// When PVCs and pools will be full.
    pub forecasts: Forecasts,
    pub upgrades: UpgradeList,
    pub counts: Counts,
    pub troubles: Vec<IncidentLine>,
    /// What has happened since the user last looked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub morning: Option<Morning>,
    /// The firing alerts and the number of silenced ones, if alerts were read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alerts: Option<Value>,
    /// Data that could not be read and is missing from the report.
    pub unread: Vec<String>,
    /// What the sources have not answered.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub not_read: Vec<Value>,
    /// Whether the pods or their usage could not be read, for whatever reason. Most of the report
    /// depends on them.
    #[serde(skip)]
    pub is_blind: bool,
    /// `checked`, `not_checked` and `notes`.
    #[serde(flatten)]
    pub scope: Scope,
    /// What was read and what was not, if the source is a dump.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dump: Option<DumpSummary>,
    /// The age of the nodes' usage, if it is not current.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub old_usage: Option<String>,
}

/// A source and its state.
#[derive(Debug, Serialize)]
pub(crate) struct Source {
    pub name: String,
    pub state: &'static str,
    pub detail: String,
}

/// A node's figures, in cores and bytes.
#[derive(Debug, Serialize)]
pub(crate) struct NodeLine {
    pub name: String,
    pub ready: bool,
    /// `ok`, `warning` or `critical`, by requests.
    pub level: &'static str,
    pub cpu_requested: f64,
    pub cpu_used: Option<f64>,
    pub cpu_allocatable: f64,
    pub memory_requested: i64,
    pub memory_used: Option<i64>,
    pub memory_allocatable: i64,
    pub pods: usize,
    pub pods_max: i64,
}

/// (healthy, total) for each kind.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Counts {
    pub blades: (usize, usize),
    pub pods: (usize, usize),
    pub claims: (usize, usize),
    pub apps: (usize, usize),
    pub machines: (usize, usize),
    pub guests: (usize, usize),
}

/// An incident.
#[derive(Debug, Serialize)]
pub(crate) struct IncidentLine {
    pub id: String,
    pub critical: bool,
    pub object: String,
    pub what: String,
    /// The objects that it blocks.
    pub holds_up: Vec<String>,
    /// From 0 to 1.
    pub confidence: f64,
    /// `confirmed`, `likely`, `possible` or `unknown`.
    pub certainty: &'static str,
    /// The cause with its certainty, for text.
    #[serde(skip)]
    pub cause_label: String,
    /// Its alerts, if alerts were read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alerts: Option<Value>,
    /// Its alerts, for text.
    #[serde(skip)]
    pub alert_lines: Vec<String>,
}

impl Report {
    /// Returns each count as `3/4` with its label, except for kinds without objects.
    pub(crate) fn labelled_counts(&self) -> Vec<(String, String)> {
        let counts = &self.counts;
        let nodes = format!("{}s ready", self.node_noun);
        let all = [
            (nodes.as_str(), counts.blades),
            ("pods ready", counts.pods),
            ("PVCs bound", counts.claims),
            ("apps healthy", counts.apps),
            ("VMs running", counts.machines),
            ("guests running", counts.guests),
        ];
        let present = all.into_iter().filter(|(_, (_, all))| *all > 0);
        present
            .map(|(label, (good, all))| (format!("{good}/{all}"), label.to_owned()))
            .collect()
    }

    /// Returns lines that say what was checked, then what was not checked and is not already in
    /// `unread`.
    pub(crate) fn coverage_lines(&self) -> Vec<String> {
        let incidents = self.troubles.len();
        let is_complete = self.scope.record.is_complete() && self.scope.of_unknown_age == 0;
        let summary = match &self.namespace {
            Some(_) if self.scope.checked > 0 && is_complete => format!(
                "{} in this namespace; {} checked in total.",
                if incidents == 0 {
                    "No incidents".into()
                } else {
                    counted(incidents, "incident")
                },
                counted(self.scope.checked, "object")
            ),
            _ => self.scope.summary(incidents),
        };
        let mut lines = vec![summary];
        lines.extend(self.scope.not_checked_lines(&self.unread));
        lines.extend(self.old_usage.iter().map(|age| format!("Note: {age}.")));
        lines.extend(self.dump.as_ref().map(DumpSummary::read_line));
        lines
    }

    /// Returns the lines of `unread`, without those that repeat the state of a source.
    pub(crate) fn unread_parts(&self) -> impl Iterator<Item = &String> {
        let entries = self.scope.record.unanswered.iter();
        let whole = entries.filter(|entry| entry.part == Part::All && !entry.is_pending());
        let repeated = ReadRecord {
            unanswered: whole.cloned().collect(),
            dump_gap: None,
        };
        let repeated = repeated.lines();
        self.unread
            .iter()
            .filter(move |line| !repeated.contains(line))
    }

    /// Returns the result, for [`Snapshot::exit`].
    pub(crate) fn exit(&self) -> Exit {
        // incidents from other sources say nothing about a cluster that cannot be read
        if self.scope.record.is_cluster_unavailable() {
            Exit::Unreadable
        } else if self.troubles.iter().any(|incident| incident.critical) {
            Exit::Critical
        } else if self.is_blind || self.troubles.is_empty() && self.scope.of_unknown_age > 0 {
            Exit::Unreadable
        } else if self.troubles.is_empty() {
            Exit::Healthy
        } else {
            Exit::Warnings
        }
    }
}

/// Builds the overview of the cluster, or of one namespace and the nodes.
pub(crate) fn report(
    snapshot: &Snapshot,
    ctx: &Ctx,
    scan: &Scan,
    incidents: &[&Incident],
    alerts: Option<&Alerts>,
) -> Report {
    let inventory = &snapshot.inventory;
    let only = ctx.globals.namespace.as_deref();
    let identity = &inventory.identity;
    let nodes = capacity::nodes(inventory, &ctx.profile);
    let no_pods = if inventory.has_cluster() {
        snapshot.unread(&[Kind::Pod])
    } else {
        None
    };
    let mut unread = inventory.read_record().lines();
    unread.extend(unlisted_kinds(inventory));
    // a dump that lacks a kind records no reason for it
    if inventory.is_dump() && why_unlisted(inventory, Kind::Pod).is_none() {
        unread.extend(no_pods.clone());
    }
    unread.extend(reads::skipped_lines(inventory));
    let mut scope = Scope::of(inventory, scan, snapshot.now, |object| {
        only.is_none_or(|only| belongs_to(inventory, object, only))
    });
    if !inventory.is_dump() {
        scope
            .not_checked
            .extend(unread_logs::of_ready(snapshot, only));
    }
    Report {
        morning: Morning::of(snapshot, ctx, scan),
        time: snapshot.now,
        context: identity.context.to_string(),
        cluster: identity.cluster.to_string(),
        kubernetes: identity.kubernetes.to_string(),
        openshift: identity.openshift.to_string(),
        user: identity.user.to_string(),
        namespace: only.map(str::to_owned),
        sources: sources(inventory),
        counts: counts(inventory, &nodes, only),
        upgrades: UpgradeList::of(inventory, only),
        forecasts: Forecasts::of(inventory, &ctx.profile, only, snapshot.now),
        node_noun: ctx.profile.node_noun().to_owned(),
        blades: nodes.iter().map(node_line).collect(),
        uncounted_pods: capacity::uncounted_pods(inventory),
        troubles: incidents
            .iter()
            .map(|incident| incident_line(incident, alerts))
            .collect(),
        alerts: alerts.map(|alerts| alerts::summary_json(alerts, only)),
        unread,
        not_read: reads::unanswered_json(inventory),
        is_blind: no_pods.is_some() || !inventory.usage_failures().is_empty(),
        dump: inventory.dump_summary().cloned(),
        old_usage: old_usage(inventory, snapshot.now),
        scope,
    }
}

fn sources(inventory: &Inventory) -> Vec<Source> {
    let backends = inventory.sources.iter().map(|(id, status)| {
        let (state, detail) = match &status.state {
            SourceState::Live(_) if *id == SourceId::Probes => endpoints(inventory),
            state => describe(state),
        };
        Source {
            name: match id {
                SourceId::Argo(name) | SourceId::Proxmox(name) => format!("{} {name}", id.word()),
                _ => id.word().to_owned(),
            },
            state,
            detail,
        }
    });
    let monitoring = inventory.monitoring().servers().map(|(server, status)| {
        let (state, detail) = describe(&status.state);
        Source {
            name: server.word().to_owned(),
            state,
            detail,
        }
    });
    backends.chain(monitoring).collect()
}

/// Returns the name of a state and its reason.
fn describe(state: &SourceState) -> (&'static str, String) {
    match state {
        SourceState::Connecting => ("connecting", String::new()),
        SourceState::Live(_) => ("live", String::new()),
        SourceState::Stale { why, .. } => ("stale", why.to_string()),
        SourceState::Unreachable { why, retry: None } => ("absent", why.to_string()),
        SourceState::Unreachable { why, .. } => ("unreachable", why.to_string()),
        SourceState::Refused { why, advice } => ("refused", format!("{why}; {advice}")),
        SourceState::Limited { why, .. } => ("limited", why.to_string()),
    }
}

/// Returns the state of the probes, naming the endpoints whose last probe failed.
fn endpoints(inventory: &Inventory) -> (&'static str, String) {
    let failed: Vec<String> = inventory
        .probes
        .iter()
        .filter_map(|probe| Some((probe, &probe.last()?.outcome)))
        .filter(|(_, outcome)| !matches!(outcome, ProbeOutcome::Open(_)))
        .map(|(probe, outcome)| format!("{} ({}): {outcome}", probe.name, probe.target))
        .collect();
    if failed.is_empty() {
        ("live", String::new())
    } else {
        ("silent", failed.join("; "))
    }
}

fn node_line(node: &capacity::NodeCapacity) -> NodeLine {
    NodeLine {
        name: node.label.clone(),
        ready: node.ready,
        level: node.level.as_str(),
        cpu_requested: node.cpu.requested.as_f64(),
        cpu_used: node.cpu.used.map(crate::domain::Quantity::as_f64),
        cpu_allocatable: node.cpu.allocatable.as_f64(),
        memory_requested: node.memory.requested.value(),
        memory_used: node.memory.used.map(crate::domain::Quantity::value),
        memory_allocatable: node.memory.allocatable.value(),
        pods: node.pods.current,
        pods_max: node.pods.max,
    }
}

/// Returns the number of items that pass `good`, and the total.
fn share<T>(all: impl Iterator<Item = T>, good: impl Fn(&T) -> bool) -> (usize, usize) {
    all.fold((0, 0), |(passed, all), item| {
        (passed + usize::from(good(&item)), all + 1)
    })
}

fn counts(inventory: &Inventory, nodes: &[capacity::NodeCapacity], only: Option<&str>) -> Counts {
    let is_selected = |namespace: &str| only.is_none_or(|only| only == namespace);
    let pods = inventory.pods.iter();
    let pods =
        pods.filter(|pod| &*pod.phase != "Succeeded" && is_selected(&pod.meta.key.namespace));
    let pvcs = inventory.claims.iter();
    let apps = inventory
        .apps
        .iter()
        .filter(|app| is_selected(&app.namespace));
    let vms = inventory.vms.iter();
    let guests = inventory.proxmox.values().flat_map(|state| &state.guests);
    let guests = guests.filter(|guest| only.is_none() && !guest.template);
    Counts {
        blades: share(nodes.iter(), |node| node.ready),
        pods: share(pods, |pod| pod.conditions.as_slice().holds("Ready")),
        claims: share(
            pvcs.filter(|claim| is_selected(&claim.meta.key.namespace)),
            |claim| &*claim.phase == "Bound",
        ),
        apps: share(apps, |app| {
            app.true_health() == Health::Healthy && app.sync == SyncStatus::Synced
        }),
        machines: share(vms.filter(|vm| is_selected(&vm.meta.key.namespace)), |vm| {
            &*vm.status == "Running"
        }),
        guests: share(guests, |guest| &*guest.status == "running"),
    }
}

/// Returns the incidents in the console's order, limited to those that involve the selected
/// namespace, if any.
pub(crate) fn selected<'a>(
    inventory: &Inventory,
    scan: &'a Scan,
    alerts: Option<&Alerts>,
    only: Option<&str>,
) -> Vec<&'a Incident> {
    let is_selected = |incident: &&Incident| {
        only.is_none_or(|only| {
            involved(incident).any(|object| belongs_to(inventory, object, only))
                || has_alert_in(alerts, incident, only)
        })
    };
    scan.incidents.iter().filter(is_selected).collect()
}

fn incident_line(incident: &Incident, alerts: Option<&Alerts>) -> IncidentLine {
    let alerts = alerts::of(alerts, incident);
    IncidentLine {
        id: incident.id.to_string(),
        critical: incident.severity == Severity::Critical,
        object: incident.root.short(),
        what: incident.title.clone(),
        holds_up: incident.held_up().map(ObjectRef::short).collect(),
        confidence: incident.confidence,
        certainty: incident.certainty(),
        cause_label: incident.cause_label(),
        alerts: alerts.as_deref().map(alerts::list_json),
        alert_lines: alerts::lines(&alerts.unwrap_or_default()),
    }
}

/// Describes the kinds that are forbidden or damaged in a dump, one line per reason.
fn unlisted_kinds(inventory: &Inventory) -> Vec<String> {
    let mut reasons: Vec<(String, Vec<String>)> = Vec::new();
    for kind in Kind::ALL.iter().copied() {
        let Some((reason, what)) = why_unlisted(inventory, kind) else {
            continue;
        };
        match reasons.iter_mut().find(|(existing, _)| *existing == reason) {
            Some((_, kinds)) => kinds.push(what),
            None => reasons.push((reason, vec![what])),
        }
    }
    let is_read = |kind: &Kind| inventory.freshness(*kind).has_rows();
    let is_all = reasons.len() == 1 && !Kind::ALL.iter().any(is_read);
    let describe = |(reason, kinds): (String, Vec<String>)| match kinds.len() {
        many if many > 1 && is_all => format!("{reason}: any of {many} kinds"),
        _ => format!("{reason}: {}", kinds.join(", ")),
    };
    reasons.into_iter().map(describe).collect()
}

fn why_unlisted(inventory: &Inventory, kind: Kind) -> Option<(String, String)> {
    let denied = |denial: &Denial| format!("forbidden: cannot {}", denial.verb);
    Some(match inventory.freshness(kind) {
        Freshness::Forbidden(denial) => (denied(denial), denial.resource.to_string()),
        Freshness::Partial(namespaces, denial) => (
            format!("{} outside {}", denied(denial), namespaces.join(", ")),
            denial.resource.to_string(),
        ),
        Freshness::Unreachable { why, .. } if inventory.is_dump() => {
            (why.to_string(), kind.plural_group())
        }
        _ => return None,
    })
}
