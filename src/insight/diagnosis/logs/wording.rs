//! Finds out from its words what a line says about the program's work.

use std::sync::LazyLock;

use aho_corasick::AhoCorasick;

/// Something that the words of a line can say.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sense {
    /// Something failed.
    Failure,
    /// Storage refuses writes, which no retry cures.
    Unwritable,
    /// A server refused who the client is or what it asked for.
    Rejection,
    /// A peer does not answer.
    Unreachable,
    /// The program will try again.
    Retry,
    /// Something worked.
    Success,
    /// It says nothing about the work: a health check, a visitor's mistake or a tolerated error.
    Noise,
}

/// The phrases of each sense, separated by `|`. They match whole words, in any case.
const PHRASES: [(Sense, &str); 7] = [
    (
        Sense::Failure,
        "error|errno|err|fail|fails|failed|failing|failure|fatal|panic|exception|cannot|can't|\
         can not|couldn't|could not|unable to|denied|not found|no such|not permitted|not allowed|\
         invalid|forbidden|killed|out of memory|oom|segmentation fault|too many|too large|\
         unavailable|rejected|aborted|giving up|gave up|is locked|corrupt|corrupted|bad file|\
         bad gateway|already in use|has expired|not set|is missing|misconf|readonly you|\
         limit exceeded|deadline exceeded|no server available|is down|broken pipe|connection reset",
    ),
    (
        Sense::Unwritable,
        "no space left|read-only file system|disk quota exceeded|disk full|disk is full",
    ),
    (
        Sense::Rejection,
        "authentication failed|authentication required|login failed|access denied for|wrongpass|\
         noauth|noperm|not authorised|not authorized|unauthorized|password mismatch|\
         invalid password|wrong password|invalid credentials|bad user name|permission denied for|\
         no pg_hba.conf entry|does not exist|syntax error at",
    ),
    (
        Sense::Unreachable,
        "refused|econnrefused|etimedout|enotfound|timed out|i/o timeout|unreachable|\
         no route to host|bad address|not resolve|not known|no such host|not connect|\
         cannot connect|can't connect|failed to connect|unable to connect|connection failed|\
         not reachable|no response|is starting up",
    ),
    (
        Sense::Retry,
        "retry|retrying|try again|trying again|attempt|waiting for|not ready|reconnecting",
    ),
    (
        Sense::Success,
        "ok|done|success|successful|successfully|succeeded|complete|completed|finished|processed|\
         served|sent|saved|stored|uploaded|handled|connected|ready|listening|serving|established|\
         recovered|is up|accepting connections",
    ),
    (
        Sense::Noise,
        "kube-probe|elb-healthchecker|googlehc|/healthz|/health|/live|/livez|/ready|/readyz|/metrics|heartbeat|\
         favicon.ico|robots.txt|deprecated|deprecation|deprecationwarning|futurewarning|\
         using default|using defaults|falling back|ignoring|non-fatal|harmless|\
         export traces|export spans|traces export|\
         code 400, message|code 404, message|code 501, message|forbidden by rule|not found: /|\
         tls handshake error|while ssl handshaking|ssl handshake failure|startup packet|\
         unsupported frontend protocol|from client|to client|client prematurely|\
         client closed connection|client sent invalid|socket error on client|\
         due to protocol error|due to malformed packet|brokenpipeerror|connectionreseterror|\
         during processing of request|violates unique constraint",
    ),
];

/// An automaton for all phrases, and the sense of each.
static MATCHER: LazyLock<Option<(AhoCorasick, Vec<Sense>)>> = LazyLock::new(|| {
    let (phrases, senses): (Vec<&str>, Vec<Sense>) = PHRASES
        .iter()
        .flat_map(|(sense, phrases)| phrases.split('|').map(move |phrase| (phrase, *sense)))
        .unzip();
    let mut builder = AhoCorasick::builder();
    let matcher = builder.ascii_case_insensitive(true).build(phrases);
    Some((matcher.ok()?, senses))
});

/// The senses of one line.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Wording(u8);

impl Wording {
    /// Reads a line.
    pub(crate) fn of(line: &str) -> Self {
        let Some((matcher, senses)) = MATCHER.as_ref() else {
            return Self::default();
        };
        let found = matcher.find_overlapping_iter(line).filter_map(|found| {
            let before = &line[..found.start()];
            let after = &line[found.end()..];
            let sense = senses[found.pattern().as_usize()];
            let counts = match sense {
                // These include paths and parts of names.
                Sense::Noise => {
                    line[found.range()].ends_with('/') || !after.starts_with(char::is_alphabetic)
                }
                _ => is_whole(before, after) && !is_negated(before, after),
            };
            counts.then_some(1 << sense as u8)
        });
        Self(found.fold(0, |all, bit| all | bit))
    }

    /// Whether the line has this sense.
    pub(crate) const fn has(self, sense: Sense) -> bool {
        self.0 & (1 << sense as u8) != 0
    }

    /// Whether the line says that something failed, in any way.
    pub(crate) const fn states_failure(self) -> bool {
        self.has(Sense::Failure)
            || self.has(Sense::Unwritable)
            || self.has(Sense::Rejection)
            || self.has(Sense::Unreachable)
    }
}

/// Whether a phrase is no part of a word, a path or a name such as `error.log` or `on-error`.
fn is_whole(before: &str, after: &str) -> bool {
    let joins = |c: char| c.is_alphanumeric() || matches!(c, '_' | '/' | '-');
    let after = after.strip_prefix('.').unwrap_or(after);
    !before.ends_with(joins) && !after.starts_with(joins)
}

/// Whether a phrase is denied or only counted: `no error`, `9 ok, 1 failed`, `failed=2`, `err=nil`.
fn is_negated(before: &str, after: &str) -> bool {
    const EMPTY: [&str; 7] = ["nil", "<nil>", "null", "none", "None", "false", "\"\""];
    let mut words = before.strip_suffix(' ').unwrap_or_default().rsplit(' ');
    let last = words.next().unwrap_or_default();
    let earlier = words.next();
    let is_tally = last.parse::<u32>().is_ok() && earlier.is_some_and(|word| word.ends_with(','));
    let value = after.trim_start_matches('"').strip_prefix([':', '=']);
    let value = value.map(str::trim_start).unwrap_or_default();
    let digits = value.bytes().take_while(u8::is_ascii_digit).count();
    // `failed: 503` gives a reason, `failed=3` a count.
    let is_count = digits > 0 && (!after.starts_with(':') || &value[..digits] == "0");
    matches!(last, "0" | "no" | "No" | "not" | "without")
        || is_tally
        || is_count
        || EMPTY.iter().any(|empty| value.starts_with(empty))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_needs_no_level() {
        for line in [
            "tar: can't open '/backup/a.tgz': Read-only file system",
            "wget: bad address 'api'",
            "job 12 failed.",
            "upload failed: 503",
            "saving...failed",
            "sh: 1: pg_dump: not found",
        ] {
            assert!(Wording::of(line).states_failure(), "{line}");
        }
    }

    #[test]
    fn a_mention_of_errors_is_no_failure() {
        for line in [
            "synced 40 files, 0 failed",
            "batch: 98 ok, 2 failed",
            "processed=10 failed=1 err=<nil>",
            r#"{"msg":"done","error":null}"#,
            "finished with no error",
            "rotating /var/log/error.log",
            "error_rate 0.1, timeout 30s",
        ] {
            assert!(!Wording::of(line).states_failure(), "{line}");
        }
    }
}
