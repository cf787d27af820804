//! Assembles the HTTP client of a context.
//!
//! The default client of the `kube` crate lets each connection's read buffer grow to 400 kB and
//! keep that size, and the console holds a connection for each of some 60 watches. HTTP/2 would
//! need fewer buffers, but makes lists slower.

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
use tokio::net::TcpStream;
use tower::{BoxError, ServiceBuilder, ServiceExt, util::BoxCloneSyncService};
use tower_http::decompression::DecompressionLayer;

use super::{connections::Connections, proxy, tls::Tls};
use crate::sources::timeout::{CONNECT_TIMEOUT, KEEPALIVE};

/// Maximum size of a connection's read buffer, and therefore of a response's headers. The API
/// server sends at most 4 kB of warnings.
const READ_BUFFER_BYTES: usize = 16 << 10;

/// Time after which an unused connection is closed. The first lists leave dozens, with their buffers.
/// The console reads evidence again after 24 seconds, which should not cost new handshakes.
const IDLE_TIMEOUT: Duration = Duration::from_secs(28);

/// Opens a stream to a server, directly or through a proxy.
type Dialer = BoxCloneSyncService<Uri, MaybeHttpsStream<TokioIo<TcpStream>>, BoxError>;

/// Builds a client that never retries and has no read timeout.
pub(super) fn client(
    config: &kube::Config,
    tls: &Tls,
    connections: &Connections,
) -> kube::Result<kube::Client> {
    let connections = connections.clone();
    let streams = tls
        .over(dialer(config, tls)?)
        .map_response(move |stream| connections.add(stream));
    let mut connector = TimeoutConnector::new(streams);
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

fn dialer(config: &kube::Config, tls: &Tls) -> kube::Result<Dialer> {
    let mut tcp = HttpConnector::new();
    tcp.enforce_http(false);
    tcp.set_keepalive(Some(KEEPALIVE));
    tcp.set_keepalive_interval(Some(KEEPALIVE / 3));
    tcp.set_keepalive_retries(Some(3));
    let Some(proxy) = config.proxy_url.clone() else {
        let direct = tcp.map_response(MaybeHttpsStream::Http);
        return Ok(Dialer::new(direct.map_err(BoxError::from)));
    };
    match proxy.scheme_str() {
        Some("socks5") => {
            let login = proxy::login(&proxy);
            let mut socks = SocksV5::new(proxy, tcp);
            if let Some((user, password)) = login {
                socks = socks.with_auth(user, password);
            }
            let socks = socks.map_response(MaybeHttpsStream::Http);
            Ok(Dialer::new(socks.map_err(BoxError::from)))
        }
        Some("http" | "https") => {
            let authorization = proxy::basic_authorization(&proxy);
            let mut tunnel = Tunnel::new(proxy, tls.over(tcp));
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
