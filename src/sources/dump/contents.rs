//! Turns each part of a text file into JSON documents, and says what is wrong with the others.

use std::borrow::Cow;

use super::{
    describe::event_table,
    origin::{Naming, Origin},
    parts::{self, Form, Part},
    untyped, yaml,
};

/// The reason given for a table.
pub(super) const TABLE: &str =
    "a table from `oc get`, which has too few fields; save the objects with `-o yaml` or `-o json`";

/// The documents of a part.
#[derive(Default)]
pub(super) struct Documents<'a> {
    /// Objects and lists with their `kind`, and the documents of other programs.
    pub json: Vec<Cow<'a, str>>,
    /// The reasons why objects are missing.
    pub problems: Vec<String>,
}

/// Converts a part of a file to JSON.
///
/// # Errors
/// When it is malformed YAML.
pub(super) fn documents<'a>(
    origin: &Origin,
    part: &Part<'a>,
) -> Result<Documents<'a>, crate::yaml::Error> {
    let mut read = Documents::default();
    let json: Vec<Cow<'a, str>> = match part.form {
        Form::Json => vec![part.text.into()],
        Form::Yaml => yaml::documents(part.text)?
            .into_iter()
            .map(Cow::Owned)
            .collect(),
        Form::Text => return Ok(of_text(origin, part.text)),
        Form::Log(_) | Form::CutLog(_) => Vec::new(),
    };
    for document in json {
        let typed = untyped::typed(origin, &document, &mut read.problems);
        read.json.push(typed.map_or(document, Cow::Owned));
    }
    Ok(read)
}

/// Decides what a text is that is neither JSON nor YAML.
fn of_text(origin: &Origin, text: &str) -> Documents<'static> {
    let mut read = Documents::default();
    // Collectors print tables of the objects that they also save.
    if origin.is_collected() && !origin.promises_objects() {
        return read;
    }
    if text
        .lines()
        .any(|line| parts::is_table(line) && !event_table::is_heading(line))
    {
        read.problems.push(TABLE.into());
    }
    // The messages of containers, which `describe` prints, may say anything.
    let is_described = text
        .lines()
        .any(|line| parts::is_description(line.trim_start()));
    let is_failure = |line: &&str| {
        if is_described {
            line.starts_with("Error from server")
        } else {
            parts::is_error(line)
        }
    };
    read.problems
        .extend(text.lines().find(is_failure).map(printed_error));
    let is_field = |line: &str| {
        !line.starts_with('#')
            && (line.contains("apiVersion: ") || line.contains("\"apiVersion\":"))
    };
    if !is_described && text.lines().any(is_field) {
        let reason = "has lines of an object, but not the start of a JSON or YAML document";
        read.problems.push(reason.into());
    }
    read
}

/// Returns the reason for an error that was saved in place of objects.
pub(super) fn printed_error(error: &str) -> String {
    let error = crate::domain::without_passwords(error);
    format!(
        "holds an error in place of objects: {}",
        crate::text::fit(&error, 200)
    )
}

/// Whether a document, which may be malformed, looks like Kubernetes objects.
pub(super) fn mentions_objects(text: &str) -> bool {
    text.contains("apiVersion") || (text.contains("metadata") && text.contains("namespace"))
}

/// Whether a line of a text starts with the first field of an object.
pub(super) fn starts_object(text: &str) -> bool {
    let mut fields = text.match_indices("apiVersion");
    fields.any(|(at, _)| {
        let before = text[..at].trim_end_matches([' ', '-', '"', '{']);
        before.is_empty() || before.ends_with('\n')
    })
}

/// Decides from its first lines whether a file that is not named as JSON or YAML is worth reading.
pub(super) fn may_hold_objects(origin: &Origin, head: &str) -> bool {
    // A script may hold manifests that it fills in and applies.
    if head.starts_with("#!") {
        return false;
    }
    // The entries of an audit log have a `kind` too.
    if head.contains("\"audit.k8s.io/") && head.contains("\"auditID\"") {
        return false;
    }
    let is_log = origin.naming() == Naming::Log;
    let is_example = origin.naming() == Naming::Prose && !head.contains("creationTimestamp");
    parts::split(head).any(|part| match part.form {
        Form::Log(_) | Form::CutLog(_) => true,
        // Programs log the objects that they handle.
        _ if is_log && origin.is_collected() => false,
        Form::Json | Form::Yaml => {
            let has_metadata = part.text.contains("\"metadata\"");
            !is_example && (mentions_objects(part.text) || (has_metadata && !is_log))
        }
        Form::Text if origin.is_collected() => false,
        Form::Text => part.text.lines().any(|line| {
            let is_failure = parts::is_table(line) || line.starts_with("Error from server");
            parts::is_description(line.trim_start()) || (is_failure && !is_example && !is_log)
        }),
    })
}
