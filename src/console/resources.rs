//! Serves the tables and details of kinds that are read only while they are on screen.

use tokio::sync::mpsc;

use super::reads::NO_CLUSTER;
use crate::{
    inventory::TableQuery,
    sources::kube::KubeReader,
    tui::{Event, EventSender, ResourceReply, ResourceRequest},
};

/// Returns the task that serves a request. A namespace is selected at once, because tasks may start
/// in any order.
pub(super) fn serve(
    reader: Option<KubeReader>,
    request: ResourceRequest,
    ui: EventSender,
) -> impl Future<Output = ()> {
    if let Some(reader) = &reader
        && let ResourceRequest::SelectNamespace(name) = &request
    {
        reader.select_namespace(name.as_deref());
    }
    read(reader, request, ui)
}

async fn read(reader: Option<KubeReader>, request: ResourceRequest, ui: EventSender) {
    let Some(reader) = reader else {
        return send(&ui, request.refuse(NO_CLUSTER)).await;
    };
    match request {
        ResourceRequest::Watch { id, query, closed } => tokio::select! {
            biased;
            _ = closed => {}
            () = watch(&reader, id, query, &ui) => {}
        },
        ResourceRequest::SelectNamespace(_) => {}
        ResourceRequest::Fetch(object) => {
            let found = reader.fetch_with_fields(&object).await;
            let found = found.map_err(|err| err.to_string());
            send(&ui, ResourceReply::Object(object, found)).await;
        }
    }
}

async fn watch(reader: &KubeReader, id: u64, query: TableQuery, ui: &EventSender) {
    let (tx, mut states) = mpsc::channel(1);
    let forward = async {
        while let Some(table) = states.recv().await {
            send(ui, ResourceReply::Table(id, Box::new(table))).await;
        }
    };
    if let (Err(err), ()) = tokio::join!(reader.follow_table(query, tx), forward) {
        send(ui, ResourceReply::Refused(id, err.to_string())).await;
    }
}

async fn send(ui: &EventSender, reply: ResourceReply) {
    // the receiver is dropped when the program exits
    ui.send(Event::Resources(reply)).await.ok();
}
