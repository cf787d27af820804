//! Reads the manifests and logs that a model asks for.

use super::AskPhase;
use crate::{
    assistant::{
        collect::{self, PieceError},
        evidence::{EvidenceBundle, Format, Piece},
        suggestion::{ReadRequest, Reading, find_object},
    },
    context::Ctx,
    domain::{LogKey, ObjectRef, Text},
    mask::Masked,
    snapshot::Snapshot,
    text::{clean, glob_matches},
};

/// Stands for the lines that were cut.
const CUT: &str = "[…]";

/// The reason why a request adds nothing.
#[derive(Debug, thiserror::Error)]
enum ReadError {
    #[error("{0}")]
    NoObject(String),
    #[error("only a pod that is known has a log; expected pod/namespace/name")]
    NoPod,
    #[error(
        "the evidence has nothing of the namespace {0}; to allow it, add it to `namespaces` in [assistant]"
    )]
    OtherNamespace(Text),
    #[error("the evidence already has it")]
    Known,
    #[error(transparent)]
    Piece(#[from] PieceError),
}

/// What a model may read in each round.
pub(super) struct Limits {
    /// Patterns. Objects without a namespace need none.
    namespaces: Vec<String>,
    /// The texts of all pieces share them.
    max_bytes: usize,
}

impl Limits {
    /// `agreed` are the namespaces that the user allows besides those of the evidence.
    pub(super) fn new(evidence: &EvidenceBundle, agreed: &[String], max_bytes: usize) -> Self {
        let objects = evidence
            .pieces
            .iter()
            .filter_map(|piece| piece.object.as_ref());
        let own = objects
            .chain([&evidence.subject])
            .map(|object| object.key.namespace.to_string());
        Self {
            namespaces: own.chain(agreed.iter().cloned()).collect(),
            max_bytes,
        }
    }

    fn check(&self, object: &ObjectRef) -> Result<(), ReadError> {
        let namespace = &object.key.namespace;
        let mut allowed = self.namespaces.iter();
        if namespace.is_empty() || allowed.any(|pattern| glob_matches(pattern, namespace)) {
            Ok(())
        } else {
            Err(ReadError::OtherNamespace(namespace.clone()))
        }
    }
}

/// The result of the requests of one round.
#[derive(Default)]
pub(super) struct Read {
    pub pieces: Vec<Piece>,
    /// A sentence for each request that added nothing.
    pub failures: Vec<String>,
}

impl Read {
    /// Tells the user what else was sent, and what was not.
    pub(super) fn notes(&self) -> Vec<String> {
        let sent = |piece: &Piece| format!("Also sent, at the model's request: {}", piece.id);
        let sent = self.pieces.iter().map(sent);
        sent.chain(self.failures.iter().cloned()).collect()
    }
}

/// Reads what is not yet in the evidence.
pub(super) async fn read(
    ctx: &Ctx,
    snapshot: &Snapshot,
    known: &EvidenceBundle,
    requests: &[ReadRequest],
    limits: &Limits,
    progress: &impl Fn(AskPhase),
) -> Read {
    let mut read = Read::default();
    for request in requests {
        progress(AskPhase::Reading(request.describe()));
        let piece = piece(ctx, snapshot, &known.subject, request, limits).await;
        let piece = piece.and_then(|piece| {
            let piece = cut(piece, limits.max_bytes / requests.len());
            let mut earlier = known.pieces.iter().chain(&read.pieces);
            if earlier.any(|old| old.id == piece.id && old.text.contains(&piece.text)) {
                Err(ReadError::Known)
            } else {
                Ok(piece)
            }
        });
        match piece {
            Ok(piece) => read.pieces.push(piece),
            Err(err) => {
                let line = format!("Not added: {}: {err}", request.describe());
                let line = Masked::message(&line);
                read.failures.push(clean(&line).into_owned());
            }
        }
    }
    read
}

async fn piece(
    ctx: &Ctx,
    snapshot: &Snapshot,
    subject: &ObjectRef,
    request: &ReadRequest,
    limits: &Limits,
) -> Result<Piece, ReadError> {
    let named = find_object(&snapshot.inventory, subject, &request.object);
    let Some(object) = named.reference else {
        return Err(ReadError::NoObject(named.status.label()));
    };
    limits.check(&object)?;
    if request.what == Reading::Manifest {
        return Ok(collect::manifest(ctx, snapshot, &object).await?);
    }
    let pod = snapshot.inventory.pods.get(&object.key);
    let pod = pod.filter(|pod| pod.reference() == object);
    let first = pod.ok_or(ReadError::NoPod)?.spec.containers.first();
    let container = match first {
        Some(first) if request.container.is_empty() => first.name.clone(),
        _ => Text::from(request.container.as_str()),
    };
    let key = LogKey::of(
        &object.key,
        &container,
        request.what == Reading::PreviousLog,
    );
    Ok(collect::log(snapshot, &key).await?)
}

/// Keeps the lines that fit: the last ones of a log, and the first ones of anything else.
fn cut(piece: Piece, max_bytes: usize) -> Piece {
    if piece.text.len() <= max_bytes {
        return piece;
    }
    let mut bytes = 0;
    let fits = |line: &&str| {
        bytes += line.len() + 1;
        bytes <= max_bytes
    };
    let lines: Vec<&str> = piece.text.lines().collect();
    let text = if piece.format == Format::Log {
        let kept = lines.iter().copied().rev().take_while(fits).count();
        format!("{CUT}\n{}", lines[lines.len() - kept..].join("\n"))
    } else {
        let kept = lines.iter().copied().take_while(fits).count();
        format!("{}\n{CUT}", lines[..kept].join("\n"))
    };
    Piece { text, ..piece }
}
