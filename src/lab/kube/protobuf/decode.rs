//! Decodes built-in kinds from protobuf into JSON, using the same table as `encode.rs`.

use base64::Engine;
use prost::encoding::{WireType, decode_key, decode_varint};
use serde_json::{Map, Value, json};

use super::encode::{Cardinality, Field, SCHEMA, Type, message_of};
use crate::lab::kube::kinds::ServedKind;

/// The wire value of a message field.
enum WireValue<'a> {
    Varint(u64),
    Bytes(&'a [u8]),
}

/// Decodes an object of the given kind. Returns `None` if `raw` is not such an object.
pub(super) fn object(kind: &ServedKind, raw: &[u8]) -> Option<Value> {
    message(message_of(kind)?, raw)
}

fn parts(mut raw: &[u8]) -> Option<Vec<(u32, WireValue<'_>)>> {
    let mut out = Vec::new();
    while !raw.is_empty() {
        let (number, wire) = decode_key(&mut raw).ok()?;
        let part = match wire {
            WireType::Varint => WireValue::Varint(decode_varint(&mut raw).ok()?),
            WireType::LengthDelimited => {
                let length = usize::try_from(decode_varint(&mut raw).ok()?).ok()?;
                let (inner, rest) = raw.split_at_checked(length)?;
                raw = rest;
                WireValue::Bytes(inner)
            }
            // No message in the table uses another wire type.
            _ => return None,
        };
        out.push((number, part));
    }
    Some(out)
}

fn message(message_number: usize, raw: &[u8]) -> Option<Value> {
    let fields = SCHEMA.messages.get(message_number)?;
    let mut out = Map::new();
    for (number, part) in parts(raw)? {
        let Some(field) = fields.iter().find(|field| field.number == number) else {
            continue;
        };
        put(&mut out, field, &part)?;
    }
    Some(Value::Object(out))
}

fn put(out: &mut Map<String, Value>, field: &Field, part: &WireValue<'_>) -> Option<()> {
    let name = field.name.to_owned();
    match (field.cardinality, part) {
        (Cardinality::Inline, WireValue::Bytes(raw)) => {
            if let Value::Object(inner) = value(field.ty, &WireValue::Bytes(raw))? {
                out.extend(inner);
            }
        }
        (Cardinality::List, _) => {
            let items = out.entry(name).or_insert_with(|| json!([]));
            items.as_array_mut()?.push(value(field.ty, part)?);
        }
        (Cardinality::Map, WireValue::Bytes(raw)) => {
            let mut entry_key = String::new();
            let mut entry_value = Value::Null;
            for (number, part) in parts(raw)? {
                match (number, &part) {
                    (1, WireValue::Bytes(key)) => {
                        entry_key = String::from_utf8(key.to_vec()).ok()?
                    }
                    _ => entry_value = value(field.ty, &part)?,
                }
            }
            let pairs = out.entry(name).or_insert_with(|| json!({}));
            pairs.as_object_mut()?.insert(entry_key, entry_value);
        }
        _ => {
            // An empty value means unset: the encoder writes it anyway.
            let decoded = value(field.ty, part)?;
            if !decoded.is_null() && decoded != "" {
                out.insert(name, decoded);
            }
        }
    }
    Some(())
}

fn value(of: Type, part: &WireValue<'_>) -> Option<Value> {
    Some(match (of, part) {
        (Type::Int, WireValue::Varint(number)) => json!(number.cast_signed()),
        (Type::Bool, WireValue::Varint(number)) => json!(*number != 0),
        (Type::Text, WireValue::Bytes(raw)) => json!(std::str::from_utf8(raw).ok()?),
        (Type::Bytes, WireValue::Bytes(raw)) => {
            json!(base64::engine::general_purpose::STANDARD.encode(raw))
        }
        (Type::Message(number), WireValue::Bytes(raw)) => message(number, raw)?,
        (_, WireValue::Bytes(raw)) => scalar(of, raw)?,
        _ => return None,
    })
}

/// Decodes a message that JSON represents as a scalar.
fn scalar(of: Type, raw: &[u8]) -> Option<Value> {
    let mut text = None;
    let mut integers = [0_i64; 3];
    for (number, part) in parts(raw)? {
        match part {
            WireValue::Bytes(raw) => text = Some(std::str::from_utf8(raw).ok()?.to_owned()),
            WireValue::Varint(integer) => {
                let at = usize::try_from(number).ok()?;
                *integers.get_mut(at)? = integer.cast_signed();
            }
        }
    }
    Some(match of {
        Type::Time if integers[1] == 0 => Value::Null,
        Type::Time => json!(crate::lab::objects::stamp(
            jiff::Timestamp::from_second(integers[1]).ok()?
        )),
        Type::IntOrString if integers[1] == 0 => json!(integers[2]),
        Type::Json => serde_json::from_str(&text?).ok()?,
        _ => json!(text?),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lab::kube::kinds::of_kind;
    use crate::lab::kube::protobuf::encode;

    #[test]
    fn encoding_round_trips() {
        let kind = of_kind("Deployment").unwrap();
        let sent = json!({"kind": "Deployment", "apiVersion": "apps/v1", "metadata": {"name": "web", "labels": {"app": "web"}, "creationTimestamp": "2026-01-02T03:04:05Z"}, "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": "25%", "maxUnavailable": 1}}, "template": {"spec": {"containers": [{"name": "web", "image": "web:1", "resources": {"requests": {"cpu": "100m"}}}]}}}});
        let written = encode::object(kind, &sent);
        let raw = super::super::unwrap_envelope(&written).unwrap();
        let mut read = object(kind, &raw).unwrap();
        read["kind"] = json!("Deployment");
        read["apiVersion"] = json!("apps/v1");
        assert_eq!(read, sent);
        assert!(object(kind, b"\x0a\xff").is_none());
    }
}
