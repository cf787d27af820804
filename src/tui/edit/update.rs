//! Starts an edit, and handles its replies and its keys.

use crossterm::event::{KeyCode, KeyEvent};

use super::{
    protocol::{EditReply, EditRequest},
    report,
};
use crate::{
    domain::ObjectRef,
    gate::{
        GlassError, ImpactLevel, ImpactLine,
        command::{Classification, edited_object},
        git::GitGate,
    },
    gitops::ManifestFile,
    tui::{
        app::App,
        channel::Job,
        fix,
        keymap::action::{Act, KeyScope},
        modal::{
            confirm::command,
            ignore_key,
            state::{EditDialog, Modal},
        },
        selection::current,
    },
};

/// Looks for the file of the object under the cursor.
pub(crate) fn begin(app: &mut App) {
    let inventory = &app.inventory;
    let has_file = |object: &ObjectRef| {
        object.is_guest()
            || inventory.api_kind(&object.kind).is_some()
            || inventory.object(object).is_some()
    };
    let Some(object) = current(app).filter(has_file) else {
        return app.notify("select a Kubernetes object or a guest to edit");
    };
    let id = find(app, object.clone());
    app.modal = Some(Modal::Edit(Box::new(EditDialog {
        id,
        object,
        file: None,
        paragraphs: vec!["◌ looking for its file".into()],
        second_choice: None,
    })));
}

/// Looks for the file of the object that a typed `oc edit` names. Returns the ID of the search.
pub(crate) fn find_for_command(app: &mut App, classification: &Classification) -> Option<u64> {
    let object = edited_object(classification, &command::inventory_for_commands(app))?;
    Some(find(app, object))
}

fn find(app: &mut App, object: ObjectRef) -> u64 {
    let id = app.next_id();
    let inventory = Box::new(app.inventory.clone());
    app.outbox
        .push(Job::Edit(id, EditRequest::Find(inventory, object)));
    id
}

/// Applies a reply to the dialog that waits for it.
pub(crate) fn on_reply(app: &mut App, id: u64, reply: EditReply) {
    app.modal = match (app.modal.take(), reply) {
        (Some(Modal::Edit(mut dialog)), reply) if dialog.id == id => {
            match reply {
                EditReply::Found(file) => open_editor(app, &mut dialog, *file),
                EditReply::Closed(outcome)
                    if !outcome.is_changed && !outcome.problems.is_empty() =>
                {
                    dialog.paragraphs = outcome.problems
                }
                EditReply::Closed(outcome) if !outcome.is_changed => {
                    return app.notify("the file was not changed");
                }
                EditReply::Closed(outcome) => {
                    if let Some(file) = dialog.file
                        && let Some(location) = file.location.clone()
                    {
                        fix::update::open_edited(app, file, location);
                    }
                    return outcome
                        .problems
                        .into_iter()
                        .for_each(|problem| app.notify(problem));
                }
                EditReply::Failed(reason) => dialog.paragraphs = vec![reason],
            }
            Some(Modal::Edit(dialog))
        }
        (Some(Modal::Confirm(mut dialog)), EditReply::Found(file)) if dialog.id == id => {
            if let Some(way) = report::git_way(&file) {
                dialog
                    .change
                    .add_note(ImpactLine::new(ImpactLevel::Git, way));
            }
            Some(Modal::Confirm(dialog))
        }
        (other, EditReply::Closed(outcome)) if outcome.is_changed => {
            app.notify("the file was changed: commit and push it");
            other
        }
        (other, _) => other,
    };
}

/// Opens the editor if the file was found and may be changed, and else says why not.
fn open_editor(app: &mut App, dialog: &mut EditDialog, file: ManifestFile) {
    dialog.paragraphs.clone_from(&file.explanation);

    let read_only = match app.glass.seal() {
        Some(GlassError::Welded(reason)) => Some(reason),
        _ => None,
    };
    let identity = &app.inventory.identity;
    let gate = GitGate {
        context: identity.context.to_string(),
        read_only,
        rules: app.rules.clone(),
    };
    match &file.location {
        Some(location) => {
            dialog
                .paragraphs
                .push(format!("Its file is {}", report::place(location)));
            match gate.allow_edit(location, &app.glass, app.now) {
                Ok(allowed) => {
                    let open = EditRequest::Open(Box::new(allowed), identity.user.to_string());
                    app.outbox.push(Job::Edit(dialog.id, open));
                }
                Err(err) => dialog.paragraphs.push(format!("It is not opened: {err}.")),
            }
        }
        None if read_only.is_some() => {}
        None => {
            dialog.second_choice = report::edit_command(&app.inventory, &file.object);
        }
    }
    dialog.file = Some(file);
}

/// Opens a known file in the editor.
pub(crate) fn open(app: &mut App, file: ManifestFile) {
    let mut dialog = EditDialog {
        id: app.next_id(),
        object: file.object.clone(),
        file: None,
        paragraphs: Vec::new(),
        second_choice: None,
    };
    open_editor(app, &mut dialog, file);
    app.modal = Some(Modal::Edit(dialog.into()));
}

/// Handles a key in the dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, dialog: Box<EditDialog>) {
    let act = app.keys.act(key, KeyScope::Lists);

    let copies = act == Some(Act::Copy);
    match (key.code, &dialog.second_choice) {
        (KeyCode::Esc | KeyCode::Char('q'), _) => return,
        (KeyCode::Enter, Some(line)) => {
            return command::begin(app, line);
        }
        (_, Some(line)) if copies => {
            app.notify("copied the command");
            app.outbox.push(Job::Copy(line.clone()));
        }
        _ => ignore_key(app),
    }
    app.modal = Some(Modal::Edit(dialog));
}
