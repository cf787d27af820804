//! Warns of other changes in progress on a plan's targets.

use crate::{
    gate::{
        ImpactLevel, OperationPlan, Target,
        command::is_drain,
        operation::{NodeOperation, Operation},
    },
    journal::Record,
};

impl OperationPlan {
    /// Adds a warning for each unfinished journal record, of any console, that concerns a target.
    pub(crate) fn warn_of_concurrent(&mut self, in_flight: &[Record]) {
        for other in in_flight {
            let is_affected = |target: &&Target| {
                let line = target.recorded();
                other.objects.iter().any(|object| object.starts_with(&line))
            };
            let Some(target) = self.targets.iter().find(is_affected) else {
                continue;
            };
            let name = &target.title;
            let command = &other.command;
            let since = other.moment();
            let text = if self.operation == Operation::Node(NodeOperation::Uncordon)
                && is_drain(command)
            {
                format!("a drain of {name} has been in progress since {since}: this stops it")
            } else {
                format!("another change has been in progress on {name} since {since}: {command}")
            };
            self.add_impact(ImpactLevel::Caution, text);
            self.sort();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{domain::ObjectRef, journal::EntryKind};

    #[test]
    fn uncordoning_a_draining_node_adds_a_warning() {
        let node = |name: &str| Target::new(ObjectRef::new("Node", "", name), "u", "1");
        let drain = Record {
            command: "oc adm drain n3 --ignore-daemonsets".into(),
            objects: vec!["node/n3 uid u".into()],
            ..Record::new(EntryKind::Intent, "1", "2026-01-02T03:04:05.678Z")
        };
        let impact_for = |name: &str| {
            let mut plan =
                OperationPlan::new(Operation::Node(NodeOperation::Uncordon), "lab".into());
            plan.targets = vec![node(name)];
            plan.warn_of_concurrent(std::slice::from_ref(&drain));
            plan.impact.into_iter().map(|fact| fact.text).collect()
        };
        let lines: Vec<String> = impact_for("n3");
        assert_eq!(
            lines,
            [
                "a drain of node/n3 has been in progress since 2026-01-02 03:04:05 UTC: this stops it"
            ]
        );
        assert_eq!(impact_for("n4"), Vec::<String>::new());
    }
}
