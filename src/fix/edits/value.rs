//! Lets the user replace the proposed value.

use serde_json::Value;

use super::target::{plain, port_value};
use crate::domain::{
    Quantity,
    edit::{EditOp, FieldEdit, FieldPath, PathStep, Proposal},
};

/// A value that the field does not accept.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ValueError {
    #[error("this fix has no single value to change")]
    NoValue,
    #[error("`{text}` is not valid for {field}: expected {expected}")]
    Invalid {
        text: String,
        field: String,
        expected: &'static str,
    },
}

impl Proposal {
    /// Returns the value that the user can change: that of the first edit, if it sets a scalar or
    /// replaces text.
    pub(crate) fn value(&self) -> Option<String> {
        self.scalar().map(|(_, value)| plain(&value))
    }

    /// Returns the proposal with another value, in every edit that sets the same key to the same
    /// value.
    pub(crate) fn with_value(&self, text: &str) -> Result<Self, ValueError> {
        let text = text.trim();
        if is_bytes(text)
            && let Some(reordered) = self.with_memory_first()
        {
            return reordered.with_value(text);
        }
        let (path, old) = self.scalar().ok_or(ValueError::NoValue)?;
        let is_text = matches!(self.edits[0].op, EditOp::Replace { .. });
        let parsed = if is_text {
            line(text)
        } else {
            parse(path, &old, text)
        };
        let new = parsed.map_err(|expected| ValueError::Invalid {
            text: text.into(),
            field: path.to_string(),
            expected,
        })?;
        let mut changed = self.clone();
        // No other fix may stand in for a value that the user has chosen.
        changed.alternative = None;
        changed.fallbacks.clear();
        if new == old {
            return Ok(changed);
        }
        for FieldEdit { path: other, op } in &mut changed.edits {
            match op {
                _ if other.0.last() != path.0.last() => {}
                EditOp::Set(value) if *value == old => *value = new.clone(),
                EditOp::Replace { new: value, .. } if old == **value => *value = text.into(),
                _ => {}
            }
        }
        changed.notes.retain(|note| !note.starts_with(GUESS));
        if let crate::domain::edit::PatchMethod::Repair(repair) = &mut changed.method
            && let Some((_, edits)) = repair.objects.first_mut()
        {
            edits.clone_from(&changed.edits);
        }
        let old = plain(&old);
        changed.summary = match self.summary.strip_suffix(&format!(" {old}")) {
            Some(start) => format!("{start} {text}"),
            None if is_text => format!("Change text in {path} of {}", self.object.key.name),
            None => format!("Set {path} of {} to {text}", self.object.key.name),
        };
        if !self.reason.starts_with(CHOSEN) {
            changed.reason = format!("{CHOSEN} {old}. {}", self.reason);
        }
        Ok(changed)
    }

    /// If it sets an amount of CPU and then one of memory, returns it with the two exchanged.
    fn with_memory_first(&self) -> Option<Self> {
        let position = |resource: &str| {
            let key = PathStep::Key(resource.into());
            self.edits
                .iter()
                .position(|edit| edit.path.0.last() == Some(&key))
        };
        if position("cpu") != Some(0) {
            return None;
        }
        let memory = position("memory")?;
        let mut reordered = self.clone();
        reordered.edits.swap(0, memory);
        Some(reordered)
    }

    fn scalar(&self) -> Option<(&FieldPath, Value)> {
        let edit = self.edits.first()?;
        match &edit.op {
            EditOp::Set(value @ (Value::String(_) | Value::Number(_) | Value::Bool(_))) => {
                Some((&edit.path, value.clone()))
            }
            EditOp::Replace { new, .. } => Some((&edit.path, new.as_str().into())),
            _ => None,
        }
    }
}

/// The start of the reason for a value that the user has changed.
const CHOSEN: &str = "The value was chosen in place of the proposed";

/// The start of the note for a limit that no measurement supports.
const GUESS: &str = "The limit is a guess";

/// Returns the note that a container's new limit is a guess. A value from the user removes it.
pub(super) fn guess_note(label: &str) -> String {
    format!(
        "{GUESS}, because the true peak of {label} is unknown: watch it after the sync, or choose another value."
    )
}

/// Parses a value for a field. The error is what was expected.
pub(super) fn parse(path: &FieldPath, old: &Value, text: &str) -> Result<Value, &'static str> {
    let keys = path.0.iter().filter_map(|step| match step {
        PathStep::Key(key) => Some(key.as_str()),
        _ => None,
    });
    let string_if = |is_valid: bool, expected| is_valid.then(|| text.into()).ok_or(expected);
    let is_at_least = |least| text.parse::<Quantity>().is_ok_and(|given| given >= least);
    let is_number = text.parse::<u16>().is_ok_and(|port| port > 0);
    match keys.collect::<Vec<_>>()[..] {
        ["data", _] => line(text),
        [.., "maxSurge" | "maxUnavailable" | "minAvailable"] => match text.strip_suffix('%') {
            Some(percent) => string_if(percent.parse::<u8>().is_ok(), "a percentage"),
            None => text
                .parse::<u32>()
                .map(Value::from)
                .or(Err("a whole number or a percentage")),
        },
        [.., "defaultMode"] | [.., "items", "mode"] => {
            let octal = text
                .strip_prefix("0o")
                .or_else(|| text.strip_prefix('0').map(|_| text));
            let mode = octal.map_or_else(|| text.parse(), |digits| u32::from_str_radix(digits, 8));
            let mode = mode.ok().filter(|mode| *mode <= 0o777);
            mode.map(Value::from).ok_or("a mode, such as 0755 or 493")
        }
        [.., "limits" | "requests", "memory" | "storage"] | [.., "memory", "guest"] => string_if(
            is_at_least(Quantity::whole(1 << 20)),
            "a quantity of at least 1Mi, such as 512Mi or 2Gi",
        ),
        [.., "limits" | "requests", "cpu"] => string_if(
            is_at_least(Quantity::from_milli(1)) && !is_bytes(text),
            "a quantity, such as 500m or 2",
        ),
        [.., "grpc" | "backendRefs", "port"] | [.., "port", "number"] => is_number
            .then(|| port_value(text))
            .ok_or("a port from 1 to 65535"),
        [.., "port" | "targetPort"] => (is_number || is_port_name(text))
            .then(|| port_value(text))
            .ok_or("a port from 1 to 65535, or the name of a port"),
        [.., "image" | "storageClassName" | "serviceAccountName"] | [.., "selector", _] => {
            let is_word = !text.is_empty() && text.chars().all(|c| c.is_ascii_graphic());
            string_if(is_word, "a name without spaces")
        }
        _ => match old {
            Value::Bool(_) => text.parse().map(Value::Bool).or(Err("true or false")),
            Value::Number(_) => text
                .parse::<u32>()
                .map(Value::from)
                .or(Err("a whole number")),
            _ => line(text),
        },
    }
}

/// Whether a quantity has a unit that only an amount of bytes is given in.
fn is_bytes(text: &str) -> bool {
    text.ends_with(['i', 'M', 'G', 'T'])
}

fn line(text: &str) -> Result<Value, &'static str> {
    let is_line = !text.is_empty() && !text.contains(char::is_control);
    is_line.then(|| text.into()).ok_or("a line of text")
}

fn is_port_name(text: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    text.chars().all(is_allowed)
        && text.contains(|c: char| c.is_ascii_lowercase())
        && text.trim_matches('-') == text
}

#[cfg(test)]
mod tests {
    use super::{super::target::set, *};
    use crate::domain::ObjectRef;

    fn proposal(edits: Vec<FieldEdit>) -> Proposal {
        Proposal {
            object: ObjectRef::new("Deployment", "shop", "web"),
            summary: "Probe web on port 8080".into(),
            reason: "It listens there.".into(),
            edits,
            new_manifest: None,
            notes: Vec::new(),
            method: crate::domain::edit::PatchMethod::Trace,
            ends: None,
            alternative: None,
            explains_recreation: false,
            fallbacks: Vec::new(),
            drops: Vec::new(),
            risks: Vec::new(),
            is_guess: false,
            is_chosen: false,
        }
    }

    #[test]
    fn a_new_value_replaces_the_old_one_in_edits_and_summary() {
        let ports = |port: i32| {
            let probes = ["livenessProbe", "readinessProbe"];
            probes.map(|probe| set(FieldPath::of(&[probe, "httpGet", "port"]), port))
        };
        let changed = proposal(ports(8080).into()).with_value("81").unwrap();
        let changed = changed.with_value(" 82 ").unwrap();
        assert_eq!(changed.edits, ports(82));
        assert_eq!(changed.summary, "Probe web on port 82");
        assert_eq!(changed.reason, format!("{CHOSEN} 8080. It listens there."));
    }

    #[test]
    fn values_are_checked_against_their_field() {
        for (keys, old, good, bad) in [
            (["limits", "memory"], Value::from("1Gi"), "1536Mi", "512m"),
            (["requests", "storage"], "1Gi".into(), "2Ti", "large"),
            (["ports", "targetPort"], 80.into(), "http", "70000"),
            (["grpc", "port"], 80.into(), "81", "http"),
            (["containers", "image"], "a:1".into(), "a:2", "a 2"),
            (["probe", "timeoutSeconds"], 5.into(), "9", "-1"),
            (["automated", "prune"], true.into(), "false", "no"),
        ] {
            let proposal = proposal(vec![set(FieldPath::of(&keys), old)]);
            assert_eq!(proposal.with_value(good).unwrap().value().unwrap(), good);
            assert!(proposal.with_value(bad).is_err(), "{bad}");
        }
        assert_eq!(proposal(vec![]).with_value("1"), Err(ValueError::NoValue));
    }
}
