//! Checks a model's quotes against the evidence, and its objects against the inventory.

use super::{NamedObject, ObjectStatus, Quote, QuoteStatus};
use crate::{
    assistant::evidence::{EvidenceBundle, Piece},
    domain::{Lookup, ObjectRef, Subject},
    inventory::Inventory,
    mask::Masked,
    text::clean_whole,
};

/// Looks for a quote in the cited piece, then in all others. Only white space may differ.
pub(crate) fn check_quote(evidence: &EvidenceBundle, cited: &str, text: &str) -> Quote {
    let cited = cited.trim().trim_matches(['[', ']', '`']);
    let wanted = normalized(text);
    let has_it = |piece: &&Piece| !wanted.is_empty() && as_sent(piece).contains(&wanted);
    // A piece that was read again at greater length has the same ID twice.
    let found: Vec<&Piece> = evidence.pieces.iter().filter(has_it).collect();
    let (id, status) = if found.iter().any(|piece| piece.id == cited) {
        (cited, QuoteStatus::Found)
    } else if let Some(other) = found.first() {
        let cited = cited.into();
        (other.id.as_str(), QuoteStatus::FoundElsewhere { cited })
    } else {
        (cited, QuoteStatus::NotFound)
    };
    Quote {
        id: id.into(),
        text: text.trim().into(),
        status,
    }
}

/// Returns the text of a piece after the masking that a whole message gets.
fn as_sent(piece: &Piece) -> String {
    normalized(&Masked::printed(&piece.text))
}

fn normalized(text: &str) -> String {
    let words: Vec<_> = text.split_whitespace().map(clean_whole).collect();
    words.join(" ")
}

/// Finds the object that a model names. Without a namespace, it is in that of `subject`.
pub(crate) fn find_object(inventory: &Inventory, subject: &ObjectRef, name: &str) -> NamedObject {
    let no_reference = |reason: &str| NamedObject {
        name: name.into(),
        reference: None,
        status: ObjectStatus::NotChecked {
            reason: reason.into(),
        },
    };
    let Ok(typed) = Subject::as_typed(name) else {
        return no_reference("expected kind/namespace/name");
    };
    let namespace = typed.namespace.as_deref().unwrap_or(&subject.key.namespace);
    // The names become segments of a URL.
    let is_odd = |part: &str| matches!(part, "." | "..") || part.contains(['?', '#', '%']);
    if is_odd(namespace) || is_odd(&typed.name) {
        return no_reference("not a valid name");
    }
    let kinds = inventory.kinds_matching(&typed.kind);
    let candidates = kinds.iter().map(|kind| {
        let is_cluster_scoped = inventory.api_kind(kind).is_some_and(|api| !api.namespaced);
        let namespace = if is_cluster_scoped { "" } else { namespace };
        let object = ObjectRef::new(kind, namespace, &typed.name);
        let status = match inventory.exists(&object) {
            _ if object == *subject || inventory.has_of_proxmox(&object) => ObjectStatus::Exists,
            Lookup::Found(()) => ObjectStatus::Exists,
            Lookup::Absent => ObjectStatus::Absent,
            Lookup::NotRead(reason) => ObjectStatus::NotChecked {
                reason: reason.to_string(),
            },
        };
        NamedObject {
            name: object.short(),
            reference: Some(object),
            status,
        }
    });
    let likeliest = candidates.min_by_key(|found| found.status != ObjectStatus::Exists);
    likeliest.unwrap_or_else(|| no_reference("no such kind is known"))
}
