//! A step or the explanation of a runbook, with its premise and its risks.

use std::fmt;

use super::premise::Premise;

/// Starts the line of a condition or a risk.
const BULLET: &str = "\n     · ";
/// Starts the risk of a step that can lose data.
pub(crate) const LOSES: &str = "can lose";

/// A text with placeholders, the conditions under which it applies, and its risks.
#[derive(Clone, Debug, Default)]
pub struct Statement {
    pub(crate) text: String,
    pub(crate) premise: Premise,
    /// Each completes the sentence "This …".
    pub risks: Vec<String>,
}

impl Statement {
    /// Whether one of its risks is a loss of data.
    pub fn loses_data(&self) -> bool {
        self.risks.iter().any(|risk| risk.starts_with(LOSES))
    }
}

/// Writes the text, and below it each condition and risk on an indented line.
impl fmt::Display for Statement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)?;
        for condition in &self.premise.when {
            write!(f, "{BULLET}only if {condition}")?;
        }
        for condition in &self.premise.unless {
            write!(f, "{BULLET}not if {condition}")?;
        }
        for risk in &self.risks {
            write!(f, "{BULLET}{risk}")?;
        }
        Ok(())
    }
}
