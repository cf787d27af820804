//! Tests the content of a new VM's files.

use serde_json::json;

use super::{Home, PUBLIC_KEY, objects};

#[test]
fn a_vm_can_migrate_and_gets_the_key_and_the_guest_agent() {
    let home = Home::new();
    home.run("new vm dev --ssh-key ../key.pub --size standard --profile seed-lab");
    let spec = &home.object("apps/vms/dev/base/virtualmachine.yaml")["spec"];
    let storage = &spec["dataVolumeTemplates"][0]["spec"]["storage"];
    assert_eq!(storage["storageClassName"], "truenas-nfs");
    assert_eq!(storage["accessModes"], json!(["ReadWriteMany"]));
    let instance = &spec["template"]["spec"];
    assert_eq!(instance["domain"]["cpu"]["cores"], 4);
    assert_eq!(instance["domain"]["memory"]["guest"], "8Gi");
    let user_data = instance["volumes"][1]["cloudInitNoCloud"]["userData"]
        .as_str()
        .unwrap();
    assert!(user_data.starts_with("#cloud-config\n"), "{user_data}");
    let config = &objects(user_data)[0];
    assert_eq!(config["ssh_authorized_keys"], json!([PUBLIC_KEY]));
    assert_eq!(config["packages"], json!(["qemu-guest-agent"]));
}

#[test]
fn anything_but_public_keys_and_local_storage_are_refused() {
    let home = Home::new();
    std::fs::write(
        home.checkout().join("key"),
        format!("{PUBLIC_KEY}\nhunter2\n"),
    )
    .unwrap();
    for (arguments, expected) in [
        ("--ssh-key key", "public keys only"),
        ("--ssh-key missing.pub", "missing.pub"),
        (
            "--ssh-key ../key.pub --storage-class lvms-vg1",
            "live migration",
        ),
        ("--ssh-key ../key.pub --clone rhel9", "NAMESPACE/PVC"),
    ] {
        let error = home.refused(&format!("new vm dev {arguments} --profile seed-lab"), 64);
        assert!(
            error.contains(expected) && !error.contains("hunter2"),
            "{error}"
        );
    }
}
