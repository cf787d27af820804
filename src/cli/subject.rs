//! The object that a user means, who may name it without its namespace.

use super::{Ctx, Exit, Scene, commands::runbooks, gather::kube_gone};
use crate::{
    domain::{ApiKind, ObjectRef, ReadState, Subject},
    insight::diagnosis::{Case, diagnose},
    inventory::Inventory,
    sources::kube::FetchError,
};

/// Finds the object that a user means. Of several of one name it is the first that is in trouble.
///
/// # Errors
/// After the reason was printed: [`Exit::Usage`] where the kind is unknown, [`Exit::Unreadable`] where
/// there is no such object, [`Exit::Config`] where the runbooks that tell which is in trouble cannot be
/// read.
pub async fn find(ctx: &Ctx, scene: &mut Scene, typed: &Subject) -> Result<ObjectRef, Exit> {
    let namespace = ctx.globals.namespace.as_deref();
    let kinds = scene.inventory.kinds_called(&typed.kind);
    let Some(likeliest) = kinds.first().cloned() else {
        return Err(unknown_kind(ctx, scene, &typed.kind));
    };
    let mut found = Vec::new();
    for kind in kinds {
        let subject = Subject {
            kind,
            ..typed.clone()
        };
        found = named(&scene.inventory, &subject, namespace);
        if found.is_empty() {
            if let Err(why) = fetch(scene, &subject, namespace).await {
                complain!("redbutton: {} {}: {why}", subject.kind, subject.name);
            }
            found = named(&scene.inventory, &subject, namespace);
        }
        if !found.is_empty() {
            break;
        }
    }
    let inventory = &scene.inventory;
    let at = if found.len() > 1 {
        let case = Case {
            inventory,
            logs: &scene.logs,
            runbooks: &runbooks::of(ctx)?,
            profile: &ctx.profile,
            now: scene.now,
        };
        sick(&case, &found)
    } else {
        0
    };
    found.into_iter().nth(at).ok_or_else(|| {
        complain!(
            "redbutton: no {} named {} is known here",
            likeliest,
            typed.name
        );
        Exit::Unreadable
    })
}

/// Says that a word names no kind, unless the kinds could not be read.
fn unknown_kind(ctx: &Ctx, scene: &Scene, word: &str) -> Exit {
    let inventory = &scene.inventory;
    let is_discovered = inventory
        .discovered_kinds()
        .any(|(_, state)| state == ReadState::Core);
    if ctx.globals.dump.is_none() && (kube_gone(inventory) || !is_discovered) {
        let why = scene
            .unread(&[])
            .unwrap_or_else(|| "discovery did not answer".into());
        complain!("redbutton: cannot tell which kind `{word}` is: {why}");
        return Exit::Unreadable;
    }
    let place = if ctx.globals.dump.is_some() {
        "dump"
    } else {
        "cluster"
    };
    complain!(
        "redbutton: this {place} has no kind `{word}`: expected a kind, its plural or its short name, as pvc, deploy, app, vm or deployments.apps, or lxc, qemu, storage or pve-node of Proxmox VE"
    );
    // a word in the form of a kind has always meant an object that is not known
    if word.starts_with(char::is_uppercase) {
        Exit::Unreadable
    } else {
        Exit::Usage
    }
}

/// Reads the subject from the cluster, where not all objects of its kind are known.
async fn fetch(
    scene: &mut Scene,
    subject: &Subject,
    namespace: Option<&str>,
) -> Result<(), FetchError> {
    let inventory = &scene.inventory;
    let is_unlisted =
        |kind: &ApiKind| kind.name == subject.kind && !inventory.is_listed(&kind.name);
    let kind = inventory
        .discovered_kinds()
        .map(|(kind, _)| kind)
        .find(is_unlisted);
    let Some((reader, kind)) = scene.reader().zip(kind) else {
        return Ok(());
    };
    let namespaces = match subject.namespace.as_deref().or(namespace) {
        _ if !kind.namespaced => vec![String::new()],
        Some(namespace) => vec![namespace.to_owned()],
        // who may not list it everywhere may still get it in the context's namespace
        None => reader
            .namespaces_with(&kind, &subject.name)
            .await
            .unwrap_or_else(|_| vec![inventory.identity.namespace.to_string()]),
    };
    for namespace in namespaces {
        if let Some(object) = reader.fetch(&kind, &namespace, &subject.name).await? {
            scene.inventory.put(object);
        }
    }
    Ok(())
}

/// The objects that a user may mean: that of the namespace, else all of that name.
fn named(inventory: &Inventory, subject: &Subject, namespace: Option<&str>) -> Vec<ObjectRef> {
    let at = |namespace: &str| {
        let object = ObjectRef::new(&subject.kind, namespace, &subject.name);
        is_known(inventory, &object).then_some(object)
    };
    let namespace = subject.namespace.as_deref().or(namespace);
    if let Some(found) = namespace.and_then(at).or_else(|| at("")) {
        return vec![found];
    }
    if subject.namespace.is_some() {
        return Vec::new();
    }
    // guests, storages and hosts of Proxmox VE live in its installations as others do in namespaces
    let places = inventory.proxmox.keys().cloned();
    let mut namespaces = inventory.namespaces_in_use();
    let others = inventory
        .custom(&subject.kind)
        .into_iter()
        .flat_map(|table| table.keys());
    namespaces.extend(others.map(|key| key.namespace.clone()));
    let places = places.chain(namespaces);
    places.filter_map(|place| at(&place)).collect()
}

fn is_known(inventory: &Inventory, object: &ObjectRef) -> bool {
    let (namespace, name) = (&object.key.namespace, &object.key.name);
    inventory.object(object).is_some()
        || inventory.has_of_proxmox(object)
        // a machine that does not run has no instance
        || &*object.kind == "VirtualMachineInstance" && inventory.vms.find(namespace, name).is_some()
}

/// The place of the first that is in trouble, or of the first where all are well.
fn sick(case: &Case<'_>, found: &[ObjectRef]) -> usize {
    let in_trouble = |one: &ObjectRef| diagnose(case, one).is_some_and(|answer| answer.fault);
    found.iter().position(in_trouble).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{
        domain::{Claim, Key, LogBook, Object, Profile, Time},
        insight::diagnosis::Runbooks,
    };

    fn claim(namespace: &str, phase: &str) -> Object {
        let mut one = Claim {
            phase: phase.into(),
            ..Claim::default()
        };
        one.meta.key = Key::new(namespace, "data");
        Object::Claim(Arc::new(one))
    }

    fn meant(inventory: &Inventory, words: &str, namespace: Option<&str>) -> String {
        let found = named(inventory, &words.parse().unwrap(), namespace);
        let case = Case {
            inventory,
            logs: &LogBook::new(),
            runbooks: &Runbooks::default(),
            profile: &Profile::default(),
            now: Time::UNIX_EPOCH,
        };
        let at = sick(&case, &found);
        found.get(at).map_or_else(String::new, ObjectRef::short)
    }

    #[test]
    fn a_name_without_a_namespace_means_the_one_in_trouble() {
        let mut inventory = Inventory::new();
        for (namespace, phase) in [("a", "Bound"), ("b", "Lost"), ("c", "Bound")] {
            inventory.put(claim(namespace, phase));
        }
        assert_eq!(meant(&inventory, "pvc/data", None), "pvc/b/data");
        assert_eq!(meant(&inventory, "pvc/data", Some("c")), "pvc/c/data");
        assert_eq!(meant(&inventory, "pvc/a/data", Some("c")), "pvc/a/data");
        assert_eq!(meant(&inventory, "pvc/d/data", None), "");
        inventory.put(claim("b", "Bound"));
        assert_eq!(meant(&inventory, "pvc/data", None), "pvc/a/data");
    }
}
