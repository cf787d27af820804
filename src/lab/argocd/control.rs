//! Admin-only endpoints under `/lab/argocd/…` that let tests and demos change Git and projects.
//!
//! | `POST` to | effect |
//! |---|---|
//! | `drop/APP/KIND/NAME` | a commit removes a resource |
//! | `image/APP/NAME/TAG` | a commit changes an image tag |
//! | `options/APP/NAME/OPTIONS` | a commit sets the sync options of a resource |
//! | `window/PROJECT` | a sync window denies syncs; `DELETE` removes it |
//! | `hook/APP` | a sync hook hangs; `DELETE` releases it |

use super::{
    application::NAMESPACE,
    git::{SYNC_OPTIONS, retag},
};
use crate::lab::world::{World, git_store::at};

/// Runs a control request. Returns `false` if the route or its target does not exist.
pub(crate) fn control(world: &World, method: &str, path: &[&str], manual: bool) -> bool {
    let app = |name: &str| (NAMESPACE.to_owned(), name.to_owned());
    match (method, path) {
        // Remove a resource from Git.
        ("POST", ["drop", name, kind, object]) => world.git.push(&app(name), |items| {
            items.retain(|item| {
                let (item_kind, _, item_name) = at(&item.entry);
                (item_kind, item_name) != (*kind, *object)
            });
        }),
        // Change the image of a workload in Git.
        ("POST", ["image", name, object, tag]) => world.git.push(&app(name), |items| {
            for item in items
                .iter_mut()
                .filter(|item| matches!(item.key(), (.., own) if own == *object))
            {
                retag(&mut item.manifest, tag);
            }
        }),
        // Set a resource's own sync options in Git.
        ("POST", ["options", name, object, options]) => world.git.push(&app(name), |items| {
            for item in items
                .iter_mut()
                .filter(|item| matches!(item.key(), (.., own) if own == *object))
            {
                item.manifest["metadata"]["annotations"][SYNC_OPTIONS] = (*options).into();
            }
        }),
        ("DELETE", ["webhook", name]) => world.git.remove_webhook(&app(name)),
        ("POST", ["window", project]) => {
            world.git.deny(project, manual);
            true
        }
        ("DELETE", ["window", project]) => {
            world.git.allow(project);
            true
        }
        ("POST" | "DELETE", ["hook", name]) => {
            world.git.set_hook_stuck(name, method == "POST");
            true
        }
        _ => false,
    }
}
