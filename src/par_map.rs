//! A parallel map for many small jobs.

use std::{
    panic::resume_unwind,
    sync::{Mutex, PoisonError},
    thread,
};

/// Runs `work` on each job in parallel and returns the results in order. Each thread takes the next
/// job when it is free, because jobs differ widely in size. The calling thread uses `state`, and
/// every other thread creates its own.
pub(crate) fn par_map<Tools: Default, Job: Send, Done: Send>(
    state: &mut Tools,
    jobs: Vec<Job>,
    work: impl Fn(&mut Tools, Job) -> Done + Sync,
) -> Vec<Done> {
    // Querying the core count reads files, which is not worth it for a single job.
    let threads = match jobs.len() {
        0 | 1 => 1,
        count => thread::available_parallelism().map_or(1, |cores| count.min(cores.get())),
    };
    let jobs = Mutex::new(jobs.into_iter().enumerate());
    let next = || jobs.lock().unwrap_or_else(PoisonError::into_inner).next();
    let run_jobs = |state: &mut Tools| -> Vec<(usize, Done)> {
        std::iter::from_fn(next)
            .map(|(nth, job)| (nth, work(state, job)))
            .collect()
    };
    let mut done = thread::scope(|scope| {
        let others: Vec<_> = (1..threads)
            .map(|_| scope.spawn(|| run_jobs(&mut Tools::default())))
            .collect();
        let mut done = run_jobs(state);
        for other in others {
            done.extend(
                other
                    .join()
                    .unwrap_or_else(|payload| resume_unwind(payload)),
            );
        }
        done
    });
    done.sort_by_key(|(nth, _)| *nth);
    done.into_iter().map(|(_, done)| done).collect()
}
