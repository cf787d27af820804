//! List responses in every supported encoding, with pagination.

use axum::{http::StatusCode, response::Response};
use serde_json::{Value, json};

use super::{
    protobuf::{self, Encoding},
    request::KubeRequest,
    response, table,
};
use crate::lab::{
    state::Lab,
    world::{ObjectKey, StoredObject, object_key},
};

/// Parses the `continue` token. Returns the version at which the list started and the key to resume
/// after, or the error response if the list cannot be resumed.
fn resume_point(
    lab: &Lab,
    request: &KubeRequest,
) -> Result<(u64, Option<ObjectKey>), Box<Response>> {
    let token = request.param("continue");
    if token.is_empty() {
        return Ok((lab.world.version(), None));
    }
    let mut parts = token.splitn(3, '|');
    let version: Option<u64> = parts.next().and_then(|text| text.parse().ok());
    // A list continues at the version it started with, as long as that version is in the history.
    let known = version.filter(|version| lab.world.since(request.kind, *version).is_some());
    match (known, parts.next(), parts.next()) {
        (Some(version), Some(namespace), Some(name)) => {
            Ok((version, Some((namespace.to_owned(), name.to_owned()))))
        }
        _ => Err(Box::new(response::failure(
            410,
            "Expired",
            "The provided continue parameter is too old to display a consistent list result.",
            json!({}),
        ))),
    }
}

/// Handles a list request. Objects are serialized in place, because copying ten thousand of them
/// would take longer than the response itself.
pub(super) fn list(lab: &Lab, request: &KubeRequest, form: Encoding) -> Response {
    // The watch cache does not paginate. It holds every kind but events.
    let is_cached = request.param("resourceVersion") == "0" && request.kind.kind != "Event";
    let limit: usize = match request.param("limit").parse() {
        Ok(limit) if !is_cached => limit,
        _ => 0,
    };
    let (version, after) = match resume_point(lab, request) {
        Ok(page) => page,
        Err(failure) => return *failure,
    };
    let body = lab
        .world
        .scan_in(request.kind, &request.namespace, after.as_ref(), |all| {
            let mut objects: Vec<&StoredObject> = all
                .filter(|stored| !request.has_filter() || request.matches_object(&stored.value()))
                .collect();
            let mut meta = json!({"resourceVersion": version.to_string()});
            if limit > 0 && objects.len() > limit {
                let rest = objects.len() - limit;
                objects.truncate(limit);
                if let Some(last) = objects.last() {
                    let (namespace, name) = object_key(request.kind, &last.value());
                    meta["continue"] = json!(format!("{version}|{namespace}|{name}"));
                    meta["remainingItemCount"] = json!(rest);
                }
            }
            encode_list(request, form, &meta, &objects)
        });
    response::encoded_response(StatusCode::OK, form, body)
}

/// Serializes the body of a list response.
fn encode_list(
    request: &KubeRequest,
    form: Encoding,
    meta: &Value,
    objects: &[&StoredObject],
) -> Vec<u8> {
    let values = objects.iter().map(|stored| stored.value());
    let partial = request.accept.contains("as=PartialObjectMetadataList");
    if request.accept.contains("as=Table") {
        return table::encode(
            request.kind,
            values,
            request.param("includeObject"),
            meta,
            jiff::Timestamp::now().as_second(),
        );
    }
    let envelope = if partial {
        json!({"kind": "PartialObjectMetadataList", "apiVersion": "meta.k8s.io/v1", "metadata": meta})
    } else {
        json!({"kind": format!("{}List", request.kind.kind), "apiVersion": request.kind.api_version(), "metadata": meta})
    };
    if form == Encoding::Protobuf {
        return protobuf::list(request.kind, &envelope, values);
    }
    let mut text = envelope.to_string();
    text.truncate(text.len() - 1);
    text.push_str(",\"items\":[");
    for (nth, object) in values.enumerate() {
        if nth > 0 {
            text.push(',');
        }
        if partial {
            text.push_str(&response::metadata_only(&object).to_string());
        } else {
            text.push_str(&object.to_string());
        }
    }
    text.push_str("]}");
    text.into_bytes()
}
