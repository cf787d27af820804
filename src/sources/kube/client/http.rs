//! Read-only requests to the API server, and their errors.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use bytes::{Bytes, BytesMut};
use http::{Method, Request, Response, StatusCode, header};
use http_body_util::BodyExt;
use kube::client::Body;
use prost::Message;
use tokio::sync::watch;

use super::{connections::Connections, error_chain::error_chain, kubeconfig::Login};
use crate::{
    domain::{Denial, Text, redacted, without_query},
    sources::{
        kube::{decode::BodyEncoding, wire},
        timeout::{NoResponse, RequestTimeout},
    },
};

/// The advice for a missing or expired login. Without one, a server does not say what it is.
pub(crate) const LOG_IN_AGAIN: &str = "log in again (on OpenShift, run `oc login`)";

/// Protobuf where the server has it, JSON otherwise.
pub(in crate::sources::kube) const PROTOBUF: &str =
    "application/vnd.kubernetes.protobuf,application/json";
/// Maximum number of bytes to preallocate from `Content-Length`.
const MAX_PREALLOCATION: usize = 64 << 20;

/// JSON only.
pub(in crate::sources::kube) const JSON: &str = "application/json";

/// An error from a read request.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub(crate) enum ReadError {
    /// The server was not reached, or the connection was lost.
    #[error("{0}")]
    Transport(Text),
    /// The response, or its next part, did not arrive in time.
    #[error(transparent)]
    TimedOut(#[from] NoResponse),
    /// No credentials are available. The reason may quote a credential plugin.
    #[error("{0}")]
    NotLoggedIn(Text),
    /// The credentials were rejected.
    #[error("credentials rejected (401): {0}; {LOG_IN_AGAIN}")]
    Unauthorized(Text),
    /// The request was refused because it carried no credentials.
    #[error("not logged in: {LOG_IN_AGAIN}")]
    Anonymous,
    /// A permission is missing.
    #[error("forbidden: cannot {verb} {resource}: {message}", verb = .0.verb, resource = .0.resource, message = .1)]
    Forbidden(Denial, Text),
    /// The resource does not exist.
    #[error("not found: {0}")]
    NotFound(Text),
    /// The `resourceVersion` to resume from is too old.
    #[error("resource version too old (410)")]
    Gone,
    /// Too many requests. Holds the number of seconds to wait.
    #[error("too many requests: retry after {0} s (429)")]
    Busy(u64),
    /// The server does not support the request, or not in this form.
    #[error("the server rejected the request ({0}): {1}")]
    Refused(u16, Text),
    /// A server error (5xx).
    #[error("server error ({0}): {1}")]
    Server(u16, Text),
    /// The response cannot be decoded.
    #[error("unreadable response: {0}")]
    Unreadable(Text),
}

impl ReadError {
    /// Whether a new login may help.
    pub(in crate::sources::kube) const fn needs_login(&self) -> bool {
        matches!(
            self,
            Self::NotLoggedIn(_) | Self::Unauthorized(_) | Self::Anonymous
        )
    }

    pub(in crate::sources::kube) const fn is_timeout(&self) -> bool {
        matches!(self, Self::TimedOut(_))
    }

    /// Whether the resource version is too old for the server, or too new, as after a restore of etcd.
    pub(in crate::sources::kube) fn refuses_version(&self) -> bool {
        match self {
            Self::Server(_, message) => message.contains("Too large resource version"),
            other => *other == Self::Gone,
        }
    }

    /// Returns the delay that the server asks for, between a second and a minute.
    pub(in crate::sources::kube) fn retry_after(&self) -> Option<Duration> {
        match self {
            Self::Busy(seconds) => Some(Duration::from_secs((*seconds).clamp(1, 60))),
            _ => None,
        }
    }

    /// Describes the error without secrets and without the output of a credential plugin.
    pub(in crate::sources::kube) fn for_log(&self) -> String {
        match self {
            Self::NotLoggedIn(_) => "not logged in".into(),
            _ => redacted(self),
        }
    }
}

impl From<wire::WireError> for ReadError {
    fn from(err: wire::WireError) -> Self {
        Self::Unreadable(err.to_string().into())
    }
}

/// Sends read-only requests. All clones share the same credentials, which can be renewed.
#[derive(Clone)]
pub(crate) struct Getter {
    login: Arc<watch::Sender<Option<Result<Login, ReadError>>>>,
    /// The time at which response data was last received.
    last_received: Arc<watch::Sender<Option<Instant>>>,
    /// Whether the login may be missing or rejected, although the server reports its version.
    is_login_in_doubt: Arc<AtomicBool>,
    /// Those of all logins so far. A write never uses them.
    pub(super) connections: Connections,
    timeout: RequestTimeout,
}

impl Getter {
    /// Creates a getter whose requests wait for the first credentials.
    pub(crate) fn waiting(timeout: RequestTimeout) -> Self {
        Self {
            login: Arc::new(watch::Sender::new(None)),
            last_received: Arc::new(watch::Sender::new(None)),
            is_login_in_doubt: Arc::default(),
            connections: Connections::default(),
            timeout,
        }
    }

    /// Returns the time allowed for the start of a response, and for each further part of it.
    pub(in crate::sources::kube) const fn timeout(&self) -> RequestTimeout {
        self.timeout
    }

    pub(super) fn is_login_in_doubt(&self) -> bool {
        self.is_login_in_doubt.load(Ordering::Relaxed)
    }

    /// Sets whether the health check must test the login.
    pub(in crate::sources::kube) fn set_login_in_doubt(&self, is_in_doubt: bool) {
        self.is_login_in_doubt.store(is_in_doubt, Ordering::Relaxed);
    }

    /// Records that response data was received.
    pub(in crate::sources::kube) fn mark_received(&self) {
        self.last_received.send_replace(Some(Instant::now()));
    }

    /// Whether any response data was received within `time`.
    pub(super) fn received_within(&self, time: Duration) -> bool {
        (*self.last_received.borrow()).is_some_and(|at| at.elapsed() < time)
    }

    /// Returns the current login, once there is one.
    pub(in crate::sources::kube) async fn login(&self) -> Result<Login, ReadError> {
        let mut receiver = self.login.subscribe();
        let current = receiver.wait_for(Option::is_some).await;
        match current.as_deref() {
            Ok(Some(login)) => login.clone(),
            Ok(None) | Err(_) => Err(ReadError::Transport("not logged in".into())),
        }
    }

    /// Returns a getter that uses the connection of the health check.
    pub(super) async fn for_health_check(&self) -> Self {
        let login = self.login().await.map(|login| Login {
            client: login.health_client.clone(),
            ..login
        });
        Self {
            login: Arc::new(watch::Sender::new(Some(login))),
            ..self.clone()
        }
    }

    /// Switches to a client with new credentials.
    pub(in crate::sources::kube) fn renew(&self, login: Login) {
        self.login.send_replace(Some(Ok(login)));
    }

    /// Makes requests fail with the reason why there are no credentials.
    pub(super) fn close(&self, err: ReadError) {
        self.login.send_replace(Some(Err(err)));
    }

    /// Waits until credentials are available or have failed to load.
    pub(in crate::sources::kube) async fn ready(&self) {
        // The next request reports any error.
        drop(self.login().await);
    }

    /// Sends a GET request and returns the response. Its body may be an endless stream.
    pub(crate) async fn open(
        &self,
        path: &str,
        accept: &str,
    ) -> Result<(BodyEncoding, Response<Body>), ReadError> {
        let request = Request::builder()
            .method(Method::GET)
            .uri(path)
            .header(header::ACCEPT, accept)
            .body(Bytes::new())
            .map_err(|err| ReadError::Transport(err.to_string().into()))?;
        self.exchange(request, path).await
    }

    async fn exchange(
        &self,
        request: Request<Bytes>,
        path: &str,
    ) -> Result<(BodyEncoding, Response<Body>), ReadError> {
        let log_failure = |status: Option<u16>, err: &ReadError| {
            tracing::debug!(path = without_query(path), status, error = ?err.for_log(), "request failed");
        };
        let response = self
            .connections
            .repeat_if_closed(|| self.send(request.clone().map(Body::from)))
            .await
            .inspect_err(|err| log_failure(None, err))?;
        let form = match response
            .headers()
            .get(header::CONTENT_TYPE)
            .and_then(|value| value.to_str().ok())
        {
            Some(kind) if kind.starts_with("application/vnd.kubernetes.protobuf") => {
                BodyEncoding::Protobuf
            }
            _ => BodyEncoding::Json,
        };
        if response.status().is_success() {
            return Ok((form, response));
        }
        let status = response.status().as_u16();
        let err = self.failure(form, response, path).await;
        if err.needs_login() {
            self.set_login_in_doubt(true);
        }
        log_failure(Some(status), &err);
        Err(err)
    }

    async fn send(&self, request: Request<Body>) -> Result<Response<Body>, ReadError> {
        let client = self.login().await?.client;
        let started = Instant::now();
        let limit = self.timeout.get();
        let result = tokio::time::timeout(limit, client.send(request)).await;
        match result.map_err(|_| NoResponse(limit))? {
            Ok(response) => {
                self.mark_received();
                Ok(response)
            }
            Err(err) if is_io_timeout(&err) => {
                Err(NoResponse(Duration::from_secs(started.elapsed().as_secs())).into())
            }
            Err(err) => Err(ReadError::Transport(error_chain(&err).into())),
        }
    }

    async fn failure(&self, form: BodyEncoding, response: Response<Body>, path: &str) -> ReadError {
        let code = response.status();
        let wait = response
            .headers()
            .get(header::RETRY_AFTER)
            .and_then(|value| value.to_str().ok()?.parse().ok());
        let body = self.read_body(response).await.unwrap_or_default();
        let message: Text = message_of(form, &body).into();
        match code {
            StatusCode::UNAUTHORIZED => ReadError::Unauthorized(message),
            StatusCode::FORBIDDEN if is_anonymous(&message) => ReadError::Anonymous,
            StatusCode::FORBIDDEN => ReadError::Forbidden(denial(path, &message), message),
            StatusCode::NOT_FOUND => ReadError::NotFound(message),
            StatusCode::GONE => ReadError::Gone,
            StatusCode::TOO_MANY_REQUESTS => ReadError::Busy(wait.unwrap_or(1)),
            code if code.is_server_error() => ReadError::Server(code.as_u16(), message),
            code => ReadError::Refused(code.as_u16(), message),
        }
    }

    /// Sends a GET request and returns the whole body.
    pub(crate) async fn get(
        &self,
        path: &str,
        accept: &str,
    ) -> Result<(BodyEncoding, Bytes), ReadError> {
        let (form, response) = self.open(path, accept).await?;
        Ok((form, self.read_body(response).await?))
    }

    /// Sends a GET request and passes each chunk of the body to `on_chunk` as it arrives.
    pub(in crate::sources::kube) async fn get_chunks(
        &self,
        path: &str,
        accept: &str,
        on_chunk: impl FnMut(&[u8]) -> Result<(), ReadError>,
    ) -> Result<(), ReadError> {
        let (_, response) = self.open(path, accept).await?;
        self.for_each_chunk(response, on_chunk).await
    }

    /// Sends a GET request and parses the body as JSON.
    pub(crate) async fn json(&self, path: &str) -> Result<serde_json::Value, ReadError> {
        let (_, body) = self.get(path, JSON).await?;
        serde_json::from_slice(&body).map_err(|err| ReadError::Unreadable(err.to_string().into()))
    }

    /// Creates a review to query the user's identity, or somebody's permissions. It changes nothing on
    /// the server.
    pub(crate) async fn review(
        &self,
        path: &str,
        review: &serde_json::Value,
    ) -> Result<serde_json::Value, ReadError> {
        assert!(path.contains("selfsubject") || path.ends_with("/subjectaccessreviews"));
        let request = Request::builder()
            .method(Method::POST)
            .uri(path)
            .header(header::ACCEPT, JSON)
            .header(header::CONTENT_TYPE, JSON)
            .body(Bytes::from(review.to_string()))
            .map_err(|err| ReadError::Transport(err.to_string().into()))?;
        let (_, response) = self.exchange(request, path).await?;
        let body = self.read_body(response).await?;
        serde_json::from_slice(&body).map_err(|err| ReadError::Unreadable(err.to_string().into()))
    }

    /// Reads the whole body of a response.
    pub(in crate::sources::kube) async fn read_body(
        &self,
        response: Response<Body>,
    ) -> Result<Bytes, ReadError> {
        let length = response
            .headers()
            .get(header::CONTENT_LENGTH)
            .and_then(|length| length.to_str().ok()?.parse().ok())
            .map_or(0, |length: usize| length.min(MAX_PREALLOCATION));
        // Read directly into one buffer. Collecting the chunks first would need twice the memory.
        let mut buffer = BytesMut::with_capacity(length);
        let append = |chunk: &[u8]| {
            buffer.extend_from_slice(chunk);
            Ok(())
        };
        self.for_each_chunk(response, append).await?;
        Ok(buffer.freeze())
    }

    /// Passes each chunk of a response body to `on_chunk` as it arrives.
    async fn for_each_chunk(
        &self,
        response: Response<Body>,
        mut on_chunk: impl FnMut(&[u8]) -> Result<(), ReadError>,
    ) -> Result<(), ReadError> {
        let mut body = response.into_body();
        while let Some(chunk) = self.next_chunk(&mut body).await? {
            on_chunk(&chunk)?;
        }
        Ok(())
    }

    /// Returns the next chunk of a body that has an end, or `None` there. A long list may take any
    /// time on a slow link, as long as it keeps arriving.
    pub(in crate::sources::kube) async fn next_chunk(
        &self,
        body: &mut Body,
    ) -> Result<Option<Bytes>, ReadError> {
        let limit = self.timeout.get();
        let frame = tokio::time::timeout(limit, body.frame()).await;
        match frame.map_err(|_| NoResponse(limit))?.transpose() {
            Ok(frame) => {
                self.mark_received();
                Ok(frame.map(|frame| frame.into_data().unwrap_or_default()))
            }
            Err(err) => {
                let reason = format!("the response was truncated: {}", error_chain(&err));
                Err(ReadError::Transport(reason.into()))
            }
        }
    }
}

/// Whether the connector or the operating system gave up waiting.
fn is_io_timeout(err: &(dyn std::error::Error + 'static)) -> bool {
    let io_error = err.downcast_ref::<std::io::Error>();
    io_error.is_some_and(|err| err.kind() == std::io::ErrorKind::TimedOut)
        || err.source().is_some_and(is_io_timeout)
}

/// Encodes a value, such as a continue token, for use in a URL query.
pub(crate) fn url_encode(text: &str) -> String {
    url::form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

/// Returns the server's message from an error body in protobuf or JSON.
pub(super) fn message_of(form: BodyEncoding, body: &Bytes) -> String {
    match form {
        BodyEncoding::Protobuf => wire::unwrap(body.clone())
            .ok()
            .and_then(|unknown| wire::Status::decode(unknown.raw).ok())
            .map_or_else(String::new, |status| status.message),
        BodyEncoding::Json => match serde_json::from_slice::<wire::Status>(body) {
            Ok(status) => status.message,
            Err(_) => String::from_utf8_lossy(body)
                .lines()
                .next()
                .unwrap_or_default()
                .chars()
                .take(200)
                .collect(),
        },
    }
}

/// Whether the server's refusal is addressed to a request without credentials.
pub(crate) fn is_anonymous(message: &str) -> bool {
    message.contains("User \"system:anonymous\"")
}

/// Extracts the missing permission from the server's message, or else from the request path.
fn denial(path: &str, message: &str) -> Denial {
    let quoted = |after: &str| {
        message
            .split(after)
            .nth(1)
            .and_then(|rest| rest.split('"').next())
            .unwrap_or_default()
    };
    let resource = quoted("resource \"");
    let group = quoted("API group \"");
    let verb = message
        .split(" cannot ")
        .nth(1)
        .and_then(|rest| rest.split(' ').next())
        .unwrap_or("get");
    let resource = match (resource, group) {
        ("", _) => without_query(path).to_owned(),
        (resource, "") => resource.to_owned(),
        (resource, group) => format!("{resource}.{group}"),
    };
    Denial {
        verb: verb.into(),
        resource: resource.into(),
        namespace: quoted("in the namespace \"").into(),
    }
}

#[cfg(test)]
impl Getter {
    /// Creates a getter whose responses come from a function of the path. `None` fails the request.
    pub(in crate::sources::kube) fn answering(
        answer: fn(&str) -> Option<serde_json::Value>,
    ) -> Self {
        let serve = move |request: Request<Body>| async move {
            let body = answer(request.uri().path()).ok_or("no response");
            body.map(|body| Response::new(Body::from(body.to_string().into_bytes())))
        };
        let config = kube::Config::new("https://127.0.0.1".parse().unwrap());
        let getter = Self::waiting(RequestTimeout::default());
        getter.renew(Login {
            client: kube::Client::new(tower::service_fn(serve), "default"),
            health_client: kube::Client::new(tower::service_fn(serve), "default"),
            expires: None,
            credentials: super::credentials::ClusterCredentials::of(&config, "none").into(),
        });
        getter
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn denial_is_parsed_from_the_server_message() {
        let message = "pods is forbidden: User \"norights\" cannot list resource \"pods\" in API group \"\" in the namespace \"media\"";
        let found = denial("/api/v1/pods", message);
        assert_eq!(
            (&*found.verb, &*found.resource, &*found.namespace),
            ("list", "pods", "media")
        );
        let message = "x is forbidden: User \"a\" cannot watch resource \"applications\" in API group \"argoproj.io\" at the cluster scope";
        let found = denial("/x", message);
        assert_eq!(
            (&*found.verb, &*found.resource, &*found.namespace),
            ("watch", "applications.argoproj.io", "")
        );
    }

    #[test]
    fn errors_of_a_real_server_are_read_in_protobuf() {
        for (file, expected) in [
            ("status-403.pb", "forbidden"),
            ("status-404.pb", "not found"),
            ("status-401.pb", "Unauthorized"),
        ] {
            let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR"))
                .join("tests/fixtures/recordings/protobuf")
                .join(file);
            let message = message_of(BodyEncoding::Protobuf, &std::fs::read(path).unwrap().into());
            assert!(message.contains(expected), "{file}: {message}");
        }
    }
}
