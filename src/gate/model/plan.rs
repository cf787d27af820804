//! The plan of a change: its action, targets and impact.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use super::{
    api_resource::ApiResource,
    batch::{self, ObjectImpact},
    data_effect::{DeletedBy, DeletedPvc, KeepingUse, LostSecret},
    git_way::{GitField, GitWay},
    maintenance::MaintenanceChange,
    prediction::{Predicted, Prediction},
    stakes::Loss,
};
use crate::{
    domain::{CompactSort, Key, Kind, Object, ObjectRef, Text},
    gate::{
        AffectedObject, AppPart, ImpactLevel, ImpactLine, Rules, Target, Tier,
        operation::{
            AppOperation, NodeOperation, Operation,
            guided::GuidedRequest,
            proxmox::terms::GuestTerms,
            spec::{Batch, Drift},
            step::Step,
        },
    },
    inventory::Supplement,
};

/// The effect of a change on data that has no proven backup. Anything but `Nothing` needs the typed
/// override.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum DataAtRisk {
    /// No such data is affected.
    #[default]
    Nothing,
    /// The data stays in the storage, but no PVC refers to it any more.
    Stays,
    /// The data is deleted.
    Lost,
}

/// The plan of an operation: what its dialog shows, and all that decides its requests.
#[derive(Clone, Debug)]
pub struct OperationPlan {
    /// The operation, with its parameters.
    pub operation: Operation,
    /// The name of the way that was chosen, for a guided operation.
    pub way: String,
    /// The objects that it is performed on.
    pub targets: Vec<Target>,
    /// The kubeconfig context.
    pub context: String,
    /// The equivalent commands.
    pub commands: Vec<String>,
    /// Whether the command was typed, and is run instead of the requests.
    pub runs_as_typed: bool,
    /// Its risk tier.
    pub tier: Tier,
    /// Seconds before a batch or a loss of data can be confirmed.
    pub cool_down_seconds: i64,
    /// The affected namespaces and kinds, in one line.
    pub scope: String,
    /// Its impact, one line each.
    pub impact: Vec<ImpactLine>,
    pub(in crate::gate) loss: Loss,
    /// The way back for its last target, where that is more exact than its operation's.
    pub(in crate::gate) undo: Option<String>,
    /// The way back for all its targets, where what becomes of Secrets decides it.
    pub(in crate::gate) joint_undo: Option<&'static str>,
    /// What becomes of each object.
    predictions: Vec<Predicted>,
    /// The pods that it stops.
    pub(in crate::gate) stopped: BTreeSet<Key>,
    /// Whether it powers off a guest, or leaves one down that should boot again.
    pub(in crate::gate) harms_guest: bool,
    /// The VMIs that it powers off only because they are paused.
    pub(crate) paused: Vec<ObjectRef>,
    /// Where it may stop other pods.
    pub(in crate::gate) scopes: BTreeSet<WriteScope>,
    /// What operators destroy because of it, each with the object that they act on.
    pub(in crate::gate) destructions: Vec<(ObjectRef, String)>,
    /// What it was planned from.
    pub(in crate::gate) premises: Premises,
    /// How it differs from a plan that was confirmed, and not sent.
    pub differences: Vec<String>,
    /// The objects of a batch, or the pods of a drain.
    pub affected: Vec<AffectedObject>,
    /// The fields that change, as far as the preflight has read them.
    pub(in crate::gate) fields: Vec<String>,
    /// What happens to data without a proven backup.
    pub unsaved: DataAtRisk,
    /// The PVCs that it deletes, or may delete.
    volumes: Vec<DeletedPvc>,
    /// Those that take neither typed text nor a confirmation.
    spared: Vec<DeletedPvc>,
    /// The Secrets that it deletes, and that exist nowhere else.
    pub(in crate::gate) lost_secrets: Vec<LostSecret>,
    pub(in crate::gate) keeping: KeepingUse,
    /// How certain the deletions are that the planner is adding.
    pub(in crate::gate) certainty: Certainty,
    /// Whether it is a sync with prune that has found an Application with nothing to prune.
    pub(in crate::gate) prunes_nothing: bool,
    /// Whether it is a sync with force or replace.
    pub(in crate::gate) may_recreate: bool,
    pub(in crate::gate) typing: Typing,
    /// The pods that a drain evicts, one list per node.
    pub evicted: Vec<Vec<Target>>,
    /// The maintenances that it starts or ends, by node.
    pub(in crate::gate) maintenances: BTreeMap<Text, MaintenanceChange>,
    /// For each VM that moves back, the `kubernetes.io/hostname` of its node.
    pub(in crate::gate) destinations: BTreeMap<Key, Text>,
    /// The part that concerns Argo CD Applications.
    pub apps: AppPart,
    /// The API resources of the targets, where their kinds do not tell enough.
    resources: Vec<ApiResource>,
    /// For each target that has one, the Application that manages it with self-heal.
    pub(in crate::gate) self_heal_apps: BTreeMap<ObjectRef, ObjectRef>,
    /// The terms of the request for each guest.
    pub(in crate::gate) guests: Vec<GuestTerms>,
    /// The steps of the chosen way.
    pub(in crate::gate) steps: Vec<Step>,
}

/// What a plan needs in order to be made again, and to be compared with the result.
#[derive(Clone, Debug, Default)]
pub(in crate::gate) struct Premises {
    /// Its targets as they were.
    pub objects: Vec<Object>,
    /// The objects that were read for it alone.
    pub supplement: Supplement,
    /// The objects without which a new pod cannot start.
    pub required: BTreeSet<ObjectRef>,
    /// The VMIs whose guests it ends. Only their logs show whether they can shut down.
    pub guests: BTreeSet<Key>,
    /// The kinds that it says were not read.
    pub unread: BTreeSet<Kind>,
    pub guided: Option<GuidedRequest>,
    /// Whether it is a command that selects its objects in all namespaces.
    pub has_all_namespaces: bool,
    pub push: Box<PushFacts>,
}

/// What the check of a push has established.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::gate) struct PushFacts {
    /// The commits with their branches, which the hook need not check again.
    pub checked_refs: Vec<String>,
    pub failures: Vec<String>,
}

/// The pods that a write may stop, as far as its target tells.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::gate) enum WriteScope {
    Namespace(Text),
    /// The node with this name or address.
    Node(Text),
    Cluster,
}

/// How well it is known that a change deletes a PVC, best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::gate) enum Certainty {
    Known,
    /// The change is planned, but this depends on manifests that were not read.
    Possible,
    /// The effect of a command cannot be computed.
    WithinReach,
}

/// What decides whether a plan that deletes PVCs takes a typed text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::gate) enum Typing {
    /// All that it does.
    Effect,
    /// Its data alone, because nothing else of it is asked about.
    Data,
    /// The tier that the user has configured.
    Configuration,
}

/// The default cool-down in seconds.
pub(in crate::gate) const COOL_DOWN: i64 = 5;

impl OperationPlan {
    /// An empty plan.
    pub fn new(operation: Operation, context: String) -> Self {
        Self {
            operation,
            way: String::new(),
            targets: Vec::new(),
            context,
            commands: Vec::new(),
            runs_as_typed: false,
            tier: operation.built_in_tier(),
            cool_down_seconds: COOL_DOWN,
            scope: String::new(),
            impact: Vec::new(),
            loss: operation.spec().stakes.loss,
            undo: None,
            joint_undo: None,
            predictions: Vec::new(),
            stopped: BTreeSet::new(),
            harms_guest: false,
            paused: Vec::new(),
            scopes: BTreeSet::new(),
            destructions: Vec::new(),
            premises: Premises::default(),
            differences: Vec::new(),
            affected: Vec::new(),
            fields: Vec::new(),
            unsaved: DataAtRisk::Nothing,
            volumes: Vec::new(),
            spared: Vec::new(),
            lost_secrets: Vec::new(),
            keeping: KeepingUse::default(),
            certainty: Certainty::Known,
            prunes_nothing: false,
            may_recreate: false,
            typing: Typing::Effect,
            evicted: Vec::new(),
            maintenances: BTreeMap::new(),
            destinations: BTreeMap::new(),
            apps: AppPart::default(),
            resources: Vec::new(),
            self_heal_apps: BTreeMap::new(),
            guests: Vec::new(),
            steps: Vec::new(),
        }
    }

    /// Applies the configured tiers and cool-down.
    pub(in crate::gate) fn apply_rules(&mut self, rules: &Rules) {
        let configured = self.operation.tier(rules);
        self.impact
            .extend(rules.describe_raise(self.operation.name(), self.tier));
        self.raise_tier(configured);
        if rules.tier_of(self.operation.name(), Tier::Observe) >= Tier::Destroy {
            self.typing = Typing::Configuration;
        }
        self.cool_down_seconds = rules.cool_down();
    }

    pub(crate) fn with_rules(mut self, rules: &Rules) -> Self {
        self.apply_rules(rules);
        self
    }

    /// Records the result for an object, with the tier that follows from it. Returns its line.
    pub(in crate::gate) fn record(&mut self, predicted: Predicted) -> ImpactLine {
        self.raise_tier(predicted.result.tier());
        let line = predicted.line();
        self.predictions.push(predicted);
        line
    }

    /// Records the result for an object, and adds its line.
    pub(in crate::gate) fn predict(&mut self, object: ObjectRef, result: Prediction) {
        let line = self.record(Predicted { object, result });
        self.impact.push(line);
    }

    pub(crate) fn predictions(&self) -> &[Predicted] {
        &self.predictions
    }

    /// The way back, where that is more exact than its operation's. The worst result decides.
    pub(in crate::gate) fn undo(&self) -> Option<String> {
        let results = || self.predictions.iter().map(|predicted| &predicted.result);
        // no way back may be followed that would shrink a PVC
        let worst = results()
            .find(|result| **result == Prediction::Grows)
            .or(results().max());
        // a drain is undone by uncordoning, and the pods of a VM have no prediction
        let is_complete = self.evicted.is_empty()
            && !(self.tier >= Tier::Destroy
                && self.has_loss()
                && worst.is_some_and(Prediction::expects_new_pod));
        let predicted = match worst {
            Some(worst) if is_complete => worst.undo(self.targets.len() == 1),
            _ => None,
        };
        if let Some(undo) = predicted.or(self.joint_undo) {
            return Some(undo.into());
        }
        let is_for_all = self.targets.len() == 1 || self.operation.is_guided();
        if is_for_all { self.undo.clone() } else { None }
    }

    /// Records a PVC that it deletes, or may delete.
    pub(in crate::gate) fn add_volume(&mut self, volume: DeletedPvc) {
        self.volumes.push(volume);
    }

    /// Says what deletes the data of a PVC that was recorded. Nothing takes the place of a cause
    /// against which keeping does not help.
    pub(in crate::gate) fn set_deleted_by(&mut self, pvc: &Key, by: DeletedBy) {
        for volume in &mut self.volumes {
            if volume.pvc == *pvc && !volume.by.ignores_keeping() {
                volume.by = by;
            }
        }
    }

    /// Records a PVC that is temporary, or kept and only within reach.
    pub(in crate::gate) fn add_spared(&mut self, volume: DeletedPvc) {
        if self.spared.iter().all(|known| known.pvc != volume.pvc) {
            self.spared.push(volume);
        }
    }

    pub(in crate::gate) fn spared_pvcs(&self) -> impl Iterator<Item = &DeletedPvc> {
        self.spared.iter()
    }

    /// The PVCs that it deletes.
    pub(crate) fn deleted_pvcs(&self) -> impl Iterator<Item = &DeletedPvc> {
        self.volumes.iter()
    }

    /// Whether it deletes a PVC or the only copy of a Secret, or may delete a PVC that was not read.
    pub(crate) fn deletes_data(&self) -> bool {
        self.unsaved > DataAtRisk::Nothing
            || !self.volumes.is_empty()
            || !self.lost_secrets.is_empty()
    }

    /// Whether it is a sync that deletes PVCs whose data stays, and that `y` confirms whatever its tier is.
    pub(in crate::gate) fn takes_yes(&self) -> bool {
        let results = || self.predictions.iter().map(|predicted| &predicted.result);
        let is_mild = |result: &Prediction| {
            matches!(result, Prediction::Pruned | Prediction::Unbound)
                || result.tier() < Tier::Destroy
        };
        let only_prunes = match self.typing {
            Typing::Effect => {
                self.tier <= Tier::Destroy
                    && !self.may_recreate
                    && results().any(|result| *result == Prediction::Pruned)
                    && results().all(is_mild)
            }
            Typing::Data => true,
            Typing::Configuration => false,
        };
        matches!(self.operation, Operation::App(AppOperation::Sync(_)))
            && only_prunes
            && self.deletes_only_pvcs_whose_data_stays()
    }

    fn deletes_only_pvcs_whose_data_stays(&self) -> bool {
        self.unsaved == DataAtRisk::Nothing
            && self.lost_secrets.is_empty()
            && self.destructions.is_empty()
            && !self.volumes.is_empty()
            && self.volumes.iter().all(|pvc| pvc.data != DataAtRisk::Lost)
    }

    /// Adds the impact lines, the results and the volumes of a change that this one causes.
    pub(in crate::gate) fn include(&mut self, caused: Self) {
        self.impact.extend(caused.impact);
        self.predictions.extend_from_slice(&caused.predictions);
        self.stopped.extend(caused.stopped.iter().cloned());
        self.premises
            .required
            .extend(caused.premises.required.iter().cloned());
        self.premises.unread.extend(&caused.premises.unread);
        self.destructions.extend(caused.destructions);
        self.lost_secrets.extend(caused.lost_secrets);
        self.volumes.extend_from_slice(&caused.volumes);
        self.spared.extend_from_slice(&caused.spared);
        self.keeping.is_relied_on |= caused.keeping.is_relied_on;
        self.keeping.would_help |= caused.keeping.would_help;
    }

    /// The lines about Git whose files can be looked up. The last one is about its guests, if it has
    /// any: it is not part of the impact until Ansible is found to have them.
    pub(crate) fn git_ways(&self) -> Vec<GitWay> {
        let fields = self.guests.iter().map(|terms| GitField {
            object: terms.guest.clone(),
            path: Default::default(),
            sources: String::new(),
            wants_value: false,
        });
        let ansible = GitWay {
            instructions: "in Ansible: {}".into(),
            fields: fields.collect(),
            ..GitWay::default()
        };
        let lines = self.impact.iter();
        let ways = lines.filter_map(|line| line.git_way.clone());
        ways.chain(Some(ansible).filter(|way| !way.fields.is_empty()))
            .collect()
    }

    pub(crate) fn starts_maintenance(&self) -> bool {
        self.operation == Operation::Node(NodeOperation::Drain)
    }

    /// Adds a line to its impact.
    pub(in crate::gate) fn add_impact(&mut self, level: ImpactLevel, text: impl Into<String>) {
        self.impact.push(ImpactLine::new(level, text));
    }

    /// Adds a line to the details of its impact.
    pub(in crate::gate) fn add_detail(&mut self, text: impl Into<String>) {
        self.impact.push(ImpactLine::detail(text));
    }

    /// Adds the impact on each object. Lines that several objects share are merged.
    pub(in crate::gate) fn add_object_impacts(&mut self, impacts: Vec<ObjectImpact>) {
        self.impact.extend(batch::merge(&impacts));

        if impacts.len() > 1 && self.affected.is_empty() {
            let uid = |target: &Target| match target.uid.split('-').next() {
                Some(start) if !target.uid.starts_with('/') => format!("uid {start}…"),
                _ => target.version.clone(),
            };
            let targets = self.targets.iter().map(uid);
            self.affected = impacts
                .iter()
                .zip(targets)
                .map(|(impact, detail)| impact.affected_object(detail))
                .collect();
        }
    }

    /// Raises its tier to at least this one.
    pub(in crate::gate) fn raise_tier(&mut self, tier: Tier) {
        self.tier = self.tier.max(tier);
    }

    /// Records that it affects data without a proven backup.
    pub(in crate::gate) fn require_override(&mut self, unsaved: DataAtRisk) {
        self.unsaved = self.unsaved.max(unsaved);
    }

    /// Adds the API resource that the requests for the targets of its kind are sent to.
    pub(in crate::gate) fn add_resource(&mut self, resource: ApiResource) {
        let kind = &resource.kind;
        let text = format!(
            "the request goes to {} of {}",
            kind.plural,
            kind.api_version()
        );
        self.add_detail(text);
        self.resources.push(resource);
    }

    /// The API resource of a target, if the plan names one.
    pub(in crate::gate) fn resource_of(&self, target: &Target) -> Option<&ApiResource> {
        let mut resources = self.resources.iter();
        resources.find(|resource| resource.kind.name == target.object.kind)
    }

    /// Whether all targets are changed concurrently. Destructive and guided operations run one by one,
    /// except evictions, which PDBs pace, and keeping volumes, where one failure must not cost the others.
    pub(in crate::gate) fn runs_concurrently(&self) -> bool {
        let operation = self.operation;
        operation.batch() == Batch::Evictions
            || operation == Operation::RETAIN_VOLUME
            || operation.built_in_tier() < Tier::Destroy
                && !operation.deletes_target()
                && !operation.is_guided()
    }

    /// Finishes the plan: sorts the impact, and makes a destructive batch or a loss of data a catastrophe.
    pub(in crate::gate) fn finish(mut self, scope: String) -> Self {
        if self.operation.deletes_target()
            && (self.has_loss() || self.deletes_data() || !self.spared.is_empty())
        {
            self.raise_tier(Tier::Destroy);
        }
        let is_destructive_batch = self.targets.len() > 1
            && self.tier >= Tier::Destroy
            && !self.removes_only_recreated_pods();
        if is_destructive_batch || self.unsaved == DataAtRisk::Lost {
            self.tier = Tier::Catastrophe;
        }
        self.scope = scope;
        self.sort();
        self
    }

    /// Whether it removes only pods that will be recreated. Such a batch is a disruption, not a loss.
    pub(in crate::gate) fn removes_only_recreated_pods(&self) -> bool {
        matches!(self.operation, Operation::Pod(_)) && !self.has_loss()
    }

    pub(in crate::gate) fn has_loss(&self) -> bool {
        self.impact
            .iter()
            .any(|line| line.level == ImpactLevel::Loss)
    }

    /// Whether it neither goes around Git nor deletes anything that does not come back by itself.
    pub(in crate::gate) fn is_routine(&self) -> bool {
        let mut apps = self.apps.shown.iter();
        let follows_git = apps.all(|app| !app.standing.preview.typed.other_manifests);
        // only the API can tell that no newer commit is synced
        let has_idle_prune = self.prunes_nothing
            && !self.may_recreate
            && self.targets.len() == 1
            && !self.apps.instance.is_empty();
        let highest = if has_idle_prune {
            Tier::Destroy
        } else {
            Tier::Disrupt
        };
        // The glass was broken for the drain, and this only puts things back.
        let ends_maintenance = self.operation == Operation::Node(NodeOperation::Uncordon)
            && self.maintenances.len() == self.targets.len();
        (self.operation.can_be_routine() || ends_maintenance)
            && self.tier <= highest
            && follows_git
            && !self.has_loss()
            && !self.deletes_data()
    }

    /// Puts the most severe lines first and drops those that repeat a text.
    pub(in crate::gate) fn sort(&mut self) {
        self.impact
            .compact_sort_by_key(|fact| std::cmp::Reverse(fact.level));
        let mut texts = HashSet::new();
        self.impact.retain(|line| texts.insert(line.text.clone()));
    }
}

impl OperationPlan {
    /// Returns an Application whose self-heal reverts a changed field.
    pub(crate) fn self_healing_app(&self) -> Option<&ObjectRef> {
        let drifts = !matches!(
            self.operation.spec().drift,
            Drift::None | Drift::RestartAnnotation
        ) || self.impact.iter().any(ImpactLine::is_about_drift);
        if !drifts || self.operation.deletes_target() {
            return None;
        }
        self.self_heal_apps.values().next()
    }
}
