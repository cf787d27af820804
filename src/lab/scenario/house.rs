//! What keeps the rules of the house, and what breaks them.

use jiff::{SignedDuration, Timestamp};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::lab::{
    objects::{put, stamp},
    world::World,
};

const OBJECTS: &str = include_str!("../../../assets/lab/house.yaml");

/// Puts the objects of the table in.
pub(super) fn build(world: &World, at: Timestamp, now: Timestamp) {
    for document in serde_yaml::Deserializer::from_str(OBJECTS) {
        let Ok(mut object) = Value::deserialize(document) else {
            tracing::debug!("the lab's table of objects ends early");
            return;
        };
        date(&mut object, now);
        put(world, object, at);
    }
}

/// Puts times in place of `@58d`.
fn date(value: &mut Value, now: Timestamp) {
    match value {
        Value::Object(fields) => fields.values_mut().for_each(|one| date(one, now)),
        Value::Array(items) => items.iter_mut().for_each(|one| date(one, now)),
        Value::String(text) => {
            let days = text
                .strip_prefix('@')
                .and_then(|text| text.strip_suffix('d'));
            if let Some(days) = days.and_then(|days| days.parse::<i64>().ok()) {
                *value = json!(stamp(now + SignedDuration::from_hours(24 * days)));
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lab::kube::kinds::of_kind;

    #[test]
    fn the_server_has_the_kind_of_every_object() {
        let mut seen = 0;
        for document in serde_yaml::Deserializer::from_str(OBJECTS) {
            let object = Value::deserialize(document).unwrap();
            let kind = object["kind"].as_str().unwrap();
            assert!(of_kind(kind).is_some(), "{kind}");
            seen += 1;
        }
        assert!(seen > 5);
    }
}
