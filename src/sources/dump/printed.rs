//! Splits long lists into items without parsing them, so that the items can be parsed in parallel.
//! The split is a heuristic: it is used only if the enclosing list and every item then parse.

use std::borrow::Cow;

use memchr::memmem::{find, find_iter, rfind};

use super::{text::spaces, yaml};
use crate::sources::kube::SplitList;

/// Maximum offset of `items` in a single-line list, and of `metadata` in an item.
const SEARCH_WINDOW: usize = 512;

/// Splits a JSON list, either indented as `oc get` prints it or on one line as a server sends it.
pub(super) fn json(body: &[u8]) -> Option<SplitList<'_>> {
    match body.strip_prefix(b"{\n") {
        Some(fields) => indented(body, &fields[..spaces(fields)]),
        None => in_one_line(body),
    }
}

/// Splits an indented list. JSON strings cannot contain line breaks, so the indentation shows where
/// each item starts.
fn indented<'a>(body: &'a [u8], outer: &[u8]) -> Option<SplitList<'a>> {
    let from = after(body, &[b"\n", outer, b"\"items\": [\n"].concat())?;
    let to = from + rfind(&body[from..], &[b"\n", outer, b"]"].concat())?;
    let list = &body[from..to];
    let mut items = split(list, b"\n", &[&list[..spaces(list)], b"{"].concat());
    for item in items.iter_mut().rev().skip(1) {
        *item = item.strip_suffix(b",\n")?;
    }
    Some(SplitList {
        frame: String::from_utf8([&body[..from], &body[to..]].concat()).ok()?,
        items,
        as_json: |item| String::from_utf8(unindented(item)).ok().map(Cow::Owned),
    })
}

/// Removes indentation. Two thirds of `oc get` output are spaces, which the parser would scan one
/// by one.
fn unindented(item: &[u8]) -> Vec<u8> {
    let mut short = Vec::with_capacity(item.len() / 2);
    let mut from = 0;
    for end in memchr::memchr_iter(b'\n', item) {
        short.extend_from_slice(&item[from..=end]);
        from = end + 1 + spaces(&item[end + 1..]);
    }
    short.extend_from_slice(&item[from..]);
    short
}

/// Splits a single-line list. All items of one kind start like the first one, up to their metadata.
fn in_one_line(body: &[u8]) -> Option<SplitList<'_>> {
    let window = |from: usize| &body[from..body.len().min(from + SEARCH_WINDOW)];
    let from = after(window(0), b"\"items\":[")?;
    let start = &body[from..from + after(window(from), b"\"metadata\":{")?];
    let to = from + rfind(&body[from..], b"]")?;
    let mut items = split(&body[from..to], b"},", start);
    for item in items.iter_mut().rev().skip(1) {
        *item = item.strip_suffix(b",")?;
    }
    Some(SplitList {
        frame: String::from_utf8([&body[..from], &body[to..]].concat()).ok()?,
        items,
        as_json: |item| str::from_utf8(item).ok().map(Cow::Borrowed),
    })
}

/// Splits a YAML list whose entries start in the first column. Each item keeps its dash.
pub(super) fn yaml(body: &[u8]) -> Option<SplitList<'_>> {
    let from = after(body, b"\nitems:\n").filter(|from| body[*from..].starts_with(b"- "))?;
    let mut items = split(&body[from..], b"\n", b"- ");
    let last = items.last_mut()?;
    let ends_item = |end: &usize| !matches!(last.get(end + 1), Some(b' ' | b'\n'));
    let end = memchr::memchr_iter(b'\n', last).find(ends_item)?;
    let (item, rest) = last.split_at(end + 1);
    *last = item;
    let frame = [&body[..from - 1], b" []\n", rest].concat();
    Some(SplitList {
        frame: yaml::document(str::from_utf8(&frame).ok()?)?,
        items,
        as_json: |item| yaml::entry(str::from_utf8(item).ok()?).map(Cow::Owned),
    })
}

/// Returns the offset just after the first occurrence of `mark`.
fn after(body: &[u8], mark: &[u8]) -> Option<usize> {
    Some(find(body, mark)? + mark.len())
}

/// Splits wherever `end` is followed by `start`, between the two.
fn split<'a>(list: &'a [u8], end: &[u8], start: &[u8]) -> Vec<&'a [u8]> {
    let boundary = [end, start].concat();
    let ends = find_iter(list, &boundary).map(|at| at + end.len());
    let mut from = 0;
    let piece = |to| &list[std::mem::replace(&mut from, to)..to];
    ends.chain([list.len()]).map(piece).collect()
}

#[cfg(test)]
mod tests;
