//! The fields of a masked manifest in readable form: a section for each part, a line for each
//! field, and small maps and lists on one line.

use jiff::tz::TimeZone;
use serde_json::Value;

use super::{builder::Lines, line::DetailLine};
use crate::{
    domain::{Labels, Time, join_truncated},
    insight::Level,
    mask::mask_fields,
    text::{age, bytes, capitalized},
};

/// Maximum number of lines of one section, so that a long spec leaves room for the status.
const MAX_LINES: usize = 150;
/// Maximum length of a map that is written on one line.
const INLINE_BYTES: usize = 72;
/// Maximum number of plain values that are shown of a list.
const MAX_ITEMS: usize = 40;
/// A longer text without a space is encoded data, such as a certificate.
const ENCODED_BYTES: usize = 256;

impl Lines<'_> {
    /// Adds the fields of a manifest, except for the conditions, which have a section of their own.
    pub(super) fn manifest(&mut self, fields: &Value) {
        let is_status =
            |line: &DetailLine| matches!(line, DetailLine::Head(head) if head == "Status");
        let is_status_described = self.out.iter().any(is_status);
        let (parts, plain): (Vec<_>, Vec<_>) =
            children(fields).partition(|(_, value)| has_parts(value));
        self.section("Fields", plain.into_iter());
        for (name, part) in parts {
            let inner = children(part);
            match name.as_str() {
                "status" if is_status_described => {}
                "status" => self.section("Status", inner.filter(|(name, _)| name != "conditions")),
                _ => self.section(&capitalized(&name), inner),
            }
        }
    }

    /// Adds annotations or parameters, which the inventory keeps unmasked.
    pub(crate) fn settings(&mut self, settings: &Labels) {
        let pairs = settings
            .iter()
            .map(|(name, value)| (name.to_string(), value.as_str()));
        let mut settings = Value::from_iter(pairs);
        mask_fields(&mut settings);
        self.entries(children(&settings));
    }

    fn section<'v>(&mut self, title: &str, fields: impl Iterator<Item = (String, &'v Value)>) {
        let mut fields = fields.peekable();
        if fields.peek().is_some() {
            self.head(title);
            self.entries(fields);
        }
    }

    fn entries<'v>(&mut self, fields: impl Iterator<Item = (String, &'v Value)>) {
        let mut writer = Writer {
            out: Vec::new(),
            now: self.now,
            zone: self.source.zone.clone(),
        };
        fields.for_each(|(name, value)| writer.entry(0, &name, value));
        let is_cut = writer.out.len() > MAX_LINES;
        self.out.extend(writer.out.into_iter().take(MAX_LINES));
        if is_cut {
            self.note("The rest is in the YAML.", Level::Ok);
        }
    }
}

/// Returns the fields of a map or the numbered items of a list, without those that have no value.
fn children(value: &Value) -> impl Iterator<Item = (String, &Value)> {
    let fields = value.as_object().into_iter().flatten();
    let fields = fields.map(|(name, inner)| (name.clone(), inner));
    let items = (1_usize..).zip(value.as_array().into_iter().flatten());
    let all = fields.chain(items.map(|(nth, inner)| (format!("#{nth}"), inner)));
    all.filter(|(_, inner)| !inner.is_null() && !inner.as_array().is_some_and(Vec::is_empty))
}

/// Whether a value is a map, or a list of more than plain values.
fn has_parts(value: &Value) -> bool {
    let is_nested = |item: &Value| item.is_object() || item.is_array();
    value.is_object()
        || value
            .as_array()
            .is_some_and(|items| items.iter().any(is_nested))
}

/// Writes the lines of one section, and stops soon after [`MAX_LINES`].
struct Writer {
    out: Vec<DetailLine>,
    now: Time,
    zone: TimeZone,
}

impl Writer {
    fn entry(&mut self, depth: usize, name: &str, value: &Value) {
        if self.out.len() > MAX_LINES {
            return;
        }
        let text = match value {
            Value::Array(items) if !has_parts(value) => {
                let items: Vec<String> = items.iter().map(|item| self.plain(item)).collect();
                Some(join_truncated(&items, MAX_ITEMS))
            }
            Value::Array(items) if items.len() == 1 => return self.entry(depth, name, &items[0]),
            Value::Array(_) => None,
            Value::Object(_) if children(value).next().is_none() => Some("{}".to_owned()),
            Value::Object(_) => self.inline(value),
            _ => Some(self.plain(value)),
        };
        let label = format!("{}{name}", "  ".repeat(depth));
        let is_written = text.is_some();
        self.out
            .push(DetailLine::Entry(label, text.unwrap_or_default()));
        if !is_written {
            children(value).for_each(|(name, inner)| self.entry(depth + 1, &name, inner));
        }
    }

    /// Returns the content of a map or a list on one line, if that is short.
    fn inline(&self, value: &Value) -> Option<String> {
        let mut line = String::new();
        for (name, inner) in children(value) {
            if !line.is_empty() {
                line += ", ";
            }
            if value.is_object() {
                line += &format!("{name}: ");
            }
            line += &match inner {
                Value::Object(_) => format!("{{{}}}", self.inline(inner)?),
                Value::Array(_) => format!("[{}]", self.inline(inner)?),
                _ => self.plain(inner),
            };
            if line.len() > INLINE_BYTES {
                return None;
            }
        }
        Some(line)
    }

    fn time(&self, at: Time) -> String {
        let local = at
            .to_zoned_datetime(self.zone.clone())
            .strftime("%Y-%m-%d %H:%M")
            .to_string();
        if at > self.now {
            format!("{local} (in {})", age(Some(self.now), at))
        } else {
            format!("{local} ({} ago)", age(Some(at), self.now))
        }
    }

    fn plain(&self, value: &Value) -> String {
        let Some(text) = value.as_str() else {
            return value.to_string();
        };
        let lines = text.trim_end().lines().count();
        match text.parse::<Time>() {
            Ok(at) => self.time(at),
            _ if text.is_empty() => "\"\"".to_owned(),
            _ if lines > 1 => {
                let first = text.trim_start().lines().next().unwrap_or_default();
                format!("{first} … ({lines} lines)")
            }
            _ if text.len() > ENCODED_BYTES && !text.contains(' ') => {
                format!("({})", bytes(text.len() as u64))
            }
            _ => text.trim_end().to_owned(),
        }
    }
}
