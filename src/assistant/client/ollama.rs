//! Ollama's own API: the models on this machine, and a chat with a context that fits.

use std::time::Duration;

use reqwest::redirect;
use serde::Deserialize;
use serde_json::{Value, json};

use super::Message;
use crate::sources::tls;

/// Where it serves the OpenAI-compatible API.
pub(super) const COMPLETIONS: &str = "/v1/chat/completions";
pub(super) const SHOW: &str = "/api/show";
pub(super) const CHAT: &str = "/api/chat";
/// The tokens that are left for the answer, and for the thinking before it.
const ANSWER_TOKENS: usize = 4096;
/// Contexts are multiples of this, because Ollama loads the model again for each size.
const CONTEXT_STEP: usize = 8192;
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

#[derive(Deserialize)]
pub(super) struct Chat {
    pub message: ChatMessage,
    #[serde(default)]
    pub done_reason: String,
    #[serde(default)]
    pub prompt_eval_count: usize,
}

#[derive(Deserialize)]
pub(super) struct ChatMessage {
    pub content: String,
}

/// Returns the largest context of a model, given the response of [`SHOW`].
pub(super) fn context_limit(body: &[u8]) -> Option<usize> {
    let shown: Value = serde_json::from_slice(body).ok()?;
    let info = &shown["model_info"];
    let architecture = info["general.architecture"].as_str()?;
    usize::try_from(info[format!("{architecture}.context_length")].as_u64()?).ok()
}

/// Returns the context that nearly always holds a conversation and its answer, and one that always does
/// if the model has it. A question has about three bytes in a token.
pub(super) fn contexts(messages: &[Message], limit: usize) -> [usize; 2] {
    let bytes: usize = messages.iter().map(|message| message.text().len()).sum();
    [bytes / 2, bytes].map(|tokens| {
        (tokens + ANSWER_TOKENS)
            .next_multiple_of(CONTEXT_STEP)
            .min(limit)
    })
}

/// Returns a request that Ollama refuses, rather than cuts, if it exceeds the context.
pub(super) fn request(model: &str, messages: &[Message], schema: &Value, context: usize) -> Value {
    json!({
        "model": model,
        "messages": messages,
        "format": schema,
        "stream": false,
        "truncate": false,
        "shift": false,
        "options": {"num_ctx": context},
    })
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
