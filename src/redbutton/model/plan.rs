//! The plan of a change: its action, targets and impact.

use std::collections::HashSet;

use super::{
    batch::{self, ObjectImpact},
    impact_line::DeletedPvc,
};
use crate::redbutton::{AppPart, Fact, Fate, Target, Tier, Verb, Weight};

/// What becomes of data that no backup has. Without a backup nothing is deleted, unless it is
/// overridden in words.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Unsaved {
    /// There are none.
    #[default]
    Nothing,
    /// They stay in the storage, where nothing finds them by itself.
    Stays,
    /// They are lost.
    Lost,
}

/// A plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// What is done.
    pub verb: Verb,
    /// To what.
    pub targets: Vec<Target>,
    /// Context it is done in.
    pub context: String,
    /// The commands that a user would type.
    pub commands: Vec<String>,
    /// Risk.
    pub tier: Tier,
    /// What it does to everything around.
    pub impact: Vec<Fact>,
    /// Namespaces and kinds in a line.
    pub scope: String,
    /// What becomes of data that no backup has.
    pub unsaved: Unsaved,
    /// Pods that a drain asks to go, blade by blade.
    pub evicted: Vec<Vec<Target>>,
    /// Each of the many things that are reached: the objects of a batch, the pods of a drain.
    pub fates: Vec<Fate>,
    /// Digests of the guests' configurations when the plan was shown, target by target.
    pub digests: Vec<String>,
    /// What applications of Argo CD have beyond that.
    pub apps: AppPart,
    /// Seconds that a batch or a loss of data has to wait before it can be confirmed.
    pub cool_down_seconds: i64,
    /// Its command was typed, and runs as it stands instead of a call of the console's own.
    pub runs_as_typed: bool,
}

/// Seconds that a batch or a loss of data has to wait where the configuration says nothing.
pub(in crate::redbutton) const COOL_DOWN: i64 = 5;

impl Plan {
    /// An empty plan.
    #[must_use]
    pub fn new(verb: Verb, context: String) -> Self {
        Self {
            verb,
            targets: Vec::new(),
            context,
            commands: Vec::new(),
            tier: verb.tier(),
            impact: Vec::new(),
            scope: String::new(),
            unsaved: Unsaved::Nothing,
            evicted: Vec::new(),
            fates: Vec::new(),
            digests: Vec::new(),
            apps: AppPart::default(),
            cool_down_seconds: COOL_DOWN,
            runs_as_typed: false,
        }
    }

    /// Adds a line to its impact.
    pub(in crate::redbutton) fn fact(&mut self, weight: Weight, text: impl Into<String>) {
        self.impact.push(Fact::new(weight, text));
    }

    /// Adds what was found out about its objects, one by one. Of several, what they have in common is
    /// said once.
    pub(in crate::redbutton) fn take_in(&mut self, all: Vec<ObjectImpact>) {
        self.impact.extend(batch::together(&all));
        if all.len() > 1 && !self.is_done_at_once() {
            let words = "one after the other: the first that fails ends it";
            self.fact(Weight::Plain, words);
        }
        if all.len() > 1 && self.fates.is_empty() {
            let uid = |target: &Target| match target.uid.split('-').next() {
                Some(start) if !target.uid.starts_with('/') => format!("uid {start}…"),
                _ => target.version.clone(),
            };
            let targets = self.targets.iter().map(uid);
            self.fates = all
                .iter()
                .zip(targets)
                .map(|(own, what)| own.fate(what))
                .collect();
        }
    }

    /// Its risk is at least this.
    pub(in crate::redbutton) fn at_least(&mut self, tier: Tier) {
        self.tier = self.tier.max(tier);
    }

    /// Data without a backup are among those that are reached.
    pub(in crate::redbutton) fn require_override(&mut self, unsaved: Unsaved) {
        self.unsaved = self.unsaved.max(unsaved);
    }

    /// Whether it deletes a PVC, or may delete one that was not read.
    pub(crate) fn deletes_data(&self) -> bool {
        self.unsaved > Unsaved::Nothing || self.deleted_pvcs().next().is_some()
    }

    /// The PVCs that it deletes.
    pub(crate) fn deleted_pvcs(&self) -> impl Iterator<Item = &DeletedPvc> {
        self.impact.iter().flat_map(|fact| &fact.volumes)
    }

    /// Whether it is done to all of its objects at once. What loses something is done to one after the
    /// other, but for evictions: there the disruption budgets see to it.
    pub(in crate::redbutton) fn is_done_at_once(&self) -> bool {
        self.verb == Verb::Evict || self.verb.tier() < Tier::Destroy
    }

    /// All is known: what weighs most comes first, and much that is lost at once or a loss of data
    /// without a way back is no single slip any more.
    pub(in crate::redbutton) fn weighed(mut self, scope: String) -> Self {
        let is_much = self.targets.len() > 1 && self.tier >= Tier::Destroy && !self.is_passing();
        if is_much || self.unsaved == Unsaved::Lost {
            self.tier = Tier::Catastrophe;
        }
        self.scope = scope;
        self.sort();
        self
    }

    /// Whether all that it takes away are pods that are made anew: many of them are an interruption, and
    /// no loss.
    fn is_passing(&self) -> bool {
        matches!(self.verb, Verb::DeletePod | Verb::Evict)
            && self.impact.iter().all(|fact| fact.weight < Weight::Loss)
    }

    /// What weighs most comes first, and nothing twice.
    pub(in crate::redbutton) fn sort(&mut self) {
        self.impact
            .sort_by_key(|fact| std::cmp::Reverse(fact.weight));
        let mut said = HashSet::new();
        self.impact.retain(|fact| said.insert(fact.text.clone()));
    }

    /// Pods that a drain asks to go from the blade of this number.
    pub(in crate::redbutton) fn evicted_from(&self, nth: usize) -> &[Target] {
        self.evicted.get(nth).map_or(&[], Vec::as_slice)
    }

    /// Pods that a drain asks to go.
    fn leaving(&self) -> usize {
        self.evicted.iter().map(Vec::len).sum()
    }

    /// What has to be typed; empty where nothing has to be.
    #[must_use]
    pub fn typed(&self) -> String {
        let name = self.targets.first().map_or("", |target| &target.called);
        let is_batch = self.targets.len() > 1;
        let names = match self.targets.len() {
            0 | 1 => name.to_owned(),
            more => format!("{name} and {} more", more - 1),
        };
        match self.unsaved {
            Unsaved::Nothing => {}
            Unsaved::Stays => return format!("delete {names} without a backup"),
            Unsaved::Lost => return format!("lose the data of {names}"),
        }
        match (self.tier, self.leaving()) {
            (Tier::Observe | Tier::Nudge, _) => String::new(),
            (Tier::Disrupt, _) if !is_batch => String::new(),
            (Tier::Destroy, _) if !is_batch => name.to_owned(),
            (Tier::Destroy, _) if self.is_passing() => format!("{} pods", self.targets.len()),
            (_, 0) => format!("{name} {}", self.targets.len()),
            (_, pods) => format!("{name} {pods}"),
        }
    }

    /// What the journal keeps of the words that were typed: those that do without a backup.
    #[must_use]
    pub fn overridden(&self, typed: &str) -> String {
        match self.unsaved {
            Unsaved::Nothing => String::new(),
            Unsaved::Stays | Unsaved::Lost => typed.to_owned(),
        }
    }

    /// What that is, where it does not say so itself.
    #[must_use]
    pub fn typed_means(&self) -> &'static str {
        if self.unsaved > Unsaved::Nothing {
            return "";
        }
        match (self.targets.len(), self.leaving()) {
            (1, _) if self.tier == Tier::Destroy => "its name",
            (1, 0) => "its name and the count: a catastrophe asks for both",
            (1, _) => "its name, and how many pods go",
            _ if self.tier == Tier::Destroy && self.is_passing() => "how many go",
            (_, 0) => "the first, and how many",
            _ => "the first, and how many pods go",
        }
    }

    /// Whether another plan is this one, with more found out about it.
    #[must_use]
    pub fn is_of_same(&self, other: &Self) -> bool {
        (self.verb, &self.targets, &self.apps) == (other.verb, &other.targets, &other.apps)
    }

    /// Seconds to wait before it can be confirmed.
    #[must_use]
    pub fn cool_down(&self) -> i64 {
        if self.tier == Tier::Catastrophe
            || self.targets.len() > 1 && self.tier > Tier::Nudge
            || self.unsaved > Unsaved::Nothing
        {
            self.cool_down_seconds
        } else {
            0
        }
    }
}
