//! Reads the expiry time of a server's certificate. Only the handshake is sent, so the certificate
//! does not need to be trusted.

use std::sync::Arc;

use rustls::{
    ClientConfig, DigitallySignedStruct, Error, SignatureScheme,
    client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, InvalidDnsNameError, ServerName, UnixTime},
};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use x509_parser::{error::X509Error, nom};

use crate::domain::Time;

/// The reason why a certificate cannot be read.
#[derive(Debug, thiserror::Error)]
pub(super) enum CertificateError {
    #[error(transparent)]
    Config(#[from] Error),
    #[error(transparent)]
    HostName(#[from] InvalidDnsNameError),
    #[error("TLS handshake failed: {0}")]
    Handshake(#[from] std::io::Error),
    #[error("the server presented no certificate")]
    Missing,
    #[error("its certificate cannot be read: {0}")]
    Invalid(#[from] nom::Err<X509Error>),
    #[error(transparent)]
    Expiry(#[from] jiff::Error),
}

/// Accepts any certificate. This is safe because the certificate is only inspected and no data is
/// sent to the server.
#[derive(Debug)]
struct AcceptAnyCertificate;

impl ServerCertVerifier for AcceptAnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        aws_lc_rs::default_provider()
            .signature_verification_algorithms
            .supported_schemes()
    }
}

/// Returns the expiry time of the certificate of the server at the other end of `stream`.
pub(super) async fn valid_until(stream: TcpStream, host: &str) -> Result<Time, CertificateError> {
    let config = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(AcceptAnyCertificate))
        .with_no_client_auth();
    let name = ServerName::try_from(host.to_owned())?;
    let connected = TlsConnector::from(Arc::new(config))
        .connect(name, stream)
        .await?;
    let (_, session) = connected.get_ref();
    let presented = session.peer_certificates().and_then(<[_]>::first);
    let presented = presented.ok_or(CertificateError::Missing)?;
    let (_, certificate) = x509_parser::parse_x509_certificate(presented)?;
    Ok(Time::from_second(
        certificate.validity().not_after.timestamp(),
    )?)
}
