//! Remappable key bindings. The help screen is generated from them.

pub(super) mod action;
pub(super) mod defaults;
pub(super) mod habits;
mod k9s;
mod listing;
mod parse;
mod user_commands;

use std::collections::BTreeMap;

use crossterm::event::KeyEvent;

use crate::domain::user_command::UserCommand;
use action::{Act, KeyScope};
use defaults::{BINDINGS, Binding};
use parse::{Code, canonical, of_event, parse};

/// An error in the configured key bindings.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// Unknown action.
    #[error("unknown action `{0}`; expected one of: {1}")]
    Action(String, String),
    /// Unknown key.
    #[error(
        "invalid key `{0}`: expected a character or a name such as enter, esc, tab, up or f5, optionally prefixed with ctrl-, alt- or shift-"
    )]
    Key(String),
    /// The key is bound to two actions.
    #[error("key `{0}` is bound to both {1} and {2}")]
    Taken(String, String, String),
}

/// Maps keys to actions.
#[derive(Clone, Debug)]
pub struct Keymap {
    by_key: BTreeMap<Code, Vec<(KeyScope, Act)>>,
    /// The keys of each action that has any. Hints show the first.
    shown: BTreeMap<Act, Vec<String>>,
    commands: Vec<UserCommand>,
    /// With the k9s preset, those of its shared keys that the user has left alone.
    k9s: Option<Vec<&'static k9s::SharedKey>>,
}

impl Keymap {
    /// Creates the default keymap with the user's overrides applied.
    ///
    /// # Errors
    /// Fails if an action or key is unknown, or if a key is bound to two actions on the same
    /// screen.
    pub fn new(changes: &BTreeMap<String, String>) -> Result<Self, KeyError> {
        Self::with_preset(&[], changes)
    }

    /// Like [`Self::new`], with the keys of k9s between the defaults and the user's.
    pub(crate) fn like_k9s(changes: &BTreeMap<String, String>) -> Result<Self, KeyError> {
        let is_changed = |act| {
            let mut names = changes.keys();
            Binding::of(act)
                .is_some_and(|binding| names.any(|name| name.eq_ignore_ascii_case(binding.name)))
        };
        let shared = k9s::SHARED_KEYS.iter();
        let shared = shared.filter(|key| !is_changed(key.usual) && !is_changed(key.special));
        Ok(Self {
            k9s: Some(shared.collect()),
            ..Self::with_preset(k9s::PRESET, changes)?
        })
    }

    fn with_preset(
        preset: &[(Act, &str)],
        changes: &BTreeMap<String, String>,
    ) -> Result<Self, KeyError> {
        let changes: BTreeMap<String, String> = changes
            .iter()
            .map(|(name, key)| (name.to_lowercase(), canonical(key)))
            .collect();
        let named = |name: &str| BINDINGS.iter().any(|binding| binding.name == name);
        if let Some(name) = changes.keys().find(|name| !named(name)) {
            let known: Vec<&str> = BINDINGS.iter().map(|binding| binding.name).collect();
            return Err(KeyError::Action(name.clone(), known.join(", ")));
        }
        let mut map = Self {
            by_key: BTreeMap::new(),
            shown: BTreeMap::new(),
            commands: Vec::new(),
            k9s: None,
        };
        // bind the user's keys first, so that they win over conflicting defaults
        let (overridden, defaults): (Vec<&Binding>, Vec<&Binding>) = BINDINGS
            .iter()
            .partition(|binding| changes.contains_key(binding.name));
        for binding in overridden {
            let key = changes.get(binding.name).map_or("", String::as_str);
            if let Some(taken) = map.bind(binding, key)? {
                let taken = taken.to_owned();
                let name = binding.name.to_owned();
                return Err(KeyError::Taken(key.into(), taken, name));
            }
        }
        for (act, key) in preset {
            if let Some(binding) = defaults.iter().find(|binding| binding.act == *act) {
                map.bind(binding, key)?;
            }
        }
        for binding in defaults {
            for key in binding.keys {
                map.bind(binding, key)?;
            }
        }
        Ok(map)
    }

    /// Binds a key to an action. If the key is taken, returns the name of the action that has it.
    fn bind(&mut self, binding: &Binding, key: &str) -> Result<Option<&'static str>, KeyError> {
        let code = parse(key).ok_or_else(|| KeyError::Key(key.into()))?;
        let existing = self.by_key.entry(code).or_default();
        let taken = existing
            .iter()
            .find(|(place, _)| place.overlaps(binding.place));
        if let Some((_, act)) = taken {
            return Ok(Some(Binding::of(*act).map_or("", |other| other.name)));
        }
        existing.push((binding.place, binding.act));
        let shown = self.shown.entry(binding.act);
        shown.or_default().push(key.to_owned());
        Ok(None)
    }

    /// Returns the actions whose keys were all rebound to other actions.
    pub fn keyless(&self) -> impl Iterator<Item = &'static str> {
        BINDINGS
            .iter()
            .filter(|binding| !binding.keys.is_empty() && !self.shown.contains_key(&binding.act))
            .map(|binding| binding.name)
    }

    /// Returns the action of a key in a scope.
    pub(super) fn act(&self, key: KeyEvent, place: KeyScope) -> Option<Act> {
        let bindings = self.by_key.get(&of_event(key)?)?;
        let at = |place: KeyScope| bindings.iter().find(move |(at, _)| at.overlaps(place));
        let here = match place {
            // a configuration may have given the key for pods to an action of the diagnosis
            KeyScope::Guide => at(KeyScope::Lists)
                .filter(|(_, act)| *act != Act::Pods)
                .or_else(|| at(KeyScope::Guide))
                .or_else(|| at(KeyScope::Texts)),
            KeyScope::Assistant => at(KeyScope::Assistant).or_else(|| at(KeyScope::Lists)),
            place => at(place),
        };
        here.map(|(_, act)| *act)
    }

    /// Returns the key to display for an action.
    pub(super) fn key(&self, act: Act) -> &str {
        self.keys(act).next().unwrap_or_default()
    }

    /// Returns all keys of an action.
    pub(super) fn keys(&self, act: Act) -> impl Iterator<Item = &str> {
        self.shown
            .get(&act)
            .into_iter()
            .flatten()
            .map(String::as_str)
    }

    /// Returns the key of the preset that has this action on some kinds.
    pub(super) fn shared_key(&self, act: Act) -> Option<&'static str> {
        let shared = self.shared_keys().find(|shared| shared.special == act)?;
        Some(shared.key)
    }

    /// Returns the shared keys that the user has not given to another action or to a command.
    fn shared_keys(&self) -> impl Iterator<Item = &'static k9s::SharedKey> {
        let all = self.k9s.iter().flatten().copied();
        all.filter(|shared| self.keys(shared.usual).any(|key| key == shared.key))
    }
}

#[cfg(test)]
mod tests {
    use crossterm::event::{KeyCode, KeyModifiers};

    use super::*;

    fn map(changes: &[(&str, &str)]) -> Result<Keymap, KeyError> {
        Keymap::new(
            &changes
                .iter()
                .map(|(name, key)| ((*name).into(), (*key).into()))
                .collect(),
        )
    }

    fn pressed(keys: &Keymap, letter: char, place: KeyScope) -> Option<Act> {
        keys.act(
            KeyEvent::new(KeyCode::Char(letter), KeyModifiers::NONE),
            place,
        )
    }

    #[test]
    fn default_bindings_do_not_conflict() {
        let mut map = Keymap {
            by_key: BTreeMap::new(),
            shown: BTreeMap::new(),
            commands: Vec::new(),
            k9s: None,
        };
        for binding in BINDINGS {
            for key in binding.keys {
                assert_eq!(map.bind(binding, key), Ok(None), "{key}");
            }
        }
    }

    #[test]
    fn key_can_have_another_action_in_text_views() {
        let keys = map(&[]).unwrap();
        assert_eq!(pressed(&keys, 'N', KeyScope::Lists), Some(Act::Namespace));
        assert_eq!(
            pressed(&keys, 'N', KeyScope::Texts),
            Some(Act::SearchPrevious)
        );
        assert_eq!(pressed(&keys, 'n', KeyScope::Lists), None);
        assert_eq!(pressed(&keys, 'c', KeyScope::Guide), Some(Act::Container));
        assert_eq!(pressed(&keys, 'w', KeyScope::Guide), Some(Act::WhatIf));
        assert!(map(&[("wrap", "s")]).is_ok(), "s sorts in tables only");
        assert!(matches!(
            map(&[("wrap", "q"), ("quit", "q")]),
            Err(KeyError::Taken(..))
        ));
    }

    #[test]
    fn keys_can_be_changed() {
        let keys = map(&[("quit", "ctrl-q")]).unwrap();
        assert_eq!(
            keys.act(
                KeyEvent::new(KeyCode::Char('q'), KeyModifiers::CONTROL),
                KeyScope::Lists
            ),
            Some(Act::Quit)
        );
        assert_eq!(
            keys.act(
                KeyEvent::new(KeyCode::Char('q'), KeyModifiers::NONE),
                KeyScope::Lists
            ),
            None
        );
        assert_eq!(
            keys.act(
                KeyEvent::new(KeyCode::Char('G'), KeyModifiers::SHIFT),
                KeyScope::Lists
            ),
            Some(Act::Bottom)
        );
        assert_eq!(
            keys.act(
                KeyEvent::new(KeyCode::BackTab, KeyModifiers::SHIFT),
                KeyScope::Lists
            ),
            Some(Act::PreviousPane)
        );
        let taken = map(&[("quit", "x")]).unwrap();
        assert_eq!(taken.keyless().collect::<Vec<_>>(), ["change"]);
        assert!(matches!(map(&[("quti", "x")]), Err(KeyError::Action(..))));
        assert!(matches!(map(&[("quit", "hyper-x")]), Err(KeyError::Key(_))));
        assert!(matches!(
            map(&[("quit", "x"), ("help", "x")]),
            Err(KeyError::Taken(..))
        ));
    }
}
