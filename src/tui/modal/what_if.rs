//! The what-if dialog. The user types or picks a count and a size, and immediately sees whether the
//! workload fits, where it would be placed and how full the nodes would be. Nothing is changed.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::text::{Line, Span};

use super::state::{Modal, WhatIf};
use crate::{
    domain::{CompactSort, Kind},
    insight::capacity::{
        Answer, Footprint, Level, NodeCapacity, Placement, Reason, Share, WorkloadRequest, sizes,
        what_if, with_reserve,
    },
    text::{bytes, clean, pad, percent, width, wrap},
    tui::{
        app::App,
        theme::Theme,
        widgets::{Caret, bar, entry},
    },
};

/// Width of `100→100%` with a leading space.
const PERCENT_WIDTH: usize = 9;
/// Lines reserved for the reasons, so that the key hints below do not move.
const REASON_LINES: usize = 5;

/// Maximum number of characters accepted from a paste.
const MAX_PASTE_CHARS: usize = 200;

/// Opens the dialog with the smallest size.
pub(crate) fn open(app: &mut App) {
    let has_rows = |kind| app.inventory.freshness(kind).has_rows();
    if !has_rows(Kind::Node) || !has_rows(Kind::Pod) {
        return app.notify("cannot simulate: the nodes and their pods are not known");
    }
    let size = sizes(&app.profile).into_iter().next();
    let mut form = WhatIf {
        text: size.map_or_else(String::new, |size| format!("1 x {size}")),
        picked: true,
        caret: Caret::default(),
        answer: Err(String::new()),
        facts: 0,
        complete: false,
    };
    form.simulate(app, false);
    app.modal = Some(Modal::WhatIf(Box::new(form)));
}

impl WhatIf {
    /// Whether part of the result is deferred until the keyboard is idle.
    pub(crate) const fn is_incomplete(&self) -> bool {
        !self.complete
    }

    fn request(&self, app: &App) -> Result<WorkloadRequest, String> {
        let request = WorkloadRequest::parse(&self.text, &app.profile)?;
        let namespace = app.namespace.as_deref().unwrap_or_default().into();
        Ok(WorkloadRequest {
            namespace,
            ..request
        })
    }

    fn simulate(&mut self, app: &App, complete: bool) {
        let compute = if complete { with_reserve } else { what_if };
        let request = self.request(app);
        self.complete = complete || request.is_err();
        self.answer = request.map(|request| compute(&app.inventory, &app.profile, &request));
        self.facts = app.inventory.facts();
    }

    /// Replaces the text with a request that was picked with the keys.
    fn pick(&mut self, request: &WorkloadRequest) {
        self.text = request.to_string();
        (self.picked, self.caret) = (true, Caret::default());
    }

    /// Changes the replica count by `change`.
    fn count(&mut self, app: &App, change: i64) {
        if let Ok(mut request) = self.request(app) {
            let count = i64::from(request.count) + change;
            request.count = u32::try_from(count.max(1)).unwrap_or(1);
            self.pick(&request);
        }
    }

    /// Selects the next or the previous size of the profile.
    fn size(&mut self, app: &App, back: bool) {
        let sizes = sizes(&app.profile);
        let mut request = self.request(app).unwrap_or(WorkloadRequest {
            count: 1,
            ..WorkloadRequest::default()
        });
        let at = sizes.iter().position(|size| *size == request.size);
        let next = match (at, back) {
            (None, false) => 0,
            (None | Some(0), true) => sizes.len().saturating_sub(1),
            (Some(at), true) => at - 1,
            (Some(at), false) => (at + 1) % sizes.len(),
        };
        if let Some(size) = sizes.into_iter().nth(next) {
            request.size = size;
            self.pick(&request);
        }
    }

    fn type_letter(&mut self, letter: char) {
        if self.picked && letter != ' ' {
            self.text.clear();
        }
        self.picked = false;
        self.caret
            .edit(&mut self.text, KeyCode::Char(letter).into());
    }
}

/// Calls `edit` on the form if it is open.
fn with_form(app: &mut App, edit: impl FnOnce(&mut WhatIf, &App)) {
    let is_form = |modal: &mut Modal| matches!(modal, Modal::WhatIf(_));
    if let Some(Modal::WhatIf(mut form)) = app.modal.take_if(is_form) {
        edit(&mut form, app);
        app.modal = Some(Modal::WhatIf(form));
    }
}

/// Completes the result once the keyboard is idle, and recomputes it if the cluster has changed.
pub(crate) fn refresh(app: &mut App) {
    with_form(app, |form, app| {
        if form.is_incomplete() || form.facts != app.inventory.facts() {
            form.simulate(app, true);
        }
    });
}

/// Inserts pasted text as if it were typed.
pub(crate) fn paste(app: &mut App, text: &str) {
    with_form(app, |form, app| {
        let printable = text.chars().filter(|letter| !letter.is_control());
        for letter in printable.take(MAX_PASTE_CHARS) {
            form.type_letter(letter);
        }
        form.simulate(app, false);
    });
}

/// Handles a key in the dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut form: Box<WhatIf>) {
    let plain = !key
        .modifiers
        .intersects(KeyModifiers::CONTROL | KeyModifiers::ALT);
    match key.code {
        KeyCode::Esc | KeyCode::Enter => return,
        KeyCode::Up | KeyCode::Down | KeyCode::PageUp | KeyCode::PageDown
            if form.request(app).is_err() =>
        {
            app.notify("there is no number to change: correct the text, or press tab");
        }
        KeyCode::Up => form.count(app, 1),
        KeyCode::Down => form.count(app, -1),
        KeyCode::PageUp => form.count(app, 10),
        KeyCode::PageDown => form.count(app, -10),
        KeyCode::Tab | KeyCode::Right => form.size(app, false),
        KeyCode::BackTab | KeyCode::Left => form.size(app, true),

        KeyCode::Char(letter) if plain => form.type_letter(letter),
        _ if form.caret.edit(&mut form.text, key) => form.picked = false,
        _ => super::ignore_key(app),
    }
    form.simulate(app, false);
    app.modal = Some(Modal::WhatIf(form));
}

/// Renders the dialog.
pub(crate) fn lines(app: &App, form: &WhatIf, room: usize, height: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let mut lines = typed(theme, form, room);
    lines.extend([choices(app, form, room), Line::raw("")]);
    // the lines above, the header, the total and a blank line
    let fixed = lines.len() + 4;
    let max_nodes = height.saturating_sub(fixed + REASON_LINES).max(1);
    match &form.answer {
        Ok(answer) => {
            lines.push(verdict(theme, answer, room));
            lines.push(Line::raw(""));
            lines.extend(node_lines(app, answer, room, max_nodes));
            let left = height.saturating_sub(lines.len());
            lines.extend(reasons(
                theme,
                &answer.reasons,
                room,
                left.min(REASON_LINES),
            ));
        }
        Err(err) => {
            let wrapped = wrap(&clean(err), room.saturating_sub(4));
            let indented = wrapped.into_iter().map(|line| format!("   {line}"));
            lines.extend(indented.map(|line| Line::styled(line, theme.warning())));
            let node_count = app.derived.totals.nodes.len().min(max_nodes);
            lines.resize(fixed + node_count + REASON_LINES, Line::raw(""));
        }
    }
    lines
}

fn typed(theme: &Theme, form: &WhatIf, room: usize) -> Vec<Line<'static>> {
    let style = if form.picked {
        theme.selected()
    } else {
        theme.text()
    };
    let head = Span::styled(" would this fit?  ", theme.dim());
    entry(
        theme,
        head,
        (&form.text, Some(form.caret.position(&form.text))),
        style,
        room,
    )
}

/// Renders the available sizes and highlights the selected one.
fn choices(app: &App, form: &WhatIf, room: usize) -> Line<'static> {
    let theme = &app.theme;
    let chosen = form.request(app).ok().map(|request| request.size);
    let mut spans = vec![Span::styled(" pods", theme.dim())];
    let mut has_vm_label = false;
    for size in sizes(&app.profile) {
        if size.is_vm && !has_vm_label {
            spans.push(Span::styled("    VMs", theme.dim()));
            has_vm_label = true;
        }
        let style = if chosen.as_ref() == Some(&size) {
            theme.accent()
        } else {
            theme.text()
        };
        spans.push(Span::styled(format!("  {}", size.name), style));
    }
    if let Some(size) = chosen.filter(|size| !size.name.is_empty()) {
        let taken: usize = spans.iter().map(|span| width(&span.content)).sum();
        let summary = amounts(&size);
        if taken + width(&summary) + 4 <= room {
            spans.push(Span::styled(format!("    {summary}"), theme.dim()));
        }
    }
    Line::from(spans)
}

fn amounts(size: &Footprint) -> String {
    let memory = bytes(size.memory.value().unsigned_abs());
    let unit = if size.is_vm { "vCPU" } else { "CPU" };
    format!("{} {unit}, {memory}", size.cpu)
}

fn verdict(theme: &Theme, answer: &Answer, room: usize) -> Line<'static> {
    let (symbol, style) = theme.symbol(answer.level);
    let memory = bytes(answer.each[1].value().unsigned_abs());
    let total = format!("requests {}", answer.consumes());
    let each = format!("   each requests {} CPU, {memory}", answer.each[0]);
    let summary = if width(&total) + width(&each) + 14 <= room {
        total + &each
    } else {
        total
    };
    let style = style.add_modifier(ratatui::style::Modifier::BOLD);
    Line::from(vec![
        Span::styled(format!(" {symbol} {:8}", answer.verdict()), style),
        Span::styled(format!(" {summary}"), theme.text()),
    ])
}

/// Renders each node before and after, then the total. If not all nodes fit, those that receive the
/// most replicas come first.
fn node_lines(app: &App, answer: &Answer, room: usize, max_nodes: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let mut placements: Vec<&Placement> = answer.landings.iter().collect();
    if placements.len() > max_nodes {
        placements.compact_sort_by_key(|placement| std::cmp::Reverse(placement.count));
    }
    let hidden = placements.len().saturating_sub(max_nodes);
    placements.truncate(max_nodes);
    let labels = placements
        .iter()
        .map(|placement| width(&placement.before.label));
    let names = labels.max().unwrap_or(0).clamp(5, 16);
    let taken = 3 + names + 1 + 2 * PERCENT_WIDTH + 2 + 6;
    let cells = (room.saturating_sub(taken) / 2).clamp(4, 30);
    let head = format!(
        "{}{}{}",
        " ".repeat(names + 4),
        pad("cpu req. ■ now □ new", cells + PERCENT_WIDTH + 2, false),
        pad("memory req.", cells + PERCENT_WIDTH, false),
    );
    let mut lines = vec![Line::styled(head, theme.dim())];
    let bounds = &app.profile.thresholds;
    for placement in placements {
        let share = |of: fn(&NodeCapacity) -> &Share| {
            let bounds = [bounds.blade_warning, bounds.blade_critical];
            change_bar(
                theme,
                cells,
                [of(&placement.before), of(&placement.after)],
                bounds,
            )
        };
        let level = placement.after.level.min(Level::Warning);
        let shares = [share(|node| &node.cpu), share(|node| &node.memory)];
        let name = pad(&placement.after.label, names, false);
        lines.push(row(theme, level, name, shares, placement.count));
    }
    let bounds = [bounds.cluster_warning, bounds.cluster_critical];
    let before = &answer.before;
    let after = &answer.after;
    let shares = [
        change_bar(theme, cells, [&before.cpu, &after.cpu], bounds),
        change_bar(theme, cells, [&before.memory, &after.memory], bounds),
    ];
    let name = if hidden > 0 {
        "all incl. hidden"
    } else {
        "all"
    };
    let name = pad(name, names, false);
    lines.push(row(theme, after.level, name, shares, 0));
    lines
}

/// Renders a node or the total: its resulting status, both bars, and the number of replicas placed
/// there.
fn row(
    theme: &Theme,
    level: Level,
    name: String,
    [cpu, memory]: [Vec<Span<'static>>; 2],
    count: usize,
) -> Line<'static> {
    let (symbol, style) = theme.symbol(level);
    let mut spans = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(name + " ", theme.text()),
    ];
    spans.extend(cpu);
    spans.push(Span::raw("  "));
    spans.extend(memory);
    let added = if count > 0 {
        format!("+{count}")
    } else {
        String::new()
    };
    spans.push(Span::styled(pad(&added, 6, true), theme.accent()));
    Line::from(spans)
}

/// Renders a bar of the current and the additional requests, followed by both percentages.
fn change_bar(
    theme: &Theme,
    cells: usize,
    [before, after]: [&Share; 2],
    [warning, critical]: [f64; 2],
) -> Vec<Span<'static>> {
    let now = before.requested_share();
    let then = after.requested_share();
    let cells = u16::try_from(cells).unwrap_or(4);
    let mut spans = bar(theme, cells, then, now, warning);
    let from = percent(now);
    let to = percent(then);
    let figures = if from == to {
        to.trim().to_owned()
    } else {
        format!("{}→{}", from.trim().trim_end_matches('%'), to.trim())
    };
    let level = Level::of(then, warning, critical).min(Level::Warning);
    spans.push(Span::styled(
        pad(&figures, PERCENT_WIDTH, true),
        theme.level(level),
    ));
    spans
}

/// Renders the reasons for the verdict on a fixed number of lines, so that nothing below moves.
fn reasons(
    theme: &Theme,
    reasons: &[Reason],
    room: usize,
    line_count: usize,
) -> Vec<Line<'static>> {
    let mut lines = vec![Line::raw("")];
    for reason in reasons {
        let (symbol, style) = match reason.level {
            Level::Ok => ("·", theme.dim()),
            level => theme.symbol(level),
        };
        let mut symbol = Some(symbol);
        for text in wrap(&clean(&reason.text), room.saturating_sub(4)) {
            lines.push(Line::from(vec![
                Span::styled(format!(" {} ", symbol.take().unwrap_or(" ")), style),
                Span::styled(text, theme.text()),
            ]));
        }
    }
    lines.resize(line_count, Line::raw(""));
    lines
}
