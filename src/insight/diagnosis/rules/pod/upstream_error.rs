//! Errors that a client logs but that must be fixed at its server.

use std::sync::{Arc, LazyLock};

use regex::Regex;

use crate::{
    domain::{ObjectRef, Pod},
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            signal::{Finding, Signal},
        },
        lookup::{addresses, controller_logs, log_tail, workloads},
    },
};

/// Patterns for a server's write error and for the name of its image.
const SERVERS: [(&str, &str); 4] = [
    ("MISCONF Redis", "redis|valkey|keydb"),
    ("could not extend file", "postgres|pgvecto|timescale"),
    ("The table '[^']+' is full", "mysql|mariadb|percona"),
    ("disk watermark|flood.stage", "elasticsearch|opensearch"),
];
/// The error of a server that cannot write for a reason other than a full disk.
const READ_ONLY: &str = "read-only file system";
/// The compiled patterns of `SERVERS`.
static MATCHERS: LazyLock<Vec<(Regex, Regex)>> = LazyLock::new(|| {
    let both = SERVERS.iter().map(|(words, image)| {
        let image = Regex::new(image).ok()?;
        Some((Regex::new(words).ok()?, image))
    });
    both.flatten().collect()
});

/// Adds the server's log line to a failed login. The client usually logs only that it was refused,
/// while the server logs which user.
pub(crate) fn login(cx: &mut Context<'_>, client: &Pod) {
    if !cx.blames("db-auth-failed") {
        return;
    }
    let refused = [
        "authentication failed",
        "Access denied for user",
        "WRONGPASS",
    ];
    let tells = |line: &str| refused.iter().any(|words| line.contains(words));
    let told = controller_logs::error_beside(cx, client, tells);
    cx.support("db-auth-failed", told.as_slice());
}

/// Attributes a full disk that a server reported to its client to that server.
pub(crate) fn full_disk(cx: &mut Context<'_>, client: &Pod) {
    let told = |text: &str| MATCHERS.iter().find(|(words, _)| words.is_match(text));
    let itself = client.reference();
    let of_client = cx
        .findings
        .iter()
        .position(|found| &*found.cause == "disk-full" && found.object == itself);
    let Some(at) = of_client else { return };
    let lines = cx.findings[at].evidence.iter();
    let mut lines = lines.filter(|one| one.log.is_some());
    let Some((_, image)) = lines.find_map(|one| told(&one.quote)) else {
        return;
    };
    let runs = |one: &Pod| {
        let mut all = one.spec.containers.iter();
        all.any(|container| image.is_match(&container.image))
    };
    if runs(client) {
        return;
    }
    let beside = cx.inventory().pods.in_namespace(client.meta.namespace());
    let server: Option<Arc<Pod>> = beside
        .filter(|one| one.meta.key != client.meta.key && runs(one))
        .min_by_key(|one| &one.meta.key)
        .cloned();
    let Some(server) = server else { return };
    let statuses = server.all_statuses();
    let words: Vec<Signal> = statuses
        .flat_map(|status| log_tail::last_lines(cx, &server, status))
        .filter(|line| {
            let lower = line.text.to_lowercase();
            lower.contains("space") || lower.contains(READ_ONLY) || told(&line.text).is_some()
        })
        .take(2)
        .collect();
    let read_only = words
        .iter()
        .any(|line| line.text.to_lowercase().contains(READ_ONLY));
    let mut claims = server.spec.claims();
    let object = match claims.next() {
        Some(name) => ObjectRef::new("PersistentVolumeClaim", server.meta.namespace(), name),
        None => server.reference(),
    };
    let names = cx.names(&object);
    let found = &mut cx.findings[at];
    if read_only {
        found.cause = "readonly-filesystem".into();
        found.runbook = found.cause.clone();
    }
    found.object = object;
    found.facts.extend(names);
    found.evidence.extend(words.iter().map(Signal::evidence));
}

/// Causes that appear in a client's log but are fixed at the database server.
const AT_THE_SERVER: [&str; 2] = ["db-connections-exhausted", "db-read-only"];
/// Substrings of the image names of database servers.
const ENGINES: [&str; 8] = [
    "mysql", "mariadb", "percona", "postgres", "spilo", "redis", "valkey", "mongo",
];

fn engine_of(pod: &Pod) -> Option<&'static str> {
    let main = pod.spec.containers.first()?;
    let image = main.image.rsplit('/').next().unwrap_or_default();
    ENGINES
        .into_iter()
        .find(|engine| image.contains(engine) || main.name == *engine)
}

/// Attributes a database error in a client's log to the server: the one that reports the same
/// error, otherwise the one whose address the client has, otherwise the only one in the namespace.
pub(crate) fn database(cx: &mut Context<'_>, client: &Pod) {
    let itself = client.reference();
    let of_client = |found: &Finding| {
        found.object == itself
            && AT_THE_SERVER
                .iter()
                .any(|cause| found.cause.starts_with(cause))
    };
    let Some(at) = cx
        .findings
        .iter()
        .position(of_client)
        .filter(|_| engine_of(client).is_none())
    else {
        return;
    };
    let cause = cx.findings[at].cause.clone();
    let beside = cx.inventory().pods.in_namespace(client.meta.namespace());
    let mut servers: Vec<Arc<Pod>> = beside
        .filter(|pod| engine_of(pod).is_some() && !pod.is_finished())
        .cloned()
        .collect();
    let addressed = addresses::of(&client.spec)
        .into_iter()
        .filter_map(|address| address.service(cx.inventory(), client.meta.namespace()));
    let mut addressed: Vec<Arc<Pod>> = addressed
        .flat_map(|service| workloads::pods_behind(cx, &service))
        .collect();
    addressed.retain(|pod| engine_of(pod).is_some());
    // If there is both a cache and a database, the cache is rarely the one that ran out of
    // connections.
    let is_cache = |pod: &Arc<Pod>| matches!(engine_of(pod), Some("redis" | "valkey"));
    addressed.sort_by_key(is_cache);
    let only = servers.first().filter(|first| {
        let workload = |pod: &Pod| cx.inventory().workload_of(&pod.reference());
        servers
            .iter()
            .all(|other| workload(other) == workload(first))
    });
    let guessed = addressed.first().or(only).cloned();
    servers.splice(0..0, addressed);
    let agreeing = servers
        .iter()
        .take(8)
        .find_map(|server| Some((server.clone(), reports(cx, server, &cause)?)));
    let (server, evidence) = match agreeing {
        Some((server, evidence)) => (Some(server), Some(evidence)),
        None => (guessed, None),
    };
    let Some(server) = server else { return };
    let mut found = cx.findings.remove(at);
    found.object = server.reference();
    found.facts.extend(cx.names(&found.object));
    found.confirmed = evidence.is_some();
    found.evidence.extend(evidence);
    cx.add(found);
}

/// Returns the event or log line in which the server itself shows the cause.
fn reports(cx: &mut Context<'_>, server: &Pod, cause: &str) -> Option<Evidence> {
    let container = &server.spec.containers.first()?.name;
    cx.request_log(server, container);
    let runbooks = cx.case.runbooks;
    let shows = |text: &str| {
        runbooks
            .log_hits("log:app", text, None)
            .iter()
            .any(|hit| hit.runbook.cause == cause)
    };
    let event = cx
        .events("Pod", server)
        .into_iter()
        .rfind(|event| event.warning && shows(&event.message));
    event
        .map(|event| Signal::event(event).evidence())
        .or_else(|| {
            log_tail::digests(cx, server, container).find_map(|(key, digest)| {
                let entry = digest
                    .entries
                    .iter()
                    .rfind(|entry| entry.matches && shows(&entry.text))?;
                Some(Signal::entry("log:app", &key, entry, None).evidence())
            })
        })
}
