//! Metadata with `managedFields`. Only the few kinds that need them pay for decoding them.

use bytes::{Buf, BufMut};
use prost::{
    DecodeError, Message,
    encoding::{DecodeContext, WireType, message},
};
use serde::Deserialize;

use super::*;

/// The protobuf field number of `managedFields` in `ObjectMeta`.
const MANAGED_FIELDS: u32 = 17;

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct ManagedMeta {
    #[serde(flatten)]
    pub meta: ObjectMeta,
    #[serde(rename = "managedFields", deserialize_with = "null")]
    pub managed_fields: Vec<ManagedFieldsEntry>,
}

/// Implemented manually because prost's derive cannot flatten.
impl Message for ManagedMeta {
    fn encode_raw(&self, buf: &mut impl BufMut) {
        self.meta.encode_raw(buf);
        message::encode_repeated(MANAGED_FIELDS, &self.managed_fields, buf);
    }

    fn merge_field(
        &mut self,
        tag: u32,
        wire_type: WireType,
        buf: &mut impl Buf,
        ctx: DecodeContext,
    ) -> Result<(), DecodeError> {
        match tag {
            MANAGED_FIELDS => {
                message::merge_repeated(wire_type, &mut self.managed_fields, buf, ctx)
            }
            _ => self.meta.merge_field(tag, wire_type, buf, ctx),
        }
    }

    fn encoded_len(&self) -> usize {
        self.meta.encoded_len()
            + message::encoded_len_repeated(MANAGED_FIELDS, &self.managed_fields)
    }

    fn clear(&mut self) {
        *self = Self::default();
    }
}

messages! {
    struct ManagedFieldsEntry {
        #[prost(string, tag = "1")]
        "manager" => manager: String,
        #[prost(message, optional, tag = "4")]
        "time" => time: Option<Time>,
        #[prost(message, optional, tag = "7")]
        "fieldsV1" => fields: Option<RawExtension>,
        #[prost(string, tag = "8")]
        "subresource" => subresource: String,
    }
}
