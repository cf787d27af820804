//! The in-memory representation of a stored object.

use std::{borrow::Cow, sync::Arc};

use serde_json::Value;

/// A stored object, either parsed or as text. Text takes a tenth of the memory but is parsed on
/// every read.
#[derive(Clone, Debug)]
pub(crate) enum StoredObject {
    /// Parsed JSON.
    Parsed(Arc<Value>),
    /// Serialized JSON.
    Packed(Box<str>),
}

impl StoredObject {
    pub(super) fn new(object: &Arc<Value>, packed: bool) -> Self {
        if packed {
            Self::Packed(object.to_string().into())
        } else {
            Self::Parsed(Arc::clone(object))
        }
    }

    /// Returns the object, parsing it if necessary.
    pub(crate) fn value(&self) -> Cow<'_, Value> {
        match self {
            Self::Parsed(object) => Cow::Borrowed(object.as_ref()),
            // The text was serialized in `new`, so parsing cannot fail.
            Self::Packed(text) => Cow::Owned(serde_json::from_str(text).unwrap_or_default()),
        }
    }

    /// Returns the object without copying it, unless it must be parsed.
    pub(super) fn share(&self) -> Arc<Value> {
        match self {
            Self::Parsed(object) => Arc::clone(object),
            Self::Packed(_) => Arc::new(self.value().into_owned()),
        }
    }
}

/// The namespace and name of an object. The namespace is empty for cluster-scoped objects.
pub(crate) type ObjectKey = (String, String);

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn packed_object_round_trips() {
        let object =
            Arc::new(json!({"kind": "Pod", "spec": {"b": 1, "a": [null, 0.5, "\u{1f}ü"]}}));
        let packed = StoredObject::new(&object, true);
        assert!(matches!(packed, StoredObject::Packed(_)));
        assert_eq!(packed.value().to_string(), object.to_string());
    }
}
