//! Patches for the faults of an rclone sidecar.

use serde_json::json;

use super::{
    deployed::Deployed,
    edits::{POD, deploy},
};
use crate::{
    common::cluster::fuse::{
        APP_PROPAGATION, MOUNT, NO_MOUNT_POINT, SIDECAR_PROPAGATION, Spec, TAKEN,
    },
    support::uploads::assert_waits_for_uploads,
};

const API: &str = "deploy/shop/api";
const DETACH: &str = "umount -l /media/cloud 2>/dev/null || true";

#[test]
fn each_fault_changes_one_field() {
    let without = |side| Spec::working().set(side, "None").running();
    let script = "/containers/1/args";
    let no_shell = Spec::working()
        .set("/containers/1/command", json!(["rclone"]))
        .set(script, json!(["mount", "cloud:", "/media/cloud"]));
    for (cluster, field, value, lines) in [
        (
            without(APP_PROPAGATION),
            APP_PROPAGATION,
            json!("HostToContainer"),
            1,
        ),
        (
            without(SIDECAR_PROPAGATION),
            SIDECAR_PROPAGATION,
            json!("Bidirectional"),
            1,
        ),
        (
            Spec::working().crashing(TAKEN),
            script,
            json!([format!("{DETACH}; {MOUNT}")]),
            1,
        ),
        (
            Spec::working().crashing(NO_MOUNT_POINT),
            script,
            json!([format!("mkdir -p /media/cloud; {MOUNT}")]),
            1,
        ),
        (
            Spec::with_script("rclone mount cloud: /media/cloud").running(),
            "/containers/1/env",
            json!([{"name": "RCLONE_ALLOW_OTHER", "value": "true"}]),
            0,
        ),
        (
            no_shell.crashing(TAKEN),
            "/containers/1/command",
            json!([
                "/bin/sh",
                "-c",
                format!("{DETACH}; exec rclone \"$@\""),
                "sh"
            ]),
            1,
        ),
    ] {
        deploy!(cluster, "Deployment/api")
            .fix(&[API])
            .assert_changes(&[(&format!("{POD}{field}"), value)], lines);
    }
}

#[test]
fn the_diagnosis_and_the_policy_add_the_same_hook() {
    const RULE: &str = "media-mount-not-detached";
    for args in [&[API][..], &[API, "--rule", RULE]] {
        let deployed = deploy!(Spec::working().stuck(), "Deployment/api");
        let fixed = deployed.fix(args);
        let hook = json!({"preStop": {"exec": {"command": ["/bin/sh", "-c", DETACH]}}});
        fixed.assert_changes(&[(&format!("{POD}/containers/1/lifecycle"), hook)], 0);
        assert!(
            !deployed
                .violated_rules(&fixed.cluster, "api")
                .contains(&RULE.into())
        );
    }
}

#[test]
fn the_hook_of_a_mount_with_a_write_cache_waits_for_the_uploads() {
    let spec = Spec::with_script(&format!(
        "{MOUNT} --vfs-cache-mode writes --cache-dir=/spool"
    ));
    let script = r#"left=280; while [ $((left -= 1)) -gt 0 ] && grep -rqs '"Dirty": true' /spool/vfsMeta; do sleep 1; done"#;
    let script = format!("{script}; {DETACH}");
    assert_waits_for_uploads(&script, "/spool");
    for args in [&[API][..], &[API, "--rule", "media-mount-not-detached"]] {
        let hook = json!({"preStop": {"exec": {"command": ["/bin/sh", "-c", script]}}});
        deploy!(spec.stuck(), "Deployment/api")
            .fix(args)
            .assert_changes(
                &[
                    (&format!("{POD}/containers/1/lifecycle"), hook),
                    (&format!("{POD}/terminationGracePeriodSeconds"), json!(300)),
                ],
                0,
            );
    }
}
