//! The indented `Key: value` lines of which a description consists.

/// A line that is not blank.
#[derive(Clone, Debug)]
pub(super) struct Line {
    pub indent: usize,
    /// The line without its indent.
    pub text: String,
}

impl Line {
    /// The text before the first colon that ends a word, or nothing.
    pub(super) fn key(&self) -> &str {
        let (key, _) = key_and_value(&self.text);
        key
    }

    pub(super) fn value(&self) -> &str {
        let (_, value) = key_and_value(&self.text);
        value
    }
}

/// Splits `Key: value`. Both are empty if the text has no key.
pub(super) fn key_and_value(text: &str) -> (&str, &str) {
    let pair = text.split_once(": ");
    let pair = pair.or_else(|| Some((text.strip_suffix(':')?, "")));
    pair.map_or(("", ""), |(key, value)| (key, value.trim()))
}

/// Whether a value is more than one of the placeholders for "nothing".
pub(super) fn is_set(value: &str) -> bool {
    !matches!(value, "" | "<none>" | "<unset>" | "<nil>" | "<unknown>")
}

/// A line and the more deeply indented lines that follow it. The default stands for a missing one.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Entry<'a> {
    /// The whole line.
    pub text: &'a str,
    pub key: &'a str,
    pub value: &'a str,
    pub body: &'a [Line],
}

impl<'a> Entry<'a> {
    /// The entry that holds all lines of an object.
    pub(super) fn root(body: &'a [Line]) -> Self {
        Self {
            body,
            ..Self::default()
        }
    }

    pub(super) fn children(self) -> impl Iterator<Item = Self> {
        let mut rest = self.body;
        std::iter::from_fn(move || {
            let (first, others) = rest.split_first()?;
            let deeper = others.iter().take_while(|line| line.indent > first.indent);
            let (body, after) = others.split_at(deeper.count());
            rest = after;
            Some(Self {
                text: &first.text,
                key: first.key(),
                value: first.value(),
                body,
            })
        })
    }

    pub(super) fn has(self, key: &str) -> bool {
        self.children().any(|child| child.key == key)
    }

    pub(super) fn child(self, key: &str) -> Self {
        self.child_of(&[key])
    }

    /// The child under one of the names that a field has had.
    pub(super) fn child_of(self, keys: &[&str]) -> Self {
        let found = self.children().find(|child| keys.contains(&child.key));
        found.unwrap_or_default()
    }

    /// The value of a child, unless it is missing or a placeholder.
    pub(super) fn get(self, key: &str) -> Option<&'a str> {
        Some(self.child(key).value).filter(|value| is_set(value))
    }

    pub(super) fn number(self, key: &str) -> Option<i32> {
        self.get(key)?.parse().ok()
    }

    pub(super) fn flag(self, key: &str) -> bool {
        self.child(key).value.eq_ignore_ascii_case("true")
    }

    /// The items of a list that has one on each line.
    pub(super) fn items(self) -> impl Iterator<Item = &'a str> {
        let further = self.body.iter().map(|line| line.text.as_str());
        let all = std::iter::once(self.value).chain(further);
        all.filter(|item| is_set(item))
    }

    /// The items of a list that may also be in brackets, or separated by commas or spaces.
    pub(super) fn words(self) -> impl Iterator<Item = &'a str> {
        let words = self
            .items()
            .flat_map(|item| item.split([',', ' ', '[', ']']));
        words.filter(|word| !word.is_empty())
    }
}

/// Removes the first word from a text and returns it.
pub(super) fn take_word<'a>(text: &mut &'a str) -> &'a str {
    let trimmed = text.trim_start();
    let (word, rest) = trimmed.split_once(' ').unwrap_or((trimmed, ""));
    *text = rest.trim_start();
    word
}

/// The text between two marks.
pub(super) fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    let (_, rest) = text.split_once(start)?;
    rest.split_once(end).map(|(inner, _)| inner)
}

/// The number before a word, as in `3 desired | 2 updated`.
pub(super) fn count(text: &str, word: &str) -> Option<i32> {
    let (before, _) = text.split_once(word)?;
    before.split_whitespace().next_back()?.parse().ok()
}
