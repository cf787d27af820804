//! Assembles the HTTP client of a context.
//!
//! The default client of the `kube` crate lets each connection's read buffer grow to 400 kB and
//! keep that size, and the console holds a connection for each of some 60 watches.

use std::time::Duration;

use http::{HeaderValue, Uri};
use hyper_rustls::MaybeHttpsStream;
use hyper_timeout::TimeoutConnector;
use hyper_util::{
    client::legacy::{
        Client,
        connect::{
            HttpConnector,
            proxy::{SocksV5, Tunnel},
        },
    },
    rt::{TokioExecutor, TokioIo, TokioTimer},
};
use kube::client::{Body, ConfigExt};
use rustls::crypto::aws_lc_rs;
use tokio::net::TcpStream;
use tower::{BoxError, ServiceBuilder, ServiceExt, util::BoxCloneSyncService};
use tower_http::decompression::DecompressionLayer;

use super::proxy;
use crate::sources::timeout::CONNECT_TIMEOUT;

/// Maximum size of a connection's read buffer, and therefore of a response's headers. The API
/// server sends at most 4 kB of warnings.
const READ_BUFFER_BYTES: usize = 16 << 10;

/// Time after which an unused connection is closed. The first lists leave dozens, with their buffers.
const IDLE_TIMEOUT: Duration = Duration::from_secs(20);

/// Opens a stream to a server, directly or through a proxy.
type Dialer = BoxCloneSyncService<Uri, MaybeHttpsStream<TokioIo<TcpStream>>, BoxError>;

/// Builds a client that never retries and has no read timeout.
pub(super) fn client(config: &kube::Config) -> kube::Result<kube::Client> {
    // `kube` uses the provider of the process. An error means that there already is one.
    drop(aws_lc_rs::default_provider().install_default());
    let tls = config.rustls_https_connector_with_connector(dialer(config)?)?;
    let mut connector = TimeoutConnector::new(tls);
    connector.set_connect_timeout(Some(CONNECT_TIMEOUT));
    connector.set_write_timeout(config.write_timeout);
    let http = Client::builder(TokioExecutor::new())
        .http1_max_buf_size(READ_BUFFER_BYTES)
        .pool_timer(TokioTimer::new())
        .pool_idle_timeout(IDLE_TIMEOUT)
        .build::<_, Body>(connector);
    let service = ServiceBuilder::new()
        .layer(config.base_uri_layer())
        .layer(DecompressionLayer::new().gzip(!config.disable_compression))
        .option_layer(config.auth_layer()?)
        .layer(config.extra_headers_layer()?)
        .map_err(BoxError::from)
        .service(http);
    Ok(kube::Client::new(service, &config.default_namespace))
}

fn dialer(config: &kube::Config) -> kube::Result<Dialer> {
    let mut tcp = HttpConnector::new();
    tcp.enforce_http(false);
    let Some(proxy) = config.proxy_url.clone() else {
        let direct = tcp.map_response(MaybeHttpsStream::Http);
        return Ok(Dialer::new(direct.map_err(BoxError::from)));
    };
    match proxy.scheme_str() {
        Some("socks5") => {
            let socks = SocksV5::new(proxy, tcp).map_response(MaybeHttpsStream::Http);
            Ok(Dialer::new(socks.map_err(BoxError::from)))
        }
        Some("http" | "https") => {
            let authorization = proxy::basic_authorization(&proxy);
            let mut tunnel = Tunnel::new(proxy, config.rustls_https_connector_with_connector(tcp)?);
            if let Some(value) = authorization.and_then(|text| HeaderValue::try_from(text).ok()) {
                tunnel = tunnel.with_auth(value);
            }
            Ok(Dialer::new(tunnel.map_err(BoxError::from)))
        }
        _ => Err(kube::Error::ProxyProtocolUnsupported {
            proxy_url: Box::new(proxy),
        }),
    }
}
