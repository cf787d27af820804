//! Says what is left while a writer fails: the old Secret, or a certificate and its end.

use super::{source, users, writer::State};
use crate::{
    domain::{Conditions, Custom, Time, counted, distinct, join_truncated},
    insight::{
        diagnosis::{
            causes,
            engine::{
                context::Context,
                findings::{Finding, Mark, REMAINS, Remark},
            },
            lookup::success,
        },
        graph::{Need, need, secrets::Writer},
    },
};

const MAX_USERS: usize = 2;
const DAY: i64 = 86_400;

/// Adds what remains of a writer's Secret to the findings after a mark. Those of an earlier stage speak of
/// all its victims.
pub(super) fn describe(cx: &mut Context<'_>, writer: &Custom, since: Mark) {
    let reference = writer.reference();
    let is_own = |found: &Finding| found.object == reference;
    let own = of_writer(cx, writer);
    if let Some(text) = own.clone() {
        let lacks_it =
            |found: &Finding| is_own(found) && found.cause != causes::CERTIFICATE_EXPIRED;
        cx.findings
            .remark(since, lacks_it, Remark::Fact(REMAINS, text));
    }
    if cx.findings.since(since).all(is_own) {
        return;
    }
    let shared = match &victims(cx, writer)[..] {
        [] | [_] => own,
        several => of_several(cx, several),
    };
    if let Some(text) = shared {
        cx.findings
            .remark(since, |found| !is_own(found), Remark::Fact(REMAINS, text));
    }
}

/// Returns the broken writers of the same source, or without a source those of the same kind.
fn victims<'a>(cx: &Context<'a>, writer: &Custom) -> Vec<&'a Custom> {
    let graph = cx.graph();
    let peers = match source::of_writer(cx, writer).first() {
        Some(source) => graph.writers_using(&source.reference()),
        None => graph.writers(None),
    };
    let is_victim = |peer: &&Custom| peer.kind == writer.kind && State::of(cx, peer).is_broken();
    peers
        .into_iter()
        .map(|peer| &**peer)
        .filter(is_victim)
        .collect()
}

fn of_several(cx: &Context<'_>, writers: &[&Custom]) -> Option<String> {
    let with_end = writers
        .iter()
        .filter_map(|writer| Some((certificate_end(writer)?, *writer)));
    if let Some((_, first)) = with_end.min_by_key(|(end, _)| *end) {
        return of_writer(cx, first);
    }
    let kept = writers
        .iter()
        .filter(|writer| of_writer(cx, writer).is_some());
    match kept.count() {
        0 => None,
        1 => Some("1 old Secret is still in place".into()),
        count => Some(format!("{count} old Secrets are still in place")),
    }
}

/// Returns the end of the certificate that was issued for a Certificate.
fn certificate_end(writer: &Custom) -> Option<Time> {
    let conditions = writer.conditions.as_slice();
    let ready = conditions.condition("Ready")?;
    // The dates are then those of a deleted Secret, or of another Certificate.
    if ["DoesNotExist", "IncorrectCertificate"].contains(&&*ready.reason) {
        return None;
    }
    success::time_at(writer, "status.notAfter")
}

fn of_writer(cx: &Context<'_>, writer: &Custom) -> Option<String> {
    if writer.kind == "Certificate" {
        let end = certificate_end(writer)?;
        let date = end.strftime("%F");
        let name = &writer.meta.key;
        if !cx.is_newer_than(end, 0) {
            return Some(format!("certificate {name} expired on {date}"));
        }
        let days = counted(end.duration_since(cx.input.now).as_secs() / DAY, "day");
        return Some(format!(
            "certificate {name} is valid until {date} ({days} left)"
        ));
    }
    let secret = Writer::of(writer)?.secret()?;
    let inventory = cx.inventory();
    let pods = inventory.pods.in_namespace(&secret.key.namespace);
    let pods: Vec<_> = pods
        .filter(|pod| need(&pod.spec, &secret) == Some(Need::Required))
        .collect();
    let state = inventory.exists(&secret);
    if state.is_absent()
        || pods
            .iter()
            .any(|pod| users::is_waiting_for(cx, pod, &secret.key.name))
    {
        return None;
    }
    let ready = pods.iter().filter(|pod| pod.is_ready());
    let working = ready.map(|pod| inventory.workload_of(&pod.reference()).key.name);
    let working: Vec<_> = distinct(working).collect();
    if !working.is_empty() {
        return Some(format!(
            "the old Secret still works for {}",
            join_truncated(&working, MAX_USERS)
        ));
    }
    if state.found().is_some() || success::last_success(writer).is_some() {
        return Some("the old Secret is still in place".into());
    }
    None
}
