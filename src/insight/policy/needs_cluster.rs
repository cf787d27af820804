//! The rules that cannot be evaluated on manifests that were never applied.

use super::Unjudged;

/// Rules that read a status, usage, or objects that only a cluster has.
const RULES: [&str; 16] = [
    "app-needs-server-side-apply",
    "app-out-of-sync-long",
    "capacity-over-threshold",
    "certificate-expiring",
    "externalsecret-not-ready",
    "image-docker-hub-unauthenticated",
    "networkpolicy-selects-nothing",
    "not-in-git",
    "pdb-blocks-drain",
    "sealedsecret-not-synced",
    "storage-claim-unused",
    "storage-nearly-full",
    "storage-no-recent-backup",
    "storage-volume-released",
    "vm-no-guest-agent",
    "vm-not-migratable",
];
const REASON: &str = "these rules need a live cluster";

/// Whether a rule needs a live cluster.
pub(super) fn applies_to(id: &str) -> bool {
    RULES.contains(&id)
}

/// Returns these rules as not checked, except those that are turned off.
pub(super) fn not_checked(off: &[String]) -> Unjudged {
    let on = RULES
        .into_iter()
        .filter(|id| !off.iter().any(|off| off == id));
    Unjudged {
        why: REASON.into(),
        rules: on.map(Into::into).collect(),
    }
}

impl Unjudged {
    /// Whether the rules were left out because the input is manifests, and not for a read failure.
    pub(crate) fn needs_cluster(&self) -> bool {
        self.why == REASON
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::policy::Catalogue;

    #[test]
    fn every_id_names_a_rule() {
        let catalogue = Catalogue::new();
        for id in RULES {
            assert!(catalogue.get(id).is_some(), "{id}");
        }
    }
}
