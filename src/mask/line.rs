//! Splits one line of a configuration file, whichever its language.

use super::value::quoted;
use crate::domain::secret_patterns::{Sensitivity, has_word};

/// The levels that precede a message in a log.
const LEVELS: &str = "TRACE DEBUG INFO NOTICE WARN WARNING ERROR FATAL DBG INF WRN ERR";

/// A key and its value: `a: b`, `"a": b`, `a = b` or `<a>b</a>`.
#[derive(Clone, Copy)]
pub(super) struct Entry<'a> {
    pub key: &'a str,
    /// With the spaces around it. It is `>` in XML.
    pub separator: &'a str,
    pub value: &'a str,
}

impl<'a> Entry<'a> {
    pub(super) fn parse(content: &'a str) -> Option<Self> {
        let is_name = |c: char| c.is_alphanumeric() || "_-./$@ []".contains(c);
        if let Some(element) = content.strip_prefix('<') {
            let (key, rest) = element.split_once('>')?;
            let value = rest.split_once("</").map_or(rest, |(value, _)| value);
            let is_plain = key.chars().all(is_name) && !key.contains(['/', ' ']);
            return (is_plain && !value.contains('<')).then_some(Self {
                key,
                separator: ">",
                value,
            });
        }
        let (key, rest) = match quoted(content, 0) {
            Some(key) => (&content[key.clone()], content.get(key.end + 1..)?),
            None => {
                let key = content[..content.find(|c| !is_name(c))?].trim_end();
                (key, &content[key.len()..])
            }
        };
        let value = match rest.trim_start().split_at_checked(1)? {
            (":", value) if value.is_empty() || value.starts_with([' ', '\t', '"', '[', '{']) => {
                value
            }
            ("=", value) if !value.starts_with('=') => value.strip_prefix('>').unwrap_or(value),
            _ => return None,
        };
        let value = value.trim_start();
        (!key.is_empty()).then(|| Self {
            key,
            separator: &rest[..rest.len() - value.len()],
            value: if value.starts_with("# ") { "" } else { value },
        })
    }

    /// Whether the value is on the deeper lines, as a YAML block scalar.
    pub(super) fn opens_block(self) -> bool {
        let indicator = self.value.rsplit(' ').next().unwrap_or_default();
        let is_tagged = self.value.starts_with(['!', '&']) || indicator == self.value;
        let modifiers = indicator.strip_prefix(['|', '>']);
        is_tagged
            && modifiers
                .is_some_and(|modifiers| modifiers.chars().all(|c| "+-123456789".contains(c)))
    }
}

/// Returns where the content of a line starts, after the marks of a diff and of a list.
pub(super) fn column(line: &str) -> usize {
    let mut rest = line.strip_prefix('+').unwrap_or(line).trim_start();
    while let Some(item) = rest.strip_prefix("- ") {
        rest = item.trim_start();
    }
    line.len() - rest.len()
}

/// Returns the column of the dash that starts an item of a list, which a diff's mark does not.
pub(super) fn dash(margin: &str) -> Option<usize> {
    let mut dashes = margin.match_indices("- ").map(|(at, _)| at);
    dashes.find(|at| !margin[at + 2..].starts_with(' ') || *at > 0)
}

/// Returns a line of a log without its time and level.
pub(super) fn without_prefix(mut line: &str) -> &str {
    while let Some((word, rest)) = line.split_once(' ') {
        let is_time = word.starts_with(|c: char| c.is_ascii_digit())
            && word.contains([':', '-', '/'])
            && word
                .chars()
                .all(|c| c.is_ascii_digit() || "TZ:.,+-/".contains(c));
        let is_tag = word.starts_with('[') && word.ends_with(']');
        if !(is_time || is_tag || has_word(LEVELS, word.trim_end_matches(':'))) {
            break;
        }
        line = rest;
    }
    line
}

/// Returns a value without its quotes, and without the punctuation or comment after it.
pub(super) fn scalar(value: &str) -> &str {
    match quoted(value, 0) {
        Some(inside) => &value[inside],
        None => {
            let value = value.split_once(" # ").map_or(value, |(value, _)| value);
            value.trim_end().trim_end_matches([',', ';'])
        }
    }
}

/// Returns the name in `[name]` or `[[name]]`.
pub(super) fn section(content: &str) -> Option<&str> {
    let name = content.strip_prefix('[')?.strip_suffix(']')?;
    let name = name.trim_matches(['[', ']']);
    let is_name = |c: char| c.is_alphanumeric() || "_-.: ".contains(c);
    name.chars().all(is_name).then_some(name)
}

/// Returns the password in a line of `.pgpass`, or of PgBouncer's list of users.
pub(super) fn listed_password(content: &str) -> Option<&str> {
    let pgpass = || {
        let mut fields = content.splitn(5, ':');
        let mut next = || fields.next().filter(|field| !field.is_empty());
        let [host, port, database, user] = [next()?, next()?, next()?, next()?];
        let is_port = port == "*" || port.parse::<u16>().is_ok_and(|port| port >= 1000);
        let is_address = database.len() <= 4 && u16::from_str_radix(user, 16).is_ok();
        let is_name = |field: &&str| !field.contains([' ', '"', '=']);
        if is_port && !is_address && [host, database, user].iter().all(is_name) {
            next()
        } else {
            None
        }
    };
    let user_list = || {
        let (user, rest) = content.strip_prefix('"')?.split_once('"')?;
        let password = rest.strip_prefix([' ', '\t'])?.trim_start();
        let password = password.strip_prefix('"')?.strip_suffix('"')?;
        let is_pair = !user.contains([' ', '$', '/']) && !password.contains("\" \"");
        is_pair.then_some(password)
    };
    let password = pgpass().or_else(user_list);
    password.filter(|password| Sensitivity::Secret.hides(password))
}
