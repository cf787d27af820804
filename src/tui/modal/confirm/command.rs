//! Commands typed into the command bar: classifies them, asks for confirmation, and runs
//! them in a pane or in the terminal.

use std::sync::Arc;

use crossterm::event::{KeyCode, KeyEvent};

use super::input::{ConfirmInput, KeyOutcome, Requirements};
use crate::{
    domain::ObjectRef,
    inventory::Inventory,
    journal::Registry,
    mask::Masked,
    redbutton::{
        ChangePlan, DryRun, GateError, Refusal,
        command::{
            Assessment, Cleared, Judgement, Needs, TerminalUse, Verdict, clear_assessed,
            judge_line, judge_words, learnable, objection_to_text, runs_freely,
        },
    },
    tui::{
        app::{App, Screen},
        channel::Request,
        edit, forwards,
        interactive::{
            launch::Launch,
            protocol::{InspectionRun, InteractiveRequest, TerminalRun},
        },
        modal::{
            operation::backup,
            start::{ask_reason, is_glass_key, start_dry_run},
            state::{CommandDialog, Modal, PendingAction, PushStage},
        },
        msg::Effect,
        pager::state::{LogState, TextView},
        requests,
    },
};

impl CommandDialog {
    /// Whether the user must type a confirmation word.
    pub(in crate::tui::modal) fn needs_typed_text(&self) -> bool {
        !self.needs.typed.is_empty()
    }

    /// The reason why it could not be confirmed now, if any.
    pub(in crate::tui::modal) fn objection(&self, app: &App) -> Option<GateError> {
        let context = &app.inventory.identity.context;
        let texts = (&*self.answer.typed, &*self.needs.typed);
        objection_to_text(&self.judgement, &app.glass, context, texts, app.now)
    }

    /// Whether the glass has closed since the dialog opened.
    pub(in crate::tui::modal) fn is_behind_glass(&self, app: &App) -> bool {
        self.objection(app) == Some(GateError::Glass)
    }
}

/// Pseudo kind that identifies a pane with command output.
const OUTPUT_KIND: &str = "Command";

/// The note in the dialog of a push while its plan is awaited.
const PLANNING: &str = "asking Git what is pushed …";

/// Whether a text pane shows the output of a command.
pub(crate) fn is_output(about: &ObjectRef) -> bool {
    &*about.kind == OUTPUT_KIND
}

/// Whether a screen shows a command that is still running.
pub(crate) fn is_running(screen: &Screen) -> bool {
    matches!(screen, Screen::Text(view)
        if is_output(&view.about) && view.log.as_ref().is_some_and(|log| !log.ended))
}

/// Returns the namespace of a command that names none: that of its request, or the selected one.
fn default_namespace(app: &App) -> Option<&str> {
    app.requests.namespace().or(app.namespace.as_deref())
}

/// Returns the inventory as a typed command sees it, with its default namespace.
pub(crate) fn inventory_for_commands(app: &App) -> Inventory {
    let mut inventory = app.inventory.clone();
    if let Some(namespace) = default_namespace(app) {
        Arc::make_mut(&mut inventory.identity).namespace = namespace.into();
    }
    inventory
}

/// Returns the end of the scope line of a typed command.
pub(super) fn namespace_note(app: &App) -> String {
    let whose = if app.requests.is_open() {
        "client's"
    } else {
        "selected"
    };
    default_namespace(app).map_or_else(String::new, |namespace| {
        format!("; without -n, it uses the {whose} namespace {namespace}")
    })
}

/// Starts a line of the command bar. A leading `!` marks it as a command, and `!!` gives it the
/// terminal.
pub(crate) fn begin(app: &mut App, typed: &str) -> Vec<Effect> {
    let judgement = judge_line(typed.trim_start_matches('!').trim(), &app.registry);
    admit(app, Launch::new(judgement, typed.starts_with("!!")))
}

/// Starts a command that is given as its arguments, which no shell interprets. It gets the terminal
/// if `terminal` is set or if it needs one; otherwise its output goes to a pane.
pub(crate) fn run_arguments(app: &mut App, arguments: Vec<String>, terminal: bool) -> Vec<Effect> {
    if arguments.iter().any(|argument| argument.contains('\0')) {
        app.notify("not run: an argument contains a NUL character");
        return Vec::new();
    }
    let judgement = judge_words(&arguments, &app.registry);
    admit(app, Launch::new(judgement, terminal))
}

/// Either runs a command, or looks up its tool and then asks for confirmation.
fn admit(app: &mut App, launch: Launch) -> Vec<Effect> {
    let judgement = launch.judgement.clone();
    if forwards::start_typed(app, &judgement) {
        return Vec::new();
    }
    app.interactive.launches = vec![launch];
    if runs_freely(&judgement) {
        return run_without_confirmation(app, &judgement, &Assessment::unknown());
    }
    if app.glass.is_welded() {
        app.notify(format!("read-only: not run ({})", judgement.why));
        return Vec::new();
    }
    // a shell line may start with a builtin or keyword instead of a tool
    if judgement.shell {
        return ask(app, &judgement.line);
    }
    vec![Effect::FindTool(judgement.line)]
}

/// Runs a command that needs no confirmation.
fn run_without_confirmation(
    app: &mut App,
    judgement: &Judgement,
    assessment: &Assessment,
) -> Vec<Effect> {
    if app.requests.is_open() {
        app.notify("not run: a requested command needs a confirmation");
        return Vec::new();
    }
    let context = app.inventory.identity.context.to_string();
    match clear_assessed(judgement, assessment, &app.glass, &context, "", app.now) {
        Ok(cleared) => run(app, cleared),
        Err(err) => {
            app.notify(err.to_string());
            Vec::new()
        }
    }
}

/// Asks to break the glass if it is closed, then asks to confirm the command unless it is approved.
pub(crate) fn ask(app: &mut App, line: &str) -> Vec<Effect> {
    let launch = app.interactive.select(line, &app.registry);
    let is_shell = launch.terminal == Some(TerminalUse::Shell);
    let judgement = launch.judgement.clone();
    let context = app.inventory.identity.context.to_string();
    if app.glass.open_for(&context, app.now).is_none() {
        ask_reason(app, Some(PendingAction::Command(line.to_owned())));
        return Vec::new();
    }
    let inventory = inventory_for_commands(app);
    let assessment = Assessment::of(&judgement, &inventory, &app.profile, app.now);
    let needs = assessment.needs(&judgement);
    if !needs.confirmation && !assessment.depends_on_preflight(&judgement) {
        return run_without_confirmation(app, &judgement, &assessment);
    }
    if let Assessment::Planned(plan) = assessment {
        let plan = plan.map(|plan| app.rules.applied_to(plan));
        return start_dry_run(app, plan);
    }
    let impact = assessment.impact().to_vec();
    let impact_note = match assessment.refusal() {
        Some(refusal @ Refusal::Elsewhere(..)) => {
            app.notify(format!("not run: {refusal}"));
            return Vec::new();
        }
        Some(refusal) => refusal.to_string(),
        None if judgement.verdict == Verdict::Allowed || !impact.is_empty() => String::new(),
        None if is_shell => "what you type in the shell is neither checked nor journalled".into(),
        None => "impact unknown: the command runs as typed".into(),
    };
    let pattern = approvable_pattern(app, line, &needs);
    let file_search = edit::update::find_for_command(app, &judgement);
    let is_push = assessment.depends_on_git(&judgement);
    let push = is_push.then(|| PushStage::Planning(plan_push(app, &judgement)));
    app.modal = Some(Modal::Command(Box::new(CommandDialog {
        push,
        pattern,
        learn: false,
        judgement,
        assessment,
        needs,
        impact,
        answer: ConfirmInput::default(),
        impact_note: if is_push {
            PLANNING.into()
        } else {
            impact_note
        },
        file_search,
        git_way: None,
    })));
    Vec::new()
}

/// Returns the pattern that the dialog offers to approve. That of a request offers none.
fn approvable_pattern(app: &App, line: &str, needs: &Needs) -> Option<String> {
    learnable(line, &app.registry).filter(|_| needs.can_be_approved && !app.requests.is_open())
}

/// Requests the plan of a typed push. Returns the ID of the request.
fn plan_push(app: &mut App, judgement: &Judgement) -> u64 {
    let (id, inventory) = (app.next_id(), Box::new(app.inventory.clone()));
    let request = Request::PlanPush(id, inventory, Box::new(judgement.clone()));
    app.outbox.push(request);
    id
}

/// Shows the plan of a typed push, or runs the push if this is its second plan or it is approved and
/// deletes no data.
pub(crate) fn on_push_planned(app: &mut App, id: u64, found: Option<Assessment>) -> Vec<Effect> {
    let awaited = [PushStage::Planning(id), PushStage::Confirmed(id)].map(Some);
    let modal = app
        .modal
        .take_if(|modal| matches!(modal, Modal::Command(dialog) if awaited.contains(&dialog.push)));
    let Some(Modal::Command(mut dialog)) = modal else {
        return Vec::new();
    };
    let Some(found) = found else {
        app.notify("not run: the push could not be planned");
        return Vec::new();
    };
    let stage = dialog.push.replace(PushStage::Planned);
    dialog.impact_note.clear();
    if stage == Some(PushStage::Confirmed(id)) {
        return confirm(app, dialog, Some(found));
    }
    dialog.needs = found.needs(&dialog.judgement);
    if !dialog.needs.confirmation {
        return run_without_confirmation(app, &dialog.judgement, &found);
    }
    dialog.pattern = approvable_pattern(app, &dialog.judgement.line, &dialog.needs);
    dialog.impact = found.impact().to_vec();
    dialog.assessment = found;
    dialog.answer = ConfirmInput::default();
    app.modal = Some(Modal::Command(dialog));
    Vec::new()
}

/// Runs an approved command whose preflight has found that it reaches no data. Returns `None` if the plan
/// needs its dialog.
pub(crate) fn run_if_approved(
    app: &mut App,
    plan: &ChangePlan,
    dry_run: &DryRun,
) -> Option<Vec<Effect>> {
    let has_failed = matches!(dry_run, DryRun::Refused(_) | DryRun::Unknown(_));
    if !plan.runs_as_typed || has_failed {
        return None;
    }
    // the preflight may have pinned the revision
    let judgement = Judgement {
        line: plan.commands.first()?.clone(),
        ..app.interactive.launches.last()?.judgement.clone()
    };
    let assessment = Assessment::Planned(Box::new(plan.clone()));
    let is_approved = !assessment.needs(&judgement).confirmation;
    is_approved.then(|| run_without_confirmation(app, &judgement, &assessment))
}

/// Handles a key in the dialog. The rules are the same as for any other change.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut dialog: Box<CommandDialog>) -> Vec<Effect> {
    if is_glass_key(app, key) && dialog.is_behind_glass(app) {
        ask_reason(app, Some(PendingAction::Command(dialog.judgement.line)));
        return Vec::new();
    }
    if backup::is_key(key)
        && let Some(missing) = dialog.missing_backups()
    {
        backup::for_command(app, dialog.judgement.line, missing);
        return Vec::new();
    }
    let requirements = Requirements {
        typed_text: dialog.needs_typed_text(),
        low_risk: false,
    };
    let learns = key.code == KeyCode::Char('a') && key.modifiers.is_empty();
    match dialog.answer.press(key, requirements) {
        KeyOutcome::Cancel => {
            app.notify("cancelled: nothing was run");
            return Vec::new();
        }
        KeyOutcome::Confirm => return confirm(app, dialog, None),
        KeyOutcome::Pending => {
            if learns && dialog.pattern.is_some() && dialog.answer.debounce.accepts_keys() {
                dialog.learn = !dialog.learn;
                dialog.answer.accepted();
            }
            app.modal = Some(Modal::Command(dialog));
        }
    }
    Vec::new()
}

/// Runs a confirmed command if its second assessment agrees. That of a planned push arrives later, as
/// `current`.
fn confirm(
    app: &mut App,
    mut dialog: Box<CommandDialog>,
    current: Option<Assessment>,
) -> Vec<Effect> {
    let context = app.inventory.identity.context.to_string();
    let typed = &dialog.answer.typed;
    let (judgement, assessment) = (&dialog.judgement, &dialog.assessment);
    let Ok(cleared) = clear_assessed(judgement, assessment, &app.glass, &context, typed, app.now)
    else {
        dialog.answer.refused();
        app.modal = Some(Modal::Command(dialog));
        return Vec::new();
    };
    let current = match (current, dialog.push) {
        (Some(current), _) => current,
        (None, None | Some(PushStage::Planning(_))) => Assessment::of(
            judgement,
            &inventory_for_commands(app),
            &app.profile,
            app.now,
        ),
        (None, Some(PushStage::Planned | PushStage::Confirmed(_))) => {
            dialog.push = Some(PushStage::Confirmed(plan_push(app, judgement)));
            dialog.impact_note = PLANNING.into();
            app.modal = Some(Modal::Command(dialog));
            return Vec::new();
        }
    };
    if let Err(changed) = assessment.compare(&current) {
        dialog.impact = changed.lines();
        dialog.impact_note = "cancel and type the command again".into();
        dialog.answer = ConfirmInput::default();
        app.modal = Some(Modal::Command(dialog));
        return Vec::new();
    }
    let learnt = dialog.pattern.filter(|_| dialog.learn);
    let mut effects: Vec<Effect> = learnt
        .map(|pattern| learn(app, pattern))
        .into_iter()
        .collect();
    effects.extend(run(app, cleared));
    effects
}

/// Allows a pattern in this session immediately, and saves it for later sessions.
fn learn(app: &mut App, pattern: String) -> Effect {
    let existing = std::mem::take(&mut app.registry);
    app.registry = existing.and(Registry::parse(&pattern));
    Effect::Learn {
        pattern,
        why: "allowed in the console".into(),
    }
}

/// Runs the command that has passed the gate, in the terminal, in a new pane or for a diagnosis.
pub(crate) fn run(app: &mut App, cleared: Cleared) -> Vec<Effect> {
    let cleared = cleared.in_namespace(default_namespace(app).map(str::to_owned));
    let id = app.next_id();
    let Some(who) = requests::claim(app, id) else {
        return Vec::new();
    };
    let mut launch = app.interactive.launches.pop();
    if let Some((subject, inspection)) = launch.as_mut().and_then(|it| it.inspection.take()) {
        app.notify(format!("checking inside {} …", inspection.container));
        let run = Box::new(InspectionRun {
            cleared,
            who,
            subject,
            inspection,
            inventory: app.inventory.clone(),
        });
        app.outbox
            .push(Request::Interactive(InteractiveRequest::Inspect(run)));
        return Vec::new();
    }
    app.notes.begin_command(id, &cleared);
    if let Some(terminal) = launch.as_ref().and_then(|launch| launch.terminal) {
        app.interactive.running = launch;
        let run = Box::new(TerminalRun {
            id,
            cleared,
            who,
            terminal,
        });
        app.outbox
            .push(Request::Interactive(InteractiveRequest::Run(run)));
        return Vec::new();
    }
    let mut view = TextView::new(
        format!("$ {}", Masked::command(cleared.line())),
        ObjectRef::new(OUTPUT_KIND, "", &Masked::command(cleared.line())),
    );
    view.log = Some(LogState {
        id,
        containers: vec!["output".into()],
        follow: true,
        ..LogState::default()
    });
    app.stack.push(Screen::Text(Box::new(view)));
    vec![Effect::Run {
        id,
        cleared: Box::new(cleared),
        who,
    }]
}
