//! Builds and sends requests to Argo CD's API, and classifies the responses.

use std::time::Duration;

use reqwest::{
    Method, StatusCode,
    header::{AUTHORIZATION, CONTENT_TYPE},
};
use secrecy::{ExposeSecret, SecretString};
use serde_json::{Value, json};

use super::verify::Verified;
use crate::{
    domain::{AppResource, AppVia, namespace_there},
    gate::{
        Shown, SyncOptions, Target,
        exec::{
            http::{self, ClientError},
            request_log::RequestLog,
            response::Response,
        },
        model::app_preview::REPLACE,
        operation::argocd::AppRequest,
        planner::argocd::is_selected,
    },
    sources::{
        argocd::{ArgoError, ArgoSettings, application, session_token},
        timeout::NoResponse,
        tls::CertificateRejection,
    },
};

/// A request to Argo CD's API.
#[derive(Debug)]
pub(super) struct ArgoCall {
    pub method: Method,
    /// Path below `/api/v1`.
    pub path: String,
    pub query: Vec<(&'static str, String)>,
    pub body: Value,
}

impl ArgoCall {
    pub(super) fn get(path: String) -> Self {
        Self {
            method: Method::GET,
            path,
            query: Vec::new(),
            body: Value::Null,
        }
    }
}

/// Identifies an application in the API.
#[derive(Clone, Debug)]
pub(super) struct AppLocator {
    pub name: String,
    pub namespace: String,
    pub project: String,
}

impl AppLocator {
    pub(super) fn new(target: &Target, snapshot: &Shown) -> Self {
        let key = &target.object.key;
        Self {
            name: key.name.to_string(),
            namespace: namespace_there(key).to_owned(),
            project: snapshot.project.to_string(),
        }
    }

    pub(super) fn path(&self) -> String {
        format!("/applications/{}", self.name)
    }

    /// The namespace and project as query parameters. Without both, the server reports a missing
    /// application as a permission error, and does not find one in another namespace.
    fn query(&self) -> Vec<(&'static str, String)> {
        vec![
            ("appNamespace", self.namespace.clone()),
            ("project", self.project.clone()),
        ]
    }

    pub(super) fn read(&self) -> ArgoCall {
        self.subresource("")
    }

    /// Reads the application after Argo CD has refreshed it. `kind` is `normal` or `hard`.
    pub(super) fn refresh(&self, kind: &str) -> ArgoCall {
        let mut read = self.read();
        read.query.push(("refresh", kind.into()));
        read
    }

    /// Reads a subresource of the application, or the application itself if `part` is empty.
    pub(super) fn subresource(&self, subresource: &str) -> ArgoCall {
        ArgoCall {
            query: self.query(),
            ..ArgoCall::get(format!("{}{subresource}", self.path()))
        }
    }

    fn body(&self) -> Value {
        json!({"name": self.name, "appNamespace": self.namespace, "project": self.project})
    }
}

/// Builds the sync request for an application that was just verified.
fn sync(
    locator: &AppLocator,
    options: SyncOptions,
    resources: &[AppResource],
    app: &Verified,
) -> ArgoCall {
    let mut body = locator.body();
    body["dryRun"] = json!(options.dry_run);
    body["prune"] = json!(prunes(options, resources, &app.object));
    body["strategy"] = strategy(options);
    if !resources.is_empty() {
        body["resources"] = resources.iter().map(resource_json).collect();
    }
    if let Some(revisions) = &app.pin {
        revisions.set_in_request(&mut body);
    }
    // options in the request replace the application's own
    if options.replace {
        body["syncOptions"] = json!({"items": sync_options(&app.object, true)});
    }
    // with `refresh`, a retry would drop the revision and take the newest commit
    let retry = &app.object["spec"]["syncPolicy"]["retry"];
    if retry["refresh"] == true {
        body["retryStrategy"] = retry.clone();
        body["retryStrategy"]["refresh"] = json!(false);
    }
    post(locator, "sync", body)
}

/// Whether a sync is sent with prune. If the dialog listed nothing to prune, nothing can be pruned.
pub(in crate::gate::exec) fn prunes(
    options: SyncOptions,
    selected: &[AppResource],
    app: &Value,
) -> bool {
    let app = application(app, AppVia::Kubernetes);
    let mut resources = app.resources.iter();
    options.prune
        && resources
            .any(|resource| resource.prune && !resource.hook && is_selected(selected, resource))
}

/// Returns an application's own sync options, plus `Replace=true` if `replace` is set.
pub(in crate::gate::exec) fn sync_options(app: &Value, replace: bool) -> Vec<Value> {
    let options = app["spec"]["syncPolicy"]["syncOptions"].as_array();
    let options = options.into_iter().flatten().cloned();
    options.chain(replace.then(|| json!(REPLACE))).collect()
}

/// The sync strategy. Hooks run, as with the `argocd` CLI, and `force` allows objects to be
/// recreated.
pub(in crate::gate) fn strategy(options: SyncOptions) -> Value {
    json!({"hook": if options.force { json!({"force": true}) } else { json!({}) }})
}

/// A resource in the form that a sync request takes.
pub(in crate::gate) fn resource_json(resource: &AppResource) -> Value {
    let mut out =
        json!({"group": &*resource.group, "kind": &*resource.kind, "name": &*resource.name});
    if !resource.namespace.is_empty() {
        out["namespace"] = json!(&*resource.namespace);
    }
    out
}

fn rollback(locator: &AppLocator, id: i64) -> ArgoCall {
    let mut body = locator.body();
    body["id"] = json!(id);
    body["dryRun"] = json!(false);
    body["prune"] = json!(false);
    post(locator, "rollback", body)
}

fn post(locator: &AppLocator, verb: &str, body: Value) -> ArgoCall {
    ArgoCall {
        method: Method::POST,
        path: format!("{}/{verb}", locator.path()),
        query: Vec::new(),
        body,
    }
}

fn patch(locator: &AppLocator, patch: &Value) -> ArgoCall {
    let mut body = locator.body();
    body["patchType"] = json!("merge");
    // this API takes the patch as a string
    body["patch"] = json!(patch.to_string());
    ArgoCall {
        method: Method::PATCH,
        path: locator.path(),
        query: Vec::new(),
        body,
    }
}

/// Builds the API call for a request.
pub(super) fn call(
    request: AppRequest,
    locator: &AppLocator,
    resources: &[AppResource],
    app: &Verified,
) -> ArgoCall {
    match request {
        AppRequest::Refresh(kind) => locator.refresh(kind),
        AppRequest::Patch(body) => patch(locator, &body),
        AppRequest::Sync(options) => sync(locator, options, resources, app),
        AppRequest::Rollback(id) => rollback(locator, id),
        AppRequest::Terminate => ArgoCall {
            method: Method::DELETE,
            ..locator.subresource("/operation")
        },
    }
}

/// The permission that a request needs, as the API calls it.
pub(super) const fn permission(request: &AppRequest) -> &'static str {
    match request {
        AppRequest::Refresh(_) => "get",
        AppRequest::Patch(_) => "update",
        AppRequest::Sync(_) | AppRequest::Rollback(_) | AppRequest::Terminate => "sync",
    }
}

/// The reason why no sender can be created.
#[derive(Debug, thiserror::Error)]
pub enum SenderError {
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error(transparent)]
    Login(#[from] ArgoError),
}

/// Sends requests to the API. No request is sent twice.
pub(super) struct Sender {
    http: reqwest::Client,
    base: String,
    token: SecretString,
    untrusted: CertificateRejection,
    pub timeout: Duration,
}

impl Sender {
    /// Connects with the same settings as the reader, and logs in if there is no token.
    pub(super) async fn connect(settings: &ArgoSettings) -> Result<Self, SenderError> {
        let ca = settings.ca_file.as_deref();
        let (http, untrusted) = http::client(ca, settings.fingerprint.as_deref())?;
        Ok(Self {
            http,
            base: format!("{}/api/v1", settings.url.trim_end_matches('/')),
            token: session_token(settings).await?,
            untrusted,
            timeout: settings.timeout.get(),
        })
    }

    pub(super) async fn send(&self, call: &ArgoCall) -> Response {
        let log = RequestLog::new(
            call.method.as_str(),
            &call.path,
            call.body["dryRun"] == true,
        );
        self.exchange(call).await.logged(&log)
    }

    async fn exchange(&self, call: &ArgoCall) -> Response {
        let mut request = self
            .http
            .request(call.method.clone(), format!("{}{}", self.base, call.path))
            .query(&call.query)
            .timeout(self.timeout)
            .header(
                AUTHORIZATION,
                format!("Bearer {}", self.token.expose_secret()),
            );
        if call.method != Method::GET {
            // the server requires exactly this content type, even for requests without a body
            request = request.header(CONTENT_TYPE, "application/json");
        }
        if !call.body.is_null() {
            request = request.body(call.body.to_string());
        }
        let response = match request.send().await {
            Ok(response) => response,
            Err(err) => return self.transport_error(&err),
        };
        let status = response.status();
        let Ok(body) = response.bytes().await else {
            return Response::Unknown("the response was truncated".into());
        };
        classify_response(status, &body)
    }

    fn transport_error(&self, err: &reqwest::Error) -> Response {
        if let Some(message) = self.untrusted.describe() {
            return Response::Rejected(0, message);
        }
        if err.is_connect() {
            return Response::Rejected(0, "cannot connect".into());
        }
        if err.is_timeout() {
            return Response::Unknown(NoResponse(self.timeout).to_string());
        }
        Response::Unknown("the connection was lost".into())
    }
}

/// Classifies a response. A gateway error, or the server's report that one of its backends did not
/// respond, does not show whether the request was applied.
fn classify_response(status: StatusCode, body: &[u8]) -> Response {
    let parsed: Result<Value, _> = serde_json::from_slice(body);
    let code = status.as_u16();
    if status.is_success() {
        return parsed.map_or_else(
            |_| Response::Unknown("the response was truncated".into()),
            Response::Ok,
        );
    }
    let parsed = parsed.unwrap_or(Value::Null);
    let message = parsed["message"].as_str().map_or_else(
        || {
            let text = String::from_utf8_lossy(body);
            let line = text.lines().next().unwrap_or_default();
            line.chars().take(200).collect()
        },
        str::to_owned,
    );
    // the gRPC codes DEADLINE_EXCEEDED and UNAVAILABLE
    let is_backend_failure = matches!(parsed["code"].as_i64(), Some(4 | 14));
    if (502..=504).contains(&code) || is_backend_failure {
        Response::Unknown(format!("{code} {message}"))
    } else if code == 401 {
        Response::Rejected(code, format!("{message}; log in again"))
    } else {
        Response::Rejected(code, message)
    }
}

#[cfg(test)]
mod tests {
    use super::{super::revisions::Revisions, *};
    use crate::gate::operation::AppOperation;

    fn locator() -> AppLocator {
        AppLocator {
            name: "drift".into(),
            namespace: "openshift-gitops".into(),
            project: "lab".into(),
        }
    }

    #[test]
    fn bodies_match_the_recorded_requests() {
        let resource = AppResource {
            kind: "ConfigMap".into(),
            name: "drift-config".into(),
            namespace: "lab-drift".into(),
            ..AppResource::default()
        };
        let options = SyncOptions {
            force: true,
            replace: true,
            ..SyncOptions::default()
        };
        let policy = json!({"syncOptions": ["CreateNamespace=true"]});
        let call = sync(&locator(), options, &[resource], &verified(&policy, None));
        assert_eq!(call.path, "/applications/drift/sync");
        assert_eq!(
            call.body,
            json!({"name": "drift", "appNamespace": "openshift-gitops", "project": "lab", "dryRun": false, "prune": false, "strategy": {"hook": {"force": true}}, "resources": [{"group": "", "kind": "ConfigMap", "name": "drift-config", "namespace": "lab-drift"}], "syncOptions": {"items": ["CreateNamespace=true", "Replace=true"]}})
        );
        // zero is a valid history ID
        assert_eq!(rollback(&locator(), 0).body["id"], 0);
        let off = call_of(AppOperation::AutoSync(false));
        assert_eq!(
            off.body["patch"],
            r#"{"spec":{"syncPolicy":{"automated":{"enabled":false}}}}"#
        );
        assert_eq!(call_of(AppOperation::Terminate).method, Method::DELETE);
    }

    fn call_of(operation: AppOperation) -> ArgoCall {
        call(
            operation.request(),
            &locator(),
            &[],
            &verified(&json!({}), None),
        )
    }

    fn verified(policy: &Value, pin: Option<Revisions>) -> Verified {
        Verified {
            object: json!({"spec": {"syncPolicy": policy}}),
            pin,
            was_refreshed: true,
            is_head: true,
        }
    }

    #[test]
    fn a_sync_cannot_reach_a_later_commit_or_prune_what_was_not_listed() {
        let policy = json!({"retry": {"limit": 3, "refresh": true}});
        let app = verified(&policy, Some(Revisions::Single("abc".into())));
        let options = SyncOptions {
            prune: true,
            ..SyncOptions::default()
        };
        let body = sync(&locator(), options, &[], &app).body;
        assert_eq!(body["revision"], "abc");
        assert_eq!(body["retryStrategy"], json!({"limit": 3, "refresh": false}));
        assert_eq!(body["prune"], false);
    }

    #[test]
    fn only_a_refusal_by_the_server_counts_as_rejected() {
        let busy = br#"{"error":"another operation is already in progress","code":9,"message":"another operation is already in progress"}"#;
        assert!(
            matches!(classify_response(StatusCode::BAD_REQUEST, busy), Response::Rejected(400, message) if message.contains("already in progress"))
        );
        let unavailable = br#"{"error":"connection error","code":14,"message":"connection error"}"#;
        assert!(matches!(
            classify_response(StatusCode::INTERNAL_SERVER_ERROR, unavailable),
            Response::Unknown(_)
        ));
        assert!(matches!(
            classify_response(StatusCode::BAD_GATEWAY, b"<html>"),
            Response::Unknown(_)
        ));
        assert!(matches!(
            classify_response(StatusCode::OK, b"{\"a\""),
            Response::Unknown(_)
        ));
    }
}
