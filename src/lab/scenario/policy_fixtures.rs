//! Objects that pass the policy checks, and objects that violate them.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::lab::{
    objects::{put, stamp},
    world::World,
};

const OBJECTS: &str = include_str!("../../../assets/lab/policy_fixtures.yaml");

/// Creates the objects in `OBJECTS`.
pub(super) fn build(world: &World, at: Timestamp, now: Timestamp) {
    for mut object in crate::yaml::readable_documents(OBJECTS) {
        resolve_dates(&mut object, now);
        put(world, object, at);
    }
}

/// Replaces offsets such as `@58d` with timestamps.
fn resolve_dates(value: &mut Value, now: Timestamp) {
    match value {
        Value::Object(fields) => fields
            .values_mut()
            .for_each(|field| resolve_dates(field, now)),
        Value::Array(items) => items.iter_mut().for_each(|item| resolve_dates(item, now)),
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
    fn every_object_has_a_served_kind() {
        let mut seen = 0;
        let (objects, err) = crate::yaml::documents(OBJECTS);
        assert!(err.is_none(), "{err:?}");
        for object in objects {
            let kind = object["kind"].as_str().unwrap();
            assert!(of_kind(kind).is_some(), "{kind}");
            seen += 1;
        }
        assert!(seen > 5);
    }
}
