//! Reads single objects and their owners.

use crate::{
    domain::{Object, ObjectRef},
    inventory::Inventory,
    sources::kube::{FetchError, KubeReader},
};

/// No real chain of owners is longer. The limit ends a cycle.
pub(super) const MAX_DEPTH: usize = 6;

/// The reason why an object could not be read.
#[derive(Debug, thiserror::Error)]
pub(crate) enum LookupError {
    #[error("no cluster is connected")]
    NoCluster,
    #[error("the server does not serve the kind of {0}")]
    UnknownKind(ObjectRef),
    #[error("there is no {0}")]
    Gone(ObjectRef),
    #[error("cannot read {}: {source}", object.short())]
    Unreadable {
        object: ObjectRef,
        source: Box<FetchError>,
    },
}

/// Reads an object from the server. Of a Secret or a ConfigMap, only the metadata is read.
pub(super) async fn fetch(
    reader: Option<&KubeReader>,
    inventory: &Inventory,
    object: &ObjectRef,
) -> Result<Object, LookupError> {
    let reader = reader.ok_or(LookupError::NoCluster)?;
    let kind = inventory.api_kind(&object.kind);
    let kind = kind.ok_or_else(|| LookupError::UnknownKind(object.clone()))?;
    match reader
        .fetch(&kind, &object.key.namespace, &object.key.name)
        .await
    {
        Ok(found) => found.ok_or_else(|| LookupError::Gone(object.clone())),
        Err(source) => Err(LookupError::Unreadable {
            object: object.clone(),
            source: source.into(),
        }),
    }
}

/// Returns an object and then its controllers, as far as they can be read. Adds those that it reads to
/// the inventory.
pub(super) async fn with_controllers(
    reader: Option<&KubeReader>,
    inventory: &mut Inventory,
    object: &ObjectRef,
) -> Result<Vec<Object>, LookupError> {
    let mut chain = Vec::new();
    let mut next = Some(object.clone());
    while chain.len() < MAX_DEPTH
        && let Some(object) = next.take()
    {
        let found = match inventory.object(&object) {
            Some(found) => found,
            None => match fetch(reader, inventory, &object).await {
                Ok(found) => {
                    inventory.put(found.clone());
                    found
                }
                Err(err) if chain.is_empty() => return Err(err),
                Err(_) => break,
            },
        };
        let controller = found.meta().controller();
        next = controller.map(|owner| inventory.owner_reference(owner, &object.key.namespace));
        chain.push(found);
    }
    Ok(chain)
}
