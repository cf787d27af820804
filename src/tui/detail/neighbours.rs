//! The links from an object to its neighbours in the graph.

use std::collections::BTreeSet;

use super::{builder::Lines, line::DetailLine};
use crate::{
    domain::{Kind, Object, ObjectRef},
    insight::{
        Level,
        graph::{Graph, Need, OWNER, need, spec_of},
    },
    tui::kinds::state_at,
};

impl Lines<'_> {
    /// Adds the neighbours that the description of the kind has not linked. Pods come last, because
    /// there may be many. `object` is `None` if it is missing or was not read.
    pub(super) fn neighbours(&mut self, reference: &ObjectRef, object: Option<&Object>) {
        let inventory = self.inventory;
        let mut all = Graph::new(inventory).neighbours(reference, object);
        let linked: BTreeSet<&ObjectRef> = self.out.iter().filter_map(DetailLine::link).collect();
        // a field may name something that is no object, such as a user
        let can_open = |to: &ObjectRef| {
            inventory.object(to).is_some() || inventory.api_kind(&to.kind).is_some()
        };
        all.retain(|(role, to)| !linked.contains(to) && (*role == OWNER || can_open(to)));
        let is_pod = |(_, to): &(&str, ObjectRef)| to.kind == Kind::Pod.as_str();
        let (pods, others): (Vec<_>, Vec<_>) = all.into_iter().partition(is_pod);
        let pods_are_read = inventory
            .why_not_read(Kind::Pod, &reference.key.namespace)
            .is_none();
        let lacks_pods = pods_are_read && object.is_some_and(expects_pods);
        for (title, group, if_empty) in [("Related", others, false), ("Pods", pods, lacks_pods)] {
            if if_empty || !group.is_empty() {
                self.head(format!("{title} · {}", group.len()));
            }
            for (role, to) in group {
                let (state, level) = self.neighbour_state(object, &to);
                self.out
                    .push(DetailLine::Link(role.into(), to, state, level));
            }
        }
    }

    /// Returns the state of a neighbour, which is empty if it was not read.
    fn neighbour_state(&self, from: Option<&Object>, to: &ObjectRef) -> (String, Level) {
        if let Some(state) = state_at(self.inventory, to) {
            return state;
        }
        if !self.inventory.exists(to).is_absent() {
            return (String::new(), Level::Ok);
        }
        // the references of a custom object are inferred from the names of its fields
        let may_be_missing = matches!(from, Some(Object::Custom(_)))
            || from.and_then(spec_of).and_then(|spec| need(spec, to)) == Some(Need::Optional);
        let level = if may_be_missing {
            Level::Off
        } else {
            Level::Warning
        };
        ("not found".into(), level)
    }
}

/// Whether it is worth saying that an object has no pods.
fn expects_pods(object: &Object) -> bool {
    match object {
        Object::Service(service) => !service.selector.is_empty(),
        Object::Workload(_)
        | Object::Claim(_)
        | Object::NetworkPolicy(_)
        | Object::DisruptionBudget(_) => true,
        _ => false,
    }
}
