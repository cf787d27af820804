//! The confirmation dialog for a plan, from the dry run to execution.

use crossterm::event::KeyEvent;

use super::{
    command,
    input::{Answer, Asks, Said},
};
use crate::{
    redbutton::{Confirmed, DryRun, Plan, Preflighted, Shut, Tier},
    tui::{
        app::App,
        modal::{Modal, Then, break_glass},
        msg::Effect,
    },
};

/// State of the confirmation dialog for a plan.
pub(crate) struct Ask {
    /// The plan and the result of its dry run.
    pub preflighted: Preflighted,
    /// The user's input so far.
    pub answer: Answer,
}

impl Ask {
    /// Whether `y` alone confirms the change.
    pub(in crate::tui::modal) fn is_mild(&self) -> bool {
        self.preflighted.plan().tier <= Tier::Nudge
    }

    /// Whether the user must type a confirmation text.
    pub(in crate::tui::modal) fn wants_words(&self) -> bool {
        !self.preflighted.plan().typed().is_empty() && !self.is_refused()
    }

    /// Whether the server rejected the dry run, so that there is nothing to confirm.
    pub(in crate::tui::modal) fn is_refused(&self) -> bool {
        matches!(self.preflighted.dry_run(), DryRun::Refused(_))
    }

    /// Returns the plan if the closed glass blocks it.
    pub(in crate::tui::modal) fn behind_glass(&self, app: &App) -> Option<&Plan> {
        let held = &self.preflighted;
        let shut = held.objection(&app.glass, &self.answer.typed, app.now);
        (shut == Some(Shut::Glass)).then(|| held.plan())
    }
}

/// Opens the dialog after the dry run has finished.
pub(crate) fn open(app: &mut App, plan: Plan, dry_run: DryRun) {
    app.modal = Some(Modal::Ask(Box::new(Ask {
        preflighted: Preflighted::new(plan, dry_run, app.now),
        answer: Answer::default(),
    })));
}

/// Handles a key in the dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut ask: Box<Ask>) -> Vec<Effect> {
    if break_glass::is_glass_key(app, key)
        && let Some(plan) = ask.behind_glass(app)
    {
        let plan = Box::new(plan.clone());
        break_glass::ask(app, Some(Then::Plan(plan)));
        return Vec::new();
    }
    let asks = Asks {
        words: ask.wants_words(),
        mild: ask.is_mild(),
    };
    match ask.answer.press(key, asks) {
        Said::Cancel => {
            app.say("cancelled: nothing was changed");
            return Vec::new();
        }
        Said::Confirm => return confirm(app, *ask),
        Said::Nothing => {
            ask.answer.proceed &= !ask.is_refused();
            app.modal = Some(Modal::Ask(ask));
        }
    }
    Vec::new()
}

fn confirm(app: &mut App, ask: Ask) -> Vec<Effect> {
    let Ask {
        preflighted,
        mut answer,
    } = ask;
    match preflighted.confirm(&app.glass, &answer.typed, app.now) {
        Ok(confirmed) if confirmed.plan().runs_as_typed => command::run(app, confirmed.into()),
        Ok(confirmed) => vec![execute(confirmed, app)],
        Err(back) => {
            answer.refused();
            app.modal = Some(Modal::Ask(Box::new(Ask {
                preflighted: back.0,
                answer,
            })));
            Vec::new()
        }
    }
}

fn execute(confirmed: Confirmed, app: &mut App) -> Effect {
    let id = app.next_id();
    app.tray.begin(id, confirmed.plan(), app.now);
    app.notes
        .begin_plan(id, confirmed.plan(), confirmed.reason());
    Effect::Execute {
        id,
        confirmed: Box::new(confirmed),
        who: app.inventory.identity.user.to_string(),
    }
}
