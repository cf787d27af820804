//! The parts of a login that other servers of the cluster accept.

use rustls::pki_types::CertificateDer;
use secrecy::SecretString;

use crate::text_file;

/// The token and the certificate authorities of a context.
pub(crate) struct ClusterCredentials {
    /// The address of the API server that they belong to.
    pub server: String,
    /// The name of the authentication method.
    pub method: &'static str,
    pub authorities: Vec<CertificateDer<'static>>,
    token: Option<SecretString>,
    /// The file of a service account's token, which the kubelet replaces.
    token_file: Option<String>,
}

impl ClusterCredentials {
    /// Takes them from a configuration whose exec plugin has run.
    pub(super) fn of(config: &kube::Config, method: &'static str) -> Self {
        let authorities = config.root_cert.iter().flatten().cloned();
        Self {
            server: config.cluster_url.to_string(),
            method,
            authorities: authorities.map(CertificateDer::from).collect(),
            token: config.auth_info.token.clone(),
            token_file: config.auth_info.token_file.clone(),
        }
    }

    /// Returns the bearer token; `None` if the context authenticates in another way.
    pub(crate) async fn token(&self) -> Option<SecretString> {
        match &self.token_file {
            Some(file) => {
                let bytes = tokio::fs::read(file).await.ok()?;
                Some(text_file::decode(&bytes).ok()?.trim().into())
            }
            None => self.token.clone(),
        }
    }
}
