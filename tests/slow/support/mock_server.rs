//! An HTTP server on loopback that gives prepared responses and records the requests.

use std::{
    io,
    sync::{Arc, Mutex},
};

use rustls::{ServerConfig, crypto::aws_lc_rs, pki_types::PrivatePkcs8KeyDer};
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader},
    net::TcpListener,
    task::JoinSet,
};
use tokio_rustls::TlsAcceptor;

/// What the server does with a request.
#[derive(Clone)]
pub enum Response {
    Status(u16, String),
    Redirect(String),
    /// Keeps the connection open without responding.
    Hang,
}

type Respond = dyn Fn(&str) -> Response + Send + Sync;

/// A running server. It stops when dropped.
pub struct MockServer {
    /// The host and port.
    pub address: String,
    /// The self-signed certificate as PEM; empty without TLS.
    pub certificate: String,
    requests: Arc<Mutex<Vec<String>>>,
    _task: JoinSet<()>,
}

impl MockServer {
    /// Starts a plain HTTP server. `respond` gets the request line, the headers and the body.
    pub async fn start(respond: impl Fn(&str) -> Response + Send + Sync + 'static) -> Self {
        Self::listen(None, String::new(), Arc::new(respond)).await
    }

    /// Like [`Self::start`], with a new self-signed certificate.
    pub async fn start_tls(respond: impl Fn(&str) -> Response + Send + Sync + 'static) -> Self {
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let key = PrivatePkcs8KeyDer::from(made.signing_key.serialize_der());
        let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![made.cert.der().clone()], key.into())
            .unwrap();
        let tls = TlsAcceptor::from(Arc::new(config));
        Self::listen(Some(tls), made.cert.pem(), Arc::new(respond)).await
    }

    async fn listen(tls: Option<TlsAcceptor>, certificate: String, respond: Arc<Respond>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let requests = Arc::<Mutex<Vec<String>>>::default();
        let recorded = requests.clone();
        let respond: Arc<Respond> = Arc::new(move |request| {
            recorded.lock().unwrap().push(request.to_owned());
            respond(request)
        });
        let mut task = JoinSet::new();
        task.spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((stream, _)) = listener.accept().await {
                let tls = tls.clone();
                let respond = respond.clone();
                connections.spawn(async move {
                    match tls {
                        Some(tls) => serve(tls.accept(stream).await?, respond).await,
                        None => serve(stream, respond).await,
                    }
                });
            }
        });
        Self {
            address,
            certificate,
            requests,
            _task: task,
        }
    }

    /// Returns the address with its scheme.
    pub fn url(&self) -> String {
        let secure = if self.certificate.is_empty() { "" } else { "s" };
        format!("http{secure}://{}", self.address)
    }

    /// Returns and forgets the requests so far.
    pub fn take_requests(&self) -> Vec<String> {
        std::mem::take(&mut self.requests.lock().unwrap())
    }
}

async fn serve(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    respond: Arc<Respond>,
) -> io::Result<()> {
    let mut stream = BufReader::new(stream);
    let mut request = String::new();
    while !request.ends_with("\r\n\r\n") {
        if stream.read_line(&mut request).await? == 0 {
            return Ok(());
        }
    }
    let headers = request.to_lowercase();
    let mut lines = headers.lines();
    let length = lines.find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut sent = vec![0; length.unwrap_or(0)];
    stream.read_exact(&mut sent).await?;
    request += &String::from_utf8_lossy(&sent);
    let (status, header, body) = match respond(&request) {
        Response::Status(status, body) => (status, String::new(), body),
        Response::Redirect(url) => (307, format!("location: {url}\r\n"), String::new()),
        Response::Hang => return std::future::pending().await,
    };
    let length = body.len();
    let response = format!(
        "HTTP/1.1 {status} \r\n{header}content-length: {length}\r\nconnection: close\r\n\r\n{body}"
    );
    stream.write_all(response.as_bytes()).await?;
    stream.shutdown().await
}
