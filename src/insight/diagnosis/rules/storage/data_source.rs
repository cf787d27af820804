//! Rules for a PVC's data source: another PVC or a VolumeSnapshot.

use crate::{
    domain::{Claim, Custom, Key, Kind, Lookup, ObjectRef},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        lookup::{controller_logs, words},
        rules,
    },
};

/// Checks that the PVC's data source exists and is ready.
pub(crate) fn examine(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef) {
    let Some(source) = &claim.source else { return };

    let source_field = field(
        object,
        "spec.dataSource",
        format!("{} {}", source.kind, source.name),
    );
    match &*source.kind {
        "PersistentVolumeClaim" => source_pvc(cx, claim, &source.name, source_field),
        "VolumeSnapshot" => snapshot(cx, claim, object, &source.name, source_field),
        _ => {}
    }
}

fn source_pvc(cx: &mut Context<'_>, claim: &Claim, name: &str, source_field: Evidence) {
    let key = Key::new(claim.meta.namespace(), name);
    let source = cx.look_up(Kind::Claim, &cx.inventory().claims, &key);
    if let Lookup::Found(source) = source {
        cx.pass(format!("source PVC {name} exists"), &*source.phase);
        if source.phase == "Pending" {
            rules::resource(cx, &source.reference());
        }
    } else if let values @ Some(_) = Comparison::absent(source_field.clone(), &source) {
        cx.fail(format!("source PVC {name} does not exist"), "");
        let object = claim.reference();
        let cause = causes::CLONE_SOURCE_MISSING;
        let evidence = [vec![source_field], cx.warnings(&object, &claim.meta)].concat();
        let facts = [("source", name)];
        let finding = Finding::new(cause, &object, confidence::CERTAIN)
            .evidence(evidence)
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
    }
}

/// Unready snapshots that block the deletion of a PVC, with the snapshot controller's log lines.
pub(crate) fn unfinished_snapshots(cx: &mut Context<'_>, claim: &Claim) -> Vec<Evidence> {
    let path = "spec.source.persistentVolumeClaimName";
    let name = claim.meta.name();
    let snapshots = cx.inventory().custom("VolumeSnapshot").into_iter();
    let in_namespace = snapshots.flat_map(|table| table.in_namespace(claim.meta.namespace()));
    let unready =
        in_namespace.filter(|snapshot| snapshot.text(path) == Some(name) && !is_ready(snapshot));
    let mut evidence: Vec<_> = unready
        .map(|snapshot| field(&snapshot.reference(), path, &**name))
        .collect();
    if !evidence.is_empty() {
        let relevant = |line: &str| words::contains_word(line, name) && line.contains("snapshot");
        evidence.extend(controller_logs::find_line_of(
            cx,
            "snapshot-controller",
            relevant,
        ));
    }
    evidence
}

fn is_ready(snapshot: &Custom) -> bool {
    let ready = snapshot.at("status.readyToUse");
    ready.and_then(serde_json::Value::as_bool).unwrap_or(false)
}

fn snapshot(
    cx: &mut Context<'_>,
    claim: &Claim,
    object: &ObjectRef,
    name: &str,
    source_field: Evidence,
) {
    let table = cx.inventory().custom("VolumeSnapshot");
    let found = table.and_then(|table| table.find(&claim.meta.key.namespace, name).cloned());
    let mut evidence = cx.warnings(object, &claim.meta);
    let facts = [("source", name)];
    let Some(found) = found else {
        let not_found = evidence
            .iter()
            .find(|item| item.quote.contains("not found"));
        let values = Comparison::against(not_found, &source_field);
        let level = match (not_found, table) {
            (Some(_), _) => confidence::CERTAIN,
            (None, Some(_)) => confidence::STRONG,
            (None, None) => return,
        };
        evidence.insert(0, source_field);
        let cause = causes::SNAPSHOT_SOURCE_MISSING;
        return cx.report(
            Finding::new(cause, object, level)
                .evidence(evidence)
                .facts(&facts)
                .confirmed_by(values),
        );
    };
    let ready = is_ready(&found);
    cx.expect(
        ready,
        format!("VolumeSnapshot {name} is ready"),
        format!("VolumeSnapshot {name} is not ready"),
        format!("readyToUse: {ready}"),
    );
    if ready {
        return;
    }
    let snapshot = found.reference();

    if let Some(message) = found.text("status.error.message") {
        evidence.insert(0, field(&snapshot, "status.error.message", message));
    }
    evidence.extend(cx.warnings(&snapshot, &found.meta));
    let values = Comparison::differs(field(&snapshot, "status.readyToUse", "false"), "true");
    let cause = causes::SNAPSHOT_NOT_READY;
    let finding = Finding::new(cause, &snapshot, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}
