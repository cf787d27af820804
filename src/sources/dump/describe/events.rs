//! The table of events that ends a description.

use jiff::SignedDuration;
use serde_json::{Value, json};

use super::{
    outline::{between, take_word},
    times::ago,
};
use crate::{domain::Time, sources::age::age};

/// One event.
#[derive(Debug, Default)]
pub(super) struct Row {
    pub kind: String,
    pub reason: String,
    last: Option<SignedDuration>,
    /// The age of its first occurrence.
    pub first: Option<SignedDuration>,
    pub count: Option<i32>,
    component: String,
    host: String,
    field_path: String,
    pub message: String,
}

pub(super) fn is_type(word: &str) -> bool {
    matches!(word, "Normal" | "Warning")
}

/// Whether a line starts an event.
pub(super) fn is_row(text: &str) -> bool {
    Row::parse(text).is_some()
}

/// Takes an age column. It holds a placeholder if the event has no time or the clocks differ.
pub(super) fn take_age(rest: &mut &str) -> Option<Option<SignedDuration>> {
    match take_word(rest) {
        "<unknown>" => Some(None),
        "<invalid>" => Some(Some(SignedDuration::ZERO)),
        word => age(word).map(Some),
    }
}

impl Row {
    /// Parses `Type Reason Age From Message`, or the columns of kubectl 1.7 and earlier:
    /// `FirstSeen LastSeen Count From SubObjectPath Type Reason Message`.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let mut rest = text;
        let mut row = Self::default();
        if is_type(text.split(' ').next()?) {
            row.kind = take_word(&mut rest).into();
            row.reason = take_word(&mut rest).into();
            row.take_series(&mut rest)?;
            row.take_source(&mut rest);
        } else {
            (row.first, row.last) = (take_age(&mut rest)?, take_age(&mut rest)?);
            row.count = Some(take_word(&mut rest).parse().ok()?);
            row.take_source(&mut rest);
            row.take_field_path(&mut rest);
            row.kind = Some(take_word(&mut rest))
                .filter(|word| is_type(word))?
                .into();
            row.reason = take_word(&mut rest).into();
        }
        row.take_field_path(&mut rest);
        row.message = rest.into();
        Some(row)
    }

    /// Takes `5m` or `5m (x3 over 9m)`.
    pub(super) fn take_series(&mut self, rest: &mut &str) -> Option<()> {
        self.last = take_age(rest)?;
        self.first = self.last;
        if let Some((series, after)) = rest.strip_prefix("(x").and_then(|r| r.split_once(')')) {
            let (count, first) = series.split_once(" over ")?;
            (self.count, self.first) = (count.parse().ok(), age(first).or(self.last));
            *rest = after.trim_start();
        }
        Some(())
    }

    /// Takes `kubelet`, `kubelet, node-1` or `{kubelet node-1}`.
    pub(super) fn take_source(&mut self, rest: &mut &str) {
        // The column may be empty, and a message starts with a capital or a digit.
        if rest.starts_with(|first: char| first.is_ascii_uppercase() || first.is_ascii_digit())
            && !rest
                .split_once(' ')
                .is_some_and(|(_, after)| after.starts_with(' '))
        {
            return;
        }
        let word = take_word(rest);
        if word.ends_with(',') || word.starts_with('{') {
            self.host = take_word(rest).trim_end_matches('}').into();
        }
        self.component = word.trim_matches([',', '{']).into();
    }

    /// Takes `spec.containers{app}`, which recent versions put before the message.
    pub(super) fn take_field_path(&mut self, rest: &mut &str) {
        let first = rest.split(' ').next().unwrap_or_default();
        if first.starts_with("spec.") && between(first, "{", "}").is_some() {
            self.field_path = take_word(rest).trim_end_matches(':').into();
        }
    }

    /// The manifest of the `nth` event about an object.
    pub(super) fn manifest(&self, about: &Value, nth: usize, now: Time) -> Value {
        let kind = &about["kind"];
        let meta = &about["metadata"];
        let name = format!(
            "{}.{}.{nth:05}",
            meta["name"].as_str().unwrap_or_default(),
            kind.as_str().unwrap_or_default().to_lowercase()
        );
        json!({
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": {"name": name, "namespace": meta["namespace"].as_str().unwrap_or("default")},
            "involvedObject": {
                "apiVersion": about["apiVersion"],
                "kind": kind,
                "namespace": meta["namespace"],
                "name": meta["name"],
                "fieldPath": self.field_path,
            },
            "type": self.kind,
            "reason": self.reason,
            "message": self.message,
            "count": self.count,
            "firstTimestamp": ago(now, self.first),
            "lastTimestamp": ago(now, self.last),
            "source": {"component": self.component, "host": self.host},
        })
    }
}
