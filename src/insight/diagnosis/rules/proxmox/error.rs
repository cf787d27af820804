//! Reports an error of Proxmox VE, in the words of the runbook that knows it.

use crate::{
    domain::ObjectRef,
    insight::diagnosis::{
        confidence,
        engine::{
            context::Context,
            findings::{Finding, Mark},
            signal::Signal,
        },
    },
};

/// An error of a task or a storage.
pub(super) struct PveError<'a> {
    /// The type of the task, or `storage`.
    pub topic: &'a str,
    pub text: &'a str,
    /// What fails, as the start of a title.
    pub failure: String,
}

/// Matches an error against the runbooks. A match gives its text to the finding that a rule has added
/// since `before`, which is then no more than likely.
pub(super) fn refine(cx: &mut Context<'_>, before: Mark, error: &PveError<'_>) {
    let Some(general) = cx.findings.since(before).last().cloned() else {
        return;
    };
    let mut signal = signal(&general.object, error);
    signal.facts.clone_from(&general.facts);
    let matching = cx.findings.mark();
    cx.match_runbooks(&signal.with("failure", &error.failure));
    let matches = cx.findings.supersede(matching, |_| true).into_iter();
    let Some(best) = matches.max_by(|a, b| a.confidence.total_cmp(&b.confidence)) else {
        return;
    };
    cx.findings
        .supersede(before, |found| found.ids == general.ids);
    cx.add(Finding {
        runbook: best.runbook,
        facts: best.facts,
        confirmed: false,
        confidence: general.confidence.min(confidence::CONFIRMED),
        ..general
    });
}

fn signal(object: &ObjectRef, error: &PveError<'_>) -> Signal {
    Signal::field(object, format!("pve:{}", error.topic), "error", error.text)
}

#[cfg(test)]
mod tests {
    use crate::{
        domain::{PveGap, PveStorage, PveTask},
        insight::diagnosis::{
            Cause,
            rules::proxmox::guest::tests::{container, diagnosed, state},
        },
    };

    /// Returns the first cause of a host whose storage of this type is not active.
    fn offline(kind: &str, reason: &str) -> Cause {
        let mut state = state(container("running"));
        state.gaps = vec![PveGap::OfflineStorage {
            name: "tank".into(),
            node: "pve1".into(),
            reason: reason.into(),
        }];
        state.storages = vec![PveStorage {
            node: "pve1".into(),
            name: "tank".into(),
            kind: kind.into(),
            active: Some(false),
            ..PveStorage::default()
        }];
        diagnosed(state, "pve-node", "pve1").causes.swap_remove(0)
    }

    #[test]
    fn the_steps_fit_the_type_of_a_storage_and_its_error() {
        assert!(
            offline("nfs", "not online")
                .fix
                .summary
                .contains("its export")
        );
        assert!(
            offline("lvmthin", "odd state")
                .fix
                .summary
                .contains("volume group")
        );
        let damaged = offline(
            "lvmthin",
            "Check of pool pve/data failed (status:1). Manual repair required!",
        );
        assert_eq!(
            (&*damaged.id, damaged.certainty()),
            ("pve-storage-offline", "likely")
        );
        let steps = &damaged.fix.steps;
        assert!(
            steps[0].contains("copy it") && steps[1].contains("thin_check"),
            "{steps:?}"
        );
        assert!(steps[2].contains("lvconvert --repair pve/data") && steps[2].contains("Warning"));
    }

    #[test]
    fn the_setting_that_a_failed_start_names_is_shown_and_confirms_nothing() {
        for (error, line) in [
            (
                "Device /dev/ttyUSB0 does not exist",
                "dev1: path=/dev/ttyUSB0,gid=20",
            ),
            (
                "directory '/mnt/films/new' is odd",
                "mp0: /mnt/films,mp=/films",
            ),
            (
                "no PCI device found for '0000:02:00.0'",
                "hostpci0: 02:00,pcie=1",
            ),
            (
                "bridge 'vmbr7' does not exist",
                "net1: name=eth1,bridge=vmbr7",
            ),
            ("cannot activate subvol-101-disk-0", "tank has type zfspool"),
        ] {
            let mut guest = container("stopped");
            guest.config.extend(
                [
                    ("dev0", "/dev/ttyUSB01"),
                    ("dev1", "path=/dev/ttyUSB0,gid=20"),
                    ("hostpci0", "02:00,pcie=1"),
                    ("mp0", "/mnt/films,mp=/films"),
                    ("net0", "name=eth0,bridge=vmbr0"),
                    ("net1", "name=eth1,bridge=vmbr7"),
                ]
                .map(|(key, value)| (key.into(), value.into())),
            );
            let mut state = state(guest);
            state.nodes[0].uptime = Some(3 * 3600);
            state.storages = vec![PveStorage {
                node: "pve1".into(),
                name: "tank".into(),
                kind: "zfspool".into(),
                ..PveStorage::default()
            }];
            let start = |at: &str, status: &str| PveTask {
                kind: "vzstart".into(),
                about: "101".into(),
                started: at.parse().ok(),
                ended: at.parse().ok(),
                status: status.into(),
                ..PveTask::default()
            };
            state.tasks = vec![
                start("2026-03-01T10:00:00Z", error),
                start("2026-02-01T10:00:00Z", "OK"),
            ];
            let cause = diagnosed(state, "lxc", "101").causes.swap_remove(0);
            let quotes = |text: &str| cause.evidence.iter().any(|item| item.quote.contains(text));
            assert!(quotes(line) && quotes("before the last boot"), "{cause:#?}");
            assert_eq!(cause.certainty(), "likely");
            assert_eq!(
                cause.fix.summary.contains("by-path"),
                error.starts_with("Device")
            );
        }
    }

    #[test]
    fn the_error_of_a_start_goes_through_the_runbooks() {
        for (error, runbook) in [
            ("bridge 'vmbr7' does not exist", "pve-bridge-missing"),
            (
                "volume 'local:iso/debian.iso' does not exist",
                "pve-volume-missing",
            ),
            (
                "Volume group \"fast\" not found",
                "pve-volume-group-missing",
            ),
            ("no such volume group 'fast'", "pve-volume-group-missing"),
            (
                "zfs error: cannot import 'tank': no such pool available",
                "pve-zfs-pool-not-imported",
            ),
            (
                "directory is expected to be a mount point but is not mounted: '/mnt/usb'",
                "pve-directory-not-mounted",
            ),
            (
                "kvm: cannot set up guest memory 'pc.ram': Cannot allocate memory",
                "pve-host-out-of-memory",
            ),
            (
                "KVM virtualisation configured, but not available.",
                "pve-kvm-unavailable",
            ),
            (
                "no PCI device found for '0000:01:00'",
                "pve-pci-device-missing",
            ),
            ("cluster not ready - no quorum?", "pve-no-quorum"),
            (
                "fingerprint 'ab:cd' not verified, abort!",
                "pve-backup-server-fingerprint",
            ),
            (
                "snapshot feature is not available",
                "pve-snapshot-unsupported",
            ),
            ("odd state", "guest-start-failed"),
        ] {
            let mut state = state(container("stopped"));
            state.tasks = vec![PveTask {
                kind: "vzstart".into(),
                about: "101".into(),
                ended: "2026-03-01T10:00:00Z".parse().ok(),
                status: error.into(),
                ..PveTask::default()
            }];
            let cause = diagnosed(state, "lxc", "101").causes.swap_remove(0);
            assert_eq!(
                (&*cause.id, &*cause.runbook),
                ("guest-start-failed", runbook)
            );
            assert!(
                cause.title.starts_with("git (LXC 101) failed to start: "),
                "{}",
                cause.title
            );
            assert!(
                cause.evidence[0].quote.contains(error) && !cause.fix.summary.starts_with("Ask")
            );
        }
    }
}
