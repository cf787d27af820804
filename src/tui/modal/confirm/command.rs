//! Commands typed into the command bar: classifies them, asks for confirmation and shows their
//! output in a pane.

use crossterm::event::{KeyCode, KeyEvent};

use super::input::{Answer, Asks, Said};
use crate::{
    domain::ObjectRef,
    journal::Registry,
    redbutton::{
        Refusal, Shut,
        command::{
            Cleared, Judgement, UNCHECKED_DATA, Verdict, as_plan, clear, is_asked, judge_line,
            learnable, may_delete_unlisted_pvcs, objection, runs_freely, scales_stateful_set,
            typed_for,
        },
    },
    tui::{
        app::{App, Screen},
        modal::{self, Modal, Then, break_glass},
        msg::Effect,
        pager::log_view::{LogState, TextView},
    },
};

/// The confirmation dialog for a typed command whose impact has not been computed.
pub(crate) struct CommandAsk {
    /// The command line and its classification.
    pub judgement: Judgement,
    /// The user's input so far.
    pub answer: Answer,
    /// Why no impact is shown. Empty if the command is harmless.
    pub aside: String,
    /// The pattern that would allow this and similar commands from now on. `None` if the command
    /// always needs confirmation.
    pub pattern: Option<String>,
    /// Whether the user chose to allow the pattern.
    pub learn: bool,
}

impl CommandAsk {
    /// Whether the user must type a confirmation word.
    pub(in crate::tui::modal) fn wants_words(&self) -> bool {
        !typed_for(&self.judgement).is_empty()
    }

    /// Whether the glass has closed since the dialog opened.
    pub(in crate::tui::modal) fn is_behind_glass(&self, app: &App) -> bool {
        let context = &app.inventory.identity.context;
        let typed = &self.answer.typed;
        objection(&self.judgement, &app.glass, context, typed, app.now) == Some(Shut::Glass)
    }
}

/// Pseudo kind that identifies a pane with command output.
const OUTPUT: &str = "Command";

/// Whether a text pane shows the output of a command.
pub(crate) fn is_output(about: &ObjectRef) -> bool {
    &*about.kind == OUTPUT
}

/// Whether a screen shows a command that is still running.
pub(crate) fn is_running(screen: &Screen) -> bool {
    matches!(screen, Screen::Text(view)
        if is_output(&view.about) && view.log.as_ref().is_some_and(|log| !log.ended))
}

/// Classifies a command line and either runs it, or looks up its tool and then asks for
/// confirmation.
pub(crate) fn begin(app: &mut App, line: &str) -> Vec<Effect> {
    let judgement = judge_line(line, &app.registry);
    if runs_freely(&judgement) {
        return run_unasked(app, &judgement);
    }
    if app.glass.is_welded() {
        app.say(format!("read-only: not run ({})", judgement.why));
        return Vec::new();
    }
    // a shell line may start with a builtin or keyword instead of a tool
    if judgement.shell {
        return ask(app, line);
    }
    vec![Effect::FindTool(line.to_owned())]
}

/// Runs a command that needs no confirmation.
fn run_unasked(app: &mut App, judgement: &Judgement) -> Vec<Effect> {
    let context = app.inventory.identity.context.to_string();
    match clear(judgement, &app.glass, &context, "", app.now) {
        Ok(cleared) => run(app, cleared),
        Err(why) => {
            app.say(why.to_string());
            Vec::new()
        }
    }
}

/// Asks to break the glass if it is closed, then asks to confirm the command unless it is approved.
pub(crate) fn ask(app: &mut App, line: &str) -> Vec<Effect> {
    let judgement = judge_line(line, &app.registry);
    let context = app.inventory.identity.context.to_string();
    if app.glass.open_for(&context, app.now).is_none() {
        break_glass::ask(app, Some(Then::Command(line.to_owned())));
        return Vec::new();
    }
    let known = as_plan(&judgement, &app.inventory, &app.profile, app.now);
    // an approval does not cover data loss
    let deletes_data =
        scales_stateful_set(&judgement) && matches!(&known, Some(Ok(plan)) if plan.deletes_data());
    if !is_asked(&judgement) && !deletes_data {
        return run_unasked(app, &judgement);
    }
    let aside = match known {
        Some(Ok(plan)) => {
            let plan = app.rules.applied_to(plan);
            return modal::try_dry(app, plan);
        }
        Some(Err(why @ Refusal::Elsewhere(..))) => {
            app.say(format!("not run: {why}"));
            return Vec::new();
        }
        Some(Err(why)) => why.to_string(),
        None if judgement.verdict == Verdict::Allowed => String::new(),
        None if may_delete_unlisted_pvcs(&judgement) => UNCHECKED_DATA.into(),
        None => "impact unknown: the command runs as typed".into(),
    };
    let pattern = learnable(line, &app.registry);
    app.modal = Some(Modal::Command(Box::new(CommandAsk {
        pattern,
        learn: false,
        judgement,
        answer: Answer::default(),
        aside,
    })));
    Vec::new()
}

/// Handles a key in the dialog. The rules are the same as for any other change.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut ask: Box<CommandAsk>) -> Vec<Effect> {
    if break_glass::is_glass_key(app, key) && ask.is_behind_glass(app) {
        break_glass::ask(app, Some(Then::Command(ask.judgement.line)));
        return Vec::new();
    }
    let asks = Asks {
        words: ask.wants_words(),
        mild: false,
    };
    let learns = key.code == KeyCode::Char('a') && key.modifiers.is_empty();
    match ask.answer.press(key, asks) {
        Said::Cancel => {
            app.say("cancelled: nothing was run");
            return Vec::new();
        }
        Said::Confirm => return confirm(app, ask),
        Said::Nothing => {
            ask.learn ^= learns && ask.pattern.is_some() && ask.answer.calm.counts();
            app.modal = Some(Modal::Command(ask));
        }
    }
    Vec::new()
}

fn confirm(app: &mut App, mut ask: Box<CommandAsk>) -> Vec<Effect> {
    let context = app.inventory.identity.context.to_string();
    let typed = &ask.answer.typed;
    let Ok(cleared) = clear(&ask.judgement, &app.glass, &context, typed, app.now) else {
        ask.answer.refused();
        app.modal = Some(Modal::Command(ask));
        return Vec::new();
    };
    let learnt = ask.pattern.filter(|_| ask.learn);
    let mut effects: Vec<Effect> = learnt
        .map(|pattern| learn(app, pattern))
        .into_iter()
        .collect();
    effects.extend(run(app, cleared));
    effects
}

/// Allows a pattern in this session immediately, and saves it for later sessions.
fn learn(app: &mut App, pattern: String) -> Effect {
    let known = std::mem::take(&mut app.registry);
    app.registry = known.and(Registry::parse(&pattern));
    Effect::Learn {
        pattern,
        why: "allowed in the console".into(),
    }
}

/// Opens an output pane and runs the command.
pub(crate) fn run(app: &mut App, cleared: Cleared) -> Vec<Effect> {
    let id = app.next_id();
    app.notes.begin_command(id, &cleared);
    let mut view = TextView::new(
        format!("$ {}", cleared.line()),
        ObjectRef::new(OUTPUT, "", cleared.line()),
    );
    view.log = Some(LogState {
        id,
        containers: vec!["output".into()],
        follow: true,
        ..LogState::default()
    });
    app.stack.push(Screen::Text(Box::new(view)));
    let who = app.inventory.identity.user.to_string();
    vec![Effect::Run {
        id,
        cleared: Box::new(cleared),
        who,
    }]
}
