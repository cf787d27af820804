//! The `redbutton` binary.

/// Watches allocate and free millions of small strings on several threads. mimalloc returns that
/// memory to the system.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    redbutton::internal::main()
}
