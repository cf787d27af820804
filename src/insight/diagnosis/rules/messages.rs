//! Rules for a subject that is known only from pasted events or a pasted log. Without objects,
//! nothing can be confirmed.

use crate::{
    domain::{Event, LogKey, Meta, ObjectRef, counted},
    insight::diagnosis::{
        causes, confidence,
        engine::{context::Context, events::is_resolved, findings::Finding, signal::Signal},
        logs::{
            digest::{Digest, Entry, Repeated},
            line::Role,
            outcome::Outcome,
            recurrence::Onset,
        },
        lookup::repeated_errors,
        rules::scheduling::message::{clauses, meaning},
    },
    inventory::{MessageSubject, UNNAMED},
};

/// Stands for the workload and the container that wrote a bare log.
const PROGRAM: &str = "the program";
/// The weight of an error other than the one with which a log ends.
const EARLIER: f64 = 0.85;
/// A program may log this many lines after the error that ends it, if none is a success.
const MAX_LAST_WORDS: usize = 5;

/// Examines a subject by its messages. Returns its state and whether it has a fault.
pub(crate) fn examine(cx: &mut Context<'_>, subject: &MessageSubject) -> (String, bool) {
    cx.unknown(
        "The objects were not checked",
        "no objects were read, only messages",
    );
    let object = &subject.object;
    let (fault, state) = match &subject.log {
        Some(key) => (log(cx, object, key), "known only from its log"),
        None => (events(cx, object), "known only from its events"),
    };
    (state.into(), fault)
}

/// Fits a finding to a subject that has no objects: it is at most likely, and replicas share it.
pub(crate) fn attribute(cx: &Context<'_>, finding: &mut Finding) {
    let quoted = finding.evidence.first().map(|item| &item.object);
    let Some(subject) = quoted.and_then(|object| cx.inventory().message_subject(object)) else {
        return;
    };
    let name = match subject.log {
        Some(_) => PROGRAM,
        None => &subject.object.key.name,
    };
    finding.confidence = finding.confidence.min(confidence::STRONG);
    let container = finding.facts.entry("container".into());
    container.or_insert_with(|| name.into());
    if finding.object == subject.object {
        finding.facts.insert("name".into(), name.into());
        finding.object = first_replica(cx, &subject.object);
    }
}

/// Whether a command can name a subject: that takes its name and its namespace.
pub(crate) fn is_addressable(subject: &MessageSubject) -> bool {
    let key = &subject.object.key;
    subject.log.is_none() && key.name != UNNAMED && !key.namespace.is_empty()
}

fn meta(object: &ObjectRef) -> Meta {
    Meta {
        key: object.key.clone(),
        ..Meta::default()
    }
}

/// Returns the warnings about an object that no later event resolves, oldest first.
fn warnings<'a>(cx: &Context<'a>, object: &ObjectRef) -> Vec<&'a Event> {
    let all = cx.inventory().events_about(&object.kind, &meta(object));
    let has_started = |event: &Event| {
        let is_before_start = matches!(&*event.reason, "FailedMount" | "FailedScheduling");
        is_before_start
            && all
                .iter()
                .any(|later| later.reason == "Started" && later.last > event.last)
    };
    let events = all.iter().copied().map(|event| &**event);
    events
        .filter(|event| event.warning && !is_resolved(event, &all) && !has_started(event))
        .collect()
}

/// Returns the first pod of the same name, but for its suffix, that has the same warnings.
fn first_replica(cx: &Context<'_>, object: &ObjectRef) -> ObjectRef {
    fn stem(pod: &ObjectRef) -> Option<(&str, &str)> {
        if pod.kind != "Pod" {
            return None;
        }
        let (stem, suffix) = pod.key.name.rsplit_once('-')?;
        let is_generated = suffix.len() == 5 && !suffix.contains(['a', 'e', 'i', 'o', 'u']);
        (is_generated || suffix.parse::<u16>().is_ok()).then_some((&*pod.key.namespace, stem))
    }
    let reasons = |pod: &ObjectRef| {
        let warnings = warnings(cx, pod).into_iter();
        warnings
            .map(|event| &event.reason)
            .collect::<std::collections::BTreeSet<_>>()
    };
    let mut all = cx
        .inventory()
        .message_subjects()
        .map(|subject| &subject.object);
    let own = stem(object);
    let first =
        all.find(|other| own.is_some() && stem(other) == own && reasons(other) == reasons(object));
    first.unwrap_or(object).clone()
}

fn events(cx: &mut Context<'_>, object: &ObjectRef) -> bool {
    let warnings = warnings(cx, object);
    // The back-off only says that something else keeps failing.
    let telling = warnings
        .iter()
        .max_by_key(|event| (event.reason != "BackOff", event.message.len()));
    let Some(telling) = telling else {
        return false;
    };
    cx.fail(
        format!("{} has warnings", object.short()),
        counted(warnings.len(), "event"),
    );
    cx.read_events(&object.kind, &meta(object), |event| {
        warnings
            .iter()
            .any(|warning| warning.meta.key == event.meta.key)
    });
    if let Some(event) = warnings
        .iter()
        .rfind(|event| event.reason == "FailedScheduling")
    {
        scheduling(cx, &Signal::event(event));
    }
    if cx.findings.is_empty() {
        let evidence = vec![Signal::event(telling).evidence()];
        let facts = [("message", &*telling.message)];
        let cause = match &*telling.reason {
            "BackOff" if telling.message.contains("restarting") => causes::RESTARTS_IN_EVENTS,
            "Unhealthy" => causes::PROBE_FAILS_IN_EVENTS,
            _ => causes::UNEXPLAINED,
        };
        let finding = Finding::new(cause, object, confidence::WEAK)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
    }
    true
}

/// Reports each reason of the scheduler. One that holds for more nodes is more likely the cause.
fn scheduling(cx: &mut Context<'_>, signal: &Signal) {
    let (total, parts) = clauses(&signal.text);
    for part in &parts {
        let Some((cause, weight)) = meaning(&part.reason) else {
            continue;
        };
        let (nodes, share) = match part.nodes {
            0 => (String::new(), 1.0),
            count => (
                format!("{count} of {total} nodes"),
                f64::from(count) / f64::from(total.max(count)),
            ),
        };
        let confidence = confidence::LIKELY + (confidence::STRONG - confidence::LIKELY) * share;
        let facts = [("nodes", &*nodes), ("why", &*part.reason)];
        let finding = Finding::new(cause, &signal.object, confidence * weight)
            .evidence([signal.evidence()])
            .facts(&facts);
        cx.report(finding);
    }
}

fn log(cx: &mut Context<'_>, object: &ObjectRef, key: &LogKey) -> bool {
    let Some(digest) = cx.digest(key).filter(|digest| digest.length > 0) else {
        let reason = cx.input.logs.at(key).and_then(Result::err);
        cx.unknown("The log was not read", reason.unwrap_or("it has no lines"));
        return false;
    };
    let signal = |entry: &Entry| Signal {
        object: object.clone(),
        reference: format!("log {}", key.pod),
        ..Signal::entry("log:app", key, entry, None)
    };
    let frequent = digest
        .repeated
        .iter()
        .filter(|error| error.course.is_frequent);
    let (stopped, ongoing): (Vec<&Repeated>, Vec<_>) =
        frequent.partition(|error| error.course.has_stopped);
    let last = last_error(&digest);
    let fault = last.is_some() || !ongoing.is_empty();
    cx.expect(
        !fault,
        "The log shows no ongoing failure",
        "The log shows a failure",
        format!("{} read", counted(digest.length, "line")),
    );
    if let Some(last) = last {
        cx.match_runbooks(&signal(last));
    }
    let near_end = digest
        .entries
        .iter()
        .filter(|entry| last.is_some_and(|last| entry.distance <= last.distance + MAX_LAST_WORDS));
    for entry in ongoing.iter().map(|error| &error.entry).chain(near_end) {
        cx.match_runbooks(&Signal {
            weight: EARLIER,
            ..signal(entry)
        });
    }
    if !cx.findings.is_empty() {
        return fault;
    }
    let bursts = stopped
        .into_iter()
        .filter(|error| !fault && error.course.onset != Onset::Waiting);
    let (cause, errors) = if fault {
        (causes::REPEATED_IN_LOG, ongoing)
    } else {
        (causes::PAST_ERROR_BURST, bursts.collect())
    };
    if let Some(error) = repeated_errors::most_telling(&digest, &errors) {
        let signal = signal(&error.entry);
        let before = repeated_errors::line_before(&signal, error);
        let evidence = [signal.evidence()].into_iter().chain(before);
        let facts = repeated_errors::facts(error);
        let facts: Vec<_> = facts
            .iter()
            .map(|(name, value)| (*name, value.as_str()))
            .collect();
        let finding = Finding::new(cause, object, confidence::WEAK)
            .evidence(evidence)
            .facts(&facts)
            .noted_unless(fault);
        cx.report(finding);
    } else if let Some(last) = last {
        let evidence = vec![signal(last).evidence()];
        let facts = [("error", &*last.message())];
        let finding = Finding::new(causes::LOG_ENDS_WITH_ERROR, object, confidence::WEAK)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
    }
    fault
}

/// Returns the error with which a log ends, unless the program went on with its work.
fn last_error(digest: &Digest) -> Option<&Entry> {
    let fatal = digest.fatal.as_ref()?;
    let mut after = digest
        .tail
        .iter()
        .rev()
        .take_while(|line| **line != fatal.text);
    let is_tolerated = digest.repeated.iter().any(|error| {
        error.entry.text == fatal.text && (error.course.has_stopped || !error.course.is_frequent)
    });
    let is_failure =
        fatal.role >= Role::Exception || Outcome::of_line(&fatal.text) != Outcome::Noise;
    let went_on = after.any(|line| Outcome::of_line(line) == Outcome::Success);
    let is_last = fatal.distance <= MAX_LAST_WORDS || fatal.role >= Role::Exception;
    (is_failure && is_last && !went_on && !is_tolerated).then_some(fatal)
}
