//! Compares what a provider answers to its ExternalSecrets. A store stays Ready while its provider
//! fails every request, so only that tells a fault of the provider from one of an ExternalSecret.

use super::{Failure, credential, label, provider, report_retry};
use crate::{
    domain::{Conditions, Custom, ObjectRef, Time, counted},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            context::Context,
            findings::{Finding, Remark},
            signal::Signal,
        },
        lookup::{log_tail, success},
        rules::backend,
    },
};

/// Phrases of an answer that no entry of an ExternalSecret can cause, in lower case.
const REFUSED: [&str; 6] = [
    "gave error 401",
    "gave error 403",
    "gave error 429",
    "gave error 5",
    "code: 5",
    "is sealed",
];
/// Phrases of an error that arises in one ExternalSecret, after its provider has answered.
const LOCAL: [&str; 4] = [
    "decoding strategy",
    "applying rewrite",
    "using generator",
    "invalid secret keys",
];
/// Phrases of an answer about one item.
const ABOUT_ITEM: [&str; 5] = [
    "not found",
    "does not exist",
    "response path",
    "any result",
    "for key",
];

/// The ExternalSecrets that get the same error.
struct Victims {
    count: usize,
    worked_before: usize,
}

/// Examines the provider of a store that is Ready. Returns whether it explains a writer's failure.
pub(super) fn explain(
    cx: &mut Context<'_>,
    store: &Custom,
    writer: &Custom,
    failure: &Failure,
) -> bool {
    let mut conditions = writer.conditions.iter();
    let fails_to_read = conditions.any(|condition| condition.message.ends_with("from provider"));
    if !fails_to_read || failure.says(&LOCAL) {
        return false;
    }
    let is_unreachable = provider::is_unreachable(failure);
    let is_refused = failure.says(&REFUSED);
    // A provider may refuse the address or the credential of one store, and serve the others.
    let peers = if is_unreachable || is_refused {
        writers_of_store(cx, store)
    } else {
        writers_of_provider(cx, store)
    };
    if failure.says(&ABOUT_ITEM) && !is_unreachable && !is_refused {
        return match victims(cx, &peers, failure) {
            Some(victims) if victims.worked_before > 1 => {
                let evidence = vec![failure.signal.evidence()];
                let report = Report {
                    store,
                    failure,
                    victims,
                    evidence,
                };
                report.add(
                    cx,
                    causes::SECRET_STORE_FINDS_NOTHING,
                    &store.reference(),
                    &[],
                );
                true
            }
            _ => false,
        };
    }
    if provider::is_down(cx, store, failure) {
        return true;
    }
    let mut recovery = restart(cx, store);
    if is_unreachable || is_refused {
        let synced = peers
            .iter()
            .filter_map(|peer| success::last_success(peer))
            .max();
        recovery = recovery.max(synced.map(|synced| (synced, store.reference())));
    }
    if let Some((since, repaired)) = recovery
        && failure.is_before(since)
    {
        report_retry(cx, &writer.reference(), &repaired, since, failure);
        return true;
    }
    if is_unreachable {
        provider::report_unreachable(cx, store, failure);
        return true;
    }
    let Some(victims) = victims(cx, &peers, failure) else {
        return false;
    };
    let is_shared = is_refused || victims.count > 1 || has_stopped_working(writer);
    if is_shared && !is_known_answer(cx, store, failure) {
        quote_answer(cx, store, failure, victims);
    }
    is_shared
}

fn writers_of_store<'a>(cx: &Context<'a>, store: &Custom) -> Vec<&'a Custom> {
    let writers = cx.graph().writers_using(&store.reference());
    writers.into_iter().map(|writer| &**writer).collect()
}

/// Returns the writers of a store, and those of the other stores that call the same Service.
fn writers_of_provider<'a>(cx: &Context<'a>, store: &Custom) -> Vec<&'a Custom> {
    let server_of =
        |store: &Custom| backend::service_of(cx, store).map(|service| service.reference());
    let Some(server) = server_of(store) else {
        return writers_of_store(cx, store);
    };
    let mut stores = cx.graph().stores();
    stores.retain(|other| server_of(other).as_ref() == Some(&server));
    stores
        .iter()
        .flat_map(|store| writers_of_store(cx, store))
        .collect()
}

/// Counts the writers that have an error. Returns `None` if another has worked since that began.
fn victims(cx: &Context<'_>, writers: &[&Custom], failure: &Failure) -> Option<Victims> {
    let has_same_error = |writer: &&Custom| {
        writer.conditions.as_slice().fails("Ready")
            && Failure::newest(cx, writer).is_some_and(|error| error.reason() == failure.reason())
    };
    let (failing, others): (Vec<&Custom>, Vec<&Custom>) =
        writers.iter().copied().partition(has_same_error);
    // Those that failed earlier may have had another error then.
    let began = failing
        .iter()
        .filter_map(|writer| success::failing_since(writer))
        .max();
    if others
        .iter()
        .any(|writer| success::last_success(writer) > began)
    {
        return None;
    }
    let worked_before = failing
        .iter()
        .filter_map(|writer| success::last_success(writer));
    Some(Victims {
        count: failing.len(),
        worked_before: worked_before.count(),
    })
}

/// Whether an ExternalSecret has worked with the spec that it has now.
fn has_stopped_working(writer: &Custom) -> bool {
    let prefix = format!("{}-", writer.meta.generation);
    let synced = writer.text("status.syncedResourceVersion");
    synced.is_some_and(|version| version.starts_with(&prefix))
}

/// Returns the time since which a provider has had a ready pod, and its workload.
fn restart(cx: &Context<'_>, store: &Custom) -> Option<(Time, ObjectRef)> {
    let pods = provider::pods_of(cx, store);
    let ready = pods.iter().filter(|pod| pod.is_ready()).filter_map(|pod| {
        let conditions = pod.conditions.as_slice();
        let since = conditions.condition("Ready")?.since.time()?;
        Some((since, cx.inventory().workload_of(&pod.reference())))
    });
    ready.min()
}

/// Matches an answer as an error of the store. Returns whether a runbook knows its cause.
fn is_known_answer(cx: &mut Context<'_>, store: &Custom, failure: &Failure) -> bool {
    let before = cx.findings.mark();
    cx.match_runbooks(&Signal {
        object: store.reference(),
        ..failure.signal.clone()
    });
    let is_generic = |found: &Finding| found.runbook == causes::EXTERNAL_SECRET_SYNC_FAILED;
    cx.findings.remark(before, is_generic, Remark::Superseded);
    credential::take_over_rejections(cx, store, before, None);
    cx.has_root_cause_since(before, confidence::LIKELY)
}

/// Reports an answer at the provider's workload, unless its log has the cause. The store stands for a
/// provider that runs elsewhere.
fn quote_answer(cx: &mut Context<'_>, store: &Custom, failure: &Failure, victims: Victims) {
    let cause = causes::SECRET_PROVIDER_FAILS;
    let evidence = vec![failure.signal.evidence()];
    let mut report = Report {
        store,
        failure,
        victims,
        evidence,
    };
    let pods = provider::pods_of(cx, store);
    let Some(pod) = pods.iter().find(|pod| pod.is_ready()) else {
        return report.add(cx, cause, &store.reference(), &[]);
    };
    let before = cx.findings.mark();
    for status in &pod.statuses {
        cx.request_log(pod, &status.name);
        if let Some(error) = log_tail::last_errors(cx, pod, status).first() {
            cx.match_runbooks(error);
            report.evidence.push(error.evidence());
        }
    }
    if cx.has_root_cause_since(before, confidence::STRONG) {
        return;
    }
    let server = cx.inventory().workload_of(&pod.reference());
    let image = pod
        .spec
        .containers
        .first()
        .map_or("", |container| &container.image);
    report.add(
        cx,
        cause,
        &server,
        &[("server", &server.key.name), ("server_image", image)],
    );
}

/// An answer that several ExternalSecrets get, or one that has worked before.
struct Report<'r> {
    store: &'r Custom,
    failure: &'r Failure,
    victims: Victims,
    evidence: Vec<Evidence>,
}

impl Report<'_> {
    fn add(
        self,
        cx: &mut Context<'_>,
        cause: &str,
        object: &ObjectRef,
        more_facts: &[(&str, &str)],
    ) {
        let source = label(&self.store.reference());
        let victims = counted(self.victims.count, "ExternalSecret");
        let worked = self.victims.worked_before.to_string();
        let mut facts = vec![
            ("error", self.failure.reason()),
            ("source", &source),
            ("victims", &victims),
        ];
        if self.victims.worked_before > 0 {
            facts.push(("worked", &worked));
        }
        facts.extend(more_facts);
        let level = match self.victims.worked_before {
            0 | 1 => confidence::SUPPORTED,
            _ => confidence::CONFIRMED,
        };
        let finding = Finding::new(cause, object, level)
            .evidence(self.evidence)
            .facts(&facts);
        cx.report(finding);
    }
}
