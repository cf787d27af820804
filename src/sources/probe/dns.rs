//! A DNS probe: queries a name server for one name over UDP.

use std::net::SocketAddr;

use tokio::net::UdpSocket;

/// Maximum size of a UDP response without EDNS.
const MAX_RESPONSE_BYTES: usize = 512;

/// The reason why a response has no address.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum DnsError {
    #[error("the name has no address")]
    NoAddress,
    #[error("the server failed (SERVFAIL)")]
    ServerFailure,
    #[error("the name does not exist (NXDOMAIN)")]
    NoSuchName,
    #[error("the server refused the query (REFUSED)")]
    Refused,
    #[error("the server returned an error")]
    Other,
}

/// Queries a server for the A records of a name.
///
/// # Errors
/// Fails if the query cannot be sent or the response cannot be received.
pub(super) async fn query(server: SocketAddr, name: &str) -> std::io::Result<Result<(), DnsError>> {
    let id = fastrand::u16(..);
    let local = if server.is_ipv4() {
        "0.0.0.0:0"
    } else {
        "[::]:0"
    };
    let socket = UdpSocket::bind(local).await?;
    socket.connect(server).await?;
    socket.send(&encode_query(id, name)).await?;
    let mut answer = [0; MAX_RESPONSE_BYTES];
    loop {
        let length = socket.recv(&mut answer).await?;
        // Ignore responses to other queries and keep waiting.
        if let Some(result) = answer
            .get(..length)
            .and_then(|answer| parse_response(answer, id))
        {
            return Ok(result);
        }
    }
}

/// Encodes a recursive query for class IN and type A.
fn encode_query(id: u16, name: &str) -> Vec<u8> {
    let mut out = id.to_be_bytes().to_vec();
    out.extend([1, 0, 0, 1, 0, 0, 0, 0, 0, 0]);
    for label in name.split('.').filter(|label| !label.is_empty()) {
        let label = label.as_bytes();
        let label = label.get(..63).unwrap_or(label);
        out.push(u8::try_from(label.len()).unwrap_or_default());
        out.extend(label);
    }
    out.extend([0, 0, 1, 0, 1]);
    out
}

/// Parses a response. Returns `None` if it is not a response to the query `id`.
fn parse_response(answer: &[u8], id: u16) -> Option<Result<(), DnsError>> {
    let [a, b, flags, code, _, _, answers_high, answers_low, ..] = *answer else {
        return None;
    };
    if u16::from_be_bytes([a, b]) != id || flags & 0x80 == 0 {
        return None;
    }
    Some(match code & 0x0f {
        0 if (answers_high, answers_low) == (0, 0) => Err(DnsError::NoAddress),
        0 => Ok(()),
        2 => Err(DnsError::ServerFailure),
        3 => Err(DnsError::NoSuchName),
        5 => Err(DnsError::Refused),
        _ => Err(DnsError::Other),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn query_encodes_the_name_as_labels() {
        let bytes = encode_query(0x0102, "a.bc");
        assert_eq!(
            bytes,
            [
                1, 2, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 1, b'a', 2, b'b', b'c', 0, 0, 1, 0, 1
            ]
        );
    }

    #[test]
    fn distinguishes_answers_errors_and_unrelated_responses() {
        let answer = |code: u8, answers: u8| [1, 2, 0x81, code, 0, 1, 0, answers, 0, 0, 0, 0];
        assert_eq!(parse_response(&answer(0x80, 1), 0x0102), Some(Ok(())));
        assert!(matches!(
            parse_response(&answer(0x80, 0), 0x0102),
            Some(Err(_))
        ));
        assert!(matches!(
            parse_response(&answer(0x83, 0), 0x0102),
            Some(Err(DnsError::NoSuchName))
        ));
        assert_eq!(parse_response(&answer(0x80, 1), 0x0103), None);
        assert_eq!(parse_response(&encode_query(0x0102, "a"), 0x0102), None);
        assert_eq!(parse_response(&[1, 2], 0x0102), None);
    }
}
