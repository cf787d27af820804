//! Compares the plan that was confirmed with the second one.

use crate::{
    domain::{Object, ObjectRef},
    redbutton::{
        DryRun, ImpactLevel, ImpactLine, OperationPlan, Tier, Work, command::TypedCommand,
        model::data_effect::DataEffect,
    },
};

impl Work {
    /// Returns what `current` does beyond this. Less is no difference, nor is another status.
    pub(in crate::redbutton) fn growth(&self, current: &Self) -> Vec<String> {
        let Some((shown, now)) = self.effect().zip(current.effect()) else {
            return Vec::new();
        };
        let mut differences = DataEffect::of(shown).growth(&DataEffect::of(now));
        let worse = now.predictions().iter().filter(|it| {
            it.result.tier() >= Tier::Destroy
                && !shown.predictions().iter().any(|old| old.is_like(it))
        });
        differences.extend(worse.map(|it| it.line().text));
        let unread = now.premises.unread.difference(&shown.premises.unread);
        differences
            .extend(unread.map(|kind| format!("{} can no longer be read", kind.plural_group())));
        let added = now
            .targets
            .iter()
            .filter(|it| shown.targets.iter().all(|old| old.object != it.object));
        differences.extend(added.map(|it| format!("it now also affects {}", it.title)));
        if matches!(self, Self::Operation(_)) {
            differences.extend(
                shown
                    .edited_targets(now)
                    .map(|it| format!("{} was edited", it.short())),
            );
        }
        if !shown.fails_check() {
            differences.extend(now.premises.push.failures.iter().cloned());
        }
        // what a mere comparison of tiers cannot name
        if differences.is_empty() && losses(now).count() > losses(shown).count() {
            differences.extend(
                losses(now)
                    .filter(|it| !shown.impact.contains(it))
                    .map(|it| it.text.clone()),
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
        .filter(|it| it.weight == ImpactLevel::Loss)
}

impl OperationPlan {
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
    pub(in crate::redbutton) fn renew(&mut self, current: &Self) {
        let mut is_renewed = false;
        for target in &mut self.targets {
            let mut all = current.targets.iter();
            if let Some(now) =
                all.find(|it| it.object == target.object && it.version != target.version)
            {
                target.version.clone_from(&now.version);
                is_renewed = true;
            }
        }
        if is_renewed && self.commands == current.commands {
            self.steps.clone_from(&current.steps);
        }
    }
}

fn is_edited(shown: &Object, current: &Object) -> bool {
    let (old, new) = (shown.meta(), current.meta());
    let has_same_spec = match (shown, current) {
        _ if old.resource_version == new.resource_version => return false,
        // Controllers keep writing to their metadata. What matters of them is in the plan.
        (Object::Pod(_) | Object::Node(_) | Object::App(_), _) => return false,
        (Object::Claim(old), Object::Claim(new)) => {
            (old.requested, &old.volume) == (new.requested, &new.volume)
        }
        (Object::Volume(old), Object::Volume(new)) => {
            (&old.reclaim, &old.claim, &old.phase) == (&new.reclaim, &new.claim, &new.phase)
        }
        _ => old.generation > 0 && old.generation == new.generation,
    };
    !has_same_spec
        || old.labels != new.labels
        || !old.annotations.iter().eq(new.annotations.iter())
        || old.finalizers != new.finalizers
        || old.owners != new.owners
        || old.deleting != new.deleting
}
