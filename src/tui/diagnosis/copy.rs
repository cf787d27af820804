//! The key that copies the evidence for an object to the clipboard.

use crate::{
    assistant::evidence::EvidenceBundle,
    domain::counted,
    tui::{
        app::{App, Screen},
        channel::Job,
        selection::current,
    },
};

/// Starts collecting the evidence for the subject of the diagnosis, or else for the selected object.
pub(crate) fn request(app: &mut App) {
    let object = match app.stack.last() {
        Some(Screen::Guide(guide)) => Some(guide.subject.clone()),
        _ => current(app),
    };
    let Some(object) = object else {
        return app.notify("select an object to copy its evidence");
    };
    app.notify(format!("collecting the evidence for {}", object.short()));
    let inventory = Box::new(app.inventory.clone());
    app.outbox.push(Job::Evidence(inventory, object, app.now));
}

/// Copies the evidence that was collected.
pub(crate) fn on_reply(app: &mut App, result: Result<Box<EvidenceBundle>, String>) {
    match result {
        Ok(evidence) => {
            let subject = evidence.subject.short();
            let text = evidence.markdown();
            let pieces = counted(evidence.pieces.len(), "piece");
            let size = text.len().div_ceil(1000);
            app.notify(format!(
                "copied the evidence for {subject}: {pieces}, {size} kB"
            ));
            app.outbox.push(Job::Copy(text));
        }
        Err(reason) => {
            app.notify(format!("no evidence was copied: {reason}"));
        }
    }
}
