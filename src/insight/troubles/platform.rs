//! Symptoms of the kinds that the console reads only in part: operators, MachineConfigPools,
//! certificates, external secrets and backups.

use std::sync::Arc;

use super::{Trouble, trouble};
use crate::{
    domain::{Condition, Conditions, Custom, Time, Truth},
    insight::{
        Level,
        renewal::{Lapse, lapse},
        status::{self, Status},
    },
    inventory::Inventory,
};

/// Collects the symptoms of all these kinds.
pub(super) fn all(inventory: &Inventory, now: Time, found: &mut Vec<Trouble>) {
    let mut each = |kind: &str, look: &dyn Fn(&Custom) -> Option<Trouble>| {
        let table = inventory.custom(kind).into_iter();
        let objects = table.flat_map(|table| table.iter()).map(Arc::as_ref);
        found.extend(objects.filter_map(look));
    };
    each("ClusterOperator", &|one| {
        bad(
            one,
            "Available",
            Truth::False,
            "not available",
            Level::Critical,
        )
        .or_else(|| bad(one, "Degraded", Truth::True, "degraded", Level::Critical))
    });
    each("ClusterVersion", &|one| {
        bad(one, "Failing", Truth::True, "update failing", Level::Critical)
    });
    each("MachineConfigPool", &|one| {
        bad(
            one,
            "NodeDegraded",
            Truth::True,
            "degraded",
            Level::Critical,
        )
        .or_else(|| bad(one, "Degraded", Truth::True, "degraded", Level::Critical))
    });
    each("Certificate", &|one| certificate(one, now));
    for kind in ["Issuer", "ClusterIssuer", "ExternalSecret"] {
        each(kind, &|one| {
            bad(one, "Ready", Truth::False, "not ready", Level::Warning)
        });
    }
    each("SealedSecret", &|one| {
        bad(one, "Synced", Truth::False, "not ready", Level::Warning)
    });
    each("Backup", &|one| {
        backup(one).filter(|_| status::of(inventory, one, now) != Status::Superseded)
    });
    each("BackupStorageLocation", &|one| {
        said(one, "status.phase", &["Unavailable"], Level::Critical)
    });
    each("LVMCluster", &|one| {
        let state = one.text("status.state")?;
        (state != "Ready").then(|| trouble(Level::Critical, one.reference(), state))
    });
}

/// Returns a symptom if the condition `kind` has the given unhealthy `status`.
fn bad(one: &Custom, kind: &str, status: Truth, word: &str, level: Level) -> Option<Trouble> {
    let conditions = one.conditions.as_slice();
    let condition: &Condition = conditions
        .condition(kind)
        .filter(|condition| condition.status == status)?;
    Some(Trouble {
        why: condition.message.to_string(),
        since: condition.since.time(),
        ..trouble(level, one.reference(), word)
    })
}

/// Returns a symptom, with the status message, if the field at `path` is one of the unhealthy
/// `phases`.
fn said(one: &Custom, path: &str, phases: &[&str], level: Level) -> Option<Trouble> {
    let phase = one.text(path).filter(|phase| phases.contains(phase))?;
    Some(Trouble {
        why: one.text("status.message").unwrap_or_default().to_owned(),
        ..trouble(level, one.reference(), phase)
    })
}

/// Returns a certificate's symptom. Expiry takes precedence over not being renewed or not being
/// issued yet.
fn certificate(one: &Custom, now: Time) -> Option<Trouble> {
    let told = |since: Time, level, word| Trouble {
        since: Some(since),
        ..trouble(level, one.reference(), word)
    };
    let overdue = match lapse(one, now) {
        Some(Lapse::Expired(ended)) => return Some(told(ended, Level::Critical, "expired")),
        Some(Lapse::Overdue(due)) => Some(due),
        None => None,
    };
    bad(one, "Ready", Truth::False, "not ready", Level::Warning)
        .or_else(|| {
            let failed = one.conditions.as_slice().condition("Issuing");
            failed.filter(|condition| &*condition.reason == "Failed")?;
            bad(one, "Issuing", Truth::False, "not renewed", Level::Warning)
        })
        .or_else(|| Some(told(overdue?, Level::Warning, "not renewed")))
}

fn backup(one: &Custom) -> Option<Trouble> {
    let phases = ["Failed", "PartiallyFailed", "FailedValidation"];
    let found = said(one, "status.phase", &phases, Level::Warning)?;
    let since = one
        .text("status.completionTimestamp")
        .and_then(|time| time.parse().ok())
        .or(one.meta.created.time());
    Some(Trouble { since, ..found })
}
