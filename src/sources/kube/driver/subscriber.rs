//! The interface between the driver and the code that keeps the objects.

use std::{ops::ControlFlow, time::Duration};

use tokio::time::Instant;

use super::{
    endpoint::Endpoint,
    frames::ObjectEvent,
    page::PageBody,
    retry::Priority,
    step::{Interruption, ReadRequest, Refresh},
};
use crate::{
    domain::Text,
    sources::kube::{client::http::ReadError, wire::ListMeta},
};

/// Decodes and keeps what the driver reads. An error from any method ends the current request.
pub(in crate::sources::kube) trait Subscriber {
    /// A paged list that is being read.
    type Listing: Default;

    const PRIORITY: Priority;

    fn endpoint(&self) -> Endpoint;

    /// Returns the kind and the namespace, for the log.
    fn name(&self) -> (Text, Option<Text>);

    /// Whether the receiver of the objects was dropped.
    fn is_closed(&self) -> bool;

    /// Runs before each request, and may delay it.
    async fn prepare(&mut self, request: ReadRequest);

    /// Reads one page and returns its metadata. Without a `continue` token, the list ends.
    async fn read_page(
        &mut self,
        listing: &mut Self::Listing,
        body: PageBody<'_>,
    ) -> Result<ListMeta, Interruption>;

    /// Takes a complete paged list, with its resource version.
    async fn finish_list(
        &mut self,
        listing: Self::Listing,
        version: &str,
    ) -> Result<(), Interruption>;

    /// Takes an event of a watch, and returns the resource version to resume from.
    async fn apply(&mut self, event: ObjectEvent) -> Result<Text, Interruption>;

    /// Passes on the events so far. Runs after each chunk of a watch, and at [`Self::flush_due`].
    async fn flush(&mut self) -> Result<(), Interruption>;

    /// Returns the time until which events are held back, if any are.
    fn flush_due(&self) -> Option<Instant> {
        None
    }

    /// Runs after the last object of a streaming list.
    async fn finish_streaming_list(&mut self) -> Result<(), Interruption> {
        Ok(())
    }

    /// Runs when an open watch is known to be up to date.
    async fn on_live(&mut self) -> Result<(), Interruption> {
        Ok(())
    }

    /// Runs when a watch stays open although the server is unresponsive.
    async fn on_silence(&mut self, _reason: Text) -> Result<(), Interruption> {
        Ok(())
    }

    /// Runs after a failed request, which is repeated after `delay` unless this breaks.
    async fn on_failure(&mut self, err: &ReadError, delay: Duration) -> ControlFlow<()>;

    /// Runs when lists take the place of a watch.
    async fn on_polling(&mut self) {}

    /// Runs after [`Interruption::TooLarge`].
    async fn on_too_large(&mut self) {}

    /// Runs after each request.
    async fn refresh(&mut self) -> Refresh {
        Refresh::Watch
    }
}
