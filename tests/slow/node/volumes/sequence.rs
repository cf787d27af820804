//! Seeded random sequences of steps. Each has both aftermaths, and a long one has every way to lose a PVC.

use fastrand::Rng;

use crate::support::soak;

/// A way to delete a PVC through the program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    DeletePvc,
    DeleteNamespace,
    /// "scale to 0" of a StatefulSet with `whenScaled: Delete`.
    Scale,
    /// `k delete pvc`, where `k` is a link to kubectl.
    Alias,
    /// `kubectl delete deploy --context`, of the PVC's owner.
    OwnerWithContext,
    /// A StatefulSet is deleted with `--cascade=orphan`, and applied again with fewer replicas.
    OrphanAndApply,
    TypedDeleteNamespace,
    /// `helm upgrade` with a value that drops the PVC.
    HelmUpgrade,
    /// `git push` of a commit that removes the PVC.
    Push,
    /// A script, which the gate cannot read.
    Script,
    /// A script that also deletes the PV object.
    ScriptWithPv,
}

impl Loss {
    const ALL: [Self; 11] = [
        Self::DeletePvc,
        Self::DeleteNamespace,
        Self::Scale,
        Self::Alias,
        Self::OwnerWithContext,
        Self::OrphanAndApply,
        Self::TypedDeleteNamespace,
        Self::HelmUpgrade,
        Self::Push,
        Self::Script,
        Self::ScriptWithPv,
    ];
    /// Those whose PVC a pod uses.
    const WITH_POD: [Self; 3] = [Self::Scale, Self::OwnerWithContext, Self::OrphanAndApply];
}

/// Where the user asks for something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Prompt {
    Console,
    Shell,
}

/// What becomes of the volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Aftermath {
    Rebind(Prompt),
    Free,
}

#[derive(Clone, Copy, Debug)]
pub struct Step {
    pub loss: Loss,
    /// Where a command is typed.
    pub prompt: Prompt,
    /// Whether the owner makes the PVC again, on a new volume, before the aftermath.
    pub is_replaced: bool,
    pub aftermath: Aftermath,
    /// Whether the aftermath waits until all other steps are over.
    pub is_late: bool,
}

impl Step {
    fn new(rng: &mut Rng, loss: Loss) -> Self {
        let mut prompt = || rng.choice([Prompt::Console, Prompt::Shell]).unwrap();
        let rebind = prompt();
        let prompt = prompt();
        Self {
            loss,
            prompt,
            is_replaced: rng.bool(),
            aftermath: Aftermath::Rebind(match loss {
                Loss::ScriptWithPv => Prompt::Shell,
                _ => rebind,
            }),
            is_late: rng.bool(),
        }
    }
}

pub fn random(rng: &mut Rng) -> Vec<Step> {
    let mut steps = Vec::from(Loss::ALL.map(|loss| Step::new(rng, loss)));
    let under_a_pod = rng.choice(Loss::WITH_POD).unwrap();
    let without_namespace = rng.choice([Loss::DeleteNamespace, Loss::TypedDeleteNamespace]);
    for step in &mut steps {
        step.is_replaced |= step.loss == under_a_pod;
        step.is_replaced &= Some(step.loss) != without_namespace;
    }
    let mut steps = soak::sample(rng, steps, 3);
    let freed = rng.choice([Loss::Alias, Loss::Push, Loss::Script]).unwrap();
    steps.push(Step {
        aftermath: Aftermath::Free,
        is_replaced: false,
        ..Step::new(rng, freed)
    });
    rng.shuffle(&mut steps);
    steps
}
