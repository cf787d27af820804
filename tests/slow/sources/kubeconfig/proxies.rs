//! The API server is reached through HTTP, HTTPS and SOCKS5 proxies.

use std::{io, net::Ipv4Addr};

use base64::{Engine, engine::general_purpose::STANDARD};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, copy_bidirectional},
    net::{TcpListener, TcpStream},
    sync::mpsc,
};
use tokio_rustls::TlsAcceptor;

use super::{KubeconfigFixture, output_text, tls_proxy};

#[derive(Clone)]
enum Protocol {
    Http,
    Https(TlsAcceptor),
    Socks5,
}

/// Starts a proxy. Returns its URL and a channel that reports each request.
async fn proxy(protocol: Protocol) -> (String, mpsc::UnboundedReceiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let scheme = match protocol {
        Protocol::Http => "http",
        Protocol::Https(_) => "https",
        Protocol::Socks5 => "socks5",
    };
    let address = format!("{scheme}://{}", listener.local_addr().unwrap());
    let (tx, rx) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let tx = tx.clone();
            let protocol = protocol.clone();
            tokio::spawn(async move {
                match protocol {
                    Protocol::Http => tunnel(client, tx).await,
                    Protocol::Https(tls) => tunnel(tls.accept(client).await?, tx).await,
                    Protocol::Socks5 => socks(client, tx).await,
                }
            });
        }
    });
    (address, rx)
}

async fn tunnel(
    mut client: impl AsyncRead + AsyncWrite + Unpin,
    used: mpsc::UnboundedSender<String>,
) -> io::Result<()> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(client.read_u8().await?.into());
    }
    let mut upstream = TcpStream::connect(head.split(' ').nth(1).unwrap()).await?;
    client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
    used.send(head).ok();
    copy_bidirectional(&mut client, &mut upstream)
        .await
        .map(drop)
}

/// Serves a request for an IPv4 address (RFC 1928), with a password if one is offered (RFC 1929).
async fn socks(mut client: TcpStream, used: mpsc::UnboundedSender<String>) -> io::Result<()> {
    client.read_u8().await?;
    if counted(&mut client).await?.contains('\x02') {
        client.write_all(&[5, 2]).await?;
        client.read_u8().await?;
        used.send(counted(&mut client).await? + " " + &counted(&mut client).await?)
            .ok();
        client.write_all(&[1, 0]).await?;
    } else {
        client.write_all(&[5, 0]).await?;
    }
    assert_eq!(client.read_u32().await?.to_be_bytes(), [5, 1, 0, 1]);
    let host = Ipv4Addr::from(client.read_u32().await?);
    let mut upstream = TcpStream::connect((host, client.read_u16().await?)).await?;
    client.write_all(&[5, 0, 0, 1, 0, 0, 0, 0, 0, 0]).await?;
    used.send(host.to_string()).ok();
    copy_bidirectional(&mut client, &mut upstream)
        .await
        .map(drop)
}

/// Reads a length, and as many bytes.
async fn counted(client: &mut TcpStream) -> io::Result<String> {
    let mut bytes = vec![0; client.read_u8().await?.into()];
    client.read_exact(&mut bytes).await?;
    Ok(String::from_utf8(bytes).unwrap())
}

/// Connects with this `proxy-url`.
async fn assert_accepted_through(fixture: &KubeconfigFixture, url: &str) {
    let user = format!("token: {}", fixture.token);
    let kubeconfig = fixture.kubeconfig(&user, &format!(", proxy-url: \"{url}\""));
    fixture.assert_accepted(&kubeconfig).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn http_proxy_gets_the_credentials_of_its_url() {
    let (url, mut used) = proxy(Protocol::Http).await;
    let url = url.replace("://", "://me:p%40ss@");
    assert_accepted_through(&KubeconfigFixture::shared(), &url).await;
    let request = used.recv().await.unwrap();
    assert!(request.starts_with("CONNECT 127.0.0.1:"), "{request}");
    let header = format!("Proxy-Authorization: Basic {}", STANDARD.encode("me:p@ss"));
    assert!(request.contains(&header), "{request}");
}

#[tokio::test(flavor = "multi_thread")]
async fn https_proxy_is_verified_with_the_authorities_of_the_cluster() {
    let mut fixture = KubeconfigFixture::shared();
    let authority = tls_proxy::Authority::new("proxy");
    let (url, mut used) = proxy(Protocol::Https(tls_proxy::acceptor(&authority, None))).await;
    let (server, pem) = fixture.server_and_ca();
    let both = STANDARD.encode(pem + &authority.pem());
    fixture.cluster = format!("server: \"{server}\", certificate-authority-data: {both}");
    assert_accepted_through(&fixture, &url).await;
    assert!(used.recv().await.unwrap().starts_with("CONNECT 127.0.0.1:"));
}

#[tokio::test(flavor = "multi_thread")]
async fn socks5_proxy_is_used() {
    let (url, mut used) = proxy(Protocol::Socks5).await;
    assert_accepted_through(&KubeconfigFixture::shared(), &url).await;
    assert_eq!(used.recv().await.unwrap(), "127.0.0.1");
}

#[tokio::test(flavor = "multi_thread")]
async fn no_proxy_overrides_the_environment_but_not_proxy_url() {
    let fixture = KubeconfigFixture::shared();
    let (address, mut used) = proxy(Protocol::Http).await;
    for (cluster, is_proxied) in [
        (String::new(), false),
        (format!(", proxy-url: {address}"), true),
    ] {
        let kubeconfig = fixture.kubeconfig(&format!("token: {}", fixture.token), &cluster);
        let mut command = fixture.command(&kubeconfig.display().to_string());
        command.env("HTTPS_PROXY", address.replace("127.0.0.1", "localhost"));
        command.env("NO_PROXY", "127.0.0.1,");
        let text = output_text(&command.output().await.unwrap());
        assert!(text.contains("as lab-admin"), "{text}");
        assert_eq!(used.try_recv().is_ok(), is_proxied, "{cluster}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn socks5_proxy_gets_the_credentials_of_its_url() {
    let (url, mut used) = proxy(Protocol::Socks5).await;
    assert_accepted_through(
        &KubeconfigFixture::shared(),
        &url.replace("://", "://me:p%40ss@"),
    )
    .await;
    assert_eq!(used.recv().await.unwrap(), "me p@ss");
}
