//! Binds the keys of the user's own commands.

use std::collections::BTreeMap;

use crossterm::event::KeyModifiers;

use super::{
    KeyError, Keymap,
    action::{Act, KeyScope},
    defaults::BINDINGS,
    parse::{Code, canonical, parse},
};
use crate::domain::user_command::UserCommand;

/// A key of a command that cannot be bound.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum CommandKeyError {
    #[error(transparent)]
    Key(#[from] KeyError),
    #[error("key `{0}` cannot run a command: {1}")]
    Unusable(String, &'static str),
    #[error("key `{0}` is also bound to `{1}` under [keys]: expected a key of its own")]
    Action(String, &'static str),
    #[error("key `{0}` also runs `{1}`: expected another key, or `kinds` that do not overlap")]
    Command(String, String),
}

impl Keymap {
    /// Adds the user's commands. Their keys win over the defaults, but not over `changes`, from
    /// which the keymap was created. An error comes with the index of its command.
    pub(crate) fn with_commands(
        mut self,
        changes: &BTreeMap<String, String>,
        commands: Vec<UserCommand>,
    ) -> Result<Self, (usize, CommandKeyError)> {
        for (at, command) in commands.into_iter().enumerate() {
            self.bind_command(changes, command)
                .map_err(|err| (at, err))?;
        }
        Ok(self)
    }

    fn bind_command(
        &mut self,
        changes: &BTreeMap<String, String>,
        mut command: UserCommand,
    ) -> Result<(), CommandKeyError> {
        command.key = canonical(&command.key);
        let key = command.key.clone();
        let code = parse(&key).ok_or_else(|| KeyError::Key(key.clone()))?;
        if let Some(reason) = unusable(&code) {
            return Err(CommandKeyError::Unusable(key, reason));
        }
        let mut earlier = self.commands.iter();
        if let Some(other) = earlier.find(|other| other.key == key && other.overlaps(&command)) {
            return Err(CommandKeyError::Command(key, other.name.clone()));
        }
        let mut bound = self.by_key.remove(&code).unwrap_or_default();
        let taken = bound
            .iter()
            .position(|(scope, _)| scope.overlaps(KeyScope::Lists));
        let displaced = taken.map(|at| bound.remove(at)).map(|(_, act)| act);
        if let Some(binding) = BINDINGS.iter().find(|other| Some(other.act) == displaced) {
            if changes
                .keys()
                .any(|name| name.eq_ignore_ascii_case(binding.name))
            {
                return Err(CommandKeyError::Action(key, binding.name));
            }
            // the action is shown with the next of its keys, if it has one
            let keys = self.shown.entry(binding.act).or_default();
            keys.retain(|other| *other != key);
            if keys.is_empty() {
                self.shown.remove(&binding.act);
            }
        }
        bound.push((KeyScope::Lists, Act::UserCommand(self.commands.len())));
        self.by_key.insert(code, bound);
        self.commands.push(command);
        Ok(())
    }

    /// The user's commands, in the order of the configuration.
    pub(in crate::tui) fn commands(&self) -> &[UserCommand] {
        &self.commands
    }
}

/// Returns why a key never reaches a command, if so.
fn unusable((name, modifiers): &Code) -> Option<&'static str> {
    let modifiers = KeyModifiers::from_bits_truncate(*modifiers);
    let is_control = modifiers.contains(KeyModifiers::CONTROL);
    match name.as_str() {
        _ if name.chars().count() > 1 => None,
        _ if modifiers.contains(KeyModifiers::SHIFT) => {
            Some("expected the shifted character itself, such as `L`")
        }
        "c" if is_control => Some("it always quits"),
        "i" | "m" | "[" if is_control => Some("terminals send it as tab, enter or esc"),
        _ => None,
    }
}
