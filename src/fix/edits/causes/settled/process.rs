//! Corrects how a container is started: its variables, its command and its limits.

use serde_json::json;

use super::{Case, Remedy};
use crate::{
    domain::{
        edit::FieldPath,
        json::{items, text},
    },
    fix::edits::target::{append, quantity, set},
    insight::diagnosis::is_typo,
};

/// The least deadline that a Job is given, in seconds.
const DEADLINE_SECONDS: i64 = 3600;
/// A memory request below this many bytes lacks its unit.
const MEBIBYTE: i64 = 1 << 20;

/// Renames a misspelt variable. One from `envFrom` is repeated under the right name.
pub(super) fn variable_name(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let container = case.container()?;
    let wanted = case.fact("variable")?;
    let near = case.fact("near")?;
    let env = container.field(&["env"]);
    let label = case.target.label(container.name);
    let variable = env.clone().item("name", near);

    Some(vec![
        match is_typo(wanted, near) && !case.target.at(&variable).is_null() {
            true => Remedy::new(
                format!("Rename variable {near} of {label} to {wanted}"),
                vec![set(variable.keys(&["name"]), wanted)],
            ),
            false => Remedy::new(
                format!("Give {label} the value of {near} as {wanted}"),
                vec![append(
                    env,
                    json!({"name": wanted, "value": format!("$({near})")}),
                )],
            ),
        },
    ])
}

pub(super) fn service_links(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let edit = set(case.target.pod_field(&["enableServiceLinks"]), false);
    let summary = format!("Set enableServiceLinks of {} to false", case.target.name());
    let note =
        "The pod no longer gets the SERVICE_HOST and PORT variables of its namespace's Services.";
    Some(vec![Remedy::new(summary, vec![edit]).noting(note)])
}

/// Splits a command line that is written as one word. One with shell syntax gets a shell.
pub(super) fn split_command(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let container = case.container()?;
    let key = ["command", "args"]
        .into_iter()
        .find(|key| container.spec.get(key).is_some())?;
    let [line] = items(&container.spec[key]) else {
        return None;
    };
    let line = text(line);
    let words: Vec<&str> = if line.contains(|c: char| "\"'`$&|;<>*\\\n".contains(c)) {
        vec!["sh", "-c", line]
    } else {
        line.split_whitespace().collect()
    };
    let summary = format!(
        "Split the {key} of {} into words",
        case.target.label(container.name)
    );
    Some(vec![Remedy::new(
        summary,
        vec![set(container.field(&[key]), words)],
    )])
}

/// Writes a memory limit in mebibytes, and a request that has the same mistake.
pub(super) fn memory_unit(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let container = case.container()?;
    let meant = case.fact("meant")?;
    let field = |key: &str| container.field(&["resources", key, "memory"]);
    let mut edits = vec![set(field("limits"), meant)];
    let request = quantity(case.target.at(&field("requests")));
    if let Some(request) =
        request.filter(|request| !request.is_zero() && request.value() < MEBIBYTE)
    {
        let amount = match request.milli() % 1000 {
            0 => request.value(),
            _ => request.milli(),
        };
        edits.push(set(field("requests"), format!("{amount}Mi")));
    }
    let summary = format!(
        "Set the memory limit of {} to {meant}",
        case.target.label(container.name)
    );
    Some(vec![Remedy::new(summary, edits)])
}

pub(super) fn deadline(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let spec: &[&str] = match &*case.target.object.kind {
        "CronJob" => &["spec", "jobTemplate", "spec"],
        _ => &["spec"],
    };
    let path = FieldPath::of(spec).keys(&["activeDeadlineSeconds"]);
    let seconds = case
        .target
        .at(&path)
        .as_i64()?
        .saturating_mul(2)
        .max(DEADLINE_SECONDS);
    let summary = format!(
        "Raise activeDeadlineSeconds of {} to {seconds}",
        case.target.name()
    );
    let note = "The value is a guess: nothing shows how long a whole run takes.";
    Some(vec![
        Remedy::new(summary, vec![set(path, seconds)]).noting(note),
    ])
}
