//! Wire types of a pod's DNS settings.

use super::messages;

messages! {
    struct HostAlias {
        #[prost(string, repeated, tag = "2")]
        "hostnames" => hostnames: Vec<String>,
    }

    struct PodDNSConfig {
        #[prost(string, repeated, tag = "1")]
        "nameservers" => nameservers: Vec<String>,
    }
}
