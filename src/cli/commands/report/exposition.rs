//! Writes gauges in the Prometheus text format.

use std::collections::BTreeSet;

use crate::text::clean;

/// The prefix of all metric names.
const PREFIX: &str = "redbutton_";

/// The text written so far.
#[derive(Default)]
pub(super) struct Exposition(String);

/// A metric that is being written. It appears only if it gets a series.
pub(super) struct Gauge<'a> {
    out: &'a mut String,
    name: &'static str,
    help: &'static str,
    written: BTreeSet<String>,
}

impl Exposition {
    /// Starts a metric.
    pub(super) const fn gauge(&mut self, name: &'static str, help: &'static str) -> Gauge<'_> {
        Gauge {
            out: &mut self.0,
            name,
            help,
            written: BTreeSet::new(),
        }
    }

    pub(super) fn into_text(self) -> String {
        self.0
    }
}

impl Gauge<'_> {
    /// Writes a series without its empty labels. A repeated series is dropped, because the
    /// collector would report an error for it.
    pub(super) fn set(&mut self, labels: &[(&str, &str)], value: impl Into<f64>) {
        let labels = labels.iter().filter(|(_, value)| !value.is_empty());
        let labels: Vec<String> = labels
            .map(|(name, value)| format!("{name}=\"{}\"", escape(value)))
            .collect();
        let mut series = format!("{PREFIX}{}", self.name);
        if self.written.is_empty() {
            let header = format!("# HELP {series} {}\n# TYPE {series} gauge\n", self.help);
            self.out.push_str(&header);
        }
        if !labels.is_empty() {
            series.push_str(&format!("{{{}}}", labels.join(",")));
        }
        let line = format!("{series} {}\n", value.into());
        if self.written.insert(series) {
            self.out.push_str(&line);
        }
    }
}

fn escape(value: &str) -> String {
    clean(value).replace('\\', r"\\").replace('"', "\\\"")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_are_escaped_and_nothing_is_empty_or_repeated() {
        let mut out = Exposition::default();
        out.gauge("unused", "Has no series.");
        let mut gauge = out.gauge("up", "Whether it is up.");
        gauge.set(&[("name", "a\"} 1\n\\"), ("empty", "")], true);
        gauge.set(&[("name", "a\"} 1\t\\")], false);
        gauge.set(&[], 0.25);
        let expected = r#"# HELP redbutton_up Whether it is up.
# TYPE redbutton_up gauge
redbutton_up{name="a\"} 1 \\"} 1
redbutton_up 0.25
"#;
        assert_eq!(out.into_text(), expected);
    }
}
