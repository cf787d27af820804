//! The kind of storage behind a StorageClass, according to the profile or else its provisioner.

use crate::{domain::Profile, inventory::Inventory};

/// Keywords in a StorageClass or provisioner name that indicate node-local volumes.
const LOCAL_STORAGE_KEYWORDS: [&str; 6] = [
    "lvms",
    "topolvm",
    "local-path",
    "no-provisioner",
    "openebs.io/local",
    "hostpath",
];

/// Whether a StorageClass is node-local.
pub(crate) fn is_local_class(inventory: &Inventory, profile: &Profile, class: &str) -> bool {
    match profile.storage.get(class) {
        Some(facts) => facts.local,
        None => {
            let name = provisioner(inventory, class);
            LOCAL_STORAGE_KEYWORDS
                .iter()
                .any(|word| name.contains(word))
        }
    }
}

/// Whether a StorageClass is a shared file system.
pub(crate) fn is_shared_class(inventory: &Inventory, profile: &Profile, class: &str) -> bool {
    match profile.storage.get(class) {
        Some(facts) => facts.shared,
        None => provisioner(inventory, class).contains("nfs"),
    }
}

/// Returns the provisioner of a class in lower case, or its name if the class is unknown.
fn provisioner(inventory: &Inventory, class: &str) -> String {
    let found = inventory.classes.find("", class);
    found
        .map_or(class, |found| &found.provisioner)
        .to_lowercase()
}
