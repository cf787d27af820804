//! Detects two writers that keep undoing each other's changes to a Deployment, which is healthy in
//! between: Git and an autoscaler, an operator and a schedule, or two Applications.

use std::{collections::BTreeMap, sync::Arc};

use crate::{
    domain::{App, Event, Kind, Object, Time, Workload},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::Finding,
            signal::{self, Signal},
        },
        lookup::controller_logs,
        rules::argocd::drift,
    },
};

/// Number of scale-up and scale-down cycles that is unlikely to be a coincidence.
const MIN_CYCLES: i32 = 5;
/// Maximum average length of a cycle, in seconds. Scheduled scaling is slower.
const MAX_CYCLE_SECS: i64 = 1800;
/// Reasons of the events that an autoscaler emits when it scales.
const SCALER_REASONS: [&str; 3] = [
    "SuccessfulRescale",
    "KEDAScaleTargetActivated",
    "KEDAScaleTargetDeactivated",
];

/// The scaling events of one ReplicaSet: how often it was scaled up and down, and the newest event
/// of each direction.
#[derive(Default)]
struct ScaleHistory<'a> {
    up: i32,
    down: i32,
    newest: [Option<&'a Event>; 2],
    first: Option<Time>,
    last: Option<Time>,
}

impl<'a> ScaleHistory<'a> {
    fn add(&mut self, event: &'a Event, up: bool) {
        let count = if up { &mut self.up } else { &mut self.down };
        *count += event.count.max(1);
        self.newest[usize::from(!up)] = Some(event);
        let began = event.first.or(event.last);
        self.first = self.first.into_iter().chain(began).min();
        self.last = self.last.max(event.last);
    }

    /// Returns the number of up-and-down cycles, if they are many and fast.
    fn count(&self) -> Option<i32> {
        let count = self.up.min(self.down);
        let took = self.last?.duration_since(self.first?).as_secs();
        (count >= MIN_CYCLES && took / i64::from(count) <= MAX_CYCLE_SECS).then_some(count)
    }
}

/// Checks whether two uncoordinated writers keep changing a Deployment's replica count or pod
/// template. Returns whether they do.
pub(crate) fn examine(cx: &mut Context<'_>, workload: &Arc<Workload>) -> bool {
    let object = workload.reference();
    let mut sets: BTreeMap<&str, ScaleHistory<'_>> = BTreeMap::new();
    for event in cx.events(&object.kind, &**workload) {
        if let Some((set, up)) = parse_scale_event(&event.message) {
            sets.entry(set).or_default().add(event, up);
        }
    }
    sets.retain(|_, history| history.count().is_some());
    let Some(history) = sets.values().max_by_key(|history| history.count()) else {
        return false;
    };
    let scalers = drift::scalers(cx.inventory(), &object);
    let scaler_events: Vec<&Arc<Event>> = scalers
        .iter()
        .flat_map(|scaler| cx.events(&scaler.kind, &**scaler))
        .filter(|event| SCALER_REASONS.contains(&&*event.reason))
        .collect();
    let by_scalers: i32 = scaler_events.iter().map(|event| event.count.max(1)).sum();
    // An autoscaler that scales in both directions by itself is following the load.
    if history.up + history.down - by_scalers < MIN_CYCLES {
        return false;
    }
    let field = if sets.len() > 1 {
        "spec.template"
    } else {
        "spec.replicas"
    };
    let line = scaler_in_logs(cx, workload);
    let written = drift::last_writer(cx, workload, Some(field));
    // An autoscaler that cannot be read may be following the load, but would not change the
    // template.
    let may_scale = sets.len() == 1 && !cx.is_read(Kind::Autoscaler, workload.meta.namespace());
    if may_scale && line.is_none() {
        return false;
    }
    let events = history.newest.iter().flatten();
    let mut evidence: Vec<Evidence> = events
        .map(|event| Signal::event(event).evidence())
        .collect();
    evidence.extend(
        scaler_events
            .last()
            .map(|event| Signal::event(event).evidence()),
    );
    let mut writers: Vec<String> = scalers
        .iter()
        .map(|scaler| scaler.reference().short())
        .collect();
    if let Some((name, line)) = line {
        writers.push(name);
        evidence.push(line);
    }
    if let Some(written) = written {
        let is_named =
            writers.contains(&written.manager) || (written.is_autoscaler() && !scalers.is_empty());
        if !is_named {
            writers.push(written.manager);
        }
        evidence.push(written.evidence);
    }
    writers.extend(has_self_heal(cx, workload).then(|| "Argo CD self-heal".to_owned()));
    let count = history.count().unwrap_or_default().to_string();
    // The turns show that something undoes a change. Only two known writers show what does.
    let (names, level) = match writers.len() {
        0 | 1 => ("writer", confidence::STRONG),
        _ => ("writers", confidence::CONFIRMED),
    };
    let listed = writers.join(" and ");
    let facts = [(names, &*listed), ("field", field), ("count", &*count)];
    let known = writers.len() > 1;
    let written = if known { evidence.first() } else { None };
    let values = Comparison::against(
        written,
        &signal::field(&object, "(its writers)", listed.as_str()),
    );
    let finding = Finding::new(causes::WRITTEN_IN_TURNS, &object, level)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    match_shared_warnings(cx, workload);
    true
}

/// Checks each Deployment of an Application for a write conflict. Returns whether any has one.
pub(crate) fn examine_app(cx: &mut Context<'_>, app: &App) -> bool {
    let deployments = app
        .resources
        .iter()
        .filter(|resource| &*resource.kind == "Deployment");
    let mut found = false;
    for resource in deployments {
        let object = resource.reference();
        if let Some(Object::Workload(workload)) = cx.inventory().object(&object) {
            cx.descend(&object, |cx| found |= examine(cx, &workload));
        }
    }
    found
}

/// Parses `Scaled up replica set web-abc from 0 to 2` into the ReplicaSet name and whether it was
/// scaled up.
fn parse_scale_event(message: &str) -> Option<(&str, bool)> {
    let (direction, rest) = message.strip_prefix("Scaled ")?.split_once(' ')?;
    let set = rest.strip_prefix("replica set ")?.split(' ').next()?;
    Some((set, direction == "up"))
}

/// Finds a workload that logs that it scales this Deployment. Returns its name and the log line.
fn scaler_in_logs(cx: &Context<'_>, workload: &Workload) -> Option<(String, Evidence)> {
    let name = workload.meta.name();
    // `Deployment media/plex`, `deployment.apps/plex scaled`
    let mentions_workload = |line: &str| {
        let mut words = line.split([' ', '"', '\'', ',']);
        words.any(|word| {
            word.rsplit_once('/')
                .is_some_and(|(_, last)| *last == **name)
        })
    };
    let scales = |line: &str| mentions_workload(line) && line.to_lowercase().contains("scal");
    let line = controller_logs::find_line(cx, scales)?;
    let pod = cx.inventory().pods.get(&line.object.key)?;
    let writer = cx.inventory().top_owner(&pod.meta);
    Some((
        writer.as_ref().unwrap_or(&line.object).key.name.to_string(),
        line,
    ))
}

/// Whether an Application with self-heal enabled manages the workload.
fn has_self_heal(cx: &Context<'_>, workload: &Workload) -> bool {
    let kind = workload.kind.kind().as_str();
    let apps = cx.inventory().apps_managing(kind, &workload.meta);
    apps.iter()
        .any(|app| app.auto_sync.is_some_and(|sync| sync.self_heal))
}

/// Matches runbooks against the conditions in which Applications report the workload as a shared
/// resource.
fn match_shared_warnings(cx: &mut Context<'_>, workload: &Workload) {
    let kind = workload.kind.kind().as_str();
    let name = format!("{kind}/{}", workload.meta.name());
    for app in cx.inventory().apps_managing(kind, &workload.meta) {
        let condition = app
            .conditions
            .iter()
            .find(|condition| condition.message.contains(&name));
        if let Some(condition) = condition {
            super::match_condition(cx, app, condition);
        }
    }
}
