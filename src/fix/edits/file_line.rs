//! Changes one line of a file that a field holds, such as a key of a ConfigMap.

use serde_json::Value;

use super::{
    NoFix,
    no_fix::undecided,
    target::{Target, plain, replace, set},
};
use crate::{
    domain::edit::{FieldEdit, FieldPath},
    mask::count_masks,
};

/// Replaces the only line that has this text, or removes it if the value is null.
pub(super) fn edit(
    target: &Target,
    path: FieldPath,
    line: &str,
    value: &Value,
) -> Result<FieldEdit, NoFix> {
    let Some(file) = target.at(&path).as_str() else {
        return undecided(format!(
            "{path} of {} is not a text: expected a key such as data[\"app.conf\"]",
            target.name()
        ));
    };
    let new = (!value.is_null()).then(|| plain(value));
    match change(file, line, new.as_deref()) {
        Ok(NewText::Words { old, new }) => Ok(replace(path, old, old, new)),
        Ok(NewText::File(text)) => Ok(set(path, text)),
        Err(problem) => undecided(format!("cannot change that line of {path}: {problem}")),
    }
}

#[derive(Debug, PartialEq)]
enum NewText<'t> {
    /// The text of the line, which the file has nowhere else.
    Words { old: &'t str, new: &'t str },
    /// The whole new file.
    File(String),
}

#[derive(Debug, PartialEq, thiserror::Error)]
enum LineError {
    #[error("the file has no such line")]
    Missing,
    #[error("the file has it {0} times")]
    Repeated(usize),
    #[error("it holds a secret, which is masked")]
    MaskedLine,
    #[error("the file holds a secret, so only the text within a line can change")]
    MaskedFile,
}

fn change<'t>(
    file: &'t str,
    line: &'t str,
    new: Option<&'t str>,
) -> Result<NewText<'t>, LineError> {
    let lines: Vec<&str> = file.split_inclusive('\n').collect();
    let places = |is_same: &dyn Fn(&str) -> bool| -> Vec<usize> {
        (0..lines.len()).filter(|at| is_same(lines[*at])).collect()
    };
    // The indentation counts only where it tells lines apart.
    let mut found = places(&|own| own.trim() == line.trim());
    if found.len() > 1 && places(&|own| own.trim_end() == line.trim_end()).len() == 1 {
        found = places(&|own| own.trim_end() == line.trim_end());
    }
    let at = match found[..] {
        [at] => at,
        [] => return Err(LineError::Missing),
        _ => return Err(LineError::Repeated(found.len())),
    };
    let present = lines[at];
    let old = line.trim();
    if count_masks(old) > 0 {
        return Err(LineError::MaskedLine);
    }
    let indentation = |text: &'t str| &text[..text.len() - text.trim_start().len()];
    // A new line is indented against the old one as it was given.
    let shift = |part: &str| match part.strip_prefix(indentation(line)) {
        Some(rest)
            if indentation(line) != indentation(present)
                && !part.starts_with(indentation(present)) =>
        {
            format!("{}{rest}", indentation(present))
        }
        _ => part.to_owned(),
    };
    let parts: Vec<String> = new.unwrap_or_default().lines().map(shift).collect();
    if let [only] = &parts[..]
        && let Some(new) = new
        && *only == format!("{}{}", indentation(present), new.trim())
        && file.matches(old).count() == 1
    {
        return Ok(NewText::Words {
            old,
            new: new.trim(),
        });
    }
    if count_masks(file) > 0 {
        return Err(LineError::MaskedFile);
    }
    let ending = &present[present.trim_end_matches(['\r', '\n']).len()..];
    let between = if ending.is_empty() { "\n" } else { ending };
    let replacement = if parts.is_empty() {
        String::new()
    } else {
        parts.join(between) + ending
    };
    Ok(NewText::File(
        [lines[..at].concat(), replacement, lines[at + 1..].concat()].concat(),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "a:\n  port: 80\nb:\n    port: 80\n  # note\n";

    #[test]
    fn one_line_changes_and_keeps_its_indentation() {
        let words = NewText::Words {
            old: "# note",
            new: "// note",
        };
        assert_eq!(change(FILE, "# note", Some("// note")), Ok(words));
        let file = |text: &str| Ok(NewText::File(text.into()));
        assert_eq!(
            change(FILE, "# note", None),
            file("a:\n  port: 80\nb:\n    port: 80\n")
        );
        assert_eq!(
            change(FILE, "  port: 80", Some("  port: 81\n  tls: on")),
            file("a:\n  port: 81\n  tls: on\nb:\n    port: 80\n  # note\n")
        );
    }

    #[test]
    fn a_line_that_is_missing_repeated_or_beside_a_secret_is_refused() {
        assert_eq!(change(FILE, "port: 81", None), Err(LineError::Missing));
        assert_eq!(change(FILE, "port: 80", None), Err(LineError::Repeated(2)));
        let secret = "password: ***\nport: 80\n";
        assert_eq!(change(secret, "port: 80", None), Err(LineError::MaskedFile));
        assert_eq!(
            change(secret, "password: ***", Some("a")),
            Err(LineError::MaskedLine)
        );
    }
}
