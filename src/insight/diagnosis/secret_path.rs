//! The stages that a Secret passes from its operator to its users, and the one at which a diagnosis
//! finds it stuck.

use crate::{
    domain::{Conditions, Custom, Object, ObjectRef},
    insight::{
        StageStatus,
        diagnosis::{Cause, Diagnosis, causes},
        graph::secrets::{Operator, Writer},
    },
    inventory::Inventory,
};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Controller,
    Source,
    Writer,
    Secret,
    Users,
}

/// Returns the writer on whose path a cause lies. A Certificate comes before the writer of its issuer's token.
pub(crate) fn writer_behind<'c>(subject: &'c ObjectRef, cause: &'c Cause) -> Option<&'c ObjectRef> {
    let is_writer = |object: &&ObjectRef| Operator::of_writer(&object.kind).is_some();
    let quoted = cause.evidence.iter().map(|evidence| &evidence.object);
    let writers: Vec<_> = std::iter::once(&cause.object)
        .chain(quoted)
        .filter(is_writer)
        .collect();
    let certificate = writers.iter().find(|writer| writer.kind == "Certificate");
    Some(subject)
        .filter(is_writer)
        .or(certificate.or(writers.last()).copied())
}

/// Returns the named stages of the Secret that a diagnosis finds stuck. A stage before the broken one
/// is listed only if it was seen to work.
pub(in crate::insight) fn stuck_path(
    inventory: &Inventory,
    diagnosis: &Diagnosis,
) -> Option<Vec<(&'static str, StageStatus)>> {
    if !diagnosis.fault {
        return None;
    }
    let cause = diagnosis.first()?;
    let Object::Custom(object) = inventory.object(writer_behind(&diagnosis.subject, cause)?)?
    else {
        return None;
    };
    let writer = Writer::of(&object)?;
    let broken = stage_of(inventory, &object, &writer, cause);
    let source = match writer.operator {
        Operator::SealedSecrets => "key",
        Operator::ExternalSecrets => "store",
        Operator::CertManager => "issuer",
    };
    let stages = [
        (Stage::Controller, "controller"),
        (Stage::Source, source),
        (Stage::Writer, writer.operator.writer_kind().as_str()),
        (Stage::Secret, "Secret"),
        (Stage::Users, "users"),
    ];
    let status = |stage: Stage| match stage.cmp(&broken) {
        std::cmp::Ordering::Less if works(inventory, &object, &writer, stage) => {
            Some(StageStatus::Passed)
        }
        std::cmp::Ordering::Less => None,
        std::cmp::Ordering::Equal if cause.id == causes::WAITING_FOR_RETRY => {
            Some(StageStatus::Waits)
        }
        std::cmp::Ordering::Equal => Some(StageStatus::Stuck),
        std::cmp::Ordering::Greater => Some(StageStatus::Ahead),
    };
    Some(
        stages
            .into_iter()
            .filter_map(|(stage, name)| Some((name, status(stage)?)))
            .collect(),
    )
}

fn stage_of(inventory: &Inventory, object: &Custom, writer: &Writer<'_>, cause: &Cause) -> Stage {
    let controllers = writer.operator.controllers(inventory);
    let is_at_controller = controllers
        .iter()
        .any(|deployment| deployment.reference() == cause.object);
    let is_at_owner = object
        .meta
        .owners
        .iter()
        .any(|owner| owner.kind == cause.object.kind);
    let is_at_writer = cause.object == writer.object || is_at_owner;
    match &*cause.runbook {
        causes::SEALING_KEY_REPLACED
        | causes::SECRET_SOURCE_MISSING
        | causes::SECRET_SOURCE_WRONG_KIND => Stage::Source,
        causes::SECRET_CONTROLLER_NOT_FOUND | causes::SECRET_WRITER_IGNORED => Stage::Controller,
        causes::SECRET_AWAITED => Stage::Writer,
        causes::SECRET_AWAITS_RETRY if !is_at_writer => Stage::Users,
        causes::SECRET_NOT_REWRITTEN => Stage::Secret,
        causes::SECRET_HAS_TWO_WRITERS => Stage::Writer,
        _ if is_at_controller => Stage::Controller,
        _ if is_at_writer => Stage::Writer,
        _ => Stage::Source,
    }
}

fn works(inventory: &Inventory, object: &Custom, writer: &Writer<'_>, stage: Stage) -> bool {
    let is_written = object
        .conditions
        .as_slice()
        .holds(writer.operator.condition());
    let is_ready = |source: &ObjectRef| match inventory.object(source) {
        Some(Object::Custom(source)) => source.conditions.as_slice().holds("Ready"),
        _ => false,
    };
    match stage {
        Stage::Controller => writer
            .operator
            .controllers(inventory)
            .iter()
            .any(|deployment| deployment.ready > 0),
        Stage::Source => {
            let sources = writer.sources();
            !sources.is_empty() && sources.iter().all(|source| is_ready(&source.object))
        }
        Stage::Writer | Stage::Secret => is_written,
        Stage::Users => false,
    }
}
