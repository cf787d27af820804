//! Opens the files that the configuration names, as the commands that use them do.

use std::path::Path;

use crate::{
    config::{Config, Field, Invalid, SecretRef, expand},
    sources::{argocd::cli_token, tls},
};

/// Returns an error for each file that cannot be used. It runs no command and contacts no server.
pub(super) fn unusable(config: &Config) -> Vec<Invalid> {
    let mut found = Vec::new();
    for (at, argo) in config.argocd.iter().enumerate() {
        let entry = Field::top("argocd").at(at);
        found.extend(secret(entry.at("token"), argo.token.as_ref()));
        found.extend(secret(entry.at("password"), argo.password.as_ref()));
        found.extend(authority(entry.at("ca-file"), argo.ca_file.as_deref()));
        if let Some(file) = &argo.cli_config
            && let Err(err) = cli_token(
                &expand(file),
                argo.cli_context.as_deref(),
                argo.url.as_str(),
            )
        {
            found.push(entry.at("cli-config").invalid(err));
        }
    }
    for (at, pve) in config.proxmox.iter().enumerate() {
        let entry = Field::top("proxmox").at(at);
        found.extend(secret(entry.at("token"), pve.token.as_ref()));
        found.extend(secret(entry.at("password"), pve.password.as_ref()));
        found.extend(authority(entry.at("ca-file"), pve.ca_file.as_deref()));
    }
    for (name, section) in config.monitoring() {
        let entry = Field::top(name);
        found.extend(secret(entry.at("token"), section.token.as_ref()));
        found.extend(secret(entry.at("password"), section.password.as_ref()));
        found.extend(authority(entry.at("ca-file"), section.ca_file.as_deref()));
    }
    if let Some(section) = &config.assistant {
        let entry = Field::top("assistant");
        found.extend(secret(entry.at("token"), section.token.as_ref()));
        found.extend(authority(entry.at("ca-file"), section.ca_file.as_deref()));
    }
    // the journal's files are created when they are first written, so they may be missing
    let journal = &config.journal;
    let field = Field::top("journal");
    let mut report = |key: &str, path: &Path, error: Option<std::io::Error>| {
        let error = error.filter(|err| err.kind() != std::io::ErrorKind::NotFound);
        found.extend(error.map(|err| field.at(key).invalid(format!("{}: {err}", path.display()))));
    };
    if let Some(path) = journal.dir.as_deref().map(expand) {
        report("dir", &path, std::fs::read_dir(&path).err());
    }
    if let Some(path) = journal.progress.as_deref().map(expand) {
        let opened = std::fs::OpenOptions::new().append(true).open(&path);
        report("progress", &path, opened.err());
    }
    found
}

fn secret(field: Field, reference: Option<&SecretRef>) -> Option<Invalid> {
    let error = reference?.check_file().err()?;
    Some(field.invalid(error))
}

fn authority(field: Field, file: Option<&Path>) -> Option<Invalid> {
    let error = tls::client_config(Some(&expand(file?)), None).err()?;
    Some(field.invalid(error))
}
