//! Wire types of a pod's DNS settings.

use prost::Message;
use serde::Deserialize;

use super::null;

#[derive(Clone, PartialEq, Message, Deserialize)]
#[serde(default)]
pub(crate) struct HostAlias {
    #[serde(deserialize_with = "null")]
    #[prost(string, repeated, tag = "2")]
    pub hostnames: Vec<String>,
}

#[derive(Clone, PartialEq, Message, Deserialize)]
#[serde(default)]
pub(crate) struct PodDNSConfig {
    #[serde(deserialize_with = "null")]
    #[prost(string, repeated, tag = "1")]
    pub nameservers: Vec<String>,
}
