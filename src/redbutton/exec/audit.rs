//! Journals the intent before a change and the outcome after it.

use crate::{
    domain::Time,
    journal::{EntryKind, Journal, Record},
    redbutton::{Confirmed, ImpactLine, Outcome},
};

/// The record that is written before a confirmed plan is executed.
pub(in crate::redbutton) fn intent(confirmed: &Confirmed, user: &str, id: &str) -> Record {
    let plan = confirmed.plan();
    // the Application may live in another cluster
    let instance_suffix = match &*plan.apps.instance {
        instance if plan.verb.is_of_apps() && !instance.is_empty() => format!(" of {instance}"),
        _ => String::new(),
    };
    Record {
        who: user.into(),
        context: plan.context.clone(),
        reason: confirmed.reason().into(),
        command: plan.commands.join("; "),
        objects: plan
            .targets
            .iter()
            .map(|target| target.recorded() + &instance_suffix)
            .collect(),
        plan: plan.impact.iter().map(ImpactLine::recorded).collect(),
        dry_run: confirmed.dry_run().describe_for(plan.verb),
        overridden: confirmed.overridden().into(),
        ..Record::new(EntryKind::Intent, id, &confirmed.at().to_string())
    }
}

/// Writes the intent, executes the change, and writes its outcome.
///
/// # Errors
/// The intent could not be written. Nothing was changed.
pub(in crate::redbutton) async fn with_journal(
    confirmed: &Confirmed,
    journal: &Journal,
    user: &str,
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
    let intent = intent(confirmed, user, &id);
    let not_recorded =
        |err: std::io::Error| format!("{}: {err}; nothing was done", journal.path().display());
    let in_flight = journal.begin(&intent).map_err(not_recorded)?;
    let started = std::time::Instant::now();
    let outcome = change.await;
    let record = Record {
        context: plan.context.clone(),
        command: intent.command.clone(),
        result: outcome.describe(),
        took_ms: u64::try_from(started.elapsed().as_millis()).ok(),
        ..Record::new(EntryKind::Outcome, &id, &Time::now().to_string())
    };
    match in_flight.end(&record) {
        Ok(()) => Ok(outcome),
        Err(err) => Ok(Outcome::Unknown(format!(
            "{}; the outcome could not be recorded: {err}",
            outcome.describe()
        ))),
    }
}
