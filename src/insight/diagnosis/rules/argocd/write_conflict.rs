//! Two writers that undo each other's work on a Deployment, which is well between their turns: Git and an
//! autoscaler, an operator and a schedule, two applications.

use std::{collections::BTreeMap, sync::Arc};

use crate::{
    domain::{App, Event, Kind, Object, Time, Workload},
    insight::diagnosis::{
        Evidence,
        engine::{context::Context, signal::Signal},
        lookup::{applications::argo_facts, log_tail},
        rules::argocd::drift,
    },
};

/// So often up and down again is no chance.
const TURNS: i32 = 5;
/// Seconds that a turn takes on average at the most: who scales by the clock takes longer.
const PACE: i64 = 1800;
/// Events by which an autoscaler owns up to a turn.
const OWNED: [&str; 3] = [
    "SuccessfulRescale",
    "KEDAScaleTargetActivated",
    "KEDAScaleTargetDeactivated",
];

/// What the events tell of one ReplicaSet: how often it was made larger and smaller, and the newest of each.
#[derive(Default)]
struct Turns<'a> {
    up: i32,
    down: i32,
    told: [Option<&'a Event>; 2],
    first: Option<Time>,
    last: Option<Time>,
}

impl<'a> Turns<'a> {
    fn add(&mut self, event: &'a Event, up: bool) {
        let count = if up { &mut self.up } else { &mut self.down };
        *count += event.count.max(1);
        self.told[usize::from(!up)] = Some(event);
        let began = event.first.or(event.last);
        self.first = self.first.into_iter().chain(began).min();
        self.last = self.last.max(event.last);
    }

    /// How often it went up and down again, where that is often and fast.
    fn count(&self) -> Option<i32> {
        let count = self.up.min(self.down);
        let took = self.last?.duration_since(self.first?).as_secs();
        (count >= TURNS && took / i64::from(count) <= PACE).then_some(count)
    }
}

/// Looks whether a Deployment is scaled up and down, or given one template and another, by two who do not
/// know of each other. Says whether it is.
pub(crate) fn examine(cx: &mut Context<'_>, workload: &Arc<Workload>) -> bool {
    let object = workload.reference();
    let mut sets: BTreeMap<&str, Turns<'_>> = BTreeMap::new();
    for event in cx.events(&object.kind, &**workload) {
        if let Some((set, up)) = scaled(&event.message) {
            sets.entry(set).or_default().add(event, up);
        }
    }
    sets.retain(|_, turns| turns.count().is_some());
    let Some(turns) = sets.values().max_by_key(|turns| turns.count()) else {
        return false;
    };
    let scalers = drift::scalers(cx, &object);
    let owned: Vec<&Arc<Event>> = scalers
        .iter()
        .flat_map(|one| cx.events(&one.kind, &**one))
        .filter(|event| OWNED.contains(&&*event.reason))
        .collect();
    let by_scalers: i32 = owned.iter().map(|event| event.count.max(1)).sum();
    // an autoscaler that goes both ways itself follows the load
    if turns.up + turns.down - by_scalers < TURNS {
        return false;
    }
    let field = if sets.len() > 1 {
        "spec.template"
    } else {
        "spec.replicas"
    };
    let line = logged(cx, workload);
    let written = drift::last_writer(cx, workload, Some(field));
    // one that cannot be seen may follow the load, but gives nobody another template
    let may_scale = sets.len() == 1 && !cx.readable(Kind::Autoscaler);
    if may_scale && line.is_none() {
        return false;
    }
    let told = turns.told.iter().flatten();
    let mut evidence: Vec<Evidence> = told.map(|event| Signal::event(event).evidence()).collect();
    evidence.extend(owned.last().map(|event| Signal::event(event).evidence()));
    let mut writers: Vec<String> = scalers.iter().map(|one| one.reference().short()).collect();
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
    writers.extend(heals(cx, workload).then(|| "self-heal of Argo CD".to_owned()));
    match writers.len() {
        0 => writers.push("two controllers".to_owned()),
        1 => writers.push("another controller".to_owned()),
        _ => {}
    }
    let count = turns.count().unwrap_or_default().to_string();
    let facts = [
        ("writers", &*writers.join(" and ")),
        ("field", field),
        ("count", &*count),
    ];
    cx.report("written-in-turns", &object, 0.9, evidence, &facts);
    shared(cx, workload);
    true
}

/// The same for the Deployments of an application. Says whether there is such a one.
pub(crate) fn among(cx: &mut Context<'_>, app: &App) -> bool {
    let parts = app
        .resources
        .iter()
        .filter(|one| &*one.kind == "Deployment");
    let mut found = false;
    for one in parts {
        let object = one.reference();
        if let Some(Object::Workload(workload)) = cx.inventory().object(&object) {
            cx.descend(&object, |cx| found |= examine(cx, &workload));
        }
    }
    found
}

/// The ReplicaSet of `Scaled up replica set web-abc from 0 to 2`, and whether it was up.
fn scaled(message: &str) -> Option<(&str, bool)> {
    let (way, rest) = message.strip_prefix("Scaled ")?.split_once(' ')?;
    let set = rest.strip_prefix("replica set ")?.split(' ').next()?;
    Some((set, way == "up"))
}

/// Who writes in its log that it scales this Deployment, with the line.
fn logged(cx: &Context<'_>, workload: &Workload) -> Option<(String, Evidence)> {
    let name = workload.meta.name();
    // `Deployment media/plex`, `deployment.apps/plex scaled`
    let names_it = |line: &str| {
        let mut words = line.split([' ', '"', '\'', ',']);
        words.any(|word| {
            word.rsplit_once('/')
                .is_some_and(|(_, last)| *last == **name)
        })
    };
    cx.case.logs.iter().find_map(|(key, text)| {
        let mut lines = log_tail::tail(text);
        let line = lines.find(|line| names_it(line) && line.to_lowercase().contains("scal"))?;
        let pod = cx.inventory().pods.find(&key.namespace, &key.pod)?;
        let writer = cx.inventory().top_owner(&pod.meta);
        let writer = writer.unwrap_or_else(|| pod.reference());
        let line = Signal::line(&pod.reference(), "log:app", key, line, None);
        Some((writer.key.name.to_string(), line.evidence()))
    })
}

/// Whether an application keeps it as Git has it.
fn heals(cx: &Context<'_>, workload: &Workload) -> bool {
    let kind = workload.kind.kind().as_str();
    let apps = cx.inventory().apps_managing(kind, &workload.meta);
    apps.iter()
        .any(|app| app.auto_sync.is_some_and(|sync| sync.self_heal))
}

/// What its applications say of a resource that each of them holds to be its own.
fn shared(cx: &mut Context<'_>, workload: &Workload) {
    let kind = workload.kind.kind().as_str();
    let name = format!("{kind}/{}", workload.meta.name());
    for app in cx.inventory().apps_managing(kind, &workload.meta) {
        let told = app
            .conditions
            .iter()
            .find(|one| one.message.contains(&name));
        if let Some(told) = told {
            let path = format!("status.conditions[{}]", told.kind);
            let signal = Signal::field(
                &app.reference(),
                format!("app:{}", told.kind),
                &path,
                &*told.message,
            );
            cx.match_runbooks(&argo_facts(signal, app));
        }
    }
}
