//! The impact of a deletion on the path of a Secret, from its key, store or issuer to its users.
//!
//! A sealing key and a Secret whose writer fails exist nowhere else, so the backup rule applies to them.

mod keys;
mod known;
mod lines;
mod recreation;
mod removal;
mod status;

use std::collections::{BTreeMap, BTreeSet};

use super::{context::ImpactContext, ownership::Deletion};
use crate::{
    domain::{Custom, Key, Kind, Object, ObjectRef},
    gate::{DataAtRisk, ImpactLevel, ImpactLine, OperationPlan, model::data_effect::LostSecret},
    insight::{
        graph::secrets::{Operator, Source, Writing},
        volumes::backup::{BackupStatus, Coverage, SecretFacts},
    },
};
use lines::{Affected, Effect};
use recreation::Recreation;
use removal::Removal;
use status::WriterStatus;

pub(in crate::gate::planner) use keys::of_stopped_controllers;
pub(in crate::gate) use known::known_secrets;
pub(in crate::gate) use status::has_generator;

/// The stores and issuers that stop working, each with the reason.
type BrokenSources = BTreeMap<ObjectRef, String>;

/// Whether an object is a Secret with a writer, or a sealing key. This module then says what its
/// deletion means, in place of the lines about owners and users that any object gets.
pub(super) fn is_on_a_path(cx: &ImpactContext<'_>, object: &Object) -> bool {
    let secret = &object.meta().key;
    object.kind() == Kind::Secret.as_str()
        && (!cx.graph.writers_of(secret).is_empty() || keys::is_key(cx, secret))
}

/// Adds the Secrets that are affected if objects are deleted with their dependents.
pub(super) fn of_objects(plan: &mut OperationPlan, cx: &ImpactContext<'_>, objects: &[ObjectRef]) {
    let deletion = &Deletion::of(cx.inventory, objects);
    of_deletion(plan, &ImpactContext { deletion, ..*cx }, &[]);
}

/// Adds the Secrets that a deletion affects. The objects in `alone` are deleted without their dependents.
pub(in crate::gate::planner) fn of_deletion(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    alone: &[ObjectRef],
) {
    let removal = &Removal { cx, alone };
    if removal.named().all(|root| root.kind == Kind::Pod.as_str()) {
        return;
    }
    keys::of_deletion(plan, removal);
    let writers = writers_by_secret(cx);
    let broken = broken_sources(removal, &writers);
    let mut affected = Vec::new();
    for (secret, writers) in &writers {
        if goes(removal, secret, writers) {
            affected.push(of_deleted(removal, secret, writers, &broken));
            of_only_copy(plan, removal, secret, writers);
        } else {
            affected.extend(of_remaining(removal, secret, writers, &broken));
        }
    }
    lines::add(plan, removal, &affected);
    let mut unwritten = removal.named_secrets();
    unwritten.retain(|secret| !writers.contains_key(secret) && !keys::is_key(cx, secret));
    of_unread_writers(plan, removal, &unwritten, &broken);
}

fn writers_by_secret<'a>(cx: &ImpactContext<'a>) -> BTreeMap<Key, Vec<WriterStatus<'a>>> {
    let mut writers = BTreeMap::<Key, Vec<_>>::new();
    for object in cx.graph.writers(None) {
        if let Some(status) = WriterStatus::of(object) {
            writers
                .entry(status.secret.clone())
                .or_default()
                .push(status);
        }
    }
    writers
}

/// Whether a Secret is deleted: by itself, with its namespace, or with the writer that owns it.
fn goes(removal: &Removal<'_>, secret: &Key, writers: &[WriterStatus<'_>]) -> bool {
    removal.includes(&Kind::Secret.at(secret)) || deleted_owner(removal, secret, writers).is_some()
}

fn deleted_owner<'w, 'a>(
    removal: &Removal<'_>,
    secret: &Key,
    writers: &'w [WriterStatus<'a>],
) -> Option<&'w WriterStatus<'a>> {
    let cx = removal.cx;
    let is_owner = |status: &WriterStatus<'_>| match cx.inventory.secrets.get(secret) {
        Some(read) => {
            let mut owners = read.meta.owners.iter();
            owners.any(|owner| {
                owner.kind == status.object.kind && owner.name == *status.object.meta.name()
            })
        }
        None => status.owns_secret(cx.inventory),
    };
    writers
        .iter()
        .find(|status| removal.cascades_from(&status.writer.object) && is_owner(status))
}

/// Finds the stores and issuers that are deleted, or that lose their provider or a Secret which does not
/// come back.
fn broken_sources(
    removal: &Removal<'_>,
    writers: &BTreeMap<Key, Vec<WriterStatus<'_>>>,
) -> BrokenSources {
    let graph = removal.cx.graph;
    let sources: Vec<&Custom> = known::sources(removal.cx.inventory).collect();
    let mut broken = BrokenSources::new();
    for source in sources
        .iter()
        .filter(|source| removal.includes_custom(source))
    {
        let source = source.reference();
        let reason = format!("{} is deleted", lines::title(&source));
        broken.insert(source, reason);
    }
    for source in sources.iter().copied().filter_map(Source::of) {
        if loses_provider(removal, &source) {
            let reason = format!(
                "the provider of {} is deleted",
                lines::title(&source.object)
            );
            broken.entry(source.object).or_insert(reason);
        }
    }
    let deleted = broken.clone();
    let is_lost = |secret: &Key| {
        let writers = writers.get(secret).map_or(&[][..], Vec::as_slice);
        goes(removal, secret, writers)
            && !Recreation::best(removal, writers, &deleted).is_some_and(|best| best.is_prompt())
    };
    for source in sources.into_iter().filter_map(Source::of) {
        for credential in graph.credentials(&source) {
            let mut named = removal.named_secrets().into_iter();
            let secret = credential
                .secret()
                .or_else(|| named.find(|secret| credential.may_be(secret)));
            if let Some(secret) = secret.filter(is_lost) {
                let reason = format!("{} loses Secret {secret}", lines::title(&source.object));
                broken.entry(source.object.clone()).or_insert(reason);
            }
        }
    }
    broken
}

fn loses_provider(removal: &Removal<'_>, source: &Source<'_>) -> bool {
    let graph = removal.cx.graph;
    let Some(service) = graph.provider_of(source) else {
        return false;
    };
    let workloads = graph.provider_workloads(source);
    let are_all_deleted = workloads
        .iter()
        .all(|workload| removal.cascades_from(&workload.reference()));
    removal.includes(&service.reference()) || !workloads.is_empty() && are_all_deleted
}

fn of_deleted(
    removal: &Removal<'_>,
    secret: &Key,
    writers: &[WriterStatus<'_>],
    broken: &BrokenSources,
) -> Affected {
    let affected = |effect, text| Affected::new(removal, secret, effect, text);
    if let Some(recreation) = Recreation::best(removal, writers, broken) {
        let text = format!("Secret {secret} {}", recreation.text);
        return affected(recreation.effect, text);
    }
    let container = match deleted_owner(removal, secret, writers) {
        _ if removal.includes_namespace(&secret.namespace) => "its namespace".to_owned(),
        Some(owner) => owner.title(),
        None => "its writer".to_owned(),
    };
    let text = format!("Secret {secret} is deleted with {container}");
    if writers.iter().any(WriterStatus::generates_values) {
        let text = format!("{text}, and its generated values cannot be made again");
        return affected(Effect::GoneForGood, text);
    }
    affected(Effect::Gone, text)
}

/// Returns the effect on a Secret that stays, if nothing keeps it up to date any more.
fn of_remaining(
    removal: &Removal<'_>,
    secret: &Key,
    writers: &[WriterStatus<'_>],
    broken: &BrokenSources,
) -> Option<Affected> {
    let inventory = removal.cx.inventory;
    // Of several writers, one that has never written the Secret is not missed.
    let mut active = writers
        .iter()
        .filter(|status| status.has_written() || writers.len() == 1);
    let (status, reason) = active.find_map(|status| {
        let reason = recreation::interruption(removal, status, broken)?;
        Some((status, reason))
    })?;
    let writer = status.title();
    let mut text = match (status.writer.operator, status.valid_until()) {
        _ if !status.has_written() => format!("{writer} will not write Secret {secret}"),
        (Operator::CertManager, Some(until)) => format!(
            "Secret {secret} stays, but {writer} is no longer renewed, and is valid until {until}"
        ),
        _ if status.writer.writing() == Writing::Merges => {
            format!("Secret {secret} stays, but the keys from {writer} are no longer refreshed")
        }
        _ => format!("Secret {secret} stays, but {writer} no longer refreshes it"),
    };
    if !removal.includes(&status.writer.object) {
        text.push_str(&format!(": {reason}"));
    } else if let Some(owner) = status.object.meta.controller() {
        let owner = inventory.owner_reference(owner, &secret.namespace);
        if !removal.includes(&owner) && !removal.cx.deletion.includes_crd_of(status.object) {
            text.push_str(&format!(", unless {} recreates it", lines::title(&owner)));
        }
    }
    Some(Affected {
        valid_until: status.valid_until(),
        ..Affected::new(removal, secret, Effect::Stale, text)
    })
}

/// Applies the backup rule to a deleted Secret that its writers cannot write again.
fn of_only_copy(
    plan: &mut OperationPlan,
    removal: &Removal<'_>,
    secret: &Key,
    writers: &[WriterStatus<'_>],
) {
    let cx = removal.cx;
    let failure = |status: &WriterStatus<'_>| status.failure(cx.inventory, cx.backups.now);
    let do_all_fail = writers.iter().all(|status| failure(status).is_some());
    for status in writers {
        let Some(reason) = failure(status) else {
            continue;
        };
        let adds_keys = status.writer.writing() == Writing::Merges && status.has_written();
        if !(do_all_fail || adds_keys) || !status.has_values_to_lose(cx) {
            continue;
        }
        let facts = SecretFacts {
            namespace: &secret.namespace,
            labels: status.secret_labels(cx.inventory),
            written: status.last_write(),
        };
        let effect = format!(
            "Secret {secret} may be the only copy of its values, because {} fails: {reason}",
            status.title()
        );
        let backup = removal.backup_of(&facts);
        return add_loss(plan, secret, &format!("Secret {secret}"), effect, backup);
    }
}

/// Adds a Secret that is data. Without a proven backup it needs the override.
fn add_loss(plan: &mut OperationPlan, secret: &Key, name: &str, effect: String, backup: Coverage) {
    plan.add_impact(ImpactLevel::Loss, &effect);
    let (level, state) = match backup.status {
        BackupStatus::Proven => (ImpactLevel::Plain, "a backup"),
        BackupStatus::Likely | BackupStatus::Unknown => (ImpactLevel::Loss, "no proven backup"),
        BackupStatus::None => (ImpactLevel::Loss, "no backup"),
    };
    let line = ImpactLine::new(
        level,
        format!("there is {state} of {name}: {}", backup.reason),
    );
    plan.impact
        .push(line.listed(&format!("there is {state} of these"), name));
    if backup.status != BackupStatus::Proven {
        plan.require_override(DataAtRisk::Lost);
    }
    plan.lost_secrets.push(LostSecret {
        secret: secret.clone(),
        effect,
        backup,
    });
}

/// Says that no writer brings some Secrets back, or which writers were not read.
fn of_unread_writers(
    plan: &mut OperationPlan,
    removal: &Removal<'_>,
    unwritten: &BTreeSet<Key>,
    broken: &BrokenSources,
) {
    let cx = removal.cx;
    let mut are_all_read = true;
    for operator in Operator::ALL {
        let kind = operator.writer_kind().as_str();
        let Some(reason) = cx.inventory.read_failure(kind) else {
            continue;
        };
        are_all_read = false;
        let mut controllers = operator.controllers(cx.inventory).into_iter();
        if !unwritten.is_empty()
            || !broken.is_empty()
            || controllers.any(|controller| removal.includes(&controller.reference()))
        {
            let text = format!("not checked: the Secrets that {kind}s write ({reason})");
            plan.add_impact(ImpactLevel::Unknown, text);
        }
    }
    if !are_all_read || cx.graph.writers(None).is_empty() {
        return;
    }
    for secret in unwritten {
        let text =
            format!("no SealedSecret, ExternalSecret or Certificate recreates Secret {secret}");
        let introduction = "no SealedSecret, ExternalSecret or Certificate recreates these";
        plan.impact
            .push(ImpactLine::new(ImpactLevel::Plain, text).listed(introduction, secret));
    }
}
