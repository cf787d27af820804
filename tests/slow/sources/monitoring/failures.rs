//! Servers that are down, slow, forbidden or wrong.

use serde_json::json;

use super::{Home, OFF, url};
use crate::support::{
    mock_server::{MockServer, Response},
    monitoring::{names, one_alert, source},
};

/// Nothing listens on this port.
const DOWN: &str = "http://127.0.0.1:1";

/// Returns the option that shortens the wait for a server that hangs.
const fn timeout_for(response: &Response) -> &'static str {
    match response {
        Response::Hang => "--request-timeout=15",
        _ => "--request-timeout=60",
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_failure_is_named_and_the_rest_of_the_report_stays() {
    let home = Home::new();
    home.configure(OFF, OFF);
    let (healthy, exit) = home.report(&["-n", "media"]).await;
    assert_eq!(exit, 0);
    assert_eq!(source(&healthy, "prometheus"), "");
    let status = |code, body: &str| Response::Status(code, body.into());
    for (response, expected) in [
        (Response::Hang, "unreachable: timed out"),
        (status(401, ""), "refused: credentials missing or rejected"),
        (
            status(403, ""),
            "refused: forbidden (403); check the permissions",
        ),
        (status(404, "<html>"), "unreachable: no such API"),
        (
            status(503, "<html>"),
            "unreachable: service unavailable (503)",
        ),
        (
            status(200, "<html>"),
            "unreachable: the response is not that of its API",
        ),
        (
            status(200, &" ".repeat(33 << 20)),
            "unreachable: the response is larger than 32 MiB",
        ),
    ] {
        let timeout = timeout_for(&response);
        let server = MockServer::start(move |_| response.clone()).await;
        home.configure(&url(&server.url()), &url(&server.url()));
        let (report, exit) = home.report(&["-n", "media", timeout]).await;
        for name in ["prometheus", "alertmanager"] {
            let found = source(&report, name);
            assert!(found.starts_with(expected), "{name}: {found}");
        }
        assert_eq!((&report["counts"], exit), (&healthy["counts"], 3));
        assert!(report["alerts"].is_null(), "{expected}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_command_that_shows_no_alerts_asks_for_none() {
    let home = Home::new();
    let server = MockServer::start(one_alert).await;
    home.configure(&url(&server.url()), &url(&server.url()));
    for command in ["policy", "timeline"] {
        assert!(!home.run(&[command]).await.stdout.is_empty());
    }
    assert_eq!(server.take_requests(), [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn without_alertmanager_the_firing_alerts_of_prometheus_count() {
    let home = Home::new();
    let server = MockServer::start(one_alert).await;
    home.configure(&url(&server.url()), &url(DOWN));
    let (report, _) = home.report(&[]).await;
    assert_eq!(names(&report["alerts"]["firing"]), ["DiskFailing"]);
    assert!(report["alerts"]["silenced"].is_null(), "{report}");
    assert_eq!(source(&report, "prometheus"), "live: ");
    let doctor = home.run(&["doctor"]).await;
    let printed = String::from_utf8_lossy(&doctor.stdout);
    assert!(
        printed.contains(&format!("✖ Alertmanager {DOWN}: Connection refused")),
        "{printed}"
    );
    assert_eq!(doctor.status.code(), Some(3));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_partial_response_or_a_failed_query_limits_the_source() {
    let home = Home::new();
    let warned = |warning: &str| {
        let body = json!({"status": "success", "data": {"result": []}, "warnings": [warning]});
        Response::Status(200, body.to_string())
    };
    let failed = json!({"status": "error", "error": "too many samples"}).to_string();
    for (response, expected) in [
        (warned("PromQL info: not a counter"), "live: "),
        (
            warned("store 2 is down"),
            "limited: partial response: store 2 is down",
        ),
        (
            Response::Status(422, failed),
            "limited: no history of node CPU: too many samples (422)",
        ),
        (Response::Hang, "limited: no history of node CPU: timed out"),
    ] {
        let timeout = timeout_for(&response);
        let respond = move |request: &str| match request.contains("node_cpu_seconds_total") {
            true => response.clone(),
            false => one_alert(request),
        };
        let server = MockServer::start(respond).await;
        home.configure(&url(&server.url()), OFF);
        let (report, _) = home.report(&[timeout]).await;
        assert_eq!(source(&report, "prometheus"), expected);
        assert_eq!(names(&report["alerts"]["firing"]), ["DiskFailing"]);
    }
}
