//! Lists the stores, issuers and tokens that the objects of a cluster need.

use crate::{
    domain::{BeforeAfter, Key, Kind, Object, ObjectRef},
    insight::graph::{
        Graph,
        secrets::{AnnotatedRequest, Credential, SOURCE_KINDS, Source, SourceRef, Writer},
    },
    inventory::Inventory,
};

/// Where cert-manager's chart and manifests have it look for the Secrets of a ClusterIssuer.
const USUAL_NAMESPACE: &str = "cert-manager";

/// An object without which another cannot do its work.
#[derive(Clone, Debug)]
pub(super) struct Need {
    pub user: ObjectRef,
    /// The field of the user that names it.
    pub field: String,
    pub object: ObjectRef,
    /// The key, if the object is a Secret and the field names one.
    pub key: String,
    /// The store or the issuer that the name would mean with the other kind.
    pub other_kind: Option<ObjectRef>,
    /// Whether the namespace of a Secret is only the likeliest one.
    pub is_guess: bool,
    /// Whether a controller has made the user, and may change it.
    pub is_generated: bool,
}

impl Need {
    fn new(user: &Object, field: String, object: ObjectRef) -> Self {
        Self {
            user: user.reference(),
            field,
            object,
            key: String::new(),
            other_kind: None,
            is_guess: false,
            is_generated: user.meta().controller().is_some(),
        }
    }

    fn of_source(user: &Object, source: SourceRef) -> Self {
        Self {
            other_kind: Some(source.with_other_kind(user.meta().namespace())),
            ..Self::new(user, source.field, source.object)
        }
    }

    fn of_credential(user: &Object, credential: Credential, versions: &[&Inventory]) -> Self {
        let secret = credential
            .secret()
            .unwrap_or_else(|| likeliest_secret(&credential.name, versions));
        let is_guess = credential.namespace.is_none();
        // The webhook provider reads all keys, whichever is named.
        let key = if credential.field.contains(".webhook.secrets[") {
            String::new()
        } else {
            credential.key
        };
        Self {
            key,
            is_guess,
            ..Self::new(user, credential.field, Kind::Secret.at(&secret))
        }
    }

    /// Whether the user looks for exactly this object. cert-manager is rarely told to look elsewhere.
    pub(super) fn is_certain(&self) -> bool {
        !self.is_generated && (!self.is_guess || self.object.key.namespace == USUAL_NAMESPACE)
    }
}

/// Returns the Secret of a ClusterIssuer, if the configuration of cert-manager is not known.
fn likeliest_secret(name: &str, versions: &[&Inventory]) -> Key {
    let usual = Key::new(USUAL_NAMESPACE, name);
    let is_usual = |inventory: &&Inventory| !inventory.objects_in(Some(USUAL_NAMESPACE)).is_empty();
    if versions.iter().any(is_usual) {
        return usual;
    }
    let writers = versions
        .iter()
        .flat_map(|inventory| Graph::new(inventory).writers(None));
    let written = writers.filter_map(|writer| Some(Writer::of(writer)?.secret()?.key));
    let plain = versions
        .iter()
        .flat_map(|inventory| inventory.secrets.keys().cloned());
    written
        .chain(plain)
        .find(|secret| secret.name == name)
        .unwrap_or(usual)
}

/// `versions` has all versions of the cluster, so that a guess is the same in each.
fn needs_of(user: &Object, inventory: &Inventory, versions: &[&Inventory]) -> Vec<Need> {
    // The annotation that a Certificate is made from stands for it.
    let owner = user.meta().controller();
    let is_requested = owner.is_some_and(|owner| ["Ingress", "Gateway"].contains(&&*owner.kind));
    if is_requested || user.meta().deleting.is_some() {
        return Vec::new();
    }
    if let Some(issuer) = AnnotatedRequest::of(user).and_then(|request| request.issuer) {
        return vec![Need::of_source(user, issuer)];
    }
    let Object::Custom(custom) = user else {
        return Vec::new();
    };
    let sources = Writer::of(custom).map(|writer| writer.sources());
    let sources = sources.into_iter().flatten();
    let credentials = Source::of(custom).map(|source| Graph::new(inventory).credentials(&source));
    let credentials = credentials.into_iter().flatten();
    sources
        .map(|source| Need::of_source(user, source))
        .chain(credentials.map(|credential| Need::of_credential(user, credential, versions)))
        .collect()
}

/// Returns the needs of all objects in one of the versions of a cluster.
pub(super) fn all(inventory: &Inventory, versions: &BeforeAfter<Inventory>) -> Vec<Need> {
    let writers = Graph::new(inventory).writers(None);
    let kinds = SOURCE_KINDS.into_iter().chain(["Gateway"]);
    let others = kinds
        .filter_map(|kind| inventory.custom(kind))
        .flat_map(|table| table.iter());
    let customs = writers
        .into_iter()
        .chain(others)
        .cloned()
        .map(Object::Custom);
    let ingresses = inventory.ingresses.iter().cloned().map(Object::Ingress);
    customs
        .chain(ingresses)
        .flat_map(|user| needs_of(&user, inventory, &[&versions.before, &versions.after]))
        .collect()
}

/// Returns the stores, issuers and tokens to ask the server about, for an object that is applied.
pub(crate) fn needed_by(user: &Object, cluster: &Inventory) -> Vec<ObjectRef> {
    let needs = needs_of(user, cluster, &[cluster]).into_iter();
    needs.map(|need| need.object).collect()
}
