//! The table of benchmark results.

use std::{fmt, time::Duration};

/// A budget as a multiple of the baseline's figure.
#[derive(Clone, Copy)]
pub enum Relative {
    AtMost(f64),
    AtLeast(f64),
}

struct Row {
    name: String,
    figure: String,
    budget: String,
    within: Option<bool>,
}

/// Measurements, their budgets, and whether each is within its budget.
#[derive(Default)]
pub struct ResultTable {
    rows: Vec<Row>,
}

impl ResultTable {
    /// Records a duration and its budget in milliseconds, if it has one.
    pub fn time(&mut self, name: impl Into<String>, took: Duration, budget: Option<u32>) {
        let milliseconds = took.as_secs_f64() * 1000.0;
        self.number(name, milliseconds, "ms", budget.map(f64::from));
    }

    /// Records a number, its unit and its budget, if it has one.
    pub fn number(
        &mut self,
        name: impl Into<String>,
        number: f64,
        unit: &str,
        budget: Option<f64>,
    ) {
        self.add(Row {
            name: name.into(),
            figure: text(number, unit),
            budget: budget.map_or_else(String::new, |limit| format!("≤ {}", text(limit, unit))),
            within: budget.map(|limit| number <= limit),
        });
    }

    /// Records a number whose budget depends on the baseline. Without one, it gets no verdict.
    pub fn relative(&mut self, name: &str, number: f64, unit: &str, budget: Relative) {
        let (sign, factor) = match budget {
            Relative::AtMost(factor) => ('≤', factor),
            Relative::AtLeast(factor) => ('≥', factor),
        };
        let before = baseline(name);
        let shown = before.map_or_else(|| "the baseline".into(), |before| text(before, unit));
        self.add(Row {
            name: name.into(),
            figure: text(number, unit),
            budget: format!("{sign} {factor} × {shown}"),
            within: before.map(|before| match budget {
                Relative::AtMost(_) => number <= factor * before,
                Relative::AtLeast(_) => number >= factor * before,
            }),
        });
    }

    /// Records a duration that may be at most `factor` times that of the baseline.
    pub fn relative_time(&mut self, name: &str, took: Duration, factor: f64) {
        self.relative(
            name,
            took.as_secs_f64() * 1000.0,
            "ms",
            Relative::AtMost(factor),
        );
    }

    fn add(&mut self, row: Row) {
        // Print progress, because the whole run takes minutes.
        eprintln!("{:58} {:>12}", row.name, row.figure);
        self.rows.push(row);
    }
}

/// Returns a figure of an earlier run, whose table is in the file that `REDBUTTON_BASELINE` names.
fn baseline(name: &str) -> Option<f64> {
    let table = std::fs::read_to_string(std::env::var_os("REDBUTTON_BASELINE")?).unwrap();
    let (_, rest) = table.split_once(&format!("| {name} | "))?;
    rest.split(' ').next()?.parse().ok()
}

fn text(number: f64, unit: &str) -> String {
    let decimals = usize::from(number < 100.0) + usize::from(number < 10.0);
    format!("{number:.decimals$} {unit}")
}

impl fmt::Display for ResultTable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "| figure | measured | budget | |")?;
        writeln!(f, "|---|---|---|---|")?;
        for row in &self.rows {
            let verdict = match row.within {
                Some(true) => "met",
                Some(false) => "missed",
                None => "",
            };
            writeln!(
                f,
                "| {} | {} | {} | {verdict} |",
                row.name, row.figure, row.budget
            )?;
        }
        Ok(())
    }
}

/// Returns the median of several runs.
pub fn median(runs: usize, mut run: impl FnMut() -> Duration) -> Duration {
    let mut all: Vec<Duration> = (0..runs).map(|_| run()).collect();
    all.sort();
    all[all.len() / 2]
}

/// Returns the given percentile.
pub fn percentile(all: &mut [Duration], percent: usize) -> Duration {
    all.sort();
    all[(all.len() * percent / 100).min(all.len() - 1)]
}
