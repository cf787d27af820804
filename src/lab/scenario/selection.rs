//! The choice of what is wrong when a lab starts.

/// The faults that the demo starts with. A restart repairs the guest, and a pushed fix each of the others.
const DEMO_FAULTS: [&str; 7] = [
    "oom",
    "prometheus-disk-full",
    "db-refused",
    "node-selector",
    "home-denied",
    "csi-api-mismatch",
    "guest-panics",
];

/// The state of the lab apart from its faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Baseline {
    /// Nothing else is wrong.
    Healthy,
    /// It also has problems that cannot be turned off: Ingresses without a Service, a crowded
    /// node, VMs that cannot migrate, and on Proxmox VE a stopped guest, a locked one, a failed
    /// backup and a full pool.
    Neglected,
}

/// The faults and the baseline that `--fault` selects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Selection {
    pub faults: Vec<String>,
    pub baseline: Baseline,
}

impl Selection {
    /// Every fault, in a neglected lab.
    pub(crate) const ALL: &str = "all";
    /// The faults of the demo.
    pub(crate) const DEMO: &str = "demo";
    /// No fault.
    pub(crate) const NONE: &str = "none";

    /// Reads the names of faults and of sets of faults. `default` applies if there are none.
    pub(crate) fn of(names: &[String], default: &str) -> Self {
        let given = names.iter().map(String::as_str);
        let mut faults = Vec::<String>::new();
        let mut baseline = Baseline::Healthy;
        for name in given.chain(names.is_empty().then_some(default)) {
            match name {
                Self::ALL => {
                    baseline = Baseline::Neglected;
                    faults.extend(super::faults::FAULTS.iter().map(|fault| fault.name.into()));
                }
                Self::DEMO => faults.extend(DEMO_FAULTS.map(String::from)),
                Self::NONE => {}
                name => faults.push(name.into()),
            }
        }
        Self { faults, baseline }
    }
}
