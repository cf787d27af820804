//! Shares the rows of the screen among the panes, the most important rows first.

/// The rows of a pane's border.
pub(super) const BORDER: u16 = 2;
/// Minimum height of a pane.
pub(super) const MIN_HEIGHT: u16 = BORDER + 1;

/// The reason for which a pane asks for a row, the most important first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Need {
    /// The pane is of no use without it.
    Least,
    /// It shows something that needs action.
    Urgent,
    /// It explains that, or is one of the first rows.
    Summary,
    /// The pane counts as cut without it.
    Whole,
    /// It adds detail.
    Detail,
    /// It only makes the detail larger.
    Rest,
}

/// The heights that a pane can fill.
#[derive(Clone, Debug)]
pub(super) struct Demand {
    /// Rising heights, each with the reason for growing to it.
    steps: Vec<(Need, u16)>,
    /// Its share of the rows that several panes need for the same reason.
    weight: u16,
    /// The height of the screen.
    room: u16,
}

impl Demand {
    pub(super) fn new(weight: u16, room: u16) -> Self {
        Self {
            steps: vec![(Need::Least, MIN_HEIGHT)],
            weight,
            room,
        }
    }

    /// Asks for one row after the other, until the pane has room for `lines`.
    pub(super) fn up_to(self, need: Need, lines: usize) -> Self {
        let lines = lines.min(self.room.into());
        (1..=lines).fold(self, |demand, lines| demand.at_once(need, lines))
    }

    /// Asks for room for `lines`, of which the pane cannot use a part.
    pub(super) fn at_once(mut self, need: Need, lines: usize) -> Self {
        let height = u16::try_from(lines).map_or(u16::MAX, |lines| lines.saturating_add(BORDER));
        if height <= self.room && self.steps.iter().all(|(_, lower)| *lower < height) {
            self.steps.push((need, height));
        }
        self
    }
}

/// The part of the screen that a pane is in: the whole width at the top, or a column below that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Region {
    Top,
    Left,
    Right,
}

/// The heights of the panes in one arrangement.
pub(super) struct Heights {
    pub of_panes: Vec<u16>,
    /// The worth of the rows that are shown, less the blank ones.
    pub score: i32,
}

/// A pane while it grows.
struct Slot<'a> {
    region: Region,
    demand: &'a Demand,
    /// The index of the step that it has reached.
    step: usize,
}

impl Slot<'_> {
    fn height(&self) -> u16 {
        self.demand.steps[self.step].1
    }

    /// Returns the reason for its next step, and the rows that this adds.
    fn next(&self) -> Option<(Need, u16)> {
        let (need, height) = *self.demand.steps.get(self.step + 1)?;
        Some((need, height - self.height()))
    }

    fn worth(&self) -> i32 {
        let steps = self.demand.steps[..=self.step].windows(2);
        let worths = steps.map(|pair| {
            let per_row = match pair[1].0 {
                Need::Least | Need::Urgent => 6,
                Need::Summary => 2,
                Need::Whole => 1,
                Need::Detail | Need::Rest => 0,
            };
            per_row * i32::from(pair[1].1 - pair[0].1)
        });
        worths.sum()
    }
}

/// Returns the height of each region, in the order of [`Region`].
fn region_heights(slots: &[Slot<'_>]) -> [u16; 3] {
    let mut heights = [0; 3];
    for slot in slots {
        heights[slot.region as usize] += slot.height();
    }
    heights
}

fn total([top, left, right]: [u16; 3]) -> u16 {
    top.saturating_add(left.max(right))
}

/// Returns the index of the pane that grows next, if the step of any fits.
fn neediest(slots: &[Slot<'_>], room: u16) -> Option<usize> {
    let before = region_heights(slots);
    let is_full = |region: Region| {
        let mut column = slots.iter().filter(|slot| slot.region == region);
        before[region as usize] > 0 && column.all(|slot| slot.next().is_none())
    };
    let has_full_column = is_full(Region::Left) || is_full(Region::Right);
    let ranks = slots.iter().enumerate().filter_map(|(index, slot)| {
        let (need, rows) = slot.next()?;
        let mut after = before;
        after[slot.region as usize] += rows;
        // Detail that puts a blank row into the other column waits for all other detail.
        let adds_blank = need >= Need::Detail
            && has_full_column
            && slot.region != Region::Top
            && total(after) > total(before);
        let share = u32::from(slot.height() - BORDER) * 6 / u32::from(slot.demand.weight);
        (total(after) <= room).then_some((adds_blank, need, share, index))
    });
    ranks.min().map(|(.., index)| index)
}

/// Gives each pane the height that it can fill. Returns `None` if the panes do not fit at their minimum.
pub(super) fn share(panes: &[(Region, &Demand)], room: u16) -> Option<Heights> {
    let mut slots = Vec::from_iter(panes.iter().map(|&(region, demand)| Slot {
        region,
        demand,
        step: 0,
    }));
    if total(region_heights(&slots)) > room {
        return None;
    }
    while let Some(index) = neediest(&slots, room) {
        slots[index].step += 1;
    }
    let [top, left, right] = region_heights(&slots);
    // a blank row across the whole width is as large as one in each column
    let right = if right == 0 { left } else { right };
    let blank = 2 * i32::from(room - top) - i32::from(left) - i32::from(right);
    Some(Heights {
        of_panes: slots.iter().map(Slot::height).collect(),
        score: slots.iter().map(Slot::worth).sum::<i32>() - blank,
    })
}

#[cfg(test)]
mod tests {
    use super::{Region::*, *};

    const ROOM: u16 = 30;

    fn heights(panes: &[(Region, &Demand)]) -> Vec<u16> {
        share(panes, ROOM).unwrap().of_panes
    }

    fn asking(need: Need, lines: usize) -> Demand {
        Demand::new(1, ROOM).up_to(need, lines)
    }

    #[test]
    fn what_needs_action_comes_first_and_equal_needs_share_by_weight() {
        let list = asking(Need::Whole, 100);
        let problems = asking(Need::Urgent, 20);
        assert_eq!(heights(&[(Left, &list), (Left, &problems)]), [8, 22]);
        let heavy = Demand::new(3, ROOM).up_to(Need::Whole, 100);
        assert_eq!(heights(&[(Left, &list), (Left, &heavy)]), [9, 21]);
    }

    #[test]
    fn a_step_is_taken_whole_or_not_at_all() {
        let charts = asking(Need::Least, 4).at_once(Need::Rest, 12);
        for (lines, expected) in [(14, [14, 16]), (15, [6, 17])] {
            let list = asking(Need::Whole, lines);
            assert_eq!(heights(&[(Top, &charts), (Left, &list)]), expected);
        }
    }

    #[test]
    fn a_few_problems_are_worth_more_than_the_healthy_rows_that_they_displace() {
        let incidents = asking(Need::Urgent, 22).up_to(Need::Detail, 28);
        let storage = asking(Need::Urgent, 8);
        let guests = asking(Need::Summary, 28);
        let score = |region| {
            let panes = [(Left, &incidents), (region, &storage), (Right, &guests)];
            share(&panes, ROOM).unwrap().score
        };
        assert!(score(Right) > score(Left));
    }

    #[test]
    fn charts_grow_before_a_list_leaves_blank_rows_beside_it() {
        let charts = asking(Need::Rest, 100);
        let long = asking(Need::Detail, 100);
        let short = asking(Need::Whole, 8);
        let panes = [(Top, &charts), (Left, &long), (Right, &short)];
        assert_eq!(heights(&panes), [20, 10, 10]);
    }
}
