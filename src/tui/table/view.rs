//! Draws a table screen, with the details of the selected row beside or below it.

use ratatui::{
    Frame,
    layout::{Constraint, Layout, Rect},
    text::Line,
    widgets::{Paragraph, Wrap},
};

use super::{
    id::TableId,
    preview::Preview,
    render::{draw_table, whole_width},
    state::TableScreen,
};
use crate::{
    domain::{Freshness, ObjectRef, counted},
    insight::capacity::Level,
    insight::trends::old_usage,
    inventory::SourceId,
    text::{clean, fit, pack},
    tui::{
        alerts,
        app::{App, StartMode},
        detail, diagnosis,
        incidents::history,
        keymap::action::Act,
        overview, policy,
        resources::{self, messages, state::Resource},
        widgets::{fresh_mark, fresh_message, on_border, panel, title_room},
    },
};

/// Minimum screen width for showing the details beside a table that leaves room for them.
const SIDE_BY_SIDE_WIDTH: u16 = 140;
/// Minimum and maximum width of the details beside a table.
const MIN_DETAIL_WIDTH: u16 = 56;
const MAX_DETAIL_WIDTH: u16 = 90;
/// Minimum screen height for showing the details below the table instead. It applies to the whole
/// screen, so that a banner shrinks the details but does not hide them.
const STACKED_HEIGHT: u16 = 39;
/// Minimum screen height for showing the details below a table whose rows leave room for them.
const SHORT_TABLE_HEIGHT: u16 = 34;
/// Height that the summary of an incident needs below their table, on a screen of any height.
const SUMMARY_HEIGHT: usize = 10;
/// Height of the whole text of a change, below the timeline.
const CHANGE_HEIGHT: u16 = 5;
/// Width of the loading progress bar.
const BAR: u64 = 10;

/// Draws a full-screen table.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, table: &mut TableScreen) {
    let without = redundant_column(app, table);
    let needed = whole_width(table, without) + 2;
    let is_short = table.unfiltered() + 4 <= usize::from(area.height * 2 / 3);
    let min_height = if is_short {
        SHORT_TABLE_HEIGHT
    } else {
        STACKED_HEIGHT
    };
    let fits_summary = table.view == TableId::Incidents
        && table.unfiltered() + 4 + SUMMARY_HEIGHT <= usize::from(area.height);
    let is_tall = frame.area().height >= min_height || fits_summary;
    let (main, side) = if table.view == TableId::Timeline {
        let [main, below] =
            Layout::vertical([Constraint::Min(1), Constraint::Length(CHANGE_HEIGHT)]).areas(area);
        (main, Some(below))
    } else {
        split_area(area, is_tall, needed, table.len())
    };
    table.has_room = side.is_some() && has_details(table.view);
    let is_wanted = app.side_panel && table.has_room && table.len() > 0;
    let (main, side) = if is_wanted {
        (main, side)
    } else {
        (area, None)
    };
    draw_main(frame, main, app, table, without);
    if let Some((side, incident)) = side.zip(table.incident()) {
        return diagnosis::preview::draw(frame, side, app, &incident);
    }
    if let Some((side, preview)) = side.zip(Preview::of(table)) {
        table.side = None;
        return preview.draw(frame, side, &app.theme);
    }
    table.side = side.and_then(|_| table.detail()).map(|current| {
        let before = table.side.take();
        before
            .filter(|old| old.object == current.object && old.finding == current.finding)
            .filter(|old| old.alert == current.alert && old.story == current.story)
            .unwrap_or_else(|| Box::new(current))
    });
    if let Some((side_area, detail)) = side.zip(table.side.as_mut()) {
        detail::view::draw_side(frame, side_area, app, detail);
    }
}

/// Whether the rows of a table have details. Tasks have only a log.
const fn has_details(view: TableId) -> bool {
    !matches!(view, TableId::Tasks)
}

/// Splits the area between a table that needs `needed` cells and `rows` rows, and the details if
/// they fit.
fn split_area(area: Rect, is_tall: bool, needed: u16, rows: usize) -> (Rect, Option<Rect>) {
    let beside = area.width.saturating_sub(needed).min(MAX_DETAIL_WIDTH);
    if area.width >= SIDE_BY_SIDE_WIDTH && beside >= MIN_DETAIL_WIDTH {
        let [main, side] =
            Layout::horizontal([Constraint::Min(1), Constraint::Length(beside)]).areas(area);
        (main, Some(side))
    } else if is_tall {
        // a short table leaves the rest to the details
        let rows = u16::try_from(rows).unwrap_or(u16::MAX).saturating_add(4);
        let below = area.height.saturating_sub(rows);
        let below = below.clamp(area.height / 3, area.height * 3 / 5);
        let [main, side] =
            Layout::vertical([Constraint::Min(1), Constraint::Length(below)]).areas(area);
        (main, Some(side))
    } else {
        (area, None)
    }
}

/// Returns the column that is redundant because all rows share one namespace or one installation.
fn redundant_column(app: &App, table: &TableScreen) -> Option<&'static str> {
    let instances = app.inventory.sources.keys();
    let instances = instances.filter(|id| overview::source_status::argo(id).is_some());
    match table.view {
        TableId::Guests => (app.inventory.proxmox.len() < 2).then_some("SOURCE"),
        TableId::Apps if app.namespace.is_none() && instances.count() < 2 => Some("SOURCE"),
        // a cluster-scoped kind may have a column of this name
        TableId::Server | TableId::Pods => namespace(app, table).map(|_| "NAMESPACE"),
        _ => app.namespace.as_ref().map(|_| "NAMESPACE"),
    }
}

fn draw_main(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    table: &mut TableScreen,
    without: Option<&str>,
) {
    let freshness = &freshness(app, table);
    let title = title(app, table, freshness);
    let mark = loading_progress(freshness)
        .or_else(|| {
            if table.view == TableId::Incidents {
                overview::backlog(app)
            } else {
                None
            }
        })
        .or_else(|| (table.view == TableId::Alerts).then(|| alerts::status::mark(app)))
        .or_else(|| messages::polling_mark(table.resource.as_ref()?))
        .or_else(|| {
            overview::source_status::mark(app, overview::source_status::of_view(table.view)?)
        })
        .unwrap_or_else(|| fresh_mark(freshness, app.now));
    // a filter or an order must stay visible, so a long title continues inside the box
    let mut title_lines = pack(title.split(" · "), title_room(area, &mark)).into_iter();
    let title = title_lines.next().unwrap_or_default();
    let mut inner = panel(frame, area, &app.theme, &title, &mark, true);
    if app.input.is_some()
        && let Some(reason) = table.incomplete_filter.as_ref()
    {
        let note = format!(" ◌ not applied yet: {} ", clean(&reason.to_string()));
        on_border(frame, inner, &note, app.theme.warning());
    }
    let mut above: Vec<Line<'static>> = title_lines
        .map(|text| Line::styled(format!(" {text}"), app.theme.accent()))
        .collect();
    if table.view == TableId::Incidents
        && let Some(elsewhere) = overview::Elsewhere::of(app)
    {
        above.extend(elsewhere.lines(&app.theme, inner.width.into()));
    }
    above.extend(source_problems(app, table, inner));
    above.truncate(usize::from(inner.height.saturating_sub(2)));
    for line in above {
        frame.render_widget(line, Rect { height: 1, ..inner });
        inner.y += 1;
        inner.height -= 1;
    }
    if table.len() == 0 {
        let text = empty(app, table, freshness);
        let room = Rect {
            x: inner.x + 1,
            width: inner.width.saturating_sub(2),
            ..inner
        };
        frame.render_widget(
            Paragraph::new(Line::styled(text, app.theme.dim())).wrap(Wrap { trim: true }),
            room,
        );
        return;
    }
    draw_table(frame, inner, &app.theme, &app.source(), table, without);
}

/// Returns the freshness of the rows that a table shows.
fn freshness(app: &App, table: &TableScreen) -> Freshness {
    let is_empty = table.unfiltered() == 0;
    match (table.view, &table.resource) {
        (TableId::Server, Some(resource)) => resource.table.freshness.clone(),
        (TableId::Apps, _) => overview::argocd::shown_freshness(app, is_empty),
        (view, _) => match (view.kind(), view.derived_from()) {
            (Some(kind), _) => resources::namespace::freshness(app, kind),
            _ if view == TableId::Incidents && !app.inventory.has_cluster() => {
                Freshness::Live(app.now)
            }
            // no rows say nothing while the objects that they come from are not read
            (None, Some(kind)) if is_empty && app.opening == StartMode::Live => {
                match resources::namespace::freshness(app, kind) {
                    Freshness::Partial(..) | Freshness::Stale { .. } => Freshness::Live(app.now),
                    other => other,
                }
            }
            (None, _) => Freshness::Live(app.now),
        },
    }
}

/// Renders the problems with the sources of a table, in at most a third of its height.
fn source_problems(app: &App, table: &TableScreen, room: Rect) -> Vec<Line<'static>> {
    let view = table.view;
    let filter = overview::source_status::of_view(view);
    let gaps = if view == TableId::Findings {
        policy::gaps(app, room.width)
    } else {
        Vec::new()
    };
    let mut lines = filter.map_or_else(Vec::new, |filter| {
        overview::source_status::lines(app, filter, room.width)
    });
    lines.extend(gaps);
    let warning = table.resource.as_ref().and_then(messages::warning);
    let warning = warning.or_else(|| unread_namespace(app, table));
    lines.extend(warning.map(|text| {
        let text = fit(&format!(" {text}"), usize::from(room.width));
        Line::styled(text, app.theme.level(Level::Warning))
    }));
    lines.truncate(usize::from(room.height / 3));
    lines
}

/// Says that the selected namespace may not be read, if a table still has rows from elsewhere.
fn unread_namespace(app: &App, table: &TableScreen) -> Option<String> {
    if table.unfiltered() == 0 {
        return None;
    }
    let kind = table.view.derived_from()?;
    namespace(app, table)?;
    let freshness = resources::namespace::freshness(app, kind);
    matches!(freshness, Freshness::Forbidden(_))
        .then(|| fresh_message(&freshness, &noun(app, table), app.now))
}

/// Returns the namespace that a table is limited to, if its rows are namespaced.
fn namespace<'a>(app: &'a App, table: &TableScreen) -> Option<&'a str> {
    let resource = table.resource.as_ref();
    let is_namespaced = resource.map_or(table.view.is_namespaced(), Resource::is_namespaced);
    if is_namespaced && table.pods_of().is_none() {
        app.namespace.as_deref()
    } else {
        None
    }
}

/// Returns the word for the rows of a table.
fn noun(app: &App, table: &TableScreen) -> String {
    let resource = table.resource.as_ref();
    resource.map_or_else(
        || table.view.title(&app.profile),
        |resource| clean(&resource.title()).into_owned(),
    )
}

fn title(app: &App, table: &TableScreen, freshness: &Freshness) -> String {
    let mut title = noun(app, table);
    // a list that was not read has no count
    let is_counted = table.unfiltered() > 0 || freshness.has_rows();
    let counts = match table.view {
        TableId::Incidents if table.filter.text.is_empty() => overview::counted(app),
        TableId::History if table.filter.text.is_empty() => {
            let entries = app.derived.history.entries.iter();
            let incidents = entries.filter(|entry| entry.episode.is_some()).count();
            Some(format!(" · {}", counted(incidents, "incident")))
        }
        TableId::Findings if table.group_at(0).is_some() => Some(format!(
            " · {}",
            counted(app.source().findings.len(), "finding")
        )),
        _ => None,
    };
    if let Some(counts) = counts {
        title.push_str(&counts);
    } else if is_counted {
        title.push_str(&format!(" · {}", table.len()));
    }
    if is_counted && !table.filter.text.is_empty() {
        title.push_str(&format!(" of {}", table.unfiltered()));
    }
    if !table.scope.is_empty() {
        let scope: Vec<String> = table.scope.iter().map(ObjectRef::short).collect();
        title.push_str(&format!(" · of {}", scope.join(" and ")));
    }
    match table.view {
        TableId::History => title.extend(history::start(app).map(|at| format!(" · since {at}"))),
        TableId::Alerts => title.push_str(&alerts::status::counts(app)),
        TableId::Nodes | TableId::Pods | TableId::Containers | TableId::Namespaces => {
            title.extend(old_usage(&app.inventory, app.now).map(|age| format!(" · {age}")));
        }
        TableId::Findings if table.scope.is_empty() => title.push_str(&policy::counts(app)),
        _ => {}
    }
    if let Some(namespace) = namespace(app, table) {
        title.push_str(&format!(" · only {namespace}"));
    }
    if let Some((selector, _)) = &table.selector {
        title.push_str(&format!(" · -l {selector}"));
    }
    if !table.filter.text.is_empty() {
        let is_fuzzy = table.filter.is_fuzzy() && table.len() > 0;
        let similar = if is_fuzzy { "only similar to " } else { "" };
        title.push_str(&format!(" · {similar}/{}", table.filter.text));
    }
    if let Some(column) = &table.sort {
        let arrow = if table.reverse { "↓" } else { "↑" };
        title.push_str(&format!(" · by {column} {arrow}"));
    } else if table.reverse {
        title.push_str(" · reversed order");
    }
    if !table.marked.is_empty() {
        title.push_str(&format!(" · {} marked", table.marked.len()));
    }
    title
}

/// Formats the loading progress of a list with a bar, if its total is known.
fn loading_progress(freshness: &Freshness) -> Option<String> {
    let Freshness::Loading(seen, Some(all)) = freshness else {
        return None;
    };
    let seen = u64::try_from(*seen).ok()?;
    let all = u64::try_from(*all).ok()?;
    let full = usize::try_from((BAR * seen.min(all)).checked_div(all)?).ok()?;
    let rest = usize::try_from(BAR).ok()?.saturating_sub(full);
    Some(format!(
        "◌ {seen} of {all} {}{}",
        "■".repeat(full),
        "·".repeat(rest)
    ))
}

/// Returns the text to show when a table has no rows.
fn empty(app: &App, table: &TableScreen, freshness: &Freshness) -> String {
    if !table.filter.text.is_empty() && table.unfiltered() > 0 {
        return format!(
            "None of {} rows match the filter. Press {} to clear it.",
            table.unfiltered(),
            app.keys.key(Act::Back)
        );
    }
    if table.view == TableId::History {
        return history::start(app).map_or_else(
            || "Nothing has been watched yet.".into(),
            |at| format!("No incident was recorded since {at}, when the history begins."),
        );
    }
    if table.view == TableId::Alerts {
        return alerts::status::empty_message(app);
    }
    if table.view == TableId::Findings && !table.scope.is_empty() && app.policy_results.is_some() {
        return "This rule has no findings.".into();
    }
    if table.view == TableId::Findings && freshness.has_rows() {
        return policy::empty_message(app);
    }
    if table.view == TableId::Incidents
        && app.scans.found.is_none()
        && !app.inventory.pods.is_empty()
    {
        return "◌ Looking for causes.".into();
    }
    if table.view == TableId::Incidents
        && freshness.has_rows()
        && let Some(message) = overview::incomplete_message(app)
    {
        return message;
    }
    if let Some(text) = empty_list(app, table, freshness) {
        return text;
    }
    let is_proxmox = matches!(
        table.view,
        TableId::Guests | TableId::Tasks | TableId::PveStorages
    );
    let configured = app
        .inventory
        .sources
        .keys()
        .any(|source| matches!(source, SourceId::Proxmox(_)));
    if is_proxmox && !configured {
        return "No Proxmox VE is configured. `redbutton init` connects one.".into();
    }
    let filter = overview::source_status::of_view(table.view);
    match filter.and_then(|filter| overview::source_status::mark(app, filter)) {
        Some(mark) if mark.starts_with('◌') => {
            return format!(
                "◌ Waiting for the first {}.",
                table.view.title(&app.profile)
            );
        }
        // the error is already shown above
        Some(mark) if !mark.is_empty() => return String::new(),
        _ => {}
    }
    if table.view == TableId::Probes && app.inventory.probes.is_empty() {
        return "No endpoint is configured: see [[probe]] in the configuration.".into();
    }
    fresh_message(freshness, &noun(app, table), app.now)
}

/// Explains a list that is empty because of its namespace, its selector, a missing permission or
/// the contents of a dump.
fn empty_list(app: &App, table: &TableScreen, freshness: &Freshness) -> Option<String> {
    let noun = noun(app, table);
    let place = namespace(app, table).map(|name| format!(" in namespace {name}"));
    match (freshness, &table.selector) {
        (Freshness::NotConfigured, _) if app.inventory.is_dump() => {
            Some(format!("? {noun}: not in the dump."))
        }
        (Freshness::Forbidden(denial), _) => table
            .resource
            .as_ref()
            .and_then(messages::forbidden)
            .or_else(|| {
                let kind = table.view.kind().or(table.view.derived_from());
                let kind = kind.filter(|kind| kind.resource().namespaced)?;
                let reason = fresh_message(freshness, &noun, app.now);
                Some(match app.inventory.freshness(kind) {
                    Freshness::Partial(read, _) => {
                        format!("{reason} You may list them in {}.", read.join(", "))
                    }
                    _ if denial.namespace.is_empty() => {
                        format!("{reason} To try one namespace, type :ns NAMESPACE")
                    }
                    _ => reason,
                })
            }),
        (Freshness::Partial(..), None) => Some(format!("No {noun}{}.", place?)),
        (Freshness::Live(_), Some((selector, _))) => Some(format!(
            "No {noun}{} match {selector}.",
            place.unwrap_or_default()
        )),
        (Freshness::Live(_), None) => Some(format!("No {noun}{}.", place?)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn details_are_beside_below_or_hidden() {
        let screen = |width, height, rows| {
            split_area(Rect::new(0, 2, width, height), height > 30, 120, rows).1
        };
        assert_eq!(screen(200, 47, 9), Some(Rect::new(120, 2, 80, 47)));
        assert_eq!(screen(120, 37, 100), Some(Rect::new(0, 27, 120, 12)));
        assert_eq!(screen(120, 37, 15), Some(Rect::new(0, 21, 120, 18)));
        assert_eq!(screen(80, 21, 9), None);
    }

    #[test]
    fn table_columns_take_priority_over_details() {
        let beside = |needed| {
            split_area(Rect::new(0, 2, 200, 47), true, needed, 9)
                .1
                .map(|side| side.x)
        };
        assert_eq!(beside(60), Some(110));
        assert_eq!(beside(144), Some(144));
        assert_eq!(beside(145), Some(0), "below it");
    }

    #[test]
    fn bar_shows_loading_progress() {
        let mark = loading_progress(&Freshness::Loading(300, Some(1000)));
        assert_eq!(mark.as_deref(), Some("◌ 300 of 1000 ■■■·······"));
        assert_eq!(loading_progress(&Freshness::Loading(300, None)), None);
        assert_eq!(loading_progress(&Freshness::Loading(0, Some(0))), None);
    }
}
