//! Finds the changes that Argo CD reports as synced, or never syncs, and that do not reach the live object.

use serde_json::Value;

use super::{Changed, CheckKind, ObjectResult, Syncs};
use crate::{
    domain::{
        Quantity,
        declared::manifest::{destination_server, group, hook, kind, sync_option},
        edit::{EditOp, FieldEdit, FieldPath, Repair},
        fate::{AppSync, IgnoredChange},
        installation::Ignores,
        join_truncated,
        json::{items, printed},
    },
    gitops::{is_empty, merge_key},
};

/// Whether the settings of its Argo CD drop a manifest, if that is known.
pub(crate) fn is_excluded(sync: &AppSync, manifest: &Value) -> Option<bool> {
    let server = destination_server(&sync.app);
    let settings = &sync.argocd.settings;
    let by_status = || {
        let status = &sync.app["status"];
        let warning = format!("Resource {}/{} ", group(manifest), kind(manifest));
        let mut conditions = items(&status["conditions"]).iter();
        let mut resources = items(&status["resources"]).iter();
        if conditions.any(|condition| printed(&condition["message"]).starts_with(&warning)) {
            return Some(true);
        }
        resources
            .any(|resource| resource["kind"] == kind(manifest))
            .then_some(false)
    };
    settings
        .excludes(group(manifest), kind(manifest), server)
        .or_else(by_status)
}

/// Returns the fields that a change sets, and that Argo CD ignores. `live` is null if it was not read.
pub(crate) fn ignored_change(
    sync: &AppSync,
    [before, after]: [&Value; 2],
    live: &Value,
) -> Option<IgnoredChange> {
    let ignores = Ignores::of(&sync.app, &sync.argocd.settings, after, live);
    if ignores.is_empty() {
        return None;
    }
    let mut ignored = IgnoredChange {
        is_whole: true,
        ..IgnoredChange::default()
    };
    for (field, value) in FieldPath::leaves(after) {
        match (field.get(before) != Some(value)).then(|| ignores.covers(&field)) {
            None => {}
            Some(Some(false)) => ignored.is_whole = false,
            Some(_) if field.get(live).is_some_and(|own| is_same(own, value)) => {}
            Some(Some(true)) => ignored.fields.push(field),
            Some(None) => ignored.doubtful.push(field),
        }
    }
    let mut removed = FieldPath::leaves(before).into_iter();
    ignored.is_whole &= !removed
        .any(|(field, _)| field.get(after).is_none() && ignores.covers(&field) != Some(true));
    Some(ignored)
}

/// Returns the manifest that is applied with `RespectIgnoreDifferences`.
pub(crate) fn with_old_values(after: &Value, old: &Value, ignored: &IgnoredChange) -> Value {
    let mut applied = after.clone();
    for field in &ignored.fields {
        if let Some(value) = field.get(old) {
            let edit = FieldEdit {
                path: field.clone(),
                op: EditOp::Set(value.clone()),
            };
            // The field is one of the manifest's own.
            edit.apply(&mut applied).ok();
        }
    }
    applied
}

pub(crate) fn respects_ignored(app: &Value) -> bool {
    sync_option(app, &Value::Null, "RespectIgnoreDifferences") == "true"
}

/// Reports the excluded manifests, the ignored fields, and the ports that an apply does not add.
pub(crate) fn examine(syncs: &Syncs) -> Vec<ObjectResult> {
    let mut results = Vec::new();
    for (index, sync) in syncs.all.iter().enumerate() {
        for after in sync.excluded.values() {
            let change = Changed {
                index,
                sync,
                before: &Value::Null,
                after,
            };
            let reason = "Argo CD does not apply it, because its settings exclude that kind (resource.exclusions)";
            let result = change.refused(CheckKind::Settings, reason);
            results.push(result.warning().at(FieldPath::of(&["kind"])));
        }
    }
    for change in syncs.applied().filter(|change| !change.sync.is_live) {
        results.extend(ignored(change));
        if change.before == change.after {
            continue;
        }
        results.extend(merged_ports(change));
        if is_excluded(change.sync, change.after).is_none() {
            let reason = "Argo CD excludes that kind by default, and its settings were not read";
            results.push(change.not_checked(CheckKind::Settings, reason));
        }
    }
    results
}

fn ignored(change: Changed<'_>) -> Option<ObjectResult> {
    let ignored = change.sync.ignored.get(&change.object())?;
    let effect = if respects_ignored(&change.sync.app) {
        "With RespectIgnoreDifferences, the live object keeps its value"
    } else if may_be_left_out(change) {
        "The object stays Synced, and gets the value only from a later sync"
    } else {
        return None;
    };
    // A chart draws new passwords and certificates each time that it is rendered.
    let may_be_drawn = |field: &FieldPath| {
        let keys = field.key_names();
        change.sync.has_chart
            && (kind(change.after) == "Secret"
                || keys.contains(&"caBundle")
                || keys.contains(&"annotations"))
    };
    let names = |fields: &[FieldPath]| {
        let written = fields.iter().filter(|field| !may_be_drawn(field));
        let names = Vec::from_iter(written.map(ToString::to_string));
        (!names.is_empty()).then(|| join_truncated(&names, 3))
    };
    let Some(fields) = names(&ignored.fields) else {
        let reason = format!(
            "a jq expression in ignoreDifferences may select {}",
            names(&ignored.doubtful)?
        );
        return Some(change.not_checked(CheckKind::Settings, reason));
    };
    let reason = format!("Argo CD ignores differences in {fields}. {effect}");
    let result = change.refused(CheckKind::Settings, reason).warning();
    Some(result.at(ignored.fields.first()?.clone()))
}

/// Whether Argo CD may see no difference in a changed object, or apply other values than those of its manifest.
pub(crate) fn may_be_left_out(change: Changed<'_>) -> bool {
    let sync = change.sync;
    sync.ignored.get(&change.object()).is_some_and(|ignored| {
        let is_skipped = sync.is_idle || change.has_option("ApplyOutOfSyncOnly");
        ignored.is_whole && is_skipped
            || respects_ignored(&sync.app) && !ignored.doubtful.is_empty()
    })
}

/// A client-side apply merges ports by their numbers, so it cannot tell two protocols of one number apart.
fn merged_ports(change: Changed<'_>) -> Option<ObjectResult> {
    let is_patched = !change.is_new()
        && !change.is_recreated()
        && hook(change.after).is_empty()
        && !change.has_option("ServerSideApply")
        && !change.has_option("Replace");
    if !is_patched {
        return None;
    }
    let key = merge_key(change.after, "ports")?;
    let mut leaves = FieldPath::leaves(change.after).into_iter();
    let (field, number) = leaves.find(|(field, number)| {
        if !field.key_names().ends_with(&["ports", key]) {
            return false;
        }
        let list = FieldPath(field.0[..field.0.len() - 2].to_vec());
        let [old, new] = [change.before, change.after].map(|manifest| {
            let all = list.get(manifest).map_or(&[][..], items).iter();
            Vec::from_iter(all.filter(|port| port[key] == **number))
        });
        new.len() > 1 && new.len() > old.len()
    })?;
    let reason = format!(
        "a client-side apply merges ports by their numbers, so it does not add a second protocol to port {number}"
    );
    let result = change.refused(CheckKind::Settings, reason).warning();
    Some(ObjectResult {
        repair: Some(Repair::sync_options(change.after, "ServerSideApply=true")),
        ..result.at(field)
    })
}

fn is_same(left: &Value, right: &Value) -> bool {
    let size = |value: &Value| printed(value).parse::<Quantity>().ok();
    left == right || size(left).is_some() && size(left) == size(right)
}

/// Finds a changed field that the result of a dry run lacks, or in which it keeps the old value.
pub(crate) fn not_stored(change: Changed<'_>, stored: &Value) -> Option<ObjectResult> {
    if !stored.is_object() || change.sync.is_live {
        return None;
    }
    let is_lost = |(field, value): &(FieldPath, &Value)| {
        let is_kept_by_server = match field.key_names()[..] {
            ["metadata", "labels" | "annotations", _] => true,
            ["metadata" | "status" | "apiVersion" | "kind", ..] => false,
            _ => true,
        };
        let old = field.get(change.before);
        is_kept_by_server
            && old != Some(value)
            && !is_empty(value)
            && match stored_at(field, change.after, stored) {
                None => true,
                Some(kept) => !is_same(kept, value) && old == Some(kept),
            }
    };
    let (field, _) = FieldPath::leaves(change.after).into_iter().find(is_lost)?;
    let reason =
        format!("the server accepts the change, but does not store the new value of {field}");
    Some(
        change
            .refused(CheckKind::DryRun, reason)
            .warning()
            .at(field),
    )
}

/// Follows a field of a manifest through the stored object, whose lists may have further items.
fn stored_at<'s>(field: &FieldPath, manifest: &Value, stored: &'s Value) -> Option<&'s Value> {
    let mut written = manifest;
    let mut kept = stored;
    for step in &field.0 {
        let one = FieldPath(vec![step.clone()]);
        written = one.get(written)?;
        let in_place = one.get(kept);
        kept = match kept.as_array() {
            Some(all) => {
                let is_it = |item: &&Value| match written.as_object() {
                    Some(_) if written["name"].is_string() => item["name"] == written["name"],
                    Some(fields) => fields.iter().all(|(key, value)| item[key] == *value),
                    None => *item == written,
                };
                let alike = in_place.filter(is_it).or_else(|| all.iter().find(is_it));
                alike.or(in_place)?
            }
            None => in_place?,
        };
    }
    Some(kept)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn lost(before: &Value, after: &Value, stored: &Value) -> Option<String> {
        let sync = AppSync::default();
        let change = Changed {
            index: 0,
            sync: &sync,
            before,
            after,
        };
        let (_, field) = not_stored(change, stored)?.place;
        Some(field.to_string())
    }

    #[test]
    fn a_field_that_the_server_drops_or_resets_is_found() {
        let pod = |fields: Value| json!({"spec": {"containers": [fields]}});
        let before = pod(json!({"name": "app", "image": "a"}));
        let after = pod(json!({"name": "app", "image": "b", "tty": false, "cpu": 0.5}));
        let stored = |image| json!({"spec": {"containers": [{"name": "proxy"}, {"name": "app", "image": image, "cpu": "500m"}]}});
        assert_eq!(lost(&before, &after, &stored("b")), None);
        assert_eq!(lost(&before, &after, &stored("mirror.example/b")), None);
        let field = lost(&before, &after, &stored("a"));
        assert_eq!(field.as_deref(), Some("spec.containers[0].image"));
        let field = lost(&before, &after, &pod(json!({"name": "app", "image": "b"})));
        assert_eq!(field.as_deref(), Some("spec.containers[0].cpu"));
    }
}
