//! Names, UIDs and hashes that look like real ones and are the same in every run.

/// Returns a UID that depends only on `number`, so that runs are repeatable.
pub(crate) fn uid(number: u64) -> String {
    let mixed = number.wrapping_mul(0x9E37_79B9_7F4A_7C15);
    format!(
        "{:08x}-{:04x}-4{:03x}-8{:03x}-{:012x}",
        mixed >> 32,
        (mixed >> 16) & 0xffff,
        mixed & 0xfff,
        (mixed >> 4) & 0xfff,
        number
    )
}

/// Returns a deterministic hash of a string.
pub(crate) fn digest(text: &str) -> u64 {
    text.bytes().fold(1_469_598_103_934_665_603, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(1_099_511_628_211)
    })
}

/// Letters and digits that cannot form words.
const SAFE: &[u8; 27] = b"bcdfghjklmnpqrstvwxz2456789";

/// Returns a five-character suffix like those that Kubernetes appends to generated names.
pub(crate) fn name_suffix(number: u64) -> String {
    let mut rest = number.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 16;
    (0..5)
        .map(|_| {
            let at = usize::try_from(rest % SAFE.len() as u64).unwrap_or_default();
            rest /= SAFE.len() as u64;
            char::from(SAFE[at])
        })
        .collect()
}

/// Returns a template's hash as Kubernetes puts it in names: decimal digits mapped to safe
/// characters.
pub(crate) fn template_hash(template: &str) -> String {
    let short = digest(template) & u64::from(u32::MAX);
    short
        .to_string()
        .bytes()
        .map(|digit| char::from(SAFE[usize::from(digit) % SAFE.len()]))
        .collect()
}
