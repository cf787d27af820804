//! A real Git repository behind the lab's applications: a bare origin that the simulated Argo CD
//! follows, and a checkout in which the user commits.

mod git;
mod layout;
mod previous;
mod render;

use std::{
    fs::File,
    io,
    path::{Path, PathBuf},
    sync::Arc,
};

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::{
    argocd::{
        controller,
        git::{OLDER, REVISION, app_key, is_scripted, seed_commits},
    },
    kube::kinds::of_kind,
    objects::{put, text},
    scenario::faults::Cures,
    sim::apps::{self, LAST_SYNC_MINUTES, REPOSITORY_URL},
    world::{
        World,
        git_store::{Commit, Item},
    },
};
use git::{Files, NewCommit};
use layout::{ROOT_APP, ROOT_PATH};

pub(crate) use git::RepositoryError;

const ORIGIN: &str = "origin.git";
const CHECKOUT: &str = "checkout";
/// The subject of the first commit, by which a later lab recognizes the repository.
const FIRST_SUBJECT: &str = "Deploy the lab";

/// The addresses of the repository.
#[derive(Clone, Debug)]
pub(crate) struct Remote {
    /// The `repoURL` of the applications.
    pub url: String,
    pub checkout: PathBuf,
    /// The directory to which the repository of an earlier lab was moved.
    pub previous: Option<PathBuf>,
}

/// The repository, as far as the lab has read it.
pub(super) struct Repository {
    pub remote: Remote,
    origin: PathBuf,
    /// The last commit that was read.
    revision: String,
    cures: Cures,
    _lock: File,
}

impl Repository {
    /// Creates `origin.git` and `checkout` in `folder` from the world's applications, and points the
    /// applications at them.
    pub(super) fn create(world: &World, folder: &Path) -> Result<Self, RepositoryError> {
        std::fs::create_dir_all(folder)?;
        let folder = folder.canonicalize()?;
        let lock = previous::lock(&folder)?;
        let previous = previous::set_aside(&folder)?;
        let origin = folder.join(ORIGIN);
        let checkout = folder.join(CHECKOUT);
        let url = url::Url::from_file_path(&origin)
            .map_err(|()| io::Error::other("the directory has no file URL"))?
            .to_string();
        // The world changes only after git has shown that it works.
        git::init(&origin)?;
        prepare_applications(world, &url);
        let commits = [
            snapshot(world, OLDER, FIRST_SUBJECT, LAST_SYNC_MINUTES + 9000)?,
            snapshot(world, REVISION, "Update the images", LAST_SYNC_MINUTES)?,
        ];
        let hashes = git::import(&origin, &commits)?;
        git::clone(&url, &checkout)?;
        adopt(world, &commits, &hashes)?;
        Ok(Self {
            remote: Remote {
                url,
                checkout,
                previous,
            },
            origin,
            revision: world.git.first_synced(),
            cures: Cures::default(),
            _lock: lock,
        })
    }

    /// Hands a pushed commit to the controller, and ends the faults whose cause is gone.
    pub(super) fn tick(&mut self, world: &World, now: Timestamp) {
        if let Some(head) = git::head(&self.origin).filter(|head| *head != self.revision) {
            match git::files(&self.origin, &head) {
                Ok(files) => {
                    receive(world, &files, &head, now);
                    self.revision = head;
                }
                Err(err) => tracing::debug!("the lab cannot read its repository: {err}"),
            }
        }
        self.cures.tick(world, now);
    }
}

/// Points the applications at `url`, and adds an app-of-apps, so that they are in Git too.
fn prepare_applications(world: &World, url: &str) {
    let children = world.all("Application");
    let names = children.iter().map(|app| text(app, "/metadata/name"));
    let resources: Vec<_> = names
        .map(|name| ("argoproj.io", "Application", name))
        .collect();
    let namespace = super::argocd::application::NAMESPACE;
    let mut root = apps::application(world.began, ROOT_APP, namespace, ROOT_PATH, &resources);
    for resource in root["status"]["resources"]
        .as_array_mut()
        .into_iter()
        .flatten()
    {
        resource["version"] = json!("v1alpha1");
    }
    // A push is enough to try the fix for the OOM kill.
    let automated = root["spec"]["syncPolicy"].clone();
    world.edit("Application", namespace, "nautobot", |app| {
        app["spec"]["syncPolicy"] = automated;
    });
    put(
        world,
        root,
        world.began - SignedDuration::from_hours(47 * 24),
    );
    replace_in_applications(world, REPOSITORY_URL, url);
    // The commits are made again, so that they have the fields that faults added.
    world.git.with(|state| state.commits.clear());
    seed_commits(world);
}

/// Replaces a text in every string of the applications.
fn replace_in_applications(world: &World, from: &str, to: &str) {
    fn replace(value: &mut Value, from: &str, to: &str) {
        match value {
            Value::String(text) => *text = text.replace(from, to),
            Value::Array(all) => all.iter_mut().for_each(|item| replace(item, from, to)),
            Value::Object(all) => all.values_mut().for_each(|item| replace(item, from, to)),
            _ => {}
        }
    }
    for (namespace, name) in world.all("Application").iter().map(app_key) {
        world.edit("Application", &namespace, &name, |app| {
            replace(app, from, to)
        });
    }
}

/// Returns a commit with what the applications hold at a simulated revision.
fn snapshot(
    world: &World,
    revision: &str,
    subject: &'static str,
    minutes_ago: i64,
) -> Result<NewCommit, RepositoryError> {
    let apps = world.all("Application");
    let commits: Vec<(&Value, Commit)> = apps
        .iter()
        .filter_map(|app| Some((app, world.git.commit(&app_key(app), Some(revision))?)))
        .collect();
    let contents: Vec<_> = commits
        .iter()
        .map(|(app, commit)| (*app, commit.items.as_slice()))
        .collect();
    Ok(NewCommit {
        subject,
        at: world.began - SignedDuration::from_mins(minutes_ago),
        files: layout::files(world, &contents)?,
    })
}

/// Makes the first commits the history of every application.
fn adopt(world: &World, commits: &[NewCommit], hashes: &[String]) -> Result<(), RepositoryError> {
    for (placeholder, hash) in [OLDER, REVISION].into_iter().zip(hashes) {
        replace_in_applications(world, placeholder, hash);
    }
    for app in world.all("Application") {
        let mut history = Vec::new();
        for (commit, hash) in commits.iter().zip(hashes) {
            history.push(Commit {
                revision: hash.clone(),
                items: Arc::new(items(&commit.files, &app).map_err(io::Error::other)?),
            });
        }
        world.git.adopt(&app_key(&app), history);
    }
    Ok(())
}

/// Adds a pushed commit to the history of every application.
fn receive(world: &World, files: &Files, revision: &str, now: Timestamp) {
    for app in world.all("Application") {
        let key = app_key(&app);
        let items = match items(files, &app) {
            Ok(items) => items,
            Err(err) => {
                world.git.set_render_error(&key, Some(err.to_string()));
                continue;
            }
        };
        world.git.set_render_error(&key, None);
        let is_changed = items.iter().any(|item| {
            let applied = world.git.applied(item);
            applied.is_none_or(|applied| applied != item.manifest)
        });
        let commit = Commit {
            revision: revision.into(),
            items: Arc::new(items),
        };
        world.git.append(&key, commit);
        // The controller does not compare an application whose status a fault writes.
        if is_changed && is_scripted(world, &app) {
            controller::sync_head(world, &app, now);
        }
    }
}

/// Returns an application's resources of the kinds that the lab serves.
fn items(files: &Files, app: &Value) -> Result<Vec<Item>, render::RenderError> {
    let item = |mut manifest: Value| {
        let kind = of_kind(manifest["kind"].as_str()?)?;
        let name = manifest["metadata"]["name"].as_str()?.to_owned();
        if kind.namespaced && manifest["metadata"]["namespace"].is_null() {
            manifest["metadata"]["namespace"] = app["spec"]["destination"]["namespace"].clone();
        }
        let version = kind.api_version();
        let entry = json!({"group": kind.group, "kind": kind.kind, "namespace": text(&manifest, "/metadata/namespace"), "name": name, "version": version.rsplit('/').next()});
        Some(Item { entry, manifest })
    };
    let manifests = render::render(files, text(app, "/spec/source/path"))?;
    Ok(manifests.into_iter().filter_map(item).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lab::{argocd::git::differs_from, scenario};

    #[test]
    fn the_files_render_to_what_the_lab_runs() {
        let world = World::default();
        scenario::build(
            &world,
            &["node-selector".into(), "db-refused".into()],
            crate::lab::Baseline::Neglected,
        );
        prepare_applications(&world, "file:///origin.git");
        let commits = [OLDER, REVISION].map(|revision| snapshot(&world, revision, "", 0).unwrap());
        adopt(&world, &commits, &["a".into(), "b".into()]).unwrap();
        for app in world.all("Application") {
            let items = world.git.head(&app_key(&app)).unwrap().items;
            let listed = app["status"]["resources"].as_array().unwrap();
            assert_eq!(items.len(), listed.len(), "{:?}", app_key(&app));
            for item in items.iter() {
                assert!(!differs_from(&world, item), "{:?}", item.key());
            }
        }
    }
}
