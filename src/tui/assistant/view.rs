//! Draws the assistant's screen: what would be sent, the progress, or the suggestion.

use ratatui::{
    Frame,
    layout::{Constraint, Layout, Rect},
    style::Style,
    text::Line,
    widgets::Paragraph,
};

use super::{
    protocol::{Disclosure, ModelSetup},
    state::{Question, Stage},
    suggestion_view,
};
use crate::{
    assistant::suggestion::LABEL,
    text::{age, clean, clean_whole, row},
    tui::{
        app::App,
        fix::view::section,
        keymap::action::Act,
        modal::confirm::dialog::MarkedLine,
        widgets::{more_lines, on_border, panel, rule},
    },
};

/// The two ways to configure an assistant.
const EXAMPLE: &str = r#"[assistant]
url = "http://localhost:11434/v1"   # any OpenAI-compatible server
model = "NAME"

# or a program that reads the question on standard input:
# command = ["PROGRAM", "ARGUMENT"]"#;

/// The lines of the screen.
#[derive(Default)]
pub(super) struct Content {
    /// They stay visible while the others scroll.
    pub pinned: Vec<Line<'static>>,
    pub lines: Vec<Line<'static>>,
    /// The index of the first line of the selected command or edit.
    pub selected: Option<usize>,
}

/// Draws the screen, and clamps its scroll offset.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &mut App, id: u64) {
    let Some(question) = app.questions.get(&id) else {
        return;
    };
    let (heading, state) = match question.stage {
        Stage::Answered(_) => (LABEL, "? not confirmed"),
        Stage::Consent(_) => ("Ask", "▲ nothing sent yet"),
        _ => ("Ask", ""),
    };
    let title = format!("{heading} · {}", clean(&question.subject.short()));
    let inner = panel(frame, area, &app.theme, &title, state, true);
    let mut content = content(app, question, usize::from(inner.width));
    let pinned = u16::try_from(content.pinned.len()).unwrap_or(u16::MAX);
    let heights = [Constraint::Length(pinned), Constraint::Min(1)];
    let [above, below] = Layout::vertical(heights).areas(inner);
    let height = usize::from(below.height);
    let overflow = content.lines.len().saturating_sub(height);
    let offset = match content.selected {
        Some(line) if question.reveals_selection => line.saturating_sub(height / 2),
        _ => question.offset,
    };
    let offset = offset.min(overflow);
    frame.render_widget(Paragraph::new(content.pinned), above);
    frame.render_widget(Paragraph::new(content.lines.split_off(offset)), below);
    if overflow > offset {
        let hint = more_lines(overflow - offset, app.keys.key(Act::Down));
        on_border(frame, inner, &hint, app.theme.dim());
    }
    if let Some(question) = app.questions.get_mut(&id) {
        (question.offset, question.reveals_selection) = (offset, false);
    }
}

fn content(app: &App, question: &Question, room: usize) -> Content {
    let theme = &app.theme;
    let lines = match &question.stage {
        Stage::Answered(suggestion) => {
            return suggestion_view::content(app, question, suggestion, room);
        }
        Stage::Consent(disclosure) => return consent(app, disclosure, room),
        Stage::NotConfigured(ways) => setup(app, ways, question.selected, room),
        Stage::Running(step, since) => {
            let step = format!("{step} · {}", age(Some(*since), app.now));
            let [cancel, back] = [Act::AskCancel, Act::Back].map(|act| app.keys.key(act));
            let keys = format!("{cancel} cancels; {back} leaves it running in the background");
            let lines = vec![
                (Some(("◌", theme.accent())), step, theme.text()),
                plain(keys, theme.dim()),
            ];
            section(app, "Progress", lines, room)
        }
        Stage::Failed(reason) => {
            let lines = vec![
                (Some(("✖", theme.broken())), reason.clone(), theme.text()),
                plain("The diagnosis is as it was.", theme.dim()),
            ];
            section(app, "No answer", lines, room)
        }
    };
    Content {
        lines,
        ..Content::default()
    }
}

fn consent(app: &App, disclosure: &Disclosure, room: usize) -> Content {
    let theme = &app.theme;
    let to = plain(&disclosure.destination, theme.warning());
    let size = format!("The whole message, {} bytes", disclosure.message.len());
    let pinned = [
        section(app, "Send to", vec![to], room),
        section(app, "", vec![plain(&disclosure.terms, theme.text())], room),
        vec![rule(theme, &size, room)],
    ];
    Content {
        pinned: pinned.concat(),
        lines: verbatim(&disclosure.message, theme.text(), room),
        selected: None,
    }
}

fn setup(app: &App, ways: &ModelSetup, selected: usize, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let file = ways.config_file.display();
    let paragraph = |head, text: String| section(app, head, vec![plain(text, theme.text())], room);
    let state = paragraph("Setup", "No model is set up, so nothing was sent.".into());
    let Some(chosen) = ways.choices.get(selected) else {
        let advice =
            format!("Install pi, llm or Ollama, or add this section to {file} and restart:");
        let example = verbatim(EXAMPLE, theme.dim(), room);
        return [state, paragraph("", advice), vec![Line::default()], example].concat();
    };
    let choices = ways.choices.iter().enumerate();
    let choices = choices
        .map(|(nth, choice)| suggestion_view::selectable(theme, nth == selected, &choice.label));
    let key = app.keys.key(Act::Open);
    let next = format!(
        "{key} saves this in {file}, and shows the question. It is sent only if you then agree."
    );
    [
        state,
        section(app, "Found", choices.collect(), room),
        section(
            app,
            "Uses",
            vec![plain(&chosen.destination, theme.dim())],
            room,
        ),
        paragraph("Next", next),
    ]
    .concat()
}

/// Renders a whole text with its indentation, one cell from the border.
pub(super) fn verbatim(text: &str, style: Style, room: usize) -> Vec<Line<'static>> {
    let mut out = Vec::new();
    for line in text.lines() {
        let line = clean_whole(line);
        let mut rest = &*line;
        loop {
            let part = row(rest, room.saturating_sub(2).max(1));
            out.push(Line::styled(format!(" {part}"), style));
            rest = &rest[part.len()..];
            rest = rest.strip_prefix(' ').unwrap_or(rest);
            if rest.is_empty() {
                break;
            }
        }
    }
    out
}

pub(super) fn plain(text: impl Into<String>, style: Style) -> MarkedLine {
    (None, text.into(), style)
}
