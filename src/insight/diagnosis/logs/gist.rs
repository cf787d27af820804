//! Shortens an error to the part that decides.

use std::sync::LazyLock;

use crate::{insight::diagnosis::LazyRegex, mask::Masked};

/// Matches UUIDs, hashes and lists of a user's groups.
static IDS: LazyLock<LazyRegex> = LazyLock::new(|| {
    LazyRegex::built_in(
        r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{24,}|\(groups=\[[^\]]*\]\)".into(),
    )
});
/// Matches the start of the reason in a refusal, which a list of further reasons may follow.
static REFUSAL: LazyLock<LazyRegex> = LazyLock::new(|| {
    LazyRegex::built_in(r#"[\w.][^ ]*: Invalid value|[Uu]ser \\?"[^ ]+ (?:cannot|… is attempting)|violates PodSecurity"#.into())
});

/// Returns an error in about `max` characters. It drops payloads and ids first, then the errors
/// that wrap the innermost one.
pub(crate) fn gist(error: &str, max: usize) -> String {
    let fits = |text: &str| text.chars().nth(max).is_none();
    if fits(error) {
        return error.into();
    }
    // A secret that is cut in two cannot be recognized.
    let mut text = Masked::message(error).to_string();
    if text.starts_with('{') || text.contains("level=") {
        text = super::line::message(&text);
    }
    text = super::echo::without_payloads(&text);
    text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    if let Some(ids) = IDS.get() {
        text = ids.replace_all(&text, "…").into_owned();
    }
    if fits(&text) {
        return text;
    }
    let refusal = REFUSAL.get().and_then(|pattern| pattern.find(&text));
    let start = refusal.map_or_else(|| innermost(&text, max), |found| found.start());
    let lead = if start > 0 { "… " } else { "" };
    let kept = &text[start..];
    match kept.char_indices().nth(max) {
        Some((end, _)) => format!("{lead}{} …", &kept[..kept[..end].rfind(' ').unwrap_or(end)]),
        None => format!("{lead}{kept}"),
    }
}

/// Returns where the errors at the end of a chain start that fit into `max` bytes.
fn innermost(text: &str, max: usize) -> usize {
    let after = |mark: &'static str| text.match_indices(mark).map(move |(at, _)| at + mark.len());
    let fits = |at: &usize| text.len() - at <= max;
    match after(": ").find(fits) {
        // A bare `EOF` needs the words before it.
        Some(at) if text.len() - at < max / 3 => after(" ").find(fits).unwrap_or(at),
        Some(at) => at,
        None => after(": ").last().unwrap_or_default(),
    }
}

#[cfg(test)]
mod tests {
    use super::gist;

    #[test]
    fn ids_go_first_and_then_the_wrappers() {
        let error = format!(
            "cannot set up sandbox {}: plugin failed: no address is left",
            "0a".repeat(32)
        );
        assert_eq!(gist(&error, 200), error);
        assert_eq!(
            gist(&error, 70),
            "cannot set up sandbox …: plugin failed: no address is left"
        );
        assert_eq!(gist(&error, 40), "… plugin failed: no address is left");
        assert_eq!(gist("größer als erlaubt", 12), "größer als …");
    }

    #[test]
    fn a_refusal_keeps_its_reason() {
        let others = "provider \"x\": Forbidden: not usable, ".repeat(9);
        for reason in [
            ".containers[0].runAsUser: Invalid value: 0",
            "User \"a\" cannot list resource \"pods\"",
        ] {
            let short = gist(&format!("is forbidden: [{others}{reason}, {others}]"), 60);
            assert!(
                short.starts_with(&format!("… {reason}")) && short.len() < 70,
                "{short}"
            );
        }
    }
}
