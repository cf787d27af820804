//! Prints a fix. Standard output gets only the diff or the JSON, so that it can be piped.

use serde_json::{Value, json};

use super::{NoPatch, takes_value};
use crate::{
    cli::output::{diff::print_diff, reads, scope::reference_json},
    domain::{
        ObjectRef,
        edit::{EditOp, FieldEdit, Proposal},
    },
    gate::{
        Outcome,
        git::{GitOutcome, PreparedFix},
    },
    gitops::Location,
    inventory::Inventory,
    output::print::{complain, say},
    text::{clean, shell_word},
};

/// Everything that one run of the command has to say.
pub(super) struct Report {
    subject: ObjectRef,
    pub fix: Option<PreparedFix>,
    /// The result of `--write` or `--commit`.
    pub result: Option<GitOutcome>,
    /// The result of `--push`.
    pub push: Option<Outcome>,
    /// The result of creating a StorageClass again after the push.
    pub recreated: Option<String>,
    /// Why there is no patch, or why it was refused.
    pub error: Option<String>,
    /// The values that `--rule` can take, each with its title.
    choices: Vec<(String, String)>,
    /// The fixes that `--choice` can take.
    options: Vec<Proposal>,
    /// The place for the user to edit, if there is no patch.
    place: Option<Location>,
}

impl Report {
    pub(super) const fn new(subject: ObjectRef) -> Self {
        Self {
            subject,
            fix: None,
            result: None,
            push: None,
            recreated: None,
            error: None,
            choices: Vec::new(),
            options: Vec::new(),
            place: None,
        }
    }

    pub(super) fn no_patch(&mut self, err: NoPatch) {
        self.error = Some(err.to_string());
        match err {
            NoPatch::Problem(problem) => self.choices = problem.choices(),
            NoPatch::Open { error, place } => {
                self.options = error.options().to_vec();
                self.place = place.map(|place| *place);
            }
            _ => {}
        }
    }

    /// Prints the diff and its explanation, if there is a patch.
    pub(super) fn print_patch(&self) {
        let Some(PreparedFix {
            proposal,
            patch,
            app,
            ..
        }) = &self.fix
        else {
            return;
        };
        let line = |label: &str, text: &str| complain!("{label:<9}{}", clean(text));
        let place = &patch.location;
        line("Fix:", &proposal.summary);
        line("Why:", &proposal.reason);
        line("File:", &describe(place));
        if let Some(app) = app {
            line(
                "Source:",
                &format!(
                    "{} at {}, deployed by {}",
                    place.repository,
                    place.revision,
                    app.short()
                ),
            );
        }
        for check in &patch.checks {
            let label = if check.ran { "Passed:" } else { "Not run:" };
            line(label, &format!("{}: {}", check.name, check.detail));
        }
        for note in proposal.notes.iter().chain(&patch.notes) {
            line("Note:", note);
        }
        if let Some(second) = &proposal.alternative {
            line("Or:", &format!("{} (--choice 2)", second.summary));
        }
        for blocker in &patch.blockers {
            line("Blocked:", blocker);
        }
        print_diff(&patch.diff());
    }

    /// Prints what was read, and what was changed or why nothing was.
    pub(super) fn print_result(&self, inventory: &Inventory) {
        for line in reads::lines(inventory) {
            complain!("{line}");
        }
        if let Some(error) = &self.error {
            print_message(error);
        }
        let width = self
            .choices
            .iter()
            .map(|(rule, _)| rule.len())
            .max()
            .unwrap_or_default();
        for (rule, title) in &self.choices {
            complain!("  --rule {:<width$}  {}", shell_word(rule), clean(title));
        }
        for (number, option) in (1..).zip(&self.options) {
            complain!("  --choice {number}  {}", clean(&option.summary));
        }
        if takes_value(&self.options) {
            complain!("  --value V   Use another value");
        }
        if let Some(place) = &self.place {
            complain!("{:<9}{}", "File:", clean(&describe(place)));
        }
        if let Some(push) = &self.push {
            let committed = self.result.as_ref().map(|commit| commit.outcome.describe());
            let all = [committed, Some(push.describe()), self.recreated.clone()];
            return all.iter().flatten().for_each(|text| print_message(text));
        }
        let Some(GitOutcome { outcome, commit }) = &self.result else {
            return;
        };
        let is_class = self
            .fix
            .as_ref()
            .is_some_and(|fix| fix.proposal.recreates_class());
        let how = if is_class { " with --push" } else { "" };
        match (outcome, commit) {
            (Outcome::Done(text), Some(_)) => {
                print_message(&format!("{text}; push it{how} to deploy the fix"))
            }
            (Outcome::Done(text), None) => print_message(&format!("{text}; nothing was committed")),
            (outcome, _) => print_message(&outcome.describe()),
        }
    }

    pub(super) fn print_json(&self, inventory: &Inventory) {
        let choices = self
            .choices
            .iter()
            .map(|(rule, title)| json!({"rule": rule, "title": title}));
        let options = (1_usize..).zip(&self.options).map(|(number, option)| {
            json!({"choice": number, "summary": option.summary, "reason": option.reason, "drops": option.drops, "risks": option.risks})
        });
        let result = self.result.as_ref();
        let report = json!({
            "subject": reference_json(&self.subject),
            "fix": self.fix.as_ref().map(fix_json),
            "result": result.map(|result| result.outcome.describe()),
            "commit": result.and_then(|result| result.commit.as_ref()),
            "push": self.push.as_ref().map(Outcome::describe),
            "recreated": self.recreated,
            "error": self.error,
            "choices": choices.collect::<Vec<_>>(),
            "options": options.collect::<Vec<_>>(),
            "location": serde_json::to_value(&self.place).ok(),
        });
        say!("{:#}", reads::with_summary(report, inventory));
        if let Some(error) = &self.error {
            print_message(error);
        }
    }
}

fn describe(place: &Location) -> String {
    format!(
        "{}:{} in {}",
        place.file,
        place.line,
        place.checkout.display()
    )
}

/// Prints a message that may have several lines, such as the output of a hook.
fn print_message(message: &str) {
    let lines: Vec<_> = message.lines().map(clean).collect();
    complain!("redbutton: {}", lines.join("\n  "));
}

fn fix_json(
    PreparedFix {
        proposal,
        patch,
        app,
        ..
    }: &PreparedFix,
) -> Value {
    json!({
        "object": reference_json(&proposal.object),
        "application": app.as_ref().map(reference_json),
        "summary": proposal.summary,
        "reason": proposal.reason,
        "value": proposal.value(),
        "drops": proposal.drops,
        "risks": proposal.risks,
        "alternative": proposal.alternative.as_ref().map(|second| &second.summary),
        "edits": proposal.edits.iter().map(edit_json).collect::<Vec<_>>(),
        "location": serde_json::to_value(&patch.location).ok(),
        "files": patch.files.iter().map(|change| &change.file).collect::<Vec<_>>(),
        "diff": patch.diff(),
        "checks": patch.checks,
        "notes": proposal.notes.iter().chain(&patch.notes).collect::<Vec<_>>(),
        "blockers": patch.blockers,
    })
}

fn edit_json(edit: &FieldEdit) -> Value {
    let (op, value) = match &edit.op {
        EditOp::Set(value) => ("set", Some(value)),
        EditOp::Remove => ("remove", None),
        EditOp::Append(value) => ("append", Some(value)),
        EditOp::Replace { old, new, .. } => {
            let path = edit.path.to_string();
            return json!({"path": path, "op": "replace", "old": old, "value": new});
        }
    };
    json!({"path": edit.path.to_string(), "op": op, "value": value})
}
