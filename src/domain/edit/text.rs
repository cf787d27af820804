//! Replaces text within a string, such as a file in a ConfigMap.

/// Returns `text` with the last `old` of every `within` replaced by `new`, or `None` if it has no
/// `within`. A part of a longer word does not count, and neither does text that is replaced already.
pub(crate) fn replace_within(text: &str, within: &str, old: &str, new: &str) -> Option<String> {
    if within.is_empty() {
        return None;
    }
    let (head, tail) = within.rsplit_once(old)?;
    let replacement = format!("{head}{new}{tail}");
    let is_replaced = |at: usize| {
        let mut offsets = replacement.match_indices(within);
        replacement != within
            && offsets.any(|(offset, _)| {
                let rest = at.checked_sub(offset).and_then(|start| text.get(start..));
                rest.is_some_and(|rest| rest.starts_with(&replacement))
            })
    };
    let mut result = String::new();
    let mut copied = 0;
    for (at, _) in text.match_indices(within) {
        let end = at + within.len();
        if !splits_word(text, at) && !splits_word(text, end) && !is_replaced(at) {
            result += &text[copied..at];
            result += &replacement;
            copied = end;
        }
    }
    (copied > 0).then(|| result + &text[copied..])
}

fn splits_word(text: &str, at: usize) -> bool {
    let in_word = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-');
    text[..at].ends_with(in_word) && text[at..].starts_with(in_word)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_words_are_replaced() {
        let replaced = replace_within("db:80 db:8080 my-db:80 db:80", "db:80", "80", "81");
        assert_eq!(replaced.unwrap(), "db:81 db:8080 my-db:80 db:81");
        assert_eq!(replace_within("db:8080", "db:80", "80", "8080"), None);
    }

    #[test]
    fn text_is_not_replaced_twice() {
        assert_eq!(replace_within("db.shop", "db", "db", "db.shop"), None);
        assert_eq!(replace_within("tcp://db", "db", "db", "tcp://db"), None);
    }
}
