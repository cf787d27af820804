//! Renders manifests from templates with placeholders in braces.

use std::collections::BTreeMap;

use crate::yaml;

/// Placeholder values by name. A placeholder with several values repeats its line for each of them,
/// and one with no value removes its line.
pub(crate) type Place = BTreeMap<&'static str, Vec<String>>;

/// Fills in a template.
pub(crate) fn fill(template: &str, places: &Place) -> String {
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

/// Formats a text as a YAML string on one line, in quotes unless it is safe without them.
pub(crate) fn scalar(text: &str) -> String {
    let is_safe = |c: char| c.is_ascii_alphanumeric() || "._/:@-".contains(c);
    // YAML 1.1, which Kubernetes reads, also has dates, base 60 numbers and the booleans `y` and `n`
    let is_ambiguous = text.len() == 1
        || text.starts_with(['-', '.'])
        || (text.starts_with(|c: char| c.is_ascii_digit()) && text.contains(['-', ':', '_']));
    let is_plain = text.chars().all(is_safe)
        && !is_ambiguous
        && yaml::to_string(&text).is_ok_and(|written| written.trim_end() == text);
    if is_plain || text == "/" {
        return text.to_owned();
    }
    let escaped = text.chars().map(|c| match c {
        '"' | '\\' => format!("\\{c}"),
        _ if c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{feff}') => {
            format!("\\u{:04x}", u32::from(c))
        }
        _ => c.to_string(),
    });
    format!("\"{}\"", escaped.collect::<String>())
}

fn braced(name: &str) -> String {
    format!("{{{name}}}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_that_yaml_would_read_differently_is_quoted() {
        for text in ["web", "500m", "1Gi", "/data", "registry.example/app:1.2"] {
            assert_eq!(scalar(text), text);
        }
        let other_types = [
            "",
            "y",
            "no",
            "on",
            "null",
            "123",
            "0x1f",
            "1e3",
            "2026-01-01",
            "1:30",
        ];
        let syntax = [
            "a: b", "a:", "#", "*a", "a,b", "\"\\", "a\nb", "a\u{85}b", "@a",
        ];
        for text in other_types.into_iter().chain(syntax) {
            let quoted = scalar(text);
            assert!(
                quoted.starts_with('"') && !quoted.contains('\n'),
                "{quoted}"
            );
            assert_eq!(yaml::from_str::<String>(&quoted).unwrap(), text);
        }
    }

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
