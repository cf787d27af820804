//! A client for the lab's Alertmanager or a real one, independent of the program.

use std::fs;

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::common::world::World;

pub const SILENCES: &str = "/api/v2/silences";

pub struct Alertmanager(kube::Client);

impl Alertmanager {
    /// Must be called inside a runtime.
    pub fn at(url: &str, token: Option<String>) -> Self {
        let mut config = kube::Config::new(url.parse().unwrap());
        // the lab's certificate is known only by its fingerprint
        config.accept_invalid_certs = true;
        config.auth_info.token = token.map(Into::into);
        Self(kube::Client::try_from(config).unwrap())
    }

    pub fn of_lab(world: &World) -> Self {
        let read = |name: &str| fs::read_to_string(world.folder.path().join(name)).unwrap();
        let config: toml::Table = toml::from_str(&read("config.toml")).unwrap();
        let url = config["alertmanager"]["url"].as_str().unwrap();
        Self::at(url, Some(read("monitoring-token")))
    }

    /// Returns the status and the body of the response.
    pub async fn request(&self, method: &str, path: &str, body: Option<&Value>) -> (u16, Value) {
        let body = body.map(Value::to_string).unwrap_or_default();
        let request = http::Request::builder()
            .method(method)
            .uri(path)
            .header("content-type", "application/json")
            .body(body.into_bytes().into())
            .unwrap();
        let response = self.0.send(request).await.unwrap();
        let status = response.status().as_u16();
        let body = response.into_body().collect_bytes().await.unwrap();
        (status, serde_json::from_slice(&body).unwrap_or_default())
    }

    pub async fn list(&self, path: &str) -> Vec<Value> {
        let (status, body) = self.request("GET", path, None).await;
        assert_eq!(status, 200, "{body}");
        body.as_array().unwrap().clone()
    }

    /// Returns the silences that have this comment.
    pub async fn silences(&self, comment: &str) -> Vec<Value> {
        let mut all = self.list(SILENCES).await;
        all.retain(|silence| silence["comment"] == comment);
        all
    }
}

/// Returns a silence of these labels for an hour, as another user would send it.
pub fn silence(labels: &Value) -> Value {
    let labels = labels.as_object().unwrap().iter();
    let matchers: Vec<Value> = labels
        .map(|(name, value)| json!({"name": name, "value": value, "isRegex": false}))
        .collect();
    let now = Timestamp::now();
    json!({
        "matchers": matchers, "startsAt": now, "endsAt": now + SignedDuration::from_hours(1),
        "createdBy": "another user", "comment": "by another user",
    })
}

/// Returns the matchers of a silence as labels. All must be equalities.
pub fn matched_labels(silence: &Value) -> Value {
    let matchers = silence["matchers"].as_array().unwrap().iter();
    let pair = |matcher: &Value| {
        assert!(matcher["isEqual"] == true && matcher["isRegex"] == false);
        let name = matcher["name"].as_str().unwrap().to_owned();
        (name, matcher["value"].clone())
    };
    Value::Object(matchers.map(pair).collect())
}

/// Returns the minutes until a silence ends.
pub fn minutes_left(silence: &Value) -> i64 {
    let end: Timestamp = silence["endsAt"].as_str().unwrap().parse().unwrap();
    end.duration_since(Timestamp::now()).as_mins()
}
