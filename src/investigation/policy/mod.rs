//! Evaluates the policy rules on a cluster or a dump, after reading all that they need.

mod inputs;

use std::path::PathBuf;

use crate::{
    context::Ctx,
    domain::{AnsibleSources, Guest, ObjectRef, Time},
    fix::Fixer,
    gitops::CacheMode,
    insight::policy::Evaluation,
    inventory::Inventory,
    snapshot::{
        manifests::Manifests,
        policy::{evaluate_manifests, judge_with},
    },
    sources::kube::KubeReader,
};

/// Reads the additional data that the rules need, and evaluates the rules.
pub(crate) async fn evaluate(
    ctx: &Ctx,
    inventory: Inventory,
    reader: Option<KubeReader>,
    namespace: Option<String>,
    now: Time,
) -> Evaluation {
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
) -> Evaluation {
    if inventory.is_unapplied()
        && let Some(checkout) = ctx.globals.dump.as_deref()
        && let Some(manifests) = Manifests::read(checkout, CacheMode::Cached)
    {
        return evaluate_manifests(ctx, &manifests, namespace.as_deref(), now).evaluation;
    }
    let mut inputs = inputs::read(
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
    let fixer = Fixer::new(ctx, None, repo);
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
