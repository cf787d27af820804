//! Names the kinds of a dump that have no struct of their own, once all of them are known.

use std::{collections::BTreeMap, sync::Arc};

use crate::{
    domain::{ApiKind, Custom, KindStatus, Object, ReadState, group_of, kind_name_among},
    inventory::Inventory,
};

/// Objects by kind and group.
#[derive(Default)]
pub(super) struct OtherKinds(BTreeMap<(String, String), Vec<Arc<Custom>>>);

impl OtherKinds {
    /// Records a list of a kind, which may be empty.
    pub(super) fn list(&mut self, kind: String, group: String) -> &mut Vec<Arc<Custom>> {
        self.0.entry((kind, group)).or_default()
    }

    pub(super) fn object(&mut self, object: Arc<Custom>) {
        let kind = object.kind.split('.').next().unwrap_or_default();
        self.list(kind.into(), group_of(&object.api_version).into())
            .push(object);
    }

    /// Inserts each object into the inventory under the name of its kind.
    pub(super) fn finish(self, inventory: &mut Inventory) {
        let kinds: Vec<_> = self.0.keys().cloned().collect();
        for ((kind, group), objects) in self.0 {
            let all = kinds.iter().map(|(kind, group)| (&**kind, &**group));
            let api_kind = ApiKind::guessed(&kind_name_among(&kind, &group, all), &group);
            if objects.is_empty() {
                inventory.put_kind(KindStatus {
                    kind: api_kind.clone(),
                    state: ReadState::Listed,
                });
            }
            for mut object in objects {
                if object.kind != api_kind.name {
                    Arc::make_mut(&mut object).kind = api_kind.name.clone();
                }
                super::copies::put(inventory, Object::Custom(object));
            }
        }
    }
}
