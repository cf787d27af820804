//! A missing login and a failed review are not taken for missing permissions.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use axum::{
    Json,
    http::StatusCode,
    response::{IntoResponse, Response},
};
use futures::future::{self, FutureExt};
use serde_json::json;

use super::{
    KubeconfigFixture, output_text,
    slow::{advice_for_each_source, doctor_at},
};
use crate::support::mock_server::{self, MockServer};

const PROJECTS: &str = "/apis/project.openshift.io/v1/projects";

#[tokio::test(flavor = "multi_thread")]
async fn each_source_that_rejects_its_token_says_to_log_in_again() {
    let server = MockServer::start(|_| mock_server::Response::Status(401, String::new())).await;
    let (exit, text) = doctor_at(&server, "", &[]).await;
    assert_eq!(exit, 3, "{text}");
    for advice in advice_for_each_source(&text) {
        assert!(advice.starts_with("→ log in again"), "{text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_who_logged_out_is_told_to_log_in_and_gets_no_binding() {
    let fixture = KubeconfigFixture::start().await;
    for user in ["", "token: ''"] {
        let expected = ["✖ Kubernetes: not logged in", "`oc login`"];
        let text = fixture
            .assert_rejected(&fixture.kubeconfig(user, ""), &expected)
            .await;
        assert!(
            !text.contains("binding") && !text.contains("forbidden"),
            "{text}"
        );
    }
    let user = format!("token: {}", fixture.token.replacen("admin", "norights", 1));
    let kubeconfig = fixture.kubeconfig(&user, "").display().to_string();
    let text = output_text(&fixture.doctor(&kubeconfig).await);
    assert!(
        text.contains("--user=lab-nobody") && !text.contains("log in"),
        "{text}"
    );
}

/// Runs `doctor` in the namespace `default` as a user who may read only `media`. `respond` gets each
/// request and the number of earlier lists of projects.
async fn limited_doctor(
    fixture: &KubeconfigFixture,
    respond: fn(&str, usize) -> Option<Response>,
) -> String {
    let lists = Arc::new(AtomicUsize::new(0));
    let intercept = move |target: &str| {
        let earlier = lists.fetch_add(usize::from(target == PROJECTS), Ordering::SeqCst);
        future::ready(respond(target, earlier)).boxed()
    };
    let kubeconfig = fixture.behind("nsviewer", intercept).await;
    output_text(&fixture.doctor(&kubeconfig).await)
}

fn unavailable() -> Response {
    StatusCode::SERVICE_UNAVAILABLE.into_response()
}

#[tokio::test(flavor = "multi_thread")]
async fn projects_that_are_not_read_are_reported_and_not_forbidden() {
    let fixture = KubeconfigFixture::start().await;
    let text = limited_doctor(&fixture, |target, earlier| {
        let fails = (target == PROJECTS && earlier == 0)
            || target.contains("/authorization.k8s.io/v1/self");
        fails.then(unavailable)
    });
    let text = text.await;
    assert!(
        text.contains("read in media only") && !text.contains("(503)"),
        "{text}"
    );

    let text = limited_doctor(&fixture, |target, _| (target == PROJECTS).then(unavailable)).await;
    let reason = "kinds are not read (your projects could not be listed: server error (503)";
    assert!(
        text.contains(reason) && !text.contains("cannot list any"),
        "{text}"
    );

    let text = limited_doctor(&fixture, |target, _| {
        let names = (1..=21).map(|number| format!("team-{number}"));
        let names = std::iter::once("media".to_owned()).chain(names);
        let items: Vec<_> = names
            .map(|name| json!({"metadata": {"name": name}}))
            .collect();
        (target == PROJECTS).then(|| Json(json!({"items": items})).into_response())
    });
    let text = text.await;
    let dropped = "only 20 of your 22 projects are read, not team-20, team-21";
    assert!(
        text.contains(dropped) && text.contains("read in media only"),
        "{text}"
    );
}
