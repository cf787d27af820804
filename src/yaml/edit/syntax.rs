//! The positions of nodes in the text of one document, as byte offsets.

use yamlpath::{Component, Document, QueryError, Route};

#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    #[error("the node is reached through an anchor, an alias or a merge key")]
    Shared,
    #[error(transparent)]
    Query(#[from] QueryError),
}

/// A value, with the key or dash that introduces it.
#[derive(Clone, Copy)]
pub(super) struct Node {
    /// The start of the key or dash; `start` if there is neither.
    pub entry: usize,
    /// The end of the colon or dash; `start` if there is neither.
    pub head: usize,
    pub start: usize,
    /// The end of the value, without the comments after it.
    pub end: usize,
    /// Whether the node is inside `{}` or `[]`.
    pub in_flow: bool,
}

pub(super) struct Syntax(Document);

impl Syntax {
    pub(super) fn parse(text: &str) -> Result<Self, QueryError> {
        Document::new(text).map(Self)
    }

    pub(super) fn text(&self) -> &str {
        self.0.source()
    }

    /// Finds a node that no other field shares.
    pub(super) fn node(&self, route: &[Component]) -> Result<Node, Error> {
        let (start, end) = self.0.top_feature()?.location.byte_span;
        let mut node = Node {
            entry: start,
            head: start,
            start,
            end: self.content_end(end),
            in_flow: false,
        };
        for length in 1..=route.len() {
            if self.is_shared(&node) {
                return Err(Error::Shared);
            }
            node = self.child(&node, &route[..length])?;
        }
        Ok(node)
    }

    /// Returns whether a node is an alias or has an anchor.
    pub(super) fn is_shared(&self, node: &Node) -> bool {
        self.text()[node.start..node.end].starts_with(['&', '*'])
    }

    /// Returns whether a node is written as `{…}` or `[…]`.
    pub(super) fn is_flow(&self, node: &Node) -> bool {
        self.text()[node.start..node.end].starts_with(['{', '['])
    }

    fn child(&self, parent: &Node, components: &[Component]) -> Result<Node, Error> {
        let route = Route::from(components.to_vec());
        let in_flow = self.is_flow(parent);
        let (entry, head, start);
        if let Some(Component::Key(_)) = components.last() {
            let key = self.0.query_key_only(&route).map_err(|err| {
                let merge = route.parent().unwrap_or_default().with_key("<<");
                if self.0.query_exists(&merge) {
                    Error::Shared
                } else {
                    Error::Query(err)
                }
            })?;
            let (key_start, key_end) = key.location.byte_span;
            let colon = self.text()[key_end..].trim_start().strip_prefix(':');
            entry = key_start;
            head = colon.map_or(key_end, |rest| self.text().len() - rest.len());
            start = self.next_token(head);
        } else {
            start = self.0.query_pretty(&route)?.location.byte_span.0;
            let dash = if in_flow {
                None
            } else {
                self.dash(parent, start)
            };
            (entry, head) = dash.map_or((start, start), |dash| (dash, dash + 1));
        }
        let (start, end) = match self.0.query_exact(&route)? {
            None => (head, head),
            // The span of an alias is that of its anchor.
            Some(_) if self.text()[start..].starts_with('*') => {
                let mut words = self.text()[start..].split([' ', '\t', '\r', '\n', ',', ']', '}']);
                (start, start + words.next().map_or(0, str::len))
            }
            Some(value) => {
                let (_, end) = value.location.byte_span;
                (start, self.content_end(end))
            }
        };
        Ok(Node {
            entry,
            head,
            start,
            end: end.max(start),
            in_flow,
        })
    }

    /// Finds the dash of the item of `list` whose value starts at `start`.
    fn dash(&self, list: &Node, start: usize) -> Option<usize> {
        let column = self.column(list.start);
        let dashes = self.text().get(list.start..start)?.rmatch_indices('-');
        let mut dashes = dashes.map(|(offset, _)| list.start + offset);
        dashes.find(|&dash| self.column(dash) == column && !self.is_comment(dash))
    }

    /// Returns the text to delete for an entry of a flow collection, with its comma.
    pub(super) fn flow_entry(&self, route: &[Component]) -> Result<std::ops::Range<usize>, Error> {
        Ok(self.0.removal_span(&route.to_vec().into())?)
    }

    fn is_comment(&self, offset: usize) -> bool {
        self.0.range_spanned_by_comment(offset, offset + 1)
    }

    /// Skips white space and comments backwards.
    pub(super) fn content_end(&self, offset: usize) -> usize {
        let mut chars = self.text()[..offset].char_indices();
        let last = chars.rfind(|&(at, char)| !char.is_ascii_whitespace() && !self.is_comment(at));
        last.map_or(0, |(at, char)| at + char.len_utf8())
    }

    /// Skips white space and comments.
    pub(super) fn next_token(&self, offset: usize) -> usize {
        let mut chars = self.text()[offset..].char_indices();
        let first =
            chars.find(|&(at, char)| !char.is_ascii_whitespace() && !self.is_comment(offset + at));
        first.map_or(self.text().len(), |(at, _)| offset + at)
    }

    pub(super) fn line_start(&self, offset: usize) -> usize {
        self.text()[..offset].rfind('\n').map_or(0, |at| at + 1)
    }

    /// Returns the end of the line, before its line break.
    pub(super) fn line_end(&self, offset: usize) -> usize {
        let length = self.text()[offset..].find(['\r', '\n']);
        length.map_or(self.text().len(), |length| offset + length)
    }

    /// Returns the end of the line before, or 0 on the first line.
    pub(super) fn previous_line_end(&self, offset: usize) -> usize {
        let before = &self.text()[..self.line_start(offset)];
        let before = before.strip_suffix('\n').unwrap_or(before);
        before.strip_suffix('\r').unwrap_or(before).len()
    }

    pub(super) fn column(&self, offset: usize) -> usize {
        offset - self.line_start(offset)
    }

    /// Returns whether only white space precedes `offset` on its line.
    pub(super) fn starts_line(&self, offset: usize) -> bool {
        self.text()[self.line_start(offset)..offset]
            .trim()
            .is_empty()
    }
}
