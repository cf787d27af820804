//! Whether a deleted PVC would come back, and the steps that are missing for that.

use super::{
    BoundVolumes, LeftAlone,
    class::{copy_name, deleting_classes, has_patch, has_retaining_copy, remedy},
};
use crate::{
    domain::{Kind, ObjectRef, counted, join_truncated},
    insight::{
        Level,
        volumes::guard::{Guard, OF_PVCS, POLICY},
    },
    inventory::{Inventory, KeepChoice},
};

/// The number of PVCs or StorageClasses that an answer names.
const MAX_NAMES: usize = 3;
const KEEP: &str =
    "run `redbutton volumes keep`: until then, a push that removes such a PVC deletes its data";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Protection {
    /// For the PVCs that exist.
    pub present: Answer,
    /// For a PVC that comes and goes while redbutton makes no change.
    pub new: Answer,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Answer {
    /// `Off` if it is not known.
    pub level: Level,
    pub text: String,
    /// The warning in a few words.
    pub brief: Option<String>,
    pub steps: Vec<String>,
    /// The PV, the StorageClass or the guard's policy that the first step is about.
    pub object: Option<ObjectRef>,
    /// Whether redbutton can take that step.
    pub can_act: bool,
}

impl Answer {
    fn new(level: Level, text: impl Into<String>) -> Self {
        Self {
            level,
            text: text.into(),
            brief: None,
            steps: Vec::new(),
            object: None,
            can_act: false,
        }
    }
}

impl Protection {
    pub(crate) fn of(inventory: &Inventory) -> Self {
        let guard = Guard::of(inventory);
        Self {
            present: of_present(inventory, &guard),
            new: of_new(inventory, &guard),
        }
    }
}

fn of_present(inventory: &Inventory, guard: &Guard) -> Answer {
    for (kind, label) in [(Kind::Volume, "PVs"), (Kind::Claim, "PVCs")] {
        if !inventory.is_listed(kind.as_str()) {
            let text =
                format!("not known whether a deleted PVC would come back: {label} were not read");
            return Answer::new(Level::Off, text);
        }
    }
    let bound = BoundVolumes::of(inventory);
    let exposed: Vec<_> = bound.exposed().collect();
    let names: Vec<String> = exposed.iter().map(|pvc| pvc.meta.key.to_string()).collect();
    let choice = &inventory.keeping().choice;
    let mut answer = if exposed.is_empty() {
        all_kept(&bound)
    } else if *guard == Guard::Holds {
        let text = format!(
            "{} kept; guarded, but not kept yet: {}",
            counted(bound.kept.len(), "volume"),
            join_truncated(&names, MAX_NAMES)
        );
        Answer::new(Level::Ok, text)
    } else {
        let all = counted(exposed.len() + bound.kept.len(), "PVC");
        let text = format!(
            "not kept: {}; {} of {all} would not come back if deleted",
            join_truncated(&names, MAX_NAMES),
            exposed.len()
        );
        Answer {
            brief: Some(format!("not kept: {}", join_truncated(&names, 1))),
            ..Answer::new(Level::Warning, text)
        }
    };
    if let KeepChoice::Failing(reason) = choice {
        answer.level = Level::Warning;
        answer.brief = Some("keeping failed".into());
        answer.text = format!("keeping failed: {reason}; {}", answer.text);
        answer.steps.push("it needs permission to list PVs and PVCs and to patch PVs; `redbutton volumes keep` tries again".into());
    } else if !bound.to_keep.is_empty() && *guard != Guard::Holds {
        answer.steps.push(KEEP.into());
    }
    for (pv, _, reason) in &bound.left_alone {
        if let LeftAlone::InGit(app) = reason {
            let name = pv.meta.name();
            answer.steps.push(format!(
                "set Retain on PV {name} in Git, because Argo CD app {app} manages it"
            ));
        }
    }
    answer.can_act = !bound.to_keep.is_empty();
    let pv = exposed
        .first()
        .and_then(|pvc| inventory.volumes.find("", &pvc.volume));
    answer.object = pv
        .or_else(|| inventory.volumes.iter().next())
        .map(|pv| pv.reference());
    answer
}

fn all_kept(bound: &BoundVolumes<'_>) -> Answer {
    let text = match (bound.kept.len(), bound.left_alone.len()) {
        (0, 0) => "no PVC has a volume yet".into(),
        (kept, 0) => format!(
            "a deleted PVC would come back: {} kept",
            counted(kept, "volume")
        ),
        (0, others) => format!("no volume is kept: {others} temporary or excluded"),
        (kept, others) => format!(
            "{} would come back if deleted; {others} temporary or excluded would not",
            counted(kept, "PVC")
        ),
    };
    Answer::new(Level::Ok, text)
}

fn of_new(inventory: &Inventory, guard: &Guard) -> Answer {
    let installing = |answer: Answer, step: &str| Answer {
        steps: vec![step.into()],
        object: Some(ObjectRef::new(POLICY, "", OF_PVCS)),
        can_act: true,
        ..answer
    };
    let mut by_class = of_classes(inventory);
    match guard {
        Guard::Holds => Answer::new(
            Level::Ok,
            "new PVCs are guarded: the API server deletes none until its volume is kept",
        ),
        Guard::Outdated => installing(
            Answer {
                brief: Some("guard outdated".into()),
                ..Answer::new(
                    Level::Warning,
                    "the guard is incomplete, or differs from your exclusions",
                )
            },
            "run `redbutton volumes guard` again",
        ),
        _ if by_class.level != Level::Warning => by_class,
        Guard::Missing => installing(
            by_class,
            "run `redbutton volumes guard`: the API server then refuses to lose a volume",
        ),
        Guard::Unsupported => {
            let step = "the guard needs Kubernetes 1.30, so give the classes Retain";
            by_class.steps.insert(0, step.into());
            by_class
        }
        Guard::Unknown(_) if inventory.is_dump() => by_class,
        Guard::Unknown(reason) => {
            let step = format!(
                "whether the guard holds is not known: ValidatingAdmissionPolicies: {reason}"
            );
            by_class.steps.insert(0, step);
            by_class
        }
    }
}

/// Whether the StorageClasses keep a new volume by themselves.
fn of_classes(inventory: &Inventory) -> Answer {
    if !inventory.is_listed(Kind::StorageClass.as_str()) {
        let text = "not known whether a new PVC would come back: StorageClasses were not read";
        return Answer::new(Level::Off, text);
    }
    let (copied, deleting): (Vec<_>, Vec<_>) =
        deleting_classes(inventory).partition(|class| has_retaining_copy(inventory, class));
    if let Some(first) = deleting.first() {
        let names: Vec<&str> = deleting
            .iter()
            .map(|class| class.meta.name().as_str())
            .collect();
        let text = format!(
            "a new PVC would not come back, in StorageClass {}",
            join_truncated(&names, MAX_NAMES)
        );
        let patchable = deleting.iter().find(|class| has_patch(inventory, class));
        let steps = deleting
            .iter()
            .map(|class| format!("{}: {}", class.meta.name(), remedy(inventory, class)));
        return Answer {
            brief: Some("new PVCs not kept".into()),
            steps: steps.collect(),
            object: Some(Kind::StorageClass.at(&patchable.unwrap_or(first).meta.key)),
            can_act: patchable.is_some(),
            ..Answer::new(Level::Warning, text)
        };
    }
    if let Some(default) = copied.iter().find(|class| class.is_default()) {
        let name = default.meta.name();
        let copy = copy_name(name);
        let text = format!(
            "a new PVC that names no class would not come back: the default is StorageClass {name}"
        );
        return Answer {
            brief: Some("new PVCs not kept".into()),
            steps: vec![format!(
                "make {copy} the default instead, or name it in each new PVC"
            )],
            object: Some(Kind::StorageClass.at(&default.meta.key)),
            ..Answer::new(Level::Warning, text)
        };
    }
    let names: Vec<&str> = copied
        .iter()
        .map(|class| class.meta.name().as_str())
        .collect();
    let text = if !names.is_empty() {
        format!(
            "a new PVC would come back, unless it names StorageClass {}",
            join_truncated(&names, MAX_NAMES)
        )
    } else if !inventory.keeping().exclusions.classes.is_empty() {
        "a new PVC would come back, unless its StorageClass is excluded".into()
    } else if inventory.classes.is_empty() {
        "no StorageClass makes new volumes".into()
    } else {
        "a new PVC would come back too: no StorageClass deletes its volumes".into()
    };
    Answer::new(Level::Ok, text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{Freshness, Key, Labels, Meta, Object, StorageClass, Time},
        inventory::{ObjectChange, Update},
    };

    fn class(name: &str, reclaim: &str, is_default: bool) -> ObjectChange {
        let default = "storageclass.kubernetes.io/is-default-class";
        let class = StorageClass {
            meta: Meta {
                key: Key::new("", name),
                annotations: Labels::new(vec![(default.into(), is_default.to_string().into())]),
                ..Meta::default()
            },
            reclaim: reclaim.into(),
            ..StorageClass::default()
        };
        ObjectChange::Put(Object::StorageClass(class.into()))
    }

    #[test]
    fn a_server_without_admission_policies_is_offered_retain_on_its_classes() {
        let steps = |classes| {
            let mut inventory = Inventory::new();
            let live = Freshness::Live(Time::UNIX_EPOCH);
            inventory.apply(Update::Changes(classes));
            inventory.apply(Update::Freshness(Kind::StorageClass, live));
            of_new(&inventory, &Guard::Unsupported).steps
        };
        let usual = || class("usual", "Delete", true);

        let alone = steps(vec![usual()]);
        assert!(alone[0].contains("needs Kubernetes 1.30"), "{alone:?}");
        assert!(alone[1].contains("`redbutton fix sc/usual`"), "{alone:?}");

        let copied = steps(vec![usual(), class("usual-retain", "Retain", false)]);
        assert!(copied[1].starts_with("make usual-retain the default"));

        assert!(steps(vec![class("lasting", "Retain", true)]).is_empty());
    }
}
