//! A model behind an OpenAI-compatible API, or behind that of Ollama.

use std::{net::IpAddr, path::Path, time::Duration};

use reqwest::{Response, StatusCode, header::RETRY_AFTER, redirect};
use secrecy::{ExposeSecret, SecretString};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{MAX_MESSAGE, MAX_REPLY_KB, Message, ModelError, length::Lengths, ollama};
use crate::{
    domain::INLINE_MASK,
    mask::Masked,
    sources::tls::{self, CertificateRejection, root_cause},
    text::{clean, fit},
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const PATH: &str = "/chat/completions";
/// What servers say, in an error's code or message, if a request exceeds the model's context.
const CONTEXT_WORDS: [&str; 5] = [
    "context size",
    "context length",
    "context window",
    "prompt is too long",
    "too many tokens",
];
/// What servers say if they do not take the schema of the reply.
const SCHEMA_WORDS: [&str; 2] = ["response format", "schema"];

/// A client for one server. It follows no redirect, so that the evidence and the token reach no
/// other address.
pub(crate) struct Server {
    http: reqwest::Client,
    chat_endpoint: String,
    model: String,
    token: Option<SecretString>,
    untrusted: CertificateRejection,
    /// `None` until the first question.
    api: Option<Api>,
    lengths: Lengths,
}

#[derive(Clone, Copy)]
enum Api {
    OpenAi {
        takes_schema: bool,
    },
    /// Only its own API can enlarge the context, which by default is smaller than most questions.
    Ollama {
        /// The largest context of the model, in tokens.
        limit: usize,
    },
}

#[derive(Deserialize)]
struct Completion {
    choices: [Choice; 1],
    /// Its form varies, and a reply is good without it.
    #[serde(default)]
    usage: Value,
}

#[derive(Deserialize)]
struct Choice {
    message: Reply,
    finish_reason: Option<String>,
}

#[derive(Deserialize)]
struct Reply {
    content: Option<String>,
    refusal: Option<String>,
}

impl Server {
    /// Returns the address that requests go to, given the API's base address or that address itself.
    pub(crate) fn endpoint(url: &str) -> String {
        let (base, query) = url.split_at(url.find('?').unwrap_or(url.len()));
        let base = base.trim_end_matches('/').trim_end_matches(PATH);
        format!("{base}{PATH}{query}")
    }

    pub(crate) fn new(
        url: &str,
        model: &str,
        token: Option<SecretString>,
        ca_file: Option<&Path>,
        fingerprint: Option<&str>,
    ) -> Result<Self, ModelError> {
        if token.is_some() && url.starts_with("http://") && !is_loopback(url) {
            return Err(ModelError::UnencryptedToken);
        }
        let (tls, untrusted) = match (ca_file, fingerprint) {
            (None, None) => tls::client_config_adding(Vec::new()),
            _ => tls::client_config(ca_file, fingerprint),
        }?;
        let mut http = reqwest::Client::builder()
            .tls_backend_preconfigured(tls)
            .redirect(redirect::Policy::none())
            .connect_timeout(CONNECT_TIMEOUT);
        // With a local model, nothing is to leave the machine.
        if is_loopback(url) {
            http = http.no_proxy();
        }
        Ok(Self {
            http: http.build().map_err(ModelError::Client)?,
            chat_endpoint: Self::endpoint(url),
            model: model.into(),
            token,
            untrusted,
            api: None,
            lengths: Lengths::default(),
        })
    }

    /// Asks for a reply that has the given JSON schema. A server that rejects the schema is asked
    /// again without it, because the question describes the JSON too.
    pub(crate) async fn reply(
        &mut self,
        messages: &[Message],
        schema: &Value,
    ) -> Result<String, ModelError> {
        let api = match self.api {
            Some(api) => api,
            None => self.find_api().await?,
        };
        match *self.api.insert(api) {
            Api::Ollama { limit } => self.chat(limit, messages, schema).await,
            Api::OpenAi {
                takes_schema: false,
            } => self.complete(messages, None).await,
            Api::OpenAi { takes_schema: true } => match self.complete(messages, Some(schema)).await
            {
                Err(ModelError::SchemaRejected(..)) => {
                    self.api = Some(Api::OpenAi {
                        takes_schema: false,
                    });
                    self.complete(messages, None).await
                }
                result => result,
            },
        }
    }

    /// Only Ollama describes a model beside `/v1`.
    async fn find_api(&self) -> Result<Api, ModelError> {
        let other = Api::OpenAi { takes_schema: true };
        if !self.chat_endpoint.ends_with(ollama::COMPLETIONS) {
            return Ok(other);
        }
        match self
            .send(Some(ollama::SHOW), &json!({"model": self.model}))
            .await
        {
            Ok(body) => {
                Ok(ollama::context_limit(&body).map_or(other, |limit| Api::Ollama { limit }))
            }
            Err(err @ ModelError::Transport(_)) => Err(err),
            Err(_) => Ok(other),
        }
    }

    /// Asks Ollama, with a larger context if the usual one is too small.
    async fn chat(
        &mut self,
        limit: usize,
        messages: &[Message],
        schema: &Value,
    ) -> Result<String, ModelError> {
        let [usual, largest] = ollama::contexts(messages, limit);
        let request = |context| ollama::request(&self.model, messages, schema, context);
        let body = match self.send(Some(ollama::CHAT), &request(usual)).await {
            Err(ModelError::ContextTooSmall(_)) if largest > usual => {
                self.send(Some(ollama::CHAT), &request(largest)).await
            }
            result => result,
        }?;
        let chat: ollama::Chat =
            serde_json::from_slice(&body).map_err(ModelError::NotACompletion)?;
        self.lengths.check(messages, chat.prompt_eval_count)?;
        match chat.done_reason.as_str() {
            "length" => Err(ModelError::CutOff),
            _ => Ok(chat.message.content),
        }
    }

    /// Sends a request for a completion, or to a path of Ollama's own API.
    async fn send(&self, own_path: Option<&str>, body: &Value) -> Result<Vec<u8>, ModelError> {
        let url = match own_path {
            Some(path) => self.chat_endpoint.replace(ollama::COMPLETIONS, path),
            None => self.chat_endpoint.clone(),
        };
        let mut request = self.http.post(url).json(body);
        if let Some(token) = &self.token {
            request = request.bearer_auth(token.expose_secret());
        }
        let response = request.send().await.map_err(|err| self.transport(&err))?;
        if !response.status().is_success() {
            return Err(self.failure(response).await);
        }
        self.body(response).await
    }

    async fn complete(
        &mut self,
        messages: &[Message],
        schema: Option<&Value>,
    ) -> Result<String, ModelError> {
        let mut body = json!({"model": self.model, "messages": messages, "stream": false});
        if let Some(schema) = schema {
            // `strict` would need closed objects, and the value of an edit can be any.
            let format = json!({"name": "suggestion", "schema": schema});
            body["response_format"] = json!({"type": "json_schema", "json_schema": format});
        }
        let body = self.send(None, &body).await?;
        let completion: Completion =
            serde_json::from_slice(&body).map_err(ModelError::NotACompletion)?;
        self.lengths
            .check(messages, prompt_tokens(&completion.usage))?;
        let [choice] = completion.choices;
        let refusal = choice.message.refusal.filter(|text| !text.is_empty());
        match (refusal, choice.finish_reason.as_deref()) {
            (Some(text), _) => Err(ModelError::Refused(self.printable(&text))),
            (_, Some("content_filter")) => Err(ModelError::Refused("content filter".into())),
            (_, Some("length")) => Err(ModelError::CutOff),
            _ => Ok(choice.message.content.unwrap_or_default()),
        }
    }

    async fn body(&self, mut response: Response) -> Result<Vec<u8>, ModelError> {
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(|err| self.transport(&err))? {
            if body.len() + chunk.len() > MAX_REPLY_KB * 1000 {
                return Err(ModelError::TooLarge);
            }
            body.extend_from_slice(&chunk);
        }
        Ok(body)
    }

    /// Explains an error response with the API's own message. The page of a proxy is not quoted.
    async fn failure(&self, response: Response) -> ModelError {
        let status = response.status();
        let header = response.headers().get(RETRY_AFTER);
        let retry_after = header.and_then(|value| value.to_str().ok()?.parse().ok());
        let body = self.body(response).await.unwrap_or_default();
        let body: Value = serde_json::from_slice(&body).unwrap_or_default();
        let error = body.get("error").unwrap_or(&body);
        let message = error["message"].as_str().or(error.as_str());
        let message = self.printable(message.or(status.canonical_reason()).unwrap_or("error"));
        let said = error.to_string().to_lowercase().replace('_', " ");
        let is_too_long = CONTEXT_WORDS.iter().any(|words| said.contains(words));
        let is_about_schema = SCHEMA_WORDS.iter().any(|words| said.contains(words));
        match status {
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
                ModelError::Unauthorized(status.as_u16())
            }
            StatusCode::TOO_MANY_REQUESTS => ModelError::RateLimited {
                message,
                retry_after,
            },
            StatusCode::NOT_FOUND => ModelError::NotFound(message),
            _ if status.is_redirection() => ModelError::Redirect(status.as_u16()),
            _ if is_too_long || status == StatusCode::PAYLOAD_TOO_LARGE => {
                ModelError::ContextTooSmall(token_counts(error).unwrap_or(message))
            }
            StatusCode::BAD_REQUEST | StatusCode::UNPROCESSABLE_ENTITY if is_about_schema => {
                ModelError::SchemaRejected(status.as_u16(), message)
            }
            _ => ModelError::Status(status.as_u16(), message),
        }
    }

    /// Returns a message of the server on one line, without secrets. Servers may echo the token.
    fn printable(&self, message: &str) -> String {
        let message = match &self.token {
            Some(token) => message.replace(token.expose_secret(), INLINE_MASK),
            None => message.into(),
        };
        fit(&clean(&Masked::message(&message)), MAX_MESSAGE)
    }

    fn transport(&self, err: &reqwest::Error) -> ModelError {
        ModelError::Transport(self.untrusted.describe().unwrap_or_else(|| root_cause(err)))
    }
}

/// Returns the tokens that the server has read, or 0 if it does not say.
fn prompt_tokens(usage: &Value) -> usize {
    let count = |value: &Value| value.as_u64().and_then(|count| usize::try_from(count).ok());
    let counted = count(&usage["prompt_tokens"]).unwrap_or(0);
    // Cached tokens are part of that count, unless there are more of them.
    match count(&usage["prompt_tokens_details"]["cached_tokens"]) {
        Some(cached) if counted > 0 && cached > counted => counted.saturating_add(cached),
        Some(_) | None => counted,
    }
}

/// Describes the sizes that llama.cpp reports for a request that exceeds its context.
fn token_counts(error: &Value) -> Option<String> {
    let needed = error["n_prompt_tokens"].as_u64()?;
    let context = error["n_ctx"].as_u64()?;
    Some(format!(
        "it has {needed} tokens, and the context holds {context}"
    ))
}

fn is_loopback(url: &str) -> bool {
    let url = url::Url::parse(url).ok();
    let host = url.as_ref().and_then(url::Url::host_str);
    let host = host.unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}
