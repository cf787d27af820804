//! The facts around a failure that the rules cannot explain, for the person or the model who can: what
//! its error names, what changed just before, and whether it ever worked.

mod history;
mod named;

use crate::{
    domain::Object,
    insight::{
        diagnosis::{
            Cause, confidence,
            engine::{context::Context, findings::Finding},
        },
        incidents::says_why,
    },
};

/// Adds the facts to the evidence of a cause that is unknown, or less than well supported.
pub(super) fn add(cx: &Context<'_>, finding: &Finding, cause: &mut Cause) {
    if says_why(&cause.id, cause.confidence) && cause.confidence >= confidence::STRONG {
        return;
    }
    let Some(error) = cause.evidence.first() else {
        return;
    };
    let facts = [&error.object, &finding.object]
        .into_iter()
        .find_map(|site| match cx.inventory().object(site)? {
            Object::Pod(pod) => Some([named::of_pod(cx, &pod, error), history::of_pod(cx, &pod)]),
            Object::Claim(claim) => {
                Some([named::storage(cx, &claim), history::of_claim(cx, &claim)])
            }
            _ => None,
        });
    for fact in facts.into_iter().flatten().flatten() {
        if !cause.evidence.iter().any(|known| known.quote == fact.quote) {
            cause.evidence.push(fact);
        }
    }
}
