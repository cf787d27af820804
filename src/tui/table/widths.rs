//! Computes column widths. Detail columns are dropped first, and names are truncated last.

use super::spec::Column;
use crate::domain::CompactSort;

/// Gap between columns. Texts are truncated and details dropped before it shrinks.
const GAP: u16 = 2;
/// The cell between the last column and the border.
const MARGIN: u16 = 1;

/// Columns up to this rank may take up to a quarter of the width of the text columns.
const MAX_RANK_TO_SHRINK_TEXT: u8 = 2;
/// Columns up to this rank may take up to half of the text columns and a quarter of the name.
const MAX_RANK_TO_SHRINK_NAME: u8 = 1;
/// Those columns may also take what a name has beyond this width.
const LONG_NAME: u16 = 32;

/// The room from which essential columns are kept, at the cost of the name.
const ORDINARY_ROOM: u16 = 106;

/// Widths of columns, and the gap between them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::tui) struct Widths {
    /// Width of each column; 0 for a hidden one.
    pub cells: Vec<u16>,
    pub gap: u16,
}

/// Returns the initial width of a column, before leftover space is distributed.
fn initial_width(column: &Column, wanted: u16) -> u16 {
    if column.right {
        wanted
    } else {
        wanted.min(column.max_width)
    }
}

/// Returns the initial width of a column plus the gap after it.
pub(super) fn width_with_gap(column: &Column, wanted: u16) -> u16 {
    initial_width(column, wanted) + GAP
}

/// Returns the layout of a column in this much room.
fn in_room(column: Column, room: u16) -> Column {
    if column.essential == 0 || room < ORDINARY_ROOM {
        return column;
    }
    Column {
        rank: 0,
        min_width: column.essential,
        max_width: column.max_width.max(column.essential),
        ..column
    }
}

/// Returns the width that a column keeps when space is short.
fn least_width(column: &Column, wanted: u16) -> u16 {
    if column.right {
        wanted
    } else {
        wanted.min(column.min_width)
    }
}

/// Returns the gap, which is one cell only if the columns that are always shown need the other.
fn gap(columns: &[Column], wanted: &[u16], room: u16) -> u16 {
    let pairs = columns.iter().zip(wanted);
    let always = pairs.filter(|(column, wanted)| column.rank == 0 && **wanted > 0);
    let least = always.map(|(column, wanted)| least_width(column, *wanted) + GAP);
    if least.sum::<u16>() + MARGIN <= room + GAP {
        GAP
    } else {
        1
    }
}

/// Lays out columns whose widest cells have the widths in `content`. A column with a content width
/// of 0 is hidden.
pub(in crate::tui) fn lay_out(columns: &[Column], content: &[u16], room: u16) -> Widths {
    let columns: &Vec<Column> = &columns
        .iter()
        .map(|column| in_room(column.clone(), room))
        .collect();
    let each = columns.iter().zip(content);
    let wanted: Vec<u16> = each
        .map(|(column, content_width)| initial_width(column, *content_width))
        .collect();
    let gap = gap(columns, &wanted, room);
    // every column is counted with a gap, but the last one needs only the margin
    let room = room + gap - MARGIN;
    let mut cells = vec![0; columns.len()];
    let mut left = room;
    let taken = |left: &mut u16, cells: u16| *left = left.saturating_sub(cells + gap);
    let mut always: Vec<usize> = Vec::new();
    let mut ranked: Vec<usize> = Vec::new();
    for at in (0..columns.len()).filter(|at| wanted[*at] > 0) {
        if columns[at].rank == 0 {
            cells[at] = wanted[at];
            always.push(at);
        } else {
            ranked.push(at);
        }
    }
    shrink(
        columns,
        &mut cells,
        room.saturating_sub(gap * count(&always)),
    );
    always.iter().for_each(|at| taken(&mut left, cells[*at]));
    ranked.compact_sort_by_key(|at| columns[*at].rank);
    for at in ranked {
        let min_width = least_width(&columns[at], wanted[at]);
        let missing = (min_width + gap).saturating_sub(left);
        if columns[at].rank <= MAX_RANK_TO_SHRINK_TEXT
            && squeeze(columns, &mut cells, &wanted, missing, columns[at].rank)
        {
            left += missing;
        }
        if left >= min_width + gap {
            cells[at] = wanted[at].min(left - gap);
            taken(&mut left, cells[at]);
        }
    }
    fill(columns, &mut cells, content, left);
    Widths { cells, gap }
}

/// Gives leftover space to truncated columns, names first, so that nothing is truncated while space
/// is unused.
fn fill(columns: &[Column], cells: &mut [u16], content: &[u16], mut left: u16) {
    let mut cut: Vec<usize> = (0..cells.len()).filter(|at| cells[*at] > 0).collect();
    cut.compact_sort_by_key(|at| (!columns[*at].names, columns[*at].rank));
    for at in cut {
        let more = content[at].saturating_sub(cells[at]).min(left);
        cells[at] += more;
        left -= more;
    }
}

/// Frees `missing` cells for a column of `rank` by shrinking the text columns that are always
/// shown, and the name last. Frees all of the cells or none.
fn squeeze(columns: &[Column], cells: &mut [u16], wanted: &[u16], missing: u16, rank: u8) -> bool {
    let spare = |at: usize, cells: &[u16]| {
        let column = &columns[at];
        let given = match (column.names, rank <= MAX_RANK_TO_SHRINK_NAME) {
            (true, false) => 0,
            (false, true) => wanted[at] / 2,
            (true, true) => (wanted[at] / 4).max(wanted[at].saturating_sub(LONG_NAME)),
            (false, false) => wanted[at] / 4,
        };
        if column.rank == 0 && !column.right {
            cells[at].saturating_sub(column.min_width.max(wanted[at] - given))
        } else {
            0
        }
    };
    if (0..cells.len()).map(|at| spare(at, cells)).sum::<u16>() < missing {
        return false;
    }
    for _ in 0..missing {
        let order = |at: &usize| {
            (
                spare(*at, cells) > 0 && !columns[*at].names,
                spare(*at, cells),
            )
        };
        let from = (0..cells.len()).max_by_key(order);
        if let Some(at) = from {
            cells[at] -= 1;
        }
    }
    true
}

fn count(indices: &[usize]) -> u16 {
    u16::try_from(indices.len()).unwrap_or(u16::MAX)
}

/// Shrinks the widest column until all fit: first text columns down to their minimum, then the
/// name. Shrinks any column only if the screen is narrower than the supported minimum.
fn shrink(columns: &[Column], cells: &mut [u16], room: u16) {
    let min_width = |at: usize| columns[at].min_width;
    while cells.iter().sum::<u16>() > room {
        let widest = |eligible: &dyn Fn(usize) -> bool| {
            (0..cells.len())
                .filter(|at| eligible(*at))
                .max_by_key(|at| cells[*at])
        };
        let text =
            |at: usize| !columns[at].right && !columns[at].names && cells[at] > min_width(at);
        let name = |at: usize| columns[at].names && cells[at] > min_width(at);
        let Some(at) = widest(&text)
            .or_else(|| widest(&name))
            .or_else(|| widest(&|at| cells[at] > 1))
        else {
            return;
        };
        cells[at] -= 1;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::tui::table::spec::Cut;

    const fn column(name: &'static str, rank: u8) -> Column {
        Column {
            name: std::borrow::Cow::Borrowed(name),
            right: false,
            names: false,
            cut: Cut::End,
            min_width: 8,
            max_width: 40,
            rank,
            essential: 0,
            greatest_first: false,
            identifies: false,
            dependency: crate::tui::table::spec::Dependency::None,
        }
    }

    fn pods() -> Vec<Column> {
        let mut name = column("NAME", 0);
        name.names = true;
        let mut age = column("AGE", 0);
        age.right = true;
        vec![
            column("NAMESPACE", 0),
            name,
            column("STATUS", 0),
            column("NODE", 3),
            age,
            column("IMAGE", 7),
        ]
    }

    #[test]
    fn name_is_truncated_only_after_other_text_columns() {
        let widths = lay_out(&pods(), &[25, 38, 25, 14, 4, 60], 78);
        assert_eq!(widths.cells, [15, 38, 14, 0, 4, 0]);
        let widths = lay_out(&pods(), &[25, 38, 25, 14, 4, 60], 60);
        assert_eq!(widths.cells, [8, 33, 8, 0, 4, 0], "and only then is it cut");
    }

    #[test]
    fn detail_columns_appear_when_there_is_room() {
        let widths = lay_out(&pods(), &[25, 38, 25, 14, 4, 60], 118);
        assert_eq!(widths.cells, [25, 38, 25, 14, 4, 0]);
        let widths = lay_out(&pods(), &[25, 38, 25, 14, 4, 60], 198);
        assert_eq!(widths.cells, [25, 38, 25, 14, 4, 60]);
        assert_eq!(widths.gap, 2);
    }

    #[test]
    fn the_gap_shrinks_only_after_all_columns_have() {
        let gap = |room| lay_out(&pods(), &[25, 38, 25, 14, 4, 60], room).gap;
        assert_eq!([gap(35), gap(34)], [2, 1]);
    }

    #[test]
    fn leftover_space_goes_to_truncated_columns() {
        let widths = lay_out(&pods(), &[60, 50, 50, 0, 4, 0], 160);
        assert_eq!(widths.cells, [59, 50, 40, 0, 4, 0]);
    }

    #[test]
    fn important_columns_shrink_text_columns_and_then_the_name() {
        let mut columns = pods();
        columns[3].rank = 2;
        let widths = lay_out(&columns, &[24, 38, 24, 12, 4, 60], 98);
        assert_eq!(widths.cells, [20, 38, 19, 8, 4, 0]);
        let widths = lay_out(&columns, &[24, 38, 24, 12, 4, 60], 90);
        assert_eq!(widths.cells[3], 0, "but not more than a quarter");
        columns[3].rank = 1;
        let widths = lay_out(&columns, &[24, 38, 24, 12, 4, 60], 74);
        assert_eq!(widths.cells, [12, 29, 12, 8, 4, 0]);
        let widths = lay_out(&columns, &[24, 38, 24, 12, 4, 60], 60);
        assert_eq!(widths.cells[3], 0, "but not more than that");
    }

    #[test]
    fn essential_columns_are_whole_on_an_ordinary_screen() {
        let mut columns = pods();
        columns[2].essential = 32;
        columns[3].essential = 16;
        let content = [40, 63, 26, 13, 4, 60];
        assert_eq!(
            lay_out(&columns, &content, 116).cells,
            [24, 40, 26, 13, 4, 0]
        );
        assert_eq!(lay_out(&columns, &content, 76).cells[3], 0);
    }

    proptest! {
        #[test]
        fn columns_never_take_more_than_there_is(
            wanted in prop::collection::vec(0_u16..300, 6),
            room in 12_u16..300,
        ) {
            let widths = lay_out(&pods(), &wanted, room);
            let shown = widths.cells.iter().filter(|cells| **cells > 0);
            let taken: u16 = shown.map(|cells| cells + widths.gap).sum();
            prop_assert!(taken + MARGIN <= room + widths.gap, "{widths:?} in {room}");
        }
    }
}
