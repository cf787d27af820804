//! Walks the path of a Secret backwards, and reports its first broken stage.
//!
//! `users` starts at a pod, `ingress` at an Ingress, and `writer` at a SealedSecret, an ExternalSecret
//! or a Certificate. From there the walk goes to the `controller`, to the store or issuer (`source`), and
//! on to its `provider` and its `credential`, which is a Secret with a path of its own. A stage reports
//! its own error only if no earlier stage is broken, so all victims of a stage arrive at one cause.

mod answers;
mod certificate;
pub(crate) mod conflict;
mod controller;
mod credential;
pub(crate) mod ingress;
pub(crate) mod issuance;
mod misplaced;
mod missing;
mod old_secret;
mod provider;
mod sealed;
mod source;
pub(crate) mod users;
mod writer;

use std::sync::Arc;

use crate::{
    domain::{Custom, ObjectRef, Time},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{
                context::Context,
                findings::{Finding, Mark},
                signal::{Signal, field},
            },
        },
        graph::secrets::{Source, Writer},
    },
};

/// Examines an object on the path of a Secret. Returns whether it is failing, or `None` for any
/// other object.
pub(crate) fn examine(cx: &mut Context<'_>, object: &Arc<Custom>) -> Option<bool> {
    if Writer::of(object).is_some() {
        return Some(writer::examine(cx, object));
    }
    if Source::of(object).is_some() {
        return source::examine(cx, object);
    }
    issuance::examine_part(cx, object)
}

/// An error, and when it last occurred.
#[derive(Clone)]
struct Failure {
    signal: Signal,
    at: Option<Time>,
}

impl Failure {
    /// Returns an object's newest warning since its last success.
    fn newest(cx: &Context<'_>, object: &Custom) -> Option<Self> {
        let events = cx.events(&object.kind, object);
        let mut warnings = events.iter().filter(|event| event.warning);
        let event = warnings.rfind(|event| !cx.is_past(event, &events))?;
        Some(Self {
            signal: Signal::event(event),
            at: event.last,
        })
    }

    /// Whether it has one of some phrases, which are in lower case.
    fn says(&self, phrases: &[&str]) -> bool {
        let text = self.signal.text.to_lowercase();
        phrases.iter().any(|phrase| text.contains(phrase))
    }

    /// Whether it has not occurred again since a time.
    fn is_before(&self, time: Time) -> bool {
        self.at.is_some_and(|at| at <= time)
    }

    /// Returns the innermost error, without the entry of the spec that met it.
    fn reason(&self) -> &str {
        let text = &self.signal.text;
        text.rsplit_once(", err: ")
            .map_or(text, |(_, reason)| reason)
    }
}

/// Names an object as in a sentence: `ClusterIssuer acme`.
fn label(object: &ObjectRef) -> String {
    format!("{} {}", object.kind, object.key.name)
}

/// Reports that `waiting` has not tried again since `repaired` began to work.
fn report_retry(
    cx: &mut Context<'_>,
    waiting: &ObjectRef,
    repaired: &ObjectRef,
    since: Time,
    failure: &Failure,
) {
    let evidence = vec![
        failure.signal.evidence(),
        field(repaired, "status", format!("ready since {since}")),
    ];
    let facts = [("repaired", &*label(repaired))];
    let finding = Finding::new(causes::SECRET_AWAITS_RETRY, waiting, confidence::STRONG)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
}

/// Moves the findings after a mark to the object that `place` returns for them. Their titles keep the
/// name that they had.
fn relocate(cx: &mut Context<'_>, since: Mark, place: impl Fn(&Finding) -> Option<ObjectRef>) {
    for mut finding in cx.findings.supersede(since, |found| place(found).is_some()) {
        let Some(object) = place(&finding) else {
            continue;
        };
        let mut names = cx.names(&object);
        names.remove("name");
        names.remove("kind");
        for of_old_object in ["ns", "app", "path", "declared"] {
            finding.facts.remove(of_old_object);
        }
        finding.facts.extend(names);
        finding.object = object;
        cx.findings.add(finding);
    }
}
