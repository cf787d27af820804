//! Draws the confirmation of a change: the gate's sections in the console's colours.

use ratatui::{
    Frame,
    layout::Rect,
    style::{Modifier, Style},
};

use super::{
    ConfirmDialog, Opener, command,
    dialog::{self, Content, DialogSection, MarkedLine},
    prompt,
};
use crate::{
    gate::{ImpactLevel, KeepOffer, Section, Statement, Tier, Topic, Work},
    tui::{
        app::App,
        masked_frame::as_typed,
        modal::operation::{keep, unpause},
        requests,
    },
};

/// Draws the dialog over the screen.
pub(in crate::tui::modal) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    dialog: &mut ConfirmDialog,
) {
    // the glass closes by itself
    dialog.follow_glass(app);
    let room = dialog::text_width(area);
    let mut scroll = dialog.scroll;
    let question = |unread| prompt::lines(app, dialog, room, unread);
    dialog::draw(
        frame,
        area,
        app,
        content(app, dialog),
        &mut scroll,
        question,
    );
    dialog.scroll = scroll;
}

fn content(app: &App, dialog: &ConfirmDialog) -> Content {
    let change = dialog.change.summary();
    let styled = |Section { topic, statements }| DialogSection {
        head: topic.heading(),
        lines: statements
            .iter()
            .map(|statement| line(app, dialog, topic, statement))
            .collect(),
    };
    let fix = match dialog.opener {
        Opener::Fix(id) => Some(id),
        Opener::User | Opener::Detour(_) => None,
    };
    let mut first_view = vec![requests::view::section(app, fix)];
    for section in change.first_view() {
        let is_undo = section.topic == Topic::Undo;
        first_view.push(styled(section));
        if is_undo && let Some(text) = protection(app, dialog) {
            first_view.push(DialogSection {
                head: "Safer",
                lines: vec![(None, text, app.theme.accent())],
            });
        }
    }
    first_view.extend(dialog.pause_offer().map(|offer| DialogSection {
        head: "To hold",
        lines: vec![(None, offer.describe(app), app.theme.accent())],
    }));
    let reason = dialog.stated_reason(app);
    if !reason.is_empty() {
        first_view.push(DialogSection {
            head: "Reason",
            lines: vec![(
                None,
                format!("{reason} (ctrl-r changes it)"),
                app.theme.text(),
            )],
        });
    }
    let details = dialog.shows_details.then(|| change.details());
    Content {
        // The override of the backup rule has to be typed, whatever the tier.
        tier: if change.is_rescue() && !change.is_destructive() {
            change.tier.min(Tier::Disrupt)
        } else if dialog.needs_typed_text() {
            change.tier.max(Tier::Destroy)
        } else {
            change.tier
        },
        title: app.localize(&change.title),
        context: change.context.clone(),
        first_view,
        details: details.into_iter().flatten().map(styled).collect(),
        keys: prompt::keys(dialog),
    }
}

/// Names the keys that protect the data before the change.
fn protection(app: &App, dialog: &ConfirmDialog) -> Option<String> {
    let keep = keep::offer(app, &dialog.change).map(|offer| match offer {
        KeepOffer::Volumes(pvcs) if pvcs.len() == 1 => "ctrl-k to keep the volume and go on",
        KeepOffer::Volumes(_) => "ctrl-k to keep the volumes and go on",
        KeepOffer::All => "ctrl-k to keep the data",
    });
    let back_up = dialog.backups.as_ref().map(|_| "ctrl-n to back up now");
    let unpause = unpause::offer(app, &dialog.change).map(|_| "ctrl-t to unpause it first");
    let keys: Vec<&str> = keep.into_iter().chain(back_up).chain(unpause).collect();
    (!keys.is_empty()).then(|| format!("Press {}.", keys.join(", or ")))
}

fn line(app: &App, dialog: &ConfirmDialog, topic: Topic, statement: &Statement) -> MarkedLine {
    let theme = &app.theme;
    let text = &statement.text;
    let (symbol_style, style) = match statement.level {
        Some(ImpactLevel::Loss) => (theme.broken(), theme.broken()),
        Some(ImpactLevel::Caution | ImpactLevel::Unknown) => (theme.warning(), theme.text()),
        _ => (theme.dim(), theme.text()),
    };
    // what is sent keeps its times in UTC
    let (text, style) = match topic {
        Topic::Command => (text.clone(), command_style(app, dialog)),
        Topic::Fields => (text.clone(), style),
        Topic::Scope if dialog.change.summary().is_typed => {
            (format!("{text}{}", command::namespace_note(app)), style)
        }
        Topic::Scope => (text.clone(), theme.dim()),
        _ => (app.localize(text), style),
    };
    (
        statement.symbol().map(|symbol| (symbol, symbol_style)),
        text,
        style,
    )
}

fn command_style(app: &App, dialog: &ConfirmDialog) -> Style {
    let bold = app.theme.text().add_modifier(Modifier::BOLD);
    match dialog.change.work() {
        // masking could hide the part of it that does harm
        Work::Command(command) if command.assessment.plan().is_none() => as_typed(bold),
        Work::Command(_) => bold,
        _ => app.theme.dim(),
    }
}
