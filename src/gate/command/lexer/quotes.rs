//! Quotes, escapes and substitutions.

use super::Lexer;

impl Lexer {
    pub(super) fn single_quoted(&mut self) {
        self.pos += 1;
        self.in_word = true;
        self.word.quoted = true;
        loop {
            match self.peek(0) {
                Some('\'') => break,
                Some(c) => self.push(c),
                None => {
                    self.line.whole = false;
                    return;
                }
            }
            self.pos += 1;
        }
        self.pos += 1;
    }

    pub(super) fn double_quoted(&mut self) {
        self.pos += 1;
        self.in_word = true;
        self.word.quoted = true;
        loop {
            match self.peek(0) {
                Some('"') => break,
                Some('\\') => {
                    match self.peek(1) {
                        Some(c @ ('"' | '\\' | '$' | '`')) => self.push(c),
                        Some('\n') => {}
                        Some(c) => {
                            self.push('\\');
                            self.push(c);
                        }
                        None => self.line.whole = false,
                    }
                    self.pos += 2;
                }
                Some('$') => self.dollar(),
                Some('`') => self.backquote(),
                Some(c) => {
                    self.push(c);
                    self.pos += 1;
                }
                None => {
                    self.line.whole = false;
                    return;
                }
            }
        }
        self.pos += 1;
    }

    pub(super) fn escape(&mut self) {
        match self.peek(1) {
            Some('\n') => {}
            Some(c) => {
                self.push(c);
                self.word.quoted = true;
            }
            None => self.line.whole = false,
        }
        self.pos += 2;
    }

    pub(super) fn dollar(&mut self) {
        match self.peek(1) {
            Some('(') => {
                self.line.shell = true;
                self.pos += 1;
                self.in_word = true;
                if self.skip_arithmetic() {
                    self.word.dynamic = true;
                    self.word.text.push_str("$(())");
                    return;
                }
                self.pos += 1;
                let inner = self.until_close();
                self.word.dynamic = true;
                self.word.text.push_str("$()");
                self.line.nested.push(inner);
            }
            Some('\'') if !self.word.quoted || !self.in_word => {
                self.line.shell = true;
                self.pos += 2;
                self.ansi_c_quote();
            }
            Some(c)
                if c.is_ascii_alphanumeric()
                    || matches!(c, '_' | '{' | '@' | '*' | '#' | '?' | '!' | '$') =>
            {
                self.line.shell = true;
                self.word.dynamic = true;
                self.push('$');
                self.pos += 1;
            }
            _ => {
                self.push('$');
                self.pos += 1;
            }
        }
    }

    /// ANSI-C quoting, as in `$'\x72\155'`.
    fn ansi_c_quote(&mut self) {
        self.in_word = true;
        self.word.quoted = true;
        let mut body = Vec::new();
        loop {
            match self.peek(0) {
                Some('\'') => break,
                Some('\\') => {
                    self.pos += 1;
                    body.push(self.ansi_c_escape());
                }
                Some(c) => {
                    body.push(Some(c));
                    self.pos += 1;
                }
                None => {
                    self.line.whole = false;
                    break;
                }
            }
        }
        self.pos += 1;
        for letter in body {
            match letter {
                Some(c) => self.push(c),
                None => self.word.dynamic = true,
            }
        }
    }

    fn ansi_c_escape(&mut self) -> Option<char> {
        let c = self.peek(0)?;
        self.pos += 1;
        let (radix, max_digits) = match c {
            'n' => return Some('\n'),
            't' => return Some('\t'),
            'r' => return Some('\r'),
            '\\' | '\'' | '"' | '?' => return Some(c),
            'x' => (16, 2),
            'u' => (16, 4),
            'U' => (16, 8),
            '0'..='7' => {
                self.pos -= 1;
                (8, 3)
            }
            _ => return None,
        };
        let mut value = 0;
        for _ in 0..max_digits {
            let Some(digit) = self.peek(0).and_then(|c| c.to_digit(radix)) else {
                break;
            };
            value = value * radix + digit;
            self.pos += 1;
        }
        char::from_u32(value).filter(|c| *c != '\0')
    }

    pub(super) fn backquote(&mut self) {
        self.line.shell = true;
        self.pos += 1;
        let mut inner = String::new();
        loop {
            match self.peek(0) {
                Some('`') => break,
                Some('\\') => {
                    if let Some(c) = self.peek(1) {
                        inner.push(c);
                    }
                    self.pos += 2;
                }
                Some(c) => {
                    inner.push(c);
                    self.pos += 1;
                }
                None => {
                    self.line.whole = false;
                    break;
                }
            }
        }
        self.pos += 1;
        self.in_word = true;
        self.word.dynamic = true;
        self.word.text.push_str("$()");
        self.line.nested.push(inner);
    }

    /// The text up to the matching closing parenthesis.
    pub(super) fn until_close(&mut self) -> String {
        let start = self.pos;
        let mut depth = 1;
        let mut quote: Option<char> = None;
        while let Some(c) = self.peek(0) {
            match (quote, c) {
                (Some('\''), '\'') | (Some('"'), '"') => quote = None,
                (None, '\'' | '"') => quote = Some(c),
                (Some('"') | None, '\\') => self.pos += 1,
                (None, '(') => depth += 1,
                (None, ')') => {
                    depth -= 1;
                    if depth == 0 {
                        let inner = self.chars[start..self.pos].iter().collect();
                        self.pos += 1;
                        return inner;
                    }
                }
                _ => {}
            }
            self.pos += 1;
        }
        self.line.whole = false;
        self.pos = self.pos.min(self.chars.len());
        self.chars[start.min(self.pos)..self.pos].iter().collect()
    }
}
