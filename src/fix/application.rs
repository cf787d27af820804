//! Finds the one Application whose source has an object's manifest.

use std::sync::Arc;

use super::FixError;
use crate::{
    domain::{App, Meta, ObjectRef},
    inventory::Inventory,
};

/// The most levels of an app of apps that are followed. An Application may manage itself.
const MAX_PARENTS: usize = 3;

/// Returns the Application that manages an object; for an Application, its parent.
pub(super) fn managing(
    inventory: &Inventory,
    object: &ObjectRef,
) -> Result<Option<ObjectRef>, FixError> {
    let meta = match inventory.object(object) {
        Some(known) => known.meta().clone(),
        None => Meta {
            key: object.key.clone(),
            ..Meta::default()
        },
    };
    let mut apps = inventory.apps_managing(&object.kind, &meta);
    // Applications of other clusters may list an object of the same name.
    prefer(&mut apps, App::deploys_beside_itself);
    prefer(&mut apps, |app| {
        app.namespace_there() == &**app.meta.namespace()
    });
    match apps[..] {
        [] => Ok(None),
        [app] => Ok(Some(app.reference())),
        _ => Err(FixError::SeveralApplications {
            object: object.clone(),
            apps: apps.iter().map(|app| app.meta.key.to_string()).collect(),
        }),
    }
}

/// Returns the Applications above an Application, the nearest first.
pub(super) fn parents(inventory: &Inventory, app: Option<&ObjectRef>) -> Vec<ObjectRef> {
    let parent = |app: &ObjectRef| managing(inventory, app).ok().flatten();
    let all = std::iter::successors(app.and_then(parent), parent);
    all.take(MAX_PARENTS).collect()
}

/// Keeps only the preferred Applications, if there are any.
fn prefer(apps: &mut Vec<&Arc<App>>, is_preferred: impl Fn(&App) -> bool) {
    if apps.iter().any(|app| is_preferred(app)) {
        apps.retain(|app| is_preferred(app));
    }
}
