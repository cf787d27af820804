//! Decodes pods from protobuf. The specs of replicas, and of the versions of a pod, differ only in the
//! node and in the name of the token volume, so a spec is decoded once for all of them.

use std::{collections::HashMap, hash::BuildHasher, sync::Arc};

use memchr::memmem;
use prost::{
    DecodeError, Message,
    encoding::{DecodeContext, decode_key, skip_field, string},
};

use super::{TOKEN_VOLUME, Translator, wire};
use crate::domain::{Pod, PodSpec};

/// Field number of `nodeName` in a pod spec.
const NODE_NAME: u32 = 10;
/// Length of the random suffix of the token volume's name.
const TOKEN_SUFFIX_BYTES: usize = 5;
/// The key and length that precede that name in a volume and in a mount.
const TOKEN_NAME_HEADER: [u8; 2] = [0x0a, (TOKEN_VOLUME.len() + TOKEN_SUFFIX_BYTES) as u8];

/// A pod whose spec is still encoded.
#[derive(Message)]
#[prost(skip_debug)]
struct PodParts {
    #[prost(message, optional, tag = "1")]
    metadata: Option<wire::ObjectMeta>,
    #[prost(bytes = "vec", tag = "2")]
    spec: Vec<u8>,
    #[prost(message, optional, tag = "3")]
    status: Option<wire::PodStatus>,
}

/// The specs that were decoded, by the hash of their protobuf without what differs between replicas.
/// The map's own hasher computes it, whose random key keeps anyone from making two specs collide.
pub(super) type DecodedSpecs = HashMap<u64, Arc<PodSpec>>;

impl Translator {
    pub(crate) fn protobuf_pod(&mut self, body: &[u8]) -> Result<Pod, DecodeError> {
        let PodParts {
            metadata,
            spec: mut encoded,
            status,
        } = PodParts::decode(body)?;
        let node = take_node_name(&mut encoded)?;
        blank_token_suffixes(&mut encoded);
        let hash = self.specs.hasher().hash_one(&encoded);
        let spec = match self.specs.get(&hash) {
            Some(known) => known.clone(),
            None => {
                let decoded = self.pod_spec(wire::PodSpec::decode(&*encoded)?);
                self.specs.insert(hash, decoded.clone());
                decoded
            }
        };
        let rest = wire::Pod {
            metadata,
            spec: None,
            status,
        };
        Ok(self.pod_with(rest, spec, &node))
    }
}

/// Removes `nodeName` from an encoded spec and returns it.
fn take_node_name(spec: &mut Vec<u8>) -> Result<String, DecodeError> {
    let mut node = String::new();
    let mut rest = spec.as_slice();
    while !rest.is_empty() {
        let start = spec.len() - rest.len();
        let (number, wire_type) = decode_key(&mut rest)?;
        if number == NODE_NAME {
            string::merge(wire_type, &mut node, &mut rest, DecodeContext::default())?;
            spec.drain(start..spec.len() - rest.len());
            break;
        }
        skip_field(wire_type, number, &mut rest, DecodeContext::default())?;
    }
    Ok(node)
}

/// Overwrites the random part of the token volume's name, which is not stored.
fn blank_token_suffixes(spec: &mut [u8]) {
    let mut from = 0;
    while let Some(at) = memmem::find(&spec[from..], TOKEN_VOLUME.as_bytes()) {
        let is_name = spec[..from + at].ends_with(&TOKEN_NAME_HEADER);
        from += at + TOKEN_VOLUME.len();
        if let Some(suffix) = spec.get_mut(from..from + TOKEN_SUFFIX_BYTES)
            && is_name
        {
            suffix.fill(b'x');
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn replica(node: &str, suffix: &str, value: &str) -> wire::Pod {
        let token = format!("{TOKEN_VOLUME}{suffix}");
        let container = json!({
            "name": "app",
            "env": [{"name": "A", "value": value}],
            "volumeMounts": [{"name": token, "mountPath": "/var/run/secrets"}],
        });
        let spec = json!({
            "nodeName": node,
            "dnsPolicy": "Default",
            "volumes": [{"name": token}],
            "containers": [container],
        });
        serde_json::from_value(json!({"metadata": {"name": suffix}, "spec": spec})).unwrap()
    }

    #[test]
    fn each_pod_equals_the_one_decoded_on_its_own() {
        let mut translator = Translator::default();
        for pod in [
            replica("blade1", "abcde", "1"),
            replica("blade-two", "fghij", "1"),
            replica("", "klmno", "1"),
            replica("blade1", "abcde", "2"),
            replica("blade1", "abcde", "kube-api-access-abcde"),
            replica("blade1", "abcde", "kube-api-access-fghij"),
            wire::Pod::default(),
        ] {
            let decoded = translator.protobuf_pod(&pod.encode_to_vec()).unwrap();
            assert_eq!(decoded, Translator::default().pod(pod));
        }
    }

    #[test]
    fn the_spec_of_replicas_is_decoded_once() {
        let mut translator = Translator::default();
        let pods = [
            replica("blade1", "abcde", "1"),
            replica("blade1", "klmno", "2"),
            replica("blade-two", "fghij", "1"),
        ];
        for pod in pods {
            translator.protobuf_pod(&pod.encode_to_vec()).unwrap();
        }
        assert_eq!(translator.specs.len(), 2);
    }
}
