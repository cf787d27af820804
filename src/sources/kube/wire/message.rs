//! Declares structs that decode from both protobuf and JSON.
//!
//! serde's derive writes two visitors for each struct, and two helper types for each field that may
//! be `null`. For nearly 200 structs that is slow to compile, so they share one visitor here. A struct
//! that inlines another one still uses the derive, for its `flatten`.

use std::{borrow::Cow, fmt};

use serde::{
    Deserialize,
    de::{Error, IgnoredAny, MapAccess, SeqAccess, Unexpected, Visitor},
};

/// Declares structs whose fields are written as `"jsonKey" => name: Type`, each below its protobuf
/// attribute. In JSON, a field that is missing or `null` has its default value.
macro_rules! messages {
    ($(
        $(#[$attribute:meta])*
        struct $name:ident {
            $($(#[$field_attribute:meta])* $key:literal => $field:ident: $type:ty,)*
        }
    )*) => {$(
        $(#[$attribute])*
        #[derive(Clone, prost::Message)]
        #[prost(skip_debug)]
        pub(crate) struct $name {
            $($(#[$field_attribute])* pub $field: $type,)*
        }

        impl super::message::Fields for $name {
            const NAME: &str = stringify!($name);

            fn read<'de, A>(&mut self, key: &str, map: &mut A) -> Result<(), A::Error>
            where
                A: serde::de::MapAccess<'de>,
            {
                match key {
                    $($key => super::message::read_value(&mut self.$field, map),)*
                    _ => super::message::skip_value(map),
                }
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                let mut message = Self::default();
                let visitor = super::message::FieldsVisitor(&mut message);
                from.deserialize_struct(stringify!($name), &[$($key),*], visitor)?;
                Ok(message)
            }
        }
    )*};
}
pub(super) use messages;

/// A struct that is filled from a JSON object, one key at a time.
pub(super) trait Fields {
    const NAME: &str;

    /// Reads the next value of `map` into the field for `key`, or skips it.
    fn read<'de, A: MapAccess<'de>>(&mut self, key: &str, map: &mut A) -> Result<(), A::Error>;
}

pub(super) fn read_value<'de, T: Deserialize<'de>, A: MapAccess<'de>>(
    field: &mut T,
    map: &mut A,
) -> Result<(), A::Error> {
    if let Some(value) = map.next_value()? {
        *field = value;
    }
    Ok(())
}

pub(super) fn skip_value<'de, A: MapAccess<'de>>(map: &mut A) -> Result<(), A::Error> {
    map.next_value().map(|IgnoredAny| ())
}

/// A key, which is copied only if it has an escape sequence.
#[derive(Deserialize)]
#[serde(transparent)]
struct JsonKey<'a>(#[serde(borrow)] Cow<'a, str>);

pub(super) struct FieldsVisitor<'a, T>(pub &'a mut T);

impl<'de, T: Fields> Visitor<'de> for FieldsVisitor<'_, T> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "struct {}", T::NAME)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some(JsonKey(key)) = map.next_key()? {
            self.0.read(&key, &mut map)?;
        }
        Ok(())
    }

    /// Accepts `[]`, which hand-written manifests have in place of `{}`.
    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        match items.next_element()? {
            None => Ok(()),
            Some(IgnoredAny) => Err(Error::invalid_type(Unexpected::Seq, &self)),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::sources::kube::wire::PodSpec;

    #[test]
    fn null_is_the_default_and_unknown_keys_are_skipped() {
        let text = r#"{"volumes": null, "affinity": null, "other": {"nodeName": "b"},
            "node\u004eame": "a", "hostPID": true, "securityContext": []}"#;
        let value: serde_json::Value = serde_json::from_str(text).unwrap();
        for spec in [serde_json::from_str(text), serde_json::from_value(value)] {
            let spec: PodSpec = spec.unwrap();
            assert_eq!(spec.node_name, "a");
            assert!(spec.host_pid && !spec.host_ipc);
            assert!(spec.volumes.is_empty() && spec.affinity.is_none());
            assert!(spec.security_context.is_some());
        }
    }

    #[test]
    fn a_wrong_type_is_an_error_with_its_place() {
        for (text, expected) in [
            (r#"{"affinity": 1}"#, "expected struct Affinity at line 1"),
            (
                r#"{"affinity": [{}]}"#,
                "expected struct Affinity at line 1",
            ),
            (r#"{"hostPID": "yes"}"#, "expected a boolean at line 1"),
        ] {
            let err = serde_json::from_str::<PodSpec>(text).err().unwrap();
            assert!(err.to_string().contains(expected), "{err}");
        }
    }
}
