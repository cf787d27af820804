//! Leads a type of `k8s-openapi` through a manifest, and notes each field that does not fit.
//!
//! Those types ignore unknown fields and stop at the first error. So this gives a type an empty value in
//! place of a wrong one, and compares the keys of a mapping with the fields that the type names. As in Go,
//! null fits everywhere.

use std::{cell::RefCell, fmt};

use serde::de::{
    self, DeserializeOwned, DeserializeSeed, Deserializer, IntoDeserializer, MapAccess, SeqAccess,
    Visitor,
};
use serde_json::{Map, Value};

use crate::domain::{
    Quantity,
    edit::{FieldPath, PathStep},
    json::printed,
};

/// Fields that the server sets, or whose contents are too large to be worth the time.
const SKIPPED: [&str; 2] = ["status", "openAPIV3Schema"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Mismatch {
    pub field: FieldPath,
    pub problem: Problem,
}

/// It never has the value, which may be a secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Problem {
    #[error("is {actual}, but must be {expected}")]
    Type {
        actual: &'static str,
        expected: &'static str,
    },
    /// A string with the wrong contents.
    #[error("must be {0}")]
    Format(String),
    /// With the fields that its mapping can have.
    #[error("is not in the schema")]
    Unknown(&'static [&'static str]),
}

/// A type has refused a string, which ends the walk.
#[derive(Debug, thiserror::Error)]
#[error("a value was refused")]
pub(super) struct Refused;

impl de::Error for Refused {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Self
    }
}

/// Returns the fields of a value that do not fit a type. `at` is the path of that value.
pub(super) fn mismatches<T: DeserializeOwned>(value: &Value, at: FieldPath) -> Vec<Mismatch> {
    let walk = Walk {
        path: at.into(),
        found: RefCell::default(),
    };
    // The reason for an error has been noted.
    T::deserialize(Node { value, walk: &walk }).ok();
    walk.found.into_inner()
}

struct Walk {
    path: RefCell<FieldPath>,
    found: RefCell<Vec<Mismatch>>,
}

impl Walk {
    fn note(&self, problem: Problem) {
        let field = self.path.borrow().clone();
        self.found.borrow_mut().push(Mismatch { field, problem });
    }

    fn enter(&self, step: PathStep) {
        self.path.borrow_mut().0.push(step);
    }

    fn leave(&self) {
        self.path.borrow_mut().0.pop();
    }
}

#[derive(Clone, Copy)]
struct Node<'a> {
    value: &'a Value,
    walk: &'a Walk,
}

impl<'a> Node<'a> {
    /// Notes a mismatch unless the value was read as the expected type.
    fn expect<T>(self, expected: &'static str, read: Option<T>) -> Option<T> {
        let actual = match self.value {
            _ if read.is_some() => return read,
            Value::Null => return None,
            Value::Bool(_) => "a boolean",
            Value::Number(_) => "a number",
            Value::String(_) => "a string",
            Value::Array(_) => "a list",
            Value::Object(_) => "a map",
        };
        self.walk.note(Problem::Type { actual, expected });
        None
    }

    fn int32(self) -> Option<i32> {
        self.value.as_i64()?.try_into().ok()
    }

    fn fields(self, known: Option<&'static [&'static str]>) -> Fields<'a> {
        Fields {
            entries: self.expect("a map", self.value.as_object()).map(Map::iter),
            known,
            value: self,
        }
    }
}

impl<'de> Deserializer<'de> for Node<'_> {
    type Error = Refused;

    /// Only `IntOrString` gets here.
    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        let read = self.int32().or(self.value.as_str().map(|_| 0));
        visitor.visit_i32(self.expect("a string or an integer", read).unwrap_or(0))
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        visitor.visit_bool(self.expect("a boolean", self.value.as_bool()).is_some())
    }

    fn deserialize_i32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        visitor.visit_i32(self.expect("an integer", self.int32()).unwrap_or(0))
    }

    fn deserialize_i64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        visitor.visit_i64(self.expect("an integer", self.value.as_i64()).unwrap_or(0))
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        visitor.visit_str(self.expect("a string", self.value.as_str()).unwrap_or(""))
    }

    /// The types that parse their strings get here. Go skips the line ends in base64.
    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        let expected = (&visitor as &dyn de::Expected).to_string();
        let text = self.expect("a string", self.value.as_str());
        let read = visitor.visit_str(&text.unwrap_or("").replace(['\n', '\r'], ""));
        if read.is_err() && text.is_some() {
            self.walk.note(Problem::Format(expected));
        }
        read
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Refused> {
        if matches!(name, "Time" | "MicroTime") {
            return visitor.visit_newtype_struct(self);
        }
        let is_scalar = self.value.is_string() || self.value.is_number();
        if name == "Quantity"
            && self.expect("a quantity", is_scalar.then_some(())).is_some()
            && printed(self.value).trim().parse::<Quantity>().is_err()
        {
            let expected = "a quantity, such as 500m or 2Gi";
            self.walk.note(Problem::Format(expected.into()));
        }
        // The others hold any JSON.
        visitor.visit_newtype_struct(Node {
            value: &Value::Null,
            ..self
        })
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        let items = self.expect("a list", self.value.as_array());
        visitor.visit_seq(Items {
            items: items.map_or(&[], Vec::as_slice),
            next: 0,
            walk: self.walk,
        })
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refused> {
        visitor.visit_map(self.fields(None))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Refused> {
        visitor.visit_map(self.fields(Some(fields)))
    }

    serde::forward_to_deserialize_any! {
        i8 i16 i128 u8 u16 u32 u64 u128 f32 f64 char bytes byte_buf unit unit_struct tuple tuple_struct
        enum identifier ignored_any
    }
}

struct Items<'a> {
    items: &'a [Value],
    next: usize,
    walk: &'a Walk,
}

impl<'de> SeqAccess<'de> for Items<'_> {
    type Error = Refused;

    fn next_element_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, Refused> {
        let Some(value) = self.items.get(self.next) else {
            return Ok(None);
        };
        let walk = self.walk;
        walk.enter(PathStep::Index(self.next));
        self.next += 1;
        let item = seed.deserialize(Node { value, walk })?;
        walk.leave();
        Ok(Some(item))
    }
}

struct Fields<'a> {
    entries: Option<serde_json::map::Iter<'a>>,
    /// `None` for a map with any keys.
    known: Option<&'static [&'static str]>,
    /// That of the last key.
    value: Node<'a>,
}

impl<'a> Fields<'a> {
    /// Enters the next field that its type has to read.
    fn next_key(&mut self) -> Option<&'a str> {
        let walk = self.value.walk;
        loop {
            let (key, value) = self.entries.as_mut()?.next()?;
            walk.enter(PathStep::Key(key.clone()));
            match self.known {
                _ if value.is_null() => {}
                Some(_) if SKIPPED.contains(&&**key) => {}
                Some(known) if !known.contains(&&**key) => walk.note(Problem::Unknown(known)),
                _ => {
                    self.value.value = value;
                    return Some(key);
                }
            }
            walk.leave();
        }
    }
}

impl<'de> MapAccess<'de> for Fields<'_> {
    type Error = Refused;

    fn next_key_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, Refused> {
        let key = Fields::next_key(self);
        key.map(|key| seed.deserialize(key.into_deserializer()))
            .transpose()
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Refused> {
        let value = seed.deserialize(self.value)?;
        self.value.walk.leave();
        Ok(value)
    }
}
