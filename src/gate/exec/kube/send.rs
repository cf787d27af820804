//! Sends one request of the writer and classifies the response. Nothing is sent twice.

use http::{Request, header::CONTENT_TYPE};
use http_body_util::BodyExt;
use kube::client::Body;
use serde_json::{Value, json};

use super::request::{KUBEVIRT_SUBRESOURCES, KubeCall, get, path};
use crate::{
    domain::ObjectRef,
    gate::{
        KubeWriter,
        exec::{request_log::RequestLog, response::Response},
    },
    sources::{
        kube::{LOG_IN_AGAIN, is_anonymous},
        timeout::NoResponse,
    },
};

impl KubeWriter {
    /// Reads an object.
    pub(in crate::gate) async fn read(&self, object: &ObjectRef) -> Response {
        self.read_at(object, path(object, "")).await
    }

    /// Reads an object at its path, which is `None` if its kind is not known.
    pub(super) async fn read_at(&self, object: &ObjectRef, path: Option<String>) -> Response {
        match path {
            Some(path) => self.send(&get(path), false).await,
            None => {
                Response::Rejected(0, format!("{} is not a known Kubernetes kind", object.kind))
            }
        }
    }

    /// Sends a request once, as a dry run if `dry` is set.
    pub(super) async fn send(&self, call: &KubeCall, dry: bool) -> Response {
        let log = RequestLog::new(call.method, &call.path, dry);
        self.exchange(call, dry).await.logged(&log)
    }

    /// Whether the object no longer has the version that a JSON patch tests. The API server does not say
    /// which step of such a patch failed.
    pub(super) async fn is_outdated(&self, call: &KubeCall) -> bool {
        let Some(tested) = call.tested_version() else {
            return false;
        };
        let current = self.send(&get(call.path.clone()), false).await;
        matches!(current, Response::Ok(object) if object["metadata"]["resourceVersion"] != *tested)
    }

    async fn exchange(&self, call: &KubeCall, dry: bool) -> Response {
        let request = match request(call, dry) {
            Ok(request) => request,
            Err(err) => return Response::Rejected(0, err.to_string()),
        };
        // the timeout starts only when the request is sent
        let _turn = self.permits.acquire().await;
        let exchange = tokio::time::timeout(self.timeout, async {
            let response = self.client.send(request).await?;
            let code = response.status().as_u16();
            let bytes = response.into_body().collect().await?.to_bytes();
            Ok::<_, kube::Error>((code, bytes))
        });
        match exchange.await {
            Err(_) => Response::Unknown(NoResponse(self.timeout).to_string()),
            Ok(Err(err)) => Response::Unknown(err.to_string()),
            Ok(Ok((code, bytes))) => classify_response(code, &bytes),
        }
    }
}

fn request(call: &KubeCall, dry: bool) -> Result<Request<Body>, http::Error> {
    let separator = if call.path.contains('?') { '&' } else { '?' };
    // for a DELETE with a body the server ignores `dryRun` in the query and would really delete; KubeVirt's
    // subresources also read only the body
    let by_body = call.method == "DELETE" || call.path.starts_with(KUBEVIRT_SUBRESOURCES);
    let mut sent = call.body.clone();
    let path = match dry {
        true if by_body => {
            sent["dryRun"] = json!(["All"]);
            call.path.clone()
        }
        true => format!("{}{separator}dryRun=All", call.path),
        false => call.path.clone(),
    };
    let body = if sent.is_null() {
        Vec::new()
    } else {
        sent.to_string().into_bytes()
    };
    Request::builder()
        .method(call.method)
        .uri(path)
        .header(CONTENT_TYPE, call.content_type)
        .body(Body::from(body))
}

fn classify_response(code: u16, bytes: &[u8]) -> Response {
    let parsed: Value = serde_json::from_slice(bytes).unwrap_or(Value::Null);
    if (200..300).contains(&code) {
        return Response::Ok(parsed);
    }
    let message = parsed["message"].as_str().map_or_else(
        || String::from_utf8_lossy(bytes).chars().take(300).collect(),
        str::to_owned,
    );
    // after a gateway error or a timeout the request may have been applied
    let is_from_api_server = parsed["kind"] == "Status";
    let may_have_applied = code == 504
        || (matches!(code, 502 | 503) && !is_from_api_server)
        || (code == 500 && message.contains("etcdserver"));
    if may_have_applied {
        return Response::Unknown(format!("{code} {message}"));
    }
    match code {
        401 => Response::Rejected(code, format!("{message}: {LOG_IN_AGAIN}")),
        403 if is_anonymous(&message) => {
            Response::Rejected(code, format!("not logged in: {LOG_IN_AGAIN}"))
        }
        _ => Response::Rejected(code, message),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_refusal_by_the_server_counts_as_rejected() {
        let busy = br#"{"kind":"Status","message":"apiserver is shutting down"}"#;
        assert!(matches!(
            classify_response(503, busy),
            Response::Rejected(503, _)
        ));
        assert!(matches!(
            classify_response(503, b"<html>no backend"),
            Response::Unknown(_)
        ));
        let timed_out = br#"{"kind":"Status","reason":"Timeout","message":"request did not complete within the requested timeout"}"#;
        assert!(matches!(
            classify_response(504, timed_out),
            Response::Unknown(_)
        ));
        assert!(matches!(
            classify_response(409, b"{}"),
            Response::Rejected(409, _)
        ));
    }
}
