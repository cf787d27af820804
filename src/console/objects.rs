//! Serves the requests about objects of any kind: reading them for a deletion, and editing their files.

use super::editor;
use crate::{
    changes::{
        unwatched::{manifest_file, supplement},
        writer::executor,
    },
    context::Ctx,
    domain::ObjectRef,
    inventory::Inventory,
    sources::kube::KubeReader,
    tui::{EditReply, EditRequest, Event, EventSender},
};

/// What the requests need of the current context.
pub(super) struct ObjectWorker {
    pub ctx: Ctx,
    pub reader: Option<KubeReader>,
    pub ui: EventSender,
}

impl ObjectWorker {
    /// Replies with what a change to these objects needs beyond the inventory.
    pub(super) async fn supplement(
        self,
        id: u64,
        inventory: Box<Inventory>,
        objects: Vec<ObjectRef>,
    ) {
        let result = supplement::read(self.reader.as_ref(), &inventory, &objects).await;
        let reply = Event::Supplement(id, result.map_err(|err| err.to_string()));
        self.ui.send(reply).await.ok();
    }

    /// Finds a file, or opens it in the editor.
    pub(super) async fn edit(self, id: u64, request: EditRequest) {
        let reply = match request {
            EditRequest::Find(inventory, object) => {
                let file = manifest_file::find(&self.ctx, self.reader, *inventory, &object).await;
                EditReply::Found(Box::new(file))
            }
            EditRequest::Open(allowed, who) => {
                let open = |path, line| editor::open(&self.ui, path, line);
                match allowed.run(&executor(&self.ctx, &who), open).await {
                    Ok(outcome) => EditReply::Closed(outcome),
                    Err(err) => EditReply::Failed(format!("The editor was not started: {err}.")),
                }
            }
        };
        self.ui.send(Event::Edit(id, reply)).await.ok();
    }
}
