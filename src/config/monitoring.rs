//! The sections `[prometheus]` and `[alertmanager]`.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::Deserialize;

use super::{Field, HttpUrl, Invalid, SecretRef, validate};

/// A Prometheus or an Alertmanager.
#[derive(Clone, Debug, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct MonitoringConfig {
    /// Address, with its path prefix if it has one. Defaults to the Route on OpenShift.
    pub url: Option<HttpUrl>,
    /// The kubeconfig contexts that this section applies to. Defaults to all.
    pub contexts: Vec<String>,
    /// Whether the server is read at all.
    pub enabled: bool,
    /// Bearer token. Use at most one of this, `username` and `cluster-token`.
    pub token: Option<SecretRef>,
    /// User name for basic authentication, with `password`.
    pub username: Option<String>,
    /// Password of the user.
    pub password: Option<SecretRef>,
    /// Sends the token of the kubeconfig context to `url`. Needs HTTPS and `contexts`.
    pub cluster_token: bool,
    /// PEM file of the certificate authority to trust. Defaults to the system's roots.
    pub ca_file: Option<PathBuf>,
    /// SHA-256 fingerprint of the server's certificate, to trust that one certificate.
    pub fingerprint: Option<String>,
}

impl Default for MonitoringConfig {
    fn default() -> Self {
        Self {
            url: None,
            contexts: Vec::new(),
            enabled: true,
            token: None,
            username: None,
            password: None,
            cluster_token: false,
            ca_file: None,
            fingerprint: None,
        }
    }
}

impl MonitoringConfig {
    /// Returns the first invalid value as an error.
    pub(super) fn validate(&self, section: &Field) -> Result<(), Invalid> {
        let invalid = |key: &str, why: &str| Err(section.at(key).invalid(why));
        match (&self.username, &self.password) {
            (Some(_), None) => return invalid("username", "`username` needs `password`"),
            (None, Some(_)) => return invalid("password", "`password` needs `username`"),
            _ => {}
        }
        let methods = [
            ("token", self.token.is_some()),
            ("username", self.username.is_some()),
            ("cluster-token", self.cluster_token),
        ];
        let mut methods = methods.iter().filter(|(_, is_set)| *is_set);
        let first = methods.next();
        if let Some((key, _)) = methods.next() {
            let why = "expected at most one of token, username with password, or cluster-token";
            return invalid(key, why);
        }
        let is_plain = |url: &HttpUrl| url.as_str().starts_with("http:");
        if self.cluster_token && self.url.as_ref().is_some_and(is_plain) {
            let why = "the cluster's token is not sent unencrypted: expected an https:// address";
            return invalid("cluster-token", why);
        }
        // any cluster can define the Route, and any context has a token
        let crosses_clusters = self.cluster_token == self.url.is_some();
        if crosses_clusters
            && self.contexts.is_empty()
            && let Some((key, _)) = first
        {
            let why = "expected `contexts` too, so that credentials for one cluster are not sent to another";
            return invalid(key, why);
        }
        validate::fingerprint(self.fingerprint.as_deref(), section)
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use crate::config::parse;

    #[test]
    fn contradictions_and_unsafe_settings_are_refused_at_their_line() {
        let url = "url = 'https://p.example'";
        let token = "token = { env = 'T' }";
        for (first, second, expected) in [
            (url, "username = 'me'", "needs `password`"),
            (url, "password = { env = 'P' }", "needs `username`"),
            (token, "cluster-token = true", "at most one of"),
            (
                "url = 'http://p.example'",
                "cluster-token = true",
                "https://",
            ),
            (url, "cluster-token = true", "expected `contexts`"),
            ("enabled = true", token, "expected `contexts`"),
            (url, "fingerprint = 'AB'", "SHA-256"),
            (url, "token = 'madeup'", "do not put the secret"),
        ] {
            let text = format!("[alertmanager]\n{first}\n{second}\n");
            let error = parse(Path::new("t"), &text).unwrap_err().to_string();
            assert!(
                error.starts_with("t:3:") && error.contains(expected),
                "{error}"
            );
        }
    }
}
