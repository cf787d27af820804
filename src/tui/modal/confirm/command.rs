//! Commands typed into the command bar: classifies them, asks for confirmation, and runs
//! them in a pane or in the terminal.

use std::sync::Arc;

use super::{ConfirmDialog, Opener};
use crate::{
    domain::ObjectRef,
    gate::{
        Change, Confirmation, DryRun, ImpactLevel, ImpactLine, OperationPlan, Origin, Refusal,
        Work,
        command::{
            Assessment, BrokenRule, Classification, ClearedCommand, TerminalUse, TypedCommand,
            broken_rules, judge_line, judge_words, learnable, runs_freely,
        },
    },
    inventory::Inventory,
    journal::Registry,
    mask::Masked,
    tui::{
        app::{App, Screen},
        channel::Job,
        edit, forwards,
        interactive::{
            launch::Launch,
            playbook,
            protocol::{InspectionRun, InteractiveRequest, TerminalRun},
        },
        modal::{start::start_dry_run, state::Modal},
        pager::state::{LogState, TextView},
        requests,
    },
};

const NEEDS_CONFIRMATION: &str = "not run: a requested command needs a confirmation";

/// Pseudo kind that identifies a pane with command output.
const OUTPUT_KIND: &str = "Command";

/// What is shown while the plan of a push is awaited.
pub(in crate::tui::modal) const ASKING_GIT: &str = "asking Git what is pushed";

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
pub(crate) fn begin(app: &mut App, typed: &str) {
    let classification = judge_line(typed.trim_start_matches('!').trim(), &app.registry);
    admit(app, Launch::new(classification, typed.starts_with("!!")));
}

/// Starts a command that is given as its arguments, which no shell interprets. It gets the terminal
/// if `terminal` is set or if it needs one; otherwise its output goes to a pane.
pub(crate) fn run_arguments(app: &mut App, arguments: Vec<String>, terminal: bool) {
    if arguments.iter().any(|argument| argument.contains('\0')) {
        app.notify("not run: an argument contains a NUL character");
        return;
    }
    let classification = judge_words(&arguments, &app.registry);
    admit(app, Launch::new(classification, terminal));
}

/// Either runs a command, or looks up its tool and then asks for confirmation.
fn admit(app: &mut App, launch: Launch) {
    let classification = launch.classification.clone();
    if forwards::start_typed(app, &classification) {
        return;
    }
    app.interactive.launches = vec![launch];
    if runs_freely(&classification) {
        let change = change_of(app, classification, Assessment::unknown(), DryRun::None);
        return run_without_confirmation(app, change);
    }
    if app.glass.is_welded() {
        let refusal = format!("read-only: not run ({})", classification.why);
        notify_with_rules(app, Some(refusal), &classification.line);
        return;
    }
    // a shell line may start with a builtin or keyword instead of a tool
    if classification.shell {
        return ask(app, &classification.line);
    }
    app.outbox.push(Job::FindTool(classification.line));
}

fn change_of(
    app: &App,
    classification: Classification,
    assessment: Assessment,
    dry_run: DryRun,
) -> Change<TypedCommand> {
    let command = TypedCommand {
        classification,
        assessment,
    };
    let broken = broken_rules(&command.classification.line, &app.profile.command_rules);
    let context = &app.inventory.identity.context;
    let mut change = command.into_change(context, default_namespace(app), dry_run);
    for line in broken.iter().flat_map(BrokenRule::lines) {
        change.add_note(line);
    }
    let launch = app.interactive.launches.last();
    match launch.and_then(|launch| launch.playbook.as_ref()) {
        Some(playbook) => playbook.describe(change),
        None => change,
    }
}

/// Shows a notice, and after it the profile's rules that a line breaks. For the steps without a dialog.
fn notify_with_rules(app: &mut App, notice: Option<String>, line: &str) {
    let broken = broken_rules(line, &app.profile.command_rules);
    let sentences = notice
        .into_iter()
        .chain(broken.iter().map(BrokenRule::describe));
    let sentences: Vec<String> = sentences.collect();
    if !sentences.is_empty() {
        app.notify(sentences.join(". "));
    }
}

fn assess(app: &App, classification: &Classification) -> Assessment {
    Assessment::of(
        classification,
        &inventory_for_commands(app),
        &app.profile,
        app.now,
    )
    .with_rules(&app.rules)
}

/// Runs a command that needs no confirmation.
fn run_without_confirmation(app: &mut App, change: Change<TypedCommand>) {
    if app.requests.is_open() {
        app.notify(NEEDS_CONFIRMATION);
        return;
    }
    match change.confirm(Confirmation::at_once(Origin::Console(&app.glass), app.now)) {
        Ok(authorized) => run(app, authorized),
        Err(refused) => {
            let (_, err) = *refused;
            app.notify(err.to_string());
        }
    }
}

/// Finds out what a command does, and then asks for whatever it needs.
pub(crate) fn ask(app: &mut App, line: &str) {
    let classification = app
        .interactive
        .select(line, &app.registry)
        .classification
        .clone();
    if TypedCommand::is_push(&classification) {
        let id = plan_push(app, &classification);
        app.modal = Some(Modal::PlanningPush(id, Box::new(classification)));
        return;
    }
    let assessment = assess(app, &classification);
    on_assessed(app, classification, assessment);
}

/// Starts the dry run if the command has one.
pub(super) fn on_assessed(app: &mut App, classification: Classification, assessment: Assessment) {
    if let Some(refusal @ Refusal::Elsewhere(..)) = assessment.refusal() {
        notify_with_rules(
            app,
            Some(format!("not run: {refusal}")),
            &classification.line,
        );
        return;
    }
    let change = change_of(app, classification, assessment, DryRun::None);

    let TypedCommand {
        classification,
        assessment,
    } = change.work();
    match assessment.plan() {
        Some(plan)
            if !change.runs_unasked(&app.glass, app.now)
                || assessment.depends_on_preflight(classification) =>
        {
            start_dry_run(app, plan.clone(), None);
        }
        _ => review(app, change),
    }
}

/// Continues with a command whose dry run has ended. That may have pinned the revision in its line.
pub(super) fn on_preflighted(app: &mut App, plan: OperationPlan, dry_run: DryRun) {
    let Some(launch) = app.interactive.launches.last() else {
        return;
    };
    let assessment = Assessment::Planned(Box::new(plan));
    let change = change_of(app, launch.classification.clone(), assessment, dry_run);
    review(app, change);
}

/// Opens the dialog, unless the command is approved.
fn review(app: &mut App, change: Change<TypedCommand>) {
    if change.runs_unasked(&app.glass, app.now) {
        notify_with_rules(app, None, &change.work().classification.line);
        if app.requests.is_open() {
            return app.notify(NEEDS_CONFIRMATION);
        }
        let unseen = ConfirmDialog::new(app, change.any(Work::Command), Opener::User);
        return super::replan::request(app, unseen);
    }
    let command = change.work().clone();
    let needs = change.needs().clone();
    let mut dialog = ConfirmDialog::new(app, change.any(Work::Command), Opener::User);
    if command.assessment.plan().is_none() {
        let classification = &command.classification;
        let can_be_approved = needs.can_be_approved
            && needs.confirmation
            && !app.requests.is_open()
            && broken_rules(&classification.line, &app.profile.command_rules).is_empty();
        let pattern = if can_be_approved {
            learnable(&classification.line, &app.registry)
        } else {
            None
        };
        dialog.approval = pattern.map(|pattern| (pattern, false));
        dialog.id = edit::update::find_for_command(app, classification).unwrap_or(dialog.id);
    }
    let launch = app.interactive.launches.last();
    if launch.is_some_and(|launch| launch.terminal == Some(TerminalUse::Shell)) {
        let text = "commands that you type in the shell are neither checked nor journalled";
        dialog
            .change
            .add_note(ImpactLine::new(ImpactLevel::Unknown, text));
    }
    super::show(app, dialog);
}

/// Requests the plan of a typed push. Returns the ID of the request.
fn plan_push(app: &mut App, classification: &Classification) -> u64 {
    let id = app.next_id();
    let inventory = Box::new(app.inventory.clone());
    let request = Job::PlanPush(id, inventory, Box::new(classification.clone()));
    app.outbox.push(request);
    id
}

/// Continues with the plan of a typed push. Without one, it has its whole reach.
pub(crate) fn on_push_planned(app: &mut App, id: u64, found: Option<Assessment>) {
    match app.modal.take() {
        Some(Modal::PlanningPush(awaited, classification)) if awaited == id => {
            let assessment = found.unwrap_or_else(|| assess(app, &classification));
            on_assessed(app, *classification, assessment);
        }

        other => {
            app.modal = other;
        }
    }
}

/// Allows a pattern in this session immediately, and saves it for later sessions.
pub(super) fn learn(app: &mut App, pattern: String) {
    let existing = std::mem::take(&mut app.registry);
    app.registry = existing.and(Registry::parse(&pattern));
    app.outbox.push(Job::Learn {
        pattern,
        reason: "allowed in the console".into(),
    });
}

/// Runs the command that has passed the gate, in the terminal, in a new pane or for a diagnosis.
pub(crate) fn run(app: &mut App, cleared: ClearedCommand) {
    let id = app.next_id();
    let Some(who) = requests::claim(app, id) else {
        return;
    };
    let mut launch = app.interactive.launches.pop();
    if let Some((subject, inspection)) = launch.as_mut().and_then(|launch| launch.inspection.take())
    {
        app.notify(format!("checking inside {} …", inspection.container));
        let run = Box::new(InspectionRun {
            cleared,
            who,
            subject,
            inspection,
            inventory: app.inventory.clone(),
        });
        app.outbox
            .push(Job::Interactive(InteractiveRequest::Inspect(run)));
        return;
    }
    if let Some(started) = launch.as_mut().and_then(|launch| launch.playbook.take()) {
        playbook::on_started(app, id, *started);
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
            .push(Job::Interactive(InteractiveRequest::Run(run)));
        return;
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
    if !crate::tui::diagnosis::steps::claim(app, id, cleared.line()) {
        app.stack.push(Screen::Text(Box::new(view)));
    }
    app.outbox.push(Job::Run {
        id,
        cleared: Box::new(cleared),
        who,
    });
}
