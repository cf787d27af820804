//! Evaluates the policy rules with the configured profile and suppressions.

use std::collections::BTreeSet;

use super::{
    context::Ctx,
    manifests::{Located, Manifests},
    policy_inputs,
};
use crate::{
    config::Config,
    domain::Time,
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
    let checkout = ctx
        .globals
        .dump
        .as_deref()
        .filter(|_| inventory.is_unapplied());
    if let Some(manifests) = checkout.and_then(Manifests::read) {
        return evaluate_manifests(ctx, &manifests, namespace.as_deref(), now).judgement;
    }
    let inputs = policy_inputs::read(
        inventory,
        reader,
        ctx.globals.dump.as_deref(),
        namespace.clone(),
    )
    .await;
    judge_with(
        ctx,
        &inputs.inventory,
        &inputs.extras,
        namespace.as_deref(),
        now,
    )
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

fn judge_with(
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
