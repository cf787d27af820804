//! The Argo CD pane: applications that need attention, a count of the healthy ones, and the last pushes.

use std::sync::Arc;

use ratatui::text::{Line, Span};

use super::{
    checkouts,
    content::{Pane, PaneLine},
    format::{GAP, INDENT, column, empty_message, hanging, tally, titled},
    source_status,
};
use crate::{
    domain::{
        App as Application, CompactSort, Freshness, Health, Kind, Object, ObjectRef, SyncStatus,
    },
    insight::capacity::Level,
    inventory::{Inventory, SourceId, SourceState},
    text::{age, clean, fit, pad, width as cells},
    tui::{
        app::App,
        kinds::{app_level, destination_namespace, health_label, operation_label},
        resources::namespace,
        widgets::fresh_mark,
    },
};

/// Maximum number of lines for an explanation below its application.
const MAX_LINES: usize = 3;

/// Builds the pane. It may take `free_rows` more than it needs, for explanations that do not fit
/// beside their application.
pub(super) fn pane(app: &App, width: u16, mut free_rows: usize) -> Pane {
    let apps = app.inventory.apps.iter();
    let apps: Vec<_> = apps
        .filter(|application| app.shows_namespace(destination_namespace(application)))
        .collect();
    let freshness = &shown_freshness(app, apps.is_empty());
    let needs_attention = |application: &&Arc<Application>| app_level(application) > Level::Ok;
    let mut unhealthy: Vec<_> = apps.iter().copied().filter(needs_attention).collect();
    unhealthy.compact_sort_by_key(|application| std::cmp::Reverse(app_level(application)));
    let healthy = apps.len() - unhealthy.len();
    let mut widths = [
        column(
            unhealthy
                .iter()
                .map(|application| display_name(app, application)),
            6,
            26,
        ) + GAP,
        column(
            unhealthy
                .iter()
                .map(|application| application.sync.as_str()),
            6,
            12,
        ) + GAP,
        column(
            unhealthy
                .iter()
                .map(|application| health_label(application)),
            7,
            12,
        ) + GAP,
    ];
    widths[0] = widths[0].min(
        usize::from(width)
            .saturating_sub(INDENT + widths[1] + widths[2] - GAP)
            .max(10),
    );
    let mut lines = source_status::pane_lines(app, source_status::argo, width);
    let (differing, clean_checkouts) = checkouts::lines(app, width.into());
    lines.extend(differing);
    let status_lines = lines.len();
    for application in unhealthy {
        let own = lines_of(app, application, widths, width, free_rows);
        free_rows -= own.len() - 1;
        lines.extend(own);
    }
    if healthy > 0 {
        let label = if lines.len() == status_lines {
            " healthy, in sync"
        } else {
            " healthy"
        };
        lines.push(PaneLine::plain(Line::from(vec![
            Span::styled(" ● ", app.theme.good()),
            Span::styled(format!("{healthy}{label}"), app.theme.dim()),
        ])));
    }
    let mut others = super::pushes::lines(app, width.into());
    others.extend(clean_checkouts);
    let spare = others.len();
    lines.extend(others);
    let mut facts = vec![crate::domain::counted(apps.len(), "app")];
    facts.extend(checkouts::summary(app));
    Pane {
        title: titled("Argo CD", freshness, &facts.join(" · ")),
        mark: source_status::mark(app, source_status::argo)
            .unwrap_or_else(|| fresh_mark(freshness, app.now)),
        brief: tally(
            &app.theme,
            apps.iter().map(|application| app_level(application)),
        ),
        lines,
        spare,
        more: 0,
        empty: empty_message(app, freshness, "applications"),
    }
}

/// Returns the freshness of the shown applications. They may be in another namespace than the one
/// that they deploy to, so the selected namespace matters only if there are none.
pub(in crate::tui) fn shown_freshness(app: &App, is_empty: bool) -> Freshness {
    let whole = freshness(&app.inventory);
    if is_empty && whole == *app.inventory.freshness(Kind::App) {
        namespace::freshness(app, Kind::App)
    } else {
        whole
    }
}

/// Returns the freshness of the applications: that of the worst configured instance or, if there is
/// none, that of the `Application` objects.
pub(in crate::tui) fn freshness(inventory: &Inventory) -> Freshness {
    let by_kube = inventory.freshness(Kind::App);
    let are_awaited = inventory.apps.is_empty() && inventory.apps_named;
    inventory
        .sources
        .iter()
        .filter(|(id, _)| matches!(id, SourceId::Argo(_)))
        .map(|(_, status)| match &status.state {
            SourceState::Connecting => Freshness::Waiting,
            SourceState::Live(_) | SourceState::Limited { .. } if are_awaited => Freshness::Waiting,
            SourceState::Live(at) | SourceState::Limited { at, .. } => Freshness::Live(*at),
            SourceState::Stale {
                since,
                why: reason,
                retry,
            } => Freshness::Stale {
                since: *since,
                why: reason.clone(),
                retry: *retry,
            },
            SourceState::Unreachable { why: reason, retry } => Freshness::Unreachable {
                why: reason.clone(),
                retry: *retry,
            },
            SourceState::Refused {
                why: reason,
                advice,
            } => {
                let message = format!("{reason}; {advice}").into();
                match status.heard {
                    Some(since) => Freshness::Stale {
                        since,
                        why: message,
                        retry: None,
                    },
                    None => Freshness::Unreachable {
                        why: message,
                        retry: None,
                    },
                }
            }
        })
        .max_by_key(|freshness| match freshness {
            Freshness::Live(_) => 0,
            Freshness::Waiting => 1,
            Freshness::Stale { .. } => 2,
            _ => 3,
        })
        .unwrap_or_else(|| by_kube.clone())
}

/// Returns the name of an application, prefixed with its Argo CD instance if there are several.
fn display_name(app: &App, application: &Application) -> String {
    let several = app
        .inventory
        .sources
        .keys()
        .filter(|id| source_status::argo(id).is_some())
        .count()
        > 1;
    if several && !application.instance.is_empty() {
        format!("{}/{}", application.instance, application.meta.name())
    } else {
        application.meta.name().to_string()
    }
}

/// Renders an application and its explanation, which moves to at most `free_rows` lines below it
/// rather than being cut.
fn lines_of(
    app: &App,
    application: &Application,
    widths: [usize; 3],
    width: u16,
    free_rows: usize,
) -> Vec<PaneLine> {
    let [names, syncs, healths] = widths;
    let level = app_level(application);
    let (symbol, style) = app.theme.symbol(level);
    let object = Kind::App.at(&application.meta.key);
    let width = usize::from(width);
    let rest = width.saturating_sub(INDENT + names + syncs + healths);
    let text = explanation(app, application, &object);
    let (beside, below) = if cells(&text) > rest && free_rows > 0 {
        let indent = " ".repeat(INDENT);
        let rows = free_rows.min(MAX_LINES);
        let below = hanging(&indent, &clean(&text), app.theme.dim(), width, rows);
        (String::new(), below.map(PaneLine::plain).collect())
    } else {
        (fit(&text, rest), Vec::new())
    };
    let drifted = application.sync != SyncStatus::Synced;
    let unhealthy = health_label(application) != Health::Healthy.as_str();
    let line = Line::from(vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(
            pad(
                &fit(&display_name(app, application), names - GAP),
                names,
                false,
            ),
            app.theme.name(level),
        ),
        Span::styled(
            pad(application.sync.as_str(), syncs, false),
            app.theme
                .level(if drifted { Level::Warning } else { Level::Ok }),
        ),
        Span::styled(
            pad(health_label(application), healths, false),
            app.theme.level(if unhealthy { level } else { Level::Ok }),
        ),
        Span::styled(beside, app.theme.dim()),
    ]);
    let mut lines = vec![PaneLine::about(line, object).at(level)];
    lines.extend(below);
    lines
}

/// Explains why an application needs attention: the result of its sync, or its unhealthy resource.
fn explanation(app: &App, application: &Application, object: &ObjectRef) -> String {
    let operation = application.operation.as_ref();
    if application.error().is_some() || operation_label(application) != "-" {
        let since = operation.and_then(|operation| operation.finished.or(operation.started));
        let ago = since.map_or_else(String::new, |at| format!(" {}", age(Some(at), app.now)));
        let cause = app
            .scans
            .found
            .as_ref()
            .and_then(|survey| survey.diagnoses.get(object)?.first())
            .map(|cause| cause.title.clone());
        let reason = cause.or_else(|| Some(application.error()?.message.to_string()));
        let summary = match (application.error(), operation_label(application)) {
            (Some(error), _) if &*error.kind == "SyncError" => "sync failed".to_owned(),
            (Some(error), _) => humanize(&error.kind),
            (None, phase) => format!("sync {}", phase.to_lowercase()),
        };
        return format!("{summary}{ago}: {}", reason.unwrap_or_default())
            .trim_end_matches([' ', ':'])
            .to_owned();
    }
    if let Some(resource) = unhealthy_resource(app, application) {
        return resource;
    }
    match app.inventory.self_heals(application) {
        count @ 3.. => format!("self-heal ×{count}"),
        _ => application.health_message.to_string(),
    }
}

/// Converts `ComparisonError` to `comparison error`.
fn humanize(kind: &str) -> String {
    let mut words = String::new();
    for c in kind.chars() {
        if c.is_uppercase() && !words.is_empty() {
            words.push(' ');
        }
        words.extend(c.to_lowercase());
    }
    words
}

/// Finds the resource that makes an application unhealthy: by resource health, by Argo CD's health
/// message, or by a workload that is not ready.
fn unhealthy_resource(app: &App, application: &Application) -> Option<String> {
    if matches!(application.true_health(), Health::Healthy | Health::Unknown) {
        return None;
    }
    let by_health = || {
        let unhealthy: Vec<_> = application
            .resources
            .iter()
            .filter(|resource| matches!(resource.health, Some(Health::Degraded | Health::Missing)))
            .collect();
        let first = unhealthy.first()?;
        let more = match unhealthy.len() - 1 {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        Some(format!("{} {}{more}", first.kind, first.name))
    };
    let by_message = || {
        let object = application.health_message.strip_prefix("Caused by ")?;
        let (kind, name) = object.split_once(':')?;
        let kind = kind.rsplit('/').next()?;
        let name = name.rsplit('/').next()?;
        Some(format!("{kind} {name}"))
    };
    let by_workload = || {
        application.resources.iter().find_map(|resource| {
            let object = ObjectRef::new(&resource.kind, &resource.namespace, &resource.name);
            match app.inventory.object(&object)? {
                Object::Workload(found) if found.ready < found.desired => Some(format!(
                    "{} {} {}/{} ready",
                    resource.kind, resource.name, found.ready, found.desired
                )),
                _ => None,
            }
        })
    };
    by_health().or_else(by_message).or_else(by_workload)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn condition_types_are_humanized() {
        assert_eq!(humanize("ComparisonError"), "comparison error");
        assert_eq!(
            humanize("OrphanedResourceWarning"),
            "orphaned resource warning"
        );
    }
}
