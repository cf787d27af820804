//! Renders manifests from templates with placeholders in braces.

use std::collections::BTreeMap;

/// Placeholder values by name. A placeholder with several values repeats its line for each of them,
/// and one with no value removes its line.
pub type Place = BTreeMap<&'static str, Vec<String>>;

/// Fills in a template.
#[must_use]
pub fn fill(template: &str, places: &Place) -> String {
    let mut out: Vec<String> = Vec::new();
    for line in template.trim().lines() {
        let named =
            |values: &Vec<String>, name: &str| values.len() != 1 && line.contains(&braced(name));
        match places.iter().find(|(name, values)| named(values, name)) {
            Some((name, values)) => {
                let lines = values
                    .iter()
                    .map(|value| line.replace(&braced(name), value));
                out.extend(lines);
                // Also remove a key that would be left without children.
                if values.is_empty() && out.last().is_some_and(|last| last.ends_with(':')) {
                    out.pop();
                }
            }
            None => out.push(line.to_owned()),
        }
    }
    let mut text = out.join("\n");
    for (name, values) in places {
        if let [value] = &values[..] {
            text = text.replace(&braced(name), value);
        }
    }
    text
}

fn braced(name: &str) -> String {
    format!("{{{name}}}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_is_repeated_per_value_and_removed_without_values() {
        let template = "name: {name}\nannotations:\n  {annotation}\nvalues:\n  - {blade}\n";
        let mut places = Place::from([
            ("name", vec!["plex".to_owned()]),
            ("annotation", Vec::new()),
            ("blade", vec!["a".to_owned(), "b".to_owned()]),
        ]);
        assert_eq!(fill(template, &places), "name: plex\nvalues:\n  - a\n  - b");
        places.insert("annotation", vec!["x: \"y\"".into()]);
        assert!(fill(template, &places).contains("annotations:\n  x: \"y\"\nvalues"));
    }
}
