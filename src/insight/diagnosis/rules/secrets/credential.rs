//! The Secret with which a store or an issuer authenticates. It may be missing, lack its key, or hold a
//! value that the provider rejects.

use super::{Failure, label, misplaced, missing, relocate, users};
use crate::{
    domain::{Custom, Kind, ObjectRef},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::{Finding, Mark, Remark},
                signal::field,
            },
        },
        graph::secrets::{Credential, Source, Writer},
    },
};

/// Runbooks that say that a provider does not accept a credential.
const REJECTED: [&str; 5] = [
    causes::ACME_DNS_TOKEN_REJECTED,
    causes::BITWARDEN_TOKEN_MALFORMED,
    causes::CLOUDFLARE_CREDENTIAL_FORMAT,
    causes::CLOUDFLARE_ZONE_NOT_PERMITTED,
    causes::SECRET_STORE_AUTH,
];
/// Phrases of an error about a key that a Secret lacks, in lower case.
const KEY_MISSING: [&str; 4] = ["specified key", "no key", "data for key", "no data for"];

fn of_source(cx: &Context<'_>, source: &Custom) -> Vec<Credential> {
    let source = Source::of(source);
    source
        .map(|source| cx.graph().credentials(&source))
        .unwrap_or_default()
}

fn reference_to(source: &Custom, credential: &Credential) -> Evidence {
    let namespace = credential
        .namespace
        .as_deref()
        .unwrap_or("cert-manager's namespace");
    let text = format!("Secret {} in {namespace}", credential.name);
    field(&source.reference(), &credential.field, text)
}

/// Follows an error of `waiting` which says that a source's Secret, or a key of it, is missing. Returns
/// whether it says so.
pub(super) fn is_missing(
    cx: &mut Context<'_>,
    source: &Custom,
    waiting: &ObjectRef,
    failure: &Failure,
) -> bool {
    let credentials = of_source(cx, source);
    let text = &failure.signal.text;
    if failure.says(&KEY_MISSING) {
        let is_named = |credential: &&Credential| {
            text.contains(&credential.name) && text.contains(&format!("\"{}\"", credential.key))
        };
        if let Some(credential) = credentials.iter().find(is_named) {
            lacks_key(cx, source, credential, failure);
            return true;
        }
    }
    let lower_case = text.to_lowercase();
    let is_absent = |credential: &&Credential| {
        let phrases =
            ["secret", "secrets"].map(|kind| format!("{kind} \"{}\" not found", credential.name));
        phrases.iter().any(|phrase| lower_case.contains(phrase))
    };
    let Some(credential) = credentials.iter().find(is_absent) else {
        return false;
    };
    let Some(secret) = credential.secret() else {
        return false;
    };
    let before = cx.findings.mark();
    let demand = missing::Demand {
        secret: &secret,
        user: source.reference(),
        waiting,
        failure,
    };
    if !missing::explain(cx, &demand) {
        let user = label(&source.reference());
        let near = misplaced::similar_name(cx, &secret);
        let mut facts = vec![
            ("user", &*user),
            ("secret", &*secret.name),
            ("field", &*credential.field),
        ];
        facts.extend(near.as_deref().map(|near| ("near", near)));
        let evidence = vec![failure.signal.evidence()];
        let cause = causes::SECRET_CREDENTIAL_MISSING;
        let finding = Finding::new(cause, &Kind::Secret.at(&secret), confidence::CERTAIN)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
    }
    cx.support_since(before, reference_to(source, credential));
    true
}

fn lacks_key(cx: &mut Context<'_>, source: &Custom, credential: &Credential, failure: &Failure) {
    let writers = credential
        .secret()
        .map(|secret| cx.graph().writers_of(&secret))
        .unwrap_or_default();
    if users::follow_broken(cx, &writers, &failure.signal.evidence()) {
        return;
    }
    let writer = writers.first().and_then(|writer| Writer::of(writer));
    let keys = writer
        .as_ref()
        .and_then(Writer::keys)
        .map(|keys| keys.join(", "));
    let mut facts = vec![
        ("key", &*credential.key),
        ("secret", &*credential.name),
        ("field", &*credential.field),
    ];
    facts.extend(keys.as_deref().map(|keys| ("keys", keys)));
    let wanted = field(
        &source.reference(),
        &format!("{}.key", credential.field),
        &credential.key,
    );
    let values = Comparison::between(failure.signal.evidence(), wanted);
    let cause = causes::SECRET_CREDENTIAL_KEY_MISSING;
    let finding = Finding::new(cause, &source.reference(), confidence::CERTAIN)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Moves the rejections after a mark to the object that writes the credential. An issuer may have one
/// for each solver, so `solver` is the one that failed.
pub(super) fn take_over_rejections(
    cx: &mut Context<'_>,
    source: &Custom,
    since: Mark,
    solver: Option<&serde_json::Value>,
) {
    let is_rejection = |found: &Finding| REJECTED.contains(&&*found.runbook);
    let first = cx.findings.since(since).find(|found| is_rejection(found));
    let Some(error) = first.and_then(|found| found.evidence.first().cloned()) else {
        return;
    };
    let user = label(&source.reference());
    cx.findings
        .remark(since, is_rejection, Remark::Fact("user", user));
    let mut credentials = of_source(cx, source);
    if let Some(solver) = solver.map(ToString::to_string) {
        credentials.retain(|credential| solver.contains(&format!("\"{}\"", credential.name)));
    }
    credentials.dedup_by(|credential, previous| credential.name == previous.name);
    let [credential] = &credentials[..] else {
        return;
    };
    let evidence = vec![reference_to(source, credential)];
    cx.findings
        .remark(since, is_rejection, Remark::Supported(evidence));
    let Some(secret) = credential.secret() else {
        return;
    };
    let writers = cx.graph().writers_of(&secret);
    // A new value that never arrived explains why the old one is rejected.
    if users::follow_broken(cx, &writers, &error) {
        return cx.findings.remark(
            since,
            |found| is_rejection(found) && found.evidence.contains(&error),
            Remark::Superseded,
        );
    }
    let place = writers
        .first()
        .map_or_else(|| Kind::Secret.at(&secret), |writer| writer.reference());
    let holder = format!("{} {}", place.kind, place.key);
    cx.findings
        .remark(since, is_rejection, Remark::Fact("holder", holder));
    relocate(cx, since, |found| {
        if is_rejection(found) {
            Some(place.clone())
        } else {
            None
        }
    });
}
