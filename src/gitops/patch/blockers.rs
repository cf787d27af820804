//! Reasons not to write a patch to a checkout.

use serde_json::{Value, json};

use super::{
    FileChange,
    compare::{covers, is_empty, last_key},
    secret_lines::secret_lines,
};
use crate::{
    domain::{
        edit::{EditOp, FieldEdit, FieldPath},
        json::text,
        repo_path::parent,
    },
    gitops::{
        repository::{
            checkout::Checkout,
            checkouts::Checkouts,
            draft::prefix,
            git::{self, GitError},
        },
        source::{
            application::AppSource,
            target::{Target, without_hash},
        },
    },
    text::git_url::same_repository,
};

/// Reports files that have uncommitted changes, or that a commit in this checkout cannot hold.
pub(in crate::gitops) fn of_files(
    checkout: &Checkout,
    changes: &[FileChange],
) -> Result<Vec<String>, GitError> {
    let mut blockers = Vec::new();
    let mut files = Vec::new();
    for FileChange { file, .. } in changes {
        let dirs = std::iter::successors(Some(parent(file)), |dir| Some(parent(dir)));
        let mut dirs = dirs.take_while(|dir| !dir.is_empty());
        match dirs.find(|dir| checkout.root().join(dir).join(".git").exists()) {
            Some(dir) => blockers.push(format!("{file} belongs to the submodule {dir}")),
            None => files.push(file),
        }
    }
    let dirty = checkout.dirty(&files)?.into_iter();
    blockers.extend(dirty.map(|file| format!("{file} has uncommitted changes")));
    Ok(blockers)
}

/// Reports a `--repo` whose remotes are none of the Application's repositories. A checkout without
/// remotes may be any repository, and the configuration can declare one to be a mirror.
pub(super) fn of_repository(checkouts: &Checkouts, target: &Target<'_>) -> Option<String> {
    let checkout = Checkout::open(checkouts.explicit.as_ref()?).ok()?;
    let sources = AppSource::all(target.application?);
    let in_git = sources.iter().filter(|source| source.chart().is_none());
    let followed: Vec<String> = in_git.map(AppSource::repository).collect();
    // The values of a chart outside Git may be in the Application, whose repository is not known.
    if followed.is_empty() {
        return None;
    }
    let is_followed = |url: &str| followed.iter().any(|other| same_repository(url, other));
    let is_declared = checkouts.configured.iter().any(|(url, dir)| {
        is_followed(url) && Checkout::open(dir).is_ok_and(|other| other == checkout)
    });
    let remotes = checkout.remotes().ok()?;
    if is_declared || remotes.iter().any(|(_, url)| is_followed(url)) {
        return None;
    }
    let (_, remote) = remotes.first()?;
    Some(format!(
        "{} is the wrong checkout: it is a clone of {}, but the Application follows {}; if it is a mirror, name it in a [[repository]] table of the configuration",
        checkout.root().display(),
        remote,
        followed.join(" and ")
    ))
}

/// Reports a checkout that is on another branch than the source follows, or is behind it.
pub(in crate::gitops) fn of_revision(
    checkout: &Checkout,
    source: &AppSource,
) -> Result<Vec<String>, GitError> {
    let query = |args: &[&str]| git::query(checkout.root(), args);
    let followed = match (
        source.revision(),
        checkout.remote_for(&source.repository())?,
    ) {
        ("HEAD", Some(remote)) => {
            let refs = format!("refs/remotes/{remote}/");
            let default = query(&["symbolic-ref", "--quiet", &format!("{refs}HEAD")])?;
            default.map(|branch| branch.trim_start_matches(&refs).to_owned())
        }
        ("HEAD", None) => None,
        (revision, _) => Some(revision.trim_start_matches("refs/heads/").to_owned()),
    };
    let mut blockers = Vec::new();
    match (checkout.branch()?, followed) {
        (None, _) => blockers.push(format!(
            "the checkout is on no branch, and the Application follows {}",
            source.revision()
        )),
        (Some(branch), Some(followed)) if branch != followed => blockers.push(format!(
            "the checkout is on the branch {branch}, but the Application follows {followed}"
        )),
        _ => {}
    }
    let synced = &*source.synced;
    if synced.len() >= 7 && synced.chars().all(|c| c.is_ascii_hexdigit()) {
        let commit = format!("{synced}^{{commit}}");
        let is_merged = query(&["rev-parse", "--verify", "--quiet", &commit])?.is_some()
            && query(&["merge-base", "--is-ancestor", synced, "HEAD"])?.is_some();
        if !is_merged {
            blockers.push(format!(
                "the checkout lacks the commit {} that Argo CD is at: pull first",
                &synced[..7]
            ));
        }
    }
    Ok(blockers)
}

/// Reports an edited field that has another value in the files than in the cluster.
pub(super) fn of_drift(edit: &FieldEdit, live: &Value, rendered: &Value) -> Option<String> {
    let path = &edit.path;
    // The field is removed because an autoscaler keeps changing it.
    if edit.op == EditOp::Remove && *path == FieldPath::of(&["spec", "replicas"]) {
        return None;
    }
    let running = path.get(live).unwrap_or(&Value::Null);
    let declared = path.get(rendered).unwrap_or(&Value::Null);
    let agrees = match declared {
        Value::Null => is_empty(running) || is_default(path, running, live),
        Value::String(name) if without_hash(text(running)) == Some(name) => true,
        _ => covers(last_key(&path.0), running, declared),
    };
    // The edit brings a manual change into Git.
    let adopts = matches!(&edit.op, EditOp::Set(new) if new == running);
    if agrees || adopts {
        return None;
    }
    let values = shown(path, declared).zip(shown(path, running));
    let values = values.map(|(declared, running)| {
        format!(" ({declared} in the checkout, {running} in the cluster)")
    });
    Some(format!(
        "the checkout does not say what the cluster runs at {path}{}",
        values.unwrap_or_default()
    ))
}

/// Formats a scalar, unless it is free text that could be a secret.
fn shown(path: &FieldPath, value: &Value) -> Option<String> {
    let key = last_key(&path.0);
    let is_free_text = matches!(key, "value" | "args" | "command" | "patch" | "values")
        || matches!(last_key(path.0.get(..1)?), "data" | "binaryData");
    let shown = match value {
        Value::Null => "not set".into(),
        Value::String(text) => text.clone(),
        Value::Array(_) | Value::Object(_) => return None,
        other => other.to_string(),
    };
    let is_secret = !value.is_null() && secret_lines(&format!("{key}: {shown}")).contains(&true);
    (!is_free_text && !is_secret).then_some(shown)
}

/// Whether the server or a controller fills in this value where a manifest has none.
fn is_default(path: &FieldPath, value: &Value, live: &Value) -> bool {
    let default = match last_key(&path.0) {
        "storageClassName" | "imagePullPolicy" | "replicas" | "strategy" | "updateStrategy"
        | "host" | "nodePort" | "clusterIP" | "volumeName" | "imagePullSecrets" => return true,
        "targetPort" => {
            let port = prefix(path, path.0.len() - 1).keys(&["port"]);
            return port.get(live) == Some(value);
        }
        "type" => return matches!(text(value), "ClusterIP" | "RollingUpdate"),
        "maxSurge" | "maxUnavailable" => json!("25%"),
        "rollingUpdate" => json!({"maxSurge": "25%", "maxUnavailable": "25%"}),
        "timeoutSeconds" | "successThreshold" => json!(1),
        "failureThreshold" => json!(3),
        "periodSeconds" | "revisionHistoryLimit" => json!(10),
        "terminationGracePeriodSeconds" => json!(30),
        "progressDeadlineSeconds" => json!(600),
        "backoffLimit" => json!(6),
        "defaultMode" => json!(420),
        "path" => json!("/"),
        "protocol" => json!("TCP"),
        "scheme" => json!("HTTP"),
        "restartPolicy" => json!("Always"),
        "dnsPolicy" => json!("ClusterFirst"),
        "concurrencyPolicy" => json!("Allow"),
        "reclaimPolicy" => json!("Delete"),
        "volumeMode" => json!("Filesystem"),
        "serviceAccountName" => json!("default"),
        _ => return false,
    };
    *value == default
}
