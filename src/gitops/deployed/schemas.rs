//! Leaves out the schemas of CRDs, which are most of a rendered operator and which no rule reads.

use crate::text::indentation;

const KIND: &str = "kind: CustomResourceDefinition";

/// Returns a YAML text in which the `properties` of each CRD are empty, and every other field keeps
/// its line. Returns `None` if that changes nothing.
pub(crate) fn without_schemas(text: &str) -> Option<String> {
    if !text.contains(KIND) {
        return None;
    }
    let lines: Vec<&str> = text.split_inclusive('\n').collect();
    let mut result = String::new();
    for document in lines.split_inclusive(|line| line.starts_with("---")) {
        let is_crd = document.iter().any(|line| line.trim_end() == KIND);
        // An alias may refer to an anchor in a schema.
        let has_alias = |kept: &String| kept.contains(": *") || kept.contains("- *");
        let kept = is_crd.then(|| without_properties(document));
        match kept.filter(|kept| !has_alias(kept)) {
            Some(kept) => result.push_str(&kept),
            None => result.extend(document.iter().copied()),
        }
    }
    (result.len() < text.len()).then_some(result)
}

fn without_properties(document: &[&str]) -> String {
    let mut kept = String::new();
    // The indentation of the key whose value is being left out.
    let mut open = None;
    for line in document {
        let (indent, code) = (indentation(line).len(), line.trim());
        let is_code = !code.is_empty() && !code.starts_with('#');
        if open.is_some_and(|key| indent > key || !is_code) {
            kept.push('\n');
            continue;
        }
        open = (code == "properties:").then_some(indent);
        kept.push_str(line);
    }
    kept
}
