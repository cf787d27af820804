//! Finds the object under the cursor, on any screen.

use super::{
    app::{App, Screen},
    diagnosis::rescue::Rescue,
    incidents::history,
    overview,
};
use crate::domain::ObjectRef;

/// Returns the object under the cursor.
pub(crate) fn current(app: &App) -> Option<ObjectRef> {
    match app.stack.last() {
        None => overview::selected(app),
        Some(Screen::Table(table)) => table.object(),
        Some(Screen::Detail(detail)) if detail.object == history::reference() => None,
        Some(Screen::Detail(detail)) => {
            let lines = detail.lines(&app.source());
            Some(
                lines
                    .get(detail.cursor)
                    .and_then(|line| line.link())
                    .unwrap_or(&detail.object)
                    .clone(),
            )
        }
        Some(Screen::Capacity(screen)) => screen.object(),
        Some(Screen::Text(view)) => Some(view.about.clone()),
        Some(Screen::Assistant(id)) => app.questions.get(id).map(|question| question.object()),
        Some(Screen::Fix(id)) => app.fixes.get(id).map(|fix| fix.object()),
        Some(Screen::Guide(guide)) => Some(guide.current().map_or_else(
            || guide.subject.clone(),
            |cause| Rescue::of(app, cause).map_or_else(|| cause.object.clone(), |rescue| rescue.pv),
        )),
    }
}

/// Returns the marked rows, or else the object under the cursor.
pub(crate) fn marked_or_current(app: &App) -> Vec<ObjectRef> {
    let marked: Vec<ObjectRef> = match app.stack.last() {
        Some(Screen::Table(table)) => table.marked.iter().cloned().collect(),
        _ => Vec::new(),
    };
    if marked.is_empty() {
        current(app).into_iter().collect()
    } else {
        marked
    }
}
