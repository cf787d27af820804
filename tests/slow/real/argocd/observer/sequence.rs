//! Seeded random sequences of steps. Each has every kind of interference, and a long one every kind of change.

use fastrand::Rng;

use crate::support::soak;

/// A way to make the program delete a PVC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    DeletePvc,
    DeleteNamespace,
    SyncWithPrune,
    TypedDeletePvc,
    TypedDeleteNamespace,
    /// An approved `argocd app set` that turns on auto-sync with prune.
    ApprovedAutoPrune,
    /// `redbutton fix --push`, with an earlier commit that removes the PVC.
    PushFix,
    /// `git push` of a commit that removes the PVC.
    TypedPush,
}

impl Change {
    pub const ALL: [Self; 8] = [
        Self::DeletePvc,
        Self::DeleteNamespace,
        Self::SyncWithPrune,
        Self::TypedDeletePvc,
        Self::TypedDeleteNamespace,
        Self::ApprovedAutoPrune,
        Self::PushFix,
        Self::TypedPush,
    ];
    const OF_PVC: [Self; 2] = [Self::DeletePvc, Self::TypedDeletePvc];
    const OF_NAMESPACE: [Self; 2] = [Self::DeleteNamespace, Self::TypedDeleteNamespace];

    pub fn is_through_argocd(self) -> bool {
        !Self::OF_PVC.contains(&self) && !Self::OF_NAMESPACE.contains(&self)
    }

    pub fn is_push(self) -> bool {
        matches!(self, Self::PushFix | Self::TypedPush)
    }
}

/// What someone else does while the dialog is open, and the program's watches have silently stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Interference {
    SnapshotDeleted,
    PvcAdded,
}

/// Where a command is typed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Prompt {
    Console,
    Shell,
}

#[derive(Clone, Copy, Debug)]
pub struct Step {
    pub change: Change,
    pub prompt: Prompt,
    pub has_snapshot: bool,
    pub interference: Option<Interference>,
}

impl Step {
    fn new(rng: &mut Rng, change: Change) -> Self {
        Self {
            change,
            prompt: rng.choice([Prompt::Console, Prompt::Shell]).unwrap(),
            has_snapshot: rng.bool(),
            interference: None,
        }
    }
}

pub fn random(rng: &mut Rng) -> Vec<Step> {
    let through_argocd = Change::ALL.into_iter();
    let through_argocd: Vec<_> = through_argocd.filter(|it| it.is_through_argocd()).collect();
    let groups = [&Change::OF_PVC[..], &Change::OF_NAMESPACE, &through_argocd];
    let changes = groups.map(|group| soak::sample(rng, group, 1)).concat();
    let mut steps = Vec::from_iter(changes.into_iter().map(|change| Step::new(rng, *change)));
    // A deleted namespace takes its snapshots along and always needs the override, so the first step,
    // which deletes only a PVC, relies on a backup.
    steps[0].has_snapshot = true;

    for (changes, interference) in [
        (&Change::OF_PVC[..], Interference::SnapshotDeleted),
        (&through_argocd[..], Interference::SnapshotDeleted),
        (&Change::OF_NAMESPACE[..], Interference::PvcAdded),
    ] {
        let change = *rng.choice(changes).unwrap();
        let mut step = Step::new(rng, change);
        step.has_snapshot |= interference == Interference::SnapshotDeleted;
        step.interference = Some(interference);
        steps.push(step);
    }
    rng.shuffle(&mut steps);
    steps
}
