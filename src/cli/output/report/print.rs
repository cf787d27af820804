//! A report as text and as Markdown.

use std::fmt::Write;

use super::collect::{IncidentLine, NodeLine, Report};
use crate::cli::output::{
    alerts::nested_items,
    markdown::{code, text as escaped},
};

const GIB: f64 = 1024.0 * 1024.0 * 1024.0;

#[allow(clippy::cast_precision_loss)] // only for display
fn gib(bytes: i64) -> f64 {
    bytes as f64 / GIB
}

pub(crate) fn title(report: &Report) -> String {
    let mut line = report.context.clone();
    let has_source = |name: &str| report.sources.iter().any(|source| source.name == name);
    if !has_source("k8s") && !has_source("dump") {
        line.push_str("Proxmox VE");
    }
    if !report.openshift.is_empty() {
        let _ = write!(line, " · OpenShift {}", report.openshift);
    }
    if !report.kubernetes.is_empty() {
        let _ = write!(line, " · k8s {}", report.kubernetes.trim_start_matches('v'));
    }
    if !report.user.is_empty() {
        let _ = write!(line, " · {}", report.user);
    }
    if let Some(namespace) = &report.namespace {
        let _ = write!(line, " · only {namespace}");
    }
    clean(&line)
}

fn summary(report: &Report) -> String {
    let counts = report.labelled_counts().into_iter();
    let parts: Vec<String> = counts
        .map(|(count, label)| format!("{count} {label}"))
        .collect();
    parts.join("   ")
}

/// Replaces control characters in text from a cluster, so that a terminal does not interpret them.
fn clean(text: &str) -> String {
    text.chars()
        .map(|c| if c.is_control() { ' ' } else { c })
        .collect()
}

pub(crate) fn text(report: &Report) -> String {
    let mut out = String::new();
    let _ = writeln!(out, "{}", title(report));
    let summary = summary(report);
    if !summary.is_empty() {
        let _ = writeln!(out, "{summary}");
    }
    out.push('\n');
    for source in report
        .sources
        .iter()
        .filter(|source| source.state != "live")
    {
        let _ = writeln!(
            out,
            "? {} {}: {}",
            source.name,
            source.state,
            clean(&source.detail)
        );
    }
    let width = report
        .blades
        .iter()
        .map(|node| node.name.len())
        .max()
        .unwrap_or_default();
    if !report.blades.is_empty() && report.uncounted_pods.is_none() {
        out.push_str("Requested of allocatable:\n");
    }
    for node in &report.blades {
        let _ = writeln!(out, "{}", node_text(node, width, report.uncounted_pods));
    }
    for line in report.upgrades.lines() {
        let _ = writeln!(out, "{line}");
    }
    out.push_str(&report.forecasts.text());
    if !report.troubles.is_empty() {
        out.push('\n');
    }
    for incident in &report.troubles {
        let symbol = if incident.critical { '✖' } else { '▲' };
        let _ = writeln!(
            out,
            "{symbol} {}\n    {} ({}){}",
            clean(&incident.what),
            clean(&incident.object),
            incident.cause_label,
            blocked(incident)
        );
        for line in &incident.alert_lines {
            let _ = writeln!(out, "    {line}");
        }
    }
    for line in report.scope.note_lines() {
        let _ = writeln!(out, "Note: {line}");
    }
    if let Some(morning) = &report.morning {
        let _ = writeln!(
            out,
            "\n{}:\n  {}",
            morning.title(),
            morning.lines().join("\n  ")
        );
    }
    let _ = writeln!(out, "\n{}", report.coverage_lines().join("\n"));
    for line in report.unread_parts() {
        let _ = writeln!(out, "⊘ {}", clean(line));
    }
    out
}

fn share(part: f64, whole: f64) -> f64 {
    if whole > 0.0 {
        100.0 * part / whole
    } else {
        0.0
    }
}

fn node_text(node: &NodeLine, width: usize, uncounted_pods: Option<&str>) -> String {
    let symbol = match node.level {
        _ if !node.ready => '✖',
        "ok" => '●',
        _ => '▲',
    };
    if let Some(reason) = uncounted_pods {
        let name = clean(&node.name);
        return format!("{symbol} {name:width$}  requests not known: pods {reason}");
    }
    format!(
        "{symbol} {:width$}  cpu {:5.1}/{:5.1} {:3.0}%  mem {:6.1}/{:6.1} Gi {:3.0}%  pods {:3}/{}",
        clean(&node.name),
        node.cpu_requested,
        node.cpu_allocatable,
        share(node.cpu_requested, node.cpu_allocatable),
        gib(node.memory_requested),
        gib(node.memory_allocatable),
        share(gib(node.memory_requested), gib(node.memory_allocatable)),
        node.pods,
        node.pods_max,
    )
}

/// Formats the objects that an incident blocks, as a suffix to its object.
fn blocked(incident: &IncidentLine) -> String {
    if incident.holds_up.is_empty() {
        return String::new();
    }
    clean(&format!(", blocks {}", incident.holds_up.join(", ")))
}

pub(crate) fn markdown(report: &Report) -> String {
    let mut out = String::new();
    let _ = writeln!(
        out,
        "# {}\n\n{}\n\n{}\n",
        escaped(&title(report)),
        report.time,
        escaped(&summary(report))
    );
    let _ = writeln!(
        out,
        "| {} | cpu requested | memory requested | pods |\n|---|---:|---:|---:|",
        escaped(&report.node_noun)
    );
    for node in &report.blades {
        if let Some(reason) = report.uncounted_pods {
            let name = escaped(&node.name);
            let _ = writeln!(out, "| {name} | not known | not known | {reason} |");
            continue;
        }
        let _ = writeln!(
            out,
            "| {} | {:.1} of {:.1} | {:.0} of {:.0} Gi | {} of {} |",
            escaped(&node.name),
            node.cpu_requested,
            node.cpu_allocatable,
            gib(node.memory_requested),
            gib(node.memory_allocatable),
            node.pods,
            node.pods_max
        );
    }
    out.push_str(&report.forecasts.markdown());
    let upgrades = report.upgrades.lines();
    if !upgrades.is_empty() {
        out.push_str("\n## Upgrades\n\n");
    }
    for line in upgrades {
        let _ = writeln!(out, "- {}", escaped(&line));
    }
    if !report.troubles.is_empty() {
        out.push_str("\n## Incidents\n\n");
    }
    for incident in &report.troubles {
        let severity = if incident.critical {
            "**critical**"
        } else {
            "warning"
        };
        let _ = writeln!(
            out,
            "- {severity} {} ({}, {}){}{}",
            escaped(&incident.what),
            code(&incident.object),
            escaped(&incident.cause_label),
            escaped(&blocked(incident)),
            nested_items(&incident.alert_lines)
        );
    }
    if let Some(morning) = &report.morning {
        let _ = writeln!(out, "\n## {}\n", morning.title());
        for line in morning.lines() {
            let _ = writeln!(out, "- {}", escaped(&line));
        }
    }
    if !report.scope.notes.is_empty() {
        out.push_str("\n## Notes\n\n");
    }
    for line in report.scope.note_lines() {
        let _ = writeln!(out, "- {}", escaped(&line));
    }
    for line in report.coverage_lines() {
        let _ = writeln!(out, "\n{}", escaped(&line));
    }
    if !report.unread.is_empty() {
        out.push_str("\n## Not read\n\n");
    }
    for line in &report.unread {
        let _ = writeln!(out, "- {}", escaped(line));
    }
    out
}
