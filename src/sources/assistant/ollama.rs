//! Lists the models of an Ollama on this machine.

use std::time::Duration;

use reqwest::redirect;
use serde::Deserialize;

use crate::sources::tls;

const DEFAULT_PORT: u16 = 11434;
/// A server on loopback answers at once, or is not there.
const TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Deserialize)]
struct Tags {
    models: Vec<Tag>,
}

#[derive(Deserialize)]
struct Tag {
    name: String,
    /// Set for a model that Ollama only forwards to.
    remote_host: Option<String>,
}

/// Returns the address of the local server, given `OLLAMA_HOST`. Only its port counts.
pub(crate) fn address(variable: Option<&str>) -> String {
    let port = variable.and_then(|host| host.trim_end_matches('/').rsplit_once(':'));
    let port = port.and_then(|(_, port)| port.parse().ok());
    format!("http://127.0.0.1:{}", port.unwrap_or(DEFAULT_PORT))
}

/// Returns the models that can answer without another machine, or `None` if no Ollama is there.
pub(crate) async fn local_models(address: &str) -> Option<Vec<String>> {
    let (tls, _) = tls::client_config_adding(Vec::new()).ok()?;
    let http = reqwest::Client::builder()
        .tls_backend_preconfigured(tls)
        .redirect(redirect::Policy::none())
        .no_proxy()
        .timeout(TIMEOUT);
    let response = http
        .build()
        .ok()?
        .get(format!("{address}/api/tags"))
        .send()
        .await
        .ok()?;
    let tags: Tags = serde_json::from_slice(&response.bytes().await.ok()?).ok()?;
    let is_usable = |tag: &Tag| {
        tag.remote_host.is_none() && !tag.name.ends_with("cloud") && !tag.name.contains("embed")
    };
    Some(
        tags.models
            .into_iter()
            .filter(is_usable)
            .map(|tag| tag.name)
            .collect(),
    )
}

#[cfg(test)]
mod tests {
    use super::address;

    #[test]
    fn the_address_is_always_on_loopback() {
        assert_eq!(address(None), "http://127.0.0.1:11434");
        assert_eq!(address(Some("0.0.0.0")), "http://127.0.0.1:11434");
        assert_eq!(
            address(Some("http://gpu.example:8080/")),
            "http://127.0.0.1:8080"
        );
    }
}
