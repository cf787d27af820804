//! Decides whether a Secret is in a Velero backup. A Backup does not list its objects in the cluster, so
//! the proof is that it completed, after the Secret was written, with filters that select it.

use super::{
    BackupStatus, Backups, Coverage,
    check::unusable,
    coverage::Finding,
    filters::{EXCLUDE_LABEL, includes_resource},
    history::{MIN_LIFETIME, expiry},
    parsed::Backup,
    velero::{began, ended, phase, time},
};
use crate::domain::{Labels, ObjectRef, Text, Time, ago};

/// What is known of a Secret.
pub(crate) struct SecretFacts<'a> {
    pub namespace: &'a Text,
    pub labels: Labels,
    /// A time since which it has had its present values.
    pub written: Option<Time>,
}

impl Backups<'_> {
    /// Returns the best backup of a Secret among those that a change does not delete.
    pub(crate) fn check_secret(
        &self,
        secret: &SecretFacts<'_>,
        is_deleted: &dyn Fn(&ObjectRef) -> bool,
    ) -> Coverage {
        let mut backups: Vec<&Backup<'_>> = self.backups.iter().collect();
        backups.retain(|backup| backup.filters.includes_namespace(secret.namespace));
        // Of equal ones the last is taken, which is then the newest.
        let coverages = backups.into_iter().rev().map(|backup| {
            let object = backup.object;
            let (status, reason) = if is_deleted(&object.reference()) {
                (BackupStatus::None, "is deleted too".to_owned())
            } else {
                self.secret_in(backup, secret)
            };
            let name = object.meta.name();
            let taken = ended(object).or_else(|| began(object));
            let age = taken.map(|at| format!(" ({})", ago(at, self.now)));
            self.limit_age(Coverage {
                status,
                reason: format!("Velero backup {name}{} {reason}", age.unwrap_or_default()),
                source: taken.map(|at| (at, name.clone())),
                copy: Some(object.reference()),
            })
        });
        let best = coverages.max_by_key(|coverage| coverage.status);
        best.unwrap_or_else(|| self.without_backups(secret.namespace))
    }

    fn secret_in(&self, backup: &Backup<'_>, secret: &SecretFacts<'_>) -> Finding {
        let object = backup.object;
        let none = |reason: &str| (BackupStatus::None, reason.to_owned());
        let likely = |doubt: &str| (BackupStatus::Likely, format!("selects it, but {doubt}"));
        if let Some(reason) = unusable(object, self.now) {
            return none(&reason);
        }
        if !includes_resource(object, &["secrets", "secret"]) {
            return none("excludes the resource secrets");
        }
        if secret.labels.is(EXCLUDE_LABEL, "true") {
            return none(&format!("skips it for its label {EXCLUDE_LABEL}"));
        }
        if !backup.filters.selects(&secret.labels) {
            return none("has a label selector that leaves it out");
        }
        match began(object).zip(secret.written) {
            Some((began, written)) if began < written => return none("is older than the Secret"),
            Some(_) => {}
            None => return likely("it is not known whether the Secret is newer"),
        }
        if phase(object) != "Completed" {
            return likely("is PartiallyFailed");
        }
        let expiration = time(object, "status.expiration");
        if let Some(at) = expiration.filter(|at| at.duration_since(self.now) < MIN_LIFETIME) {
            return likely(&format!("it {}, too soon to rely on", expiry(at, self.now)));
        }
        match self.caveat(object) {
            Some((status, caveat)) => (status, format!("selects it, but {caveat}")),
            None => (BackupStatus::Proven, "includes it".into()),
        }
    }
}
