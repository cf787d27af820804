//! Reads what the plan of a deletion needs beyond the inventory.

use std::collections::BTreeSet;

use futures::{StreamExt, stream};

use super::owners::{LookupError, MAX_DEPTH, fetch};
use crate::{
    domain::{Kind, KindStatus, Meta, Object, ObjectRef, ReadState},
    gate::CRD,
    inventory::{Inventory, Supplement},
    sources::kube::KubeReader,
};

/// Number of concurrent requests.
const CONCURRENT: usize = 8;
/// Maximum number of owners that are read at one depth.
const MAX_OWNERS: usize = 200;

/// Reads the targets, the objects of the CRDs among them, and the owners through which a PVC may depend
/// on them.
pub(crate) async fn read(
    reader: Option<&KubeReader>,
    inventory: &Inventory,
    targets: &[ObjectRef],
) -> Result<Supplement, LookupError> {
    let mut supplement = Supplement::default();
    let wanted = targets
        .iter()
        .filter(|target| inventory.needs_supplement(target));
    for (target, found) in fetch_all(reader, inventory, wanted.cloned().collect()).await {
        match found {
            Ok(found) => supplement.objects.push(found),
            // listing may be permitted where reading one object is not
            Err(LookupError::Unreadable { .. }) if inventory.object(&target).is_some() => {}
            Err(err) => return Err(err),
        }
    }
    let reader = reader.ok_or(LookupError::NoCluster)?;
    for crd in targets.iter().filter(|target| &*target.kind == CRD) {
        add_objects_of(reader, inventory, &crd.key.name, &mut supplement).await;
    }
    add_owners_of_pvcs(reader, inventory, targets, &mut supplement).await;
    Ok(supplement)
}

async fn fetch_all(
    reader: Option<&KubeReader>,
    inventory: &Inventory,
    objects: Vec<ObjectRef>,
) -> Vec<(ObjectRef, Result<Object, LookupError>)> {
    let reads = stream::iter(objects).map(|object: ObjectRef| async move {
        let found = fetch(reader, inventory, &object).await;
        (object, found)
    });
    reads.buffered(CONCURRENT).collect().await
}

/// Lists the kind that a CRD defines, unless the inventory always watches it.
async fn add_objects_of(
    reader: &KubeReader,
    inventory: &Inventory,
    crd: &str,
    supplement: &mut Supplement,
) {
    let kind = inventory.kind_of_crd(crd);
    let Some(kind) = kind.filter(|kind| Kind::parse(&kind.name).is_none()) else {
        return;
    };
    let reason = match reader.list_metadata(&kind).await {
        Ok(Some(objects)) => {
            supplement.objects.extend(objects);
            let state = ReadState::Listed;
            return supplement.kinds.push(KindStatus { kind, state });
        }
        Ok(None) => "there are too many".to_owned(),
        Err(err) => err.to_string(),
    };
    supplement
        .unread
        .push(format!("the list of {crd} ({reason})"));
}

/// Follows the owner references of the PVCs that are in the scope of a target.
async fn add_owners_of_pvcs(
    reader: &KubeReader,
    inventory: &Inventory,
    targets: &[ObjectRef],
    supplement: &mut Supplement,
) {
    let known = inventory.with_supplement(supplement);
    let owners_of = |meta: &Meta| -> Vec<ObjectRef> {
        let owners = meta.owners.iter();
        owners
            .map(|owner| known.owner_reference(owner, meta.namespace()))
            .collect()
    };
    let scopes: BTreeSet<&str> = targets
        .iter()
        .map(|target| &*target.key.namespace)
        .collect();
    let mut level = BTreeSet::new();
    for pvc in known.claims.iter() {
        if scopes.contains("") || scopes.contains(&**pvc.meta.namespace()) {
            level.extend(owners_of(&pvc.meta));
        }
    }
    let mut problem = None;
    for _ in 0..MAX_DEPTH {
        let mut unread = Vec::new();
        let mut next = BTreeSet::new();
        for owner in level {
            match known.object(&owner) {
                Some(found) => next.extend(owners_of(found.meta())),
                None if known.is_listed(&owner.kind) => {}
                None => unread.push(owner),
            }
        }
        if unread.len() > MAX_OWNERS {
            unread.truncate(MAX_OWNERS);
            problem = Some("there are too many".to_owned());
        }
        for (_, found) in fetch_all(Some(reader), &known, unread).await {
            match found {
                Ok(found) => {
                    next.extend(owners_of(found.meta()));
                    supplement.objects.push(found);
                }
                Err(LookupError::Gone(_)) => {}
                Err(err) => problem = Some(err.to_string()),
            }
        }
        level = next;
    }
    let unread = problem.map(|problem| format!("some owners of PVCs ({problem})"));
    supplement.unread.extend(unread);
}
