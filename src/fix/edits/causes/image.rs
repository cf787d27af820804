//! Returns a container to the image that it had before the suspect rollout.

use super::failing::{Failing, container_of};
use crate::{
    domain::{Container, ObjectRef, edit::Proposal},
    fix::edits::{
        FixInput, NoFix,
        no_fix::undecided,
        target::{declared_object, set},
    },
    insight::{
        diagnosis::{Cause, causes},
        policy::image_repository,
        revisions::{Revision, revisions},
        timeline::{ChangeKind, suspect, timeline},
    },
    inventory::Inventory,
};

/// Causes that lie in the image itself.
const OF_IMAGE: [&str; 7] = [
    causes::CPU_INSTRUCTION_UNSUPPORTED,
    causes::DATA_VERSION_INCOMPATIBLE,
    causes::EXEC_FORMAT_ERROR,
    causes::IMAGE_ARCH_MISMATCH,
    causes::IMAGE_NEVER_PULL,
    causes::IMAGE_NOT_FOUND,
    causes::INVALID_IMAGE_NAME,
];
/// Causes that a wrong registry or repository produces, but not a wrong tag.
const OF_REPOSITORY: [&str; 4] = [
    causes::IMAGE_PULL_AUTH,
    causes::IMAGE_PULL_FAILED,
    causes::IMAGE_REGISTRY_TLS,
    causes::IMAGE_REGISTRY_UNREACHABLE,
];
/// Causes that a new image may produce, among other things.
const OF_PROGRAM: [&str; 11] = [
    causes::APP_CONFIG_ERROR,
    causes::APP_ERROR_UNKNOWN,
    causes::COMMAND_NOT_FOUND,
    causes::ENTRYPOINT_NOT_EXECUTABLE,
    causes::INIT_CONTAINER_FAILING,
    causes::LIVENESS_PROBE_KILL,
    causes::MISSING_ENV,
    causes::PERMISSION_DENIED_IMAGE_PATH,
    causes::PROCESS_EXITS_CLEANLY,
    causes::READINESS_PROBE_FAILING,
    causes::RUN_AS_NONROOT_VIOLATION,
];

/// Returns `None` if the image does not explain the cause.
pub(super) fn roll_back(input: &FixInput<'_>, cause: &Cause) -> Option<Result<Proposal, NoFix>> {
    to_earlier_revision(input, cause).or_else(|| {
        OF_IMAGE.contains(&&*cause.id).then(|| {
            undecided(format!(
                "no earlier revision of {} with another image is known: {}",
                cause.object.short(),
                cause.fix.summary
            ))
        })
    })
}

fn to_earlier_revision(input: &FixInput<'_>, cause: &Cause) -> Option<Result<Proposal, NoFix>> {
    let workload = declared_object(input.inventory, &cause.object);
    let (_, running) = container_of(input.inventory, cause, input.container)?;
    let all = revisions(input.inventory, &workload);
    let current = all.first()?.template.container(&running.name)?;
    let earlier = all.iter().filter_map(|revision| {
        let container = revision.template.container(&current.name)?;
        (container.image != current.image).then_some((revision, container))
    });
    // A revision that still serves is known to work, which the one in between may never have.
    let (revision, previous) = earlier.min_by_key(|(revision, _)| !revision.is_serving)?;
    let id = &*cause.id;
    let is_other_repository = image_repository(&previous.image) != image_repository(&current.image);
    let is_explained = OF_IMAGE.contains(&id)
        || OF_REPOSITORY.contains(&id) && is_other_repository
        || OF_PROGRAM.contains(&id)
            && differs_only_in_image(previous, current)
            && (revision.is_serving || follows_rollout(input.inventory, &workload));
    if !is_explained {
        return None;
    }
    Some(
        Failing::of(input, cause)
            .and_then(|failing| propose(&failing, revision, previous, current)),
    )
}

fn propose(
    failing: &Failing<'_>,
    revision: &Revision<'_>,
    previous: &Container,
    current: &Container,
) -> Result<Proposal, NoFix> {
    let target = &failing.target;
    let image = &*previous.image;
    if failing.container.image != current.image {
        return Err(NoFix::AlreadyApplied(target.object.clone()));
    }
    let state = if revision.is_serving {
        "whose pods are still ready"
    } else {
        "the last one with another image"
    };
    let reason = format!(
        "The container fails with {}. {image} is the image of revision {}, {state}.",
        current.image, revision.number
    );
    let summary = format!("Roll the image of {} back to {image}", failing.label());
    let edit = set(failing.declared()?.field(&["image"]), image);
    let mut proposal = target.propose(summary, reason, vec![edit])?;
    let status = failing.pod.status_of(&current.name);
    let has_run = status.is_some_and(|status| status.last_termination().is_some());
    if has_run && failing.pod.claims().next().is_some() {
        let note = "The newer image has run with the pod's volumes: check that it did not migrate their data.";
        proposal.notes.push(note.into());
    }
    Ok(proposal)
}

fn differs_only_in_image(previous: &Container, current: &Container) -> bool {
    let with_new_image = Container {
        image: current.image.clone(),
        pull_policy: current.pull_policy.clone(),
        ..previous.clone()
    };
    with_new_image == *current
}

/// Whether the first symptom came within an hour of a rollout of the workload.
fn follows_rollout(inventory: &Inventory, workload: &ObjectRef) -> bool {
    suspect(&timeline(inventory, Some(workload), &[])).is_some_and(|suspect| {
        let change = &suspect.change;
        change.kind == ChangeKind::Rollout && change.object == *workload && suspect.before < 3600
    })
}
