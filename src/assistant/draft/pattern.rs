//! Turns a quote into a regular expression that also matches the next occurrence of its message.

/// Characters that separate words, besides white space. They stay in the expression.
const SEPARATORS: &str = "\"'`,;=()[]{}|";
/// The words of a date.
const CALENDAR: &str =
    "Mon Tue Wed Thu Fri Sat Sun Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec";
/// The words in which Kubernetes reports that something fails, whatever the cause is.
const COMMON: &str = "a an and at availability back-off backoff been code connect connection \
    container containers context crashloopbackoff deadline deployment dial does errimagepull error \
    exceeded exit failed fatal for get has have http image imagepullbackoff in is job limit liveness \
    message minimum not of out pod probe progressing pull pulling reached readiness ready reason \
    refused replicaset restarting specified startup status statuscode tcp terminated the timed to \
    unhealthy unready waiting warning with";
/// An expression with fewer other words, or fewer letters in them, would match other faults.
const MIN_WORDS: usize = 2;
const MIN_LETTERS: usize = 12;
/// Number of labels that may precede a message, as in `Warning Failed: message: …`.
const MAX_LABELS: usize = 2;

/// A part of a line.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Part<'a> {
    Word(&'a str),
    /// A word that differs between occurrences: a time, an address, an ID or a name.
    Variable,
    Space,
    Separator(&'a str),
}

/// Returns the expressions for one line of a quote, the longest first. The later ones lack a leading
/// label, which the evidence may have put before the message. `names` are variable too.
pub(super) fn expressions(line: &str, names: &[&str]) -> Vec<String> {
    let after_labels = line.match_indices(": ").map(|(at, _)| &line[at + 2..]);
    let texts = std::iter::once(line).chain(after_labels);
    let mut all: Vec<String> = texts.filter_map(|text| expression(text, names)).collect();
    all.dedup();
    all.truncate(1 + MAX_LABELS);
    all
}

fn expression(text: &str, names: &[&str]) -> Option<String> {
    let mut parts = parts(text, names);
    parts.dedup_by(|a, b| (*a, *b) == (Part::Space, Part::Space));
    let letters = |part: &Part<'_>| match part {
        Part::Word(word) => word.chars().filter(|c| c.is_alphabetic()).count(),
        _ => 0,
    };
    let first = parts.iter().position(|part| letters(part) > 0)?;
    let last = parts
        .iter()
        .rposition(|part| matches!(part, Part::Word(_)))?;
    let parts = &parts[first..=last];
    let telling = parts.iter().filter(|part| !is_common(part)).map(letters);
    let telling: Vec<usize> = telling.filter(|letters| *letters > 0).collect();
    let is_specific = telling.len() >= MIN_WORDS && telling.iter().sum::<usize>() >= MIN_LETTERS;
    let render = |part: &Part<'_>| match part {
        Part::Word(text) | Part::Separator(text) => regex::escape(text),
        Part::Variable => r"\S+".into(),
        Part::Space => r"\s+".into(),
    };
    is_specific.then(|| parts.iter().map(render).collect())
}

fn parts<'a>(text: &'a str, names: &[&str]) -> Vec<Part<'a>> {
    let is_boundary = |c: char| c.is_whitespace() || SEPARATORS.contains(c);
    let mut parts = Vec::new();
    for chunk in text.split_inclusive(is_boundary) {
        let (word, boundary) = chunk.split_at(chunk.trim_end_matches(is_boundary).len());
        match word {
            "" => {}
            _ if is_variable(word, names) => parts.push(Part::Variable),
            _ => parts.push(Part::Word(word)),
        }
        match boundary {
            "" => {}
            _ if boundary.trim().is_empty() => parts.push(Part::Space),
            _ => parts.push(Part::Separator(boundary)),
        }
    }
    parts
}

fn is_common(part: &Part<'_>) -> bool {
    let Part::Word(word) = part else {
        return false;
    };
    let bare = word.trim_end_matches([':', '.']);
    let mut common = COMMON.split(' ');
    common.any(|common| common.eq_ignore_ascii_case(bare))
}

fn is_variable(word: &str, names: &[&str]) -> bool {
    let bare = word.trim_end_matches([':', '.']);
    let is_placeholder = word.contains("***") || word.contains("<*>");
    let is_number = word.bytes().any(|byte| byte.is_ascii_digit()) && !is_error_code(bare);
    let is_name = bare
        .split('/')
        .any(|part| !part.is_empty() && names.contains(&part));
    is_placeholder || is_number || is_name || CALENDAR.split(' ').any(|name| name == word)
}

/// Whether a word is a code such as `ORA-00942`, which tells one fault from another.
fn is_error_code(word: &str) -> bool {
    let prefix = word.trim_end_matches(|c: char| c.is_ascii_digit());
    let prefix = prefix.trim_end_matches(['-', '_']);
    prefix.len() >= 2 && prefix.bytes().all(|byte| byte.is_ascii_uppercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn matches(quote: &str, line: &str) -> bool {
        let first = expressions(quote, &["shop"]).remove(0);
        regex::Regex::new(&first).unwrap().is_match(line)
    }

    #[test]
    fn times_numbers_and_names_may_differ() {
        let quote = "Jan 3 10:00:01 FATAL shop: index (v41) at 10.0.0.7:80 needs a rebuild [***]";
        let next = "Feb 9 07:12:44 FATAL blog: index (v7) at 10.9.0.1:81  needs a rebuild [x]";
        assert!(matches(quote, quote) && matches(quote, next));
        assert!(!matches(quote, &next.replace("rebuild", "restart")));
    }

    #[test]
    fn an_error_code_may_not_differ() {
        let quote = "query failed with ORA-00942: giving up";
        assert!(!matches(quote, "query failed with ORA-01017: giving up"));
    }

    #[test]
    fn a_short_quote_gives_no_expression() {
        assert!(expressions("exit code 1", &[]).is_empty());
        assert!(expressions("12:00:01 10.0.0.1 ***", &[]).is_empty());
    }

    #[test]
    fn a_report_that_fits_any_cause_gives_no_expression() {
        for quote in [
            "Warning BackOff: Back-off restarting failed container application in pod web-7d_shop",
            "Back-off pulling image \"registry.example/library/server\"",
            "Readiness probe failed: dial tcp 10.0.0.7:80: connect: connection refused",
            "Deployment does not have minimum availability.",
        ] {
            assert!(expressions(quote, &[]).is_empty(), "{quote}");
        }
    }

    #[test]
    fn a_label_can_be_left_out() {
        let all = expressions("message: cannot lock the cache", &[]);
        assert_eq!(all[1], r"cannot\s+lock\s+the\s+cache");
    }
}
