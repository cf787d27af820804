//! The keys that open and copy the URL of an Ingress or a Route.

use super::{app::App, channel::Job, chrome::picker, selection::current};
use crate::insight::addresses::urls::{has_urls, is_wildcard, urls_of};

/// What the user wants to do with a URL.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum UrlAction {
    Open,
    Copy,
}

/// Opens or copies the URL of the selected object, after a choice if it has several or a doubtful one.
pub(super) fn begin(app: &mut App, action: UrlAction) {
    let Some(object) = current(app).filter(|object| has_urls(&object.kind)) else {
        app.notify("only an Ingress or a Route has a URL");
        return;
    };
    let Some(found) = app.inventory.object(&object) else {
        app.notify(format!("{} is gone or was not read", object.short()));
        return;
    };
    match urls_of(&found).as_slice() {
        [] => app.notify(format!("{} has no valid host or address", object.short())),
        [only] if only.caveat.is_none() => perform(app, action, only.url.clone()),
        several => picker::urls(app, action, several),
    }
}

pub(super) fn perform(app: &mut App, action: UrlAction, url: String) {
    match action {
        _ if is_wildcard(&url) => app.notify(format!("copied {url}: put a name in place of *")),
        UrlAction::Copy => app.notify(format!("copied {url}")),
        UrlAction::Open => {
            app.outbox.push(Job::OpenUrl(url));
            return;
        }
    }
    app.outbox.push(Job::Copy(url));
}

/// Copies a URL that no browser has opened.
pub(super) fn on_not_opened(app: &mut App, url: String, reason: &str) {
    app.notify(format!("{reason}: copied {url}"));
    app.outbox.push(Job::Copy(url));
}
