//! Prepares text from a server or a URL for the log file.

use std::fmt::Display;

use super::masking::masked;

/// Masks secrets, and removes the user info and the query string of every URL. A user name alone
/// can be a credential, as in `https://TOKEN@github.com`.
///
/// Log the result with `?`, which escapes control characters.
pub(crate) fn redacted(text: impl Display) -> String {
    let text = text.to_string();
    let mut parts = text.split("://");
    let mut out = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let end = part.find(|c: char| c == '"' || c.is_whitespace());
        let (url, rest) = part.split_at(end.unwrap_or(part.len()));
        let authority = url.split('/').next().unwrap_or_default();
        let host = authority.rfind('@').map_or(0, |at| at + 1);
        out.extend(["://", without_query(&url[host..]), rest]);
    }
    masked(&out)
}

/// Returns a path or URL without its query string.
pub(crate) fn without_query(path: &str) -> &str {
    path.split('?').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn user_info_queries_and_named_secrets_are_removed() {
        for (text, expected) in [
            (
                "https://ghp_1@git.lab/a.git failed",
                "https://git.lab/a.git failed",
            ),
            ("https://me:p@ss@pve:8006", "https://pve:8006"),
            (
                r#"Get "https://s3/b?sig=1": EOF"#,
                r#"Get "https://s3/b": EOF"#,
            ),
            ("bad token=abc here", "bad token=*** here"),
            ("no quorum? ask root@pam", "no quorum? ask root@pam"),
        ] {
            assert_eq!(redacted(text), expected);
        }
    }
}
