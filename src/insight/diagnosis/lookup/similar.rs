//! Names that are nearly the same, to suggest what a typo meant.

/// The name that differs least from a wanted one, if it is near.
pub(crate) fn nearest(wanted: &str, names: impl Iterator<Item = String>) -> Option<String> {
    names
        .map(|name| (common(wanted, &name), name))
        .filter(|(common, name)| *common * 3 >= wanted.len().max(name.len()) * 2)
        .max()
        .map(|(_, name)| name)
}

fn common(a: &str, b: &str) -> usize {
    let head = a.bytes().zip(b.bytes()).take_while(|(x, y)| x == y).count();
    let tail = a
        .bytes()
        .rev()
        .zip(b.bytes().rev())
        .take_while(|(x, y)| x == y)
        .count();
    (head + tail).min(a.len().min(b.len()))
}
