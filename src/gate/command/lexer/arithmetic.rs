//! Arithmetic expressions, such as `$((1 << 30))` and `((i++))`, which run nothing.

use super::Lexer;
use crate::gate::command::catalog::find_tool;

/// Maximum depth of parentheses in an expression. Without it, each of many opening parentheses would
/// start a search to the end of the line.
const MAX_DEPTH: usize = 32;

impl Lexer {
    /// Skips `((…))` if it starts here and is certainly arithmetic. Anything that may be a nested
    /// subshell is left to be parsed as one.
    pub(super) fn skip_arithmetic(&mut self) -> bool {
        if self.peek(0) != Some('(') || self.peek(1) != Some('(') {
            return false;
        }
        let rest = &self.chars[self.pos + 2..];
        let mut depth = 0_usize;
        for (length, c) in rest.iter().enumerate() {
            match c {
                '(' if depth == MAX_DEPTH => return false,
                '(' => depth += 1,
                ')' if depth > 0 => depth -= 1,
                ')' => {
                    let closes = rest.get(length + 1) == Some(&')');
                    let expression: String = rest[..length].iter().collect();
                    let found = closes && is_arithmetic(&expression);
                    if found {
                        self.line.shell = true;
                        self.pos += length + 4;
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
    let is_operand_char = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '$' | '{' | '}');
    let is_operator_char = |c: char| "+-*/%<>=!&|^~?:,()".contains(c);
    let is_allowed = |c: char| is_operand_char(c) || is_operator_char(c) || matches!(c, ' ' | '\t');
    if !text.chars().all(is_allowed) || text.contains("$(") || !text.contains(is_operator_char) {
        return false;
    }
    // a POSIX shell has no `((…))` and runs its content
    if text
        .split(|c| !is_operand_char(c))
        .any(|name| find_tool(name).is_some())
    {
        return false;
    }
    // `rm -rf /x` is valid arithmetic too, so require spaces on both sides of an operator
    let words: Vec<&str> = text.split_whitespace().collect();
    words.windows(2).all(|pair| {
        let is_operator = |word: &str| word.chars().all(is_operator_char);
        is_operator(pair[0]) || is_operator(pair[1])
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
