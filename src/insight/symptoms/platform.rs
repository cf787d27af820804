//! Symptoms of the kinds that the console reads only in part: operators, MachineConfigPools,
//! certificates, external secrets and backups.

use std::sync::Arc;

use super::{Symptom, types::symptom};
use crate::{
    domain::{Condition, ConditionStatus, Conditions, Custom, Time},
    insight::{
        Level,
        health::{
            renewal::{Lapse, lapse},
            status::{self, Status},
        },
    },
    inventory::Inventory,
};

/// Collects the symptoms of all these kinds.
pub(super) fn all(inventory: &Inventory, now: Time, found: &mut Vec<Symptom>) {
    let objects = |kind: &str| {
        let table = inventory.custom(kind).into_iter();
        table.flat_map(|table| table.iter()).map(Arc::as_ref)
    };
    found.extend(objects("Certificate").filter_map(|object| certificate(object, now)));
    found.extend(objects("LVMCluster").filter_map(|object| lvm_cluster(object, now)));
    let mut each = |kind: &str, check: &dyn Fn(&Custom) -> Option<Symptom>| {
        let is_current = |object: &Custom| {
            let status = status::of(inventory, object, now);
            !matches!(status, Status::Progressing | Status::Superseded)
        };
        found.extend(objects(kind).filter_map(|object| {
            let symptom = check(object)?;
            is_current(object).then_some(symptom)
        }));
    };
    each("ClusterOperator", &|object| {
        condition_symptom(
            object,
            "Available",
            ConditionStatus::False,
            "not available",
            Level::Critical,
        )
        .or_else(|| {
            condition_symptom(
                object,
                "Degraded",
                ConditionStatus::True,
                "degraded",
                Level::Critical,
            )
        })
    });
    each("ClusterVersion", &|object| {
        condition_symptom(
            object,
            "Failing",
            ConditionStatus::True,
            "update failing",
            Level::Critical,
        )
    });
    each("MachineConfigPool", &|object| {
        condition_symptom(
            object,
            "NodeDegraded",
            ConditionStatus::True,
            "degraded",
            Level::Critical,
        )
        .or_else(|| {
            condition_symptom(
                object,
                "Degraded",
                ConditionStatus::True,
                "degraded",
                Level::Critical,
            )
        })
    });
    for kind in ["Issuer", "ClusterIssuer", "ExternalSecret"] {
        each(kind, &|object| {
            condition_symptom(
                object,
                "Ready",
                ConditionStatus::False,
                "not ready",
                Level::Warning,
            )
        });
    }
    each("SealedSecret", &|object| {
        condition_symptom(
            object,
            "Synced",
            ConditionStatus::False,
            "not ready",
            Level::Warning,
        )
    });
    each("Backup", &backup);
    each("BackupStorageLocation", &|object| {
        phase_symptom(object, "status.phase", &["Unavailable"], Level::Critical)
    });
}

fn lvm_cluster(object: &Custom, now: Time) -> Option<Symptom> {
    let state = object.text("status.state")?;
    let is_abnormal = match state {
        "Ready" => false,
        "Progressing" | "Unknown" => status::has_lasted(object, now),
        _ => true,
    };
    is_abnormal.then(|| symptom(Level::Critical, object.reference(), state))
}

/// Returns a symptom if the condition `kind` has the given unhealthy `status`.
fn condition_symptom(
    object: &Custom,
    kind: &str,
    status: ConditionStatus,
    state: &str,
    level: Level,
) -> Option<Symptom> {
    let conditions = object.conditions.as_slice();
    let condition: &Condition = conditions
        .condition(kind)
        .filter(|condition| condition.status == status)?;
    Some(Symptom {
        why: condition.message.to_string(),
        since: condition.since.time(),
        ..symptom(level, object.reference(), state)
    })
}

/// Returns a symptom, with the status message, if the field at `path` is one of the unhealthy
/// `phases`.
fn phase_symptom(object: &Custom, path: &str, phases: &[&str], level: Level) -> Option<Symptom> {
    let phase = object.text(path).filter(|phase| phases.contains(phase))?;
    Some(Symptom {
        why: object.text("status.message").unwrap_or_default().to_owned(),
        ..symptom(level, object.reference(), phase)
    })
}

/// Returns a certificate's symptom. Expiry takes precedence over not being renewed or not being
/// issued yet.
fn certificate(object: &Custom, now: Time) -> Option<Symptom> {
    let symptom_since = |since: Time, level, state| Symptom {
        since: Some(since),
        ..symptom(level, object.reference(), state)
    };
    let overdue = match lapse(object, now) {
        Some(Lapse::Expired(ended)) => {
            return Some(symptom_since(ended, Level::Critical, "expired"));
        }
        Some(Lapse::Overdue(due)) => Some(due),
        None => None,
    };
    condition_symptom(
        object,
        "Ready",
        ConditionStatus::False,
        "not ready",
        Level::Warning,
    )
    .or_else(|| {
        let failed = object.conditions.as_slice().condition("Issuing");
        failed.filter(|condition| &*condition.reason == "Failed")?;
        condition_symptom(
            object,
            "Issuing",
            ConditionStatus::False,
            "not renewed",
            Level::Warning,
        )
    })
    .or_else(|| Some(symptom_since(overdue?, Level::Warning, "not renewed")))
}

fn backup(object: &Custom) -> Option<Symptom> {
    let phases = ["Failed", "PartiallyFailed", "FailedValidation"];
    let found = phase_symptom(object, "status.phase", &phases, Level::Warning)?;
    let since = object
        .text("status.completionTimestamp")
        .and_then(|time| time.parse().ok())
        .or(object.meta.created.time());
    Some(Symptom { since, ..found })
}
