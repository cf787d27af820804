//! The protocol. A client sends one [`Submission`](super::Submission), and the console sends
//! [`Answer`]s. Each is one line of JSON. The client withdraws its request by closing the connection.

use std::io;

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::UnixStream,
};

use super::model::RequestOutcome;

/// Maximum size of a message, in bytes.
const MAX_MESSAGE: u64 = 32 * 1024;

/// A message of the console.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Answer {
    /// This console cannot take the request for this reason, but another one may.
    Declined(String),
    /// The request waits for the user.
    Listed,
    /// The user has confirmed it, so it no longer expires.
    Started,
    Ended(RequestOutcome),
}

/// The reason why a message was not sent or received.
#[derive(Debug, thiserror::Error)]
pub(super) enum WireError {
    #[error("the other process belongs to another user")]
    OtherUser,
    #[error("the connection was closed")]
    Closed,
    #[error("a message is longer than {MAX_MESSAGE} bytes")]
    TooLong,
    #[error("a message is not valid; both programs should be the same version of redbutton")]
    Invalid(#[from] serde_json::Error),
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// A connection to another process of the same user.
pub(super) struct Connection(BufReader<UnixStream>);

impl Connection {
    pub(super) fn new(stream: UnixStream) -> Result<Self, WireError> {
        if stream.peer_cred()?.uid() != rustix::process::geteuid().as_raw() {
            return Err(WireError::OtherUser);
        }
        Ok(Self(BufReader::new(stream)))
    }

    pub(super) async fn send(
        &mut self,
        message: &(impl Serialize + Sync),
    ) -> Result<(), WireError> {
        let mut line = serde_json::to_vec(message)?;
        line.push(b'\n');
        Ok(self.0.get_mut().write_all(&line).await?)
    }

    pub(super) async fn receive<T: DeserializeOwned>(&mut self) -> Result<T, WireError> {
        let mut line = Vec::new();
        let mut limited = (&mut self.0).take(MAX_MESSAGE);
        limited.read_until(b'\n', &mut line).await?;
        match line.last() {
            Some(b'\n') => Ok(serde_json::from_slice(&line)?),
            _ if limited.limit() == 0 => Err(WireError::TooLong),
            _ => Err(WireError::Closed),
        }
    }

    /// Waits until the other process closes the connection, or breaks the protocol by sending more.
    pub(super) async fn closed(&mut self) {
        self.0.fill_buf().await.ok();
    }
}
