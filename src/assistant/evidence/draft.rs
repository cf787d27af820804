//! A piece before it is cut to size: lines, each with a rank.

use super::{Format, Piece, related::Related};
use crate::{
    domain::{CompactSort, ObjectRef},
    mask::Masked,
    text::clean_whole,
};

/// Stands for lines, or for the middle of a line, that were cut.
const CUT: &str = "[…]";
/// Maximum number of characters kept at either end of a long line.
const LINE_END_CHARS: usize = 900;
/// The sizes in bytes in which a piece's text is offered, smallest first.
pub(super) const ALLOWANCES: [usize; 3] = [2_500, 6_000, 16_000];

/// A masked line of a draft.
pub(super) struct Line {
    text: String,
    /// Lines with a lower rank are kept longer.
    rank: u8,
    /// The line without which this one cannot be understood, such as the key above it in YAML.
    parent: Option<usize>,
}

impl Line {
    /// Creates a line from text that is already masked.
    pub(super) fn masked(text: &str, rank: u8, parent: Option<usize>) -> Self {
        let text = shortened(&clean_whole(text));
        Self { text, rank, parent }
    }

    pub(super) const fn rank(&self) -> u8 {
        self.rank
    }

    /// Masks a sentence about the cluster.
    pub(super) fn message(text: &str, rank: u8) -> Self {
        Self::masked(&Masked::message(text), rank, None)
    }

    /// Creates a line that starts with an object, and is kept longer the closer that is.
    pub(super) fn about(found: &Related, text: &str) -> Self {
        let rank = found.distance.try_into().unwrap_or(u8::MAX);
        Self::message(&format!("{} {text}", found.object.short()), rank)
    }
}

/// Cuts the middle of a long line. A chain of errors names the operation first and the cause last.
fn shortened(text: &str) -> String {
    let head = text.char_indices().nth(LINE_END_CHARS);
    let tail = text.char_indices().nth_back(LINE_END_CHARS);
    match head.zip(tail) {
        Some(((head, _), (tail, _))) if head + CUT.len() < tail => {
            format!("{}{CUT}{}", &text[..head], &text[tail..])
        }
        _ => text.to_owned(),
    }
}

/// A piece with all its lines.
pub(super) struct Draft {
    pub id: String,
    pub title: String,
    pub object: Option<ObjectRef>,
    pub format: Format,
    /// The distance from the subject. Closer pieces get their room first.
    pub distance: u32,
    pub lines: Vec<Line>,
}

impl Draft {
    /// Creates a draft of plain text that is about no single object.
    pub(super) fn text(id: &str, title: &str, distance: u32, lines: Vec<Line>) -> Self {
        Self {
            id: id.into(),
            title: title.into(),
            object: None,
            format: Format::Text,
            distance,
            lines,
        }
    }

    /// Creates a draft of plain text about an object, at the distance of that object.
    pub(super) fn about(found: &Related, part: &str, title: &str, lines: Vec<Line>) -> Self {
        let id = format!("{part}:{}", found.object.short());
        Self {
            object: Some(found.object.clone()),
            ..Self::text(&id, title, found.distance, lines)
        }
    }

    /// Whether a line has one of the two best ranks, as the errors of a log do.
    pub(super) fn has_decisive_line(&self) -> bool {
        self.lines.iter().any(|line| line.rank <= 1)
    }

    /// Returns the piece in its largest size.
    pub(super) fn largest(&self) -> Piece {
        let (piece, _) = self.cut(ALLOWANCES[ALLOWANCES.len() - 1]);
        piece
    }

    /// Returns the piece with the best lines that fit, and the number of the other lines.
    pub(super) fn cut(&self, allowance: usize) -> (Piece, usize) {
        let kept = self.choose(allowance);
        let mut texts: Vec<&str> = Vec::new();
        for (line, is_kept) in self.lines.iter().zip(&kept) {
            match is_kept {
                true => texts.push(&line.text),
                false if texts.last() != Some(&CUT) => texts.push(CUT),
                false => {}
            }
        }
        let piece = Piece {
            id: shortened(&clean_whole(&self.id)),
            title: Line::message(&self.title, 0).text,
            object: self.object.clone(),
            format: self.format,
            text: texts.join("\n"),
        };
        (piece, kept.iter().filter(|is_kept| !**is_kept).count())
    }

    /// Returns for each line whether it is kept.
    fn choose(&self, allowance: usize) -> Vec<bool> {
        let mut order: Vec<usize> = (0..self.lines.len()).collect();
        // Among equal lines of a log, the newest are kept.
        if self.format == Format::Log {
            order.reverse();
        }
        order.compact_sort_by_key(|at| self.lines[*at].rank);
        let mut kept = vec![false; self.lines.len()];
        let mut room = allowance;
        for at in order {
            let chain = std::iter::successors(Some(at), |at| self.lines[*at].parent);
            let needed: Vec<usize> = chain.take_while(|at| !kept[*at]).collect();
            let size = needed.iter().map(|at| self.lines[*at].text.len() + 1).sum();
            if let Some(rest) = room.checked_sub(size) {
                room = rest;
                needed.into_iter().for_each(|at| kept[at] = true);
            }
        }
        kept
    }
}
