//! Turns `PATH=VALUE`, as the user types it, into a proposal.

use std::str::FromStr;

use serde_json::Value;

use super::{
    NoFix,
    given::propose,
    no_fix::undecided,
    target::{Target, remove, replace, set},
    value::parse,
};
use crate::{
    domain::{
        ObjectRef,
        edit::{FieldEdit, FieldPath, PathError, PathStep, Proposal, replace_within},
    },
    inventory::Inventory,
};

/// Mappings and lists whose entries are strings, whatever they look like.
const OF_STRINGS: [&str; 7] = [
    "labels",
    "annotations",
    "selector",
    "matchLabels",
    "nodeSelector",
    "args",
    "command",
];
const QUOTES: [char; 2] = ['"', '\''];

/// A value for a field, as text. The field decides its type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Assignment {
    path: FieldPath,
    text: String,
}

/// A text that is not an assignment.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AssignmentError {
    #[error("expected PATH=VALUE, such as spec.replicas=2")]
    NoValue,
    #[error(transparent)]
    Path(#[from] PathError),
}

impl FromStr for Assignment {
    type Err = AssignmentError;

    fn from_str(text: &str) -> Result<Self, AssignmentError> {
        // Both sides may contain `=`, but a path only between brackets.
        let mut error = AssignmentError::NoValue;
        for (at, _) in text.match_indices('=') {
            match text[..at].parse() {
                Ok(path) => {
                    let text = text[at + 1..].into();
                    return Ok(Self { path, text });
                }
                Err(_) if text.parse::<FieldPath>().is_ok() => {}
                Err(err) => error = err.into(),
            }
        }
        Err(error)
    }
}

/// Proposes the assignments for an object, or for the workload that generates it. With `replaced`,
/// a value takes the place of that text within its field.
pub(crate) fn for_assignments(
    inventory: &Inventory,
    manifest: &dyn Fn(&ObjectRef) -> Option<Value>,
    object: &ObjectRef,
    assignments: &[Assignment],
    replaced: Option<&str>,
) -> Result<Proposal, NoFix> {
    let target = Target::read(inventory, manifest, object)?;
    let edits = assignments.iter().map(|one| one.edit(&target, replaced));
    let edits = edits.collect::<Result<Vec<_>, _>>()?;
    propose(&target, object, edits, "The value was given with --set.")
}

impl Assignment {
    fn edit(&self, target: &Target, replaced: Option<&str>) -> Result<FieldEdit, NoFix> {
        let (path, live) = (self.path.clone(), target.at(&self.path));
        if let Some(old) = replaced {
            let text = live.as_str().unwrap_or_default();
            return match replace_within(text, old, old, &self.text) {
                Some(_) => Ok(replace(path, old, old, &self.text)),
                None => undecided(format!(
                    "{path} of {} does not contain the text to replace as whole words",
                    target.name()
                )),
            };
        }
        if let Some((field, contents, name)) = self.within_string(target) {
            return setting(field, contents, &name, &self.text);
        }
        match &*self.text {
            "null" => Ok(remove(path)),
            _ => Ok(set(path, self.value(live)?)),
        }
    }

    /// If the path continues below a string, returns that field, its text and the rest of the path.
    fn within_string<'t>(&self, target: &'t Target) -> Option<(FieldPath, &'t str, String)> {
        (1..self.path.0.len()).find_map(|length| {
            let (field, rest) = self.path.0.split_at(length);
            let field = FieldPath(field.to_vec());
            let contents = target.at(&field).as_str()?;
            let keys: Option<Vec<&str>> = rest.iter().map(key).collect();
            Some((field, contents, keys?.join(".")))
        })
    }

    /// Returns the value with the type that the field has, or else the type that it looks like.
    fn value(&self, live: &Value) -> Result<Value, NoFix> {
        let (path, text) = (&self.path, &*self.text);
        let is_collection = text.starts_with(['{', '[']);
        if self.is_string_entry() || live.is_string() && (is_collection || text.contains('\n')) {
            return Ok(text.into());
        }
        if is_collection || text.starts_with(QUOTES) {
            return crate::yaml::from_str::<Value>(text)
                .or_else(|_| undecided(format!("the value for {path} is not valid YAML or JSON")));
        }
        let apparent = serde_json::from_str(text).unwrap_or_else(|_| Value::from(text));
        let like = if live.is_null() { &apparent } else { live };
        let expected = match like {
            Value::Object(_) => "a mapping, such as {key: value}",
            Value::Array(_) => "a list, such as [a, b]",
            Value::Number(_)
                if apparent.is_number() && !apparent.is_u64() && !self.is_resource() =>
            {
                return Ok(apparent.clone());
            }
            _ => match parse(path, like, text) {
                Ok(value) => return Ok(value),
                Err(expected) => expected,
            },
        };
        undecided(format!(
            "`{text}` is not valid for {path}: expected {expected}"
        ))
    }

    /// Whether it is a request or a limit, which is a quantity even if it looks like a number.
    fn is_resource(&self) -> bool {
        let mut keys = self.path.0.iter().filter_map(key);
        keys.any(|key| matches!(key, "requests" | "limits"))
    }

    fn is_string_entry(&self) -> bool {
        match &self.path.0[..] {
            [.., PathStep::Key(list), _, PathStep::Key(field)] if list == "env" => field == "value",
            [.., PathStep::Key(parent), last] => match &**parent {
                "selector" if key(last).is_some_and(|key| key.starts_with("match")) => false,
                "data" => self.path.0.len() == 2,
                parent => OF_STRINGS.contains(&parent),
            },
            _ => false,
        }
    }
}

fn key(step: &PathStep) -> Option<&str> {
    match step {
        PathStep::Key(key) => Some(key),
        _ => None,
    }
}

/// Changes the value on the only line of a file that sets `name`.
fn setting(field: FieldPath, contents: &str, name: &str, new: &str) -> Result<FieldEdit, NoFix> {
    let lines = contents.lines().enumerate();
    let found = lines.filter_map(|(index, line)| Some((index, value_on(line, name)?)));
    let found: Vec<_> = found.collect();
    let problem = match found[..] {
        [] => "no line sets it".to_owned(),
        [(index, (start, old))] => {
            // The line break keeps comments and longer names from matching.
            let within = format!("{}{start}{old}", if index == 0 { "" } else { "\n" });
            if contents.matches(&within).count() == 1 {
                return Ok(replace(field, &within, old, new));
            }
            "another line repeats it".to_owned()
        }
        _ => format!("{} lines set it", found.len()),
    };
    undecided(format!(
        "cannot set {name} in {field}, because {problem}: name the text to change with --replace"
    ))
}

/// Returns the start of a line and the value, if it is `name=value`, `name: value` or `name value`.
fn value_on<'l>(line: &'l str, name: &str) -> Option<(&'l str, &'l str)> {
    let code = line.trim_start().trim_start_matches("export ");
    let rest = code.trim_start_matches(QUOTES).strip_prefix(name)?;
    let rest = rest.strip_prefix(QUOTES).unwrap_or(rest);
    let rest = match rest.trim_start().strip_prefix(['=', ':']) {
        Some(rest) => rest.trim_start(),
        None => rest.strip_prefix([' ', '\t'])?.trim_start(),
    };
    let (rest, value) = match rest.chars().next().filter(|first| QUOTES.contains(first)) {
        Some(quote) => (&rest[1..], rest[1..].split_once(quote)?.0),
        None => {
            let value = rest.split(" #").next()?.trim_end();
            (rest, value.trim_end_matches([';', ',']))
        }
    };
    Some((&line[..line.len() - rest.len()], value))
}
