//! What a server told its client: the client's log has the words, the server the trouble.

use std::sync::{Arc, LazyLock};

use regex::Regex;

use crate::{
    domain::{ObjectRef, Pod},
    insight::diagnosis::{
        engine::{context::Context, signal::Signal},
        lookup::{controller_logs, log_tail},
    },
};

/// Words by which a server says that it cannot write, and what its image is called.
const SERVERS: [(&str, &str); 4] = [
    ("MISCONF Redis", "redis|valkey|keydb"),
    ("could not extend file", "postgres|pgvecto|timescale"),
    ("The table '[^']+' is full", "mysql|mariadb|percona"),
    ("disk watermark|flood.stage", "elasticsearch|opensearch"),
];
/// What a server says that cannot write for another reason than a full disk.
const READ_ONLY: &str = "read-only file system";
/// The same, ready to be matched.
static MATCHERS: LazyLock<Vec<(Regex, Regex)>> = LazyLock::new(|| {
    let both = SERVERS.iter().map(|(words, image)| {
        let image = Regex::new(image).ok()?;
        Some((Regex::new(words).ok()?, image))
    });
    both.flatten().collect()
});

/// A client mostly tells only that it was refused; for whom the server's log has.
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
    let told = controller_logs::line_beside(cx, client, tells);
    cx.support("db-auth-failed", told.as_slice());
}

/// Puts a full disk that a server told of where it is: at the server.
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
