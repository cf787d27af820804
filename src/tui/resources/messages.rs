//! Explains the state of a table whose rows are missing or incomplete.

use super::state::Resource;
use crate::{
    domain::{Freshness, Text},
    text::clean,
};

/// Maximum number of namespaces to suggest.
const MAX_SUGGESTED: usize = 5;

/// Says which permission is missing, and how to get to a namespace that the user may read. Returns
/// `None` unless the list is forbidden.
pub(crate) fn forbidden(resource: &Resource) -> Option<String> {
    let Freshness::Forbidden(denial) = &resource.table.freshness else {
        return None;
    };
    let place = match &*denial.namespace {
        "" => "at cluster scope".to_owned(),
        namespace => format!("in namespace {namespace}"),
    };
    let allowed = resource.table.allowed_in.iter().take(MAX_SUGGESTED);
    let allowed: Vec<&str> = allowed.map(Text::as_str).collect();
    let name = &resource.name;
    let advice = match allowed.first() {
        Some(first) => format!(
            "You may list them in {}: type :{name} -n {first}",
            allowed.join(", ")
        ),
        None if denial.namespace.is_empty() && resource.is_namespaced() => {
            format!("Request that permission, or try one namespace: :{name} -n NAMESPACE")
        }
        None => "Request that permission.".into(),
    };
    let verb = &denial.verb;
    let resource = &denial.resource;
    let text = format!("⊘ Forbidden: cannot {verb} {resource} {place}. {advice}");
    Some(clean(&text).into_owned())
}

/// Returns a warning to show above rows that are stale or not all there.
pub(crate) fn warning(resource: &Resource) -> Option<String> {
    let table = &resource.table;
    match &table.freshness {
        Freshness::Stale { why, .. } if !table.rows.is_empty() => {
            Some(format!("? Not updated: {why}"))
        }
        _ if table.is_truncated => Some(format!(
            "▲ Only {} rows are shown. Narrow the list with -n or -l.",
            table.rows.len()
        )),
        _ => None,
    }
}

/// Returns the mark for the title of a table that is current without being watched.
pub(crate) fn polling_mark(resource: &Resource) -> Option<String> {
    let table = &resource.table;
    if !table.freshness.is_complete() {
        return None;
    }
    let seconds = table.poll_seconds?;
    Some(format!("listed every {seconds} s"))
}
