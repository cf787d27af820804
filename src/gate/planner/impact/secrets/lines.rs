//! Words the effects on Secrets, with their users and the way back.

use std::collections::BTreeMap;

use super::removal::Removal;
use crate::{
    domain::{Key, Kind, Object, ObjectRef, counted, distinct},
    gate::{ImpactLevel, ImpactLine, OperationPlan, planner::impact::format::names},
    insight::graph::{Need, need, spec_of},
};

/// More Secrets with the same effect share a line.
const MAX_LINES: usize = 4;

/// What becomes of a Secret, the mildest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Effect {
    /// It stays, and is no longer kept up to date.
    Stale,
    /// Its writer creates it again at once.
    Restored,
    /// It comes back with a new certificate.
    Reissued,
    /// It comes back with values that its users do not know.
    Replaced,
    Uncertain,
    /// It is missing until its writer acts again.
    Waiting,
    /// No writer that stays creates it.
    Gone,
    /// Like `Gone`, and a new writer would make other values.
    GoneForGood,
}

impl Effect {
    pub(super) fn is_outage(self) -> bool {
        self >= Self::Uncertain
    }

    const fn level(self, has_users: bool) -> ImpactLevel {
        match self {
            Self::Restored => ImpactLevel::Plain,
            Self::Gone if !has_users => ImpactLevel::Plain,
            Self::Stale | Self::Reissued => ImpactLevel::Caution,
            Self::Uncertain => ImpactLevel::Unknown,
            Self::Replaced | Self::Waiting | Self::Gone | Self::GoneForGood => ImpactLevel::Loss,
        }
    }

    /// Worded to follow "5 Secrets".
    const fn plural(self) -> &'static str {
        match self {
            Self::Stale => "stay, but are no longer refreshed or renewed",
            Self::Restored => "come back within seconds",
            Self::Reissued => "come back with new certificates",
            Self::Replaced => "come back with other values",
            Self::Uncertain => "may not come back",
            Self::Waiting => "do not come back until their writers act again",
            Self::Gone => "are deleted, and no writer is left to create them",
            Self::GoneForGood => "are deleted, and their generated values cannot be made again",
        }
    }

    /// The way back from the deletion of the Secret itself, which has no manifest.
    const fn undo(self) -> Option<&'static str> {
        match self {
            Self::Stale | Self::Gone => None,
            Self::Restored => Some("nothing needs undoing: the operator writes the Secret again"),
            Self::Reissued => Some(
                "a new certificate takes the place of the old one, which cannot be brought back",
            ),
            Self::Replaced | Self::GoneForGood => Some("the present values cannot be brought back"),
            Self::Uncertain | Self::Waiting => {
                Some("have the operator write the Secret again, which has no manifest of its own")
            }
        }
    }
}

pub(super) struct Affected {
    pub secret: Key,
    pub effect: Effect,
    pub text: String,
    /// The day on which its certificate expires, if that is no longer renewed.
    pub valid_until: Option<String>,
    pub users: Vec<User>,
}

/// An object that uses a Secret, and that the change leaves in place.
pub(super) struct User {
    name: String,
    /// What it means that the Secret is missing, worded to precede the names.
    outage: &'static str,
}

impl Affected {
    pub(super) fn new(removal: &Removal<'_>, secret: &Key, effect: Effect, text: String) -> Self {
        let users = removal.cx.graph.users_of(secret);
        let users = users
            .iter()
            .filter_map(|user| User::of(removal, user, secret));
        Self {
            secret: secret.clone(),
            effect,
            text,
            valid_until: None,
            users: users.collect(),
        }
    }

    fn name(&self) -> String {
        match &self.valid_until {
            Some(until) => format!("{} (valid until {until})", self.secret),
            None => self.secret.to_string(),
        }
    }
}

impl User {
    fn of(removal: &Removal<'_>, user: &ObjectRef, secret: &Key) -> Option<Self> {
        let object = removal.cx.inventory.object(user)?;
        let is_past = match &object {
            Object::Pod(pod) => pod.is_finished(),
            // A Deployment stands for its ReplicaSets, and a CronJob for its Jobs.
            _ if matches!(object.kind(), "ReplicaSet" | "Job") => {
                object.meta().controller().is_some()
            }
            _ => false,
        };
        if is_past || removal.includes(user) {
            return None;
        }
        let needed = spec_of(&object).and_then(|spec| need(spec, &Kind::Secret.at(secret)));
        let outage = match (needed, &object) {
            (Some(Need::Required), _) => "new pods cannot start for",
            (Some(Need::ImagePull), _) => "image pulls that need it fail for",
            (Some(Need::Optional), _) => "new pods start without the values for",
            (None, Object::Ingress(_)) => "the TLS certificate is lost for",
            (None, _) => "it is missing for",
        };
        let name = user.short();
        Some(Self { name, outage })
    }
}

/// Returns the kind and the name of a writer, a store or an issuer.
pub(super) fn title(object: &ObjectRef) -> String {
    format!("{} {}", object.kind, object.key.name)
}

pub(super) fn add(plan: &mut OperationPlan, removal: &Removal<'_>, affected: &[Affected]) {
    let mut groups = BTreeMap::<Effect, Vec<&Affected>>::new();
    for secret in affected {
        groups.entry(secret.effect).or_default().push(secret);
    }
    for (effect, group) in groups.into_iter().rev() {
        if group.len() <= MAX_LINES {
            let lines = group
                .iter()
                .map(|secret| line(&secret.text, effect, &[secret]));
            plan.impact.extend(lines);
            continue;
        }
        let secrets: Vec<String> = group.iter().map(|secret| secret.name()).collect();
        let count = counted(group.len(), "Secret");
        let summary = format!("{count} {}: {}", effect.plural(), names(&secrets));
        plan.impact.push(line(&summary, effect, &group));
        for secret in group {
            plan.add_detail(line(&secret.text, effect, &[secret]).text);
        }
    }
    if !affected.is_empty() {
        removal.cx.require_kind(plan, Kind::Pod, "pods");
    }
    plan.joint_undo = undo(removal, affected).or(plan.joint_undo);
}

/// Completes a text about some Secrets with their users.
fn line(text: &str, effect: Effect, secrets: &[&Affected]) -> ImpactLine {
    let mut users = BTreeMap::<&str, Vec<String>>::new();
    for user in secrets.iter().flat_map(|secret| &secret.users) {
        let consequence = if effect.is_outage() {
            user.outage
        } else {
            "used by"
        };
        users
            .entry(consequence)
            .or_default()
            .push(user.name.clone());
    }
    let level = effect.level(!users.is_empty());
    let clause = |(consequence, users): (&str, Vec<String>)| {
        let users: Vec<String> = distinct(users).collect();
        format!("{consequence} {}", names(&users))
    };
    let clauses: Vec<String> = users.into_iter().map(clause).collect();
    let text = match effect {
        _ if clauses.is_empty() => text.to_owned(),
        Effect::Uncertain => format!("{text}. If it does not, {}", clauses.join("; ")),
        _ => format!("{text}; {}", clauses.join("; ")),
    };
    ImpactLine::new(level, text)
}

/// Returns the way back, where applying the manifests again is not the one.
fn undo(removal: &Removal<'_>, affected: &[Affected]) -> Option<&'static str> {
    let effects = || affected.iter().map(|secret| secret.effect);
    if effects().any(|effect| matches!(effect, Effect::Replaced | Effect::GoneForGood)) {
        return Effect::Replaced.undo();
    }
    let is_written = |root: &ObjectRef| {
        root.kind == Kind::Secret.as_str() && affected.iter().any(|found| found.secret == root.key)
    };
    let mut roots = removal.cx.deletion.roots().chain(removal.alone);
    if roots.all(is_written) {
        return effects().max()?.undo();
    }
    if removal.named().any(is_written) {
        return Some("a Secret without a writer needs its manifest, which this does not save");
    }
    None
}
