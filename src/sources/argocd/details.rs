//! Reads the resource tree, diff and sync windows of one application on demand.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Display,
};

use serde_json::Value;
use similar::{ChangeTag, TextDiff};

use super::{
    ArgoSettings,
    client::{ArgoError, Client},
};
use crate::{
    domain::{
        AppDetails, AppEvent, CompactSort, DiffLine, Difference, DifferenceKind, Health, Key,
        ObjectRef, SyncWindow, SyncWindows, Text, TreeNode, namespace_there,
    },
    mask::{Masked, mask_versions, sanitize},
    sources::kube::Json,
};

/// Number of unchanged lines shown around each change.
const CONTEXT_LINES: usize = 3;
/// Maximum number of objects to diff. An application can have hundreds.
const MAX_DIFFERENCES: usize = 40;

/// Reads the details of an application.
///
/// # Errors
/// Returns the server's error message when nothing can be read.
pub async fn details(
    settings: &ArgoSettings,
    key: &Key,
    project: &str,
) -> Result<AppDetails, String> {
    let client = Client::new(settings).map_err(|err| err.to_string())?;
    client.log_in().await.map_err(|err| err.to_string())?;
    let query = [("appNamespace", namespace_there(key)), ("project", project)];
    let base = format!("/v1/applications/{}", key.name);
    let paths = [
        "resource-tree",
        "managed-resources",
        "syncwindows",
        "events",
    ]
    .map(|part| format!("{base}/{part}"));
    let [tree_path, managed_path, windows_path, events_path] = &paths;
    // Send this request first, so that an expired session needs only one new login.
    let tree_response = client.get(tree_path, &query).await;
    let (managed, windows_response, events_response) = tokio::join!(
        client.get(managed_path, &query),
        client.get(windows_path, &query),
        client.get(events_path, &query),
    );
    let mut out = AppDetails::default();
    let mut gaps = Gaps::default();
    match tree_response {
        Ok(response) => out.tree = tree(&response),
        Err(
            err @ (ArgoError::Transport(_)
            | ArgoError::TimedOut
            | ArgoError::Untrusted(_)
            | ArgoError::Refused(_)),
        ) => {
            return Err(err.to_string());
        }
        Err(err) => gaps.add("tree", &err),
    }
    match managed {
        Ok(response) => out.differences = differences(&response, &mut gaps),
        Err(err) => gaps.add("differences", &err),
    }
    match windows_response {
        Ok(response) => out.windows = Some(windows(&response)),
        Err(err) => gaps.add("sync windows", &err),
    }
    match events_response {
        Ok(response) => out.events = Some(events(&response)),
        Err(err) => gaps.add("events", &err),
    }
    out.gaps = gaps.into_lines();
    Ok(out)
}

/// The parts that could not be read, grouped by error. If an application's project was deleted, all
/// parts fail with the same error.
#[derive(Default)]
struct Gaps(Vec<(String, Vec<&'static str>)>);

impl Gaps {
    fn add(&mut self, part: &'static str, reason: &impl Display) {
        let message = Masked::message(&reason.to_string()).into_string();
        match self.0.iter_mut().find(|(existing, _)| *existing == message) {
            Some((_, parts)) => parts.push(part),
            None => self.0.push((message, vec![part])),
        }
    }

    fn into_lines(self) -> Vec<Text> {
        let to_line = |(message, parts): (String, Vec<&str>)| {
            format!("{}: {message}", parts.join(", ")).into()
        };
        self.0.into_iter().map(to_line).collect()
    }
}

fn object(item: Json<'_>) -> ObjectRef {
    ObjectRef::new(item.text("kind"), item.text("namespace"), item.text("name"))
}

/// Returns the tree nodes in display order.
fn tree(response: &Value) -> Vec<TreeNode> {
    let nodes: Vec<Json<'_>> = Json(response).list("nodes").collect();
    // Resources that are missing from the cluster have no UID.
    let uids: BTreeSet<&str> = nodes
        .iter()
        .map(|node| node.text("uid"))
        .filter(|uid| !uid.is_empty())
        .collect();
    let mut children: BTreeMap<&str, Vec<Json<'_>>> = BTreeMap::new();
    let mut roots = Vec::new();
    for node in &nodes {
        let parent = node
            .list("parentRefs")
            .map(|parent| parent.text("uid"))
            .find(|uid| uids.contains(uid));
        match parent {
            Some(uid) => children.entry(uid).or_default().push(*node),
            None => roots.push(*node),
        }
    }
    let by_name = |node: &Json<'_>| (node.text("kind").to_owned(), node.text("name").to_owned());
    roots.compact_sort_by_key(by_name);
    let mut out = Vec::with_capacity(nodes.len());
    let mut stack: Vec<(usize, Json<'_>)> = roots.into_iter().rev().map(|node| (0, node)).collect();
    while let Some((depth, node)) = stack.pop() {
        out.push(tree_node(node, depth, false));
        let mut below = children.remove(node.text("uid")).unwrap_or_default();
        below.compact_sort_by_key(by_name);
        stack.extend(below.into_iter().rev().map(|child| (depth + 1, child)));
    }
    out.extend(
        Json(response)
            .list("orphanedNodes")
            .map(|node| tree_node(node, 0, true)),
    );
    out
}

fn tree_node(node: Json<'_>, depth: usize, orphaned: bool) -> TreeNode {
    let info = |name: &str| {
        node.list("info")
            .find(|entry| entry.text("name") == name)
            .map_or("", |entry| entry.text("value"))
    };
    let health = node
        .has("health.status")
        .then(|| Health::parse(node.text("health.status")));
    let message = node.text("health.message");
    let note = if message.is_empty() {
        [info("Status Reason"), info("Containers"), info("Revision")]
            .into_iter()
            .filter(|word| !word.is_empty())
            .collect::<Vec<_>>()
            .join(" ")
    } else {
        message.to_owned()
    };
    TreeNode {
        depth,
        object: object(node),
        health,
        note: Text::from(&*Masked::message(&note)),
        orphaned,
    }
}

fn differences(response: &Value, gaps: &mut Gaps) -> Vec<Difference> {
    let items = Json(response).list("items");
    let mut all = items
        .filter(|item| !item.flag("hook"))
        .filter_map(difference);
    let shown = all.by_ref().take(MAX_DIFFERENCES).collect();
    if all.next().is_some() {
        let limit = format!("only the first {MAX_DIFFERENCES} objects are shown");
        gaps.add("further differences", &limit);
    }
    shown
}

fn difference(item: Json<'_>) -> Option<Difference> {
    let kind = match (state(item, "liveState"), state(item, "targetState")) {
        (None, None) => return None,
        (None, Some(_)) => DifferenceKind::Missing,
        (Some(_), None) => DifferenceKind::Extra,
        (Some(_), Some(_)) if item.flag("modified") => DifferenceKind::Changed,
        _ => return None,
    };
    // Use what the server itself compares: both sides with its normalization applied.
    let live = state(item, "normalizedLiveState").or_else(|| state(item, "liveState"));
    let desired = state(item, "predictedLiveState").or_else(|| state(item, "targetState"));
    let lines = match kind {
        DifferenceKind::Changed => {
            let mut live = live?;
            let mut desired = desired?;
            mask_versions(&mut live, &mut desired);
            compare(&manifest(live), &manifest(desired))
        }
        DifferenceKind::Missing => {
            let mut desired = state(item, "targetState")?;
            sanitize(&mut desired);
            compare("", &manifest(desired))
        }
        DifferenceKind::Extra => Vec::new(),
    };
    Some(Difference {
        object: object(item),
        kind,
        lines,
    })
}

/// Parses a state field, which is JSON inside a string. An absent state is the string `null`.
fn state(item: Json<'_>, field: &str) -> Option<Value> {
    serde_json::from_str(item.text(field))
        .ok()
        .filter(|value: &Value| value.is_object())
}

/// Renders a masked manifest as YAML without its generated fields.
fn manifest(mut state: Value) -> String {
    if let Some(fields) = state.as_object_mut() {
        fields.shift_remove("status");
    }
    if let Some(meta) = state.get_mut("metadata").and_then(Value::as_object_mut) {
        for field in [
            "resourceVersion",
            "uid",
            "generation",
            "creationTimestamp",
            "selfLink",
        ] {
            meta.shift_remove(field);
        }
    }
    crate::yaml::to_string(&sorted(state)).unwrap_or_default()
}

/// Sorts object fields recursively, because the two sides arrive in different orders.
fn sorted(value: Value) -> Value {
    match value {
        Value::Object(fields) => {
            let ordered: BTreeMap<String, Value> = fields
                .into_iter()
                .map(|(name, value)| (name, sorted(value)))
                .collect();
            Value::Object(ordered.into_iter().collect())
        }
        Value::Array(items) => Value::Array(items.into_iter().map(sorted).collect()),
        plain => plain,
    }
}

fn compare(live: &str, desired: &str) -> Vec<DiffLine> {
    let diff = TextDiff::from_lines(live, desired);
    let mut out = Vec::new();
    for group in diff.grouped_ops(CONTEXT_LINES) {
        if !out.is_empty() {
            out.push(DiffLine::Gap);
        }
        for change in group.iter().flat_map(|op| diff.iter_changes(op)) {
            let text = Text::from(change.value().trim_end_matches('\n'));
            out.push(match change.tag() {
                ChangeTag::Equal => DiffLine::Same(text),
                ChangeTag::Delete => DiffLine::Live(text),
                ChangeTag::Insert => DiffLine::Wanted(text),
            });
        }
    }
    out
}

/// Events of an application, newest first.
fn events(response: &Value) -> Vec<AppEvent> {
    let mut all: Vec<AppEvent> = Json(response)
        .list("items")
        .map(|item| AppEvent {
            reason: item.text("reason").into(),
            message: Text::from(&*Masked::message(item.text("message"))),
            warning: item.text("type") == "Warning",
            at: ["lastTimestamp", "eventTime", "firstTimestamp"]
                .iter()
                .find_map(|field| item.text(field).parse().ok()),
            count: item.int("count").max(1),
        })
        .collect();
    all.compact_sort_by_key(|event| std::cmp::Reverse(event.at));
    all
}

fn windows(response: &Value) -> SyncWindows {
    let response = Json(response);
    let key = |window: Json<'_>| {
        ["kind", "schedule", "duration"].map(|field| window.text(field).to_owned())
    };
    let active: Vec<_> = response.list("activeWindows").map(key).collect();
    SyncWindows {
        can_sync: response.flag("canSync"),
        windows: response
            .list("assignedWindows")
            .map(|window| SyncWindow {
                kind: window.text("kind").into(),
                schedule: window.text("schedule").into(),
                duration: window.text("duration").into(),
                manual: window.flag("manualSync"),
                active: active.contains(&key(window)),
            })
            .collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn recorded(text: &str) -> Value {
        serde_json::from_str(text).unwrap()
    }

    #[test]
    fn tree_lists_parents_before_children_with_health() {
        let nodes = tree(&recorded(include_str!(
            "../../../tests/fixtures/recordings/argocd/tree-degraded.json"
        )));
        let drawn: Vec<(usize, &str)> = nodes
            .iter()
            .map(|node| (node.depth, &*node.object.kind))
            .collect();
        assert_eq!(drawn, [(0, "Deployment"), (1, "ReplicaSet"), (2, "Pod")]);
        assert_eq!(nodes[2].health, Some(Health::Degraded));
        assert!(nodes[2].note.contains("manifest unknown"));
    }

    #[test]
    fn everything_that_is_missing_is_in_the_tree() {
        // A real server sends missing resources without UIDs.
        let nodes = tree(&recorded(
            r#"{"nodes":[{"version":"v1","kind":"ConfigMap","namespace":"lab-missing","name":"missing-config","health":{"status":"Missing"}},{"group":"apps","version":"v1","kind":"Deployment","namespace":"lab-missing","name":"missing","health":{"status":"Missing"}}]}"#,
        ));
        let kinds: Vec<&str> = nodes.iter().map(|node| &*node.object.kind).collect();
        assert_eq!(kinds, ["ConfigMap", "Deployment"]);
    }

    #[test]
    fn orphans_are_marked_and_cycles_terminate() {
        let nodes = tree(&recorded(
            r#"{"nodes":[{"kind":"A","name":"a","uid":"1"},{"kind":"B","name":"b","uid":"2","parentRefs":[{"uid":"3"}]},{"kind":"C","name":"c","uid":"3","parentRefs":[{"uid":"2"}]}],"orphanedNodes":[{"kind":"O","name":"o","uid":"9"}]}"#,
        ));
        let names: Vec<(&str, bool)> = nodes
            .iter()
            .map(|node| (&*node.object.key.name, node.orphaned))
            .collect();
        assert_eq!(names, [("a", false), ("o", true)]);
    }

    #[test]
    fn parts_with_the_same_error_are_grouped() {
        let mut gaps = Gaps::default();
        let no_project = ArgoError::Status(400, "app is not allowed in project \"x\"".into());
        gaps.add("tree", &no_project);
        gaps.add("events", &no_project);
        gaps.add(
            "sync windows",
            &ArgoError::Status(403, "permission denied".into()),
        );
        assert_eq!(
            gaps.into_lines(),
            [
                "tree, events: 400 app is not allowed in project \"x\"",
                "sync windows: 403 permission denied"
            ]
            .map(Text::from)
        );
    }

    fn all_differences(response: &Value) -> Vec<Difference> {
        let mut gaps = Gaps::default();
        let found = differences(response, &mut gaps);
        assert!(gaps.into_lines().is_empty());
        found
    }

    #[test]
    fn differences_beyond_the_limit_are_reported_as_not_read() {
        let missing = serde_json::json!({"kind": "A", "name": "a", "targetState": "{}"});
        let response = |count| serde_json::json!({"items": vec![&missing; count]});
        assert_eq!(all_differences(&response(40)).len(), 40);
        let mut gaps = Gaps::default();
        assert_eq!(differences(&response(41), &mut gaps).len(), 40);
        assert_eq!(
            gaps.into_lines(),
            ["further differences: only the first 40 objects are shown"]
        );
    }

    #[test]
    fn only_what_differs_is_shown_with_both_sides() {
        let found = all_differences(&recorded(include_str!(
            "../../../tests/fixtures/recordings/argocd/managed-out-of-sync.json"
        )));
        let names: Vec<&str> = found
            .iter()
            .map(|difference| &*difference.object.key.name)
            .collect();
        let config = found
            .iter()
            .find(|difference| &*difference.object.key.name == "drift-config")
            .unwrap_or_else(|| unreachable!("{names:?}"));
        assert_eq!(config.kind, DifferenceKind::Changed);
        assert!(
            config
                .lines
                .contains(&DiffLine::Live("  mode: debug".into()))
        );
        assert!(
            config
                .lines
                .contains(&DiffLine::Wanted("  mode: production".into()))
        );
        assert!(!format!("{:?}", config.lines).contains("managedFields"));
    }

    #[test]
    fn distinguishes_missing_and_extra_objects() {
        let found = all_differences(&recorded(
            r#"{"items":[{"kind":"A","name":"gone","liveState":"null","targetState":"{\"kind\":\"A\"}"},{"kind":"A","name":"extra","liveState":"{\"kind\":\"A\"}","targetState":"null"},{"kind":"A","name":"same","liveState":"{\"kind\":\"A\"}","targetState":"{\"kind\":\"A\"}"}]}"#,
        ));
        let kinds: Vec<_> = found.iter().map(|difference| difference.kind).collect();
        assert_eq!(kinds, [DifferenceKind::Missing, DifferenceKind::Extra]);
    }

    #[test]
    fn events_are_sorted_newest_first_and_null_is_empty() {
        let parsed = events(&recorded(
            r#"{"items":[{"reason":"ResourceUpdated","message":"a","type":"Normal","count":1,"lastTimestamp":"2026-11-23T14:27:45Z","eventTime":null},{"reason":"OperationCompleted","message":"b","type":"Warning","count":2,"lastTimestamp":"2026-11-23T14:31:37Z"}]}"#,
        ));
        let summary: Vec<(&str, bool, i64)> = parsed
            .iter()
            .map(|event| (&*event.message, event.warning, event.count))
            .collect();
        assert_eq!(summary, [("b", true, 2), ("a", false, 1)]);
        assert!(events(&recorded(r#"{"items":null}"#)).is_empty());
    }

    #[test]
    fn active_window_is_marked() {
        let found = windows(&recorded(
            r#"{"activeWindows":[{"kind":"deny","schedule":"0 0 * * *","duration":"24h","manualSync":false}],"assignedWindows":[{"kind":"deny","schedule":"0 0 * * *","duration":"24h","manualSync":false}],"canSync":false}"#,
        ));
        assert!(!found.can_sync && found.windows[0].active);
        // This is the whole response if there are no windows.
        assert!(windows(&recorded(r#"{"canSync":true}"#)).can_sync);
    }
}
