//! The patch for a democratic-csi that does not know its server's API.

use serde_json::json;

use super::{
    deployed::Deployed,
    edits::{container, deploy},
};
use crate::common::cluster::Cluster;

#[test]
fn only_another_tag_of_this_driver_becomes_next() {
    const API: [&str; 1] = ["deploy/shop/api"];
    const NEXT: &str = "registry.example:5000/democratic-csi:next";
    let failing = |image: &str| {
        Cluster::healthy()
            .container("api", json!({"image": image, "args": ["--csi-name=nas"]}))
            .crashing("api")
            .log("api", "ERROR driver is only availalbe with TrueNAS SCALE\n")
    };
    for old in [":v1.9.3", ""] {
        deploy!(failing(&NEXT.replace(":next", old)), "Deployment/api")
            .fix(&API)
            .assert_changes(&[(&container("image"), json!(NEXT))], 1);
    }
    for (image, reason) in [
        (NEXT, "already has the tag next"),
        ("other-csi:1", "no automatic patch"),
    ] {
        deploy!(failing(image), "Deployment/api").assert_no_fix(&API, reason);
    }
}
