//! Decides whether a request enters the list. Nothing else on the screen changes.

use super::state::{PendingRequest, Stage};
use crate::{
    gate::requests::{Arrival, Origin, RequestedChange, ResolvedChange, Resolver},
    mask::Masked,
    text::clean,
    tui::{app::App, fix},
};

/// Maximum number of requests without an outcome.
const MAX_REQUESTS: usize = 5;

/// Lists a request, or tells its client why not.
pub(crate) fn on_arrival(app: &mut App, arrival: Arrival) {
    if let Some(reason) = mismatch(app, &arrival.submission.origin) {
        return arrival.decline(reason);
    }
    let change = match admit(app, &arrival.submission.request.change) {
        Ok(change) => change,
        Err(reason) => return arrival.refuse(reason),
    };
    let (submission, ticket) = arrival.accept();
    let id = app.next_id();
    let client = submission.origin.client_name();
    tracing::info!(client, "change requested");
    app.requests.all.push(PendingRequest {
        id,
        client,
        reason: clean(&Masked::command(&submission.request.reason)).into_owned(),
        namespace: submission.origin.namespace,
        change,
        stage: Stage::Waiting,
        objection: None,
        ticket,
    });
}

/// Returns the reason why this console takes no request from that origin.
fn mismatch(app: &App, origin: &Origin) -> Option<String> {
    let identity = &app.inventory.identity;
    let context = &*identity.context;
    let wanted = &origin.context;
    let is_alias = origin.aliases.iter().any(|alias| alias == context);
    if !context.is_empty() && context != wanted && !is_alias {
        return Some(format!(
            "the console is on context {context}, not on {wanted}: ask the user to switch"
        ));
    }
    if let Some(reason) = app.glass.seal() {
        return Some(format!("the console is {reason}"));
    }
    if identity.server.is_empty() && app.inventory.has_cluster() {
        return Some("the console has not connected to the cluster yet: try again".into());
    }
    (*identity.server != *origin.server)
        .then(|| format!("the console's context {context} points to another API server"))
}

/// Resolves a change, or returns the reason why it is refused.
fn admit(app: &App, change: &RequestedChange) -> Result<ResolvedChange, String> {
    let pending = app.requests.all.iter();
    let pending: Vec<_> = pending
        .filter(|request| !request.ticket.has_lapsed())
        .collect();
    if pending.len() >= MAX_REQUESTS {
        return Err(format!(
            "the console already has {MAX_REQUESTS} requests: wait for their outcomes"
        ));
    }
    let resolver = Resolver {
        inventory: &app.inventory,
        profile: &app.profile,
        registry: &app.registry,
        now: app.now,
    };
    let change = resolver.resolve(change).map_err(|err| err.to_string())?;
    if pending.iter().any(|request| request.change == change) {
        return Err("the same change has already been requested: wait for its outcome".into());
    }
    if let ResolvedChange::Fix(wanted) = &change {
        fix::requested::find(app, wanted, "").map_err(|err| err.to_string())?;
    }
    Ok(change)
}
