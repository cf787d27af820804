//! Objects as the API server sends them. Each struct decodes both protobuf and JSON.
//!
//! Only the fields that the console reads are declared, and both decoders skip the rest. Field
//! numbers come from the API's `generated.proto` files.

mod apps;
mod claim;
mod core;
mod envelope;
mod keyed;
mod managed;
mod message;
mod meta;
mod net;
mod node;
mod pod;
mod pod_dns;
mod pod_status;
mod pod_volume;
mod scalar;
mod storage;

pub(crate) use apps::*;
pub(crate) use claim::*;
pub(crate) use core::*;
pub(crate) use envelope::*;
pub(crate) use keyed::ConfigKeys;
pub(crate) use managed::*;
use message::messages;
pub(crate) use meta::*;
pub(crate) use net::*;
pub(crate) use node::*;
pub(crate) use pod::*;
pub(crate) use pod_dns::*;
pub(crate) use pod_status::*;
pub(crate) use pod_volume::*;
pub(crate) use scalar::*;
pub(crate) use storage::*;
