//! Splits a Markdown page into the parts that are checked. Each has the number of its first line.

use std::{
    path::{Path, PathBuf},
    sync::LazyLock,
};

use regex::Regex;

static CODE_SPAN: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?s)``(.+?)``|`([^`]+)`").unwrap());

pub struct Page {
    pub path: PathBuf,
    pub blocks: Vec<Block>,
    /// The text, with an empty line in place of each line of a block.
    prose: String,
}

/// A fenced code block.
pub struct Block {
    pub line: usize,
    /// The words after the opening fence, such as `toml profile`.
    pub kind: String,
    pub text: String,
}

impl Page {
    pub fn parse(path: &Path, text: &str) -> Self {
        let mut blocks = Vec::new();
        let mut prose = String::new();
        let mut open: Option<Block> = None;
        for (line, text) in (1..).zip(text.lines()) {
            match (open.take(), text.trim().strip_prefix("```")) {
                (None, None) => prose.push_str(text),
                (None, Some(kind)) => {
                    let kind = kind.trim().to_owned();
                    let text = String::new();
                    open = Some(Block { line, kind, text });
                }
                (Some(block), Some("")) => blocks.push(block),
                (Some(mut block), _) => {
                    block.text.extend([text, "\n"]);
                    open = Some(block);
                }
            }
            prose.push('\n');
        }
        assert!(open.is_none(), "{}: a block is not closed", path.display());
        Self {
            path: path.into(),
            blocks,
            prose,
        }
    }

    /// Returns the inline code.
    pub fn code_spans(&self) -> Vec<(usize, String)> {
        // a table cell escapes its bars
        let unescape = |code: &str| code.trim().replace('\n', " ").replace("\\|", "|");
        let spans = captures(&CODE_SPAN, &self.prose).into_iter();
        spans.map(|(line, code)| (line, unescape(&code))).collect()
    }

    /// Returns the targets of links and images.
    pub fn links(&self) -> Vec<(usize, String)> {
        static LINK: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r#"(?m)\]\(([^)\s]+)|\b(?:src|href)="([^"]+)"|^\[[^\]]+\]: +(\S+)"#).unwrap()
        });
        let line_ends = |span: &regex::Captures<'_>| "\n".repeat(span[0].matches('\n').count());
        captures(&LINK, &CODE_SPAN.replace_all(&self.prose, line_ends))
    }

    /// Returns the anchors that GitHub gives the headings.
    pub fn anchors(&self) -> Vec<String> {
        let headings = self.prose.lines().filter(|line| line.starts_with('#'));
        let mut anchors = Vec::new();
        for heading in headings {
            let mut name = heading.trim_start_matches('#').trim().to_lowercase();
            name.retain(|c| c.is_alphanumeric() || " -_".contains(c));
            let name = name.replace(' ', "-");
            let mut anchor = name.clone();
            let mut repeats = 0;
            while anchors.contains(&anchor) {
                repeats += 1;
                anchor = format!("{name}-{repeats}");
            }
            anchors.push(anchor);
        }
        anchors
    }
}

/// Returns the first group of each match.
fn captures(pattern: &Regex, text: &str) -> Vec<(usize, String)> {
    let matches = pattern.captures_iter(text);
    let groups = matches.filter_map(|groups| groups.iter().skip(1).flatten().next());
    let line = |at: usize| text[..at].matches('\n').count() + 1;
    groups
        .map(|group| (line(group.start()), group.as_str().to_owned()))
        .collect()
}

/// Whether a word has a part that the reader replaces, as `deploy/NAME` has.
pub fn has_placeholder(word: &str) -> bool {
    let mut parts = word.split(|c: char| !c.is_alphanumeric());
    matches!(word, "…" | "...")
        || parts.any(|part| !part.is_empty() && part.chars().all(char::is_uppercase))
}
