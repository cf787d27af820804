//! Leaves out the schemas of CRDs, which are most of a rendered operator and which no rule reads.

use crate::text::indentation;

const KIND: &str = "kind: CustomResourceDefinition";
const KEY: &str = "properties:";

/// Returns a YAML text in which the `properties` of each CRD are empty, and every other field keeps
/// its line. Returns `None` if that changes nothing.
pub(crate) fn without_schemas(text: &str) -> Option<String> {
    replace_schemas(text, &mut |schema| Some(in_place_of(schema, "")))
}

/// Returns a scalar that takes as many lines as a schema.
pub(super) fn in_place_of(schema: &str, scalar: &str) -> String {
    format!(" {scalar}{}", "\n".repeat(schema.matches('\n').count()))
}

/// Replaces the value of the `properties` of each CRD, from the end of that key on.
pub(super) fn replace_schemas(
    text: &str,
    replacement: &mut dyn FnMut(&str) -> Option<String>,
) -> Option<String> {
    if !text.contains(KIND) {
        return None;
    }
    let lines: Vec<&str> = text.split_inclusive('\n').collect();
    let mut result = String::new();
    for document in lines.split_inclusive(|line| line.starts_with("---")) {
        let is_crd = document.iter().any(|line| line.trim_end() == KIND);
        // An alias may refer to an anchor in a schema.
        let has_alias = |kept: &String| kept.contains(": *") || kept.contains("- *");
        let kept = is_crd.then(|| replace_properties(document, replacement));
        match kept.filter(|kept| !has_alias(kept)) {
            Some(kept) => result.push_str(&kept),
            None => result.extend(document.iter().copied()),
        }
    }
    (result.len() < text.len()).then_some(result)
}

fn replace_properties(
    mut lines: &[&str],
    replacement: &mut dyn FnMut(&str) -> Option<String>,
) -> String {
    let mut kept = String::new();
    while let [line, rest @ ..] = lines {
        lines = rest;
        if line.trim() != KEY {
            kept.push_str(line);
            continue;
        }
        let depth = indentation(line).len();
        let is_inside = |line: &&&str| {
            let code = line.trim();
            indentation(line).len() > depth || code.is_empty() || code.starts_with('#')
        };
        let (key, end) = line.split_at(line.trim_end().len());
        let count = rest.iter().take_while(is_inside).count();
        let schema = end.to_owned() + &rest[..count].concat();
        kept.push_str(key);
        kept.push_str(&replacement(&schema).unwrap_or(schema));
        lines = &rest[count..];
    }
    kept
}
