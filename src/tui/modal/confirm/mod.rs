//! The one dialog that confirms a change: an operation, a typed command, a commit or a push.

pub(crate) mod command;
pub(crate) mod dialog;
pub(super) mod input;
mod prompt;
pub(crate) mod replan;
pub(super) mod view;

use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::{
    QUIET, TEXT_QUIET, break_glass,
    operation::{self, backup, keep, state::Detour, unpause},
    state::Modal,
};
use crate::{
    domain::Time,
    gate::{
        AuthorizedWork, Change, Confirmation, DryRun, GateError, GitLookup, OperationPlan, Origin,
        Work, operation::backup::MissingBackups,
    },
    tui::{
        app::App,
        channel::Job,
        checkout, fix,
        modal::operation::{
            pause::{self, PauseOffer},
            state::LeftChange,
        },
        widgets::{debounce::Debounce, text_area::Draft},
    },
};
use dialog::Scroll;
use input::{ConfirmInput, KeyOutcome};

/// A change that waits for its confirmation.
pub(crate) struct ConfirmDialog {
    /// The ID of the lookup or the second plan that it waits for.
    pub id: u64,
    pub change: Change,
    pub opener: Opener,
    answer: ConfirmInput,
    question: Question,
    pub(super) reason: Draft,
    scroll: Scroll,
    shows_details: bool,
    shown: Time,
    state: DialogState,
    /// The pattern that approves this and similar commands, and whether the user chose to.
    approval: Option<(String, bool)>,
    /// The backups that it offers to make first.
    backups: Option<MissingBackups>,
    pause: Option<PauseOffer>,
}

/// What a dialog was opened for.
pub(crate) enum Opener {
    User,
    /// The fix with this ID.
    Fix(u64),
    /// Another change, which was left for this one.
    Detour(Detour),
}

/// What a dialog waits for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Question {
    /// The reason to break the glass, which comes before the answer.
    Reason,
    /// Another reason, in place of the one for which the glass is open.
    NewReason,
    Answer,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum DialogState {
    Asking,
    /// It was confirmed, and could not be planned again.
    Outdated,
}

impl ConfirmDialog {
    fn new(app: &mut App, change: Change, opener: Opener) -> Box<Self> {
        Box::new(Self {
            id: app.next_id(),
            change,
            opener,
            answer: ConfirmInput::default(),
            question: Question::Answer,
            reason: Draft::default(),
            scroll: Scroll::default(),
            shows_details: false,
            shown: app.now,
            state: DialogState::Asking,
            approval: None,
            backups: None,
            pause: None,
        })
    }

    fn objection(&self, app: &App) -> Option<GateError> {
        let answer = confirmation(app, &self.answer, self.shown);
        self.change.objection(answer)
    }

    pub(super) fn asks_reason(&self) -> bool {
        self.question != Question::Answer
    }

    /// The user's reason that the journal will record. It may be empty.
    fn stated_reason<'a>(&self, app: &'a App) -> &'a str {
        if self.change.is_refused() || self.state == DialogState::Outdated {
            return "";
        }
        self.change.stated_reason(&app.glass, app.now)
    }

    /// Asks for a reason while the glass is in the way.
    fn follow_glass(&mut self, app: &App) {
        let can_be_broken = self.state == DialogState::Asking
            && !self.change.is_refused()
            && !app.glass.is_welded();
        let question = if can_be_broken && self.change.is_behind(&app.glass, app.now) {
            Question::Reason
        } else if self.question == Question::NewReason && break_glass::is_open(app) {
            Question::NewReason
        } else {
            Question::Answer
        };
        self.ask(app, question);
    }

    /// What was typed for one question never answers another.
    fn ask(&mut self, app: &App, question: Question) {
        if question != self.question {
            self.question = question;
            self.answer = ConfirmInput::default();
            self.reason = break_glass::draft_of_reason(app);
        }
    }

    /// The debounce state of its current question, and the pause that must precede the answer.
    pub(super) fn debounce(&mut self) -> (&mut Debounce, Duration) {
        if self.asks_reason() {
            return (&mut self.reason.debounce, TEXT_QUIET);
        }
        let pause = if self.answer.is_typing() {
            TEXT_QUIET
        } else {
            QUIET
        };
        (&mut self.answer.debounce, pause)
    }

    /// Scrolls, or shows or hides the details. Returns whether the key is for that.
    fn moves_view(&mut self, key: KeyEvent) -> bool {
        let rows = match key.code {
            KeyCode::Char('o') if key.modifiers == KeyModifiers::CONTROL => {
                self.shows_details = !self.shows_details;
                self.scroll.by(isize::MIN);
                if self.shows_details {
                    self.scroll.first_view_rows()
                } else {
                    0
                }
            }
            KeyCode::Down => 1,
            KeyCode::Up => -1,
            KeyCode::PageDown => self.scroll.page(),
            KeyCode::PageUp => -self.scroll.page(),
            KeyCode::End if !self.asks_reason() => isize::MAX,
            KeyCode::Home if !self.asks_reason() => isize::MIN,
            _ => return false,
        };
        self.scroll.by(rows);
        self.answer.debounce.pressed();
        self.answer.accepted();
        true
    }

    /// Returns its offer to pause auto-sync, unless Argo CD is known to leave the change alone.
    fn pause_offer(&self) -> Option<&PauseOffer> {
        if self.change.summary().is_left_alone_by_argocd() {
            return None;
        }
        self.pause.as_ref()
    }

    fn needs_typed_text(&self) -> bool {
        let needs = self.change.needs();
        needs.confirmation && !needs.typed.is_empty() && !self.change.is_refused()
    }
}

fn confirmation<'a>(app: &'a App, answer: &'a ConfirmInput, shown: Time) -> Confirmation<'a> {
    Confirmation {
        origin: Origin::Console(&app.glass),
        typed: &answer.typed,
        shown,
        now: app.now,
    }
}

/// Opens the dialog. A refresh or a pull of the user's own needs none.
pub(crate) fn open(app: &mut App, change: Change, opener: Opener) {
    let dialog = ConfirmDialog::new(app, change, opener);
    let is_typed = dialog.change.summary().is_typed;
    if !is_typed && !app.requests.is_open() && dialog.change.runs_unasked(&app.glass, app.now) {
        return submit(app, dialog);
    }
    show(app, dialog);
}

/// Shows a new dialog, and looks up the files for its lines about Git.
fn show(app: &mut App, mut dialog: Box<ConfirmDialog>) {
    dialog.follow_glass(app);
    dialog.backups = backup::missing(app, &dialog.change);
    let ways = plan_of(dialog.change.work()).map(|plan| plan.git_ways());
    if let Some(ways) = ways.filter(|ways| !ways.is_empty()) {
        let inventory = Box::new(app.inventory.clone());
        app.outbox.push(Job::GitWays(dialog.id, inventory, ways));
    }
    dialog.pause = PauseOffer::of(app, &dialog.change);
    app.modal = Some(Modal::Confirm(dialog));
}

/// Updates an open dialog's offer to back up, which depends on objects that may be read after it opened.
pub(crate) fn refresh_backup_offer(app: &mut App) {
    let Some(Modal::Confirm(dialog)) = &app.modal else {
        return;
    };
    let backups = backup::missing(app, &dialog.change);
    if let Some(Modal::Confirm(dialog)) = &mut app.modal {
        dialog.backups = backups;
    }
}

pub(super) fn plan_of(work: &Work) -> Option<&OperationPlan> {
    match work {
        Work::Operation(plan) => Some(plan),
        Work::Command(command) => command.assessment.plan(),
        Work::Git(_) => None,
    }
}

/// Continues with a plan whose dry run has ended.
pub(super) fn on_preflighted(
    app: &mut App,
    plan: OperationPlan,
    dry_run: DryRun,
    detour: Option<Detour>,
) {
    if plan.runs_as_typed {
        return command::on_preflighted(app, plan, dry_run);
    }
    let change = plan.into_change(dry_run);
    open(app, change.any(Work::Operation), Opener::of(detour));
}

/// Shows the files that were looked up for the dialog with this ID, if it is still open.
pub(crate) fn on_git_ways(app: &mut App, id: u64, found: Vec<GitLookup>) {
    let Some(Modal::Confirm(dialog)) = &mut app.modal else {
        return;
    };
    if let Some(pause) = &mut dialog.pause {
        pause.on_git_ways(id, &found);
    }
    if dialog.id == id && dialog.state == DialogState::Asking {
        dialog.change.complete_git_ways(found);
    }
}

impl Opener {
    pub(super) fn of(detour: Option<Detour>) -> Self {
        detour.map_or(Self::User, Self::Detour)
    }

    fn into_detour(self) -> Option<Detour> {
        match self {
            Self::Detour(detour) => Some(detour),
            Self::User | Self::Fix(_) => None,
        }
    }
}

/// Handles a key in the dialog.
pub(super) fn key(app: &mut App, key: KeyEvent, mut dialog: Box<ConfirmDialog>) {
    dialog.follow_glass(app);
    if dialog.question == Question::NewReason {
        if key.code == KeyCode::Esc || break_glass::takes_reason(app, &mut dialog.reason, key) {
            dialog.ask(app, Question::Answer);
        }
        app.modal = Some(Modal::Confirm(dialog));
        return;
    }
    if key.code == KeyCode::Esc {
        return cancel(app, *dialog);
    }
    if break_glass::is_reason_key(key) && !dialog.stated_reason(app).is_empty() {
        dialog.ask(app, Question::NewReason);
        app.modal = Some(Modal::Confirm(dialog));
        return;
    }
    if dialog.moves_view(key) {
        app.modal = Some(Modal::Confirm(dialog));
        return;
    }
    if backup::is_key(key)
        && let Some(missing) = dialog.backups.take()
    {
        backup::leave(app, dialog.change.into_work(), missing);
        return;
    }
    if (key.code, key.modifiers) == (KeyCode::Char('p'), KeyModifiers::CONTROL)
        && let Some(offer) = dialog.pause_offer()
    {
        let application = offer.application.clone();
        return pause::begin(app, application, LeftChange::of(dialog.change.into_work()));
    }
    if keep::is_key(key)
        && let Some(offer) = keep::offer(app, &dialog.change)
    {
        return keep::leave(app, dialog.change.into_work(), offer);
    }
    if unpause::is_key(key)
        && let Some(vmis) = unpause::offer(app, &dialog.change)
    {
        return unpause::leave(app, dialog.change.into_work(), vmis);
    }
    if dialog.asks_reason() {
        return reason_key(app, key, dialog);
    }
    let needs_typed_text = dialog.needs_typed_text();
    let is_complete = dialog.answer.typed == dialog.change.needs().typed;
    match dialog.answer.press(key, needs_typed_text, is_complete) {
        KeyOutcome::Enter if dialog.change.is_refused() => return cancel(app, *dialog),
        KeyOutcome::Confirm => return submit(app, dialog),
        KeyOutcome::Enter | KeyOutcome::Pending => {}
    }
    if let Some((_, is_chosen)) = &mut dialog.approval
        && (key.code, key.modifiers.is_empty()) == (KeyCode::Char('a'), true)
        && dialog.answer.debounce.accepts_keys()
    {
        *is_chosen = !*is_chosen;
        dialog.answer.accepted();
    }
    app.modal = Some(Modal::Confirm(dialog));
}

/// Handles a key while the dialog asks for a reason. An approved command needs nothing more.
fn reason_key(app: &mut App, key: KeyEvent, mut dialog: Box<ConfirmDialog>) {
    if break_glass::takes_reason(app, &mut dialog.reason, key) {
        dialog.follow_glass(app);
        if dialog.change.runs_unasked(&app.glass, app.now) && !app.requests.is_open() {
            return submit(app, dialog);
        }
    }
    app.modal = Some(Modal::Confirm(dialog));
}

fn cancel(app: &mut App, dialog: ConfirmDialog) {
    match (dialog.opener, dialog.change.work()) {
        (Opener::Detour(detour), _) => backup::return_to(app, detour.change),
        (_, Work::Command(command)) if command.assessment.plan().is_none() => {
            app.notify("cancelled: nothing was run");
        }
        _ => app.notify("cancelled: nothing was changed"),
    }
}

/// Goes on if the answer confirms the change.
fn submit(app: &mut App, dialog: Box<ConfirmDialog>) {
    if dialog.objection(app).is_some() || dialog.scroll.unread() > 0 {
        return refuse(app, dialog);
    }
    replan::request(app, dialog);
}

fn refuse(app: &mut App, mut dialog: Box<ConfirmDialog>) {
    dialog.answer.refused();
    app.modal = Some(Modal::Confirm(dialog));
}

/// Starts a change whose second plan agrees.
fn confirm(app: &mut App, mut dialog: Box<ConfirmDialog>) {
    let answer = confirmation(app, &dialog.answer, dialog.shown);
    let authorized = match dialog.change.confirm(answer) {
        Ok(authorized) => authorized,
        Err(refused) => {
            let (change, _) = *refused;
            dialog.change = change;
            dialog.state = DialogState::Asking;
            return refuse(app, dialog);
        }
    };
    match (authorized.by_kind(), dialog.opener) {
        (AuthorizedWork::Command(command), _) => {
            if let Some((pattern, true)) = dialog.approval {
                command::learn(app, pattern);
            }
            command::run(app, *command);
        }
        (AuthorizedWork::Operation(plan), opener) => {
            operation::execute(app, *plan, opener.into_detour());
        }
        (AuthorizedWork::Git(plan), Opener::Fix(id)) => fix::update::execute(app, id, *plan),
        (AuthorizedWork::Git(plan), _) => checkout::update::execute(app, plan),
    }
}
