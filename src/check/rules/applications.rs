//! Compares Applications and their objects with the projects and the clusters of their Argo CD.

use serde_json::Value;

use super::{Changed, CheckKind, ObjectResult, Syncs};
use crate::{
    domain::{
        declared::manifest::{
            destination_cluster, destination_namespace, group, kind, namespace, sync_option,
        },
        edit::FieldPath,
        installation::{Project, Release},
        join_truncated,
        json::{items, name, text},
    },
    gitops::without_credentials,
    insight::diagnosis::causes,
};

/// The label of a Secret that registers a cluster or a repository.
const SECRET_TYPE: &str = "argocd.argoproj.io/secret-type";

fn project_name(app: &Value) -> &str {
    match text(&app["spec"]["project"]) {
        "" => "default",
        name => name,
    }
}

fn repositories(app: &Value) -> impl Iterator<Item = &str> {
    let spec = &app["spec"];
    let sources = match items(&spec["sources"]) {
        [] => std::slice::from_ref(&spec["source"]),
        several => several,
    };
    sources
        .iter()
        .filter_map(|source| source["repoURL"].as_str())
}

/// Judges a new or changed Application, whose own sync `app` is of. `others` are all as they were before.
pub(crate) fn examine(
    app: Changed<'_>,
    others: &[&Value],
    syncs: &Syncs,
    has_server: bool,
) -> Vec<ObjectResult> {
    let results = [
        cluster(app, syncs),
        project(app, others, syncs, has_server),
        unread_option(app),
    ];
    results.into_iter().flatten().collect()
}

/// Whether Argo CD can sync does not depend on how well the manifests were rendered.
fn refused(app: Changed<'_>, field: &[&str], reason: String, is_certain: bool) -> ObjectResult {
    ObjectResult {
        severity: super::Severity::critical_if(is_certain),
        ..app
            .refused(CheckKind::Project, reason)
            .at(FieldPath::of(field))
    }
}

fn cluster(app: Changed<'_>, syncs: &Syncs) -> Option<ObjectResult> {
    const FIELD: [&str; 2] = ["spec", "destination"];
    let destination = &app.after["spec"]["destination"];
    if *destination == app.before["spec"]["destination"] {
        return None;
    }
    if ["name", "server"]
        .iter()
        .all(|key| !text(&destination[key]).is_empty())
    {
        let reason = "its destination has both a name and a server, which Argo CD refuses";
        return Some(refused(app, &FIELD, reason.into(), true));
    }
    let argocd = &app.sync.argocd;
    let wanted = without_credentials(destination_cluster(app.after));
    if wanted.is_empty() || argocd.destinations.contains(&wanted) {
        return None;
    }
    let may_register = syncs
        .changed()
        .any(|other| other.after.to_string().contains(SECRET_TYPE));
    Some(
        if argocd.has_other_clusters == Some(false) && !may_register {
            let reason = format!("Argo CD has no cluster {wanted}. Its own is in-cluster");
            refused(app, &FIELD, reason, app.sync.is_read)
        } else {
            let reason = format!("no Application is known to reach the cluster {wanted}");
            app.not_checked(CheckKind::Project, reason)
        },
    )
}

fn project(
    app: Changed<'_>,
    others: &[&Value],
    syncs: &Syncs,
    has_server: bool,
) -> Option<ObjectResult> {
    let argocd = &app.sync.argocd;
    let wanted = project_name(app.after);
    let is_moved = app.before.is_null() || project_name(app.before) != wanted;
    let within = destination_namespace(app.after);
    let has_new_namespace = is_moved || destination_namespace(app.before) != within;
    let is_new = |url: &&str| is_moved || repositories(app.before).all(|old| old != *url);
    let new_urls: Vec<&str> = repositories(app.after).filter(is_new).collect();
    if !has_new_namespace && new_urls.is_empty() {
        return None;
    }
    let is_certain = app.sync.is_read;
    let Some(project) = argocd.projects.get(wanted) else {
        let is_used =
            wanted == "default" || others.iter().any(|other| project_name(other) == wanted);
        return if argocd.has_all_projects {
            let known = Vec::from_iter(argocd.projects.keys().cloned());
            let reason = format!(
                "its project {wanted} does not exist. Argo CD has {}",
                join_truncated(&known, 6)
            );
            let result = refused(
                app,
                &["spec", "project"],
                reason,
                is_certain && !syncs.is_partial,
            );
            Some(result.causing(causes::PROJECT_MISSING, None))
        } else {
            let reason = format!("AppProject {wanted} was not read");
            (has_server || !is_used).then(|| app.not_checked(CheckKind::Project, reason))
        };
    };
    let (field, what) = if let Some(url) = new_urls.iter().find(|url| !project.permits_source(url))
    {
        (
            &["spec", "source", "repoURL"],
            format!("the repository {}", without_credentials(url)),
        )
    } else if has_new_namespace
        && destination_cluster(app.after).is_empty()
        && !project.permits_namespace(within)
    {
        (
            &["spec", "destination", "namespace"],
            format!("the namespace {within:?}"),
        )
    } else {
        return None;
    };
    let reason = format!("its project {wanted} does not permit {what}");
    Some(refused(app, field, reason, is_certain).causing(causes::PROJECT_NOT_PERMITTED, None))
}

/// Warns of a new `Prune` or `Delete` that this Argo CD does not read from an Application.
fn unread_option(app: Changed<'_>) -> Option<ObjectResult> {
    let version = app.sync.argocd.version?;
    let of = |manifest, option| sync_option(manifest, &Value::Null, option);
    let is_deleting = app.sync.fates.values().any(|fate| fate.is_deletion());
    let option = ["Prune", "Delete"].into_iter().find(|option| {
        let value = of(app.after, option);
        matches!(value, "false" | "confirm") && (is_deleting || of(app.before, option) != value)
    })?;
    (version < Release::READS_APP_OPTIONS).then(|| {
        let reason = format!(
            "{option}={} protects nothing there, because Argo CD {version} reads it only from an object's own annotation",
            of(app.after, option)
        );
        refused(app, &["spec", "syncPolicy", "syncOptions"], reason, false)
    })
}

/// Finds the first new object of each sync that its project keeps out.
pub(crate) fn unpermitted_objects(
    syncs: &Syncs,
    lacks_namespace: impl Fn(&str) -> bool,
) -> Vec<ObjectResult> {
    let mut results: Vec<ObjectResult> = Vec::new();
    for change in syncs
        .applied()
        .filter(|change| change.is_new() && !change.sync.is_live)
    {
        let wanted = project_name(&change.sync.app);
        let within = namespace(change.after);
        let creates_namespace = within == destination_namespace(&change.sync.app)
            && change.has_option("CreateNamespace")
            && lacks_namespace(within);
        if results.last().is_none_or(|last| last.sync != change.index)
            && let Some(project) = change.sync.argocd.projects.get(wanted)
            && let Some(what) = refusal(project, change, creates_namespace)
        {
            let reason = format!("the project {wanted} does not permit {what}, so the sync fails");
            let result = change
                .refused(CheckKind::Project, reason)
                .at(FieldPath::default());
            let result = result
                .causing(causes::PROJECT_NOT_PERMITTED, None)
                .certain_if(change.sync.is_read);
            results.push(if change.before == change.after {
                result.remaining()
            } else {
                result
            });
        }
    }
    results
}

fn refusal(project: &Project, change: Changed<'_>, creates_namespace: bool) -> Option<String> {
    let manifest = change.after;
    let within = namespace(manifest);
    let names = (group(manifest), kind(manifest), name(manifest));
    if let Some(list) = project.refusing_list(names, !within.is_empty()) {
        return Some(format!("that kind by its {list}"));
    }
    if creates_namespace && let Some(list) = project.refusing_list(("", "Namespace", within), false)
    {
        return Some(format!("creating the namespace {within} by its {list}"));
    }
    // The Application's own namespace is judged with the Application.
    let is_judged =
        change.sync.is_here && !["", destination_namespace(&change.sync.app)].contains(&within);
    (is_judged && !project.permits_namespace(within)).then(|| format!("the namespace {within}"))
}
