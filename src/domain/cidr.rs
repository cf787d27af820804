//! Address blocks in CIDR notation.

use std::net::IpAddr;

use ipnet::IpNet;

/// Whether a block such as `10.0.0.0/8` or `fd00::/64` contains an address.
pub(crate) fn cidr_contains(block: &str, address: IpAddr) -> bool {
    block
        .parse::<IpNet>()
        .is_ok_and(|block| block.contains(&address))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_contains_the_addresses_with_its_prefix() {
        for (block, address, expected) in [
            ("172.16.160.0/24", "172.16.160.7", true),
            ("172.16.100.0/24", "172.16.160.7", false),
            ("0.0.0.0/0", "172.16.160.7", true),
            ("172.16.160.7/33", "172.16.160.7", false),
            ("storage", "172.16.160.7", false),
            ("fd00::/64", "fd00::1", true),
            ("fd00::/64", "fd00:0:0:1::1", false),
            ("0.0.0.0/0", "fd00::1", false),
        ] {
            let found = cidr_contains(block, address.parse().unwrap());
            assert_eq!(found, expected, "{address} in {block}");
        }
    }
}
