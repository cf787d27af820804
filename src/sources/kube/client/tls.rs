//! The TLS settings of a context. Unlike the `kube` crate, and like kubectl, this accepts an X.509
//! version 1 client certificate, and the server's own certificate as the authority.

use std::sync::Arc;

use hyper_rustls::{FixedServerNameResolver, HttpsConnector, HttpsConnectorBuilder};
use kube::{client::ConfigExt, config::AuthInfo};
use rustls::{
    ClientConfig, InconsistentKeys,
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem::PemObject},
    sign::{CertifiedKey, SingleCertAndKey},
};
use secrecy::ExposeSecret;

use super::{
    config::{certificates, data_or_file},
    error::{LoginError, TlsSettingError},
};
use crate::sources::tls::client_config_only;

pub(super) struct Tls {
    config: ClientConfig,
    server_name: Option<ServerName<'static>>,
}

impl Tls {
    pub(super) fn of(context: &kube::Config) -> Result<Self, LoginError> {
        // `kube` uses the provider of the process. An error means that there already is one.
        drop(aws_lc_rs::default_provider().install_default());
        let mut anonymous = context.clone();
        anonymous.auth_info = AuthInfo::default();
        let mut config = anonymous.rustls_client_config().map_err(Box::new)?;
        // In a pod, `kube` follows the rotation of `root_cert_file`.
        if let Some(authorities) = &context.root_cert
            && !context.accept_invalid_certs
            && context.root_cert_file.is_none()
        {
            let authorities = authorities.iter().cloned().map(CertificateDer::from);
            (config, _) =
                client_config_only(authorities.collect()).map_err(TlsSettingError::Library)?;
        }
        if let Some(identity) = identity(&context.auth_info)? {
            config.client_auth_cert_resolver = Arc::new(SingleCertAndKey::from(identity));
        }
        let server_name = context
            .tls_server_name
            .clone()
            .map(ServerName::try_from)
            .transpose();
        Ok(Self {
            config,
            server_name: server_name.map_err(TlsSettingError::ServerName)?,
        })
    }

    /// Adds TLS to the streams that `dialer` opens for an `https` address.
    pub(super) fn over<D>(&self, dialer: D) -> HttpsConnector<D> {
        let mut builder = HttpsConnectorBuilder::new()
            .with_tls_config(self.config.clone())
            .https_or_http();
        if let Some(name) = self.server_name.clone() {
            builder = builder.with_server_name_resolver(FixedServerNameResolver::new(name));
        }
        builder.enable_http1().wrap_connector(dialer)
    }
}

fn identity(user: &AuthInfo) -> Result<Option<CertifiedKey>, TlsSettingError> {
    let Some(chain) = certificates(
        "client-certificate",
        user.client_certificate_data.as_deref(),
        user.client_certificate.as_deref(),
    )?
    else {
        return Ok(None);
    };
    let data = user
        .client_key_data
        .as_ref()
        .map(ExposeSecret::expose_secret);
    let pem = data_or_file("client-key", data, user.client_key.as_deref())?;
    // The parser's error may quote the key.
    let key = pem
        .and_then(|pem| PrivateKeyDer::from_pem_slice(&pem).ok())
        .ok_or(TlsSettingError::NoKey)?;
    let key = aws_lc_rs::sign::any_supported_type(&key).map_err(TlsSettingError::UnsupportedKey)?;
    let identity = CertifiedKey::new(chain, key);
    match identity.keys_match() {
        Err(rustls::Error::InconsistentKeys(InconsistentKeys::KeyMismatch)) => {
            Err(TlsSettingError::KeyMismatch)
        }
        // Only the server has to understand the certificate.
        _ => Ok(Some(identity)),
    }
}
