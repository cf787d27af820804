//! Runs the playbook of a Proxmox VE guest: first as a check, and for real only from the pane that shows
//! the output of a check that passed. Both go through the gate of typed commands.

use super::{launch::Launch, protocol::InteractiveRequest};
use crate::{
    domain::{ObjectRef, PlaybookRun},
    gate::{Outcome, command::PlaybookCommand},
    tui::{
        app::{App, Screen},
        channel::Job,
        chrome::picker,
        keymap::action::Act,
        modal::confirm::command,
        pager::logs::on_part,
        selection::current,
    },
};

/// The warnings with which Ansible skips a question, because it has no terminal.
const SKIPPED_PROMPT: [&str; 2] = [
    "Not prompting as we are not",
    "Not waiting for response to prompt",
];

/// The steps towards running a playbook.
#[derive(Default)]
pub(super) struct Playbooks {
    /// The guest of the latest search.
    guest: Option<ObjectRef>,
    search: Option<Search>,
    /// What the picker offers.
    choices: Vec<PlaybookRun>,
    check: Option<Check>,
}

/// A search for playbooks that has not ended.
struct Search {
    id: u64,
    /// What was selected when it began.
    selected: Option<ObjectRef>,
    /// The playbook to run for real, if it is found as it was checked.
    checked: Option<PlaybookRun>,
}

/// The latest check.
struct Check {
    /// The ID of its output.
    id: u64,
    guest: ObjectRef,
    run: PlaybookRun,
    has_passed: bool,
    has_skipped_prompt: bool,
}

/// Whether the action menu of these objects has the entry.
pub(crate) fn applies(objects: &[ObjectRef]) -> bool {
    matches!(objects, [object] if object.is_guest())
}

/// Looks for the playbooks of a guest, to check one.
pub(crate) fn begin(app: &mut App, guest: ObjectRef) {
    search(app, guest, None);
}

/// Looks for the playbook that was checked, to run it for real.
pub(crate) fn run_checked(app: &mut App) {
    let check = shown_check(app).map(|check| (check.guest.clone(), check.run.clone()));
    if let Some((guest, run)) = check {
        search(app, guest, Some(run));
    }
}

/// Whether the screen shows a check that has passed.
pub(crate) fn is_offered(app: &App) -> bool {
    shown_check(app).is_some()
}

fn shown_check(app: &App) -> Option<&Check> {
    let Some(Screen::Text(view)) = app.stack.last() else {
        return None;
    };
    let (check, log) = app
        .interactive
        .playbooks
        .check
        .as_ref()
        .zip(view.log.as_ref())?;
    (check.has_passed && check.id == log.id).then_some(check)
}

fn search(app: &mut App, object: ObjectRef, checked: Option<PlaybookRun>) {
    if let Some(reason) = app.glass.seal() {
        return app.notify(reason.to_string());
    }
    let Some(guest) = app.inventory.guest(&object).cloned().map(Box::new) else {
        return app.notify(format!(
            "no playbook was run: {} is no longer listed",
            object.short()
        ));
    };
    let states = app.inventory.proxmox.values();
    let guests = states.flat_map(|state| &state.guests).cloned().collect();
    app.notify(format!("reading the playbooks of {} …", guest.title()));
    let id = app.next_id();
    let selected = current(app);
    let playbooks = &mut app.interactive.playbooks;
    playbooks.guest = Some(object);
    playbooks.search = Some(Search {
        id,
        selected,
        checked,
    });
    let request = InteractiveRequest::FindPlaybooks { id, guest, guests };
    app.outbox.push(Job::Interactive(request));
}

/// Continues with the playbooks that were found, unless the user has turned to something else.
pub(super) fn on_found(app: &mut App, id: u64, found: Result<Vec<PlaybookRun>, String>) {
    let Some(search) = app
        .interactive
        .playbooks
        .search
        .take_if(|search| search.id == id)
    else {
        return;
    };
    app.notice = None;
    let has_left = app.has_overlay() || app.input.is_some() || current(app) != search.selected;
    match (found, search.checked) {
        (Err(reason), _) => app.notify(format!("no playbook was run: {reason}")),
        (Ok(_), _) if has_left => app.notify("no playbook was run: the selection has changed"),
        (Ok(runs), Some(checked)) if runs.contains(&checked) => ask(app, checked, false),
        (Ok(_), Some(_)) => {
            app.interactive.playbooks.check = None;
            app.notify("no playbook was run: its files changed since the check, so check it again");
        }
        (Ok(mut runs), None) if runs.len() == 1 => ask(app, runs.remove(0), true),
        (Ok(runs), None) => offer(app, runs),
    }
}

fn offer(app: &mut App, runs: Vec<PlaybookRun>) {
    let has_one_host = runs.windows(2).all(|pair| pair[0].entry == pair[1].entry);
    let choices = runs.iter().map(|run| {
        let label = if has_one_host {
            run.playbook.clone()
        } else {
            format!("{} on {}", run.playbook, run.entry.at)
        };
        (label, run.selection.clone())
    });
    picker::playbooks(app, choices);
    app.interactive.playbooks.choices = runs;
}

/// Continues with the playbook at this position of the picker.
pub(crate) fn chosen(app: &mut App, position: Option<usize>) {
    let choices = std::mem::take(&mut app.interactive.playbooks.choices);
    if let Some(run) = position.and_then(|position| choices.into_iter().nth(position)) {
        ask(app, run, true);
    }
}

fn ask(app: &mut App, run: PlaybookRun, is_check: bool) {
    if let Some(place) = &run.prompt {
        app.notify(format!(
            "no playbook was run: {place} asks a question, so run it in a terminal"
        ));
        return;
    }
    let playbook = PlaybookCommand { run, is_check };
    let classification = playbook.classification();
    let line = classification.line.clone();
    app.interactive.launches = vec![Launch {
        playbook: Some(Box::new(playbook)),
        ..Launch::new(classification, false)
    }];
    command::ask(app, &line);
}

/// Records that a playbook has started with this ID. A check leads to one real run.
pub(crate) fn on_started(app: &mut App, id: u64, playbook: PlaybookCommand) {
    let playbooks = &mut app.interactive.playbooks;
    let guest = if playbook.is_check {
        playbooks.guest.clone()
    } else {
        None
    };
    playbooks.check = guest.map(|guest| Check {
        id,
        guest,
        run: playbook.run,
        has_passed: false,
        has_skipped_prompt: false,
    });
}

/// Watches the output of a check for a question that its files did not show.
pub(crate) fn on_output(app: &mut App, id: u64, lines: &str) {
    if let Some(check) = app
        .interactive
        .playbooks
        .check
        .as_mut()
        .filter(|check| check.id == id)
    {
        check.has_skipped_prompt |= SKIPPED_PROMPT.iter().any(|warning| lines.contains(warning));
    }
}

/// Says below the output of a check what can follow it.
pub(crate) fn on_outcome(app: &mut App, id: u64, outcome: &Result<Outcome, String>) {
    let check = app.interactive.playbooks.check.as_mut();
    let Some(check) = check.filter(|check| check.id == id) else {
        return;
    };
    check.has_passed = matches!(outcome, Ok(Outcome::Done(_))) && !check.has_skipped_prompt;
    let next = match check.has_passed {
        true => format!(
            "[the check passed: {} offers the real run]\n",
            app.keys.key(Act::Open)
        ),
        false if check.has_skipped_prompt => {
            "[the check skipped a question, so run this playbook in a terminal]\n".to_owned()
        }
        false => "[the check failed, so the real run is not offered]\n".to_owned(),
    };
    on_part(app, id, &next);
}
