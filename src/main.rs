//! The `redbutton` binary.

/// Watches allocate and free millions of small strings on several threads. mimalloc returns that
/// memory to the system.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    // Return freed memory at once. With the default delay, an idle console keeps up to 7 MiB more.
    mimalloc::option_set(mimalloc::sys::mi_option_purge_delay, 0);
    redbutton::internal::main()
}
