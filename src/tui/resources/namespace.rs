//! The selected namespace, for a user who may read only some: it is watched on request, and shown as
//! forbidden if the server refuses.

use super::protocol::ResourceRequest;
use crate::{
    domain::{Denial, Freshness, Kind, is_dns_label},
    tui::{
        app::{App, StartMode},
        channel::Job,
        chrome::picker::namespace_names,
    },
};

/// A typed namespace that cannot be selected.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum NamespaceError {
    #[error("namespace {0} not found; :ns lists the namespaces")]
    NotFound(String),
    #[error("invalid namespace `{0}`: expected at most 63 lowercase letters, digits and hyphens")]
    Invalid(String),
}

/// Whether a namespace that is not known does not exist.
pub(crate) fn are_all_known(app: &App) -> bool {
    app.inventory.freshness(Kind::Namespace).is_complete()
}

/// Checks a typed namespace. Any valid name may exist if the user cannot list namespaces.
pub(crate) fn check(app: &App, name: &str) -> Result<(), NamespaceError> {
    if namespace_names(app).iter().any(|known| known == name) {
        Ok(())
    } else if are_all_known(app) {
        Err(NamespaceError::NotFound(name.into()))
    } else if is_dns_label(name) {
        Ok(())
    } else {
        Err(NamespaceError::Invalid(name.into()))
    }
}

/// Tells the source which namespace is selected, if that has changed.
pub(super) fn follow(app: &mut App) {
    if app.opening == StartMode::Live && app.namespace_watch.requested != app.namespace {
        app.namespace_watch.requested.clone_from(&app.namespace);
        app.namespace_watch.is_refused = false;
        let request = ResourceRequest::SelectNamespace(app.namespace.clone());
        app.outbox.push(Job::Resources(request));
    }
}

/// Returns the freshness of a kind in the selected namespace, or in all if none is selected.
pub(crate) fn freshness(app: &App, kind: Kind) -> Freshness {
    let whole = app.inventory.freshness(kind);
    let selected = if kind.resource().namespaced {
        app.namespace.as_deref()
    } else {
        None
    };
    let Some(selected) = selected else {
        return match whole {
            // the denial may be that of a namespace that was selected before
            Freshness::Forbidden(denial) => Freshness::Forbidden(Denial {
                namespace: Default::default(),
                ..denial.clone()
            }),
            other => other.clone(),
        };
    };
    let watch = &app.namespace_watch;
    let is_requested = watch.requested == app.namespace && !watch.is_refused;
    match whole {
        Freshness::Partial(read, _) if read.iter().any(|name| name == selected) => whole.clone(),
        Freshness::Partial(_, denial) | Freshness::Forbidden(denial) => {
            // a denial of anything else, such as discovery, keeps the watch from starting
            let is_tried = is_requested && *denial.resource == *kind.plural_group();
            if is_tried && *denial.namespace != *selected {
                Freshness::Waiting
            } else {
                Freshness::Forbidden(denial.clone())
            }
        }
        Freshness::Stale { why, retry, .. }
            if app.inventory.why_not_read(kind, selected).is_some() =>
        {
            let why = why.clone();
            let retry = *retry;
            Freshness::Unreachable { why, retry }
        }
        other => other.clone(),
    }
}
