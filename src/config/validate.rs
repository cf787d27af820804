//! Checks the values of the configuration that their types do not constrain.

use super::{ArgoConfig, Config, Field, Invalid, ProxmoxConfig, checkouts};

impl Config {
    /// Returns the first invalid value as an error.
    pub(super) fn validate(&self) -> Result<(), Invalid> {
        let glass = Field::top("glass");
        let minutes = self.glass.minutes;
        if !(1..=240).contains(&minutes) {
            let why = format!("{minutes} is out of range: expected 1 to 240 minutes");
            return Err(glass.at("minutes").invalid(why));
        }
        let seconds = self.glass.cool_down_seconds;
        if !(3..=60).contains(&seconds) {
            let why = format!("{seconds} is out of range: expected 3 to 60 seconds");
            return Err(glass.at("cool-down-seconds").invalid(why));
        }
        for (at, argo) in self.argocd.iter().enumerate() {
            argocd(argo, &Field::top("argocd").at(at))?;
        }
        for (at, pve) in self.proxmox.iter().enumerate() {
            proxmox(pve, &Field::top("proxmox").at(at))?;
        }
        unique("argocd", &self.argocd, |argo| &argo.name)?;
        unique("proxmox", &self.proxmox, |pve| &pve.name)?;
        unique("probe", &self.probe, |probe| &probe.name)?;
        unique("context", &self.context, |context| &context.name)?;
        let mut suppressions = self.policy.suppress.iter();
        if let Some(at) = suppressions.position(|entry| entry.reason.trim().is_empty()) {
            let field = Field::top("policy").at("suppress").at(at).at("reason");
            return Err(field.invalid(
                "a suppression needs a reason, so that later readers know why it exists",
            ));
        }
        for (name, section) in self.monitoring() {
            section.validate(&Field::top(name))?;
        }
        self.commands()?;
        self.console.validate(&Field::top("console"))?;
        self.ssh.validate(&Field::top("ssh"))?;
        self.volumes.validate(&Field::top("volumes"))?;
        if let Some(assistant) = &self.assistant {
            assistant.validate(&Field::top("assistant"))?;
        }
        checkouts::validate_plugins(&self.plugin)?;
        checkouts::validate_repositories(&self.repository)?;
        self.progress.validate(&self.journal)
    }
}

fn argocd(argo: &ArgoConfig, entry: &Field) -> Result<(), Invalid> {
    let auth_methods = usize::from(argo.token.is_some())
        + usize::from(argo.username.is_some())
        + usize::from(argo.cli_config.is_some());
    if auth_methods != 1 {
        return Err(entry.at("name").invalid(format!(
            "Argo CD `{}` needs exactly one of token, username with password, or cli-config",
            argo.name
        )));
    }
    if argo.username.is_some() != argo.password.is_some() {
        let why = "username and password must be set together";
        return Err(entry.at("name").invalid(why));
    }
    fingerprint(argo.fingerprint.as_deref(), entry)
}

fn proxmox(pve: &ProxmoxConfig, entry: &Field) -> Result<(), Invalid> {
    let token = (pve.token_id.is_some(), pve.token.is_some());
    let user = (pve.username.is_some(), pve.password.is_some());
    if !matches!(
        (token, user),
        ((true, true), (false, false)) | ((false, false), (true, true))
    ) {
        return Err(entry.at("name").invalid(format!(
            "Proxmox VE `{}` needs either token-id with token, or username with password",
            pve.name
        )));
    }
    if let Some(id) = pve.token_id.as_deref().filter(|id| !is_token_id(id)) {
        return Err(entry.at("token-id").invalid(format!(
            "`{id}` is not a token ID: expected user@realm!name, such as redbutton@pve!console"
        )));
    }
    fingerprint(pve.fingerprint.as_deref(), entry)
}

/// Whether a text has the form `user@realm!name`.
pub(crate) fn is_token_id(id: &str) -> bool {
    let parts = id.split_once('!').and_then(|(user, token)| {
        let (user, realm) = user.split_once('@')?;
        Some([user, realm, token])
    });
    parts.is_some_and(|parts| parts.iter().all(|part| !part.is_empty()))
}

pub(super) fn fingerprint(text: Option<&str>, entry: &Field) -> Result<(), Invalid> {
    let is_valid =
        |text: &str| hex::decode(text.replace(':', "")).is_ok_and(|bytes| bytes.len() == 32);
    if text.is_none_or(is_valid) {
        return Ok(());
    }
    Err(entry.at("fingerprint").invalid(
        "expected a SHA-256 fingerprint: 32 pairs of hexadecimal digits, with or without colons",
    ))
}

fn unique<T>(section: &str, entries: &[T], name_of: fn(&T) -> &String) -> Result<(), Invalid> {
    for (at, name) in entries.iter().map(name_of).enumerate() {
        if entries.iter().take(at).any(|other| name_of(other) == name) {
            return Err(Field::top(section).at(at).at("name").invalid(format!(
                "the name `{name}` is used twice: names must be unique within a section"
            )));
        }
    }
    Ok(())
}
