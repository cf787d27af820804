//! Commands typed into the command bar: judged, asked for, and their output in a pane.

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

/// The question before a typed command whose damage is not worked out.
pub(crate) struct CommandAsk {
    /// The line, and how it was judged.
    pub judgement: Judgement,
    /// What was answered so far.
    pub answer: Answer,
    /// Why nothing is said of its damage; empty where it does none.
    pub aside: String,
    /// What would allow this and its like from now on; nothing where it has to be asked for always.
    pub pattern: Option<String>,
    /// That is wanted.
    pub learn: bool,
}

impl CommandAsk {
    /// A word has to be typed.
    pub(in crate::tui::modal) fn wants_words(&self) -> bool {
        !typed_for(&self.judgement).is_empty()
    }

    /// The glass was closed meanwhile.
    pub(in crate::tui::modal) fn is_behind_glass(&self, app: &App) -> bool {
        let context = &app.inventory.identity.context;
        let typed = &self.answer.typed;
        objection(&self.judgement, &app.glass, context, typed, app.now) == Some(Shut::Glass)
    }
}

/// What a pane with the output of a command is about.
const OUTPUT: &str = "Command";

/// Whether a text is the output of a command.
pub(crate) fn is_output(about: &ObjectRef) -> bool {
    &*about.kind == OUTPUT
}

/// Whether a screen shows a command that has not ended yet.
pub(crate) fn is_running(screen: &Screen) -> bool {
    matches!(screen, Screen::Text(view)
        if is_output(&view.about) && view.log.as_ref().is_some_and(|log| !log.ended))
}

/// Judges a line; runs it, or asks once its tool is found.
pub(crate) fn begin(app: &mut App, line: &str) -> Vec<Effect> {
    let judgement = judge_line(line, &app.registry);
    if runs_freely(&judgement) {
        return run_unasked(app, &judgement);
    }
    if app.glass.is_welded() {
        app.say(format!("read-only: not run ({})", judgement.why));
        return Vec::new();
    }
    // a line for a shell may begin with a word of the shell's own
    if judgement.shell {
        return ask(app, line);
    }
    vec![Effect::FindTool(line.to_owned())]
}

/// Runs a command that needs no answer.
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

/// Asks for the glass where it is closed, then about the command where it is not approved.
pub(crate) fn ask(app: &mut App, line: &str) -> Vec<Effect> {
    let judgement = judge_line(line, &app.registry);
    let context = app.inventory.identity.context.to_string();
    if app.glass.open_for(&context, app.now).is_none() {
        break_glass::ask(app, Some(Then::Command(line.to_owned())));
        return Vec::new();
    }
    let known = as_plan(&judgement, &app.inventory, &app.profile, app.now);
    // an approval does not cover the loss of data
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
        None => "its impact is not known: it runs as typed".into(),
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

/// A key while the question stands there: the same rules as for every other change.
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

/// Allows a pattern in this console at once, and has it written down for the next.
fn learn(app: &mut App, pattern: String) -> Effect {
    let known = std::mem::take(&mut app.registry);
    app.registry = known.and(Registry::parse(&pattern));
    Effect::Learn {
        pattern,
        why: "allowed in the console".into(),
    }
}

/// Opens a pane for the output and has the command run.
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
