//! Decodes watch frames from JSON or protobuf.

use bytes::{Buf, Bytes, BytesMut};
use prost::Message;
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::sources::kube::{
    decode::BodyEncoding,
    wire::{self, WireError},
};

/// A larger frame is corrupt: the server's limit on object size is far lower.
pub(in crate::sources::kube) const MAX_FRAME_BYTES: usize = 64 * 1024 * 1024;
const INITIAL_END: &str = "k8s.io/initial-events-end";

/// One decoded watch event.
#[derive(Debug)]
pub(super) enum Frame {
    Object(ObjectEvent),
    /// Nothing changed up to this resource version. The flag marks the end of a streaming list.
    Bookmark(String, bool),
    /// The server ends the watch: code and message.
    Error(i32, String),
}

/// An object was added, modified or deleted.
#[derive(Debug)]
pub(in crate::sources::kube) struct ObjectEvent {
    pub is_deletion: bool,
    pub encoding: BodyEncoding,
    /// The object, not yet decoded.
    pub object: Bytes,
}

impl ObjectEvent {
    /// Decodes only the object's metadata.
    pub(in crate::sources::kube) fn metadata(&self) -> Result<wire::ObjectMeta, WireError> {
        metadata(self.encoding, &self.object)
    }

    /// Parses the object of a JSON watch.
    pub(in crate::sources::kube) fn json(&self) -> Result<serde_json::Value, WireError> {
        Ok(serde_json::from_slice(&self.object)?)
    }
}

fn metadata(form: BodyEncoding, object: &[u8]) -> Result<wire::ObjectMeta, WireError> {
    let partial = match form {
        BodyEncoding::Protobuf => wire::Partial::decode(object)?,
        BodyEncoding::Json => serde_json::from_slice(object)?,
    };
    Ok(partial.metadata.unwrap_or_default())
}

/// Splits a byte stream into frames.
#[derive(Debug)]
pub(super) struct FrameDecoder {
    form: BodyEncoding,
    buffer: BytesMut,
}

#[derive(Deserialize)]
struct JsonEvent<'a> {
    #[serde(rename = "type", borrow)]
    kind: std::borrow::Cow<'a, str>,
    #[serde(borrow)]
    object: &'a RawValue,
}

impl FrameDecoder {
    pub(super) fn new(form: BodyEncoding) -> Self {
        Self {
            form,
            buffer: BytesMut::new(),
        }
    }

    pub(super) fn feed(&mut self, part: &[u8]) {
        self.buffer.extend_from_slice(part);
    }

    /// Frees the buffer once all its frames are consumed. There is one buffer per kind, and after
    /// the initial list it stays nearly empty.
    pub(super) fn release_buffer(&mut self) {
        if self.buffer.is_empty() {
            self.buffer = BytesMut::new();
        }
    }

    /// Whether bytes of an unfinished frame are left.
    pub(super) fn has_partial_frame(&self) -> bool {
        self.buffer.iter().any(|byte| !byte.is_ascii_whitespace())
    }

    /// Returns the next complete frame.
    pub(super) fn next(&mut self) -> Result<Option<Frame>, WireError> {
        match self.form {
            BodyEncoding::Protobuf => self.next_protobuf(),
            BodyEncoding::Json => self.next_json(),
        }
    }

    fn next_protobuf(&mut self) -> Result<Option<Frame>, WireError> {
        let Some(head) = self.buffer.first_chunk::<4>() else {
            return Ok(None);
        };
        let length = u32::from_be_bytes(*head) as usize;
        if length > MAX_FRAME_BYTES {
            return Err(WireError::FrameTooLarge(length));
        }
        if self.buffer.len() < 4 + length {
            self.buffer.reserve(4 + length - self.buffer.len());
            return Ok(None);
        }
        self.buffer.advance(4);
        let event = wire::WatchEvent::decode(self.buffer.split_to(length).freeze())?;
        let unknown = wire::unwrap(event.object.map(|object| object.raw).unwrap_or_default())?;
        self.frame(&event.kind, unknown.raw).map(Some)
    }

    fn next_json(&mut self) -> Result<Option<Frame>, WireError> {
        while let Some(end) = memchr::memchr(b'\n', &self.buffer) {
            let line = self.buffer.split_to(end + 1).freeze();
            if line.iter().all(u8::is_ascii_whitespace) {
                continue;
            }
            let event: JsonEvent<'_> = serde_json::from_slice(&line)?;
            let object = line.slice_ref(event.object.get().as_bytes());
            return self.frame(&event.kind, object).map(Some);
        }
        Ok(None)
    }

    fn frame(&self, event: &str, object: Bytes) -> Result<Frame, WireError> {
        match event {
            "BOOKMARK" => {
                let meta = metadata(self.form, &object)?;
                let end = meta
                    .annotations
                    .get(INITIAL_END)
                    .is_some_and(|value| value == "true");
                Ok(Frame::Bookmark(meta.resource_version, end))
            }
            "ERROR" => {
                let status = match self.form {
                    BodyEncoding::Protobuf => wire::Status::decode(&*object)?,
                    BodyEncoding::Json => serde_json::from_slice(&object)?,
                };
                Ok(Frame::Error(status.code, status.message))
            }
            _ => Ok(Frame::Object(ObjectEvent {
                is_deletion: event == "DELETED",
                encoding: self.form,
                object,
            })),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::Kind,
        sources::kube::{decode, translate::Translator},
        tests::recording,
    };

    fn decode_all(kind: Kind, bytes: &[u8], step: usize) -> Vec<Frame> {
        let mut frames = FrameDecoder::new(BodyEncoding::Protobuf);
        let mut translator = Translator::default();
        let mut found = Vec::new();
        for part in bytes.chunks(step) {
            frames.feed(part);
            while let Some(frame) = frames.next().unwrap() {
                if let Frame::Object(event) = &frame {
                    decode::object(&mut translator, kind, event.encoding, &event.object).unwrap();
                }
                found.push(frame);
            }
        }
        assert!(!frames.has_partial_frame());
        found
    }

    #[test]
    fn a_streaming_list_of_a_real_server_ends_with_its_bookmark() {
        for step in [1, 7, 100_000] {
            let found = decode_all(Kind::Pod, &recording("watch-list-pods.pb"), step);
            assert_eq!(found.len(), 7);
            assert!(matches!(found.last(), Some(Frame::Bookmark(_, true))));
        }
    }

    #[test]
    fn an_oversized_frame_is_reported_with_its_length() {
        let mut frames = FrameDecoder::new(BodyEncoding::Protobuf);
        frames.feed(&u32::MAX.to_be_bytes());
        let err = frames.next().unwrap_err();
        assert_eq!(
            err.to_string(),
            "an object of 4294967295 bytes is too large"
        );
    }

    #[test]
    fn an_expired_version_is_an_error_frame() {
        let found = decode_all(Kind::Pod, &recording("watch-410.pb"), 64);
        assert!(matches!(found[..], [Frame::Error(410, _)]));
    }

    #[test]
    fn deletion_frame_carries_the_key() {
        let found = decode_all(
            Kind::ConfigMap,
            &recording("watch-configmaps-add-modify-delete.pb"),
            64,
        );
        let deletion = found.iter().find_map(|frame| match frame {
            Frame::Object(event) if event.is_deletion => Some(event),
            _ => None,
        });
        assert!(!deletion.unwrap().metadata().unwrap().name.is_empty());
    }
}
