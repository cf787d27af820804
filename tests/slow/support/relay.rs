//! A TCP relay on loopback whose open connections can go silent, as when Wi-Fi or a VPN changes.

use std::{fs, path::Path};

use regex::Regex;
use tokio::{
    io::copy_bidirectional,
    net::{TcpListener, TcpStream},
    sync::watch,
};

pub struct Relay {
    pub port: u16,
    silence: watch::Sender<()>,
}

impl Relay {
    /// Relays to a port until the runtime ends.
    pub async fn to(server: u16) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let silence = watch::Sender::new(());
        let signal = silence.clone();
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(relay(client, server, signal.subscribe()));
            }
        });
        Self { port, silence }
    }

    /// Relays to the server of a kubeconfig, and writes a copy of that which uses the relay.
    pub async fn for_kubeconfig(original: &Path, copy: &Path) -> Self {
        let text = fs::read_to_string(original).unwrap();
        let address = Regex::new(r"127\.0\.0\.1:(\d+)").unwrap();
        let relay = Self::to(address.captures(&text).unwrap()[1].parse().unwrap()).await;
        fs::write(
            copy,
            &*address.replace_all(&text, format!("127.0.0.1:{}", relay.port)),
        )
        .unwrap();
        relay
    }

    /// The open connections stay open, and carry nothing any more. New ones work.
    pub fn silence(&self) {
        self.silence.send_replace(());
    }
}

async fn relay(mut client: TcpStream, server: u16, mut silence: watch::Receiver<()>) {
    let Ok(mut server) = TcpStream::connect(("127.0.0.1", server)).await else {
        return;
    };
    for stream in [&client, &server] {
        stream.set_nodelay(true).ok();
    }
    tokio::select! {
        biased;
        _ = silence.changed() => std::future::pending().await,
        _ = copy_bidirectional(&mut client, &mut server) => {}
    }
}
