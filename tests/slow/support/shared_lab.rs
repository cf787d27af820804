//! Labs for the tests that only read. A test that writes to a lab or breaks it starts its own.

use std::sync::{Arc, LazyLock, Mutex, Weak};

use redbutton::internal::lab::{Options, Running};
use tokio::runtime::Runtime;

use crate::common::scenario::start;

/// A test's own runtime would end with that test.
static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| Runtime::new().unwrap());

/// Returns the lab with the standard faults.
pub fn with_faults() -> Arc<Running> {
    static LAB: Mutex<Weak<Running>> = Mutex::new(Weak::new());
    share(&LAB, Options::default())
}

pub fn without_faults() -> Arc<Running> {
    static LAB: Mutex<Weak<Running>> = Mutex::new(Weak::new());
    let options = Options {
        faults: Some(Vec::new()),
        ..Options::default()
    };
    share(&LAB, options)
}

/// A lab stops with the last test that holds it, so it takes no CPU time from the other suites.
fn share(slot: &Mutex<Weak<Running>>, options: Options) -> Arc<Running> {
    let mut slot = slot.lock().unwrap();
    slot.upgrade().unwrap_or_else(|| {
        // The caller may be inside another runtime, where `block_on` is not allowed.
        let starting = std::thread::spawn(move || RUNTIME.block_on(start(&options)));
        let lab = Arc::new(starting.join().unwrap().unwrap());
        *slot = Arc::downgrade(&lab);
        lab
    })
}
