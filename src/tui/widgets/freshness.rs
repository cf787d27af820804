//! Describes the freshness of data, for titles and empty panes.

use crate::{
    domain::{Freshness, Kind, Time},
    text::{age, clean},
};

/// Returns a short marker for a title; empty while the data is live.
pub(in crate::tui) fn fresh_mark(freshness: &Freshness, now: Time) -> String {
    match freshness {
        Freshness::Live(_) => String::new(),
        Freshness::Waiting => "◌ connecting".into(),
        Freshness::Loading(seen, None) => format!("◌ {seen} so far"),
        Freshness::Loading(seen, Some(all)) => format!("◌ {seen} of {all}"),
        Freshness::Stale { since, .. } => format!("? stale {}", age(Some(*since), now)),
        Freshness::Forbidden(_) => "⊘ forbidden".into(),
        Freshness::Partial(namespaces, _) => format!("⊘ only {}", namespaces.join(", ")),
        Freshness::NotInstalled => "not installed".into(),
        Freshness::Unreachable { .. } => "? not read".into(),
        Freshness::NotConfigured => "unknown".into(),
    }
}

/// Returns the text to show when there are no rows. It distinguishes an empty list from one that
/// could not be read.
pub(in crate::tui) fn fresh_message(freshness: &Freshness, noun: &str, now: Time) -> String {
    let retry = |retry: &Option<Time>| {
        retry.map_or_else(String::new, |at| match at.duration_since(now).as_millis() {
            left if left > 0 => format!(" Retrying in {} s.", (left + 999) / 1000),
            _ => " Retrying now.".into(),
        })
    };
    match freshness {
        Freshness::Live(_) | Freshness::Partial(..) => format!("No {noun}."),
        Freshness::Waiting => format!("◌ Waiting for the first {noun}."),
        Freshness::Loading(seen, _) => format!("◌ {seen} {noun} so far."),
        Freshness::Stale {
            why: reason,
            retry: at,
            ..
        } => format!(
            "? No {noun} at the last update: {}{}",
            sentence(&clean(reason)),
            retry(at)
        ),
        Freshness::Forbidden(denial) => {
            let scope = if denial.namespace.is_empty() {
                "at cluster scope".into()
            } else {
                format!("in namespace {}", denial.namespace)
            };
            // listing namespaces in the configuration does not help for cluster-scoped resources
            let is_namespaced = Kind::ALL
                .iter()
                .any(|kind| kind.resource().namespaced && kind.plural_group() == *denial.resource);
            let alternative = if is_namespaced && denial.namespace.is_empty() {
                ", or list namespaces under [kube] in the configuration"
            } else {
                ""
            };
            format!(
                "⊘ Forbidden: cannot {} {} {scope}. Request that permission{alternative}.",
                denial.verb, denial.resource
            )
        }
        Freshness::NotInstalled => format!("The API for {noun} is not installed."),
        Freshness::Unreachable {
            why: reason,
            retry: at,
        } => {
            format!("? Not read: {}{}", sentence(&clean(reason)), retry(at))
        }
        Freshness::NotConfigured => format!("No data on {noun} is available here."),
    }
}

/// Appends a full stop unless the text already ends with punctuation.
fn sentence(text: &str) -> String {
    let end = if text.ends_with(['.', '?', '!']) {
        ""
    } else {
        "."
    };
    format!("{text}{end}")
}
