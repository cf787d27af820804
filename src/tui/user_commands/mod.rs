//! Runs the user's own commands for the selected object, through the gate of typed commands.

mod fields;

use super::{
    app::{App, StartMode},
    interactive::run_arguments,
    keymap::action::KeyScope,
    navigation::key_scope,
    selection::current,
    widgets::key_hint::Key,
};
use crate::{
    domain::{
        ApiKind, ObjectRef, known_kind,
        user_command::{Placeholder, UserCommand, ValueError},
    },
    text::{fit, shell_word},
};

/// Maximum width of a command's name in the key hints.
const HINT_WIDTH: usize = 24;

/// Runs the command that has the same key as the one at `index` and applies to the selected object.
pub(super) fn run(app: &mut App, index: usize) {
    match prepare(app, index) {
        Ok((arguments, needs_terminal)) => run_arguments(app, arguments, needs_terminal),
        Err(refusal) => {
            app.notify(refusal.to_string());
        }
    }
}

/// Why a key ran no command.
#[derive(Debug, thiserror::Error)]
enum Refusal {
    #[error("your own commands need a live cluster, not a dump")]
    NotLive,
    #[error("nothing was run: select an object first")]
    NoObject,
    #[error("nothing was run for {0}: this key is for {1}")]
    Kind(String, String),
    #[error("{0} was not run for {1}: {2}")]
    Value(String, String, #[source] ValueError),
}

/// Returns the arguments of the command, and whether it needs the terminal.
fn prepare(app: &App, index: usize) -> Result<(Vec<String>, bool), Refusal> {
    if app.opening != StartMode::Live {
        return Err(Refusal::NotLive);
    }
    let object = current(app).ok_or(Refusal::NoObject)?;
    let kind = fields::api_kind(&app.inventory, &object);
    let all = app.keys.commands();
    let key = all.get(index).map(|command| &command.key);
    let on_key = || all.iter().filter(|command| Some(&command.key) == key);
    let Some(command) = on_key().find(|command| applies(command, &object, &kind)) else {
        let kinds: Vec<String> = on_key().map(|command| command.kinds.join(", ")).collect();
        return Err(Refusal::Kind(object.short(), kinds.join(", ")));
    };
    let value_of = |field: &Placeholder| fields::value(&app.inventory, &object, field);
    let arguments = command.run.iter();
    let arguments = arguments.map(|word| word.render(value_of, |value| shell_word(value) == value));
    let arguments = arguments
        .collect::<Result<_, _>>()
        .map_err(|err| Refusal::Value(command.name.clone(), object.short(), err))?;
    Ok((arguments, command.needs_terminal))
}

fn applies(command: &UserCommand, object: &ObjectRef, kind: &ApiKind) -> bool {
    // `services` never means a Knative Service
    let names_it = |name: &String| match known_kind(name) {
        Some(known) => known == object.kind,
        None => kind.matches_name(name),
    };
    command.kinds.is_empty() || command.kinds.iter().any(names_it)
}

/// Returns the key hints of the commands that apply to the selected object.
pub(super) fn hints(app: &App) -> Vec<Key<'_>> {
    let commands = app.keys.commands();
    let has_keys = matches!(key_scope(app), KeyScope::Lists | KeyScope::Guide);
    let is_possible = has_keys && !commands.is_empty() && app.opening == StartMode::Live;
    let Some(object) = is_possible.then(|| current(app)).flatten() else {
        return Vec::new();
    };
    let kind = fields::api_kind(&app.inventory, &object);
    let commands = commands.iter();
    commands
        .filter(|command| applies(command, &object, &kind))
        .map(|command| (command.key.as_str(), fit(&command.name, HINT_WIDTH)))
        .collect()
}
