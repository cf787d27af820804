//! Restarts of a rollout whose status changes all the time.

use super::with_node;
use crate::support::{soak, wait};

#[test]
fn every_restart_of_a_failing_rollout_is_applied_once_and_an_edit_gets_a_new_dialog() {
    with_node(|node| {
        let namespace = node.deploy("failing-rollout");
        let generation = || -> usize {
            let field = "--output=jsonpath={.metadata.generation}";
            namespace
                .kubectl(&["get", "deploy/busy", field])
                .parse()
                .unwrap()
        };
        let mut screen = namespace.console("deploy", "busy");
        let restarts = soak::size(5, 30);
        for done in 1..=restarts {
            screen.choose("restart the rollout");
            screen.proceed();
            let has_ended = || node.journal("outcome").len() == done;
            wait::until("the request", || has_ended() || generation() > done);
            screen.send("X");
            wait::until("the outcome", has_ended);
            assert_eq!(
                generation(),
                1 + done,
                "{:#?}",
                node.journal("outcome").last()
            );
        }

        screen.choose("restart the rollout");
        screen.make_ready();
        namespace.kubectl(&["scale", "deploy/busy", "--replicas=3"]);
        screen.proceed_until_stopped("busy was edited");
        assert_eq!(generation(), 2 + restarts);
    });
}
