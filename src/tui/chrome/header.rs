//! The two header lines: context, user, source status, health counts and the glass.

use std::sync::Arc;

use ratatui::{
    Frame,
    layout::Rect,
    style::Style,
    text::{Line, Span},
};

use crate::{
    domain::{App as Application, Freshness, Health, Kind, SyncStatus, Time, counted},
    insight::maintenance::Maintenance,
    inventory::{MonitoringServer, SourceId, SourceState, SourceStatus},
    text::{age, fit, width as cells},
    tui::{
        app::{App, StartMode},
        forwards,
        keymap::action::Act,
        kinds::{VmStatus, destination_namespace},
        overview, requests,
    },
};

/// Seconds of silence after which the age of a live source is shown. Longer than any poll interval,
/// so that the age does not flicker.
const QUIET_AFTER: i64 = 120;
/// Width of the program's name.
const NAME_WIDTH: usize = 11;
/// Maximum width of the namespace indicator.
const MAX_NAMESPACE_WIDTH: usize = 30;
/// Width to which the namespace indicator shrinks, to leave room for the incident counts.
const MIN_NAMESPACE_WIDTH: usize = 10;
const GLASS_CLOSED: &str = "▣ glass closed ";

pub(crate) fn header(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let width = usize::from(area.width);
    let min_width = identity(app).last().map_or(0, |text| cells(text));
    // shorten the source status before the context name
    let right = [Detail::Ages, Detail::States, Detail::Essentials]
        .into_iter()
        .map(|detail| sources(app, detail))
        .find(|spans| total_width(spans) + NAME_WIDTH + min_width < width)
        .unwrap_or_else(|| vec![clock(app)]);
    let room = width.saturating_sub(total_width(&right) + NAME_WIDTH + 1);
    let variants = identity(app);
    let text = variants
        .iter()
        .find(|text| cells(text) <= room)
        .or(variants.last())
        .map_or_else(String::new, |text| fit(text, room));
    let (context, rest) = text.split_at(text.find(" · ").unwrap_or(text.len()));
    let left = Line::from(vec![
        Span::styled(" redbutton ", app.theme.accent()),
        Span::styled(context, app.context_style().unwrap_or(app.theme.text())),
        Span::styled(rest, app.theme.text()),
    ]);
    let first = Rect { height: 1, ..area };
    frame.render_widget(left, first);
    frame.render_widget(Line::from(right).right_aligned(), first);
    let second = Rect {
        y: area.y + 1,
        height: 1,
        ..area
    };
    health_line(frame, second, app);
}

fn total_width(spans: &[Span<'_>]) -> usize {
    spans.iter().map(|span| cells(&span.content)).sum()
}

/// Returns variants of the context, version and user text, longest first. The least important part
/// is dropped first.
fn identity(app: &App) -> Vec<String> {
    let identity = &app.inventory.identity;
    let given = |text: &str, label: String| (!text.is_empty()).then_some(label);
    let context = given(&identity.context, identity.context.to_string());
    let openshift = &identity.openshift;
    let kubernetes = identity.kubernetes.trim_start_matches('v');
    let admin = if identity.admin { " (admin)" } else { "" };
    let user = given(&identity.user, format!("{}{admin}", identity.user));
    let mut version = vec![
        given(openshift, format!("OpenShift {openshift}")),
        given(kubernetes, format!("k8s {kubernetes}")),
    ];
    let mut out = Vec::new();
    loop {
        let mut parts = vec![context.clone()];
        parts.extend(version.iter().cloned());
        parts.push(user.clone());
        let parts: Vec<String> = parts.into_iter().flatten().collect();
        out.push(parts.join(" · "));
        if version.pop().is_none() {
            break;
        }
    }
    out.extend(context);
    out.dedup();
    out
}

/// How much the header says about the sources.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    Ages,
    /// Live sources show no age.
    States,
    /// Prometheus and Alertmanager are also left out while they are live.
    Essentials,
}

/// Renders the status of each source.
fn sources(app: &App, detail: Detail) -> Vec<Span<'static>> {
    let theme = &app.theme;
    let backends = shown_sources(app).into_iter().map(|(id, status)| {
        let part = match (id, app.inventory.silent_endpoints()) {
            (SourceId::Probes, count @ 1..) => (format!("✖ {count}"), theme.broken()),
            // the clock of a dump stands still
            _ => indicator(app, status, detail == Detail::Ages && *id != SourceId::Dump),
        };
        (id.word(), part)
    });
    let monitoring = app.inventory.monitoring().servers();
    let monitoring = monitoring
        .filter(|(_, status)| {
            detail != Detail::Essentials || !matches!(status.state, SourceState::Live(_))
        })
        .map(|(server, status)| {
            let word = match server {
                MonitoringServer::Prometheus => "prom",
                MonitoringServer::Alertmanager => "alerts",
            };
            (word, indicator(app, status, false))
        });
    let mut spans = Vec::new();
    for (word, (text, style)) in backends.chain(monitoring) {
        spans.push(Span::styled(format!("{word} "), theme.dim()));
        spans.push(Span::styled(format!("{text}  "), style));
    }
    spans.push(clock(app));
    spans
}

/// Returns the symbol of a source. With `ages`, one that has been quiet also shows for how long.
fn indicator(app: &App, status: &SourceStatus, ages: bool) -> Part {
    let theme = &app.theme;
    let with_age = |symbol: &str, at: Time| format!("{symbol} {}", age(Some(at), app.now));
    let heard = |symbol: &str, at: Time| {
        if ages && app.now.duration_since(at).as_secs() >= QUIET_AFTER {
            with_age(symbol, at)
        } else {
            symbol.to_owned()
        }
    };
    match &status.state {
        SourceState::Live(at) => (heard("●", *at), theme.good()),
        SourceState::Limited { at, .. } => (heard("▲", *at), theme.warning()),
        SourceState::Connecting => ("◌".into(), theme.dim()),
        SourceState::Stale { since, .. } => (with_age("?", *since), theme.warning()),
        SourceState::Unreachable { retry: None, .. } => ("-".into(), theme.dim()),
        SourceState::Unreachable { .. } => ("✖".into(), theme.broken()),
        SourceState::Refused { .. } => ("⊘".into(), theme.warning()),
    }
}

/// Returns the sources to show. Of several sources of one type, only the worst is shown.
fn shown_sources(app: &App) -> Vec<(&SourceId, &SourceStatus)> {
    let mut out: Vec<(&SourceId, &SourceStatus)> = Vec::new();
    for (id, status) in app.inventory.sources.iter() {
        match out.last_mut() {
            _ if *id == SourceId::Kubelets => {}
            Some((last_id, last)) if last_id.word() == id.word() => {
                if status.state.weight() > last.state.weight() {
                    *last_id = id;
                    *last = status;
                }
            }
            _ => out.push((id, status)),
        }
    }
    out
}

fn clock(app: &App) -> Span<'static> {
    let clock = app.local(app.now).strftime("%H:%M %Z ").to_string();
    Span::styled(clock, app.theme.dim())
}

fn health_line(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let (mut lock, lock_style) = lock(app);
    let room = usize::from(area.width).saturating_sub(cells(&lock) + 2);
    // if space is short, use the short labels first, then drop parts from the right
    let mut parts = counts(app, true, usize::MAX);
    let (long, short) = shares(app);
    if length(&parts) + length(&long) <= room {
        parts.extend(long);
    } else {
        if length(&parts) + length(&short) > room + 2 {
            parts = counts(app, false, room);
        }
        parts.extend(short);
    }
    let key = app.keys.key(Act::Glass);
    if lock == GLASS_CLOSED && !key.is_empty() {
        let meaning = format!("({key} allows risky changes) ");
        if length(&parts) + cells(&meaning) <= room + 2 {
            lock.push_str(&meaning);
        }
    }
    let mut used = 1;
    let mut spans = vec![Span::raw(" ")];
    for (text, style) in parts {
        used += cells(&text);
        if used > room {
            break;
        }
        used += 3;
        spans.push(Span::styled(text, style));
        spans.push(Span::raw("   "));
    }
    frame.render_widget(Line::from(spans), area);
    frame.render_widget(
        Line::from(Span::styled(lock, lock_style)).right_aligned(),
        area,
    );
}

type Part = (String, Style);

/// Returns the width of parts with the gap after each.
fn length(parts: &[Part]) -> usize {
    parts.iter().map(|(text, _)| cells(text) + 3).sum()
}

/// Renders the state of the glass, or the read-only indicator.
fn lock(app: &App) -> Part {
    let theme = &app.theme;
    match app.glass.open_for(&app.inventory.identity.context, app.now) {
        Some(left) => (
            format!(" ⚠ GLASS OPEN {:02}:{:02} ", left / 60, left % 60),
            theme.armed(),
        ),
        None if app.opening == StartMode::Dump => ("dump, read-only ".into(), theme.dim()),
        None if app.glass.is_welded() => ("read-only ".into(), theme.dim()),
        None => (GLASS_CLOSED.into(), theme.dim()),
    }
}

/// Returns the counts of incidents. No warning among them does not mean that no pane has one, so
/// that count is left out at zero.
fn incident_counts(app: &App, long: bool) -> Vec<Part> {
    let theme = &app.theme;
    let counts = overview::incident_counts(app);
    let mut parts = Vec::from_iter(match counts {
        None => Some((format!("? {}", overview::summary(app)), theme.dim())),
        Some((0, 0)) if app.incidents.log.open().next().is_none() => {
            Some(("● all clear".to_owned(), theme.good()))
        }
        Some((0, _)) => None,
        Some((critical, _)) => Some((format!("✖ {critical} critical"), theme.broken())),
    });
    if let Some((_, warnings @ 1..)) = counts {
        let text = if long {
            counted(warnings, "warning")
        } else {
            warnings.to_string()
        };
        parts.push((format!("▲ {text}"), theme.warning()));
    }
    if Maintenance::all(&app.inventory).next().is_some() {
        parts.push(("◌ maintenance".to_owned(), theme.accent()));
    }
    let snoozed = app.incidents.snoozed(app.now).count();
    parts.extend((snoozed > 0).then(|| (format!("z {snoozed} snoozed"), theme.dim())));
    parts.extend(overview::Elsewhere::of(app).map(|found| found.label(theme, long)));
    parts
}

/// Returns the incident counts and what limits them. The namespace is shortened so that the counts
/// fit in `room`.
fn counts(app: &App, long: bool, room: usize) -> Vec<Part> {
    let theme = &app.theme;
    let inventory = &app.inventory;
    let mut parts: Vec<Part> = Vec::from_iter(requests::view::count(app));
    parts.extend(incident_counts(app, long));
    if let Some(name) = &app.namespace {
        let left = room.saturating_sub(length(&parts) + 1);
        let width = left.clamp(MIN_NAMESPACE_WIDTH, MAX_NAMESPACE_WIDTH);
        parts.insert(0, (fit(&format!("only {name}"), width), theme.accent()));
    }
    parts.extend(forwards::counts(app));
    if let Freshness::Partial(namespaces, _) = inventory.freshness(Kind::Pod) {
        let label = format!("⊘ only {}", namespaces.join(", "));
        parts.push((fit(&label, MAX_NAMESPACE_WIDTH), theme.warning()));
    }
    parts
}

/// Returns the healthy and total counts for each kind, with and without the word for healthy.
fn shares(app: &App) -> (Vec<Part>, Vec<Part>) {
    let theme = &app.theme;
    let inventory = &app.inventory;
    let pvcs = inventory.claims.iter();
    let pvcs = pvcs.filter(|pvc| app.shows_namespace(pvc.meta.namespace()));
    let pvcs = pvcs.map(|pvc| &*pvc.phase == "Bound");
    let apps = inventory.apps.iter();
    let apps = apps.filter(|application| app.shows_namespace(destination_namespace(application)));
    let is_healthy = |application: &Arc<Application>| {
        application.true_health() == Health::Healthy && application.sync == SyncStatus::Synced
    };
    let vms = inventory.vms.iter();
    let vms = vms.filter(|vm| app.shows_namespace(vm.meta.namespace()));
    let vms = vms.map(|vm| VmStatus::of(inventory, app.scanned_incidents(), vm).word == "Running");
    let guests = inventory.proxmox.values().flat_map(|state| &state.guests);
    let guests = guests.filter(|guest| !guest.template);
    let guests = guests.map(|guest| &*guest.status == "running");
    let nodes = app.profile.nodes_noun();
    let nodes_ready = format!("{nodes} ready");
    let counts = [
        (app.derived.totals.cluster.ready, &*nodes, &*nodes_ready),
        (count_healthy(pvcs), "PVCs", "PVCs bound"),
        (count_healthy(apps.map(is_healthy)), "apps", "apps healthy"),
        (count_healthy(vms), "VMs", "VMs running"),
        (count_healthy(guests), "guests", "guests running"),
    ];
    let present = counts.into_iter().filter(|((_, all), ..)| *all > 0);
    let part = |((good, all), short, long): ((usize, usize), &str, &str)| {
        let style = if good < all {
            theme.text()
        } else {
            theme.dim()
        };
        let worded = |words: &str| (format!("{good}/{all} {words}"), style);
        (worded(long), worded(short))
    };
    present.map(part).unzip()
}

/// Returns the number of healthy items and the total.
fn count_healthy(each: impl Iterator<Item = bool>) -> (usize, usize) {
    each.fold((0, 0), |(good, all), is_good| {
        (good + usize::from(is_good), all + 1)
    })
}
