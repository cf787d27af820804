//! Arithmetic expressions, such as `$((1 << 30))` and `((i++))`, which run nothing.

use super::Lexer;
use crate::redbutton::command::catalog::tool;

impl Lexer {
    /// Skips `((…))` if it starts here and is certainly arithmetic. Anything that may be a nested
    /// subshell is left to be parsed as one.
    pub(super) fn skip_arithmetic(&mut self) -> bool {
        if self.peek(0) != Some('(') || self.peek(1) != Some('(') {
            return false;
        }
        let rest = &self.chars[self.at + 2..];
        let mut depth = 0_usize;
        for (length, c) in rest.iter().enumerate() {
            match c {
                '(' => depth += 1,
                ')' if depth > 0 => depth -= 1,
                ')' => {
                    let closes = rest.get(length + 1) == Some(&')');
                    let expression: String = rest[..length].iter().collect();
                    let found = closes && is_arithmetic(&expression);
                    if found {
                        self.line.shell = true;
                        self.at += length + 4;
                    }
                    return found;
                }
                _ => {}
            }
        }
        false
    }
}

/// Whether a text consists of names, numbers and operators in an order that no command has.
fn is_arithmetic(text: &str) -> bool {
    let letters = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '$' | '{' | '}');
    let operators = |c: char| "+-*/%<>=!&|^~?:,()".contains(c);
    let known = |c: char| letters(c) || operators(c) || matches!(c, ' ' | '\t');
    if !text.chars().all(known) || text.contains("$(") || !text.contains(operators) {
        return false;
    }
    // a POSIX shell has no `((…))` and runs its content
    if text
        .split(|c| !letters(c))
        .any(|name| tool::tool(name).is_some())
    {
        return false;
    }
    // `rm -rf /x` is valid arithmetic too, so require spaces on both sides of an operator
    let words: Vec<&str> = text.split_whitespace().collect();
    words.windows(2).all(|pair| {
        let whole = |word: &str| word.chars().all(operators);
        whole(pair[0]) || whole(pair[1])
    })
}

#[cfg(test)]
mod tests {
    use super::is_arithmetic;

    #[test]
    fn arithmetic_is_not_confused_with_a_command() {
        for expression in [
            "1<<30",
            " used * 100 / total ",
            "i++",
            "$i + 1",
            "(a+b)*2",
            "${n}%3",
        ] {
            assert!(is_arithmetic(expression), "{expression}");
        }
        for command in [
            "rm -rf /x",
            "rm",
            "reboot ",
            "ls | wc",
            "$(rm x)+1",
            "a[$(rm)]",
            "`rm`+1",
            "rm x; ls",
            "rm * 2 x",
            "ls | wc",
            "reboot || 1",
        ] {
            assert!(!is_arithmetic(command), "{command}");
        }
    }
}
