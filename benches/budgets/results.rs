//! The table of benchmark results.

use std::{fmt, time::Duration};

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

    /// Records a number whose budget is a minimum.
    pub fn at_least(&mut self, name: &str, number: f64, unit: &str, minimum: f64) {
        self.add(Row {
            name: name.into(),
            figure: text(number, unit),
            budget: format!("≥ {}", text(minimum, unit)),
            within: Some(number >= minimum),
        });
    }

    fn add(&mut self, row: Row) {
        // Print progress, because the whole run takes minutes.
        eprintln!("{:58} {:>12}", row.name, row.figure);
        self.rows.push(row);
    }
}

fn text(number: f64, unit: &str) -> String {
    let decimals = if number < 10.0 { 2 } else { 0 };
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
