//! Matches typed flags against the flags in the catalog.

/// A flag and the word after it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Flag<'w> {
    /// The flag as typed: `--force`, `-fdx`, `--dry-run=client`.
    pub text: &'w str,
    /// The next word.
    pub next: Option<&'w str>,
    /// Whether the next word is the flag's value.
    pub takes_value: bool,
}

impl<'w> Flag<'w> {
    /// The text before `=`.
    pub(crate) fn name(&self) -> &'w str {
        self.text.split('=').next().unwrap_or(self.text)
    }

    /// Returns the flag's value, from after `=` or from the next word.
    pub(crate) fn value(&self) -> Option<&'w str> {
        match self.text.split_once('=') {
            Some((_, value)) => Some(value),
            None if self.takes_value => self.next,
            None => None,
        }
    }

    /// Returns the letters of a short flag or of a bundle such as `-fdx`.
    pub(crate) fn letters(&self) -> Option<&'w str> {
        self.text
            .strip_prefix('-')
            .filter(|rest| !rest.starts_with('-'))
    }

    /// Whether this may be the wanted flag (`--force`, `-o delete`). Used for dangerous flags, so a
    /// letter counts anywhere in a bundle.
    pub(crate) fn may_be(&self, wanted: &str, bundles: bool) -> bool {
        let (name, value) = split_entry(wanted);
        match value {
            // also matches `-odelete`
            Some(value) => {
                let joined = self.letters().zip(letter(name));
                (self.name() == name && self.value() == Some(value))
                    || joined.is_some_and(|(letters, c)| letters.ends_with(&format!("{c}{value}")))
            }
            // `--force=false` and `--remove 0` turn the flag off
            None if self.name() == name => self.value().is_none_or(|value| !is_off(value)),
            None => {
                bundles
                    && letter(name).is_some_and(|letter| {
                        self.letters()
                            .is_some_and(|letters| letters.contains(letter))
                    })
            }
        }
    }

    /// Whether this is certainly the wanted flag. Used for read-only flags, so a letter does not
    /// count if it may be the value of an earlier one.
    pub(crate) fn is_certainly(
        &self,
        wanted: &str,
        bundles: bool,
        takes_value: impl Fn(&str) -> bool,
    ) -> bool {
        let (name, value) = split_entry(wanted);
        match value {
            Some(value) => self.name() == name && self.value() == Some(value),
            None if self.name() == name => !self.is_off(),
            None => {
                let bundle = self.letters().filter(|letters| {
                    bundles && letters.chars().all(|c| c.is_ascii_alphabetic()) && letters.len() > 1
                });
                let parts = letter(name).zip(bundle);
                parts
                    .and_then(|(letter, all)| all.split_once(letter))
                    .is_some_and(|(before, _)| {
                        !before
                            .chars()
                            .any(|other| takes_value(&format!("-{other}")))
                    })
            }
        }
    }

    /// Whether its value, or the next word, turns it off.
    pub(crate) fn is_off(&self) -> bool {
        let value = self.joined_value().or(self.next);
        value.is_some_and(is_off)
    }

    /// Whether it has no value, a true value, or a dry-run mode.
    pub(crate) fn is_on(&self) -> bool {
        const ON: [&str; 6] = ["true", "1", "yes", "on", "client", "server"];
        let joined = self.joined_value().or_else(|| self.value());
        !self.is_off() && joined.is_none_or(|value| ON.contains(&value))
    }

    fn joined_value(&self) -> Option<&'w str> {
        self.text.split_once('=').map(|(_, value)| value)
    }
}

/// Splits a catalog entry such as `-o delete` into the flag and its required value.
fn split_entry(wanted: &str) -> (&str, Option<&str>) {
    match wanted.split_once(' ') {
        Some((name, value)) => (name, Some(value)),
        None => (wanted, None),
    }
}

/// The letter of a short flag.
fn letter(name: &str) -> Option<char> {
    let mut letters = name.strip_prefix('-')?.chars();
    let first = letters.next().filter(|first| *first != '-')?;
    letters.next().is_none().then_some(first)
}

fn is_off(value: &str) -> bool {
    matches!(
        value.to_lowercase().as_str(),
        "false" | "f" | "0" | "no" | "none" | "off"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn flag<'w>(text: &'w str, next: Option<&'w str>) -> Flag<'w> {
        Flag {
            text,
            next,
            takes_value: false,
        }
    }

    #[test]
    fn a_read_only_flag_is_not_confused_with_a_value() {
        let takes_value = |name: &str| name == "-S";
        let is_test_flag = |text: &str| flag(text, None).is_certainly("-t", true, takes_value);
        assert!(is_test_flag("-t") && is_test_flag("-ft") && is_test_flag("-vtf"));
        assert!(
            !is_test_flag("-St")
                && !is_test_flag("-Stag=t")
                && !is_test_flag("--test")
                && !is_test_flag("-f")
        );
        assert!(!flag("-ft", None).is_certainly("-t", false, takes_value));
    }

    #[test]
    fn a_dry_run_can_be_cancelled() {
        assert!(flag("--dry-run", None).is_on());
        assert!(flag("--dry-run=client", None).is_on());
        assert!(flag("--dry-run", Some("tank")).is_on());
        assert!(!flag("--dry-run=none", None).is_on());
        assert!(!flag("--dry-run=often", None).is_on());
        assert!(!flag("--dry-run", Some("0")).is_on());
    }

    #[test]
    fn a_dangerous_letter_is_found_anywhere_in_a_bundle() {
        assert!(flag("-Fduv", None).may_be("-F", true));
        assert!(!flag("-Fduv", None).may_be("-F", false));
        assert!(!flag("--force=false", None).may_be("--force", false));
        let delete_op = Flag {
            text: "-o",
            next: Some("delete"),
            takes_value: true,
        };
        assert!(delete_op.may_be("-o delete", false) && !delete_op.may_be("-o show", false));
        assert!(flag("-odelete", None).may_be("-o delete", false));
    }
}
