//! A step or the explanation of a runbook, with its premise and its risks.
//!
//! The released [`Runbook`] has only a string for each, and callers pass it on to `Runbooks::new`. The
//! string therefore has each clause on a line of its own, in words that can be shown as they are.

use super::{
    Runbook,
    premise::{Condition, Premise},
};

const CLAUSE: &str = "\n     · ";
const WHEN: &str = "only if ";
const UNLESS: &str = "not if ";
const MATCHES: &str = " matches ";
const LOSES: &str = "can lose ";
const EXPOSES: &str = "exposes ";

/// A qualification of a text. A condition has a fact and an expression.
pub(super) enum Clause<'a> {
    When(&'a str, &'a str),
    Unless(&'a str, &'a str),
    Loses(&'a str),
    Exposes(&'a str),
}

/// Appends clauses to a text, in the form that [`Statement::parse`] reads.
pub(super) fn with_clauses<'a>(text: &str, clauses: impl Iterator<Item = Clause<'a>>) -> String {
    let mut out = text.to_owned();
    for clause in clauses {
        out.push_str(CLAUSE);
        match clause {
            Clause::When(fact, expression) => out.extend([WHEN, fact, MATCHES, expression]),
            Clause::Unless(fact, expression) => out.extend([UNLESS, fact, MATCHES, expression]),
            Clause::Loses(data) => out.extend([LOSES, data]),
            Clause::Exposes(access) => out.extend([EXPOSES, access]),
        }
    }
    out
}

/// A text with placeholders, and its clauses.
#[derive(Debug, Default)]
pub(crate) struct Statement {
    pub text: String,
    pub premise: Premise,
    /// Each completes the sentence "This …".
    pub risks: Vec<String>,
}

impl Statement {
    fn parse(source: &str) -> Self {
        let mut parts = source.split(CLAUSE);
        let mut out = Self {
            text: parts.next().unwrap_or_default().into(),
            ..Self::default()
        };
        for clause in parts {
            let condition = |prefix: &str| {
                let (fact, expression) = clause.strip_prefix(prefix)?.split_once(MATCHES)?;
                Some(Condition::new(fact, expression))
            };
            if let Some(required) = condition(WHEN) {
                out.premise.when.push(required);
            } else if let Some(excluded) = condition(UNLESS) {
                out.premise.unless.push(excluded);
            } else if clause.starts_with(LOSES) || clause.starts_with(EXPOSES) {
                out.risks.push(clause.into());
            } else {
                out.text.extend([CLAUSE, clause]);
            }
        }
        out
    }
}

/// The statements of one runbook.
#[derive(Debug, Default)]
pub(crate) struct Statements {
    /// The explanation, whose premise is that of the cause.
    pub why: Statement,
    pub fix: Vec<Statement>,
    pub glass: Vec<Statement>,
}

impl Statements {
    pub(super) fn of(runbook: &Runbook) -> Self {
        let parse = |steps: &[String]| steps.iter().map(|step| Statement::parse(step)).collect();
        Self {
            why: Statement::parse(&runbook.why),
            fix: parse(&runbook.fix),
            glass: parse(&runbook.glass),
        }
    }
}
