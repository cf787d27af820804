//! Validates names and values as the API server would.

use super::ScaffoldError;
use crate::domain::{Quantity, is_dns_label};

/// The form that a value must have.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Syntax {
    /// An RFC 1035 label, which a Service's name must be.
    Name,
    /// An RFC 1123 label, such as a namespace.
    Label,
    /// An RFC 1123 subdomain: a host, or the name of most objects.
    Subdomain,
    Image,
    /// A path in a container or in a URL.
    AbsolutePath,
    /// A path below a directory of the repository, which a shell needs no quotes for.
    Path,
    /// The name of an environment variable.
    Variable,
    /// The size of a volume.
    Bytes,
    /// A Git URL or revision.
    Word,
}

impl Syntax {
    /// Checks a value. `origin` is the option or the field that it came from.
    pub(crate) fn check<'a>(
        self,
        origin: &'static str,
        text: &'a str,
    ) -> Result<&'a str, ScaffoldError> {
        let expected = self.expected();
        let error = ScaffoldError::Invalid { origin, expected };
        self.accepts(text).then_some(text).ok_or(error)
    }

    /// Checks a value if there is one.
    pub(super) fn check_optional<'a>(
        self,
        origin: &'static str,
        text: Option<&'a str>,
    ) -> Result<Option<&'a str>, ScaffoldError> {
        text.map(|text| self.check(origin, text)).transpose()
    }

    pub(super) fn accepts(self, text: &str) -> bool {
        match self {
            Self::Name => is_dns_label(text) && text.starts_with(|c: char| c.is_ascii_lowercase()),
            Self::Label => is_dns_label(text),
            Self::Subdomain => text.len() <= 253 && text.split('.').all(is_dns_label),
            Self::Image => {
                let is_alphanumeric = |c: char| c.is_ascii_alphanumeric();
                consists_of(text, "._-/:@")
                    && text.starts_with(is_alphanumeric)
                    && text.ends_with(is_alphanumeric)
                    && !text.contains("//")
            }
            Self::AbsolutePath => {
                text.starts_with('/')
                    && text.chars().all(|c| c.is_ascii_graphic())
                    && !text.split('/').any(|part| part == "..")
            }
            Self::Path => {
                consists_of(text, "._-/")
                    && !text.starts_with(['/', '-'])
                    && !text.split('/').any(|part| ["..", ".git"].contains(&part))
            }
            Self::Variable => {
                consists_of(text, "_") && !text.starts_with(|c: char| c.is_ascii_digit())
            }
            Self::Bytes => text
                .parse()
                .is_ok_and(|size: Quantity| size >= Quantity::whole(1 << 20)),
            Self::Word => {
                !text.is_empty() && !text.contains(|c: char| c.is_whitespace() || c.is_control())
            }
        }
    }

    const fn expected(self) -> &'static str {
        match self {
            Self::Name => {
                "up to 63 lower-case letters, digits and `-`, starting with a letter and not ending with `-`"
            }
            Self::Label => "up to 63 lower-case letters, digits and `-`, with no `-` at either end",
            Self::Subdomain => "a DNS name in lower case, such as `name` or `name.example.com`",
            Self::Image => "an image reference, such as `registry.example/app:1.2`",
            Self::AbsolutePath => "a path that starts with `/`, without spaces or `..`",
            Self::Path => "a relative path of letters, digits, `.`, `_` and `-`, without `..`",
            Self::Variable => "the name of an environment variable, such as `API_KEY`",
            Self::Bytes => "a size of at least 1Mi, such as `10Gi`",
            Self::Word => "text without spaces",
        }
    }
}

/// Whether a text is not empty and has only ASCII letters, digits and the `extra` characters.
fn consists_of(text: &str, extra: &str) -> bool {
    !text.is_empty()
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || extra.contains(c))
}

/// Quotes a word for a shell.
pub(super) fn quoted(word: &str) -> String {
    if consists_of(word, "._-/:=,@+") {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}
