//! Advice as text and as JSON.

use std::{collections::BTreeMap, fmt::Write};

use serde_json::{Value, json};

use crate::{
    cli::output::table::Grid,
    domain::ObjectRef,
    new::advise::{Known, Outcome, Question, Tree, Verdict},
    text::clean,
};

/// The advice and the answers that led to it.
pub(super) struct Advice<'a> {
    pub tree: &'a Tree,
    pub path: Vec<(&'a Question, &'a str)>,
    pub known: BTreeMap<String, Known>,
    pub outcome: &'a Outcome,
    pub title: String,
    pub manifest: String,
    /// Values that the user must fill in.
    pub to_fill_in: Vec<String>,
    pub object: Option<ObjectRef>,
    pub verdict: Option<Verdict>,
}

/// Formats the advice as text: the answers, the recommendation, whether it is followed, and the
/// manifest.
pub(super) fn text(advice: &Advice<'_>) -> String {
    let about = advice.object.as_ref();
    let about = about.map_or_else(String::new, |object| format!(" of {}", object.short()));
    let mut out = format!("{}{about}\n\n", advice.tree.title);
    let mut grid = Grid::new(&["QUESTION", "ANSWER", "BECAUSE"]);
    for (question, answer) in &advice.path {
        let known = advice.known.get(&question.id);
        let because = known.map_or_else(String::new, |known| known.because.clone());
        grid.row([question.ask.clone(), (*answer).to_owned(), because]);
    }
    out.push_str(&grid.text());
    let _ = writeln!(out, "\n→ {}", clean(&advice.title));
    let _ = writeln!(out, "  {}", advice.outcome.why);
    let _ = writeln!(
        out,
        "  Suitable for {}.",
        advice.outcome.examples.join(", ")
    );
    if let Some(verdict) = &advice.verdict {
        let mark = if verdict.follows { "●" } else { "▲" };
        let _ = writeln!(out, "\n{mark} {}", clean(&verdict.words));
    }
    let _ = write!(out, "\n{}\n", manifest(&advice.manifest));
    for line in &advice.to_fill_in {
        let _ = writeln!(out, "\nBefore you commit it, check {}", clean(line));
    }
    out
}

/// Indents a manifest and sanitises each line, keeping the line breaks.
fn manifest(text: &str) -> String {
    let lines: Vec<String> = text
        .lines()
        .map(|line| format!("  {}", clean(line)))
        .collect();
    lines.join("\n")
}

/// Formats the advice as JSON.
pub(super) fn json(advice: &Advice<'_>) -> Value {
    let answers = advice.path.iter().map(|(question, answer)| {
        let because = advice
            .known
            .get(&question.id)
            .map(|known| known.because.as_str());
        json!({"question": question.id, "ask": question.ask, "answer": answer, "because": because})
    });
    let object = advice.object.as_ref().map(|object| {
        json!({"kind": &*object.kind, "namespace": &*object.key.namespace, "name": &*object.key.name})
    });
    let verdict = advice.verdict.as_ref();
    json!({
        "decision": advice.tree.title,
        "object": object,
        "answers": answers.collect::<Vec<_>>(),
        "result": advice.outcome.id,
        "title": advice.title,
        "why": advice.outcome.why,
        "examples": advice.outcome.examples,
        "follows": verdict.map(|verdict| verdict.follows),
        "found": verdict.map(|verdict| verdict.words.as_str()),
        "manifest": advice.manifest,
        "look_at": advice.to_fill_in,
    })
}
