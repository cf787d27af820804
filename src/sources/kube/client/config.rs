//! Builds the configuration of a client from the entries of a kubeconfig.
//!
//! The loader of the `kube` crate is not used, because it matches `NO_PROXY` against the address of
//! the proxy and rejects values that kubectl accepts.

use base64::{Engine, engine::general_purpose::STANDARD};
use kube::config::{AuthInfo, Cluster, KubeconfigError};
use rustls::pki_types::{CertificateDer, pem::PemObject};

use super::{
    error::{CaError, LoginError},
    proxy,
};

/// Returns the configuration for a cluster and a user.
pub(super) fn from_entries(cluster: &Cluster, user: AuthInfo) -> Result<kube::Config, LoginError> {
    let server = cluster.server.as_deref().unwrap_or_default().parse();
    let server = server.map_err(|err| Box::new(KubeconfigError::ParseClusterUrl(err)))?;
    let mut config = kube::Config::new(server);
    config.root_cert = certificate_authorities(cluster)?;
    config.accept_invalid_certs = cluster.insecure_skip_tls_verify.unwrap_or(false);
    config.disable_compression = cluster.disable_compression.unwrap_or(false);
    config.tls_server_name.clone_from(&cluster.tls_server_name);
    config.auth_info = user;
    let env = |name: &str| std::env::var(name).ok();
    config.proxy_url = proxy::select(&config.cluster_url, cluster.proxy_url.as_deref(), env)?;
    Ok(config)
}

/// Returns the cluster's CA certificates in DER form; `None` if it uses those of the system.
fn certificate_authorities(cluster: &Cluster) -> Result<Option<Vec<Vec<u8>>>, CaError> {
    let pem = match (
        &cluster.certificate_authority_data,
        &cluster.certificate_authority,
    ) {
        (Some(data), _) => STANDARD.decode(data).map_err(CaError::Base64),
        (None, Some(path)) => std::fs::read(path).map_err(|source| CaError::File {
            path: path.clone(),
            source,
        }),
        (None, None) => return Ok(None),
    };
    let pem = pem?;
    CertificateDer::pem_slice_iter(&pem)
        .map(|certificate| certificate.map(|der| der.to_vec()))
        .collect::<Result<_, _>>()
        .map(Some)
        .map_err(CaError::Pem)
}
