//! Receives one page of a list, unless the request stalls.

use bytes::Bytes;
use http::Response;
use kube::client::Body;
use tokio::sync::watch;

use super::{stall::StallDetector, step::Interruption};
use crate::sources::kube::{
    client::{
        health::Health,
        http::{Getter, ReadError},
    },
    decode::BodyEncoding,
};

/// The body of a page, which is still arriving.
pub(in crate::sources::kube) struct PageBody<'a> {
    pub encoding: BodyEncoding,
    response: Response<Body>,
    getter: &'a Getter,
    health: &'a mut watch::Receiver<Health>,
    detector: StallDetector,
}

impl<'a> PageBody<'a> {
    pub(super) async fn open(
        getter: &'a Getter,
        health: &'a mut watch::Receiver<Health>,

        path: &str,
        accept: &str,
    ) -> Result<Self, Interruption> {
        let mut detector = StallDetector::default();
        let opening = getter.open(path, accept);
        let (encoding, response) = unless_stalled(&mut detector, health, opening).await?;
        Ok(Self {
            encoding,
            response,
            getter,
            health,
            detector,
        })
    }

    /// Returns the next chunk, or `None` at the end.
    pub(in crate::sources::kube) async fn next_chunk(
        &mut self,
    ) -> Result<Option<Bytes>, Interruption> {
        let read = self.getter.next_chunk(self.response.body_mut());
        unless_stalled(&mut self.detector, self.health, read).await
    }

    /// Returns the whole body.
    pub(in crate::sources::kube) async fn bytes(mut self) -> Result<Bytes, Interruption> {
        let read = self.getter.read_body(self.response);
        unless_stalled(&mut self.detector, self.health, read).await
    }
}

async fn unless_stalled<T>(
    detector: &mut StallDetector,
    health: &mut watch::Receiver<Health>,
    read: impl Future<Output = Result<T, ReadError>>,
) -> Result<T, Interruption> {
    tokio::pin!(read);
    loop {
        tokio::select! {
            read = &mut read => {
                detector.reset();
                return Ok(read?);
            }
            stall = detector.next_event(health, true) => {
                stall.into_silence()?;
            }
        }
    }
}
