//! The advice for missing privileges, followed on both versions of Proxmox VE.

use redbutton::internal::domain::PveState;

use super::*;

async fn auditor_lab(version: &str) -> lab::Running {
    let mut options = lab::Options {
        faults: Some(Vec::new()),
        ..lab::Options::default()
    };
    options.pve.release = version.parse().unwrap();
    crate::common::scenario::start(&options).await.unwrap()
}

async fn state(lab: &lab::Running) -> Arc<PveState> {
    let inventory = read_once(&settings(lab, PveAccount::Auditor)).await;
    inventory.proxmox.values().next().unwrap().clone()
}

fn advice(state: &PveState, privilege: &str) -> Option<String> {
    let mut missing = state.missing.iter();
    Some(
        missing
            .find(|missing| &*missing.privilege == privilege)?
            .grant(),
    )
}

#[tokio::test]
async fn the_advised_role_shows_the_backups_and_hides_nothing() {
    for version in ["8", "9"] {
        let lab = auditor_lab(version).await;
        let before = state(&lab).await;
        let text = advice(&before, "Datastore.Allocate").unwrap();
        assert!(text.contains("together with PVEAuditor on / "), "{text}");
        assert!(text.contains("restoring and deleting"), "{text}");
        let role = text.split_once("a role with ").unwrap().1;
        for privilege in role.split_once(" (").unwrap().0.split(" and ") {
            assert!(lab.inject_pve_fault(&format!("grant/{privilege}")));
        }
        let after = state(&lab).await;
        assert_eq!(advice(&after, "Datastore.Allocate"), None);
        assert_eq!(after.guests.len(), before.guests.len());
        assert!(after.guests.iter().any(|guest| !guest.backups.is_empty()));
    }
}

#[tokio::test]
async fn vm_monitor_is_advised_against_and_on_vms_it_hides_every_guest() {
    let lab = auditor_lab("8").await;
    let text = advice(&*state(&lab).await, "VM.Monitor").unwrap();
    assert!(text.contains("running any command"), "{text}");
    assert!(!text.contains("grant"), "{text}");

    assert!(lab.inject_pve_fault("grant/VM.Monitor/vms"));
    let replaced = state(&lab).await;
    assert!(replaced.guests.is_empty());
    assert!(advice(&replaced, "VM.Audit").is_some());
}
