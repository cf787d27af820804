//! `redbutton mcp`: serves the Model Context Protocol on standard input and output.

mod answer;
mod instructions;
mod prompts;
mod request_change;
mod server;
mod tools;

use std::path::PathBuf;

use clap::Args;
use rmcp::{ServiceExt, service::ServerInitializeError, transport::stdio};

use crate::{
    context::{Ctx, Globals},
    output::{exit::Exit, print::complain},
    snapshot::Follower,
    sources::{config_data::SecretAccess, dump},
    stores::runbooks,
};
use server::Server;
use tools::Shared;

/// Options of `mcp`.
#[derive(Debug, Args)]
pub(crate) struct McpArgs {
    /// Checkout for `propose_fix` (default: the one configured for the Application's repository)
    #[arg(long, value_name = "DIR")]
    repo: Option<PathBuf>,
}

/// Refuses a dump on standard input, which the protocol needs.
pub(crate) fn check_input(globals: &Globals) -> Result<(), Exit> {
    if globals.dump.as_deref().is_some_and(dump::is_stdin) {
        complain!("redbutton: --dump: mcp reads its requests from standard input: expected a path");
        return Err(Exit::Usage);
    }
    Ok(())
}

/// Serves one client until it closes standard input.
pub(crate) async fn run(args: &McpArgs, ctx: &Ctx, secrets: &SecretAccess) -> Result<Exit, Exit> {
    let runbooks = runbooks::load_lazily(ctx)?;
    let follower = Follower::start(ctx, secrets)?;
    let mut ctx = ctx.clone();
    // the kubeconfig's current context may change while the server runs
    ctx.globals.context = follower.context().map(str::to_owned);
    let server = Server::new(Shared {
        ctx,
        follower,
        runbooks,
        repo: args.repo.clone(),
    });
    let running = match server.serve(stdio()).await {
        Ok(running) => running,
        Err(ServerInitializeError::ConnectionClosed(_)) => return Ok(Exit::Healthy),
        Err(err) => {
            complain!("redbutton: expected an MCP client on standard input: {err}");
            return Err(Exit::Usage);
        }
    };
    running.waiting().await.map_err(|err| {
        complain!("redbutton: {err}");
        Exit::Unreadable
    })?;
    Ok(Exit::Healthy)
}
