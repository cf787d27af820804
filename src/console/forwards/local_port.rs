//! Chooses the local ports of a forward.

use std::{
    io,
    net::{IpAddr, Ipv4Addr, TcpListener},
};

use crate::gate::command::PortForward;

/// The lowest port that needs no privileges.
const FIRST_UNPRIVILEGED: u16 = 1024;
/// Added to a privileged port, so that 80 becomes 8080 and 443 becomes 8443.
const OFFSET: u16 = 8000;

/// Gives each mapping a free, unprivileged local port that is not `reserved`: the one that it asks
/// for, if possible.
pub(super) fn assign(forward: &mut PortForward, mut reserved: Vec<u16>) -> io::Result<()> {
    let addresses = forward.addresses().to_vec();
    for mapping in &mut forward.ports {
        let wanted = mapping.local.map(|port| match port {
            ..FIRST_UNPRIVILEGED => port + OFFSET,
            _ => port,
        });
        let port = match wanted {
            Some(port) if !reserved.contains(&port) && is_free(&addresses, port) => port,
            _ => any_free(&reserved)?,
        };
        reserved.push(port);
        mapping.local = Some(port);
    }
    Ok(())
}

fn is_free(addresses: &[IpAddr], port: u16) -> bool {
    let mut addresses = addresses.iter();
    addresses.all(|address| TcpListener::bind((*address, port)).is_ok())
}

fn any_free(reserved: &[u16]) -> io::Result<u16> {
    // kept open, so that the system does not offer the same port again
    let mut rejected = Vec::new();
    loop {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let port = listener.local_addr()?.port();
        if !reserved.contains(&port) {
            return Ok(port);
        }
        rejected.push(listener);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn taken_reserved_privileged_and_repeated_ports_are_replaced() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let taken = listener.local_addr().unwrap().port();
        let line = format!("oc port-forward pod/a {taken} 18080 80 80 :80 http");
        let mut forward = PortForward::from_line(&line).unwrap().unwrap();
        assign(&mut forward, vec![18080]).unwrap();
        let ports: BTreeSet<u16> = forward.ports.iter().flat_map(|port| port.local).collect();
        assert_eq!(ports.len(), 6, "{ports:?}");
        let is_usable = |port: &u16| *port >= 1024 && ![taken, 18080].contains(port);
        assert!(ports.iter().all(is_usable), "{ports:?}");
    }
}
