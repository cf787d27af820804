//! Placeholders for Argo CD applications.

use crate::{domain::App, insight::diagnosis::engine::signal::Signal};

pub(crate) fn argo_facts(signal: Signal, app: &App) -> Signal {
    let source = app.sources.first();
    signal
        .with("app", &*app.meta.key.name)
        .with("path", app.path())
        .with("repo", source.map_or("", |source| &source.repo))
        .with("target", source.map_or("", |source| &source.revision))
        .with("project", &*app.project)
        .with("destination", &*app.namespace)
}
