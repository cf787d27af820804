//! Asks the user of a running console to make a change.

use std::path::PathBuf;

pub(crate) use crate::gate::requests::{ChangeRequest, RequestOutcome};
use crate::{
    context::{Ctx, backends::kube_settings},
    gate::requests::{Origin, Submission, send},
    snapshot::needs_no_cluster,
    sources::kube::{self, ConnectError},
};

/// The number of context names that fits into a message beside the request.
const MAX_ALIASES: usize = 150;

/// Returns the directory with the sockets of the running consoles.
pub(crate) fn socket_directory(ctx: &Ctx) -> PathBuf {
    ctx.paths.state.join("consoles")
}

/// Sends a request in the name of `client` to a console on the context of `ctx`, and waits for its
/// outcome. Dropping the future withdraws the request.
///
/// A caller that runs for long must name its context in `ctx`, because the kubeconfig's current
/// context can change.
pub(crate) async fn submit(ctx: &Ctx, client: &str, request: ChangeRequest) -> RequestOutcome {
    match origin(ctx, client) {
        Ok(origin) => send(&socket_directory(ctx), &Submission { origin, request }).await,
        Err(reason) => RequestOutcome::Refused(reason),
    }
}

/// Returns the origin of a request, or the reason why this process cannot request a change.
fn origin(ctx: &Ctx, client: &str) -> Result<Origin, String> {
    if let Some(reason) = ctx.read_only("") {
        return Err(reason.to_string());
    }
    if ctx.globals.demo {
        return Err("no console is running on this demo: each --demo has a lab of its own".into());
    }
    let context = match kube::context(&kube_settings(ctx)) {
        Ok(context) => context,
        Err(ConnectError::NoKubeconfig) if needs_no_cluster(ctx) => {
            return Ok(Origin {
                client: client.into(),
                context: String::new(),
                aliases: Vec::new(),
                server: String::new(),
                namespace: String::new(),
            });
        }
        // the error may quote the kubeconfig
        Err(_) => {
            return Err(
                "the context cannot be read from the kubeconfig: run `redbutton doctor`".into(),
            );
        }
    };
    if let Some(reason) = ctx.read_only(&context.name) {
        return Err(reason.to_string());
    }
    let mut aliases = ctx.known_contexts().same_as(&context.name);
    aliases.truncate(MAX_ALIASES);
    Ok(Origin {
        client: client.into(),
        aliases,
        context: context.name,
        server: context.server,
        namespace: context.namespace,
    })
}
