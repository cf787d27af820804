//! Many small jobs on all cores.

use std::{
    panic::resume_unwind,
    sync::{Mutex, PoisonError},
    thread,
};

/// Does `work` for each job and gives what came of them in their order. Each thread takes the next job
/// when it is free, for jobs differ much in size; this thread works with `tools`, each other with its own.
pub(super) fn spread<Tools: Default, Job: Send, Done: Send>(
    tools: &mut Tools,
    jobs: Vec<Job>,
    work: impl Fn(&mut Tools, Job) -> Done + Sync,
) -> Vec<Done> {
    // asking for the cores reads files, which a single job is not worth
    let threads = match jobs.len() {
        0 | 1 => 1,
        many => thread::available_parallelism().map_or(1, |cores| many.min(cores.get())),
    };
    let jobs = Mutex::new(jobs.into_iter().enumerate());
    let next = || jobs.lock().unwrap_or_else(PoisonError::into_inner).next();
    let shift = |tools: &mut Tools| -> Vec<(usize, Done)> {
        std::iter::from_fn(next)
            .map(|(nth, job)| (nth, work(tools, job)))
            .collect()
    };
    let mut done = thread::scope(|scope| {
        let others: Vec<_> = (1..threads)
            .map(|_| scope.spawn(|| shift(&mut Tools::default())))
            .collect();
        let mut done = shift(tools);
        for other in others {
            done.extend(other.join().unwrap_or_else(|why| resume_unwind(why)));
        }
        done
    });
    done.sort_by_key(|(nth, _)| *nth);
    done.into_iter().map(|(_, done)| done).collect()
}
