//! Shares the size limit among the drafts.
//!
//! Each draft is offered in a few sizes. The offers are accepted by the draft's distance from the
//! subject, and a larger size counts as further away. So a long log of the subject cannot push out
//! the object that it complains about.

use super::{
    Extent, Piece,
    brief::ESSENTIAL,
    draft::{ALLOWANCES, Draft},
};
use crate::{domain::CompactSort, text::clean};

/// Maximum size of the evidence in bytes, as Markdown and as JSON.
pub(crate) const MAX_BYTES: usize = 60_000;
/// The size in bytes within which brief evidence takes more than its essential pieces.
const BRIEF_BYTES: usize = 7_200;
/// The list of what was left out has this fraction of the room.
const LEFT_OUT_DIVISOR: usize = 24;
/// Room for the heading and the preface.
const FRAME_BYTES: usize = 1_500;
/// The indentation and the comma that a piece gains inside the whole JSON document.
const NESTING_BYTES: usize = 50;
/// The distance that each larger size adds.
const SIZE_STEP: u32 = 2;

/// A draft in the size that was accepted.
struct Accepted {
    piece: Piece,
    bytes: usize,
    cut_lines: usize,
}

/// Returns the pieces, the closest first, and what was left out.
pub(super) fn fit(
    mut drafts: Vec<Draft>,
    extent: Extent,
    max_bytes: usize,
) -> (Vec<Piece>, Vec<String>) {
    drafts.retain(|draft| !draft.lines.is_empty());
    drafts.compact_sort_by_key(|draft| draft.distance);
    let mut offers = Vec::new();
    for (index, draft) in drafts.iter().enumerate() {
        for (step, allowance) in (0..).zip(ALLOWANCES) {
            offers.push((draft.distance + step * SIZE_STEP, allowance, index));
        }
    }
    offers.compact_sort();
    let mut accepted: Vec<Option<Accepted>> = drafts.iter().map(|_| None).collect();
    let list_bytes = match extent {
        Extent::Whole => max_bytes / LEFT_OUT_DIVISOR,
        Extent::Brief => BRIEF_BYTES / LEFT_OUT_DIVISOR,
    };
    let room = max_bytes.saturating_sub(list_bytes + FRAME_BYTES);
    let mut used = 0;
    for (distance, allowance, index) in offers {
        let (piece, cut_lines) = drafts[index].cut(allowance);
        let (bytes, limit) = match extent {
            Extent::Whole => (size(&piece), room),
            Extent::Brief if distance <= ESSENTIAL => (piece.markdown().len(), room),
            Extent::Brief => (piece.markdown().len(), room.min(BRIEF_BYTES)),
        };
        let total = used + bytes - accepted[index].as_ref().map_or(0, |old| old.bytes);
        if total <= limit {
            used = total;
            accepted[index] = Some(Accepted {
                piece,
                bytes,
                cut_lines,
            });
        }
    }
    let left_out = left_out(&drafts, &accepted, list_bytes);
    let pieces = accepted.into_iter().flatten().map(|done| done.piece);
    (pieces.collect(), left_out)
}

/// Returns the size of a piece in the larger of the two formats.
fn size(piece: &Piece) -> usize {
    let json = serde_json::to_string_pretty(piece).map_or(0, |json| json.len());
    json.max(piece.markdown().len()) + NESTING_BYTES
}

fn left_out(drafts: &[Draft], accepted: &[Option<Accepted>], max_bytes: usize) -> Vec<String> {
    let describe = |(draft, accepted): (&Draft, &Option<Accepted>)| {
        let id = clean(&draft.id);
        let all = draft.lines.len();
        match accepted.as_ref().map(|accepted| accepted.cut_lines) {
            Some(0) => None,
            Some(cut) => Some(format!("{id}: {cut} of {all} lines")),
            None => Some(format!("{id}: all")),
        }
    };
    let mut notes: Vec<String> = drafts.iter().zip(accepted).filter_map(describe).collect();
    let mut bytes = 0;
    let fits = |note: &&String| {
        bytes += serde_json::Value::from(note.as_str()).to_string().len() + "    ,\n".len();
        bytes <= max_bytes
    };
    let listed = notes.iter().take_while(fits).count();
    let more = notes.split_off(listed).len();
    notes.extend((more > 0).then(|| format!("and {more} more, further from the subject")));
    notes
}
