//! Limits on nesting and alias expansion, with which a small text could exhaust the stack or the
//! memory.

use std::{panic::resume_unwind, thread};

use rustc_hash::FxHashMap;
use serde::de::Error as _;
use serde_saphyr::{
    Error, ExternalMessageSource,
    budget::BudgetBreach,
    granit_parser::{ErrorKind, Event, Parser},
};

/// Maximum nesting depth, the same as that of the JSON parser.
pub(super) const MAX_DEPTH: usize = 127;
/// The depth that fits the stack of any thread. An unoptimized build takes up to 32 KiB a level.
const SHALLOW_DEPTH: usize = 40;
const DEEP_STACK_BYTES: usize = 16 << 20;

/// Maximum size of all the copies that the aliases of a text stand for.
pub(super) const MAX_ALIAS_BYTES: usize = 64 << 20;
/// The same limit as a multiple of the size of the text, because a dump has many files.
pub(super) const MAX_ALIAS_RATIO: usize = 1000;
/// The approximate size of a parsed node without its text.
pub(super) const NODE_BYTES: usize = 64;

/// Returns the size to which the aliases of a text may expand.
pub(super) fn alias_limit(text: &str) -> usize {
    MAX_ALIAS_BYTES.min(text.len().saturating_mul(MAX_ALIAS_RATIO))
}

/// Refuses a text whose aliases expand too far.
pub(super) fn check_aliases(text: &str) -> Result<(), Error> {
    line_where_aliases_exceed(text, alias_limit(text)).map_or(Ok(()), |line| {
        Err(Error::custom(format!(
            "aliases expand to more than the limit ({} MiB, or {MAX_ALIAS_RATIO} times the size \
             of the text) at line {line}",
            MAX_ALIAS_BYTES >> 20
        )))
    })
}

/// Calls `parse` with a maximum depth that fits the stack. If the text is deeper, calls it again on
/// a thread with a larger stack.
pub(super) fn within_depth<T: Send>(
    mut parse: impl FnMut(usize) -> Result<T, Error> + Send,
) -> Result<T, Error> {
    match parse(SHALLOW_DEPTH) {
        Err(err) if is_too_deep(&err) => {}
        shallow => return shallow,
    }
    thread::scope(|scope| {
        let deep = thread::Builder::new()
            .stack_size(DEEP_STACK_BYTES)
            .spawn_scoped(scope, || parse(MAX_DEPTH))
            .map_err(|cause| Error::IOError { cause })?;
        let parsed = deep.join().unwrap_or_else(|payload| resume_unwind(payload));
        parsed.map_err(explain_depth)
    })
}

fn is_too_deep(err: &Error) -> bool {
    match err {
        Error::Budget { breach, .. } => matches!(breach, BudgetBreach::Depth { .. }),
        Error::AliasError { error, .. } => is_too_deep(error),
        Error::ExternalMessage { source, .. } => matches!(
            &**source,
            ExternalMessageSource::Parser(err)
                if matches!(err.kind(), ErrorKind::RecursionLimitExceeded)
        ),
        _ => false,
    }
}

fn explain_depth(err: Error) -> Error {
    match err.location() {
        Some(location) if is_too_deep(&err) => Error::Message {
            msg: format!("nested deeper than the limit of {MAX_DEPTH} levels"),
            location,
        },
        _ => err,
    }
}

/// Whether a text refers to one of its anchors.
pub(crate) fn has_aliases(text: &str) -> bool {
    line_where_aliases_exceed(text, 0).is_some()
}

/// Adds up what the aliases stand for, without expanding them, and returns the line at which the
/// sum exceeds `limit`. A syntax error ends the search and is left to the parse that follows.
fn line_where_aliases_exceed(text: &str, limit: usize) -> Option<usize> {
    if !text.contains('&') || !text.contains('*') {
        return None;
    }
    let text = text.trim_start_matches('\u{feff}');
    // The size of each anchored node. Nodes without an anchor share the id 0.
    let mut sizes = FxHashMap::<usize, usize>::default();
    // The anchor of each open collection, and the total at its start.
    let mut open = Vec::new();
    let mut total = 0;
    let mut copied = 0;
    for (event, span) in Parser::new_from_str(text).map_while(Result::ok) {
        match event {
            Event::Scalar {
                value, anchor_id, ..
            } => {
                sizes.insert(anchor_id, NODE_BYTES + value.len());
                total += NODE_BYTES + value.len();
            }
            Event::SequenceStart { anchor_id, .. } | Event::MappingStart { anchor_id, .. } => {
                open.push((anchor_id, total));
                total += NODE_BYTES;
            }
            Event::SequenceEnd { .. } | Event::MappingEnd { .. } => {
                let (anchor_id, start) = open.pop()?;
                sizes.insert(anchor_id, total - start);
            }
            Event::Alias { anchor_id, .. } => {
                let size = sizes.get(&anchor_id).copied().unwrap_or(NODE_BYTES);
                total += size;
                copied += size;
                if copied > limit {
                    return Some(span.start.line());
                }
            }
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::yaml::{stream, value};

    /// Returns the message with which both entry points refuse a text.
    fn refusal(text: &str) -> String {
        assert!(value(text).is_err());
        stream(text).1.unwrap().to_string()
    }

    #[test]
    fn yaml_may_be_nested_as_deeply_as_json() {
        let nested = |depth| format!("{}1{}", "{\"a\": ".repeat(depth), "}".repeat(depth));
        let deepest: Value = serde_json::from_str(&nested(MAX_DEPTH)).unwrap();
        assert_eq!(value(&nested(MAX_DEPTH)).unwrap(), deepest);
        assert_eq!(stream(&nested(MAX_DEPTH)).0, [deepest]);
        for text in [
            nested(MAX_DEPTH + 1),
            nested(50_000),
            "[".repeat(200_000),
            "- ".repeat(100_000),
            format!("a: &a {}\nb: [[[[[*a]]]]]", nested(MAX_DEPTH - 2)),
        ] {
            let message = refusal(&text);
            assert!(message.contains("limit of 127 levels at line"), "{message}");
        }
    }

    #[test]
    fn aliases_that_expand_too_far_are_refused() {
        let copies = |bytes, count| {
            let value = "x".repeat(bytes);
            let aliases = "*a,".repeat(count);
            format!("a: &a {value}\nb: [{aliases}]\n")
        };
        let level = |n: usize| format!("k{n}: &{n} [{}]\n", format!("*{} ,", n - 1).repeat(9));
        let exponential = format!("k0: &0 x\n{}", (1..30).map(level).collect::<String>());
        let many_documents = format!("{}---\n", copies(10_000, 100)).repeat(100);
        for text in [copies(200_000, 30_000), exponential, many_documents] {
            let message = refusal(&text);
            assert!(message.starts_with("aliases expand to more"), "{message}");
        }
    }

    #[test]
    fn ordinary_use_of_aliases_is_within_the_limits() {
        let text = format!("- &a {{b: c}}\n{}", "- {<<: *a, d: e}\n".repeat(11_000));
        let list: Value = value(&text).unwrap();
        assert_eq!(list[11_000]["b"], "c");
        assert!(has_aliases(&text));
        assert!(!has_aliases("a: cd /x && rm *\n"));
    }
}
