//! The section `[ssh]`.

use std::{collections::BTreeMap, net::IpAddr};

use schemars::JsonSchema;
use serde::Deserialize;

use super::{Field, Invalid};

/// How `ssh` reaches Proxmox VE guests. `~/.ssh/config` applies too.
#[derive(Clone, Debug, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct SshConfig {
    /// The user on a Proxmox VE host. Any other than root runs `pct enter` with `sudo`.
    pub host_user: String,
    /// The user in a guest. Defaults to its cloud-init user, or else to what `ssh` chooses.
    pub guest_user: Option<String>,
    /// Further arguments for `ssh`, such as `["-J", "bastion"]`.
    pub options: Vec<String>,
    /// `[USER@]HOST` for a Proxmox VE host, by `NODE` or `INSTALLATION/NODE`.
    pub hosts: BTreeMap<String, String>,
    /// `[USER@]HOST` for a guest, by its VMID or name, optionally after `INSTALLATION/`.
    pub guests: BTreeMap<String, String>,
}

impl Default for SshConfig {
    fn default() -> Self {
        Self {
            host_user: "root".into(),
            guest_user: None,
            options: Vec::new(),
            hosts: BTreeMap::new(),
            guests: BTreeMap::new(),
        }
    }
}

/// Whether a text is not empty, is no option, and has only letters, digits and these characters.
fn is_word(text: &str, punctuation: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || punctuation.contains(c);
    !text.is_empty() && !text.starts_with('-') && text.chars().all(is_allowed)
}

impl SshConfig {
    /// Whether a text is a plain user name. `ssh` may pass it to a shell, as `%r` in a `ProxyCommand`.
    pub(crate) fn is_user(text: &str) -> bool {
        is_word(text, "._-@")
    }

    /// Whether a text is a plain host name or an IP address.
    pub(crate) fn is_host(text: &str) -> bool {
        is_word(text, "._-") || text.parse::<IpAddr>().is_ok()
    }

    /// Splits `[USER@]HOST`.
    pub(crate) fn split(destination: &str) -> (Option<&str>, &str) {
        match destination.rsplit_once('@') {
            Some((user, host)) => (Some(user), host),
            None => (None, destination),
        }
    }

    /// Returns the first invalid value as an error.
    pub(super) fn validate(&self, section: &Field) -> Result<(), Invalid> {
        for (key, user) in [
            ("host-user", Some(&self.host_user)),
            ("guest-user", self.guest_user.as_ref()),
        ] {
            if user.is_some_and(|user| !Self::is_user(user)) {
                let why = "expected a user name of letters, digits and . _ - @";
                return Err(section.at(key).invalid(why));
            }
        }
        let starts_with_option = self
            .options
            .first()
            .is_none_or(|option| option.starts_with('-'));
        let is_unusable = |option: &String| option == "--" || option.contains(char::is_control);
        if !starts_with_option || self.options.iter().any(is_unusable) {
            let why = "expected options of ssh and their values, such as [\"-p\", \"2222\"]";
            return Err(section.at("options").invalid(why));
        }
        for (table, entries) in [("hosts", &self.hosts), ("guests", &self.guests)] {
            for (key, destination) in entries {
                let (user, host) = Self::split(destination);
                if !(user.is_none_or(Self::is_user) && Self::is_host(host)) {
                    let why =
                        "expected HOST or USER@HOST; set a port in `options` or in ~/.ssh/config";
                    return Err(section.at(table).at(key).invalid(why));
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use crate::config::parse;

    #[test]
    fn an_unusable_value_is_refused_at_its_line() {
        for (line, expected) in [
            ("host-user = ''", "a user name"),
            ("guest-user = '-v'", "a user name"),
            ("options = ['bastion']", "options of ssh"),
            ("hosts = { pve1 = 'pve1:2222' }", "set a port"),
            ("guests = { 215 = 'me@' }", "USER@HOST"),
        ] {
            let text = format!("[ssh]\n{line}\n");
            let error = parse(Path::new("t"), &text).unwrap_err().to_string();
            assert!(
                error.starts_with("t:2:") && error.contains(expected),
                "{error}"
            );
        }
    }
}
