//! TLS for backends with their own certificates. Trusts the system roots, a CA file or a pinned
//! fingerprint. An untrusted certificate is never accepted, but its fingerprint is shown so that it
//! can be pinned.

use std::{
    path::Path,
    sync::{Arc, Mutex},
};

use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
    client::{
        WebPkiServerVerifier,
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    },
    crypto::{CryptoProvider, aws_lc_rs, verify_tls12_signature, verify_tls13_signature},
    pki_types::{CertificateDer, ServerName, UnixTime, pem::PemObject},
};
use sha2::{Digest, Sha256};

use crate::text_file;

/// An error while setting up TLS.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// The CA file is unreadable or invalid: its path and the reason.
    #[error("{0}: {1}")]
    CaFile(String, String),
    /// The system has no root certificates.
    #[error("no trusted certificate authority was found on this machine")]
    NoRoots,
    /// The configured fingerprint is invalid.
    #[error("`{0}` is not a SHA-256 fingerprint: expected 32 pairs of hexadecimal digits")]
    Fingerprint(String),
    /// The TLS library rejected the configuration.
    #[error("{0}")]
    Library(String),
}

/// Records why the last certificate was rejected, so that it can be shown to the user.
#[derive(Clone, Debug, Default)]
pub(crate) struct CertificateRejection(Arc<Mutex<Option<RejectedCertificate>>>);

impl CertificateRejection {
    /// Returns the reason why the last certificate was rejected, with its fingerprint as `A1:0B:…`.
    pub(crate) fn describe(&self) -> Option<String> {
        self.last().map(|rejected| rejected.to_string())
    }

    pub(super) fn last(&self) -> Option<RejectedCertificate> {
        self.0.lock().ok()?.clone()
    }
}

/// A certificate that was not accepted.
#[derive(Clone, Debug, thiserror::Error)]
#[error("the certificate {problem}; its SHA-256 fingerprint is {fingerprint}")]
pub(crate) struct RejectedCertificate {
    /// A predicate, such as `has expired`.
    pub problem: &'static str,
    pub fingerprint: String,
}

/// Describes why a certificate was rejected.
fn rejection_reason(err: &Error, is_pinned: bool) -> &'static str {
    match err {
        _ if is_pinned => "does not match the pinned fingerprint",
        Error::InvalidCertificate(
            CertificateError::Expired | CertificateError::ExpiredContext { .. },
        ) => "has expired",
        Error::InvalidCertificate(
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
        ) => "is not valid for this address",
        _ => "is not trusted",
    }
}

/// Returns the SHA-256 fingerprint of a certificate, in upper case with colons.
pub(crate) fn fingerprint_of(certificate: &[u8]) -> String {
    let pairs: Vec<String> = Sha256::digest(certificate)
        .iter()
        .map(|byte| format!("{byte:02X}"))
        .collect();
    pairs.join(":")
}

#[derive(Debug)]
struct Verifier {
    provider: Arc<CryptoProvider>,
    webpki: Option<Arc<WebPkiServerVerifier>>,
    pinned: Option<String>,
    untrusted: CertificateRejection,
    /// Certificates that the server may present as its own, whoever has signed them.
    own: Vec<CertificateDer<'static>>,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let fingerprint = fingerprint_of(end_entity);
        let result = match (&self.pinned, &self.webpki) {
            (Some(pinned), _) if *pinned == fingerprint => Ok(ServerCertVerified::assertion()),
            (None, _) if self.own.contains(end_entity) => {
                verify_name_and_time(end_entity, name, now)
            }
            (Some(_), _) | (None, None) => Err(Error::General(
                "the certificate does not match the pinned fingerprint".into(),
            )),
            (None, Some(webpki)) => {
                webpki.verify_server_cert(end_entity, intermediates, name, ocsp, now)
            }
        };
        if let Ok(mut rejection) = self.untrusted.0.lock() {
            // Clear the record on success, so that an old rejection is not blamed for a later
            // failure.
            *rejection = result.as_ref().err().map(|err| RejectedCertificate {
                problem: rejection_reason(err, self.pinned.is_some()),
                fingerprint,
            });
        }
        result
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(
            message,
            certificate,
            signature,
            &self.provider.signature_verification_algorithms,
        )
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(
            message,
            certificate,
            signature,
            &self.provider.signature_verification_algorithms,
        )
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider
            .signature_verification_algorithms
            .supported_schemes()
    }
}

fn verify_name_and_time(
    certificate: &CertificateDer<'_>,
    name: &ServerName<'_>,
    now: UnixTime,
) -> Result<ServerCertVerified, Error> {
    rustls::client::verify_server_name(&certificate.try_into()?, name)?;
    let (_, parsed) =
        x509_parser::parse_x509_certificate(certificate).or(Err(CertificateError::BadEncoding))?;
    match now.as_secs().cast_signed() {
        now if now < parsed.validity().not_before.timestamp() => {
            Err(CertificateError::NotValidYet.into())
        }
        now if now > parsed.validity().not_after.timestamp() => {
            Err(CertificateError::Expired.into())
        }
        _ => Ok(ServerCertVerified::assertion()),
    }
}

/// Builds a client configuration, and a handle that reports the fingerprint of a rejected
/// certificate.
///
/// # Errors
/// See [`TlsError`].
pub(crate) fn client_config(
    ca_file: Option<&Path>,
    fingerprint: Option<&str>,
) -> Result<(ClientConfig, CertificateRejection), TlsError> {
    match fingerprint.map(normalize_fingerprint).transpose()? {
        Some(pinned) => trusting(Some(pinned), RootCertStore::empty(), Vec::new()),
        None => trusting(None, roots(ca_file)?, Vec::new()),
    }
}

/// Like [`client_config`], trusting the system roots and `authorities`. If there are none at all,
/// plain HTTP still works.
pub(crate) fn client_config_adding(
    authorities: Vec<CertificateDer<'static>>,
) -> Result<(ClientConfig, CertificateRejection), TlsError> {
    let mut roots = system_roots();
    roots.add_parsable_certificates(authorities);
    trusting(None, roots, Vec::new())
}

/// Like [`client_config`], trusting only `authorities`.
pub(super) fn client_config_only(
    authorities: Vec<CertificateDer<'static>>,
) -> Result<(ClientConfig, CertificateRejection), TlsError> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(authorities.clone());
    trusting(None, roots, authorities)
}

/// Returns the innermost cause of a failed request, which unlike the error itself has no URL.
pub(crate) fn root_cause(err: &reqwest::Error) -> String {
    let causes = std::iter::successors(std::error::Error::source(err), |cause| cause.source());
    causes
        .last()
        .map_or_else(|| "unreachable".into(), ToString::to_string)
}

fn trusting(
    pinned: Option<String>,
    roots: RootCertStore,
    own: Vec<CertificateDer<'static>>,
) -> Result<(ClientConfig, CertificateRejection), TlsError> {
    let provider = Arc::new(aws_lc_rs::default_provider());
    let webpki = if roots.is_empty() {
        None
    } else {
        let verifier =
            WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider.clone());
        Some(
            verifier
                .build()
                .map_err(|err| TlsError::Library(err.to_string()))?,
        )
    };
    let untrusted = CertificateRejection::default();
    let verifier = Verifier {
        provider: provider.clone(),
        webpki,
        pinned,
        own,
        untrusted: untrusted.clone(),
    };
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(|err| TlsError::Library(err.to_string()))?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_no_client_auth();
    Ok((config, untrusted))
}

fn normalize_fingerprint(fingerprint: &str) -> Result<String, TlsError> {
    let digits: String = fingerprint
        .chars()
        .filter(char::is_ascii_hexdigit)
        .collect::<String>()
        .to_uppercase();
    if digits.len() != 64 {
        return Err(TlsError::Fingerprint(fingerprint.into()));
    }
    let pairs: Vec<&str> = (0..32)
        .filter_map(|at| digits.get(at * 2..at * 2 + 2))
        .collect();
    Ok(pairs.join(":"))
}

fn roots(ca_file: Option<&Path>) -> Result<RootCertStore, TlsError> {
    if let Some(path) = ca_file {
        let mut roots = RootCertStore::empty();
        let fail = |reason: String| TlsError::CaFile(path.display().to_string(), reason);
        let bytes = std::fs::read(path).map_err(|err| fail(err.to_string()))?;
        // The comments between certificates may be in any encoding.
        let pem = text_file::decode_lossy(&bytes).text;
        let added = CertificateDer::pem_slice_iter(pem.as_bytes())
            .filter_map(Result::ok)
            .filter(|certificate| roots.add(certificate.clone()).is_ok())
            .count();
        if added == 0 {
            return Err(fail("contains no PEM certificate".into()));
        }
        return Ok(roots);
    }
    let roots = system_roots();
    if roots.is_empty() {
        Err(TlsError::NoRoots)
    } else {
        Ok(roots)
    }
}

fn system_roots() -> RootCertStore {
    let mut roots = RootCertStore::empty();
    // Skip an invalid certificate in the system store and still trust the others.
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    roots
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_that_is_trusted_itself_must_still_be_valid() {
        let made = rcgen::generate_simple_self_signed(["api.test".to_owned()]).unwrap();
        let is_valid = |name: &str, years: u64| {
            let now =
                UnixTime::since_unix_epoch(std::time::Duration::from_secs(years * 365 * 86_400));
            verify_name_and_time(made.cert.der(), &name.try_into().unwrap(), now).is_ok()
        };
        assert!(is_valid("api.test", 50));
        assert!(
            !is_valid("other.test", 50) && !is_valid("api.test", 0) && !is_valid("api.test", 5000)
        );
    }

    #[test]
    fn fingerprints_are_read_in_any_form() {
        let plain = "a1".repeat(32);
        let shown = vec!["A1"; 32].join(":");
        assert_eq!(normalize_fingerprint(&plain).unwrap(), shown);
        assert_eq!(normalize_fingerprint(&shown).unwrap(), shown);
        assert!(normalize_fingerprint("a1:b2").is_err());
    }
}
