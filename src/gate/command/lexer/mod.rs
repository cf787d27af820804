//! Splits a shell line into simple commands without running it.

mod arithmetic;
mod case;
#[cfg(test)]
mod fuzz;
mod heredoc;
mod quotes;

pub(super) use case::is_syntax;
use heredoc::HereDocument;

/// A word of a command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Word {
    /// The text without quotes. Expansions stay as written.
    pub text: String,
    /// Whether the word contains a variable, a substitution or a glob, so that its value is
    /// unknown.
    pub dynamic: bool,
    /// Whether any part of the word was quoted.
    pub quoted: bool,
}

impl Word {
    /// A literal word.
    pub fn plain(text: &str) -> Self {
        Self {
            text: text.into(),
            ..Self::default()
        }
    }
}

/// A redirection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Redirect {
    /// Whether the redirection writes rather than reads.
    pub writes: bool,
    /// Whether it writes after the end of the file, as `>>` does.
    pub appends: bool,
    /// The file, or a descriptor such as `&1`.
    pub target: Word,
}

/// A simple command with its redirections and input.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Simple {
    /// The program name and its arguments.
    pub words: Vec<Word>,
    /// Redirections.
    pub redirects: Vec<Redirect>,
    /// Whether the command reads the output of the previous command.
    pub piped: bool,
    /// The standard input, if the line contains it: a here-document, or the output of a preceding
    /// `echo`.
    pub input: Option<String>,
}

impl Simple {
    /// Whether a file or another command provides its standard input, and the line does not show it.
    pub(crate) fn has_unread_input(&self) -> bool {
        let reads_file =
            |redirect: &Redirect| !redirect.writes && redirect.target.text != "/dev/null";
        self.input.is_none() && (self.piped || self.redirects.iter().any(reads_file))
    }
}

/// A line: its simple commands and the lines inside substitutions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Line {
    /// Commands in order.
    pub commands: Vec<Simple>,
    /// Texts of `$(…)`, backquotes and `<(…)`.
    pub nested: Vec<String>,
    /// Whether the line was parsed completely: all quotes and brackets are closed.
    pub whole: bool,
    /// Whether the line uses shell syntax other than plain pipes: other operators, redirections,
    /// expansions.
    pub shell: bool,
    /// The number of plain pipes.
    pub pipes: usize,
}

/// Parses a shell line. Never fails: a syntax error clears [`Line::whole`].
pub fn lex(text: &str) -> Line {
    let mut lexer = Lexer::new(text);
    lexer.run();
    heredoc::connect_pipes(&mut lexer.line.commands);
    lexer.line
}

struct Lexer {
    chars: Vec<char>,
    pos: usize,
    line: Line,
    simple: Simple,
    word: Word,
    /// Whether a word has begun.
    in_word: bool,
    /// The redirection whose target is the next word.
    redirect: Option<Redirect>,
    /// The next word is a here-string.
    here_string: bool,
    /// Here-documents whose bodies start on the next line.
    here_documents: Vec<HereDocument>,
    /// Open parentheses.
    brackets: usize,
    /// `case` statements that are still open.
    open_cases: usize,
    /// The current words are a `case` pattern, not a command.
    in_pattern: bool,
}

impl Lexer {
    fn new(text: &str) -> Self {
        Self {
            chars: text.chars().collect(),
            pos: 0,
            line: Line {
                whole: true,
                ..Line::default()
            },
            simple: Simple::default(),
            word: Word::default(),
            in_word: false,
            redirect: None,
            here_string: false,
            here_documents: Vec::new(),
            brackets: 0,
            open_cases: 0,
            in_pattern: false,
        }
    }

    fn peek(&self, ahead: usize) -> Option<char> {
        self.chars.get(self.pos + ahead).copied()
    }

    fn run(&mut self) {
        while let Some(c) = self.peek(0) {
            match c {
                ' ' | '\t' | '\r' => {
                    self.end_word();
                    self.pos += 1;
                }
                '\n' => {
                    self.operator(1, false);
                    self.here_bodies();
                }
                ';' => self.semicolon(),
                '&' => self.ampersand(),
                '|' if self.in_pattern => self.next_pattern(),
                '|' => self.pipe(),
                '(' => self.open_bracket(),
                ')' => self.close_bracket(),
                '>' | '<' => self.redirection(c),
                '#' if !self.in_word => self.comment(),
                '\'' => self.single_quoted(),
                '"' => self.double_quoted(),
                '\\' => self.escape(),
                '$' => self.dollar(),
                '`' => self.backquote(),
                _ => {
                    self.word.dynamic |= matches!(c, '*' | '?' | '[') || (c == '{' && self.in_word);
                    self.push(c);
                    self.pos += 1;
                }
            }
        }
        self.end_command(false);
        let is_unfinished = self.redirect.is_some()
            || self.here_string
            || !self.here_documents.is_empty()
            || self.brackets + self.open_cases > 0;
        self.line.whole &= !is_unfinished;
    }

    fn push(&mut self, c: char) {
        self.in_word = true;
        self.word.text.push(c);
    }

    fn end_word(&mut self) {
        if !self.in_word {
            return;
        }
        self.in_word = false;
        let word = std::mem::take(&mut self.word);
        if std::mem::take(&mut self.here_string) {
            self.simple.input = Some(word.text);
            return;
        }
        match self.redirect.take() {
            Some(redirect) => self.simple.redirects.push(Redirect {
                target: word,
                ..redirect
            }),
            None => {
                self.simple.words.push(word);
                self.check_case_word();
            }
        }
    }

    fn end_command(&mut self, piped_next: bool) {
        self.end_word();
        if self.in_pattern && !self.simple.words.is_empty() {
            // the pattern was never closed, so its words may be a command
            self.in_pattern = false;
            self.line.whole = false;
        }
        let simple = std::mem::take(&mut self.simple);
        let piped = simple.piped;
        if !simple.words.is_empty() || !simple.redirects.is_empty() || simple.input.is_some() {
            self.line.commands.push(simple);
        } else if piped {
            self.line.whole = false;
        }
        self.simple.piped = piped_next;
    }

    fn operator(&mut self, width: usize, pipe: bool) {
        self.line.shell = true;
        self.end_command(pipe);
        self.pos += width;
    }

    fn pipe(&mut self) {
        match self.peek(1) {
            Some('|') => self.operator(2, false),
            Some('&') => self.operator(2, true),
            _ => {
                self.line.pipes += 1;
                self.end_command(true);
                self.pos += 1;
            }
        }
    }

    fn semicolon(&mut self) {
        // `;;`, `;&` and `;;&` end a branch of a `case`
        let ends = self.peek(1) == Some(';') || self.peek(1) == Some('&');
        self.operator(1, false);
        if ends && self.open_cases > 0 {
            while matches!(self.peek(0), Some(';' | '&')) {
                self.pos += 1;
            }
            self.in_pattern = true;
        }
    }

    fn open_bracket(&mut self) {
        if self.simple.words.iter().all(is_syntax) && !self.in_word && self.skip_arithmetic() {
            return;
        }
        if !self.in_pattern {
            self.brackets += 1;
        }
        self.operator(1, false);
    }

    fn close_bracket(&mut self) {
        if self.in_pattern {
            self.end_pattern();
            return;
        }
        match self.brackets.checked_sub(1) {
            Some(left) => self.brackets = left,
            None => self.line.whole = false,
        }
        self.operator(1, false);
    }

    fn ampersand(&mut self) {
        if matches!(self.peek(1), Some('>')) {
            self.end_word();
            self.line.shell = true;
            let appends = self.peek(2) == Some('>');
            self.pos += 2 + usize::from(appends);
            self.redirect = Some(Redirect {
                writes: true,
                appends,
                target: Word::default(),
            });
        } else {
            let width = usize::from(self.peek(1) == Some('&')) + 1;
            self.operator(width, false);
        }
    }

    /// `>`, `>>`, `>|`, `<`, `<<<`, `<<`, `<>`, `>&1`, `<(…)`, `>(…)`, with a number before it.
    fn redirection(&mut self, c: char) {
        self.line.shell = true;
        if self.peek(1) == Some('(') {
            self.pos += 2;
            let inner = self.until_close();
            self.line.nested.push(inner);
            self.in_word = true;
            self.word.dynamic = true;
            self.word.text.push_str("/dev/fd/63");
            return;
        }
        if self.in_word
            && !self.word.quoted
            && self.word.text.chars().all(|digit| digit.is_ascii_digit())
        {
            self.word = Word::default();
            self.in_word = false;
        }
        self.end_word();
        if c == '<' && self.peek(1) == Some('<') {
            if self.peek(2) == Some('<') {
                self.pos += 3;
                self.here_string = true;
            } else {
                self.here_document();
            }
            return;
        }
        self.pos += 1;
        let mut writes = c == '>';
        let appends = writes && self.peek(0) == Some('>');
        while let Some(next @ ('>' | '<' | '|' | '&')) = self.peek(0) {
            writes |= next == '>';
            if next == '&' {
                self.pos += 1;
                if self
                    .peek(0)
                    .is_some_and(|digit| digit.is_ascii_digit() || digit == '-')
                {
                    while self
                        .peek(0)
                        .is_some_and(|digit| digit.is_ascii_digit() || digit == '-')
                    {
                        self.pos += 1;
                    }
                    return;
                }
                break;
            }
            self.pos += 1;
        }
        self.redirect = Some(Redirect {
            writes,
            appends,
            target: Word::default(),
        });
    }

    fn comment(&mut self) {
        self.line.shell = true;
        while self.peek(0).is_some_and(|c| c != '\n') {
            self.pos += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Vec<Vec<String>> {
        lex(text)
            .commands
            .into_iter()
            .map(|item| item.words.into_iter().map(|word| word.text).collect())
            .collect()
    }

    #[test]
    fn quotes_and_operators() {
        assert_eq!(words("a 'b c' \"d\"e\\ f"), [["a", "b c", "de f"]]);
        assert_eq!(words("a|b && c;d & e"), [["a"], ["b"], ["c"], ["d"], ["e"]]);
        assert!(!lex("a 'b").whole);
        assert!(lex("a b").whole && !lex("a b").shell);
    }

    #[test]
    fn substitutions_are_collected() {
        let line = lex("echo \"$(rm -rf /)\" `id` <(ls)");
        assert_eq!(line.nested, ["rm -rf /", "id", "ls"]);
        assert!(line.shell);
    }

    #[test]
    fn case_patterns_are_not_commands() {
        let line = "case $x in\n  (rm|'a b') ls;; *) id;&\n c) pwd; esac | wc";
        assert_eq!(words(line), [["ls"], ["id"], ["pwd"], ["wc"]]);
        assert!(lex(line).whole);
        assert!(!lex("case x in a) rm -rf /").whole);
        assert!(!lex("case x in rm -rf /").whole);
        assert!(!lex("ls ) rm").whole);
        assert_eq!(
            words("echo case x in rm"),
            [["echo", "case", "x", "in", "rm"]]
        );
    }

    #[test]
    fn redirections_name_their_target() {
        let line = lex("cat a 2>&1 >out.txt </dev/null");
        let targets: Vec<(bool, &str)> = line.commands[0]
            .redirects
            .iter()
            .map(|item| (item.writes, item.target.text.as_str()))
            .collect();
        assert_eq!(targets, [(true, "out.txt"), (false, "/dev/null")]);
    }
}
