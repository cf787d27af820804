//! Finds the plays that apply to a guest.

use std::rc::Rc;

use serde_json::Value;

use super::{
    files::{File, Files, Position, extension, is_foreign},
    host::{GuestIdentity, Host},
    variable::{Meaning, scalar},
};
use crate::domain::{
    CompactSort, Guest, Play,
    edit::{FieldPath, PathStep},
};

/// A file of plays.
pub(super) struct Playbook {
    pub file: Rc<File>,
    /// The `hosts` pattern of each play.
    patterns: Vec<(String, FieldPath)>,
    /// The variables and module arguments that name a guest.
    mentions: Vec<(GuestIdentity, FieldPath)>,
}

/// How a play refers to a guest, the most specific way first.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reference {
    Host,
    Mention,
    Group,
    /// This variable selects the hosts.
    Variable(String),
    All,
}

/// Returns the most specific play of each playbook that applies to a guest or to its host.
pub(super) fn plays(playbooks: &[Playbook], guest: &Guest, host: Option<&Host>) -> Vec<Play> {
    let mut found: Vec<_> = playbooks
        .iter()
        .filter_map(|playbook| Some((playbook.reference(guest, host)?, &playbook.file)))
        .collect();
    found.compact_sort_by_key(|((reference, _), _)| reference.clone());
    let play = |((reference, path), file): ((Reference, &FieldPath), &Rc<File>)| Play {
        at: Position::Field(file.clone(), path.clone()).line(),
        extra_variable: match (reference, host) {
            (Reference::Variable(name), Some(host)) => Some(format!("{name}={}", host.name)),
            _ => None,
        },
    };
    found.into_iter().map(play).collect()
}

impl Playbook {
    /// Reads the playbooks of a checkout. A file that cannot be read is not known to be one.
    pub(super) fn all(files: &Files) -> Vec<Self> {
        let names = files.names().filter(|name| !is_foreign(name));
        names
            .filter(|name| matches!(extension(name), "yml" | "yaml"))
            .filter_map(|name| Self::parse(files.read(name).ok()?))
            .collect()
    }

    fn parse(file: Rc<File>) -> Option<Self> {
        let is_manifest = file
            .text
            .lines()
            .any(|line| line.starts_with("apiVersion:"));
        if is_manifest || !file.text.contains("hosts:") {
            return None;
        }
        let document = file.document().ok()?;
        let mut playbook = Self {
            file,
            patterns: Vec::new(),
            mentions: Vec::new(),
        };
        for (index, play) in document.as_array()?.iter().enumerate() {
            let pattern = match &play["hosts"] {
                Value::String(pattern) => pattern.clone(),
                Value::Array(terms) => Vec::from_iter(terms.iter().filter_map(scalar)).join(","),
                _ => continue,
            };
            let mut path = FieldPath(vec![PathStep::Index(index)]);
            playbook.add_mentions(play, &mut path);
            playbook.patterns.push((pattern, path.keys(&["hosts"])));
        }
        Some(playbook)
    }

    fn add_mentions(&mut self, value: &Value, path: &mut FieldPath) {
        let children: Vec<(PathStep, &Value)> = match value {
            Value::Object(fields) => fields
                .iter()
                .map(|(key, child)| (PathStep::Key(key.clone()), child))
                .collect(),
            Value::Array(items) => (0..).map(PathStep::Index).zip(items).collect(),
            _ => {
                if let Some(PathStep::Key(name)) = path.0.last()
                    && let Some((meaning, text)) = Meaning::of(name).zip(scalar(value))
                {
                    let mut identity = GuestIdentity::default();
                    identity.add(meaning, &text);
                    self.mentions.push((identity, path.clone()));
                }
                return;
            }
        };
        for (step, child) in children {
            path.0.push(step);
            self.add_mentions(child, path);
            path.0.pop();
        }
    }

    /// Returns how its plays select a host, and the patterns of the plays that do not. A play that only
    /// mentions the guest runs on another host.
    pub(super) fn selection(&self, host: &Host) -> Option<(Reference, Vec<String>)> {
        if host.at.file().checkout != self.file.checkout {
            return None;
        }
        let patterns = || self.patterns.iter().map(|(pattern, _)| pattern);
        let reference = patterns()
            .filter_map(|pattern| select(pattern, host))
            .min()?;
        let skipped = patterns().filter(|pattern| select(pattern, host).is_none());
        Some((reference, skipped.cloned().collect()))
    }

    fn reference(&self, guest: &Guest, host: Option<&Host>) -> Option<(Reference, &FieldPath)> {
        let host = host.filter(|host| host.at.file().checkout == self.file.checkout);
        let patterns = self.patterns.iter();
        let selecting = patterns.filter_map(|(pattern, at)| Some((select(pattern, host?)?, at)));
        let mentions = self.mentions.iter();
        let mentioning = mentions
            .filter(|(identity, _)| identity.likeness(guest).is_some())
            .map(|(_, at)| (Reference::Mention, at));
        selecting
            .chain(mentioning)
            .min_by(|(a, _), (b, _)| a.cmp(b))
    }
}

/// Evaluates a pattern such as `web:db:&prod:!db2` for a host.
fn select(pattern: &str, host: &Host) -> Option<Reference> {
    if let Some(expression) = pattern.trim().strip_prefix("{{") {
        let mut words = expression.split(|c: char| !c.is_alphanumeric() && c != '_');
        let name = words.find(|word| !word.is_empty())?;
        // `{{ target | default('web') }}` applies to `web` as it is
        let fallback = expression.split_once("default(").map(|(_, rest)| rest);
        let fallback = fallback.and_then(|rest| rest.split(['\'', '"']).nth(1));
        let by_default = fallback.and_then(|pattern| select(pattern, host));
        // in `groups['web']` or `lookup(…)`, the name is no variable to set
        let (_, rest) = expression.split_once(name)?;
        let is_variable = !rest.trim_start().starts_with(['[', '.', '(']);
        return by_default.or_else(|| is_variable.then(|| Reference::Variable(name.into())));
    }
    let term = |term: &str| {
        let glob = glob::Pattern::new(term).ok()?;
        match term {
            "all" | "*" => Some(Reference::All),
            _ if term == host.name => Some(Reference::Host),
            _ => {
                let mut names = host.groups.iter().chain([&host.name]);
                names
                    .any(|name| glob.matches(name))
                    .then_some(Reference::Group)
            }
        }
    };
    let terms = || pattern.split([',', ':']).map(str::trim);
    let with_sign = |sign| terms().filter_map(move |term| term.strip_prefix::<char>(sign));
    let is_ruled_out = with_sign('!').any(|excluded| term(excluded).is_some())
        || with_sign('&').any(|required| term(required).is_none());
    if is_ruled_out {
        return None;
    }
    terms().filter_map(term).min()
}
