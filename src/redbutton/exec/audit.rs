//! Journals the intent before a change and the outcome after it.

use crate::{
    domain::Time,
    journal::{EntryKind, Journal, Record},
    redbutton::{Confirmed, Fact, Outcome},
};

/// The record that is written before a confirmed plan is executed.
pub(in crate::redbutton) fn intent(confirmed: &Confirmed, who: &str, id: &str) -> Record {
    let plan = confirmed.plan();
    // the Application may live in another cluster
    let of = match &*plan.apps.instance {
        instance if plan.verb.is_of_apps() && !instance.is_empty() => format!(" of {instance}"),
        _ => String::new(),
    };
    Record {
        who: who.into(),
        context: plan.context.clone(),
        reason: confirmed.reason().into(),
        command: plan.commands.join("; "),
        objects: plan
            .targets
            .iter()
            .map(|one| one.recorded() + &of)
            .collect(),
        plan: plan.impact.iter().map(Fact::recorded).collect(),
        dry_run: confirmed.dry_run().words_for(plan.verb),
        overridden: confirmed.overridden().into(),
        ..Record::new(EntryKind::Intent, id, &confirmed.at().to_string())
    }
}

/// Writes the intent, executes the change, and writes its outcome.
///
/// # Errors
/// The intent could not be written. Nothing was changed.
pub(in crate::redbutton) async fn recorded(
    confirmed: &Confirmed,
    journal: &Journal,
    who: &str,
    change: impl Future<Output = Outcome>,
) -> Result<Outcome, String> {
    let plan = confirmed.plan();
    // the screen's clock ticks once a second, so two changes can have the same time
    let id = format!(
        "{}-{}-{:08x}",
        confirmed.at().as_nanosecond(),
        std::process::id(),
        fastrand::u32(..)
    );
    let intent = intent(confirmed, who, &id);
    let lost =
        |why: std::io::Error| format!("{}: {why}; nothing was done", journal.path().display());
    let under_way = journal.begin(&intent).map_err(lost)?;
    let begun = std::time::Instant::now();
    let outcome = change.await;
    let record = Record {
        context: plan.context.clone(),
        command: intent.command.clone(),
        result: outcome.words(),
        took_ms: u64::try_from(begun.elapsed().as_millis()).ok(),
        ..Record::new(EntryKind::Outcome, &id, &Time::now().to_string())
    };
    match under_way.end(&record) {
        Ok(()) => Ok(outcome),
        Err(why) => Ok(Outcome::Unknown(format!(
            "{}; the outcome could not be recorded: {why}",
            outcome.words()
        ))),
    }
}
