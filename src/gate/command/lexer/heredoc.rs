//! Standard input that the line itself contains: here-documents and `echo … |`.

use super::{Lexer, Line, Simple};

/// A here-document whose body follows at the next line.
pub(super) struct HereDocument {
    /// The index of the command that reads the here-document.
    pub(super) command: usize,
    /// The delimiter that ends the body.
    delimiter: String,
    /// Whether the delimiter is quoted, so that the body is not expanded.
    literal: bool,
    /// Whether leading tabs are stripped (`<<-`).
    strip_tabs: bool,
}

/// Makes the output of `echo`, or of `cat` with a here-document, the input of the next command in
/// the pipeline.
pub(super) fn connect_pipes(commands: &mut [Simple]) {
    for at in 1..commands.len() {
        if commands[at].piped && commands[at].input.is_none() {
            commands[at].input = literal_output(&commands[at - 1]);
        }
    }
}

fn literal_output(before: &Simple) -> Option<String> {
    let (first, rest) = before.words.split_first()?;
    let texts = rest.iter().map(|word| word.text.as_str());
    match first.text.as_str() {
        "echo" | "printf" => {
            let text: Vec<&str> = texts
                .filter(|word| !matches!(*word, "-e" | "-n" | "-ne" | "-en" | "%s\\n" | "%s"))
                .collect();
            Some(text.join(" ").replace("\\n", "\n"))
        }
        "cat" if texts.clone().all(|word| word == "-") => before.input.clone(),
        _ => None,
    }
}

/// Parses a text in which only substitutions are run, such as the body of a here-document.
fn lex_quoted(body: &str) -> Line {
    let mut lexer = Lexer::new(body);
    // As between double quotes, `$'` has no special meaning.
    (lexer.in_word, lexer.word.quoted) = (true, true);
    while let Some(c) = lexer.peek(0) {
        match c {
            '\\' => lexer.pos += 2,
            '$' => lexer.dollar(),
            '`' => lexer.backquote(),
            _ => lexer.pos += 1,
        }
    }
    lexer.line
}

impl Lexer {
    /// Parses `<<WORD`, where `WORD` is the delimiter. The body begins on the next line.
    pub(super) fn here_document(&mut self) {
        self.pos += 2;
        let tabs = self.peek(0) == Some('-');
        self.pos += usize::from(tabs);
        while matches!(self.peek(0), Some(' ' | '\t')) {
            self.pos += 1;
        }
        let mut end = String::new();
        let mut literal = false;
        while let Some(c) = self.peek(0) {
            match c {
                '\'' | '"' | '\\' => literal = true,
                c if c.is_whitespace() || matches!(c, ';' | '|' | '&' | '<' | '>' | '(' | ')') => {
                    break;
                }
                c => end.push(c),
            }
            self.pos += 1;
        }
        self.here_documents.push(HereDocument {
            command: self.line.commands.len(),
            delimiter: end,
            literal,
            strip_tabs: tabs,
        });
    }

    pub(super) fn here_bodies(&mut self) {
        for document in std::mem::take(&mut self.here_documents) {
            let mut body = String::new();
            let mut closed = false;
            while self.pos < self.chars.len() {
                let rest = &self.chars[self.pos..];
                let width = rest.iter().position(|c| *c == '\n').unwrap_or(rest.len());
                let line: String = rest[..width].iter().collect();
                self.pos = (self.pos + width + 1).min(self.chars.len());
                let bare = if document.strip_tabs {
                    line.trim_start_matches('\t')
                } else {
                    line.as_str()
                };
                if bare == document.delimiter {
                    closed = true;
                    break;
                }
                body.push_str(bare);
                body.push('\n');
            }
            self.line.whole &= closed;
            if !document.literal {
                // substitutions in the body are run
                let inner = lex_quoted(&body);
                self.line.whole &= inner.whole;
                self.line.nested.extend(inner.nested);
            }
            match self.line.commands.get_mut(document.command) {
                Some(command) => command.input = Some(body),
                None => self.line.whole = false,
            }
        }
    }
}
