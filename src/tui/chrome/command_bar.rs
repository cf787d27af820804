//! The input line: a filter, a search, or a command with completion and history.

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::{
    Frame,
    layout::Rect,
    text::{Line, Span},
    widgets::Clear,
};

use super::{
    footer::draw_upwards,
    help, paste, picker,
    state::{Input, InputKind},
};
use crate::{
    domain::Kind,
    gate::command::is_known_tool,
    text::{clean, width},
    tui::{
        app::{App, Screen},
        capacity, forwards, memory,
        modal::confirm::command,
        navigation::{close_screens, quit, zoom},
        pager::{self, journal, logs},
        requests,
        resources::{
            aliases::{self, Command},
            names,
            open::{is_table_line, open},
        },
        table::{
            id::TableId,
            update::{edit_filter, set_filter, set_namespace},
        },
        widgets::{Caret, entry},
    },
};

/// Command-bar words that do not open a table.
const COMMANDS: [&str; 9] = [
    "ns", "ctx", "capacity", "logs", "journal", "forwards", "requests", "help", "quit",
];

/// Opens the input line.
pub(crate) fn begin(app: &mut App, kind: InputKind) {
    let text = match (kind, app.stack.last()) {
        // start from the current filter so that it can be edited
        (InputKind::Filter, Some(Screen::Table(table))) => table.filter.text.clone(),
        (InputKind::Filter, Some(Screen::Capacity(screen))) => screen.filter().to_owned(),
        _ => String::new(),
    };
    app.input = Some(Input {
        kind,
        text,
        caret: Caret::default(),
        completed: None,
        recalled: None,
    });
}

/// Opens the filter of a table, or the search of a text view.
pub(crate) fn begin_filter(app: &mut App) {
    match app.stack.last() {
        Some(Screen::Text(_)) => begin(app, InputKind::Search),
        Some(Screen::Table(_) | Screen::Capacity(_)) => begin(app, InputKind::Filter),
        Some(Screen::Detail(_) | Screen::Guide(_) | Screen::Fix(_) | Screen::Assistant(_)) => {}
        None => {
            zoom(app, app.pane);
            begin(app, InputKind::Filter);
        }
    }
}

/// Handles a key while the input line is open.
pub(crate) fn key(app: &mut App, key: KeyEvent) {
    let Some(input) = &mut app.input else {
        return;
    };
    if matches!(
        key.code,
        KeyCode::Tab | KeyCode::BackTab | KeyCode::Up | KeyCode::Down
    ) {
        input.caret = Caret::default();
    }
    match key.code {
        KeyCode::Esc => cancel(app),
        KeyCode::Enter => finish(app),
        KeyCode::Tab => complete(app, true),
        KeyCode::BackTab => complete(app, false),
        KeyCode::Up => recall(app, true),
        KeyCode::Down => recall(app, false),
        KeyCode::Backspace if input.text.is_empty() => app.input = None,
        _ if input.caret.edit(&mut input.text, key) => on_edit(app),
        _ => {}
    }
}

/// Appends pasted text to the input line, if it is open. A refused paste closes the line, so that
/// Enter cannot run the start of a command.
pub(crate) fn paste(app: &mut App, text: &str) {
    let Some(input) = &mut app.input else { return };
    let (before, after) = input.caret.split(&input.text);
    let joined = match input.kind {
        InputKind::Command => paste::into_command(before, text),
        _ => paste::into_text(before, text),
    };
    match joined {
        Ok(line) => {
            input.text = line + after;
            on_edit(app);
        }
        Err(err) => {
            app.input = None;
            app.notify(err.to_string());
        }
    }
}

/// Handles an edit of the line. Filters and searches are applied immediately.
fn on_edit(app: &mut App) {
    let page = app.page;
    let Some(input) = &mut app.input else { return };
    input.completed = None;
    input.recalled = None;
    let kind = input.kind;
    let text = input.text.clone();
    match (kind, app.stack.last_mut()) {
        (InputKind::Filter, Some(Screen::Capacity(screen))) => screen.set_filter(&text),
        (InputKind::Filter, _) => edit_filter(app, &text),
        (InputKind::Log(kind), _) => pager::input::on_edit(app, kind, &text),
        // as in k9s, `/!healthz` hides lines
        (InputKind::Search, Some(Screen::Text(view)))
            if view.log.is_some() && text.starts_with('!') =>
        {
            pager::input::begin_filter(app, &text);
            on_edit(app);
        }
        (InputKind::Search, Some(Screen::Text(view))) => drop(view.search(&text, page)),
        _ => {}
    }
}

fn cancel(app: &mut App) {
    let kind = app.input.take().map(|input| input.kind);
    match (kind, app.stack.last_mut()) {
        (Some(InputKind::Filter), Some(Screen::Capacity(screen))) => screen.set_filter(""),
        (Some(InputKind::Filter), _) => set_filter(app, ""),
        (Some(InputKind::Log(kind)), _) => pager::input::on_edit(app, kind, ""),
        (Some(InputKind::Search), Some(Screen::Text(view))) => drop(view.search("", 0)),
        _ => {}
    }
}

fn finish(app: &mut App) {
    let page = app.page;
    let Some(input) = app.input.take() else {
        return;
    };
    match input.kind {
        InputKind::Filter => set_filter(app, &input.text),
        InputKind::Log(kind) => pager::input::finish(app, kind, input.text),
        InputKind::Search => {
            if let Some(Screen::Text(view)) = app.stack.last_mut()
                // the search already ran while typing; Enter keeps the current match
                && view.search_term() != input.text.to_lowercase()
            {
                view.search(&input.text, page);
            }
        }
        InputKind::Command => {
            let line = input.text.trim().to_owned();
            memory::note_command(app, &line);
            command(app, &line);
        }
    }
}

/// Puts an older or newer history entry into the line.
fn recall(app: &mut App, older: bool) {
    let Some(input) = app
        .input
        .as_mut()
        .filter(|input| input.kind == InputKind::Command)
    else {
        return;
    };
    let (at, typed) = match input.recalled.take() {
        Some((at, typed)) => (Some(at), typed),
        None => (None, input.text.clone()),
    };
    let next = match (at, older) {
        (None, true) => Some(0),
        (Some(at), true) => Some((at + 1).min(app.history.len() - 1)),
        (Some(at), false) => at.checked_sub(1),
        (None, false) => None,
    };
    let line = next.and_then(|at| Some((at, app.history.iter().rev().nth(at)?)));
    match line {
        Some((at, line)) => {
            input.text.clone_from(line);
            input.recalled = Some((at, typed));
        }
        None => input.text = typed,
    }
    input.completed = None;
}

/// Puts the next completion into the line.
fn complete(app: &mut App, forwards: bool) {
    let Some(input) = &app.input else { return };
    let (at, from) = match &input.completed {
        Some((at, typed)) => (Some(*at), typed.clone()),
        None => (None, input.text.clone()),
    };
    let found = completions(app, &from);
    let Some(last) = found.len().checked_sub(1) else {
        return;
    };
    let next = match (at, forwards) {
        (None, true) => 0,
        (None, false) => last,
        (Some(at), true) => (at + 1) % found.len(),
        (Some(at), false) => at.checked_sub(1).unwrap_or(last),
    };
    if let Some(input) = &mut app.input {
        input.text = found[next].clone();
        input.completed = Some((next, from));
    }
}

/// Returns the completions for the typed text.
fn completions(app: &App, typed: &str) -> Vec<String> {
    let kind = app.input.as_ref().map(|input| input.kind);
    if kind != Some(InputKind::Command) {
        return Vec::new();
    }
    match typed.split_once(' ') {
        Some((word @ ("ns" | "namespace"), rest)) => {
            let names = picker::namespace_names(app).into_iter();
            names
                .filter(|name| name.starts_with(rest.trim_start()))
                .map(|name| format!("{word} {name}"))
                .collect()
        }
        Some((word @ ("ctx" | "context"), rest)) => app
            .contexts
            .iter()
            .filter(|name| name.starts_with(rest.trim_start()))
            .map(|name| format!("{word} {name}"))
            .collect(),
        Some(_) => namespace_completions(app, typed),
        None => word_completions(app, typed),
    }
}

/// Completes the value of `-n` at the end of a line.
fn namespace_completions(app: &App, typed: &str) -> Vec<String> {
    let (before, start) = typed.rsplit_once(' ').unwrap_or_default();
    if !before.ends_with(" -n") && !before.ends_with(" --namespace") {
        return Vec::new();
    }
    let names = picker::namespace_names(app).into_iter();
    names
        .filter(|name| name.starts_with(start))
        .map(|name| format!("{before} {name}"))
        .collect()
}

/// Returns the words that start with `typed`: tables first, then commands, then other kinds. If
/// there are none, returns the aliases that do.
fn word_completions(app: &App, typed: &str) -> Vec<String> {
    let matches = |word: &&str| word.starts_with(typed);
    let mut found: Vec<String> = words().filter(matches).map(str::to_owned).collect();
    let offered: Vec<_> = found
        .iter()
        .filter_map(|word| TableId::named(word))
        .collect();
    let is_new = |name: &String| TableId::named(name).is_none_or(|view| !offered.contains(&view));
    found.extend(names::completions(app, typed).into_iter().filter(is_new));
    if found.is_empty() {
        found.extend(TableId::aliases().filter(matches).map(str::to_owned));
    }
    found
}

/// Returns the command-bar words that do not depend on discovery.
fn words() -> impl Iterator<Item = &'static str> {
    let kinds = Kind::ALL
        .iter()
        .map(|kind| kind.resource().plural)
        .filter(|plural| matches!(TableId::named(plural), Some(TableId::Custom(_))));
    TableId::words().chain(COMMANDS).chain(kinds)
}

/// Whether a line with this first word runs a program.
pub(crate) fn runs_program(app: &App, word: &str, rest: &str) -> bool {
    word.starts_with('!') || (is_known_tool(word) && !is_table_line(app, word, rest))
}

/// Runs a command-bar line.
pub(crate) fn command(app: &mut App, line: &str) {
    let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
    let rest = rest.trim();
    match (word, rest) {
        ("", _) => {}
        ("q" | "quit", _) => quit(app),
        ("help", _) => help::open(app),
        ("logs" | "log", _) => logs::command::run(app, rest),
        ("capacity", "") => capacity::refresh::open(app),
        ("capacity", _) => app.notify(":capacity takes no arguments"),
        ("journal", _) => journal::open(app, None),
        ("forwards" | "pf", _) => forwards::list::open(app),
        ("requests", _) => requests::list::open(app),
        ("ns" | "namespace", "") => picker::namespaces(app),
        ("ns" | "namespace", "all" | "*") => set_namespace(app, None),
        ("ns" | "namespace", name) => picker::go_to_namespace(app, name),
        ("ctx" | "context", "") => picker::contexts(app),
        ("ctx" | "context", name) => picker::go_to_context(app, name.to_owned()),
        (word, _) if runs_program(app, word, rest) => command::begin(app, line),
        (word, _) if names::is_kind(app, word) => open(app, word, rest),
        (word, _) => match aliases::command(word) {
            Some(Command::Quit) => quit(app),
            Some(Command::Help) => help::open(app),
            Some(Command::Aliases) => help::open_tables(app),
            Some(Command::Contexts) => command(app, &format!("ctx {rest}")),
            Some(Command::Forwards) => forwards::list::open(app),
            Some(Command::Overview) => close_screens(app),
            None => open(app, word, rest),
        },
    }
}

/// Draws the input line over the last row of the screen, with its completions above it.
pub(crate) fn draw(frame: &mut Frame<'_>, last: Rect, app: &App) {
    let Some(input) = &app.input else { return };
    let is_command = input.kind == InputKind::Command;
    let mark = match input.kind {
        InputKind::Command => " :",
        InputKind::Filter | InputKind::Search => " /",
        InputKind::Log(kind) => kind.prompt(),
    };
    let mark = Span::styled(mark, app.theme.accent());
    // a pasted command can have line breaks between quotes
    let text = input.text.replace('\n', "↵");
    let typed = (text.as_str(), Some(input.caret.position(&text)));
    let width = usize::from(last.width);
    let lines = entry(&app.theme, mark, typed, app.theme.text(), width);
    let line = draw_upwards(frame, last, app, lines);
    if is_command {
        draw_completions(frame, line, app, input);
    }
}

fn draw_completions(frame: &mut Frame<'_>, line: Rect, app: &App, input: &Input) {
    let (at, typed) = match &input.completed {
        Some((at, typed)) => (Some(*at), typed.as_str()),
        None => (None, input.text.as_str()),
    };
    let found = completions(app, typed);
    if found.is_empty() || line.y == 0 {
        return;
    }
    let room = usize::from(line.width).saturating_sub(2);
    let key = Span::styled(" tab ", app.theme.accent());
    let mut used = key.width();
    let mut spans = vec![key];
    // start at the selected completion so that it is always visible
    for (index, text) in found.iter().enumerate().skip(at.unwrap_or(0)) {
        let word = clean(text.rsplit(' ').next().unwrap_or(text)).into_owned();
        used += width(&word) + 2;
        if used > room {
            spans.push(Span::styled("…", app.theme.dim()));
            break;
        }
        let style = if at == Some(index) {
            app.theme.accent()
        } else {
            app.theme.dim()
        };
        spans.push(Span::styled(word, style));
        spans.push(Span::raw("  "));
    }
    let area = Rect {
        y: line.y - 1,
        height: 1,
        ..line
    };
    frame.render_widget(Clear, area);
    frame.render_widget(Line::from(spans), area);
}
