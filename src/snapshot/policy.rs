//! Evaluates the policy rules with the configured profile and suppressions.

use std::collections::BTreeSet;

use super::manifests::{Located, Manifests};
use crate::{
    config::Config,
    context::Ctx,
    domain::Time,
    insight::policy::{Evaluation, Extras, Question, Suppression, judge},
    inventory::Inventory,
};

/// Evaluates the rules on manifests that were never applied.
pub(crate) fn evaluate_manifests(
    ctx: &Ctx,
    manifests: &Manifests,
    namespace: Option<&str>,
    now: Time,
) -> Located {
    manifests.check(|inventory, extras| judge_with(ctx, inventory, extras, namespace, now))
}

/// Evaluates the rules on data that has been read.
pub(crate) fn judge_with(
    ctx: &Ctx,
    inventory: &Inventory,
    extras: &Extras,
    namespace: Option<&str>,
    now: Time,
) -> Evaluation {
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
