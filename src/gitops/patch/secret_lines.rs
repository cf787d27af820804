//! Finds the lines of a file that may hold a secret.

use crate::{
    domain::{
        masked,
        secret_patterns::{is_secret_name, looks_like, may_be_secret},
        takes_secret,
    },
    mask::Masked,
    text::indentation,
};

const QUOTES: [char; 3] = ['"', '\'', '\\'];

/// Words that decide about other lines, however deep they are.
const DOCUMENT_SIGNS: [&str; 4] = ["kind:", "\"kind\"", "secretGenerator", "-----"];

/// A key and the start of its value.
type Pair<'a> = (&'a str, &'a str);

/// Returns the pairs of a line of YAML, JSON or `KEY=value`. A nested collection has no value.
fn pairs(line: &str) -> Vec<Pair<'_>> {
    let pairs = line.match_indices([':', '=']).filter_map(|(at, _)| {
        let before = line[..at].trim_end().trim_end_matches(QUOTES);
        let key = before
            .rsplit(|c: char| !c.is_alphanumeric() && !"_.-".contains(c))
            .next()?;
        let rest = line[at + 1..].trim();
        let value = if rest.starts_with(QUOTES) {
            rest.trim_start_matches(QUOTES).split(QUOTES).next()?
        } else if rest.starts_with(['{', '[', '#']) {
            ""
        } else if rest.starts_with("${") {
            rest
        } else {
            rest.split(" #")
                .next()?
                .split([',', '}'])
                .next()?
                .trim_end()
        };
        Some((key, value))
    });
    pairs.collect()
}

fn is_secret(name: &str, value: &str) -> bool {
    let is_pin = value.parse::<u64>().is_ok() && name.to_lowercase().contains("pass");
    is_secret_name(name) && (may_be_secret(value) || is_pin)
}

/// Returns for each line whether it may hold a secret value.
pub(in crate::gitops) fn secret_lines(text: &str) -> Vec<bool> {
    let lines: Vec<String> = text.split_inclusive('\n').map(without_images).collect();
    let lines: Vec<&str> = lines.iter().map(String::as_str).collect();
    let documents = lines.split_inclusive(|line| line.starts_with("---"));
    documents
        .flat_map(|lines| Document::new(lines).secret_lines())
        .collect()
}

/// Like [`secret_lines`], but right only for the wanted lines. It skips the blocks that are deeper than all lines on the
/// way to a wanted one, which is most of a large file.
pub(super) fn secret_lines_among(lines: &[&str], is_wanted: &[bool]) -> Vec<bool> {
    let mut is_read = vec![false; lines.len()];
    let mut sweep = |order: &mut dyn Iterator<Item = usize>| {
        let mut ceiling = 0_usize;
        for at in order {
            let line = lines[at];
            let depth = indentation(line).len();
            let is_code = !matches!(line[depth..].trim_end().as_bytes(), [] | [b'#', ..]);
            if is_wanted[at] {
                ceiling = usize::MAX;
            }
            // A variable's name and its value are in one item, whose dash is two columns further out.
            is_read[at] |= is_wanted[at]
                || depth <= ceiling.saturating_add(2)
                || DOCUMENT_SIGNS.iter().any(|sign| line.contains(sign));
            if is_code {
                ceiling = ceiling.min(depth);
            }
        }
    };
    sweep(&mut (0..lines.len()));
    sweep(&mut (0..lines.len()).rev());
    let kept = lines
        .iter()
        .zip(is_read)
        .map(|(line, is_read)| if is_read { *line } else { "\n" });
    secret_lines(&String::from_iter(kept))
}

/// Replaces each image by a plain word, because `external-secrets:v1` reads as a key and its value.
fn without_images(line: &str) -> String {
    let words = line.split(|c: char| c.is_whitespace() || "\"',={}[]".contains(c));
    let mut result = line.to_owned();
    let mut previous = "";
    for word in words.filter(|word| !matches!(*word, "" | ":")) {
        let has_registry = word
            .split_once('/')
            .is_some_and(|(host, _)| host.contains('.'));
        if (has_registry || previous.trim_end_matches(':') == "image") && is_tagged_image(word) {
            result = result.replacen(word, "image", 1);
        }
        previous = word;
    }
    result
}

fn is_tagged_image(word: &str) -> bool {
    let name = word.split_once("@sha256:").map_or(word, |(name, _)| name);
    let in_tag = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    let in_repository = |c: char| !c.is_ascii_uppercase() && (in_tag(c) || "/:".contains(c));
    name.rsplit_once(':').is_some_and(|(repository, tag)| {
        !tag.is_empty()
            && tag.chars().all(in_tag)
            && repository.chars().all(in_repository)
            && !repository.contains("//")
            && looks_like(tag).is_none()
    })
}

struct Document<'a> {
    lines: &'a [&'a str],
    pairs: Vec<Vec<Pair<'a>>>,
}

impl<'a> Document<'a> {
    fn new(lines: &'a [&'a str]) -> Self {
        let pairs = lines.iter().map(|line| pairs(line)).collect();
        Self { lines, pairs }
    }

    fn secret_lines(&self) -> Vec<bool> {
        let all = || self.pairs.iter().flatten();
        let has_secret = all().any(|pair| *pair == ("kind", "Secret"));
        let has_generator = all().any(|(key, _)| *key == "secretGenerator");
        let holds_secrets = |(key, _): &Pair<'_>| match *key {
            "data" | "stringData" => has_secret,
            "literals" => has_generator,
            _ => false,
        };
        // The column of the key whose value is secret and may continue on the next lines.
        let mut block: Option<usize> = None;
        let mut in_private_key = false;
        let mut flags = Vec::with_capacity(self.lines.len());
        for (index, line) in self.lines.iter().enumerate() {
            let depth = indentation(line).len();
            let content = line.trim();
            block = block.filter(|column| {
                content.is_empty()
                    || content.starts_with('#')
                    || depth > *column
                    || (depth == *column && content.starts_with("- "))
            });
            let opens = self.pairs[index].iter().any(holds_secrets);
            let has_value = self.has_value(index) || (opens && !content.ends_with(':'));
            in_private_key |= line.contains("-----BEGIN") && looks_like(line).is_some();
            flags.push(has_value || in_private_key || (block.is_some() && !content.is_empty()));
            in_private_key &= !line.contains("-----END");
            if block.is_none() && (opens || has_value) {
                block = Some(key_column(line));
            }
        }
        flags
    }

    /// Whether a line has a secret, judging by its text, its key or the name of its variable.
    fn has_value(&self, index: usize) -> bool {
        let line = self.lines[index];
        let pairs = &self.pairs[index];
        if line == "\n" {
            return false;
        }
        let is_named_secret = |(key, value): &Pair<'_>| {
            is_secret(key, value)
                || (*key == "value" && self.names_of_item(index).any(|name| is_secret(name, value)))
        };
        let previous = index.checked_sub(1).map_or("", |index| self.lines[index]);
        let follows_flag = takes_secret(list_item(previous)) && !list_item(line).starts_with('-');
        let follows_key = previous.trim().strip_suffix(':').is_some_and(|key| {
            pairs.is_empty() && !line.trim().starts_with(['-', '#']) && is_secret(key, line)
        });
        pairs.iter().any(is_named_secret)
            || follows_flag
            || follows_key
            || looks_like(line).is_some()
            || masked(line) != line
            || *Masked::printed(line) != *line
    }

    /// Returns the `name` of the list item that a line belongs to.
    fn names_of_item(&self, index: usize) -> impl Iterator<Item = &str> {
        let column = key_column(self.lines[index]);
        let is_boundary = |other: &usize| {
            let line = self.lines[*other];
            let content = self.lines[*other].trim();
            indentation(line).len() < column && !content.is_empty() && !content.starts_with('#')
        };
        let start = (0..=index).rev().find(is_boundary).unwrap_or(0);
        let end = (index + 1..self.lines.len()).find(is_boundary);
        let pairs = self.pairs[start..end.unwrap_or(self.lines.len())]
            .iter()
            .flatten();
        pairs
            .filter(|(key, _)| *key == "name")
            .map(|(_, name)| *name)
    }
}

/// Returns the column of a line's first key, after the dash of a list item.
fn key_column(line: &str) -> usize {
    line.len()
        - line
            .trim_start()
            .trim_start_matches("- ")
            .trim_start()
            .len()
}

/// Returns the text of a list item, without the dash and quotes.
fn list_item(line: &str) -> &str {
    line.trim()
        .trim_start_matches("- ")
        .trim_matches(['"', '\'', ','])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn skipping_deep_blocks_changes_nothing_for_a_wanted_line() {
        let text = "\
spec:
  containers:
  - env:
    - value: |
        one
          two
      name: DB_PASSWORD
    - name: MODE
      value: fast
    args:
    - --password
    - hunter2
  token:
    inner:
      deeper: abc123
  size: 1
---
data:
  a: |
    one
      two
  b: c
kind: Secret
";
        let lines: Vec<&str> = text.split_inclusive('\n').collect();
        let all = secret_lines(text);
        assert!(all.contains(&true) && all.contains(&false));
        for at in 0..lines.len() {
            let is_wanted = Vec::from_iter((0..lines.len()).map(|other| other == at));
            assert_eq!(
                secret_lines_among(&lines, &is_wanted)[at],
                all[at],
                "{}",
                lines[at]
            );
        }
    }
}
