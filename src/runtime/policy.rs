//! Evaluates the policy rules with the configured profile and suppressions.

use std::{collections::BTreeSet, path::PathBuf};

use super::{
    context::Ctx,
    fix::Fixer,
    manifests::{Located, Manifests},
    policy_inputs,
};
use crate::{
    config::Config,
    domain::{AnsibleSources, Guest, ObjectRef, Time},
    gitops::CacheMode,
    insight::policy::{Extras, Judgement, Question, Suppression, judge},
    inventory::Inventory,
    sources::kube::KubeReader,
};

/// Reads the additional data that the rules need, and evaluates the rules.
pub(crate) async fn evaluate(
    ctx: &Ctx,
    inventory: Inventory,
    reader: Option<KubeReader>,
    namespace: Option<String>,
    now: Time,
) -> Judgement {
    evaluate_with_repo(ctx, inventory, reader, namespace, None, now).await
}

/// Like [`evaluate`], with `repo` in place of the configured checkouts.
pub(crate) async fn evaluate_with_repo(
    ctx: &Ctx,
    inventory: Inventory,
    reader: Option<KubeReader>,
    namespace: Option<String>,
    repo: Option<PathBuf>,
    now: Time,
) -> Judgement {
    let checkout = ctx
        .globals
        .dump
        .as_deref()
        .filter(|_| inventory.is_unapplied());
    if let Some(manifests) = checkout.and_then(|path| Manifests::read(path, CacheMode::Cached)) {
        return evaluate_manifests(ctx, &manifests, namespace.as_deref(), now).judgement;
    }
    let mut inputs = policy_inputs::read(
        inventory,
        reader,
        ctx.globals.dump.as_deref(),
        namespace.clone(),
    )
    .await;
    // guests belong to no namespace
    if namespace.is_none() {
        inputs.extras.ansible = ansible(ctx, &inputs.inventory, repo).await;
    }
    judge_with(
        ctx,
        &inputs.inventory,
        &inputs.extras,
        namespace.as_deref(),
        now,
    )
}

/// Looks up all guests in Ansible. The configured checkouts need not have an inventory, or exist on
/// this machine, but `repo` must.
async fn ansible(
    ctx: &Ctx,
    inventory: &Inventory,
    repo: Option<PathBuf>,
) -> Option<AnsibleSources> {
    let guests = inventory.proxmox.values().flat_map(|state| &state.guests);
    let guests: Vec<ObjectRef> = guests.map(Guest::reference).collect();
    if guests.is_empty() {
        return None;
    }
    let is_required = repo.is_some();
    let fixer = Fixer::new(ctx, None, repo).ok()?;
    let reason = match fixer.ansible(inventory, guests).await {
        Ok(found) if !found.inventories.is_empty() || !found.gaps.is_empty() => return Some(found),
        Ok(_) => "the checkout has no Ansible inventory".to_owned(),
        Err(err) => err.to_string(),
    };
    is_required.then(|| AnsibleSources {
        gaps: vec![reason],
        ..AnsibleSources::default()
    })
}

/// Evaluates the rules on manifests that were never applied.
pub(crate) fn evaluate_manifests(
    ctx: &Ctx,
    manifests: &Manifests,
    namespace: Option<&str>,
    now: Time,
) -> Located {
    manifests.check(|inventory, extras| judge_with(ctx, inventory, extras, namespace, now))
}

pub(super) fn judge_with(
    ctx: &Ctx,
    inventory: &Inventory,
    extras: &Extras,
    namespace: Option<&str>,
    now: Time,
) -> Judgement {
    judge(&Question {
        inventory,
        extras,
        profile: &ctx.profile,
        suppressions: &suppressions(&ctx.config),
        namespace,
        now,
    })
}

/// Returns the accepted findings listed in the configuration.
fn suppressions(config: &Config) -> Vec<Suppression> {
    config
        .policy
        .suppress
        .iter()
        .map(|entry| Suppression {
            id: entry.id.clone(),
            object: entry.object.clone(),
            reason: entry.reason.clone(),
            until: entry.until.0,
        })
        .collect()
}

/// Returns the IDs in `named`, from a profile or a suppression, that match no rule.
pub(crate) fn unknown_rules<'a>(named: impl Iterator<Item = &'a String>) -> BTreeSet<&'a String> {
    let catalogue = crate::insight::policy::Catalogue::new();
    named
        .filter(|id| !id.contains('*') && catalogue.get(id).is_none())
        .collect()
}
