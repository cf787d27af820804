//! An API group whose server is down was not read. It is not absent.

use super::{HealthyLab, proxmox_alone::expect};

#[test]
fn routes_are_unread_while_their_api_server_is_down() {
    let lab = HealthyLab::start();
    lab.control("POST", "outage/openshift-apiserver?seconds=3600");
    for (command, expected) in [
        ("doctor", "API group route.openshift.io"),
        ("report -n media -o json", "routes.route.openshift.io"),
        ("diagnose route/media/web", "could not be read"),
    ] {
        expect(
            lab.folder.path(),
            &format!("--kubeconfig kubeconfig --request-timeout 20 {command}"),
            3,
            expected,
        );
    }
}
