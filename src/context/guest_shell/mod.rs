//! Builds the `ssh` command for a shell in a Proxmox VE guest.
//!
//! Only three things from a server reach the command: an address that parses as an IP address, the
//! VMID, which is a number, and a cloud-init user that is a plain name. The names of guests and hosts
//! only select entries of the configuration.

#[cfg(test)]
mod tests;

use std::{collections::BTreeMap, net::IpAddr};

use super::{
    Ctx,
    backends::{CredentialsError, proxmox_settings},
};
use crate::{
    config::SshConfig,
    domain::{Guest, GuestKind},
    sources::proxmox::{PveError, node_address},
};

/// The port of Proxmox VE's own API. A URL with another port may lead to a reverse proxy.
const API_PORT: u16 = 8006;

/// The reason why there is no command.
#[derive(Debug, thiserror::Error)]
pub(crate) enum GuestShellError {
    #[error("{0} is not configured")]
    NotConfigured(String),
    #[error(transparent)]
    Credentials(#[from] CredentialsError),
    #[error("no address of {0} is known: run its guest agent, or add it to [ssh.guests]")]
    NoGuestAddress(String),
    #[error("the cloud-init user of {0} is not a plain name: set `guest-user` in [ssh]")]
    UnusableUser(String),
    #[error("no address of host {0} is known: add it to [ssh.hosts]")]
    NoHostAddress(String),
    #[error("add host {0} to [ssh.hosts]: its address cannot be read ({1})")]
    HostUnreadable(String, #[source] PveError),
}

/// Returns the program and its arguments. `is_only_host` says that the installation is no cluster.
pub(crate) async fn command(
    ctx: &Ctx,
    guest: &Guest,
    is_only_host: bool,
) -> Result<Vec<String>, GuestShellError> {
    let config = &ctx.config.ssh;
    if guest.kind == GuestKind::Qemu || guest_entry(config, guest).is_some() {
        return direct(config, guest);
    }
    let host = match entry(&config.hosts, &guest.host, &guest.node) {
        Some(destination) => destination.to_owned(),
        None => host_address(ctx, guest, is_only_host).await?,
    };
    Ok(through_host(config, guest, &host))
}

/// Returns the entry for `INSTALLATION/KEY`, or else for `KEY`.
fn entry<'c>(
    table: &'c BTreeMap<String, String>,
    installation: &str,
    key: &str,
) -> Option<&'c str> {
    let qualified = table.get(&format!("{installation}/{key}"));
    qualified.or_else(|| table.get(key)).map(String::as_str)
}

fn guest_entry<'c>(config: &'c SshConfig, guest: &Guest) -> Option<&'c str> {
    let find = |key: &str| entry(&config.guests, &guest.host, key);
    // a name that is a number would select the entry of another guest
    let name = Some(guest.name.as_str()).filter(|name| name.parse::<u32>().is_err());
    find(&guest.id.to_string()).or_else(|| find(name?))
}

/// Logs in to the guest itself.
fn direct(config: &SshConfig, guest: &Guest) -> Result<Vec<String>, GuestShellError> {
    let destination = guest_entry(config, guest)
        .map(str::to_owned)
        .or_else(|| best_address(guest.known_addresses()))
        .ok_or_else(|| GuestShellError::NoGuestAddress(guest.title()))?;
    let (user, host) = SshConfig::split(&destination);
    let user = user.or(config.guest_user.as_deref());
    let user = user.or(guest.setting("ciuser"));
    if user.is_some_and(|user| !SshConfig::is_user(user)) {
        return Err(GuestShellError::UnusableUser(guest.title()));
    }
    Ok(ssh(config, user, host, &[]))
}

/// Logs in to the host of a container, and enters the container from there.
fn through_host(config: &SshConfig, guest: &Guest, destination: &str) -> Vec<String> {
    let (user, host) = SshConfig::split(destination);
    let user = user.unwrap_or(&config.host_user);
    let id = guest.id.to_string();
    let mut enter = vec!["pct", "enter", id.as_str()];
    if user != "root" {
        enter.insert(0, "sudo");
    }
    ssh(config, Some(user), host, &enter)
}

fn ssh(config: &SshConfig, user: Option<&str>, host: &str, remote: &[&str]) -> Vec<String> {
    let mut words = vec!["ssh"];
    words.extend(config.options.iter().map(String::as_str));
    words.push("-t");
    words.extend(user.into_iter().flat_map(|user| ["-l", user]));
    words.extend(["--", host]);
    words.extend(remote);
    words.into_iter().map(str::to_owned).collect()
}

/// Returns the first IPv4 address that can be another machine's, or else the first such IPv6 address.
fn best_address<'a>(reported: impl Iterator<Item = &'a str>) -> Option<String> {
    let is_remote = |address: &IpAddr| {
        let is_link_local = match address {
            IpAddr::V4(address) => address.is_link_local(),
            IpAddr::V6(address) => address.is_unicast_link_local(),
        };
        !(is_link_local
            || address.is_loopback()
            || address.is_unspecified()
            || address.is_multicast())
    };
    let parsed = reported.filter_map(|text| text.parse::<IpAddr>().ok());
    let usable = parsed
        .map(|address| address.to_canonical())
        .filter(is_remote);
    let best = usable.min_by_key(IpAddr::is_ipv6);
    best.map(|address| address.to_string())
}

/// Returns the host of a URL, if that is the Proxmox VE host itself.
fn api_host(url: &str) -> Option<String> {
    let url = url::Url::parse(url).ok()?;
    let host = url.host_str()?.trim_matches(['[', ']']);
    (url.port() == Some(API_PORT) && SshConfig::is_host(host)).then(|| host.to_owned())
}

/// Returns the address of a container's host: that of the API, or else the one that Proxmox VE reports.
async fn host_address(
    ctx: &Ctx,
    guest: &Guest,
    is_only_host: bool,
) -> Result<String, GuestShellError> {
    let mut installations = ctx.config.proxmox.iter();
    let installation = installations
        .find(|installation| installation.name == guest.host.as_str())
        .ok_or_else(|| GuestShellError::NotConfigured(guest.host.to_string()))?;
    if is_only_host && let Some(host) = api_host(installation.url.as_str()) {
        return Ok(host);
    }
    let settings = proxmox_settings(ctx, installation).await?;
    let reported = node_address(&settings, ctx.timeout(), &guest.node)
        .await
        .map_err(|err| GuestShellError::HostUnreadable(guest.node.to_string(), err))?;
    best_address(reported.as_deref().into_iter())
        .ok_or_else(|| GuestShellError::NoHostAddress(guest.node.to_string()))
}
