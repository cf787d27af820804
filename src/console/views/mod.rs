//! The state that the console starts with: what is remembered, and what the command line names.

mod store;

use super::{
    ConsoleArgs,
    session::{Session, interrupted_changes},
};
use crate::{
    context::Ctx,
    output::{exit::Exit, print::complain},
    tui::{App, is_built_in_view},
};

/// A word on the command line that is no subcommand.
#[derive(Debug)]
pub(crate) struct NamedView {
    pub name: String,
    /// The usage error, in case it is no view either.
    pub error: clap::Error,
}

impl NamedView {
    /// Checks that it is a view of the program, or a kind of the dump or the cluster.
    ///
    /// # Errors
    /// [`Exit::Usage`] after the reason was printed.
    pub(super) async fn check(&self, app: &App, session: &Session) -> Result<(), Exit> {
        let name = &self.name;
        if is_built_in_view(name) || app.has_kind(name) {
            return Ok(());
        }
        if let Some(reader) = session.reader() {
            match reader.resolve(name).await {
                Ok(Some(_)) => return Ok(()),
                Ok(None) => {}
                Err(err) => {
                    complain!(
                        "redbutton: cannot tell whether the cluster has a kind `{name}`: {err}"
                    );
                }
            }
        }
        self.error.print().ok();
        Err(Exit::Usage)
    }
}

/// Brings back the state of the context, except for what the command line or the configuration sets.
pub(super) fn restore(
    mut app: App,
    args: &ConsoleArgs,
    first_view: Option<&str>,
    ctx: &Ctx,
    context: &str,
) -> (App, Option<store::Writer>) {
    let mut writer = None;
    if app.is_live() {
        let (memory, started) = store::open(&ctx.paths.state, context);
        app = app.with_memory(memory);
        writer = Some(started);
    }
    if args.all_namespaces {
        app = app.with_namespace(None);
    } else if let Some(name) = &ctx.globals.namespace {
        app = app.with_namespace((!name.is_empty()).then(|| name.clone()));
    }
    app.open_first_view(first_view);
    // last, because a first view may be a dialog too
    if app.is_live() {
        app = app.with_unsettled(interrupted_changes(ctx, context));
    }
    (app, writer)
}
