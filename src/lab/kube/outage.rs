//! Outages of the API server, started with `POST /lab/outage/KIND`.

use axum::{
    body::{Body, Bytes},
    http::{HeaderValue, header},
    response::Response,
};
use serde_json::json;

use super::{discovery, response};
use crate::lab::state::Lab;

/// The outage of the server behind OpenShift's aggregated APIs.
const OPENSHIFT_APISERVER: &str = "openshift-apiserver";
const AGGREGATED_GROUPS: [&str; 2] = ["project.openshift.io", "route.openshift.io"];

/// Answers for the aggregated APIs while their server is down: discovery calls them stale.
pub(super) fn without_openshift_apiserver(
    lab: &Lab,
    path: &[&str],
    accept: &str,
) -> Option<Response> {
    lab.api_outage()
        .filter(|outage| outage.kind == OPENSHIFT_APISERVER)?;
    match path {
        ["apis"] if accept.contains("as=APIGroupDiscoveryList") => {
            let mut list = discovery::aggregated(false);
            for group in list["items"].as_array_mut()? {
                if AGGREGATED_GROUPS
                    .iter()
                    .any(|name| group["metadata"]["name"] == *name)
                {
                    group["versions"] = json!([{"version": "v1", "freshness": "Stale"}]);
                }
            }
            Some(discovery::aggregated_response(&list))
        }
        ["apis", group, ..] if AGGREGATED_GROUPS.contains(group) => Some(response::failure(
            503,
            "ServiceUnavailable",
            "the server is currently unable to handle the request",
            json!({}),
        )),
        _ => None,
    }
}

/// Returns the admission webhook's response to any write during a `deny` outage.
pub(super) fn denied(lab: &Lab) -> Option<Response> {
    let outage = lab.api_outage().filter(|outage| outage.kind == "deny")?;
    let message = format!(
        "admission webhook \"policy.lab\" denied the request: no changes while `{}` is on",
        outage.kind
    );
    Some(response::failure(403, "Forbidden", &message, json!({})))
}

/// Passes the response to a write through. During a `lost` outage, the connection breaks instead,
/// after the write was applied. A refusal, such as a conflict, still arrives.
pub(super) fn drop_if_lost(lab: &Lab, response: Response) -> Response {
    let is_lost = lab.api_outage().is_some_and(|outage| outage.kind == "lost");
    if !is_lost || !response.status().is_success() {
        return response;
    }
    let broken = futures::stream::once(async {
        Err::<Bytes, _>(std::io::Error::from(std::io::ErrorKind::ConnectionReset))
    });
    Response::new(Body::from_stream(broken))
}

/// Returns the response to send during an outage.
pub(super) async fn outage_response(lab: &Lab) -> Option<Response> {
    let outage = lab
        .api_outage()
        .filter(|outage| !outage.affects_only_writes() && outage.kind != OPENSHIFT_APISERVER)?;
    Some(match outage.kind.as_str() {
        "429" => {
            let mut response = response::failure(
                429,
                "TooManyRequests",
                "too many requests, please try again later",
                json!({}),
            );
            response
                .headers_mut()
                .insert(header::RETRY_AFTER, HeaderValue::from_static("1"));
            response
        }
        "401" => response::unauthorized(),
        "half" => {
            let mut response = Response::new(Body::from(
                "{\"kind\":\"PodList\",\"apiVersion\":\"v1\",\"items\":[{\"metadata\":{\"na",
            ));
            response.headers_mut().insert(
                header::CONTENT_TYPE,
                HeaderValue::from_static("application/json"),
            );
            response
        }
        "hang" => {
            tokio::time::sleep(outage.remaining()).await;
            response::failure(
                504,
                "Timeout",
                "the server was unable to return a response in the time allotted",
                json!({}),
            )
        }
        _ => response::failure(
            500,
            "InternalError",
            "Internal error occurred: etcdserver: request timed out",
            json!({}),
        ),
    })
}
