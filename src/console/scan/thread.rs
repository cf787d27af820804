//! The thread on which all scans of a context run.
//!
//! The allocator keeps what a thread has freed for that thread. In a pool, each thread that ever ran a
//! scan would keep several megabytes.

use std::{sync::mpsc, time::Duration};

use rustix::time::{ClockId, clock_gettime};
use tokio::sync::oneshot;

type Work = Box<dyn FnOnce() + Send>;

/// The thread starts with its first work, and ends when this is dropped.
#[derive(Default)]
pub(super) struct ScanThread(Option<mpsc::Sender<Work>>);

impl ScanThread {
    /// Returns the result of `work`, or `None` if the thread has failed.
    pub(super) async fn run<T: Send + 'static>(
        &mut self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        let queue = self.0.get_or_insert_with(|| {
            let (queue, queued) = mpsc::channel::<Work>();
            std::thread::spawn(move || queued.iter().for_each(|work| work()));
            queue
        });
        let (reply, result) = oneshot::channel();
        queue
            .send(Box::new(move || drop(reply.send(work()))))
            .ok()?;
        result.await.ok()
    }
}

/// Returns the CPU time of this thread. Unlike the clock, it does not count a machine's other work.
pub(super) fn cpu_time() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap_or_default()
}
