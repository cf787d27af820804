//! Compares the plan that was confirmed with the second one.

use crate::{
    domain::{Meta, Object, ObjectRef, Service},
    gate::{
        DryRun, ImpactLevel, ImpactLine, OperationPlan, Tier, Work, WorkKind,
        command::TypedCommand, model::data_effect::DataEffect,
    },
};

/// The Deployment controller sets this annotation through the status.
const REVISION: &str = "deployment.kubernetes.io/revision";

impl Work {
    /// Returns what `current` does beyond this. Less is no difference, nor is another status.
    pub(in crate::gate) fn growth(&self, current: &Self) -> Vec<String> {
        let Some((shown, now)) = self.effect().zip(current.effect()) else {
            return Vec::new();
        };
        let mut differences = DataEffect::of(shown).growth(&DataEffect::of(now));
        let worse = now.predictions().iter().filter(|predicted| {
            predicted.result.tier() >= Tier::Destroy
                && !shown.predictions().iter().any(|old| old.is_like(predicted))
        });
        differences.extend(worse.map(|predicted| predicted.line().text));
        let unread = now.premises.unread.difference(&shown.premises.unread);
        differences
            .extend(unread.map(|kind| format!("{} can no longer be read", kind.plural_group())));
        let added = now
            .targets
            .iter()
            .filter(|target| shown.targets.iter().all(|old| old.object != target.object));
        differences.extend(added.map(|target| format!("it now also affects {}", target.title)));
        if matches!(self, Self::Operation(_)) {
            differences.extend(
                shown
                    .edited_targets(now)
                    .map(|object| format!("{} was edited", object.short())),
            );
        }
        if !shown.fails_check() {
            differences.extend(now.premises.push.failures.iter().cloned());
        }
        // what a mere comparison of tiers cannot name
        if differences.is_empty() && losses(now).count() > losses(shown).count() {
            differences.extend(
                losses(now)
                    .filter(|line| !shown.impact.contains(line))
                    .map(|line| line.text.clone()),
            );
        }
        if differences.is_empty()
            && self.is_push()
            && shown.deletes_nothing()
            && !now.deletes_nothing()
        {
            differences.push("the push may now delete something".into());
        }
        if differences.is_empty() && current.tier() > self.tier() {
            differences.push(format!("its tier has risen to {}", current.tier().as_str()));
        }
        differences.dedup();
        differences
    }

    /// Whether it is a push whose syncs were planned.
    pub(crate) fn is_push(&self) -> bool {
        match self {
            Self::Operation(_) => false,
            Self::Command(command) => command.assessment.push().is_some(),
            Self::Git(plan) => plan.syncs().is_some(),
        }
    }

    fn tier(&self) -> Tier {
        match self {
            Self::Command(command) => {
                TypedCommand::clone(command)
                    .into_change("", None, DryRun::None)
                    .summary()
                    .tier
            }
            _ => self.effect().map_or(Tier::Observe, |plan| plan.tier),
        }
    }
}

fn losses(plan: &OperationPlan) -> impl Iterator<Item = &ImpactLine> {
    plan.impact
        .iter()
        .filter(|line| line.level == ImpactLevel::Loss)
}

impl OperationPlan {
    /// See [`Work::growth`].
    pub(in crate::gate) fn growth(&self, current: &Self) -> Vec<String> {
        self.to_work().growth(&current.to_work())
    }

    /// The targets of which more than the status has changed.
    fn edited_targets(&self, current: &Self) -> impl Iterator<Item = ObjectRef> {
        let is_edited = |now: &&Object| {
            let mut shown = self.premises.objects.iter();
            shown.any(|old| old.reference() == now.reference() && is_edited(old, now))
        };
        current
            .premises
            .objects
            .iter()
            .filter(is_edited)
            .map(Object::reference)
    }

    /// Takes the resourceVersions of a second plan that has no difference as its preconditions.
    pub(in crate::gate) fn renew(&mut self, current: &Self) {
        let mut is_renewed = false;
        for target in &mut self.targets {
            let mut all = current.targets.iter();
            if let Some(now) =
                all.find(|other| other.object == target.object && other.version != target.version)
            {
                target.version.clone_from(&now.version);
                is_renewed = true;
            }
        }
        if !is_renewed {
            return;
        }
        for step in &mut self.steps {
            if let Some(now) = current.steps.iter().find(|now| now.command == step.command) {
                step.clone_from(now);
            }
        }
    }
}

fn is_edited(shown: &Object, current: &Object) -> bool {
    let old = shown.meta();
    let new = current.meta();
    if old.resource_version == new.resource_version {
        return false;
    }
    // A finalizer is removed by its index.
    if old.deleting.is_some() && old.finalizers != new.finalizers {
        return true;
    }
    let has_same_spec = match (shown, current) {
        // Controllers keep writing to their metadata. What matters of them is in the plan.
        (Object::Pod(_) | Object::Node(_) | Object::App(_), _) => return false,
        (Object::Claim(old), Object::Claim(new)) => {
            (old.requested, &old.volume) == (new.requested, &new.volume)
        }
        (Object::Volume(old), Object::Volume(new)) => {
            let was_bound_since = old.phase != "Bound" && new.phase == "Bound";
            old.reclaim == new.reclaim && old.claim == new.claim && !was_bound_since
        }
        // A VMI has no status subresource, so every write raises its generation.
        (Object::Vmi(old), Object::Vmi(new)) => old.spec == new.spec,
        (Object::Service(old), Object::Service(new)) => has_only_new_addresses(old, new),
        (Object::Quota(old), Object::Quota(new)) => old.hard == new.hard,
        (Object::Namespace(_), _) => true,
        (Object::Custom(old), Object::Custom(new)) if new.meta.generation == 0 => {
            old.body["status"] != new.body["status"] && old.body["spec"] == new.body["spec"]
        }
        _ => old.generation > 0 && old.generation == new.generation,
    };
    // The CSI sidecars remove their finalizers from a PV when it is detached or kept.
    let has_same_finalizers =
        matches!(shown, Object::Volume(_)) || old.finalizers == new.finalizers;
    !has_same_spec
        || old.labels != new.labels
        || !annotations(old).eq(annotations(new))
        || !has_same_finalizers
        || old.owners != new.owners
        || old.deleting != new.deleting
}

/// A Service has no generation, and not all of its spec is read. Any other new version may be an edit.
fn has_only_new_addresses(old: &Service, new: &Service) -> bool {
    let with_new_status = Service {
        meta: new.meta.clone(),
        balancer: new.balancer.clone(),
        ..old.clone()
    };
    old.balancer != new.balancer && with_new_status == *new
}

/// The annotations that are no part of the status.
fn annotations(meta: &Meta) -> impl Iterator<Item = (&str, &str)> {
    let all = meta
        .annotations
        .iter()
        .map(|(key, value)| (key.as_ref(), value.as_ref()));
    all.filter(|(key, _)| *key != REVISION)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::{domain::Kind, sources::kube::read_list};

    fn is_edit(kind: Kind, before: Value, after: Value) -> bool {
        let mut list = json!({"items": [before, after]});
        for index in 0..2 {
            let metadata = &mut list["items"][index]["metadata"];
            metadata["name"] = "one".into();
            metadata["resourceVersion"] = index.to_string().into();
        }
        let objects = read_list(kind, false, list.to_string().into()).unwrap();
        is_edited(&objects[0], &objects[1])
    }

    #[test]
    fn the_release_of_a_pv_is_no_edit_and_its_binding_is() {
        let bound = json!({"metadata": {"finalizers": ["external-attacher/nfs"]}, "status": {"phase": "Bound"}});
        let released = json!({"status": {"phase": "Released"}});
        assert!(!is_edit(Kind::Volume, bound.clone(), released.clone()));
        assert!(is_edit(Kind::Volume, released, bound));
    }

    #[test]
    fn the_address_of_a_load_balancer_is_no_edit_and_a_port_is() {
        let pending = json!({"spec": {"type": "LoadBalancer", "ports": [{"port": 80}]}});
        let mut current = pending.clone();
        current["status"] = json!({"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}});
        assert!(!is_edit(Kind::Service, pending.clone(), current.clone()));
        current["spec"]["ports"][0]["port"] = 81.into();
        assert!(is_edit(Kind::Service, pending, current));
    }

    #[test]
    fn what_a_status_write_changes_in_the_metadata_is_no_edit() {
        let object = |generation: u8, revision: &str| json!({"metadata": {"generation": generation, "annotations": {REVISION: revision}}});
        assert!(!is_edit(Kind::Vmi, object(1, "1"), object(2, "1")));
        assert!(!is_edit(Kind::Deployment, object(2, "1"), object(2, "2")));
        assert!(is_edit(Kind::Deployment, object(1, "1"), object(2, "1")));
    }

    #[test]
    fn other_finalizers_on_a_terminating_pod_are_an_edit() {
        let pod = |finalizers: &[&str]| json!({"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": finalizers}});
        assert!(is_edit(Kind::Pod, pod(&["a", "b"]), pod(&["b"])));
        assert!(!is_edit(Kind::Pod, pod(&["a"]), pod(&["a"])));
    }
}
