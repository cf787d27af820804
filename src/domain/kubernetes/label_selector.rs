//! Parses label selectors.

use serde_json::Value;

use crate::domain::{
    Labels, List, Requirement, Selector, Text,
    json::{items, text},
};

impl Labels {
    /// Reads the labels of a manifest.
    pub(crate) fn of_json(json: &Value) -> Self {
        let pairs = json.as_object().into_iter().flatten();
        Self::new(
            pairs
                .map(|(key, value)| (key.into(), text(value).into()))
                .collect(),
        )
    }
}

impl Selector {
    /// Reads a LabelSelector of a manifest.
    pub(crate) fn of_json(json: &Value) -> Self {
        let expressions = items(&json["matchExpressions"])
            .iter()
            .map(|term| Requirement {
                key: text(&term["key"]).into(),
                operator: text(&term["operator"]).into(),
                values: items(&term["values"])
                    .iter()
                    .map(|value| Text::from(text(value)))
                    .collect(),
            });
        Self {
            labels: Labels::of_json(&json["matchLabels"]),
            expressions: expressions.collect(),
            present: true,
        }
    }

    pub(crate) fn selects_all(&self) -> bool {
        self.labels.is_empty() && self.expressions.is_empty()
    }

    /// Parses the argument of `-l`: `a=b,c!=d,e in (x,y),f,!g`. `None` if it is not understood.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let mut depth = 0;
        let parts = text.split(|letter| {
            depth += match letter {
                '(' => 1,
                ')' => -1,
                _ => 0,
            };
            letter == ',' && depth == 0
        });
        let expressions = parts.map(requirement).collect::<Option<List<_>>>()?;
        Some(Self {
            expressions,
            present: true,
            ..Self::default()
        })
    }
}

fn requirement(text: &str) -> Option<Requirement> {
    let text = text.trim();
    let (key, operator, values) = if let Some((key, list)) = text.split_once('(') {
        let (key, word) = key.trim().split_once(char::is_whitespace)?;
        let operator = match word.trim() {
            "in" => "In",
            "notin" => "NotIn",
            _ => return None,
        };
        (key, operator, list.strip_suffix(')')?)
    } else if let Some((key, value)) = text.split_once("!=") {
        (key, "NotIn", value)
    } else if let Some((key, value)) = text.split_once('=') {
        (key, "In", value.trim_start_matches('='))
    } else if let Some((key, value)) = text.split_once('>') {
        (key, "Gt", value)
    } else if let Some((key, value)) = text.split_once('<') {
        (key, "Lt", value)
    } else if let Some(key) = text.strip_prefix('!') {
        (key, "DoesNotExist", "")
    } else {
        (text, "Exists", "")
    };
    let key = key.trim();
    let is_key = !key.is_empty() && !key.contains(char::is_whitespace);
    is_key.then(|| Requirement {
        key: key.into(),
        operator: operator.into(),
        values: values
            .split(',')
            .map(|value| Text::from(value.trim()))
            .collect(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Labels;

    #[test]
    fn a_typed_selector_matches_as_in_kubectl() {
        let labels = Labels::new(vec![
            ("app".into(), "web".into()),
            ("new".into(), "".into()),
        ]);
        for (text, matches) in [
            ("app=web", true),
            ("app==web,new", true),
            ("app!=web", false),
            ("tier!=x", true),
            ("app in (db, web),!old", true),
            ("app notin (db,web)", false),
            ("!new", false),
        ] {
            assert_eq!(
                Selector::parse(text).unwrap().matches(&labels),
                matches,
                "{text}"
            );
        }
        for text in ["", "app of (x)", "a b", "app in (x"] {
            assert_eq!(Selector::parse(text), None, "{text}");
        }
    }
}
