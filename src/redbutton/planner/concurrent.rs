//! Warns of other changes in progress on a plan's targets.

use crate::{
    journal::Record,
    redbutton::{Plan, Target, Verb, Weight},
};

impl Plan {
    /// Adds a warning for each unfinished journal record, of any console, that concerns a target.
    pub fn beside(&mut self, under_way: &[Record]) {
        for other in under_way {
            let about = |target: &&Target| {
                let line = target.recorded();
                other.objects.iter().any(|one| one.starts_with(&line))
            };
            let Some(target) = self.targets.iter().find(about) else {
                continue;
            };
            let (name, command) = (&target.title, &other.command);
            let since = other.at.split('.').next().unwrap_or_default();
            let text = if self.verb == Verb::Uncordon && command.contains(" drain ") {
                format!("a drain of {name} has been in progress since {since}: this stops it")
            } else {
                format!("another change has been in progress on {name} since {since}: {command}")
            };
            self.fact(Weight::Caution, text);
        }
        self.sort();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{domain::ObjectRef, journal::EntryKind};

    #[test]
    fn who_opens_a_blade_that_is_emptied_is_told_so() {
        let of = |name: &str| Target::new(ObjectRef::new("Node", "", name), "u", "1");
        let drain = Record {
            command: "oc adm drain n3 --ignore-daemonsets".into(),
            objects: vec!["node/n3 uid u".into()],
            ..Record::new(EntryKind::Intent, "1", "2026-01-02T03:04:05.678Z")
        };
        let said = |name: &str| {
            let mut plan = Plan::new(Verb::Uncordon, "lab".into());
            plan.targets = vec![of(name)];
            plan.beside(std::slice::from_ref(&drain));
            plan.impact.into_iter().map(|fact| fact.text).collect()
        };
        let told: Vec<String> = said("n3");
        assert_eq!(
            told,
            ["a drain of node/n3 has been in progress since 2026-01-02T03:04:05: this stops it"]
        );
        assert_eq!(said("n4"), Vec::<String>::new());
    }
}
