//! Finds similar names, to suggest corrections for typos.

/// Returns the name most similar to `wanted`, if it is close enough.
pub(crate) fn nearest(wanted: &str, names: impl Iterator<Item = String>) -> Option<String> {
    names
        .map(|name| (common(wanted, &name), name))
        .filter(|(common, name)| *common * 3 >= wanted.len().max(name.len()) * 2)
        .max()
        .map(|(_, name)| name)
}

/// Whether two names differ only by a typo: punctuation, letter case, or up to two letters in one
/// place. Names that differ only in a number are siblings, not typos.
pub(crate) fn is_typo(a: &str, b: &str) -> bool {
    let a = letters(a);
    let b = letters(b);
    let stem = |name: &str| name.replace(|c: char| c.is_ascii_digit(), "");
    let longest = a.len().max(b.len());
    a == b || stem(&a) != stem(&b) && longest - common(&a, &b) <= (longest / 4).min(2)
}

/// Like [`is_typo`], and also for two swapped letters in a short name.
pub(crate) fn is_misspelling(a: &str, b: &str) -> bool {
    let pairs = a.bytes().zip(b.bytes()).skip_while(|(x, y)| x == y);
    let is_swap = match pairs.take(2).collect::<Vec<_>>()[..] {
        [(w, x), (y, z)] => (w, x) == (z, y) && w.is_ascii_alphabetic(),
        _ => false,
    };
    is_typo(a, b) || is_swap && a.len() == b.len() && common(a, b) + 2 == a.len()
}

/// Whether one name is the other with a word added, as `cache-old` and `cache`.
pub(crate) fn extends(a: &str, b: &str) -> bool {
    let longer = |long: &str, short: &str| {
        long.strip_prefix(short)
            .is_some_and(|rest| rest.starts_with('-'))
            || long
                .strip_suffix(short)
                .is_some_and(|rest| rest.ends_with('-'))
    };
    longer(a, b) || longer(b, a)
}

/// Returns the letters and digits of a name, in lower case.
pub(crate) fn letters(name: &str) -> String {
    let kept = name.chars().filter(char::is_ascii_alphanumeric);
    kept.map(|c| c.to_ascii_lowercase()).collect()
}

/// Returns the number of bytes in the common prefix and suffix of two names.
fn common(a: &str, b: &str) -> usize {
    let head = a.bytes().zip(b.bytes()).take_while(|(x, y)| x == y).count();
    let ends = a.bytes().rev().zip(b.bytes().rev());
    let tail = ends.take_while(|(x, y)| x == y).count();
    (head + tail).min(a.len().min(b.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_differences_are_typos_and_siblings_are_not() {
        assert!(is_typo("order_service", "OrderService"));
        assert!(is_typo("postgress", "postgres"));
        assert!(!is_typo("shopping", "billing"));
        assert!(!is_typo("worker-1", "worker-2"));
        assert!(!is_typo("db", "mq"));
        assert!(is_misspelling("wbe", "web") && !is_misspelling("wbe", "wet"));
    }
}
