//! "Seen before": entries of PROGRESS.md and of the journal that share keywords with a cause.

use std::collections::BTreeSet;

use super::{EntryKind, Journal, Record};
use crate::{domain::Time, text_file};

/// Maximum number of matches returned for one problem, newest first.
const MAX_MATCHES: usize = 3;
/// Minimum total weight of shared keywords for a line to match.
const MIN_SCORE: usize = 4;

/// A searchable history of past actions and incidents, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    lines: Vec<Line>,
}

#[derive(Clone, Debug)]
struct Line {
    /// Index of the entry; a PROGRESS.md entry has one line per sub-bullet.
    entry: usize,
    text: String,
    keywords: BTreeSet<String>,
    /// The latest possible time of the entry; `None` if its date cannot be parsed.
    at: Option<Time>,
}

impl History {
    /// Builds the history from the text of PROGRESS.md and the journal entries. Glass and intent
    /// entries are skipped, because they add nothing to the outcomes.
    pub(crate) fn new(progress: &str, entries: &[Record]) -> Self {
        let outcomes = entries
            .iter()
            .filter(|record| record.kind == EntryKind::Outcome && !record.command.is_empty())
            .map(|record| {
                let day = record.at.split('T').next().unwrap_or_default();
                let text = format!("journal: [{day}] {} - {}", record.command, record.result);
                (vec![text], record.at.parse().ok())
            });
        let lines = progress_entries(progress)
            .into_iter()
            .chain(outcomes)
            .enumerate()
            .flat_map(|(entry, (texts, at))| {
                texts.into_iter().map(move |text| Line {
                    entry,
                    keywords: keywords(&text).collect(),
                    text,
                    at,
                })
            })
            .collect();
        Self { lines }
    }

    /// Reads the journal and, if configured, PROGRESS.md. An unreadable file counts as empty; the
    /// subcommands for that file report the error.
    pub(crate) fn read(progress: Option<&std::path::Path>, journal: &Journal) -> Self {
        let text = progress
            .and_then(|path| text_file::read(path).ok())
            .unwrap_or_default();
        Self::new(&text, &journal.entries().unwrap_or_default())
    }

    /// The entries from before a time that share keywords with a text, newest first. Each is
    /// represented by its best-matching line.
    pub(crate) fn like(&self, text: &str, before: Time) -> Vec<String> {
        let query: BTreeSet<String> = keywords(text).collect();
        let score = |line: &Line| {
            let shared = || line.keywords.intersection(&query);
            let total: usize = shared().map(|word| weight(word)).sum();
            (shared().count() >= 2 && total >= MIN_SCORE).then_some(total)
        };
        self.lines
            .chunk_by(|a, b| a.entry == b.entry)
            .rev()
            .filter_map(|entry| {
                // Reversed, so that the earliest line wins a tie.
                let lines = entry
                    .iter()
                    .rev()
                    .filter(|line| line.at.is_none_or(|at| at < before));
                let scored = lines.filter_map(|line| Some((score(line)?, line)));
                scored.max_by_key(|(score, _)| *score)
            })
            .take(MAX_MATCHES)
            .map(|(_, line)| line.text.clone())
            .collect()
    }
}

/// The entries of PROGRESS.md, each as its lines and the end of its day. The first line is the
/// dated heading; every indented line below it follows, prefixed with that heading.
fn progress_entries(progress: &str) -> Vec<(Vec<String>, Option<Time>)> {
    let mut entries: Vec<(Vec<String>, Option<Time>)> = Vec::new();
    let mut heading: Option<String> = None;
    for line in progress.lines().filter(|line| !line.trim().is_empty()) {
        let indented = line.starts_with([' ', '\t']);
        let text = line.trim().replace("**", "");
        let dated = text.strip_prefix("- [").map(|rest| {
            let day = rest.split(']').next().unwrap_or_default();
            (rest, format!("{day}T23:59:59Z").parse::<Time>().ok())
        });
        // An indented `- [x]` or `- [link](…)` is a sub-bullet.
        if let Some((rest, at)) = dated.filter(|(_, at)| !indented || at.is_some()) {
            let first = format!("PROGRESS.md: [{rest}");
            entries.push((vec![first.clone()], at));
            heading = Some(first);
        } else if !indented {
            heading = None;
        } else if let Some(heading) = &heading
            && let Some((lines, _)) = entries.last_mut()
        {
            let item = ["- ", "* ", "+ "]
                .iter()
                .find_map(|mark| text.strip_prefix(mark));
            lines.push(format!("{heading} - {}", item.unwrap_or(&text)));
        }
    }
    entries
}

/// Returns the weight of a keyword. Names, addresses and codes are more specific than ordinary
/// words.
fn weight(word: &str) -> usize {
    if word.bytes().any(|byte| byte.is_ascii_digit()) || word.contains(['-', '.']) {
        3
    } else {
        1 + usize::from(word.len() >= 8)
    }
}

/// Returns the keywords of a text in lower case, without dates and short or common words.
fn keywords(text: &str) -> impl Iterator<Item = String> {
    const COMMON: [&str; 18] = [
        "with",
        "from",
        "that",
        "this",
        "does",
        "have",
        "into",
        "cannot",
        "failed",
        "error",
        "which",
        "there",
        "their",
        "when",
        "back",
        "journal",
        "progress.md",
        "application",
    ];
    text.split(|c: char| !(c.is_alphanumeric() || matches!(c, '-' | '.' | '_')))
        .map(|word| word.trim_matches(['-', '.', '_']).to_lowercase())
        .filter(|word| word.len() >= 4 && !COMMON.contains(&word.as_str()) && !is_date(word))
}

fn is_date(word: &str) -> bool {
    word.len() == 10
        && word
            .bytes()
            .all(|byte| byte.is_ascii_digit() || byte == b'-')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn time(text: &str) -> Time {
        text.parse().unwrap()
    }

    const PROGRESS: &str = "# Progress\n\
        - [2025-12-31]: Fixed storage VLAN - democratic-csi could not reach 172.16.160.100, trunk on node4\n\
        - [2026-01-05]: Deployed Grafana - OIDC and dashboards\n";

    #[test]
    fn only_related_lines_match() {
        let past = History::new(PROGRESS, &[]);
        let now = time("2026-02-01T00:00:00Z");
        let problem = "the driver democratic-csi: connect ETIMEDOUT 172.16.160.100:443";
        let found = past.like(problem, now);
        assert_eq!(found.len(), 1);
        assert!(found[0].contains("2025-12-31"), "{found:?}");
        assert!(
            past.like("container grafana-agent was OOMKilled on 2025-12-31", now)
                .is_empty()
        );
        let started = time("2025-12-31T08:00:00Z");
        assert!(
            past.like(problem, started).is_empty(),
            "an entry from the day the problem started may describe the problem itself"
        );
    }

    #[test]
    fn sub_bullets_count_under_their_date_once_per_entry() {
        let progress = [
            "- [2025-11-02]: **MAIL OUTAGE**",
            "    - **Symptom**: relay-0 timed out on 10.1.2.3",
            "",
            "    - Fix",
            "        - [x] relay-0 could not reach 10.1.2.3 port 2525, opened the firewall",
            "## Ideas",
            "    - move cache-7 to 10.9.9.9",
        ];
        let past = History::new(&progress.join("\n"), &[]);
        let cause = "relay-0: dial 10.1.2.3:2525";
        let now = time("2026-02-01T00:00:00Z");
        let found = past.like(cause, now);
        assert_eq!(found.len(), 1, "{found:?}");
        assert!(found[0].starts_with("PROGRESS.md: [2025-11-02]: MAIL OUTAGE - "));
        assert!(found[0].ends_with("opened the firewall"), "{found:?}");
        assert!(past.like(cause, time("2025-11-01T00:00:00Z")).is_empty());
        assert!(past.like("cache-7 at 10.9.9.9", now).is_empty());
    }

    #[test]
    fn at_most_three_journal_outcomes_match_newest_first() {
        let mut entries = Vec::new();
        for day in 1..=5 {
            let at = format!("2026-01-0{day}T00:00:00Z");
            entries.push(Record {
                command: "oc delete pod sonarr-0 -n media".into(),
                result: "done".into(),
                ..Record::new(EntryKind::Outcome, "x", &at)
            });
        }
        let past = History::new("", &entries);
        let problem = "pod/media/sonarr-0: sonarr OOMKilled";
        let found = past.like(problem, time("2026-02-01T00:00:00Z"));
        assert_eq!(found.len(), 3);
        assert!(found[0].contains("2026-01-05"), "{found:?}");
        let found = past.like(problem, time("2026-01-04T12:00:00Z"));
        assert!(found[0].contains("2026-01-04"), "{found:?}");
    }
}
