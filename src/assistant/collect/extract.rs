//! Reduces the parts of a manifest that masking removes to what may be shown: the field managers,
//! the dates of certificates and the last applied configuration.

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::Value;
use x509_parser::{extensions::GeneralName, parse_x509_certificate, time::ASN1Time};

use crate::{
    assistant::evidence::Extract,
    domain::{Time, join_truncated},
};

const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";
/// The fields of a manager are named in as much detail as fits this number of paths.
const MAX_PATHS: usize = 12;
/// The depth of a variable's value in a CronJob.
const MAX_DEPTH: usize = 10;
/// Maximum number of certificates of one value. A bundle of authorities has over a hundred.
const MAX_CERTIFICATES: usize = 4;
/// Maximum number of host names of one certificate.
const MAX_HOSTS: usize = 8;

/// Reads a manifest that is not masked yet. The caller masks [`Extract::applied`].
pub(super) fn of(manifest: &Value, now: Time) -> Extract {
    let metadata = &manifest["metadata"];
    let entries = metadata["managedFields"].as_array().into_iter().flatten();
    let entries = entries.filter(|entry| entry["subresource"] != "status");
    let applied = metadata["annotations"][LAST_APPLIED].as_str();
    let mut certificates = Vec::new();
    find_certificates("", manifest, now, &mut certificates);
    Extract {
        writes: entries.filter_map(write).collect(),
        certificates,
        applied: applied
            .and_then(|text| serde_json::from_str(text).ok())
            .filter(Value::is_object),
    }
}

/// Describes an entry of `managedFields`, unless it owns only the status.
fn write(entry: &Value) -> Option<String> {
    let at_depth = |depth| {
        let mut fields = paths("", &entry["fieldsV1"], depth);
        fields.retain(|path| !path.ends_with(LAST_APPLIED) && !path.starts_with("status"));
        fields
    };
    let mut by_detail = (2..=MAX_DEPTH).rev().map(at_depth);
    let fields = by_detail.find(|fields| fields.len() <= MAX_PATHS);
    let fields = join_truncated(&fields.unwrap_or_else(|| at_depth(2)), 2 * MAX_PATHS);
    let manager = entry["manager"].as_str()?;
    let operation = entry["operation"].as_str()?;
    let at = entry["time"]
        .as_str()
        .map(|time| format!(" at {time}"))
        .unwrap_or_default();
    (!fields.is_empty())
        .then(|| format!("was written{at} by {manager} ({operation}), which owns {fields}"))
}

/// Returns the paths in a `fieldsV1` tree, down to a depth.
fn paths(above: &str, fields: &Value, depth: usize) -> Vec<String> {
    let children = fields.as_object().into_iter().flatten();
    let below = children.filter_map(|(key, child)| {
        let depth_below = depth.checked_sub(1)?;
        let path = match key.split_once(':')? {
            ("f", name) if above.is_empty() => name.to_owned(),
            ("f", name) => format!("{above}.{name}"),
            ("k", keys) => format!(
                "{above}[{}]",
                keys.replace(['{', '}', '"'], "").replace(':', "=")
            ),
            // The items of a set are values.
            _ => return None,
        };
        Some(paths(&path, child, depth_below))
    });
    let below: Vec<String> = below.flatten().collect();
    if below.is_empty() && !above.is_empty() {
        vec![above.to_owned()]
    } else {
        below
    }
}

/// Describes the certificates in every string, which may be encoded as those of a Secret are. Other
/// PEM blocks, such as keys, are not looked at.
fn find_certificates(field: &str, value: &Value, now: Time, found: &mut Vec<String>) {
    match value {
        Value::Object(fields) => {
            for (name, value) in fields.iter().filter(|(name, _)| *name != "metadata") {
                find_certificates(name, value, now, found);
            }
        }
        Value::Array(items) => {
            for item in items {
                find_certificates(field, item, now, found);
            }
        }
        Value::String(text) => {
            let decoded = STANDARD
                .decode(text)
                .ok()
                .and_then(|bytes| String::from_utf8(bytes).ok());
            let mut blocks = decoded
                .as_deref()
                .unwrap_or(text)
                .split("-----BEGIN CERTIFICATE-----")
                .skip(1);
            for block in blocks.by_ref().take(MAX_CERTIFICATES) {
                let described = describe(block, now);
                let described = described.as_deref().unwrap_or("cannot be parsed");
                found.push(format!("in {field}, a certificate that {described}"));
            }
            let more = blocks.count();
            found.extend(
                (more > 0).then(|| format!("in {field}, {more} more that were not examined")),
            );
        }
        _ => {}
    }
}

fn describe(block: &str, now: Time) -> Option<String> {
    let encoded: String = block.split('-').next()?.split_whitespace().collect();
    let der = STANDARD.decode(encoded).ok()?;
    let (_, certificate) = parse_x509_certificate(&der).ok()?;
    let time = |time: ASN1Time| Time::from_second(time.timestamp()).ok();
    let validity = certificate.validity();
    let from = time(validity.not_before)?;
    let until = time(validity.not_after)?;
    let state = match (now < from, until < now) {
        (true, _) => "is not valid yet",
        (_, true) => "has expired",
        _ => "has not expired",
    };
    let names = certificate.subject_alternative_name().ok().flatten();
    let names = names.iter().flat_map(|names| &names.value.general_names);
    let host = |name: &GeneralName<'_>| match *name {
        GeneralName::DNSName(host) => Some(host.to_owned()),
        GeneralName::IPAddress(&[a, b, c, d]) => Some(format!("{a}.{b}.{c}.{d}")),
        GeneralName::IPAddress(bytes) => {
            Some(std::net::Ipv6Addr::from(<[u8; 16]>::try_from(bytes).ok()?).to_string())
        }
        _ => None,
    };
    let hosts: Vec<String> = names.filter_map(host).collect();
    Some(format!(
        "{state}; valid from {from:.0} until {until:.0}; subject {}; issuer {}; hosts [{}]",
        certificate.subject(),
        certificate.issuer(),
        join_truncated(&hosts, MAX_HOSTS)
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const CERTIFICATE: &str = "-----BEGIN CERTIFICATE-----
MIHwMIGjoAMCAQICAQEwBQYDK2VwMBIxEDAOBgNVBAMMB3Rlc3QtY2EwHhcNMjUw
MTAxMDAwMDAwWhcNMjYwMTAxMDAwMDAwWjAPMQ0wCwYDVQQDDARzaG9wMCowBQYD
K2VwAyEAKrAmlg0kcCO6U2CmHarHX/ZDzg6zVdkQfCqUjvHRjcqjITAfMB0GA1Ud
EQQWMBSCDHNob3AuZXhhbXBsZYcEwAACATAFBgMrZXADQQAz3FOPjhvrbXngP7F4
oEveU/M8SOhzj5vDD5id1CpK1yzxcldMUcBJZngOyDyYqRr95lGK7ngmWSYPVTza
lQkO
-----END CERTIFICATE-----
";

    fn at(manifest: &Value, day: &str) -> Extract {
        of(manifest, format!("{day}T00:00:00Z").parse().unwrap())
    }

    #[test]
    fn a_certificate_is_described_and_the_rest_of_its_value_is_not() {
        let value = STANDARD.encode(format!("madeup\n{CERTIFICATE}madeup"));
        let secret = json!({"data": {"tls.pem": value, "user": STANDARD.encode("madeup")}});
        for (day, state) in [
            ("2024-06-01", "is not valid yet"),
            ("2025-06-01", "has not expired"),
            ("2026-06-01", "has expired"),
        ] {
            let expected = format!(
                "in tls.pem, a certificate that {state}; valid from 2025-01-01T00:00:00Z until \
                 2026-01-01T00:00:00Z; subject CN=shop; issuer CN=test-ca; hosts [shop.example, 192.0.2.1]"
            );
            assert_eq!(at(&secret, day).certificates, [expected]);
        }
        let bundle = CERTIFICATE.replace("MIHw", "AAAA") + &CERTIFICATE.repeat(9);
        let found = at(&json!({"data": {"ca.crt": bundle}}), "2025-06-01").certificates;
        assert!(found[0].ends_with("cannot be parsed") && found[4].contains("6 more"));
    }

    #[test]
    fn a_manager_of_few_fields_has_them_named_in_full() {
        let entry = |manager: &str, container: Value| {
            let containers = json!({"f:containers": {r#"k:{"name":"app"}"#: container}});
            json!({"manager": manager, "operation": "Update", "fieldsV1": {"f:spec": containers}})
        };
        let many = (0..20).map(|nth| (format!("f:field{nth}"), json!({})));
        let entries = [
            entry("helm", many.collect()),
            entry("kubectl-set", json!({".": {}, "f:image": {}})),
            json!({"manager": "kubelet", "operation": "Update", "fieldsV1": {"f:status": {}}}),
        ];
        let writes = at(
            &json!({"metadata": {"managedFields": entries}}),
            "2026-01-01",
        )
        .writes;
        let expected = [
            "was written by helm (Update), which owns spec.containers[name=app]",
            "was written by kubectl-set (Update), which owns spec.containers[name=app].image",
        ];
        assert_eq!(writes, expected);
    }
}
