//! Serves the requests about the keys of a Secret.

use super::reads::NO_CLUSTER;
use crate::{
    changes::writer::executor,
    context::Ctx,
    gate::reveal::{Reveal, RevealError, SecretKeys},
    sources::kube::KubeReader,
    tui::{Event, EventSender, RevealReply, RevealRequest},
};

pub(super) async fn serve(
    reader: Option<KubeReader>,
    ctx: Ctx,
    (id, request): (u64, RevealRequest),
    ui: EventSender,
) {
    let reply = match reader {
        Some(reader) => read(&reader, &ctx, request)
            .await
            .unwrap_or_else(|err| RevealReply::Failed(err.to_string())),
        None => RevealReply::Failed(NO_CLUSTER.into()),
    };
    ui.send(Event::Reveal(id, reply)).await.ok();
}

async fn read(
    reader: &KubeReader,
    ctx: &Ctx,
    request: RevealRequest,
) -> Result<RevealReply, RevealError> {
    Ok(match request {
        RevealRequest::Keys(object) => {
            RevealReply::Keys(Box::new(SecretKeys::read(reader, object).await?))
        }
        RevealRequest::Value(authorized, who) => {
            let executor = executor(ctx, &who);
            RevealReply::Value(Reveal::run(*authorized, reader, &executor).await?)
        }
    })
}
