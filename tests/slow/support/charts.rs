//! A Helm repository on loopback with one chart, `web` 1.0.0.

use axum::{Router, routing::get};
use flate2::{Compression, write::GzEncoder};
use tokio::{net::TcpListener, sync::oneshot};

const INDEX: &str = "apiVersion: v1
entries:
  web:
    - {apiVersion: v2, name: web, version: 1.0.0, urls: [web-1.0.0.tgz]}
";
pub const METADATA: &str = "apiVersion: v2\nname: web\nversion: 1.0.0\n";

/// A running repository. It stops when dropped.
pub struct ChartRepository {
    pub url: String,
    _stop: oneshot::Sender<()>,
}

impl ChartRepository {
    /// Serves a chart with these default values and this template.
    pub fn start(values: &str, template: &str) -> Self {
        let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
        for (file, text) in [
            ("web/Chart.yaml", METADATA),
            ("web/values.yaml", values),
            ("web/templates/all.yaml", template),
        ] {
            let mut header = tar::Header::new_gnu();
            header.set_size(text.len() as u64);
            header.set_mode(0o644);
            let appended = archive.append_data(&mut header, file, text.as_bytes());
            appended.unwrap();
        }
        let archive = archive.into_inner().unwrap().finish().unwrap();
        let routes = Router::new()
            .route("/index.yaml", get(|| async { INDEX }))
            .route("/web-1.0.0.tgz", get(move || async move { archive }));

        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let (stop, stopped) = oneshot::channel::<()>();
        std::thread::spawn(move || {
            let mut runtime = tokio::runtime::Builder::new_current_thread();
            runtime.enable_all().build().unwrap().block_on(async {
                let server = axum::serve(TcpListener::from_std(listener).unwrap(), routes);
                tokio::select! {
                    _ = server.into_future() => {}
                    _ = stopped => {}
                }
            });
        });
        Self { url, _stop: stop }
    }

    /// The files of `app/`, a kustomization with the chart and a selector.
    pub fn kustomization(&self, selector: &str) -> [(&'static str, String); 2] {
        let entry = format!(
            "{{name: web, repo: '{}', version: 1.0.0, releaseName: web, valuesFile: values.yaml}}",
            self.url
        );
        [
            (
                "app/kustomization.yaml",
                format!("helmCharts:\n  - {entry}\n"),
            ),
            ("app/values.yaml", format!("selector:\n  app: {selector}\n")),
        ]
    }

    /// The files of `app/`, a chart that depends on this one and gives it a selector.
    pub fn wrapper(&self, selector: &str) -> [(&'static str, String); 2] {
        let metadata = format!(
            "apiVersion: v2\nname: wrapper\nversion: 0.1.0\ndependencies:\n  \
             - {{name: web, alias: shop, version: 1.0.0, repository: '{}'}}\n",
            self.url
        );
        [
            ("app/Chart.yaml", metadata),
            (
                "app/values.yaml",
                format!("shop:\n  selector:\n    app: {selector}\n"),
            ),
        ]
    }
}
