//! Address blocks in CIDR notation.

use std::net::IpAddr;

/// Whether a block such as `10.0.0.0/8` or `fd00::/64` contains an address.
pub(crate) fn cidr_contains(block: &str, address: IpAddr) -> bool {
    let contains = || {
        let (network, prefix) = block.split_once('/')?;
        let same_bits = match (network.parse().ok()?, address) {
            (IpAddr::V4(a), IpAddr::V4(b)) => (a.to_bits() ^ b.to_bits()).leading_zeros(),
            (IpAddr::V6(a), IpAddr::V6(b)) => (a.to_bits() ^ b.to_bits()).leading_zeros(),
            _ => return None,
        };
        Some(prefix.parse::<u32>().ok()? <= same_bits)
    };
    contains().unwrap_or(false)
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
