//! TLS for the lab, with a self-signed certificate that is generated at each start.

use std::{
    io,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::Router;
use hyper_util::{
    rt::{TokioExecutor, TokioIo, TokioTimer},
    server::conn::auto,
    service::TowerToHyperService,
};
use sha2::{Digest, Sha256};
use tokio::net::TcpListener;
use tokio_rustls::{
    TlsAcceptor,
    rustls::{
        ServerConfig,
        crypto::aws_lc_rs,
        pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer},
    },
};

use super::{
    outage::{self, Outage},
    state::Lab,
};

/// A server's TLS configuration, and the certificate that clients must trust.
pub(super) struct Identity {
    acceptor: TlsAcceptor,
    /// The CA certificate in PEM format.
    pub authority: String,
    /// SHA-256 fingerprint of the certificate.
    pub fingerprint: String,
}

/// Generates an identity for 127.0.0.1 that offers these ALPN protocols in order of preference.
///
/// # Errors
/// Fails if the certificate cannot be generated.
pub(super) fn identity(protocols: &[&str]) -> io::Result<Identity> {
    let certified =
        rcgen::generate_simple_self_signed(["127.0.0.1".to_owned(), "localhost".to_owned()])
            .map_err(io::Error::other)?;
    let chain = vec![CertificateDer::from(certified.cert.der().to_vec())];
    let key = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(
        certified.signing_key.serialize_der(),
    ));
    let mut config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?
        .with_no_client_auth()
        .with_single_cert(chain, key)
        .map_err(io::Error::other)?;
    config.alpn_protocols = protocols
        .iter()
        .map(|name| name.as_bytes().to_vec())
        .collect();
    let digest = Sha256::digest(certified.cert.der());
    let pairs: Vec<String> = digest.iter().map(|byte| format!("{byte:02X}")).collect();
    Ok(Identity {
        fingerprint: pairs.join(":"),
        acceptor: TlsAcceptor::from(Arc::new(config)),
        authority: certified.cert.pem(),
    })
}

/// Maximum duration of a TLS handshake.
const HANDSHAKE: Duration = Duration::from_secs(30);

/// A server of the lab.
pub(super) struct Server {
    /// The listening socket.
    pub listener: TcpListener,
    /// The certificate that the server presents.
    pub identity: Identity,
    /// Time after which idle connections are closed.
    pub idle: Option<Duration>,
    /// Returns the server's outage slot. An outage can replace the certificate.
    pub outage: fn(&Lab) -> &Mutex<Outage>,
}

/// Serves until the lab stops.
pub(super) async fn serve(lab: Arc<Lab>, server: Server, service: Router) {
    let service = TowerToHyperService::new(service);
    loop {
        let accepted = tokio::select! {
            accepted = server.listener.accept() => accepted,
            () = lab.stopped() => return,
        };
        let Ok((stream, _)) = accepted else { continue };
        let acceptor = if outage::is_cert_replaced((server.outage)(&lab)) {
            match identity(&["http/1.1"]) {
                Ok(other) => other.acceptor,
                Err(_) => continue,
            }
        } else {
            server.identity.acceptor.clone()
        };
        let service = service.clone();
        let lab = lab.clone();
        let idle = server.idle;
        tokio::spawn(async move {
            let handshake_timeout = idle.unwrap_or(HANDSHAKE);
            let Ok(Ok(stream)) =
                tokio::time::timeout(handshake_timeout, acceptor.accept(stream)).await
            else {
                return;
            };
            let mut builder = auto::Builder::new(TokioExecutor::new());
            if idle.is_some() {
                builder
                    .http1()
                    .timer(TokioTimer::new())
                    .header_read_timeout(idle);
            }
            let connection = builder.serve_connection(TokioIo::new(stream), service);
            tokio::select! {
                ended = connection => if let Err(err) = ended {
                    tracing::debug!("a connection to the lab ended: {err}");
                },
                () = lab.stopped() => {}
            }
        });
    }
}
