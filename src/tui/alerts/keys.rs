//! The keys that act on an alert in place of an object.

use serde_json::json;

use crate::{
    domain::{Alert, ObjectRef},
    gate::operation::silence::SilenceDraft,
    insight::alerts::{LinkedAlert, is_alert},
    text::fit,
    tui::{
        app::{App, Screen},
        channel::Job,
        diagnosis::scan::open_guide,
        keymap::action::Act,
        pager::state::TextView,
        selection::current,
    },
    yaml,
};

/// Returns the alerts that an `alert` reference stands for: those of its incident, or else those of
/// its name.
pub(crate) fn alerts_of<'a>(app: &'a App, subject: &ObjectRef) -> Vec<&'a LinkedAlert> {
    let all = app.derived.alerts.iter().flat_map(|alerts| &alerts.firing);
    let named = all.filter(|linked| linked.alert.name() == subject.key.name);
    let stands_alone = |linked: &&LinkedAlert| {
        let incident = linked.incident.as_ref();
        incident.is_none_or(|incident| is_alert(&incident.subject))
    };
    let named = named.map(|linked| &**linked);
    let (alone, joined): (Vec<_>, Vec<_>) = named.partition(stands_alone);
    if alone.is_empty() { joined } else { alone }
}

/// Returns the first object in the inventory that the alerts of a reference are about.
pub(crate) fn object_of(app: &App, subject: &ObjectRef) -> Option<ObjectRef> {
    let alerts = alerts_of(app, subject).into_iter();
    alerts
        .filter_map(|linked| linked.known_object(&app.inventory))
        .next()
}

/// Returns the runbook of the alerts of a reference.
pub(crate) fn runbook_of<'a>(app: &'a App, subject: &ObjectRef) -> Option<&'a str> {
    let mut alerts = alerts_of(app, subject).into_iter();
    alerts.find_map(|linked| linked.alert.runbook_url())
}

/// Returns the silence for the alerts under the cursor, if the action menu for `objects` is theirs.
pub(crate) fn silence_for(app: &App, objects: &[ObjectRef]) -> Option<SilenceDraft> {
    let [object] = objects else { return None };
    let one = match app.stack.last() {
        Some(Screen::Table(table)) if table.object().as_ref() == Some(object) => table.alert(),
        Some(Screen::Detail(detail)) => detail.alert.clone(),
        _ => None,
    };
    match one {
        Some(linked) => SilenceDraft::of(&[&*linked]),
        None if is_alert(object) => SilenceDraft::of(&alerts_of(app, object)),
        None => None,
    }
}

/// Handles a key if the selection is an alert and the key acts differently on one. Returns whether
/// it did.
pub(crate) fn perform(app: &mut App, act: Act) -> bool {
    let in_guide = matches!(app.stack.last(), Some(Screen::Guide(_)));
    if act == Act::Diagnose
        && let Some(Screen::Table(table)) = app.stack.last()
        && let Some(incident) = table.alert().and_then(|linked| linked.incident.clone())
    {
        open_guide(app, incident.subject);
        return true;
    }
    let applies = match act {
        Act::Diagnose | Act::Copy | Act::Container => in_guide,
        Act::Yaml | Act::Fix | Act::Delete | Act::Edit => true,
        _ => false,
    };
    if !applies {
        return false;
    }
    let Some(subject) = current(app).filter(is_alert) else {
        return false;
    };
    match act {
        Act::Diagnose => match object_of(app, &subject) {
            Some(object) => open_guide(app, object),
            None => app.notify("this alert names no object to diagnose"),
        },
        Act::Copy | Act::Container => {
            let Some(url) = runbook_of(app, &subject).map(str::to_owned) else {
                app.notify("this alert has no runbook");
                return true;
            };
            app.notify(format!("copied {}", fit(&url, 60)));
            app.outbox.push(Job::Copy(url));
        }
        Act::Yaml => show_yaml(app, subject),
        Act::Fix => {
            let message = match runbook_of(app, &subject) {
                Some(url) => format!("an alert names no cause to fix; its runbook is {url}"),
                None => "an alert names no cause to fix, and this one has no runbook".into(),
            };
            app.notify(message);
        }
        Act::Delete | Act::Edit => {
            let key = app.keys.key(Act::Change);
            app.notify(format!(
                "an alert cannot be changed: press {key} to silence it"
            ));
        }
        _ => return false,
    }
    true
}

fn show_yaml(app: &mut App, subject: ObjectRef) {
    let document = |alert: &Alert| json!({"labels": alert.labels, "annotations": alert.annotations, "startsAt": alert.since});
    let alerts = alerts_of(app, &subject).into_iter();
    let documents: Vec<_> = alerts.map(|linked| document(&linked.alert)).collect();
    match yaml::to_string(&documents) {
        Ok(text) => {
            let mut view = TextView::new(format!("YAML · {subject}"), subject);
            view.set(&text);
            app.stack.push(Screen::Text(Box::new(view)));
        }
        Err(err) => app.notify(format!("cannot show the alert as YAML: {err}")),
    }
}
