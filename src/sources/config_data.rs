//! Reduces the contents of ConfigMaps and Secrets to what a diagnosis may keep.

use std::{
    collections::BTreeMap,
    fmt,
    hash::{BuildHasher, RandomState},
    hash::{Hash, Hasher},
};

use base64::{Engine, engine::general_purpose::STANDARD};
use serde::Deserialize;
use serde_json::Value;

use crate::{
    domain::{ConfigData, SecretData, SecretValue, Text, Time, VALUE_MASK, json::printed},
    inventory::Detail,
    mask::mask_config_value,
};

/// Endings of the keys whose value may be a host without a scheme.
const HOST_KEYS: [&str; 6] = ["host", "hostname", "addr", "address", "server", "endpoint"];
/// What tools write in place of a value that they removed.
const PLACEHOLDERS: [&str; 5] = ["redacted", "hidden", "masked", "bytes long", VALUE_MASK];

/// Whether the values of Secrets may be read.
#[derive(Clone, Debug, Default)]
pub(crate) enum SecretAccess {
    #[default]
    NamesOnly,
    /// Holds the random key of the digests. Only those made with one key can be compared.
    Values(RandomState),
}

impl SecretAccess {
    pub(crate) fn new(may_read_values: bool) -> Self {
        if may_read_values {
            Self::Values(RandomState::new())
        } else {
            Self::NamesOnly
        }
    }

    pub(crate) const fn reads_values(&self) -> bool {
        matches!(self, Self::Values(_))
    }

    fn reduce(&self, key: &str, value: &[u8]) -> Option<SecretValue> {
        let Self::Values(hasher) = self else {
            return None;
        };
        let text = String::from_utf8_lossy(value);
        let line = value.strip_suffix(b"\n");
        let line = line.map(|line| line.strip_suffix(b"\r").unwrap_or(line));
        (!is_placeholder(&text)).then(|| SecretValue {
            digest: hasher.hash_one(line.unwrap_or(value)),
            address: address(key, text.trim()),
            ends_with_newline: line.is_some(),
        })
    }
}

/// The values of a ConfigMap or Secret as they were received.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct RawData {
    /// A manifest that was never applied may have a number where a string belongs.
    data: Option<BTreeMap<String, Value>>,
    binary_data: Option<BTreeMap<String, serde::de::IgnoredAny>>,
    string_data: Option<BTreeMap<String, Value>>,
    #[serde(rename = "metadata", deserialize_with = "last_change")]
    changed: Option<Time>,
}

/// Reads the time of the last write to the data. Without `managedFields`, only the creation is known.
fn last_change<'de, D: serde::Deserializer<'de>>(from: D) -> Result<Option<Time>, D::Error> {
    let meta = Value::deserialize(from)?;
    let owns_data = |entry: &&Value| {
        let mut fields = ["f:data", "f:binaryData", "f:stringData"].into_iter();
        fields.any(|field| entry["fieldsV1"].get(field).is_some())
    };
    let entries = meta["managedFields"].as_array().into_iter().flatten();
    let writes = entries.filter(owns_data).map(|entry| &entry["time"]);
    let times = writes.chain([&meta["creationTimestamp"]]);
    Ok(times.filter_map(|time| time.as_str()?.parse().ok()).max())
}

impl Hash for RawData {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let binary_keys = Vec::from_iter(self.binary_data.iter().flat_map(BTreeMap::keys));
        (&self.data, binary_keys, &self.string_data, self.changed).hash(state);
    }
}

impl fmt::Debug for RawData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RawData").finish_non_exhaustive()
    }
}

impl RawData {
    /// Whether a ConfigMap has keys, and a collector has removed the value of each.
    fn is_blanked(&self) -> bool {
        let mut values = self.data.iter().flat_map(BTreeMap::values).peekable();
        values.peek().is_some() && values.all(|value| is_placeholder(&printed(value)))
    }

    pub(crate) fn into_config_map(self) -> Detail {
        Detail::config_map(self, Self::masked)
    }

    fn masked(self) -> ConfigData {
        let is_blanked = self.is_blanked();
        let texts = self.data.iter().flatten().map(|(key, value)| {
            let text = printed(value);
            if is_blanked {
                (key.into(), VALUE_MASK.into())
            } else {
                (key.into(), mask_config_value(key, &text).as_ref().into())
            }
        });
        let binary = self.binary_data.iter().flat_map(BTreeMap::keys);
        let binary = binary.map(|key| (key.into(), VALUE_MASK.into()));
        ConfigData {
            values: texts.chain(binary).collect(),
            changed: self.changed,
        }
    }

    pub(crate) fn into_secret(self, access: &SecretAccess) -> Detail {
        let encoded = self.data.iter().flatten().map(|(key, value)| {
            let value = STANDARD.decode(printed(value)).unwrap_or_default();
            (key.into(), access.reduce(key, &value))
        });
        let plain = self.string_data.iter().flatten();
        let plain =
            plain.map(|(key, value)| (key.into(), access.reduce(key, printed(value).as_bytes())));
        let values = encoded.chain(plain).collect();
        let changed = self.changed;
        Detail::Secret(SecretData { values, changed }.into())
    }
}

fn is_placeholder(value: &str) -> bool {
    const LONGEST: usize = 32;
    let value = value.trim();
    let is_word = || {
        let lower = value.to_lowercase();
        PLACEHOLDERS.iter().any(|word| lower.contains(word))
    };
    value.chars().all(|c| "*xX".contains(c)) || (value.len() <= LONGEST && is_word())
}

/// Returns the host and port of a URL, or of a value whose key says that it is a host. Where a part
/// of a password could be mistaken for the host, there is none.
fn address(key: &str, value: &str) -> Option<(Text, Option<u16>)> {
    let key = key.to_lowercase();
    let authority = match value.split_once("://") {
        _ if value.contains(char::is_whitespace) => return None,
        Some((_, rest)) => {
            let (authority, path) = rest.split_at(rest.find(['/', '?', ';']).unwrap_or(rest.len()));
            if path.contains('@') {
                return None;
            }
            authority.rsplit('@').next()?
        }
        None if HOST_KEYS.iter().any(|ending| key.ends_with(ending)) => value,
        None => return None,
    };
    let (host, port) = match authority.split_once(':') {
        Some((host, port)) => (host, Some(port.parse().ok()?)),
        None => (authority, None),
    };
    let is_valid = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.' | b'_');
    (!host.is_empty() && host.bytes().all(is_valid)).then(|| (host.into(), port))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn raw(object: Value) -> RawData {
        serde_json::from_value(object).unwrap()
    }

    fn secret(object: Value, access: &SecretAccess) -> BTreeMap<Text, Option<SecretValue>> {
        match raw(object).into_secret(access) {
            Detail::Secret(data) => data.values.clone(),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn secret_values_can_be_compared_only_with_access() {
        let object = json!({
            "data": {"a": STANDARD.encode("madeup"), "blank": "", "masked": VALUE_MASK},
            "stringData": {"b": "madeup", "c": "madeup\n", "d": "other", "removed": "<REDACTED>"},
        });
        let names = secret(object.clone(), &SecretAccess::NamesOnly);
        assert!(names.len() == 7 && names.values().all(Option::is_none));
        let values = secret(object, &SecretAccess::new(true));
        assert!(values["a"].is_some() && values["a"] == values["b"]);
        assert!(values["a"] != values["c"] && values["a"] != values["d"]);
        assert!(values["c"].as_ref().unwrap().ends_with_newline);
        assert!(
            ["blank", "masked", "removed"]
                .iter()
                .all(|key| values[*key].is_none())
        );
        assert!(!format!("{values:?}").contains("madeup"));
    }

    #[test]
    fn no_part_of_a_password_is_taken_for_an_address() {
        for (key, value, expected) in [
            (
                "url",
                "postgres://app:p@ss@db:5432/app",
                Some(("db", Some(5432))),
            ),
            ("DB_HOST", "db.data", Some(("db.data", None))),
            ("url", "postgres://app:12/34@db/app", None),
            ("password", "madeup", None),
            ("auth", "admin:1234", None),
        ] {
            let expected = expected.map(|(host, port)| (host.into(), port));
            assert_eq!(address(key, value), expected, "{value}");
        }
    }

    #[test]
    fn a_config_map_keeps_its_lines_and_loses_its_secrets() {
        let key = |edge: &str| format!("-----{edge} {}-----", "PRIVATE KEY");
        let script = "#!/bin/sh\r\nexec app --db postgres://app:madeup@db:5432/app\r\n";
        let nginx = "server {\n  listen 8080;\n  proxy_pass http://api:9000;\n  ssl_certificate_key /tls/tls.key;\n}\n";
        let pem = format!("{}\nmadeup\nmadeup\n{}\nlast", key("BEGIN"), key("END"));
        let object = json!({"binaryData": {"logo": "AAAA"}, "data": {
            "run.sh": script, "nginx.conf": nginx, "tls.pem": pem, "DB_PASSWORD": "madeup",
            "app.conf": "port 1\npassword madeup\n", "users": "admin:\n  password: madeup\n",
        }});
        let Detail::ConfigMap(data, _) = raw(object).into_config_map() else {
            panic!("not a ConfigMap");
        };
        assert_eq!(data.values["run.sh"], script.replace("madeup", "***"));
        assert_eq!(data.values["nginx.conf"], nginx);
        assert_eq!(data.values["tls.pem"].lines().nth(4), Some("last"));
        assert!(data.text("logo").found().is_none() && data.text("other").is_absent());
        assert!(!format!("{data:?}").contains("madeup"), "{data:?}");
    }
}
