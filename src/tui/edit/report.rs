//! The texts of the edit dialog.

use crate::{
    domain::{Kind, ObjectRef, namespace_there},
    gitops::{Location, ManifestFile},
    inventory::Inventory,
    redbutton::git::EditOutcome,
    text::shell_words,
};

/// Returns the path and the line.
pub(super) fn place(location: &Location) -> String {
    let path = location.checkout.join(&location.file);
    format!("{}:{}", path.display(), location.line)
}

/// Says what the editor did, and what remains to be done.
pub(super) fn outcome(
    file: &ManifestFile,
    location: &Location,
    outcome: &EditOutcome,
) -> Vec<String> {
    let (name, root) = (&location.file, location.checkout.display());
    let mut paragraphs = vec![match outcome.is_changed {
        true => format!("{name} was changed in {root}. Nothing is committed yet."),
        false => format!("{name} was not changed."),
    }];
    paragraphs.extend(
        outcome
            .problems
            .iter()
            .map(|problem| format!("▲ {problem}")),
    );
    if outcome.is_changed && !outcome.problems.is_empty() {
        paragraphs.push("Check the file before you commit it.".into());
    } else if outcome.is_changed {
        paragraphs.push(match &file.app {
            Some(app) => format!(
                "Commit and push it. Argo CD app {} follows {}, and deploys it at its next sync.",
                app.key.name, location.revision
            ),
            None if file.object.is_guest() => {
                let playbooks = file.explanation.join(" ");
                format!("Commit and push it, and run its playbook, first with --check. {playbooks}")
            }
            None => {
                "Commit and push it, and apply it yourself: no known Argo CD app deploys it.".into()
            }
        });
    }
    paragraphs
}

/// Returns the command line that commits and pushes one file.
pub(super) fn commit_command(location: &Location) -> String {
    let root = location.checkout.to_string_lossy();
    let commit = shell_words(&["git", "-C", &*root, "commit", "--", &*location.file]);
    format!(
        "{commit} && {}",
        shell_words(&["git", "-C", &*root, "push"])
    )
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
