//! Wire-level behaviour of the lab's Proxmox VE API, as other clients see it.

use std::time::Duration;

use redbutton::internal::lab::{self, PveAccount, PveSetup};
use serde_json::Value;

use super::lab;
use crate::support::console::TIMEOUT;

pub fn http() -> reqwest::Client {
    // Another test in this process may have installed the provider already.
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    reqwest::Client::builder()
        .danger_accept_invalid_certs(true)
        .http1_only()
        .build()
        .unwrap()
}

pub struct RawResponse {
    pub status: u16,
    pub phrase: String,
    closes_connection: bool,
    pub body: String,
}

impl RawResponse {
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap()
    }
}

pub async fn send_request(request: reqwest::RequestBuilder) -> RawResponse {
    let response = request.send().await.unwrap();
    let phrase = response
        .extensions()
        .get::<hyper::ext::ReasonPhrase>()
        .map(|phrase| String::from_utf8_lossy(phrase.as_bytes()).into_owned());
    RawResponse {
        status: response.status().as_u16(),
        phrase: phrase.unwrap_or_default(),
        closes_connection: response
            .headers()
            .get("connection")
            .is_some_and(|value| value == "close"),
        body: response.text().await.unwrap(),
    }
}

pub fn authorization(lab: &lab::Running, account: PveAccount) -> String {
    let (_, _, id, secret) = lab.pve(account);
    format!("PVEAPIToken={id}={secret}")
}

#[tokio::test]
async fn python_client_calls_work_with_token_and_ticket_auth() {
    let lab = lab(PveSetup::default()).await;
    let (url, ..) = lab.pve(PveAccount::Console);
    let (user, password) = lab.pve_login();
    let base = format!("{url}/api2/json");
    let http = http();
    let token = authorization(&lab, PveAccount::Console);
    let login = [("username", user), ("password", password)];
    let ticket = send_request(http.post(format!("{base}/access/ticket")).form(&login))
        .await
        .json();
    let cookie = format!(
        "PVEAuthCookie={}",
        ticket["data"]["ticket"].as_str().unwrap()
    );
    let csrf = ticket["data"]["CSRFPreventionToken"].as_str().unwrap();
    let by_token = |request: reqwest::RequestBuilder| request.header("Authorization", &token);
    let by_ticket = |request: reqwest::RequestBuilder| {
        let request = request.header("Cookie", &cookie);
        request.header("CSRFPreventionToken", csrf)
    };
    let auth_methods: [&dyn Fn(reqwest::RequestBuilder) -> reqwest::RequestBuilder; 2] =
        [&by_token, &by_ticket];
    // The second method starts the container that the first one stopped.
    for (authenticate, action, kind) in [
        (auth_methods[0], "stop", "vzstop"),
        (auth_methods[1], "start", "vzstart"),
    ] {
        let get = |path: &str| send_request(authenticate(http.get(format!("{base}{path}"))));
        assert_eq!(get("/nodes").await.json()["data"][0]["node"], "wow-prox1");
        for (list, count) in [("lxc", 8), ("qemu", 4), ("storage", 3)] {
            let rows = get(&format!("/nodes/wow-prox1/{list}")).await.json();
            assert_eq!(rows["data"].as_array().unwrap().len(), count, "{list}");
        }
        // The Python client sends an empty form.
        let path = format!("{base}/nodes/wow-prox1/lxc/210/status/{action}");
        let form = "application/x-www-form-urlencoded";
        let response = send_request(
            authenticate(http.post(path))
                .header("Content-Type", form)
                .body(""),
        )
        .await;
        let upid = response.json()["data"].as_str().unwrap().to_owned();
        assert!(upid.contains(&format!(":{kind}:210:{user}")), "{upid}");
        let task = format!("/nodes/wow-prox1/tasks/{upid}");
        let status = get(&format!("{task}/status")).await.json();
        assert_eq!(status["data"]["status"], "running");
        let finished = tokio::time::timeout(TIMEOUT, async {
            // Poll as such clients do: there is no completion event to wait for.
            let mut interval = tokio::time::interval(Duration::from_millis(200));
            loop {
                interval.tick().await;
                let status = get(&format!("{task}/status")).await.json();
                if status["data"]["status"] != "running" {
                    return status;
                }
            }
        });
        assert_eq!(finished.await.unwrap()["data"]["exitstatus"], "OK");
        let log = get(&format!("{task}/log")).await.json();
        assert_eq!(log["total"], 2);
        assert_eq!(log["data"][1]["t"], "TASK OK");
    }
}

#[tokio::test]
async fn invalid_requests_are_rejected_like_on_a_real_server() {
    let lab = lab(PveSetup::default()).await;
    let (url, ..) = lab.pve(PveAccount::Console);
    let base = format!("{url}/api2/json");
    let http = http();
    let token = authorization(&lab, PveAccount::Console);
    let narrow = authorization(&lab, PveAccount::Narrow);
    let get = |path: &str| {
        http.get(format!("{base}{path}"))
            .header("Authorization", &token)
    };
    let node = format!("{base}/nodes/wow-prox1");
    let post = |path: &str, token: &str| {
        let request = http.post(format!("{node}{path}"));
        request.header("Authorization", token)
    };
    let cases = [
        (
            get("/nodes/wow-prox1/lxc/999/config"),
            500,
            "Configuration file 'nodes/wow-prox1/lxc/999.conf' does not exist",
        ),
        (
            get("/nodes/wow-prox1/lxc/12/config"),
            400,
            "Parameter verification failed.",
        ),
        (
            get("/nodes/x/lxc"),
            500,
            "hostname lookup 'x' failed - failed to get address info for: x: Name or service not known",
        ),
        (
            get("/cluster/resources?type=lxc"),
            400,
            "Parameter verification failed.",
        ),
        (
            get("/nodes/wow-prox1/storage/x/content"),
            500,
            "storage 'x' does not exist",
        ),
        (
            get("/nodes/wow-prox1/storage/x/status"),
            400,
            "Parameter verification failed.",
        ),
        (
            get("/nodes/wow-prox1/foo"),
            501,
            "Method 'GET /foo' not implemented",
        ),
        (
            get("/version").body("\"\""),
            501,
            "Unexpected content for method 'GET'",
        ),
        (
            http.head(format!("{base}/version")),
            501,
            "method 'HEAD' not available",
        ),
        (
            http.get(format!("{url}/api2/xml/version")),
            501,
            "no formatter for uri /api2/xml/version",
        ),
        (
            post("/lxc/213/status/stop", &token),
            500,
            "CT 213 not running",
        ),
        (
            post("/lxc/213/status/reboot", &token),
            500,
            "VM 213 not running",
        ),
        (
            post("/lxc/210/status/start", &token),
            500,
            "CT 210 already running",
        ),
        (
            post("/lxc/210/status/stop?digest=1", &token),
            400,
            "Parameter verification failed.",
        ),
        // Without permission, the response reveals neither the missing guest nor the invalid
        // parameter.
        (
            post("/lxc/999/status/stop?x=1", &narrow),
            403,
            "Permission check failed (/vms/999, VM.PowerMgmt)",
        ),
        (
            post("/qemu/215/status/stop", &token)
                .header("Transfer-Encoding", "chunked")
                .body(reqwest::Body::wrap_stream(futures::stream::iter(
                    ["x=1"].map(Ok::<_, std::io::Error>),
                ))),
            501,
            "chunked transfer encoding not supported",
        ),
        (
            post("/qemu/215/status/stop", &token)
                .header("Content-Type", "text/plain")
                .body("x"),
            506,
            "content type not supported",
        ),
    ];
    for (request, status, phrase) in cases {
        let response = send_request(request).await;
        assert_eq!((response.status, &*response.phrase), (status, phrase));
        assert!(
            response.closes_connection,
            "{phrase}: the connection should close after an error"
        );
        if !response.body.is_empty() {
            let body = response.json();
            assert!(body["data"].is_null());
            assert_eq!(body["message"], format!("{phrase}\n"));
            assert_eq!(body["errors"].is_object(), status == 400, "{body}");
        }
    }
}

#[tokio::test]
async fn failed_authentication_is_delayed_and_has_an_empty_body() {
    let lab = lab(PveSetup::default()).await;
    let (url, ..) = lab.pve(PveAccount::Console);
    let base = format!("{url}/api2/json");
    let http = http();
    let (user, password) = lab.pve_login();
    let form = [("username", user), ("password", "wrong")];
    let started = tokio::time::Instant::now();
    let get =
        |name: &'static str, value: &str| http.get(format!("{base}/version")).header(name, value);
    let cookie_only = format!("PVEAuthCookie=PVE:{user}:6B003594::{password}");
    let write = http.post(format!("{base}/nodes/wow-prox1/lxc/210/status/stop"));
    let (none, wrong, ticket, csrf, user) = tokio::join!(
        send_request(http.get(format!("{base}/version"))),
        send_request(get(
            "Authorization",
            "PVEAPIToken=sre-bot@pve!sre-token=wrong"
        )),
        send_request(get("Cookie", "PVEAuthCookie=PVE:x")),
        send_request(write.header("Cookie", cookie_only)),
        send_request(http.post(format!("{base}/access/ticket")).form(&form)),
    );
    assert!(started.elapsed() >= Duration::from_secs(3));
    for (response, phrase) in [
        (&none, "No ticket"),
        (&wrong, "invalid token value!"),
        (&ticket, "permission denied - invalid PVE ticket"),
    ] {
        assert_eq!((response.status, &*response.phrase), (401, phrase));
        assert!(response.body.is_empty() && response.closes_connection);
    }
    assert_eq!(
        csrf.status, 401,
        "a write with only a ticket should be rejected"
    );
    assert_eq!(
        (user.status, &*user.phrase),
        (401, "authentication failure")
    );
    assert_eq!(user.json()["message"], "authentication failure\n");
}
