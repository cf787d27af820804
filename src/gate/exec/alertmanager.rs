//! Creates silences in Alertmanager.

use std::time::Duration;

use reqwest::StatusCode;
use serde_json::{Value, json};

use super::{http, request_log::RequestLog, response::Response};
use crate::{
    domain::{Alert, Time, counted, redacted},
    gate::{
        DryRun, Stop,
        model::outcome::WaitResult,
        operation::{silence::format_end, step::NewSilence},
    },
    journal::Record,
    mask::Masked,
    sources::monitoring::{Alertmanager, Connector, MonitoringError},
    text::fit,
};

const PATH: &str = "/api/v2/silences";
/// Alertmanager moves a start in the past to its own present, so the silence starts at once even if
/// its clock is behind by this much.
const CLOCK_TOLERANCE: Duration = Duration::from_secs(3600);
/// Maximum number of bytes that are read of a response.
const MAX_RESPONSE: usize = 64 << 10;
/// Maximum length of a message of the server, in cells.
const MAX_MESSAGE: usize = 200;

/// The reason why a silence is not sent.
#[derive(Debug, thiserror::Error)]
enum CheckError {
    #[error("Alertmanager could not be read: {0}")]
    Unreadable(#[from] MonitoringError),
    #[error("the address of Alertmanager changed since it was shown")]
    Moved,
    #[error("silence {id} has the same matchers and is active until {}", format_end(*.ends))]
    Exists { id: String, ends: Time },
    #[error("it would also cover {} that started since it was planned", counted(*.0, "alert"))]
    CoversMore(usize),
}

/// The client that writes to Alertmanager.
pub struct SilenceWriter {
    reader: Alertmanager,
    http: reqwest::Client,
    pub(super) stop: Stop,
}

impl SilenceWriter {
    /// Connects to the server that the connector's alerts come from.
    pub(crate) async fn connect(
        connector: &Connector,
        stop: Stop,
    ) -> Result<Self, MonitoringError> {
        let reader = Alertmanager::connect(connector).await?;
        let http = http::sending_once(reader.client_builder()).map_err(MonitoringError::Client)?;
        Ok(Self { reader, http, stop })
    }

    /// Runs the checks that precede the request. Alertmanager has no dry run.
    pub(super) async fn check_silence(&self, silence: &NewSilence) -> DryRun {
        match self.check(silence).await {
            Ok(()) => DryRun::None,
            Err(err @ CheckError::Unreadable(_)) => DryRun::Unknown(err.to_string()),
            Err(err) => DryRun::Refused(err.to_string()),
        }
    }

    /// Checks that the silence is new, and that it covers no alert that was not shown. It may cover
    /// fewer: an alert that comes and goes is a common reason for a silence.
    async fn check(&self, silence: &NewSilence) -> Result<(), CheckError> {
        if self.reader.url() != silence.server.as_str() {
            return Err(CheckError::Moved);
        }
        let (existing, alerts) = tokio::try_join!(
            self.reader.active_silence(&silence.matchers),
            self.reader.alerts()
        )?;
        if let Some(existing) = existing {
            let id = fit(&existing.id, MAX_MESSAGE);
            let ends = existing.ends_at;
            return Err(CheckError::Exists { id, ends });
        }
        let is_new = |alert: &&Alert| {
            silence.matchers.cover(alert)
                && silence.shown.iter().all(|old| old.labels != alert.labels)
        };
        match alerts.iter().filter(is_new).count() {
            0 => Ok(()),
            count => Err(CheckError::CoversMore(count)),
        }
    }

    /// Creates the silence, with the user and the reason of the journal's intent.
    pub(super) async fn create(&self, silence: &NewSilence, intent: &Record) -> WaitResult {
        if let Err(err) = self.check(silence).await {
            return WaitResult::not_sent(err);
        }
        if self.stop.is_requested() {
            return WaitResult::Stopped("it was not started".into());
        }
        let response = self.send(&body(silence, intent)).await;
        match response.logged(&RequestLog::new("POST", PATH, false)) {
            Response::Ok(id) => WaitResult::Reached(format!(
                "{} is silenced until {} (silence {})",
                silence.matchers,
                format_end(silence.ends),
                fit(id.as_str().unwrap_or_default(), MAX_MESSAGE)
            )),
            Response::Rejected(0, reason) => WaitResult::not_sent(reason),
            Response::Rejected(_, message) => WaitResult::Failed(message),
            Response::Unknown(err) => WaitResult::lost(err, &self.state(silence).await),
        }
    }

    /// Sends the request, once. The value of a success is the ID of the silence.
    async fn send(&self, body: &Value) -> Response {
        let request = self.http.post(format!("{}{PATH}", self.reader.url()));
        let request = match self.reader.authorize(request.json(body)).await {
            Ok(request) => request,
            Err(err) => return Response::Rejected(0, err.to_string()),
        };
        let response = match request.send().await {
            Ok(response) => response,
            Err(err) if err.is_connect() || err.is_builder() => {
                return Response::Rejected(0, "cannot connect to Alertmanager".into());
            }
            Err(err) if err.is_timeout() => {
                return Response::Unknown("the request timed out".into());
            }
            Err(_) => return Response::Unknown("the connection was lost".into()),
        };
        let status = response.status();
        interpret(status, &read_json(response).await.unwrap_or_default())
    }

    /// Describes what Alertmanager has after a lost response.
    async fn state(&self, silence: &NewSilence) -> String {
        match self.reader.active_silence(&silence.matchers).await {
            Ok(Some(found)) => format!(
                "silence {} is active until {}",
                fit(&found.id, MAX_MESSAGE),
                format_end(found.ends_at)
            ),
            Ok(None) => "Alertmanager lists no such silence".into(),
            Err(err) => format!("its silences cannot be read: {err}"),
        }
    }
}

fn body(silence: &NewSilence, intent: &Record) -> Value {
    let mut matchers = Vec::new();
    for (name, value) in &silence.matchers.0 {
        matchers.push(json!({"name": name, "value": value, "isRegex": false, "isEqual": true}));
    }
    let user = match intent.who.as_str() {
        "" => "redbutton",
        user => user,
    };
    json!({
        "matchers": matchers,
        "startsAt": Time::now().checked_sub(CLOCK_TOLERANCE).unwrap_or_default(),
        "endsAt": silence.ends,
        "createdBy": user,
        "comment": Masked::message(&intent.reason).into_string(),
    })
}

/// Returns the body, unless it is cut off, too long or not JSON.
async fn read_json(mut response: reqwest::Response) -> Option<Value> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.ok()? {
        body.extend_from_slice(&chunk);
        if body.len() > MAX_RESPONSE {
            return None;
        }
    }
    serde_json::from_slice(&body).ok()
}

/// Tells from a response whether the silence was created. The page of a proxy is not quoted.
fn interpret(status: StatusCode, body: &Value) -> Response {
    let code = status.as_u16();
    let message = match body.as_str().or(body["message"].as_str()) {
        Some(message) => fit(&redacted(message), MAX_MESSAGE),
        None => status.canonical_reason().unwrap_or("error").to_lowercase(),
    };
    match code {
        200..300 if body["silenceID"].is_string() => Response::Ok(body["silenceID"].clone()),
        200..300 => Response::Unknown("it names no silence".into()),
        401 => Response::Rejected(code, format!("{message} ({code}): log in again")),
        403 => Response::Rejected(
            code,
            "forbidden (403): cannot create silences. On OpenShift, grant the role \
             monitoring-alertmanager-edit in openshift-monitoring"
                .into(),
        ),
        300..500 => Response::Rejected(code, format!("{message} ({code})")),
        // a proxy sends these also after it has passed the request on
        _ => Response::Unknown(format!("{code} {message}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_refusal_counts_as_not_created() {
        let result = |code, body: Value| match interpret(StatusCode::from_u16(code).unwrap(), &body)
        {
            Response::Ok(id) => format!("created {id}"),
            Response::Rejected(_, message) => format!("rejected: {message}"),
            Response::Unknown(message) => format!("unknown: {message}"),
        };
        assert_eq!(result(200, json!({"silenceID": "a"})), "created \"a\"");
        assert_eq!(result(200, Value::Null), "unknown: it names no silence");
        assert_eq!(result(400, json!("too late")), "rejected: too late (400)");
        assert_eq!(result(422, json!({"message": "no"})), "rejected: no (422)");
        assert_eq!(result(302, Value::Null), "rejected: found (302)");
        assert_eq!(result(504, Value::Null), "unknown: 504 gateway timeout");
    }
}
