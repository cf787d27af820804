//! Corrects the port and the timing of probes.

use serde_json::Value;

use super::failing::Failing;
use crate::{
    domain::edit::Proposal,
    fix::edits::{
        FixInput, NoFix,
        no_fix::undecided,
        probe_handler::{handler, reusable_handler},
        target::{plain, set},
    },
    insight::diagnosis::{Cause, Review},
};

const PROBES: [&str; 3] = ["livenessProbe", "readinessProbe", "startupProbe"];
/// The least time that a container is given to start, in seconds.
const STARTUP_SECONDS: i64 = 300;
/// The timeout that replaces the default of one second.
const TIMEOUT_SECONDS: i64 = 5;
/// The default of `periodSeconds`.
const PERIOD_SECONDS: i64 = 10;

/// Points a probe at the port that the container serves, with every probe that has the same mistake.
pub(super) fn port(
    input: &FixInput<'_>,
    review: &Review<'_>,
    cause: &Cause,
    probe: &str,
) -> Result<Proposal, NoFix> {
    let failing = Failing::of(input, cause)?;
    let container = failing.declared()?;
    let label = failing.label();
    let found = review
        .grounds
        .map_or(&[][..], |grounds| grounds.probe_ports.as_slice());
    let [(port, evidence)] = found else {
        let ports: Vec<String> = found.iter().map(|(port, _)| port.to_string()).collect();
        return undecided(if ports.is_empty() {
            format!("nothing shows which port {label} serves: set the port of its {probe} probe")
        } else {
            format!(
                "{label} has the ports {}: decide which one its {probe} probe should use",
                ports.join(", ")
            )
        });
    };
    let port_of =
        |field: &str| handler(&container.spec[field]).map(|(key, spec)| (key, &spec["port"]));
    let Some((_, wrong)) = port_of(&format!("{probe}Probe")) else {
        return Err(NoFix::AlreadyApplied(failing.target.object.clone()));
    };
    let edits = PROBES.into_iter().filter_map(|field| {
        let (key, _) = port_of(field).filter(|(_, port)| *port == wrong)?;
        Some(set(container.field(&[field, key, "port"]), *port))
    });
    let reason = format!(
        "The {probe} probe gets no answer on port {}. {evidence}.",
        plain(wrong)
    );
    let summary = format!("Probe {label} on port {port}");
    failing.target.propose(summary, reason, edits.collect())
}

pub(super) fn timeout(input: &FixInput<'_>, cause: &Cause, probe: &str) -> Result<Proposal, NoFix> {
    let failing = Failing::of(input, cause)?;
    let container = failing.declared()?;
    let field = format!("{probe}Probe");
    let declared = &container.spec[&field];
    if declared.is_null() || number(declared, "timeoutSeconds", 1) > 1 {
        return Err(NoFix::AlreadyApplied(failing.target.object.clone()));
    }
    let period = number(declared, "periodSeconds", PERIOD_SECONDS);
    let seconds = TIMEOUT_SECONDS.min(period.max(2));
    let summary = format!(
        "Raise timeoutSeconds of the {probe} probe of {} to {seconds}",
        failing.label()
    );
    let reason = format!(
        "The probe times out after 1 s. {seconds} s allows for a slow answer; the probe runs every {period} s."
    );
    let edit = set(container.field(&[&field, "timeoutSeconds"]), seconds);
    let mut proposal = failing.target.propose(summary, reason, vec![edit])?;
    if failing.container.limits.get("cpu").is_some() {
        let note =
            "The container has a CPU limit: if the probe still times out, check for throttling.";
        proposal.notes.push(note.into());
    }
    Ok(proposal)
}

/// Holds the liveness probe back until the container has started.
pub(super) fn delay_liveness(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let failing = Failing::of(input, cause)?;
    let container = failing.declared()?;
    let label = failing.label();
    let liveness = &container.spec["livenessProbe"];
    if liveness.is_null() || !container.spec["startupProbe"].is_null() {
        return Err(NoFix::AlreadyApplied(failing.target.object.clone()));
    }
    let allowed = allowed_seconds(liveness);
    let seconds = STARTUP_SECONDS.max(allowed * 2);
    let killed =
        format!("The liveness probe kills {label} {allowed} s after its start, before it listens.");
    let Some((key, check)) = reusable_handler(liveness) else {
        let summary =
            format!("Raise initialDelaySeconds of the liveness probe of {label} to {seconds}");
        let reason = format!("{killed} How long it needs is not known, so it gets {seconds} s.");
        let edit = set(
            container.field(&["livenessProbe", "initialDelaySeconds"]),
            seconds,
        );
        return failing.target.propose(summary, reason, vec![edit]);
    };
    let failures = seconds / PERIOD_SECONDS;
    let field = |key: &str| container.field(&["startupProbe", key]);
    let edits = vec![
        set(field("failureThreshold"), failures),
        set(field("periodSeconds"), PERIOD_SECONDS),
        set(field(key), check),
    ];
    let summary = format!("Add a startup probe to {label} with failureThreshold {failures}");
    let reason = format!(
        "{killed} A startup probe with the same check allows up to {seconds} s, and ends as soon as the container answers."
    );
    failing.target.propose(summary, reason, edits)
}

/// Gives a container more time to pass its startup probe.
pub(super) fn extend_startup(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let failing = Failing::of(input, cause)?;
    let container = failing.declared()?;
    let label = failing.label();
    let probe = &container.spec["startupProbe"];
    let allowed = allowed_seconds(probe);
    let mut quotes = cause.evidence.iter().map(|evidence| &evidence.quote);
    let is_starting = quotes
        .any(|quote| quote.contains("connection refused") || quote.contains("statuscode: 503"));
    if probe.is_null() || !is_starting || allowed >= STARTUP_SECONDS {
        return undecided(format!(
            "nothing shows that {label} only needs more than the {allowed} s that its startup probe allows: check the probe's path and port, and the container's log"
        ));
    }
    let period = number(probe, "periodSeconds", PERIOD_SECONDS).max(1);
    let seconds = STARTUP_SECONDS.max(allowed * 2);
    let failures = (seconds + period - 1) / period;
    let summary = format!("Raise failureThreshold of the startup probe of {label} to {failures}");
    let reason = format!(
        "{label} is still starting when its startup probe gives up after {allowed} s. {failures} tries allow {seconds} s, and the probe ends as soon as the container answers."
    );
    let edit = set(
        container.field(&["startupProbe", "failureThreshold"]),
        failures,
    );
    failing.target.propose(summary, reason, vec![edit])
}

fn number(probe: &Value, key: &str, default: i64) -> i64 {
    probe[key].as_i64().unwrap_or(default)
}

/// Returns the seconds after which a probe that never passes kills its container.
fn allowed_seconds(probe: &Value) -> i64 {
    number(probe, "initialDelaySeconds", 0)
        + number(probe, "periodSeconds", PERIOD_SECONDS) * number(probe, "failureThreshold", 3)
}
