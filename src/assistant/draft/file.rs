//! The text of a draft's runbook file.

use std::collections::BTreeMap;

use serde::Serialize;

use super::Lesson;
use crate::{domain::Time, insight::diagnosis::confidence, mask::Masked, text::clean};

const HEADER: &str = "# A draft from a model's suggestion. Review it, and edit it as you like.
# It is at most \"likely\" until `confirm` has a check that could refute it.
";

#[derive(Serialize)]
struct File<'a> {
    runbook: [Entry<'a>; 1],
}

#[derive(Serialize)]
struct Entry<'a> {
    id: &'a str,
    title: String,
    why: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    object: Option<&'a str>,
    confidence: f64,
    fix: Vec<String>,
    source: String,
    r#match: &'a [Match],
}

/// A `[[runbook.match]]` table.
#[derive(Clone, PartialEq, Serialize)]
pub(super) struct Match {
    pub on: &'static str,
    pub text: String,
    /// Only facts that limit where the runbook applies, and so confirm nothing.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub confirm: BTreeMap<&'static str, String>,
}

/// Renders a runbook file. `object` is the template of the object to change.
pub(super) fn render(
    id: &str,
    lesson: &Lesson,
    object: Option<&str>,
    matches: &[Match],
    now: Time,
) -> Result<String, toml::ser::Error> {
    let Lesson { subject, model, .. } = lesson;
    let date = now.strftime("%Y-%m-%d");
    let origin = format!("suggested by {model} for {subject} on {date}");
    let why = format!("{} This is a draft, {origin}.", lesson.why);
    let entry = Entry {
        id,
        // brackets in a title enclose alternative wordings
        title: literal(&lesson.title).replace('[', "(").replace(']', ")"),
        why: literal(&why),
        object,
        confidence: confidence::STRONG,
        fix: lesson.steps.iter().map(|step| literal(step)).collect(),
        source: literal(&origin),
        r#match: matches,
    };
    let body = toml::to_string(&File { runbook: [entry] })?;
    Ok(format!("{HEADER}\n{body}"))
}

/// Returns a model's text on one line and masked. A space after the brace keeps `{word}` from being
/// taken for a placeholder.
fn literal(text: &str) -> String {
    let masked = Masked::message(text).into_string();
    let line = clean(masked.trim());
    let mut out = String::with_capacity(line.len());
    for (nth, part) in line.split('{').enumerate() {
        if nth > 0 {
            let rest = part.trim_start_matches(|c: char| c.is_ascii_lowercase() || c == '_');
            let is_placeholder = rest.len() < part.len() && rest.starts_with(['}', '|']);
            out.push_str(if is_placeholder { "{ " } else { "{" });
        }
        out.push_str(part);
    }
    out
}
