//! The impact of deleting a sealing key, or of stopping a controller that has the last copy of one.

use std::collections::{BTreeMap, BTreeSet};

use super::{add_loss, removal::Removal, status::WriterStatus};
use crate::{
    domain::{Freshness, Key, Kind, Labels, Text, counted, seconds_between},
    gate::{
        DataAtRisk, ImpactLevel, OperationPlan,
        planner::impact::{context::ImpactContext, format::names, ownership::EVERY_NAME},
    },
    insight::{
        graph::secrets::{
            DEFAULT_KEY_PREFIX, FIRST_KEY_SECONDS, Operator, is_named_after_sealed_secrets,
        },
        volumes::backup::SecretFacts,
    },
    inventory::{SEALING_KEY_LABEL, SealingKey},
};

const NO_MANIFEST: &str = "only a copy brings a sealing key back: the controller makes another one";

pub(super) fn active_key_labels() -> Labels {
    Labels::new(vec![(SEALING_KEY_LABEL.into(), "active".into())])
}

/// Returns the namespaces that have or had a controller, each with the start of its keys' names.
fn key_prefixes<'a>(cx: &ImpactContext<'a>) -> BTreeMap<&'a Text, &'a str> {
    let lists = cx.inventory.key_lists();
    let former = lists.map(|list| (&list.namespace, DEFAULT_KEY_PREFIX));
    let controllers = cx.graph.sealing_controllers().into_iter();
    let present = controllers.map(|found| (found.namespace(), found.key_prefix()));
    former.chain(present).collect()
}

/// Returns the Secrets that were read with the label of a key.
fn labelled_keys(cx: &ImpactContext<'_>) -> BTreeMap<Key, SealingKey> {
    let mut keys = BTreeMap::new();
    for list in cx.inventory.key_lists() {
        for key in &list.present {
            keys.insert(Key::new(&list.namespace, &key.name), key.clone());
        }
    }
    for secret in cx.inventory.secrets.iter() {
        keys.extend(SealingKey::of(&secret.meta).map(|key| (secret.meta.key.clone(), key)));
    }
    keys
}

/// Whether a Secret is a key, by its label or else by its name and namespace.
pub(super) fn is_key(cx: &ImpactContext<'_>, secret: &Key) -> bool {
    if labelled_keys(cx).contains_key(secret) {
        return true;
    }
    let prefixes = key_prefixes(cx);
    let prefix = match prefixes.get(&secret.namespace) {
        Some(prefix) => prefix,
        None if prefixes.is_empty() => DEFAULT_KEY_PREFIX,
        None => return false,
    };
    let is_label_known = cx.inventory.secrets.get(secret).is_some()
        || cx
            .inventory
            .sealing_keys(&secret.namespace)
            .found()
            .is_some();
    let is_guessed = !is_label_known
        && secret.name.starts_with(prefix)
        && cx.graph.writers_of(secret).is_empty();
    is_guessed || secret.name == prefix
}

/// Returns the keys that a change deletes, with their metadata where that was read.
fn deleted_keys(removal: &Removal<'_>) -> BTreeMap<Key, Option<SealingKey>> {
    let cx = removal.cx;
    let mut deleted = BTreeMap::new();
    for secret in removal.named_secrets() {
        if is_key(cx, &secret) {
            deleted.insert(secret, None);
        }
    }
    for (secret, key) in labelled_keys(cx) {
        if removal.includes(&Kind::Secret.at(&secret)) {
            deleted.insert(secret, Some(key));
        }
    }
    let mut prefixes = key_prefixes(cx);
    if prefixes.is_empty() {
        // The keys stay when the controller is uninstalled.
        let namespaces = cx.inventory.namespaces.keys().map(|key| &key.name);
        let likely = namespaces.filter(|name| is_named_after_sealed_secrets(name));
        prefixes.extend(likely.map(|name| (name, DEFAULT_KEY_PREFIX)));
    }
    for (namespace, prefix) in prefixes {
        let are_keys_read = cx.inventory.sealing_keys(namespace).found().is_some();
        if !are_keys_read && removal.includes_namespace(namespace) {
            deleted.insert(Key::new(namespace, &format!("{prefix}{EVERY_NAME}")), None);
        }
    }
    deleted
}

/// Returns why nothing is lost with a key, if that is so.
fn why_dispensable(
    removal: &Removal<'_>,
    secret: &Key,
    key: Option<&SealingKey>,
) -> Option<&'static str> {
    let cx = removal.cx;
    if key.is_some_and(|key| !key.is_active()) {
        return Some("it is not labelled active, so the controller does not load it");
    }
    let is_original = |other: &Key| {
        other.name == secret.name
            && key_prefixes(cx).contains_key(&other.namespace)
            && !removal.includes(&Kind::Secret.at(other))
    };
    if !key_prefixes(cx).contains_key(&secret.namespace)
        && labelled_keys(cx).keys().any(is_original)
    {
        return Some("the controller's namespace has a key of the same name");
    }
    let writers = cx.graph.writers_of(secret);
    let mut writers = writers.iter().filter_map(|found| WriterStatus::of(found));
    // The rule for a Secret whose writer fails covers it.
    if writers.any(|status| status.writer.operator == Operator::ExternalSecrets) {
        return Some("an ExternalSecret writes it");
    }
    None
}

pub(super) fn of_deletion(plan: &mut OperationPlan, removal: &Removal<'_>) {
    let mut needed = deleted_keys(removal);
    needed.retain(|secret, key| {
        let Some(reason) = why_dispensable(removal, secret, key.as_ref()) else {
            return true;
        };
        let text = format!("Secret {secret} is a sealing key, but {reason}");
        plan.add_impact(ImpactLevel::Caution, text);
        plan.joint_undo = Some(NO_MANIFEST);
        false
    });
    let namespaces: BTreeSet<&Text> = needed.keys().map(|secret| &secret.namespace).collect();
    for namespace in namespaces {
        let keys = needed
            .iter()
            .filter(|(secret, _)| secret.namespace == *namespace);
        let keys: Vec<_> = keys.map(|(secret, key)| (secret, key.as_ref())).collect();
        of_namespace(plan, removal, namespace, &keys);
    }
}

/// Adds the keys that one controller loses.
fn of_namespace(
    plan: &mut OperationPlan,
    removal: &Removal<'_>,
    namespace: &Text,
    keys: &[(&Key, Option<&SealingKey>)],
) {
    let cx = removal.cx;
    let secrets: Vec<String> = keys.iter().map(|(secret, _)| secret.to_string()).collect();
    let name = match secrets.as_slice() {
        [secret] if secret.ends_with(EVERY_NAME) => {
            format!("the sealing keys in namespace {namespace}")
        }
        [secret] => format!("the sealing key {secret}"),
        secrets => format!("the sealing keys {}", names(secrets)),
    };
    let Some(dependents) = dependents(cx, namespace) else {
        let text = format!(
            "this deletes {name}. The cluster has no SealedSecret to decrypt, but Git may have some"
        );
        plan.joint_undo = Some(NO_MANIFEST);
        return plan.add_impact(ImpactLevel::Caution, text);
    };
    let backups = keys.iter().map(|(secret, key)| {
        let facts = SecretFacts {
            namespace,
            labels: key.map_or_else(active_key_labels, SealingKey::labels),
            written: key.and_then(|key| key.created),
        };
        (*secret, removal.backup_of(&facts))
    });
    let Some((secret, backup)) = backups.min_by_key(|(_, backup)| backup.status) else {
        return;
    };
    let effect = format!(
        "this deletes {name}. That can affect {dependents}. After its next start, the controller cannot decrypt what a deleted key has sealed, not even from Git"
    );
    add_loss(plan, secret, &name, effect, backup);
}

/// Counts and names the SealedSecrets that may need the keys in a namespace, unless there are none.
fn dependents(cx: &ImpactContext<'_>, namespace: &str) -> Option<String> {
    let sealed = cx.graph.sealed_with_keys_in(namespace);
    let sealed: Vec<String> = sealed
        .iter()
        .map(|found| found.meta.key.to_string())
        .collect();
    let freshness = cx.inventory.freshness(Kind::SealedSecret);
    let are_all_read = freshness.is_complete() || *freshness == Freshness::NotInstalled;
    let count = counted(sealed.len(), "SealedSecret");
    match (sealed.is_empty(), are_all_read) {
        (true, true) => None,
        (true, false) => Some("any SealedSecret: they were not read".into()),
        (false, true) => Some(format!("{count}: {}", names(&sealed))),
        (false, false) => Some(format!("at least {count}: {}", names(&sealed))),
    }
}

/// Adds the keys that are already gone, if the change stops a pod that has them in memory.
pub(in crate::gate::planner) fn of_stopped_controllers(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
) {
    for controller in cx.graph.sealing_controllers() {
        let namespace = controller.namespace();
        let Some(present) = cx.inventory.sealing_keys(namespace).found() else {
            continue;
        };
        for (pod, started) in cx.graph.key_holders(controller) {
            let is_stopped = plan.stopped.contains(&pod.meta.key)
                || cx.deletion.certainly_includes(&pod.reference());
            let has_no_key = present.is_empty()
                && pod.is_ready()
                && seconds_between(started, cx.backups.now) > FIRST_KEY_SECONDS;
            let has_lost_key = !cx
                .inventory
                .keys_deleted_since(namespace, started)
                .is_empty();
            if is_stopped
                && (has_no_key || has_lost_key)
                && let Some(dependents) = dependents(cx, namespace)
            {
                let text = format!(
                    "this stops pod {}, which has a deleted sealing key in memory. Restore that key or seal again first. Its loss can affect {dependents}",
                    pod.meta.key
                );
                plan.add_impact(ImpactLevel::Loss, text);
                plan.require_override(DataAtRisk::Lost);
            }
        }
    }
}
