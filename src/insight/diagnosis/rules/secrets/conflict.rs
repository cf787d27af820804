//! Two objects that have their operators write one Secret, so that each undoes the other.

use std::{collections::BTreeSet, sync::Arc};

use super::{ingress::requests_certificate, label};
use crate::{
    domain::{Conditions, Custom, Ingress, Key, Kind, Object, ObjectRef},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        },
        graph::secrets::{Writer, Writing},
    },
};

/// Phrases with which a controller says that its Secret belongs to something else.
const COMPLAINTS: [&str; 5] = [
    "IncorrectCertificate",
    "owned by another",
    "take ownership",
    "already owned by",
    "not managed by",
];

struct Conflict {
    /// The one to change comes first.
    writers: [ObjectRef; 2],
    secret: String,
    how: &'static str,
    is_reported: bool,
}

/// Returns the Secret that an ExternalSecret adds keys to, and does not create.
pub(crate) fn merged_into(object: &Custom) -> Option<ObjectRef> {
    let writer = Writer::of(object)?;
    match writer.writing() {
        Writing::Merges => writer.secret(),
        Writing::Owns | Writing::Creates => None,
    }
}

fn complains(object: &Custom) -> bool {
    object.conditions.iter().any(|condition| {
        let says =
            |phrase: &&str| condition.reason == **phrase || condition.message.contains(phrase);
        condition.is_bad() && COMPLAINTS.iter().any(says)
    })
}

fn between_writers(cx: &Context<'_>, object: &Custom) -> Option<Conflict> {
    let writer = Writer::of(object)?;
    let secret = writer.secret()?;
    let is_rival =
        |other: &Custom| Writer::of(other).is_some_and(|other| writer.conflicts_with(&other));
    let rival = cx
        .graph()
        .writers_of(&secret.key)
        .into_iter()
        .find(|other| is_rival(other))?;
    let mut pair = [object, rival];
    // The one that works has the Secret.
    pair.sort_by_key(|writer| {
        let conditions = writer.conditions.as_slice();
        (
            conditions.holds("Ready") || conditions.holds("Synced"),
            writer.reference(),
        )
    });
    let how = if pair.iter().any(|writer| merged_into(writer).is_some()) {
        "one as its Owner and one by Merge"
    } else {
        "each as its owner"
    };
    Some(Conflict {
        writers: pair.map(Custom::reference),
        secret: secret.key.name.to_string(),
        how,
        is_reported: pair.iter().any(|writer| complains(writer)),
    })
}

fn between_ingresses(cx: &Context<'_>, ingress: &Arc<Ingress>) -> Option<Conflict> {
    let own: &Key = &ingress.meta.key;
    if !requests_certificate(ingress) {
        return None;
    }
    let mut named = ingress.tls.iter().filter(|(_, secret)| !secret.is_empty());
    named.find_map(|(hosts, secret)| {
        let others = cx.inventory().ingresses.in_namespace(&own.namespace);
        let mut others =
            others.filter(|other| other.meta.key != *own && requests_certificate(other));
        let rival = others.find(|other| {
            other.tls.iter().any(|(theirs, name)| {
                name == secret && BTreeSet::from_iter(theirs) != BTreeSet::from_iter(hosts)
            })
        })?;
        let mut writers = [own, &rival.meta.key].map(|key| Kind::Ingress.at(key));
        writers.sort();
        Some(Conflict {
            writers,
            secret: secret.to_string(),
            how: "for certificates with different hosts",
            is_reported: false,
        })
    })
}

/// Reports a conflict, at the same object whichever of the two is examined. Returns whether one of them
/// says that it fails for that reason.
pub(crate) fn examine(cx: &mut Context<'_>, object: &Object) -> bool {
    match object {
        Object::Custom(writer) => examine_writer(cx, writer),
        Object::Ingress(ingress) => {
            between_ingresses(cx, ingress).is_some_and(|conflict| report(cx, &conflict))
        }
        _ => false,
    }
}

/// Like [`examine`], for a writer.
pub(super) fn examine_writer(cx: &mut Context<'_>, writer: &Custom) -> bool {
    between_writers(cx, writer).is_some_and(|conflict| report(cx, &conflict))
}

fn report(cx: &mut Context<'_>, conflict: &Conflict) -> bool {
    let [first, second] = &conflict.writers;
    let claim = |writer: &ObjectRef| {
        field(
            writer,
            "spec",
            format!("{} writes Secret {}", label(writer), conflict.secret),
        )
    };
    let other = label(second);
    let facts = [
        ("other", &*other),
        ("secret", &*conflict.secret),
        ("how", conflict.how),
    ];
    let cause = causes::SECRET_HAS_TWO_WRITERS;
    if conflict.is_reported {
        let values = Comparison::between(claim(first), claim(second));
        let finding = Finding::new(cause, first, confidence::CERTAIN)
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
    } else {
        let evidence = vec![claim(first), claim(second)];
        let finding = Finding::new(cause, first, confidence::LIKELY)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
    }
    conflict.is_reported
}
