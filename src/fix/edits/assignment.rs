//! Turns `PATH=VALUE`, as the user types it, into a proposal.

use std::str::FromStr;

use serde_json::Value;

use super::{
    NoFix, check_template,
    given::check,
    no_fix::undecided,
    setting,
    target::{Target, remove, replace, set},
    value::parse,
};
use crate::{
    domain::{
        ObjectRef,
        edit::{FieldEdit, FieldPath, PathError, PathStep, Proposal, replace_within},
    },
    insight::diagnosis::is_typo,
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
        // JSONPath and jq start with a dot.
        let text = text.strip_prefix('.').unwrap_or(text);
        // Both sides may contain `=`, but a path only between brackets.
        let mut error = AssignmentError::NoValue;
        for (at, _) in text.match_indices('=') {
            match text[..at].parse() {
                Ok(path) => {
                    let path = with_whole_label(path);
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

/// Joins the parts of a label's or an annotation's name, whose dots separate no fields.
fn with_whole_label(path: FieldPath) -> FieldPath {
    let is_list = |pair: &[PathStep]| {
        key(&pair[0]) == Some("metadata") && matches!(key(&pair[1]), Some("labels" | "annotations"))
    };
    let Some(at) = path.0.windows(2).position(is_list) else {
        return path;
    };
    let (list, parts) = path.0.split_at(at + 2);
    match parts.iter().map(key).collect::<Option<Vec<_>>>() {
        Some(parts) if parts.len() > 1 && !parts[0].contains('.') => {
            FieldPath(list.to_vec()).keys(&[&parts.join(".")])
        }
        _ => path,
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
    let summary = check(&target, object, &edits)?;
    // A value that the cluster has already may be a manual change that Git still lacks.
    let mut proposal = target.proposal(summary, "The value was given with --set.".into(), edits);
    check_template(&proposal, &target.manifest)?;
    let typos = assignments.iter().filter_map(|one| one.typo_note(&target));
    proposal.notes.extend(typos);
    Ok(proposal)
}

/// If a path continues below a string, returns the edit of the line in that file which sets it.
pub(super) fn edit_in_file(
    target: &Target,
    path: &FieldPath,
    text: String,
) -> Option<Result<FieldEdit, NoFix>> {
    let path = path.clone();
    let assignment = Assignment { path, text };
    let (field, contents, name) = assignment.within_string(target)?;
    Some(assignment.edit_line(field, contents, &name, None, "as a whole"))
}

impl Assignment {
    fn edit(&self, target: &Target, replaced: Option<&str>) -> Result<FieldEdit, NoFix> {
        let path = self.path.clone();
        let live = target.at(&self.path);
        if let Some((field, contents, name)) = self.within_string(target) {
            return self.edit_line(field, contents, &name, replaced, "with --replace");
        }
        if let Some(old) = replaced {
            self.replace_in(live.as_str().unwrap_or_default(), old)?;
            return Ok(replace(path, old, old, &self.text));
        }
        match &*self.text {
            "null" => Ok(remove(path)),
            _ => Ok(set(path, self.value(live)?)),
        }
    }

    /// Changes the value on the line of a file that sets `name`. `otherwise` says how else the
    /// caller can set the field.
    fn edit_line(
        &self,
        field: FieldPath,
        contents: &str,
        name: &str,
        replaced: Option<&str>,
        otherwise: &str,
    ) -> Result<FieldEdit, NoFix> {
        if self.text.contains(['\n', '\r']) {
            return undecided(format!("the value for {} must be one line", self.path));
        }
        let found = setting::find(contents, name).or_else(|problem| {
            undecided(format!(
                "cannot set {name} in {field}, because {problem}: give the full name of one setting, or set {field} {otherwise}"
            ))
        })?;
        let new = match replaced {
            Some(old) => self.replace_in(found.value, old)?,
            None if found.value.is_empty() && found.within.ends_with(':') => {
                format!(" {}", self.text)
            }
            None => self.text.clone(),
        };
        Ok(replace(field, found.within, found.value, &new))
    }

    /// Returns the present value with the new text in place of `old`.
    fn replace_in(&self, present: &str, old: &str) -> Result<String, NoFix> {
        match replace_within(present, old, old, &self.text) {
            Some(new) => Ok(new),
            None => undecided(format!(
                "{} is not a string that contains the text to replace as whole words",
                self.path
            )),
        }
    }

    /// Warns of a new key that is almost one of the keys beside it.
    fn typo_note(&self, target: &Target) -> Option<String> {
        self.path.0.iter().enumerate().find_map(|(depth, step)| {
            let parent = FieldPath(self.path.0[..depth].to_vec());
            let new = key(step)?;
            let fields = target.at(&parent).as_object()?;
            let near = fields.keys().find(|other| is_typo(new, other))?;
            (!fields.contains_key(new))
                .then(|| format!("{new} is a new field beside {near}: check its spelling."))
        })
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
        let path = &self.path;
        let text = &*self.text;
        let is_collection = text.starts_with(['{', '[']);
        if self.is_string_entry() || live.is_string() && (is_collection || text.contains('\n')) {
            return Ok(text.into());
        }
        if is_collection || text.starts_with(QUOTES) {
            return crate::yaml::value(text)
                .or_else(|_| undecided(format!("the value for {path} is not valid YAML or JSON")));
        }
        let apparent = serde_json::from_str(text).unwrap_or_else(|_| Value::from(text));
        let like = if live.is_null() { &apparent } else { live };
        let expected = match like {
            Value::Object(_) => "a mapping, such as {key: value}",
            Value::Array(_) => "a list, such as [a, b]",
            Value::Number(_) if apparent.is_number() && !apparent.is_u64() && !self.is_amount() => {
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

    /// Whether it is a request, a limit or a number of replicas, which not every number can be.
    fn is_amount(&self) -> bool {
        let mut keys = self.path.0.iter().filter_map(key);
        keys.any(|key| {
            matches!(
                key,
                "requests" | "limits" | "replicas" | "minReplicas" | "maxReplicas"
            )
        })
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
