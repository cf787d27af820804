//! The storage pane: usage by `StorageClass`, PVCs that are stuck or full, kept volumes whose PVC is
//! gone, and backups.

use std::{cmp::Reverse, sync::Arc};

use ratatui::{style::Style, text::Span};

use super::{
    content::{Pane, PaneLine},
    fill::{FILL_WIDTH, Fill},
    format::{GAP, INDENT, column, empty_message, join_fitting, row, spread, tally, titled},
    trends::{forecast_brief, forecast_line, listed_forecasts},
};
use crate::{
    domain::{Claim, CompactSort, Key, Kind, ObjectRef, Store, Time, Volume, VolumeUsage, counted},
    insight::{
        capacity::{ClassUse, Level},
        trends::age_remark,
        volumes::{
            keeping::former_temporary_use,
            released::{
                describe_release, former_pvc, is_displaced, is_journal_only, is_reserved,
                released_volumes,
            },
            terminating::terminating_namespace,
        },
    },
    text::{age, bytes, clean, fit_name, pad, percent, width as cells},
    tui::{
        app::App,
        kinds::{claim_level, claim_status},
        resources::namespace,
        widgets::{bar, fresh_mark},
    },
};

/// Width of a bar.
const BAR: u16 = 10;
/// Minimum width of a useful bar.
const MIN_BAR: usize = 5;

/// Number of kept volumes without a PVC that are listed by name.
const RELEASED: usize = 5;

pub(super) fn pane(app: &App, width: u16, limit: usize) -> Pane {
    let inventory = &app.inventory;
    let freshness = &namespace::freshness(app, Kind::Claim);
    let claims = inventory.claims.iter();
    let claims: Vec<_> = claims
        .filter(|claim| app.shows_namespace(claim.meta.namespace()))
        .collect();
    let bound = claims.iter().filter(|claim| &*claim.phase == "Bound");
    let levels: Vec<Level> = claims
        .iter()
        .map(|claim| claim_level(inventory, claim))
        .collect();
    let width = usize::from(width);
    let mut lines: Vec<PaneLine> = Vec::new();
    let mut spare = 0;
    if freshness.has_rows() {
        let classes = &app.derived.totals.classes;
        let columns = Columns::new(classes, width);
        lines.extend(
            classes
                .iter()
                .map(|class| class_line(app, class, &columns, width)),
        );
        let stuck = claims
            .iter()
            .zip(&levels)
            .filter(|(_, level)| **level > Level::Ok);
        lines.splice(
            0..0,
            stuck.map(|(claim, level)| stuck_line(app, claim, width).at(*level)),
        );
        let forecasts = listed_forecasts(app);
        let (near, later): (Vec<_>, Vec<_>) = forecasts
            .iter()
            .map(|one| forecast_line(app, one, width))
            .partition(|line| line.level > Level::Ok);
        lines.extend(near);
        let has_forecast = |claim: &Key| {
            let mut stores = forecasts.iter().map(|one| &one.store);
            stores.any(|store| matches!(store, Store::Claim(key) if key == claim))
        };
        let (mut fullest, mut others) = by_fill(app);
        fullest.retain(|usage| !has_forecast(&usage.claim));
        others.retain(|usage| !has_forecast(&usage.claim));
        let line = |usage: &VolumeUsage| full_line(app, usage, width);
        lines.extend(fullest.into_iter().map(line));
        lines.extend(released_lines(app, width));
        // Within a level, what has happened or soon will comes before these standing remarks.
        lines.extend(backups(app, width));
        lines.extend(super::keeping::lines(app, width));
        lines.extend(later);
        lines.sort_by_key(|line| Reverse(line.level.max(Level::Ok)));
        let required = lines.len();
        lines.extend(others.into_iter().take(limit).map(line));
        let room = limit.saturating_sub(lines.len() - required);
        if room > 0 {
            let healthy = claims.iter().zip(&levels);
            let mut unmeasured: Vec<&Claim> = healthy
                .filter(|(_, level)| **level == Level::Ok)
                .map(|(claim, _)| &***claim)
                .filter(|claim| !inventory.volume_usage.contains_key(&claim.meta.key))
                .filter(|claim| !has_forecast(&claim.meta.key))
                .collect();
            unmeasured.compact_sort_by_key(|claim| Reverse(claim.capacity));
            let largest = unmeasured.into_iter().take(room);
            lines.extend(largest.map(|claim| unmeasured_line(app, claim, width)));
        }
        spare = lines.len() - required;
    }
    let mut brief = tally(&app.theme, levels.into_iter());
    brief.extend(super::keeping::brief(app));
    brief.extend(forecast_brief(app));
    Pane {
        title: titled(
            "Storage",
            freshness,
            &format!("{}/{} bound", bound.count(), claims.len()),
        ),
        mark: fresh_mark(freshness, app.now),
        brief,
        lines,
        spare,
        more: 0,
        empty: empty_message(app, freshness, "PVCs"),
    }
}

/// Column widths shared by all `StorageClass` lines.
struct Columns {
    names: usize,
    modes: usize,
    bar: u16,
    amount: usize,
}

impl Columns {
    /// A narrow pane first drops the access modes, then shortens or drops the bar, so that problems
    /// stay visible.
    fn new(classes: &[ClassUse], width: usize) -> Self {
        let names = column(classes.iter().map(|class_use| &*class_use.class), 6, 20) + GAP;
        let bars = classes.iter().any(|class_use| class_use.fill.is_some());
        let amounts = column(classes.iter().map(ClassUse::describe_amount), 0, 24);
        let pending = column(classes.iter().map(pending), 0, 24);
        let room = width.saturating_sub(INDENT + names + amounts + pending);
        let (bar, amount) = match room.saturating_sub(GAP) {
            room @ MIN_BAR.. if bars => (room.min(BAR.into()), amounts + GAP),
            _ => (0, amounts),
        };
        let modes = column(classes.iter().map(|class_use| &*class_use.modes), 3, 16) + GAP;
        let has_modes = room >= modes + bar + amount - amounts;
        let modes = if has_modes { modes } else { 0 };
        let bar = u16::try_from(bar).unwrap_or(BAR);
        Self {
            names,
            modes,
            bar,
            amount,
        }
    }
}

/// Formats the number of unbound PVCs of a `StorageClass`.
fn pending(class: &ClassUse) -> String {
    match class.unbound {
        0 => String::new(),
        count => format!("  ▲ {count} pending"),
    }
}

fn class_line(app: &App, class: &ClassUse, columns: &Columns, width: usize) -> PaneLine {
    let theme = &app.theme;
    let bounds = &app.profile.thresholds;
    let level = Level::of(
        class.share(),
        bounds.storage_warning,
        bounds.storage_critical,
    );
    let worst = if class.unbound > 0 {
        level.max(Level::Warning)
    } else {
        level
    };
    let object = ObjectRef::new("StorageClass", "", &class.class);
    let claims = counted(class.claims, "PVC");
    if width >= FILL_WIDTH {
        let fill = Fill {
            name: &class.class,
            label: &class.modes,
            level: worst,
            share: class.share(),
            amount: class.describe_amount(),
        };
        let remark = match class.unbound {
            0 => {
                let items = std::iter::once(claims).chain(traits(app, &class.class));
                Span::styled(join_fitting(items, Fill::REMARK), theme.dim())
            }
            _ => Span::styled(pending(class).trim_start().to_owned(), theme.warning()),
        };
        return PaneLine::about(fill.line(app, remark, width), object).at(level);
    }
    let (symbol, style) = theme.symbol(worst);
    let mut left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(
            pad(
                &fit_name(&class.class, columns.names - GAP),
                columns.names,
                false,
            ),
            theme.name(worst),
        ),
        Span::styled(pad(&class.modes, columns.modes, false), theme.dim()),
    ];
    left.extend(match class.fill {
        Some(_) => bar(
            theme,
            columns.bar,
            class.share(),
            None,
            bounds.storage_warning,
        ),
        None => vec![Span::raw(" ".repeat(columns.bar.into()))],
    });
    let text = pad(&class.describe_amount(), columns.amount, true);
    left.push(Span::styled(text, theme.level(level)));
    // problems come first: a narrow pane drops the rest
    left.push(Span::styled(pending(class), theme.warning()));
    let taken: usize = left.iter().map(|span| cells(&span.content)).sum();
    let items = std::iter::once(claims).chain(traits(app, &class.class));
    let details = join_fitting(items, width.saturating_sub(taken + 2));
    if !details.is_empty() {
        left.push(Span::styled(format!("  {details}"), theme.dim()));
    }
    PaneLine::about(spread(left, Vec::new(), width), object).at(level)
}

/// Returns the labels that distinguish a `StorageClass`.
fn traits(app: &App, class: &str) -> impl Iterator<Item = String> {
    let facts = app.profile.storage.get(class);
    let default = app.inventory.default_class();
    let is_default = default.is_some_and(|default| **default.meta.name() == *class);
    [
        (facts.is_some_and(|settings| settings.local), "local"),
        (facts.is_some_and(|settings| settings.shared), "shared"),
        (is_default, "default"),
    ]
    .into_iter()
    .filter(|(applies, _)| *applies)
    .map(|(_, label)| label.to_owned())
}

fn stuck_line(app: &App, claim: &Claim, width: usize) -> PaneLine {
    let theme = &app.theme;
    let object = Kind::Claim.at(&claim.meta.key);
    let (symbol, style) = theme.symbol(claim_level(&app.inventory, claim));
    let class = claim
        .class_name()
        .map_or("default StorageClass", |class| class);
    let status = match terminating_namespace(&app.inventory, claim) {
        Some(_) => "namespace Terminating",
        None => claim_status(claim),
    };
    let left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(format!("{} ", claim.meta.key), theme.text()),
        Span::styled(format!("{status} {class}"), theme.dim()),
    ];
    PaneLine::about(
        spread(
            left,
            aged(app, claim.meta.created.time(), theme.dim()),
            width,
        ),
        object,
    )
}

/// Lists the kept volumes whose PVC is gone, the most recent loss first.
fn released_lines(app: &App, width: usize) -> Vec<PaneLine> {
    let mut volumes = released_volumes(&app.inventory);
    volumes.retain(|pv| is_shown(app, pv));
    let is_temporary = |pv: &Volume| former_temporary_use(pv).is_some();
    volumes.compact_sort_by_cached_key(|pv| is_temporary(pv));
    let listed = volumes.iter().take(RELEASED);
    let describe = |pv: &&Arc<Volume>| {
        let (level, state) = match (is_reserved(pv), is_displaced(pv)) {
            // its data may no longer exist
            _ if is_journal_only(&app.inventory, pv) => (Level::Off, "PV deleted, journalled"),
            (true, _) => (Level::Warning, "kept, rebind unfinished"),
            (_, true) => (Level::Off, "kept, displaced"),
            _ if is_temporary(pv) => (Level::Off, "kept, temporary"),
            _ => (Level::Warning, "kept, PVC deleted"),
        };
        let history = format!("   {}", describe_release(pv, None));
        let history = spread(
            vec![Span::styled(history, app.theme.dim())],
            Vec::new(),
            width,
        );
        [
            released_line(app, pv, (level, state), width),
            PaneLine::plain(history),
        ]
        .map(|line| line.at(level))
    };
    let mut lines: Vec<_> = listed.flat_map(describe).collect();
    if let Some(next) = volumes.get(RELEASED) {
        let text = format!("   and {} more without a PVC", volumes.len() - RELEASED);
        let left = vec![Span::styled(text, app.theme.dim())];
        let line = spread(left, Vec::new(), width);
        lines.push(PaneLine::about(line, next.reference()));
    }
    lines
}

fn is_shown(app: &App, volume: &Volume) -> bool {
    former_pvc(volume).is_some_and(|pvc| app.shows_namespace(&pvc.namespace))
}

fn released_line(
    app: &App,
    volume: &Volume,
    (level, state): (Level, &'static str),
    width: usize,
) -> PaneLine {
    let theme = &app.theme;
    let (symbol, style) = theme.symbol(level);
    let since = age(volume.phase_since, app.now);
    let right = format!("{} {since}", volume.capacity.bytes());
    let name = former_pvc(volume).map_or_else(String::new, ToString::to_string);
    let room = width.saturating_sub(cells(&right) + cells(" ▲  kept…  "));
    let left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(format!("{} ", fit_name(&name, room)), theme.name(level)),
        Span::styled(state, theme.dim()),
    ];
    let right = vec![Span::styled(right, theme.dim())];
    PaneLine::about(spread(left, right, width), volume.reference())
}

fn aged(app: &App, since: Option<Time>, style: Style) -> Vec<Span<'static>> {
    since.map_or_else(Vec::new, |at| {
        vec![Span::styled(age(Some(at), app.now), style)]
    })
}

/// Splits the PVCs into those above the threshold and the rest, the fullest first.
fn by_fill(app: &App) -> (Vec<&VolumeUsage>, Vec<&VolumeUsage>) {
    let bounds = &app.profile.thresholds;
    let share = |usage: &VolumeUsage| usage.share().unwrap_or_default();
    let mut usage: Vec<&VolumeUsage> = app
        .inventory
        .volume_usage
        .values()
        .filter(|usage| usage.share().is_some() && app.shows_namespace(&usage.claim.namespace))
        .collect();
    usage.compact_sort_by(|a, b| share(b).total_cmp(&share(a)));
    let over = usage
        .iter()
        .filter(|usage| share(usage) >= bounds.storage_warning)
        .count();
    let others = usage.split_off(over);
    (usage, others)
}

fn full_line(app: &App, usage: &VolumeUsage, width: usize) -> PaneLine {
    let theme = &app.theme;
    let bounds = &app.profile.thresholds;
    let share = usage.share();
    let level = Level::of(share, bounds.storage_warning, bounds.storage_critical);
    let name = usage.claim.to_string();
    let object = Kind::Claim.at(&usage.claim);
    let age = age_remark(usage.at, app.now);
    if width >= FILL_WIDTH {
        let claim = app.inventory.claims.get(&usage.claim);
        let class = claim.and_then(|claim| claim.class_name());
        let remark = match age.trim_start() {
            "" => class.map_or("", |class| class),
            age => age,
        };
        let fill = Fill::of(&name, level, (usage.used, usage.capacity));
        let line = fill.line(app, Span::styled(remark, theme.dim()), width);
        return PaneLine::about(line, object).at(level);
    }
    let (symbol, style) = theme.symbol(level);
    let left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(name, theme.name(level)),
        Span::styled(age, theme.dim()),
    ];
    let mut right = bar(
        theme,
        if width < 50 { 0 } else { BAR },
        share,
        None,
        bounds.storage_warning,
    );
    right.push(Span::styled(
        format!(" {}", percent(share)),
        theme.level(level),
    ));
    right.push(Span::styled(
        format!(" of {:>6}", bytes(usage.capacity)),
        theme.dim(),
    ));
    PaneLine::about(spread(left, right, width), object).at(level)
}

/// Renders a bound PVC whose usage is not known, with its size.
fn unmeasured_line(app: &App, claim: &Claim, width: usize) -> PaneLine {
    let theme = &app.theme;
    let name = claim.meta.key.to_string();
    let amount = format!("? of {}", claim.capacity.bytes());
    let line = if width >= FILL_WIDTH {
        let class = claim.class_name().map_or("", |class| class);
        let fill = Fill {
            name: &name,
            label: "",
            level: Level::Ok,
            share: None,
            amount,
        };
        fill.line(app, Span::styled(class, theme.dim()), width)
    } else {
        let name = Span::styled(name, theme.dim());
        row(theme, theme.symbol(Level::Ok), name, &amount, width)
    };
    PaneLine::about(line, Kind::Claim.at(&claim.meta.key))
}

/// Renders the newest backup, and the number of PVCs with no backup or only an unproven one.
fn backups(app: &App, width: usize) -> Option<PaneLine> {
    let theme = &app.theme;
    let backups = app.inventory.custom("Backup")?;
    let gaps = app.derived.totals.backups.gaps.as_ref()?;
    let missing = match (gaps.without.len(), gaps.unproven.len()) {
        (0, 0) => None,
        (0, unproven) => Some(format!("? {} unproven", counted(unproven, "PVC"))),
        (without @ 1.., _) if width < 48 => Some(format!("▲ {} without", counted(without, "PVC"))),
        (without, 0) => Some(format!("▲ {} not backed up", counted(without, "PVC"))),
        (without, unproven) => Some(format!("▲ {without} not backed up, {unproven} unproven")),
    };
    let missing = Vec::from_iter(missing.map(|text| Span::styled(text, theme.warning())));
    let Some(newest) = backups
        .iter()
        .max_by_key(|backup| backup.meta.created.time())
    else {
        let left = vec![Span::styled(" ▲ no backup yet", theme.warning())];
        return Some(PaneLine::plain(spread(left, missing, width)));
    };
    let phase = newest.text("status.phase").unwrap_or("New");
    let at: Option<Time> = newest
        .text("status.completionTimestamp")
        .and_then(|time| time.parse().ok());
    let level = match phase {
        "Completed" | "InProgress" | "New" => Level::Ok,
        _ => Level::Warning,
    };
    let (symbol, style) = theme.symbol(level);
    let ago = at.map_or_else(String::new, |at| format!("{} ago", age(Some(at), app.now)));
    // the age of a backup already implies that it completed
    let status = match phase {
        "Completed" => ago,
        phase => format!("{phase} {ago}"),
    };
    let mut text = format!("backup {status}");
    let name = clean(newest.meta.name());
    let right: usize = missing.iter().map(|span| span.width() + GAP).sum();
    if INDENT + cells(&text) + GAP + cells(&name) + right <= width {
        text = format!("{text}  {name}");
    }
    let left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(text, theme.level(level)),
    ];
    Some(
        PaneLine::about(
            spread(left, missing, width),
            Kind::Backup.at(&newest.meta.key),
        )
        .at(level),
    )
}
