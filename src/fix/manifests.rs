//! Reads the manifests that a fix edits.

use std::collections::BTreeMap;

use serde_json::Value;
use tokio::task::spawn_blocking;

use super::{FixError, Fixer};
use crate::{
    domain::ObjectRef,
    inventory::Inventory,
    snapshot::manifests::whole::{add_type, from_dump, read_live},
};

impl Fixer {
    /// Reads the manifests of those objects that exist. Secrets are never read.
    pub(super) async fn manifests(
        &self,
        inventory: &Inventory,
        objects: &[ObjectRef],
    ) -> Result<BTreeMap<ObjectRef, Value>, FixError> {
        let is_readable =
            |object: &&ObjectRef| &*object.kind != "Secret" && !inventory.has_of_proxmox(object);
        let objects: Vec<ObjectRef> = objects.iter().filter(is_readable).cloned().collect();
        let mut manifests = BTreeMap::new();
        match self.ctx.globals.dump.clone() {
            Some(path) if !objects.is_empty() => {
                manifests = spawn_blocking(move || from_dump(&path, &objects)).await??;
            }
            _ => {
                for object in objects {
                    let read = read_live(&self.ctx, self.reader.as_ref(), inventory, &object).await;
                    let manifest = read.map_err(|source| FixError::Unreadable {
                        object: object.clone(),
                        source: source.into(),
                    })?;
                    manifests.extend(manifest.map(|manifest| (object, manifest)));
                }
            }
        }
        for (object, manifest) in &mut manifests {
            add_type(object, manifest);
        }
        Ok(manifests)
    }
}
