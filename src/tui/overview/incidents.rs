//! The incidents pane, most severe first.

use ratatui::text::{Line, Span};

use super::{
    content::{Pane, PaneLine},
    elsewhere::Elsewhere,
    expiry,
    format::{GAP, INDENT, hanging, spread},
    maintenance, past, pushes,
};
use crate::{
    domain::{self, Freshness, Kind, ObjectRef, Time},
    insight::{
        capacity::Level,
        diagnosis::{MAX_SAMPLED_PODS, is_large},
        incidents::{Incident, Scan, Severity, is_bare_cordon},
        stage_line,
        symptoms::Symptom,
    },
    inventory::Unanswered,
    text::{age, clean, width as cells, wrap_within},
    tui::{
        app::App,
        incidents::history,
        kinds::{concerns, incident_level as level, namespace_of},
        resources::namespace,
        widgets::{fresh_mark, fresh_message},
    },
};

/// Maximum number of lines for a title while rows are short.
const TITLE_LINES: usize = 2;
/// Maximum number of lines for a title or for evidence where there is room.
const MAX_LINES: usize = 4;

/// Builds the pane with at most `limit` incidents. It may take `free_rows` more than it needs, for
/// whole texts and the first step of each fix.
pub(super) fn pane(app: &App, width: u16, limit: usize, free_rows: usize) -> Pane {
    let width = usize::from(width);
    let (count, mut lines) = match &app.scans.found {
        Some(survey) => (
            incidents(app, survey).count(),
            incident_lines(app, survey, (width, limit), free_rows),
        ),
        None => (symptoms(app).count(), symptom_lines(app, (width, limit))),
    };
    if count == 0 {
        let none = hanging(" ", &empty(app), app.theme.dim(), width, usize::MAX);
        lines.extend(none.map(PaneLine::plain));
    }
    // A long list must not hide what the user has left paused.
    lines.splice(0..0, past::paused(app, width));
    lines.splice(0..0, maintenance::lines(app, width));
    if count <= limit {
        lines.extend(past::lines(app, width));
    }
    let mut spare = expiry::lines(app, width);
    if app.inventory.apps.is_empty() && count <= limit && !is_large(&app.inventory) {
        spare.extend(pushes::rollouts(app, width));
    }
    if let Some(elsewhere) = Elsewhere::of(app) {
        let above = elsewhere.lines(&app.theme, width);
        lines.splice(0..0, above.into_iter().map(PaneLine::plain));
    }
    let title = format!("Incidents{}", counted(app).unwrap_or_default());
    Pane {
        title,
        mark: if app.scans.found.is_none() && !app.inventory.pods.is_empty() {
            "◌ first scan".into()
        } else if !app.inventory.has_cluster() {
            String::new()
        } else {
            backlog(app)
                .or_else(|| {
                    Some(fresh_mark(&namespace::freshness(app, Kind::Pod), app.now))
                        .filter(|mark| !mark.is_empty())
                })
                .or_else(|| {
                    Some(format!(
                        "since {}",
                        history::clock(app, app.incidents.log.last_look(app.now)?, app.now)
                    ))
                })
                .unwrap_or_default()
        },
        brief: worst(app),
        spare: spare.len(),
        lines: lines.into_iter().chain(spare).collect(),
        more: count.saturating_sub(limit),
        empty: empty(app),
    }
}

/// Says how far the scans are behind the cluster, unless the pods themselves are not up to date.
pub(in crate::tui) fn backlog(app: &App) -> Option<String> {
    let is_live = matches!(
        app.inventory.freshness(Kind::Pod),
        Freshness::Live(_) | Freshness::Partial(..)
    );
    let scan = app
        .scans
        .found
        .as_ref()
        .filter(|scan| scan.is_behind && is_live)?;
    Some(match scan.undiagnosed {
        0 => "◌ catching up".into(),
        count => format!("◌ {count} to diagnose"),
    })
}

/// Returns the incidents in the selected namespace, without the snoozed ones and the maintenances.
pub(in crate::tui) fn incidents<'a>(
    app: &'a App,
    survey: &'a Scan,
) -> impl Iterator<Item = &'a Incident> {
    incidents_in(app, survey, app.namespace.as_deref())
}

fn incidents_in<'a>(
    app: &'a App,
    survey: &'a Scan,
    namespace: Option<&'a str>,
) -> impl Iterator<Item = &'a Incident> {
    let all = survey.incidents.iter();
    let snoozed: Vec<&str> = app
        .incidents
        .snoozed(app.now)
        .map(|episode| &*episode.id)
        .collect();
    all.filter(move |incident| {
        !incident.is_maintenance()
            && concerns(incident, &app.inventory, namespace)
            && !snoozed.contains(&&*incident.id)
    })
}

/// Returns the symptoms that the cluster reports in the selected namespace.
fn symptoms(app: &App) -> impl Iterator<Item = &Symptom> {
    let all = app.derived.totals.symptoms.iter();
    all.filter(|symptom| app.shows_namespace(namespace_of(&symptom.object)))
}

/// Formats the number of incidents for a title: by severity, or by place if the selected namespace
/// may hide some.
pub(in crate::tui) fn counted(app: &App) -> Option<String> {
    let counts = counts(app);
    if let Some(elsewhere) = Elsewhere::of(app) {
        let here = counts.map_or_else(
            || "?".into(),
            |(broken, warnings)| (broken + warnings).to_string(),
        );
        return Some(format!(" · {here} here · {} elsewhere", elsewhere.figure()));
    }
    counts.map(|_| format!(" · {}", summary(app)))
}

/// Says in a few words how many incidents there are, or why that is not known.
pub(in crate::tui) fn summary(app: &App) -> String {
    summary_in(app, app.namespace.as_deref())
}

/// Like [`summary`], for one namespace or for the whole cluster.
pub(in crate::tui) fn summary_in(app: &App, namespace: Option<&str>) -> String {
    let Some((critical, warnings)) = counts_in(app, namespace) else {
        let record = app.inventory.read_record();
        let is_waiting = record.dump_gap.is_none()
            && !matches!(
                app.inventory.freshness(Kind::Pod),
                Freshness::Forbidden(_) | Freshness::Unreachable { .. }
            )
            && record.unanswered.iter().all(Unanswered::is_pending)
            && (app.scans.found.is_none() || !record.is_complete());
        return if is_waiting {
            "scanning"
        } else {
            "not checked"
        }
        .into();
    };
    let snoozed = app.incidents.snoozed(app.now).count();
    let parts = [
        (critical, format!("{critical} critical")),
        (warnings, domain::counted(warnings, "warning")),
        (usize::from(critical + warnings == 0), "none open".into()),
        (snoozed, format!("{snoozed} snoozed")),
    ];
    Vec::from_iter(
        parts
            .into_iter()
            .filter(|(count, _)| *count > 0)
            .map(|(_, text)| text),
    )
    .join(" · ")
}

/// Counts the critical incidents and the warnings. Returns `None` if there is no data to count from
/// yet.
pub(in crate::tui) fn counts(app: &App) -> Option<(usize, usize)> {
    counts_in(app, app.namespace.as_deref())
}

fn counts_in(app: &App, only: Option<&str>) -> Option<(usize, usize)> {
    let (broken, all) = match &app.scans.found {
        Some(survey) => {
            let mut broken = 0;
            let mut all = 0;
            for incident in incidents_in(app, survey, only) {
                broken += usize::from(incident.severity == Severity::Critical);
                all += 1;
            }
            (broken, all)
        }
        // symptoms are not yet grouped into incidents: one problem would be counted many times
        None if !app.inventory.pods.is_empty() => return None,
        None => {
            let broken = symptoms(app).filter(|symptom| symptom.level == Level::Critical);
            (broken.count(), symptoms(app).count())
        }
    };
    let pods = match only {
        Some(_) => namespace::freshness(app, Kind::Pod),
        None => app.inventory.freshness(Kind::Pod).clone(),
    };
    let checked = match &pods {
        _ if !app.inventory.read_record().is_complete() || of_unknown_age(app, only) > 0 => false,
        _ if !app.inventory.has_cluster() => app.scans.found.is_some(),
        // the pods loaded so far say nothing about the rest
        Freshness::Loading(..) => false,
        // report zero problems only after the first scan
        freshness => {
            freshness.has_rows() && (app.scans.found.is_some() || app.inventory.pods.is_empty())
        }
    };
    (all > 0 || checked).then_some((broken, all - broken))
}

/// Renders the most severe incident, for the one-line summary.
fn worst(app: &App) -> Vec<Span<'static>> {
    let survey = app.scans.found.as_ref();
    let Some(first) = survey.and_then(|survey| incidents(app, survey).next()) else {
        return Vec::new();
    };
    let (symbol, style) = app.theme.symbol(level(first));
    vec![
        Span::styled(format!("{symbol} "), style),
        Span::styled(clean(&first.title).into_owned(), app.theme.text()),
    ]
}

/// The lines of one incident.
struct Block<'a> {
    incident: &'a Incident,
    title: Vec<PaneLine>,
    details: Vec<PaneLine>,
    advice: Vec<PaneLine>,
}

/// Renders the incidents, each with the objects that it blocks. Free rows go to the most severe
/// first: for whole titles and what they block, then advice and whole evidence.
fn incident_lines(
    app: &App,
    survey: &Scan,
    (width, limit): (usize, usize),
    mut free_rows: usize,
) -> Vec<PaneLine> {
    let title_of = |incident: &Incident, max_lines: usize| {
        title(
            app,
            level(incident),
            &format!(
                "{}{}",
                if app
                    .incidents
                    .episode(incident)
                    .is_some_and(|episode| episode.new)
                {
                    "NEW "
                } else {
                    ""
                },
                app.localize(&incident.title)
            ),
            incident.since,
            &incident.subject,
            (width, max_lines),
        )
    };
    // A cordon has a row of its own, with the key that ends it.
    let mut blocks: Vec<Block<'_>> = incidents(app, survey)
        .filter(|incident| !is_bare_cordon(&incident.id))
        .take(limit)
        .map(|incident| Block {
            incident,
            title: title_of(incident, 1),
            details: Vec::new(),
            advice: Vec::new(),
        })
        .collect();
    // However long the list is, it says what the worst one blocks.
    if let Some(worst) = blocks
        .iter_mut()
        .find(|block| !block.incident.holds_up.is_empty())
    {
        worst.details = details(app, survey, worst.incident, (width, 1));
    }
    let is_cut = |lines: &[PaneLine]| lines.iter().any(PaneLine::is_cut);
    for block in &mut blocks {
        if is_cut(&block.title) {
            grow(&mut block.title, &mut free_rows, |room| {
                title_of(block.incident, room.min(MAX_LINES))
            });
        }
        grow(&mut block.details, &mut free_rows, |_| {
            details(app, survey, block.incident, (width, 1))
        });
    }
    for block in &mut blocks {
        let whole = |_| advice(app, survey, block.incident, width);
        grow(&mut block.advice, &mut free_rows, whole);
    }
    for block in blocks.iter_mut().filter(|block| is_cut(&block.details)) {
        let whole =
            |room: usize| details(app, survey, block.incident, (width, room.min(MAX_LINES)));
        grow(&mut block.details, &mut free_rows, whole);
    }
    let parts = blocks.into_iter();
    let parts = parts.flat_map(|block| [block.title, block.details, block.advice]);
    parts.flatten().collect()
}

/// Replaces lines with their longer form, if that fits. `longer` gets the number of lines that do.
fn grow(
    lines: &mut Vec<PaneLine>,
    free_rows: &mut usize,
    longer: impl FnOnce(usize) -> Vec<PaneLine>,
) {
    if *free_rows == 0 {
        return;
    }
    let room = *free_rows + lines.len();
    let longer = longer(room);
    if let Some(left) = room.checked_sub(longer.len()) {
        *free_rows = left;
        *lines = longer;
    }
}

/// Renders a title on at most `max_lines` lines, and the age of the problem.
fn title(
    app: &App,
    level: Level,
    title: &str,
    since: Option<Time>,
    object: &ObjectRef,
    size: (usize, usize),
) -> Vec<PaneLine> {
    let (symbol, style) = app.theme.symbol(level);
    let since = since.map_or_else(String::new, |at| age(Some(at), app.now));
    let lines = labelled(
        Span::styled(format!(" {symbol} "), style),
        &Span::styled(clean(title), app.theme.text()),
        Span::styled(since, app.theme.dim()),
        size,
    );
    let mut object = Some(object.clone());
    let line = |line| PaneLine {
        line,
        object: object.take(),
        level,
    };
    lines.into_iter().map(line).collect()
}

/// Wraps a text into at most `max_lines` lines. The first has `mark` on its left and `label` on
/// its right, and the others take the whole width.
fn labelled(
    mark: Span<'static>,
    text: &Span<'_>,
    label: Span<'static>,
    (width, max_lines): (usize, usize),
) -> Vec<Line<'static>> {
    let room = width.saturating_sub(INDENT + GAP + cells(&label.content));
    let rows = wrap_within(&text.content, room, max_lines.min(2));
    let first = rows.into_iter().next().unwrap_or_default();
    let rest = text.content.trim_start().strip_prefix(first.trim_start());
    let rest = rest.unwrap_or_default().trim();
    let left = vec![mark, Span::styled(first, text.style)];
    let mut lines = vec![spread(left, vec![label], width)];
    if !rest.is_empty() {
        let indent = " ".repeat(INDENT);
        lines.extend(hanging(&indent, rest, text.style, width, max_lines - 1));
    }
    lines
}

/// Renders the stages of an incident's repair. Without one, renders what it blocks or else its evidence, and the
/// certainty of its cause.
fn details(app: &App, survey: &Scan, incident: &Incident, size: (usize, usize)) -> Vec<PaneLine> {
    let found = survey.diagnoses.get(&incident.subject);
    if let Some(repair) = found.and_then(|found| found.repair.as_ref()) {
        let (width, max_lines) = size;
        let text = format!(
            "{} · {}",
            stage_line(repair.stages()),
            clean(&repair.hold_up.reason)
        );
        let lines = hanging(
            &" ".repeat(INDENT),
            &text,
            app.theme.text(),
            width,
            max_lines,
        );
        return lines.map(PaneLine::plain).collect();
    }
    let blocked = incident.holds_up_words();
    let owner = evidence_owner(survey, incident);
    let text = match (blocked.as_str(), &incident.evidence) {
        // a single word of evidence tells the reader nothing
        ("", evidence) if !evidence.contains(' ') => String::new(),
        ("", evidence) => format!("{owner}{}", clean(evidence)),
        (blocked, _) => format!("blocks {blocked}"),
    };
    let label = match incident.known_cause() {
        Some(_) if incident.confidence >= crate::insight::diagnosis::confidence::CONFIRMED => "",
        Some(_) => incident.certainty(),
        None => "cause unknown",
    };
    let text = app
        .incidents
        .episode(incident)
        .and_then(|episode| history::recurrence(app, episode))
        .unwrap_or(text);
    let text = with_alert_count(app, incident, text);
    if text.is_empty() && label.is_empty() {
        return Vec::new();
    }
    let dim = app.theme.dim();
    let lines = labelled(
        Span::raw(" ".repeat(INDENT)),
        &Span::styled(text, dim),
        Span::styled(label, dim),
        size,
    );
    lines.into_iter().map(PaneLine::plain).collect()
}

/// Puts the number of alerts that joined an incident before a text.
fn with_alert_count(app: &App, incident: &Incident, text: String) -> String {
    let alerts = if incident.is_alert() {
        None
    } else {
        app.derived.alerts.as_ref()
    };
    let count = alerts.map_or(0, |alerts| alerts.of(incident).count());
    let counted = domain::counted(count, "alert");
    match count {
        0 => text,
        _ if text.is_empty() => counted,
        _ => format!("{counted} · {text}"),
    }
}

/// Returns the name of the Kubernetes object that an incident's evidence is about, as a prefix.
/// Empty if that is the incident's own object.
fn evidence_owner(survey: &Scan, incident: &Incident) -> String {
    let cause = survey
        .diagnoses
        .get(&incident.subject)
        .and_then(|diagnosis| diagnosis.first());
    let evidence = cause.and_then(|cause| cause.evidence.first());
    let object = evidence.map(|evidence| &evidence.object);
    let is_other = |object: &&ObjectRef| {
        let is_own = **object == incident.subject || **object == incident.root;
        !is_own && Kind::parse(&object.kind).is_some()
    };
    let other = object.filter(is_other);
    other.map_or_else(String::new, |object| {
        format!("{}: ", clean(&object.key.name))
    })
}

/// Renders the first step of the fix, in full.
fn advice(app: &App, survey: &Scan, incident: &Incident, width: usize) -> Vec<PaneLine> {
    let diagnosis = survey.diagnoses.get(&incident.subject);
    let cause = diagnosis.and_then(|diagnosis| diagnosis.first());
    let Some(cause) = cause.filter(|cause| !cause.fix.summary.is_empty()) else {
        return Vec::new();
    };
    let text = clean(&cause.fix.summary);
    let lines = hanging("   → ", &text, app.theme.text(), width, usize::MAX);
    lines.map(PaneLine::plain).collect()
}

/// Renders the symptoms that the cluster reports, until the first scan finishes.
fn symptom_lines(app: &App, (width, limit): (usize, usize)) -> Vec<PaneLine> {
    let mut lines = Vec::new();
    for symptom in symptoms(app).take(limit) {
        let summary = format!("{} {}", symptom.object.short(), symptom.what);
        lines.extend(title(
            app,
            symptom.level,
            &summary,
            symptom.since,
            &symptom.object,
            (width, TITLE_LINES),
        ));
        if !symptom.why.is_empty() {
            let reason = format!("{}{}", " ".repeat(INDENT), clean(&symptom.why));
            let left = vec![Span::styled(reason, app.theme.dim())];
            lines.push(PaneLine::plain(spread(left, Vec::new(), width)));
        }
    }
    lines
}

/// Returns what to say in place of "no incidents" while a source has not answered, or objects
/// wait for their diagnosis.
pub(in crate::tui) fn incomplete(app: &App) -> Option<String> {
    let record = app.inventory.read_record();
    let Some(summary) = record.summary() else {
        if let count @ 1.. = of_unknown_age(app, app.namespace.as_deref()) {
            let objects = domain::counted(count, "waiting object");
            return Some(format!(
                "? {objects} may be stuck. Give the time of the dump with --now."
            ));
        }
        let waiting = app.scans.found.as_ref()?.undiagnosed;
        return (waiting > 0)
            .then(|| format!("◌ Diagnosing {}.", domain::counted(waiting, "object")));
    };
    let is_loading =
        record.dump_gap.is_none() && record.unanswered.iter().all(Unanswered::is_pending);
    Some(if is_loading {
        format!("◌ Waiting for {}.", clean(&record.names()))
    } else {
        format!("? Not checked in full: {}.", clean(&summary))
    })
}

/// Counts the objects that may be stuck or new, in a dump without a clock.
fn of_unknown_age(app: &App, only: Option<&str>) -> usize {
    let scans = app.scans.found.iter();
    scans
        .filter(|_| app.inventory.lacks_clock())
        .flat_map(|scan| scan.of_unknown_age(&app.inventory, app.now))
        .filter(|(object, _)| only.is_none_or(|only| object.key.namespace == only))
        .count()
}

/// Returns the text of an empty pane. It says "no incidents" only if every source was read.
fn empty(app: &App) -> String {
    let pods = namespace::freshness(app, Kind::Pod);
    let has_cluster = app.inventory.has_cluster();
    // any other state of the pods has a message with its reason
    let is_explained = has_cluster
        && app.inventory.dump_gap().is_none()
        && !matches!(pods, Freshness::Live(_) | Freshness::Partial(..));
    if !is_explained && let Some(message) = incomplete(app) {
        return message;
    }
    let place = match &app.namespace {
        Some(name) => format!("the objects checked in namespace {name}"),
        None => "the objects checked".to_owned(),
    };
    match &pods {
        _ if !has_cluster => "● No incidents in Proxmox VE. There is no kubeconfig.".into(),
        Freshness::Live(_) if app.inventory.pods.len() > MAX_SAMPLED_PODS => {
            format!("● No incidents in {place}. The logs of ready pods were not read.")
        }
        Freshness::Live(_) => format!("● No incidents in {place}."),
        Freshness::Partial(..) if app.namespace.is_some() => format!("● No incidents in {place}."),
        Freshness::Partial(namespaces, _) => format!(
            "● No incidents in {}. Other namespaces were not checked (forbidden).",
            namespaces.join(", ")
        ),
        other => fresh_message(other, "pods", app.now),
    }
}
