//! Lays out one line: its margin, and its text in one or more rows.

use jiff::tz::TimeZone;

use super::{
    entry::{Entry, Tone},
    json::{self, Styled},
    state::TextView,
};
use crate::text::{clean, fit_middle, pad, rows};

/// Width of `2026-01-02 15:04:05.000` and the two spaces after it.
const TIME_WIDTH: usize = 25;
/// Width of the bar between the marks and the text, with its spaces.
const BAR_WIDTH: usize = 3;
/// Cells that the marks leave to the text in a narrow window.
const MIN_TEXT_WIDTH: usize = 20;

impl TextView {
    /// Returns the text of a line, without control characters. A JSON line may become several.
    pub(super) fn styled(&self, line: &Entry) -> Vec<Styled> {
        if self.log.is_none() {
            return vec![Styled::of(&clean(&line.text), line.tone)];
        }
        self.formatted(line)
            .unwrap_or_else(|| vec![Styled::of(&line.text, line.tone)])
    }

    fn formatted(&self, line: &Entry) -> Option<Vec<Styled>> {
        let log = self.log.as_ref()?;
        (log.pods.is_some() && !log.raw).then(|| json::format(&line.text, line.tone))?
    }

    /// Returns the number of rows that a line takes, which is at least one.
    pub(super) fn height(&self, at: usize) -> usize {
        let Some(line) = self.lines.get(at) else {
            return 1;
        };
        if !self.wrap || self.width == 0 {
            return self.formatted(line).map_or(1, |texts| texts.len());
        }
        let texts = self.styled(line);
        let width = self.text_width();
        texts.iter().map(|styled| rows(&styled.text, width)).sum()
    }

    /// Returns the width that is left beside the margin.
    pub(super) fn text_width(&self) -> usize {
        let marks = match self.mark_widths() {
            (0, 0) => 0,
            (pod, container) => pod + container + BAR_WIDTH,
        };
        self.width.saturating_sub(marks + self.time_width()).max(1)
    }

    fn time_width(&self) -> usize {
        let has_times = self.log.as_ref().is_some_and(|log| log.timestamps);
        if has_times { TIME_WIDTH } else { 0 }
    }

    /// Returns the widths of the pod's mark and of the container's name, with the space between them.
    fn mark_widths(&self) -> (usize, usize) {
        let (pod, container) = self.pods().map_or((0, 0), |pods| pods.marks.widths());
        let spare = self
            .width
            .saturating_sub(self.time_width() + BAR_WIDTH + MIN_TEXT_WIDTH);
        let room = spare.min(self.width * 2 / 5);
        let container = container + usize::from(pod > 0 && container > 0);
        let pod = pod.min(room.saturating_sub(container.min(room / 3)));
        (pod, container.min(room - pod))
    }

    /// Returns the margin of a row: pod, container and, in the first row of a line, the time.
    pub(super) fn margin(
        &self,
        line: &Entry,
        is_first_row: bool,
        zone: &TimeZone,
    ) -> Vec<(String, Tone)> {
        let mut parts = Vec::new();
        let (pod, container) = self.mark_widths();
        if pod + container > 0
            && let Some(source) = line.source.as_ref()
        {
            let name = container.saturating_sub(usize::from(pod > 0));
            let name = pad(&fit_middle(&source.container, name), name, false);
            parts.push((
                pad(&fit_middle(&source.mark, pod), pod, false),
                Tone::Marker,
            ));
            parts.push((pad(&name, container, true) + " │ ", Tone::Dim));
        }
        if self.time_width() > 0 {
            let time = if is_first_row {
                line.stamp.time()
            } else {
                None
            };
            let local = |time| zone.to_datetime(time).strftime("%F %T%.3f").to_string();
            let time = time.map(local).unwrap_or_default();
            parts.push((pad(&time, TIME_WIDTH, false), Tone::Dim));
        }
        parts
    }
}
