//! Decodes a list response while it arrives. The list of 10,000 pods is 86 MB of protobuf.

use bytes::{Buf, Bytes, BytesMut};
use prost::{
    Message,
    encoding::{WireType, decode_key, decode_varint},
};

use crate::{
    domain::{Kind, Object},
    sources::kube::{
        decode::{self, BodyEncoding, Page},
        driver::MAX_FRAME_BYTES,
        translate::Translator,
        wire::{self, WireError},
    },
};

/// Field number of the list in its envelope, `runtime.Unknown`.
const ENVELOPE_RAW: u32 = 2;
/// Field numbers in a list.
const LIST_METADATA: u32 = 1;
const LIST_ITEM: u32 = 2;
/// Maximum size of a field's key and length, in bytes.
const MAX_HEADER_BYTES: usize = 15;

/// Decodes one list response. Protobuf is decoded item by item, JSON once it is complete.
pub(super) struct ListDecoder {
    kind: Kind,
    encoding: BodyEncoding,
    buffer: BytesMut,
    position: Position,
    metadata: wire::ListMeta,
}

/// The part of a protobuf response that the next bytes belong to.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Position {
    Magic,
    BeforeList,
    /// Holds the number of bytes that are left of the list.
    InList(usize),
    AfterList,
}

/// The key and length of a field.
struct Header {
    number: u32,
    /// Size of the header itself.
    size: usize,
    /// Size of the field's content.
    length: usize,
}

impl ListDecoder {
    pub(super) fn new(kind: Kind, encoding: BodyEncoding) -> Self {
        Self {
            kind,
            encoding,
            buffer: BytesMut::new(),
            position: Position::Magic,
            metadata: wire::ListMeta::default(),
        }
    }

    /// Consumes a chunk of the body and returns the objects that it completes.
    pub(super) fn feed(
        &mut self,
        chunk: &[u8],
        translator: &mut Translator,
    ) -> Result<Vec<Object>, WireError> {
        self.buffer.extend_from_slice(chunk);
        let mut objects = Vec::new();
        while self.encoding == BodyEncoding::Protobuf
            && let Some((number, content)) = self.next_list_field()?
        {
            match number {
                LIST_METADATA => self.metadata = wire::ListMeta::decode(&*content)?,
                LIST_ITEM => {
                    objects.push(decode::object(
                        translator,
                        self.kind,
                        self.encoding,
                        &content,
                    )?);
                }
                _ => {}
            }
        }
        Ok(objects)
    }

    /// Ends the body. Returns the list's metadata and the objects that were not returned yet.
    pub(super) fn finish(self, translator: &mut Translator) -> Result<Page, WireError> {
        if self.encoding == BodyEncoding::Json {
            return decode::list(translator, self.kind, self.encoding, &self.buffer);
        }
        if self.position != Position::AfterList || !self.buffer.is_empty() {
            return Err(WireError::TruncatedList);
        }
        Ok(decode::page(Some(self.metadata), Vec::new()))
    }

    /// Returns the number and content of the list's next field, once it is complete.
    fn next_list_field(&mut self) -> Result<Option<(u32, Bytes)>, WireError> {
        if self.position == Position::Magic {
            if self.buffer.len() < wire::MAGIC.len() {
                return Ok(None);
            }
            if self.buffer.split_to(wire::MAGIC.len()) != wire::MAGIC[..] {
                return Err(WireError::NoMagic);
            }
            self.position = Position::BeforeList;
        }
        while let Some(header) = header(&self.buffer)? {
            if self.position == Position::BeforeList && header.number == ENVELOPE_RAW {
                self.buffer.advance(header.size);
                self.position = Position::with_remaining(header.length);
                continue;
            }
            if header.length > MAX_FRAME_BYTES {
                return Err(WireError::FrameTooLarge(header.length));
            }
            let size = header.size + header.length;
            if self.buffer.len() < size {
                break;
            }
            self.buffer.advance(header.size);
            let content = self.buffer.split_to(header.length).freeze();
            if let Position::InList(left) = self.position {
                let left = left.checked_sub(size).ok_or(WireError::NotAList)?;
                self.position = Position::with_remaining(left);
                return Ok(Some((header.number, content)));
            }
        }
        Ok(None)
    }
}

impl Position {
    const fn with_remaining(list_bytes: usize) -> Self {
        match list_bytes {
            0 => Self::AfterList,
            left => Self::InList(left),
        }
    }
}

/// Reads the header at the start of `bytes`, if it is complete. All fields of a list and of its
/// envelope have a length.
fn header(bytes: &[u8]) -> Result<Option<Header>, WireError> {
    // The last byte of a varint has its high bit clear.
    let varint_ends = bytes.iter().filter(|byte| **byte < 0x80).take(2);
    if bytes.len() < MAX_HEADER_BYTES && varint_ends.count() < 2 {
        return Ok(None);
    }
    let mut rest = bytes;
    let (number, WireType::LengthDelimited) = decode_key(&mut rest)? else {
        return Err(WireError::NotAList);
    };
    let length = usize::try_from(decode_varint(&mut rest)?).map_err(|_| WireError::NotAList)?;
    Ok(Some(Header {
        number,
        size: bytes.len() - rest.len(),
        length,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::recording;

    fn decode_pods(encoding: BodyEncoding, body: &[u8], step: usize) -> Result<Page, WireError> {
        let mut decoder = ListDecoder::new(Kind::Pod, encoding);
        let mut translator = Translator::default();
        let mut objects = Vec::new();
        for chunk in body.chunks(step) {
            objects.extend(decoder.feed(chunk, &mut translator)?);
        }
        let mut page = decoder.finish(&mut translator)?;
        page.objects.splice(0..0, objects);
        Ok(page)
    }

    #[test]
    fn a_real_list_decodes_alike_in_chunks_of_any_size() {
        let whole = decode::read_list(Kind::Pod, true, recording("pods.pb").into()).unwrap();
        assert!(whole.len() > 1);
        for (encoding, file) in [
            (BodyEncoding::Protobuf, "pods.pb"),
            (BodyEncoding::Json, "pods.json"),
        ] {
            for step in [1, 2, 7, 4096, usize::MAX] {
                let page = decode_pods(encoding, &recording(file), step).unwrap();
                assert_eq!(page.objects, whole, "{file} by {step}");
                assert!(!page.resource_version.is_empty());
            }
        }
    }

    #[test]
    fn objects_are_returned_before_the_list_ends() {
        let body = recording("pods.pb");
        let mut decoder = ListDecoder::new(Kind::Pod, BodyEncoding::Protobuf);
        let early = decoder.feed(&body[..body.len() - 100], &mut Translator::default());
        assert!(!early.unwrap().is_empty());
    }

    #[test]
    fn a_list_that_is_cut_off_is_never_taken_for_a_shorter_one() {
        let list = wire::List {
            metadata: Some(wire::ListMeta::default()),
            items: vec![wire::Pod::default(); 3],
        };
        let envelope = wire::Unknown {
            type_meta: Some(wire::TypeMeta::default()),
            raw: list.encode_to_vec().into(),
        };
        let body = [&wire::MAGIC[..], &envelope.encode_to_vec()].concat();
        let decode = |body| decode_pods(BodyEncoding::Protobuf, body, 1);
        assert_eq!(decode(&body).unwrap().objects.len(), 3);
        for end in 0..body.len() {
            let cut = decode(&body[..end]);
            assert!(matches!(cut, Err(WireError::TruncatedList)), "cut at {end}");
        }
    }

    #[test]
    fn other_bodies_are_rejected() {
        for (body, message) in [
            (&b"<html>"[..], "lacks the Kubernetes protobuf prefix"),
            (b"k8s\0\x08\x01", "is not a list"),
            (b"k8s\0\x12\x02\x1a\x03abc", "is not a list"),
            (b"k8s\0\x0a\xff\xff\xff\xff\x0f", "too large"),
        ] {
            let err = decode_pods(BodyEncoding::Protobuf, body, 3).unwrap_err();
            assert!(err.to_string().contains(message), "{err}");
        }
    }
}
