//! ConfigMaps and Secrets from dumps, reduced to their key names and Velero resource policies.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, de::IgnoredAny};
use serde_json::Value;

use super::{ObjectMeta, null};

/// A ConfigMap or Secret. Values other than resource policies are skipped during parsing and never
/// stored.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct ConfigKeys {
    pub metadata: Option<ObjectMeta>,
    #[serde(rename = "type", deserialize_with = "null")]
    pub kind: String,
    #[serde(deserialize_with = "null")]
    pub data: BTreeMap<String, DataValue>,
    #[serde(rename = "binaryData", deserialize_with = "null")]
    pub binary_data: BTreeMap<String, IgnoredAny>,
    #[serde(rename = "stringData", deserialize_with = "null")]
    pub string_data: BTreeMap<String, IgnoredAny>,
}

/// A value of `data`: a Velero resource policy as JSON, or `None`. The base64 data of a Secret
/// never matches.
pub(crate) struct DataValue(pub Option<String>);

impl<'de> Deserialize<'de> for DataValue {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        const POLICIES: &str = "volumePolicies";
        let value = Value::deserialize(deserializer)?;
        let text = value.as_str().filter(|text| text.contains(POLICIES));
        let document = text.and_then(|text| crate::yaml::value(text).ok());
        let policy = document.filter(|document| document[POLICIES].is_array());
        Ok(Self(policy.map(|policy| policy.to_string())))
    }
}
