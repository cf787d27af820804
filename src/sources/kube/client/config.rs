//! Builds the configuration of a client from the entries of a kubeconfig.
//!
//! The loader of the `kube` crate is not used, because it matches `NO_PROXY` against the address of
//! the proxy and rejects values that kubectl accepts.

use base64::{Engine, engine::general_purpose::STANDARD};
use kube::config::{AuthInfo, Cluster, KubeconfigError};
use rustls::pki_types::{
    CertificateDer,
    pem::{self, PemObject},
};

use super::{
    error::{LoginError, TlsSettingError},
    proxy,
};

/// Returns the configuration for a cluster and a user.
pub(super) fn from_entries(cluster: &Cluster, user: AuthInfo) -> Result<kube::Config, LoginError> {
    let server = cluster.server.as_deref().unwrap_or_default().parse();
    let server = server.map_err(|err| Box::new(KubeconfigError::ParseClusterUrl(err)))?;
    let mut config = kube::Config::new(server);
    let authorities = certificates(
        "certificate-authority",
        cluster.certificate_authority_data.as_deref(),
        cluster.certificate_authority.as_deref(),
    )?;
    config.root_cert = authorities.map(|all| all.iter().map(|der| der.to_vec()).collect());
    config.accept_invalid_certs = cluster.insecure_skip_tls_verify.unwrap_or(false);
    config.disable_compression = cluster.disable_compression.unwrap_or(false);
    config.tls_server_name.clone_from(&cluster.tls_server_name);
    config.auth_info = user;
    let env = |name: &str| std::env::var(name).ok();
    config.proxy_url = proxy::select(&config.cluster_url, cluster.proxy_url.as_deref(), env)?;
    Ok(config)
}

/// Returns the certificates in a field, if it is set.
pub(super) fn certificates(
    field: &'static str,
    data: Option<&str>,
    path: Option<&str>,
) -> Result<Option<Vec<CertificateDer<'static>>>, TlsSettingError> {
    let Some(text) = data_or_file(field, data, path)? else {
        return Ok(None);
    };
    match CertificateDer::pem_slice_iter(&text).collect::<Result<Vec<_>, _>>() {
        Ok(found) if found.is_empty() => Err(TlsSettingError::Pem(field, pem::Error::NoItemsFound)),
        Ok(found) => Ok(Some(found)),
        Err(err) => Err(TlsSettingError::Pem(field, err)),
    }
}

/// Returns the bytes of `FIELD-data`, which may have line breaks, or else of the file `FIELD`.
pub(super) fn data_or_file(
    field: &'static str,
    data: Option<&str>,
    path: Option<&str>,
) -> Result<Option<Vec<u8>>, TlsSettingError> {
    let bytes = match (data, path) {
        (Some(data), _) => STANDARD
            .decode(data.replace(char::is_whitespace, ""))
            .map_err(|err| TlsSettingError::Base64(field, err)),
        (None, Some(path)) => std::fs::read(path).map_err(|source| TlsSettingError::File {
            field,
            path: path.into(),
            source,
        }),
        (None, None) => return Ok(None),
    };
    bytes.map(Some)
}
