//! Predicts whether a writer brings its deleted Secret back, as Sealed Secrets 0.24, External Secrets 1.2
//! and cert-manager behave.

use super::{BrokenSources, lines::Effect, removal::Removal, status::WriterStatus};
use crate::{
    domain::{Custom, Kind, Workload, declared::manifest::annotation},
    insight::graph::secrets::{Operator, SealingController, Writing, switch},
    inventory::Inventory,
};

/// Makes Sealed Secrets treat a Secret as its own.
const MANAGED: &str = "sealedsecrets.bitnami.com/managed";

pub(super) struct Recreation {
    pub effect: Effect,
    /// Worded to follow the Secret's name.
    pub text: String,
}

impl Recreation {
    /// Returns the best that the writers which stay can do, if any stays.
    pub(super) fn best(
        removal: &Removal<'_>,
        writers: &[WriterStatus<'_>],
        broken: &BrokenSources,
    ) -> Option<Self> {
        writers
            .iter()
            .filter(|status| !removal.includes(&status.writer.object))
            .map(|status| Self::by(removal, status, broken))
            .min_by_key(|recreation| recreation.effect)
    }

    /// Whether the Secret is back before it is missed.
    pub(super) fn is_prompt(&self) -> bool {
        !self.effect.is_outage()
    }

    fn by(removal: &Removal<'_>, status: &WriterStatus<'_>, broken: &BrokenSources) -> Self {
        let cx = removal.cx;
        let writer = status.title();
        let operator = status.writer.operator;
        let missing = |text: String| Self {
            effect: Effect::Waiting,
            text,
        };
        if status.writer.writing() == Writing::Merges {
            return Self {
                effect: Effect::Gone,
                text: format!(
                    "does not come back: {writer} only adds keys to it (creationPolicy Merge)"
                ),
            };
        }
        if status.is_locked_out() {
            return missing(format!(
                "does not come back by itself. {writer} does not manage it, and writes the sealed values only when it is changed or the controller restarts"
            ));
        }
        if status.failure(cx.inventory, cx.backups.now).is_some() {
            return missing(format!("does not come back while {writer} fails"));
        }
        if let Some(reason) = interruption(removal, status, broken) {
            return missing(format!("does not come back: {reason}"));
        }
        let controllers = controllers(cx.inventory, status);
        if !controllers.is_empty() && controllers.iter().all(|found| found.ready == 0) {
            return missing(format!(
                "does not come back until the controller of {} runs again",
                operator.name()
            ));
        }
        if let Some(trigger) = awaited_trigger(cx.inventory, status, &controllers) {
            return missing(format!("comes back only {trigger}"));
        }
        let doubt = if !status.is_up_to_date() {
            format!("{writer} has not reported on its present spec")
        } else if controllers.is_empty() {
            format!("the controller of {} was not found", operator.name())
        } else {
            return Self::promptly(cx.inventory, status);
        };
        Self {
            effect: Effect::Uncertain,
            text: format!("may not come back: {doubt}"),
        }
    }

    fn promptly(inventory: &Inventory, status: &WriterStatus<'_>) -> Self {
        let writer = status.title();
        let (effect, text) = match status.writer.operator {
            Operator::SealedSecrets => (
                Effect::Restored,
                format!("comes back within seconds: {writer} is synced, and its controller runs"),
            ),
            Operator::ExternalSecrets if status.generates_values() => (
                Effect::Replaced,
                format!("comes back with other values: {writer} has a generator"),
            ),
            Operator::ExternalSecrets => (
                Effect::Restored,
                format!(
                    "comes back within seconds, with the values that the store of {writer} has now"
                ),
            ),
            Operator::CertManager if status.object.body["spec"]["isCA"] == true => (
                Effect::Replaced,
                format!(
                    "comes back with another key: {writer} is a CA, and clients must trust the new one"
                ),
            ),
            Operator::CertManager if is_issued_by_acme(inventory, status) => (
                Effect::Reissued,
                format!(
                    "comes back with a new certificate once {writer} is issued again, which can take minutes and counts against the rate limits of the ACME server"
                ),
            ),
            Operator::CertManager => (
                Effect::Reissued,
                format!("comes back with a new certificate once {writer} is issued again"),
            ),
        };
        Self { effect, text }
    }
}

/// Returns how a change stops a writer, if it does.
pub(super) fn interruption(
    removal: &Removal<'_>,
    status: &WriterStatus<'_>,
    broken: &BrokenSources,
) -> Option<String> {
    if removal.includes(&status.writer.object) {
        return Some(format!("{} is deleted", status.title()));
    }
    let controllers = controllers(removal.cx.inventory, status);
    let is_deleted = |controller: &&Workload| removal.cascades_from(&controller.reference());
    if !controllers.is_empty() && controllers.iter().all(is_deleted) {
        let operator = status.writer.operator.name();
        return Some(format!("the controller of {operator} is deleted"));
    }
    let sources = status.writer.sources();
    sources
        .iter()
        .find_map(|source| broken.get(&source.object).cloned())
}

/// Returns the controllers that act on a writer.
fn controllers<'a>(inventory: &'a Inventory, status: &WriterStatus<'_>) -> Vec<&'a Workload> {
    let all = status.writer.operator.controllers(inventory).into_iter();
    all.map(|controller| &**controller)
        .filter(|controller| {
            SealingController::of(controller)
                .is_none_or(|sealing| sealing.serves(&status.secret.namespace))
        })
        .collect()
}

/// Returns what a working writer waits for, if it does not react to the deletion of its Secret.
fn awaited_trigger(
    inventory: &Inventory,
    status: &WriterStatus<'_>,
    controllers: &[&Workload],
) -> Option<String> {
    let writer = status.title();
    let spec = &status.object.body["spec"];
    match status.writer.operator {
        Operator::SealedSecrets => {
            let skips = |controller: &&Workload| {
                SealingController::of(controller)
                    .is_some_and(|found| switch(found.container, "--skip-recreate") == Some(true))
            };
            let is_managed = match inventory.object(&Kind::Secret.at(&status.secret)) {
                Some(secret) => {
                    let meta = secret.meta();
                    meta.controller().is_some() || meta.annotations.is(MANAGED, "true")
                }
                None => {
                    status.writer.writing() == Writing::Owns
                        || annotation(&spec["template"], MANAGED) == "true"
                }
            };
            let reason = if controllers.iter().any(skips) {
                "it runs with --skip-recreate"
            } else if !is_managed {
                "the Secret has no owner reference"
            } else {
                return None;
            };
            Some(format!(
                "when {writer} is changed or the controller restarts: {reason}"
            ))
        }
        Operator::ExternalSecrets if status.writer.writing() == Writing::Creates => {
            let when = match refresh_interval(status.object) {
                Some(interval) => format!("at the next refresh of {writer}, within {interval}"),
                None if spec["refreshPolicy"] == "OnChange" => format!("when {writer} is changed"),
                None => format!("when {writer} is created again"),
            };
            Some(format!("{when}: its creationPolicy is Orphan"))
        }
        Operator::ExternalSecrets | Operator::CertManager => None,
    }
}

fn is_issued_by_acme(inventory: &Inventory, status: &WriterStatus<'_>) -> bool {
    status.writer.sources().iter().any(|source| {
        let issuers = inventory.custom(&source.object.kind);
        let issuer = issuers.and_then(|issuers| issuers.get(&source.object.key));
        issuer.is_some_and(|issuer| issuer.at("spec.acme").is_some())
    })
}

/// Returns the interval of an ExternalSecret that is refreshed periodically.
fn refresh_interval(external_secret: &Custom) -> Option<&str> {
    let policy = external_secret.text("spec.refreshPolicy");
    let interval = external_secret.text("spec.refreshInterval").unwrap_or("1h");
    let is_zero = !interval.contains(|c: char| ('1'..='9').contains(&c));
    if is_zero || matches!(policy, Some("CreatedOnce" | "OnChange")) {
        return None;
    }
    Some(interval)
}
