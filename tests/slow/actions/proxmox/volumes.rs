//! A guest's backup counts volume by volume.

use redbutton::internal::{
    domain::PveState,
    gate::DataAtRisk,
    insight::policy::{Extras, Question, judge},
    inventory::Update,
};

use super::{
    states::{has_impact, lab_with, rollback},
    *,
};

/// The policy findings about guests, each as `ID: EVIDENCE`.
fn policy_evidence(inventory: &Inventory) -> Vec<String> {
    let policy = judge(&Question {
        inventory,
        extras: &Extras::default(),
        profile: &Profile::default(),
        suppressions: &[],
        namespace: None,
        now: Time::now(),
    });
    let lines = policy.findings.iter().flat_map(|finding| {
        let evidence = finding.evidence.iter();
        evidence.map(|it| format!("{}: {}", finding.object.name, it.quote))
    });
    lines.collect()
}

#[tokio::test]
async fn a_rollback_needs_the_override_for_each_volume_that_the_backup_lacks() {
    let (lab, settings, writer) = lab_with(&[
        "guest/210/volume-excluded",
        "guest/215/volume-excluded",
        "guest/211/volume-included-late",
        "guest/212/volume-included",
        "guest/217/volume-new",
        "guest/218/bind-mount",
    ])
    .await;
    let inventory = read_once(&settings).await;
    let lost = DataAtRisk::Lost;
    let nothing = DataAtRisk::Nothing;
    for (id, unsaved, text) in [
        (
            210,
            lost,
            "mp0 (/srv/mp0) of 210 traefik, which is left out",
        ),
        (215, lost, "scsi1 (local-zfs:vm-215-disk-1) of 215 nautobot"),
        (211, lost, "which is not in the last backup"),
        (212, nothing, "its last backup is"),
        (221, nothing, "its last backup is"),
        (
            217,
            nothing,
            "mp0 (/srv/mp0) of 217 step-ca is not in the snapshot",
        ),
        (
            218,
            nothing,
            "mp0 (/srv/mp0) of 218 apt-cache is not in the snapshot",
        ),
    ] {
        let (plan, dry_run) = preflight(&writer, rollback(&inventory, id)).await;
        assert_eq!((plan.unsaved, dry_run), (unsaved, DryRun::None), "{id}");
        assert!(has_impact(&plan, text), "{:?}", plan.impact);
        assert_eq!(has_impact(&plan, "the rollback resets"), unsaved == lost);
        assert_eq!(
            plan.needs().typed.starts_with("lose the data"),
            unsaved == lost
        );
    }
    let (plan, _) = preflight(&writer, typed(&inventory, "pct rollback 211 pre-upgrade")).await;
    assert_eq!(plan.unsaved, lost);

    let evidence = policy_evidence(&inventory);
    for expected in [
        "210: mp0 (/srv/mp0) is left out of backups: it lacks backup=1",
        "215: scsi1 (local-zfs:vm-215-disk-1) is left out of backups: it has backup=0",
        "211: mp0 (/srv/mp0) is not in the last backup",
        "218: mp0 (/srv/mp0) is left out of backups: it is a bind or device mount",
    ] {
        assert!(evidence.iter().any(|line| line == expected), "{evidence:?}");
    }
    assert!(!evidence.iter().any(|line| line.starts_with("212:")));

    // A backup that cannot be read proves only the root volume of a container.
    assert!(lab.inject_pve_fault("revoke/VM.Backup"));
    for (id, unsaved) in [(212, lost), (221, lost), (219, nothing)] {
        let (plan, _) = preflight(&writer, rollback(&inventory, id)).await;
        assert_eq!(plan.unsaved, unsaved, "{id}");
        assert_eq!(has_impact(&plan, "could not be read"), unsaved == lost);
    }
}

/// A running container with a snapshot, a recent backup and this configuration.
fn inventory_with(config: &[(&str, &str)]) -> Inventory {
    let snapshot = redbutton::internal::domain::Snapshot {
        name: "old".into(),
        at: Some(Time::UNIX_EPOCH),
        ..Default::default()
    };
    let entries = config.iter();
    let guest = Guest {
        host: "prox".into(),
        id: 300,
        status: "running".into(),
        onboot: Some(true),
        addresses: Some(vec!["10.0.0.1".into(), "fd00::1".into()]),
        config: entries.map(|(k, v)| ((*k).into(), (*v).into())).collect(),
        snapshots: Some(vec![snapshot]),
        last_backup: Some(Some(Time::now())),
        ..Guest::default()
    };
    let state = PveState {
        guests: vec![guest],
        ..PveState::default()
    };
    let mut inventory = Inventory::new();
    inventory.apply(Update::Proxmox("prox".into(), Arc::new(state)));
    inventory
}

#[test]
fn every_form_of_a_volume_in_a_configuration_is_understood() {
    // The entry, whether backups leave it out, and whether a rollback resets it as well.
    for (key, value, is_skipped, is_lost) in [
        ("rootfs", "pool:subvol-300-disk-0,size=4G", false, false),
        ("mp3", "pool:subvol-300-disk-1,mp=/a,backup=1", false, false),
        (
            "mp3",
            "mp=/a,backup=yes,volume=pool:subvol-300-disk-1",
            false,
            false,
        ),
        ("mp3", "pool:subvol-300-disk-1,mp=/a", true, true),
        ("mp3", "pool:subvol-300-disk-1,mp=/a,backup=0", true, true),
        ("mp3", "/mnt/a,mp=/a,backup=1", true, false),
        ("unused0", "pool:subvol-300-disk-2", true, false),
        ("virtio1", "pool:vm-300-disk-1,size=4G", false, false),
        ("sata2", "file=pool:vm-300-disk-1,backup=no", true, true),
        ("scsi4", "/dev/disk/by-path/pci-0:1,backup=0", true, false),
        ("ide2", "local:iso/a.iso,media=cdrom,backup=0", false, false),
        ("ide0", "pool:vm-300-cloudinit,backup=0", false, false),
        ("scsihw", "virtio-scsi-pci", false, false),
    ] {
        let inventory = inventory_with(&[(key, value)]);
        let evidence = policy_evidence(&inventory);
        let is_named = evidence.iter().any(|line| line.contains(key));
        assert_eq!(is_named, is_skipped, "{value}: {evidence:?}");
        let unsaved = rollback(&inventory, 300).unsaved;
        assert_eq!(unsaved == DataAtRisk::Lost, is_lost, "{value}");
    }
    let unread = rollback(&inventory_with(&[]), 300);
    assert_eq!(unread.unsaved, DataAtRisk::Lost);
    assert!(has_impact(&unread, "the volumes of 300 could not be read"));
    assert!(has_impact(&unread, "10.0.0.1, fd00::1 stop responding"));
}
