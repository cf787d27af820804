//! The texts of the edit dialog.

use crate::{
    domain::{Kind, ObjectRef, namespace_there},
    gitops::{Location, ManifestFile},
    inventory::Inventory,
    text::shell_words,
};

/// Returns the path and the line.
pub(super) fn place(location: &Location) -> String {
    let path = location.checkout.join(&location.file);
    format!("{}:{}", path.display(), location.line)
}

/// Returns the command line that edits the live object. It names the group of a custom resource.
pub(super) fn edit_command(inventory: &Inventory, object: &ObjectRef) -> Option<String> {
    let tool = if inventory.identity.openshift.is_empty() {
        "kubectl"
    } else {
        "oc"
    };
    let kind = match Kind::parse(&object.kind).filter(|kind| kind.resource().builtin) {
        Some(kind) => kind.short().to_owned(),
        None => inventory.api_kind(&object.kind)?.plural_group(),
    };
    let mut words = vec![tool, "edit", &*kind, &*object.key.name];
    if !object.key.namespace.is_empty() {
        words.extend(["-n", namespace_there(&object.key)]);
    }
    Some(shell_words(&words))
}

/// Points the user of a typed `oc edit` to the file of a managed object.
pub(super) fn git_way(file: &ManifestFile) -> Option<String> {
    match (&file.location, &file.app) {
        (Some(location), Some(app)) => Some(format!(
            "Argo CD app {} can revert this edit: change {} instead",
            app.key.name,
            place(location)
        )),
        (Some(location), None) => Some(format!("its manifest is {}", place(location))),
        (None, Some(_)) => Some(format!(
            "Argo CD can revert this edit. {}",
            file.explanation.join(" ")
        )),
        (None, None) => None,
    }
}
