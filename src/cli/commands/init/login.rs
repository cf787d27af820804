//! Asks how to log in to a server whose address the user has accepted.

use std::path::Path;

use super::{
    InitError, Setup,
    entry::{ConfigEntry, LOGIN_KEYS},
    secret,
    steps::TOKEN_ID,
};
use crate::{
    config::{expand, is_token_id},
    inventory::Backend,
    sources::argocd::{CLI_FILES, cli_token},
};

/// Sets the login in `entry`. Returns false if the user wants another address instead.
pub(super) async fn ask(
    setup: &mut Setup,
    entry: &mut ConfigEntry,
    has_failed: bool,
) -> Result<bool, InitError> {
    let url = entry.text("url").unwrap_or_default().to_owned();
    let is_encrypted = url.starts_with("https:");
    let mut cli = None;
    let mut methods = vec!["token", "password"];
    match entry.backend {
        Backend::Argo(_) => cli = cli_login(&url),
        Backend::Monitoring(_) if is_encrypted && setup.context().is_some() => {
            methods.push("kubeconfig")
        }
        _ => {}
    }
    if cli.is_some() {
        setup
            .checklist
            .note("cli uses your `argocd login`, until that session expires");
        methods.insert(0, "cli");
    }
    if has_failed {
        methods.push("address");
    } else if entry.is_stored && entry.has_login() {
        methods.insert(0, "unchanged");
    } else if !matches!(entry.backend, Backend::Monitoring(_)) {
        setup
            .checklist
            .note("if you have no token yet, skip; the steps to create one follow at the end");
    }
    let question = if has_failed {
        "Log in, or change the address"
    } else {
        "Log in with"
    };
    let method = setup.prompter.choose(question, &methods)?;
    let unencrypted = "http:// is not encrypted. Send the credentials anyway?";
    if method == "address" || (!is_encrypted && !setup.prompter.confirm(unencrypted, false)?) {
        return Ok(false);
    }
    let earlier = |key: &str| entry.text(key).map(str::to_owned);
    let token_id = earlier("token-id");
    let username = earlier("username");
    if method != "unchanged" {
        entry.remove(&LOGIN_KEYS);
    }
    match (method, cli) {
        ("token", _) => ask_token(setup, entry, token_id.as_deref()).await?,
        ("password", _) => {
            let question = match entry.backend {
                Backend::Proxmox(_) => "User, as user@realm",
                _ => "User",
            };
            entry.set(
                "username",
                setup.prompter.line(question, username.as_deref())?,
            );
            entry.set("password", secret::ask(setup, "password", None).await?);
        }
        ("kubeconfig", _) => entry.set("cluster-token", true),
        ("cli", Some((file, context))) => {
            entry.set("cli-config", file);
            if let Some(context) = context {
                entry.set("cli-context", context);
            }
        }
        _ => {}
    }
    Ok(true)
}

async fn ask_token(
    setup: &mut Setup,
    entry: &mut ConfigEntry,
    earlier_id: Option<&str>,
) -> Result<(), InitError> {
    let (noun, variable) = match entry.backend {
        Backend::Argo(_) => ("token", Some("ARGOCD_AUTH_TOKEN")),
        Backend::Proxmox(_) => {
            entry.set(
                "token-id",
                ask_token_id(setup, earlier_id.unwrap_or(TOKEN_ID))?,
            );
            ("token's secret", Some("PROXMOX_TOKEN"))
        }
        _ => ("token", None),
    };
    entry.set("token", secret::ask(setup, noun, variable).await?);
    Ok(())
}

fn ask_token_id(setup: &mut Setup, default: &str) -> Result<String, InitError> {
    loop {
        let id = setup
            .prompter
            .line("Token ID, without its secret", Some(default))?;
        // Proxmox VE writes a whole token as ID=SECRET
        if is_token_id(&id) && !id.contains(['=', ' ']) {
            return Ok(id);
        }
        setup.reject("expected user@realm!name, and nothing after the name");
    }
}

/// Returns the file and the context in which the `argocd` command has a login for this address.
fn cli_login(url: &str) -> Option<(&'static str, Option<&str>)> {
    // a context is named after its server, unless the user chose a name
    let server = url.split_once("://").map(|(_, server)| server);
    let places = CLI_FILES.into_iter();
    let mut places = places.flat_map(|file| [(file, server), (file, None)]);
    places.find(|(file, context)| cli_token(&expand(Path::new(file)), *context, url).is_ok())
}
