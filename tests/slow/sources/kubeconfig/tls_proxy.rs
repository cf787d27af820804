//! A TLS server with its own CA, used as an authenticating proxy in front of the lab or as an
//! identity provider.

use std::{convert::Infallible, sync::Arc};

use axum::{
    Router,
    body::Body,
    extract::Request,
    http::{StatusCode, header},
    response::{IntoResponse, Response},
};
use base64::Engine;
use hyper_util::{
    rt::{TokioExecutor, TokioIo},
    server::conn::auto,
    service::TowerToHyperService,
};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use tokio::net::TcpListener;
use tokio_rustls::{
    TlsAcceptor,
    rustls::{
        RootCertStore, ServerConfig,
        crypto::aws_lc_rs,
        pki_types::{PrivateKeyDer, PrivatePkcs8KeyDer},
        server::WebPkiClientVerifier,
    },
};
use tower::service_fn;

/// A certificate authority.
pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
    certificate: rcgen::Certificate,
}

impl Authority {
    pub fn new(name: &str) -> Self {
        let mut params = CertificateParams::new(Vec::new()).unwrap();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().unwrap();
        let certificate = params.self_signed(&key).unwrap();
        Self {
            issuer: Issuer::new(params, key),
            certificate,
        }
    }

    /// Returns the CA certificate as PEM.
    pub fn pem(&self) -> String {
        self.certificate.pem()
    }

    /// Issues a certificate for `name` and returns it with its key.
    pub fn sign(&self, name: &str) -> (rcgen::Certificate, KeyPair) {
        let params = CertificateParams::new(vec![name.to_owned()]).unwrap();
        let key = KeyPair::generate().unwrap();
        (params.signed_by(&key, &self.issuer).unwrap(), key)
    }
}

/// Accepts TLS for 127.0.0.1 with a certificate signed by `authority`. If `clients` is set, requires
/// a client certificate signed by that CA.
pub fn acceptor(authority: &Authority, clients: Option<&Authority>) -> TlsAcceptor {
    let provider = Arc::new(aws_lc_rs::default_provider());
    let builder = ServerConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .unwrap();
    let builder = match clients {
        Some(clients) => {
            let mut roots = RootCertStore::empty();
            roots.add(clients.certificate.der().clone()).unwrap();
            let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), provider);
            builder.with_client_cert_verifier(verifier.build().unwrap())
        }
        None => builder.with_no_client_auth(),
    };
    let (certificate, key) = authority.sign("127.0.0.1");
    let key = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(key.serialize_der()));
    let config = builder.with_single_cert(vec![certificate.der().clone()], key);
    TlsAcceptor::from(Arc::new(config.unwrap()))
}

/// Serves on 127.0.0.1 behind an [`acceptor`] and returns the port.
pub async fn serve(authority: &Authority, clients: Option<&Authority>, service: Router) -> u16 {
    let acceptor = acceptor(authority, clients);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let acceptor = acceptor.clone();
            let service = TowerToHyperService::new(service.clone());
            tokio::spawn(async move {
                // The handshake fails if a required client certificate is missing.
                if let Ok(stream) = acceptor.accept(stream).await {
                    let server = auto::Builder::new(TokioExecutor::new());
                    server
                        .serve_connection(TokioIo::new(stream), service)
                        .await
                        .ok();
                }
            });
        }
    });
    port
}

/// Forwards requests to the lab as its administrator. If `required_token` is set, requests without
/// that bearer token get a 401.
pub fn auth_proxy(
    lab: String,
    trusted: &str,
    admin: String,
    required_token: Option<String>,
) -> Router {
    drop(aws_lc_rs::default_provider().install_default());
    let trusted = reqwest::Certificate::from_pem(trusted.as_bytes()).unwrap();
    let client = reqwest::Client::builder()
        .tls_certs_only([trusted])
        .build()
        .unwrap();
    Router::new().fallback_service(service_fn(move |request: Request| {
        let client = client.clone();
        let lab = lab.clone();
        let admin = admin.clone();
        let authorization = request.headers().get(header::AUTHORIZATION);
        let shown = authorization.map(|shown| shown.to_str().unwrap().to_owned());
        let authorized = required_token
            .as_ref()
            .is_none_or(|wanted| shown == Some(format!("Bearer {wanted}")));
        async move {
            if !authorized {
                return Ok::<_, Infallible>(StatusCode::UNAUTHORIZED.into_response());
            }
            Ok(forward(&client, &lab, &admin, request).await)
        }
    }))
}

async fn forward(client: &reqwest::Client, lab: &str, admin: &str, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    let mut forwarded = client
        .request(parts.method, format!("{lab}{}", parts.uri))
        .bearer_auth(admin)
        .body(axum::body::to_bytes(body, usize::MAX).await.unwrap());
    for name in [header::ACCEPT, header::CONTENT_TYPE] {
        if let Some(value) = parts.headers.get(&name) {
            forwarded = forwarded.header(name, value);
        }
    }
    let upstream = forwarded.send().await.unwrap();
    let mut response = Response::builder().status(upstream.status());
    if let Some(kind) = upstream.headers().get(header::CONTENT_TYPE) {
        response = response.header(header::CONTENT_TYPE, kind);
    }
    response
        .body(Body::from_stream(upstream.bytes_stream()))
        .unwrap()
}

/// Returns a JWT whose `exp` claim is `seconds` from now.
pub fn token(seconds: i64) -> String {
    let part = |text: String| base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(text);
    let expiry = jiff::Timestamp::now().as_second() + seconds;
    let claims = serde_json::json!({"sub": "me", "exp": expiry});
    format!(
        "{}.{}.c2lnbmVk",
        part(r#"{"alg":"none"}"#.into()),
        part(claims.to_string())
    )
}
