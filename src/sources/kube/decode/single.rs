//! Decodes single KubeVirt objects that were read outside a watch.

use std::sync::Arc;

use serde_json::{Value, json};

use super::crd::Json;
use crate::{
    domain::{Claim, Event, Kind, Migration, Object, Vm, Vmi, Volume},
    sources::kube::translate::Translator,
};

pub(crate) fn decode_vm(object: &Value) -> Vm {
    Translator::default().vm(Json(object))
}

pub(crate) fn decode_vmi(object: &Value) -> Vmi {
    Translator::default().vmi(Json(object))
}

pub(crate) fn decode_migration(object: &Value) -> Migration {
    Translator::default().migration(Json(object))
}

pub(crate) fn decode_pv(object: &Value) -> Option<Arc<Volume>> {
    match decode(Kind::Volume, object)? {
        Object::Volume(pv) => Some(pv),
        _ => None,
    }
}

pub(crate) fn decode_pvc(object: &Value) -> Option<Arc<Claim>> {
    match decode(Kind::Claim, object)? {
        Object::Claim(pvc) => Some(pvc),
        _ => None,
    }
}

pub(crate) fn decode_event(object: &Value) -> Option<Arc<Event>> {
    match decode(Kind::Event, object)? {
        Object::Event(event) => Some(event),
        _ => None,
    }
}

fn decode(kind: Kind, object: &Value) -> Option<Object> {
    let list = json!({"items": [object]}).to_string();
    super::read_list(kind, false, list.into()).ok()?.pop()
}
