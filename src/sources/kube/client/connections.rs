//! Closes a client's connections from outside. After a change of Wi-Fi or VPN they stay open and
//! carry nothing. Closing them fails each watch, log and request, whose owner then repeats it.

use std::{
    io,
    pin::Pin,
    task::{Context, Poll, ready},
    time::{Duration, Instant},
};

use futures::{
    StreamExt,
    stream::{self, BoxStream},
};
use hyper::rt::{Read, ReadBufCursor, Write};
use hyper_util::client::legacy::connect::{Connected, Connection};
use tokio::sync::watch;

use super::http::ReadError;

/// The reason why a connection was closed.
pub(super) const WENT_SILENT: &str = "the connection went silent";

/// A group of connections, open or idle.
#[derive(Clone, Default)]
pub(super) struct Connections(watch::Sender<Duration>);

impl Connections {
    /// Closes those that have received nothing for this long.
    pub(super) fn close_silent(&self, silence: Duration) {
        self.0.send_replace(silence);
    }

    /// Sends a read, and sends it again if it fails after connections were closed. On a slow link, a
    /// connection that waits for its response looks like a dead one.
    pub(super) async fn repeat_if_closed<T, F>(&self, read: impl Fn() -> F) -> Result<T, ReadError>
    where
        F: Future<Output = Result<T, ReadError>>,
    {
        let orders = self.0.subscribe();
        match read().await {
            Err(ReadError::Transport(_)) if orders.has_changed().unwrap_or(false) => {}
            result => return result,
        }
        read().await
    }

    pub(super) fn add<S>(&self, stream: S) -> Closable<S> {
        let orders = stream::unfold(self.0.subscribe(), |mut orders| async move {
            orders.changed().await.ok()?;
            let silence = *orders.borrow_and_update();
            Some((silence, orders))
        });
        Closable {
            stream,
            last_read: Instant::now(),
            orders: orders.fuse().boxed(),
            is_closed: false,
        }
    }
}

/// A member of [`Connections`].
pub(super) struct Closable<S> {
    stream: S,
    last_read: Instant,
    orders: BoxStream<'static, Duration>,
    is_closed: bool,
}

impl<S: Read + Unpin> Read for Closable<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: ReadBufCursor<'_>,
    ) -> Poll<io::Result<()>> {
        while let Poll::Ready(Some(silence)) = self.orders.poll_next_unpin(cx) {
            self.is_closed |= self.last_read.elapsed() >= silence;
        }
        if self.is_closed {
            return Poll::Ready(Err(io::Error::other(WENT_SILENT)));
        }
        let result = ready!(Pin::new(&mut self.stream).poll_read(cx, buffer));
        self.last_read = Instant::now();
        Poll::Ready(result)
    }
}

impl<S: Write + Unpin> Write for Closable<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

impl<S: Connection> Connection for Closable<S> {
    fn connected(&self) -> Connected {
        self.stream.connected()
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[tokio::test]
    async fn a_read_is_repeated_once_and_only_if_closing_may_have_failed_it() {
        let lost = ReadError::Transport(WENT_SILENT.into());
        for (closes, err, expected) in [
            (true, lost.clone(), 2),
            (false, lost, 1),
            (true, ReadError::Gone, 1),
        ] {
            let connections = Connections::default();
            let sent = Cell::new(0);
            let read = || async {
                sent.set(sent.get() + 1);
                if closes {
                    connections.close_silent(Duration::ZERO);
                }
                Err::<(), _>(err.clone())
            };
            assert_eq!(connections.repeat_if_closed(read).await, Err(err.clone()));
            assert_eq!(sent.get(), expected, "{err}");
        }
    }
}
