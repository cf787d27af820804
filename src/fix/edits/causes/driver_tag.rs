//! Moves democratic-csi to the image that follows the newest TrueNAS API.

use super::{elsewhere, failing::quoted_pods};
use crate::{
    domain::{edit::Proposal, json::text},
    fix::edits::{
        FixInput, NoFix,
        no_fix::undecided,
        target::{Target, set},
    },
    insight::diagnosis::Cause,
};

const DRIVER: &str = "democratic-csi";
const TAG: &str = "next";

pub(super) fn propose(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let target = Target::of(input, &cause.object)?;
    let driver = target.containers().find_map(|container| {
        let image = text(&container.spec["image"]);
        Some((container, image, driver_image(image)?))
    });
    let Some((container, image, (repository, tag))) = driver else {
        return Err(elsewhere::explain(input, cause));
    };
    if tag == TAG {
        let mut failing = quoted_pods(input.inventory, cause)
            .filter_map(|(pod, _)| pod.spec.container(container.name));
        if failing.any(|running| running.image != image) {
            return Err(NoFix::AlreadyApplied(target.object.clone()));
        }
        return undecided(format!(
            "{} already has the tag {TAG}, but may run an old build of it: pull the image again, or choose a release that supports this TrueNAS",
            target.name()
        ));
    }
    let summary = format!("Set the driver's tag in {} to {TAG}", target.name());
    let reason = format!(
        "The storage server's API does not fit {image}. {DRIVER} supports TrueNAS 25 in the tag {TAG}."
    );
    let edit = set(container.field(&["image"]), format!("{repository}:{TAG}"));
    let mut proposal = target.propose(summary, reason, vec![edit])?;
    proposal.notes.extend([
        "The server's version was not read: check that it is TrueNAS 25 or later.".into(),
        format!("The tag {TAG} is for development, and moves. Once it works, pin its digest, and give the node plugin the same image."),
    ]);
    Ok(proposal)
}

/// Returns the repository and the tag of an image of the driver.
fn driver_image(image: &str) -> Option<(&str, &str)> {
    let named = image.split('@').next()?;
    let tagged = named.rsplit_once(':').filter(|(_, tag)| !tag.contains('/'));
    let (repository, tag) = tagged.unwrap_or((named, "latest"));
    (repository.rsplit('/').next() == Some(DRIVER)).then_some((repository, tag))
}
