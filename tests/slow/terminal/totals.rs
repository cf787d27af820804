//! The cluster's totals, which a background job computes.

use super::Session;

#[test]
fn totals_follow_the_cluster_and_stay_in_their_context() {
    let mut session = Session::open("");
    session.screen.wait("3/3 blades");
    session.delete("/api/v1/nodes/wow-ocp-node4");
    session.screen.wait("2/2 blades");
    // this user may not read nodes
    session.screen.send(":ctx nsviewer\r");
    session.screen.wait("lab-nsviewer");
    session.screen.wait("cannot list nodes");
    let text = session.screen.text();
    assert!(!text.contains("2/2 blades"), "{text}");
    session.screen.send(":ctx admin\r");
    session.screen.wait("2/2 blades");
}
