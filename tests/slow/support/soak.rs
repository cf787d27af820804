//! The length and the seed of the tests that `.ci/run soak` runs in full.

use fastrand::Rng;

/// Returns `long` if `REDBUTTON_SOAK` is set, and else `short`.
pub fn size<T>(short: T, long: T) -> T {
    match std::env::var_os("REDBUTTON_SOAK") {
        Some(_) => long,
        None => short,
    }
}

/// Returns `REDBUTTON_SEED`, or else the test's fixed seed.
pub fn seed(fixed: u64) -> u64 {
    let seed = std::env::var("REDBUTTON_SEED").map_or(fixed, |seed| seed.parse().unwrap());
    println!("REDBUTTON_SEED={seed}");
    seed
}

/// Returns all cases in a random order, or in a short run `count` of them.
pub fn sample<T>(rng: &mut Rng, cases: impl IntoIterator<Item = T>, count: usize) -> Vec<T> {
    let mut cases = Vec::from_iter(cases);
    rng.shuffle(&mut cases);
    cases.truncate(size(count, usize::MAX));
    cases
}
