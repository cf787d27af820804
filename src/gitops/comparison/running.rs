//! Finds the manifests that stand for what runs, which need not be those of the previous commit.

use std::sync::Arc;

use serde_json::{Value, json};

use super::{
    app_diff::{AppDiff, BuildError, Built, DroppedPvc, Presence},
    branch::is_commit_id,
    render::is_among,
    sets,
    tree::{Tree, Version},
    walk::RepoDiff,
};
use crate::{
    domain::{
        BeforeAfter, Side,
        declared::manifest::{destination_namespace, kind},
        fate::SYNC_OPTIONS,
        json::{items, name},
    },
    gitops::{
        error::SourceError,
        repository::git,
        source::{
            application::AppSource,
            defects::{Defect, syntax_error_in},
            rendering::Build,
            traced::read_objects,
        },
    },
};

/// The number of an Application's earlier versions that are tried.
const MAX_EARLIER: usize = 10;
const PVC: &str = "PersistentVolumeClaim";

fn unrendered(reason: String, side: Side) -> Built {
    let mut build = Build::default();
    build.add_unrendered(reason, side);
    Ok(build)
}

/// Returns two builds that were not rendered, and that may differ.
fn both_unrendered(reason: &str) -> BeforeAfter<Built> {
    BeforeAfter::new(Side::Before, Side::After).map(|side| unrendered(reason.into(), side))
}

fn has_comparison_error(app: &Value) -> bool {
    items(&app["status"]["conditions"])
        .iter()
        .any(|condition| condition["type"] == "ComparisonError")
}

impl RepoDiff {
    /// Returns an Application with its builds.
    pub(super) fn rendered(&self, app: &AppDiff) -> AppDiff {
        let mut app = AppDiff {
            was_broken: false,
            still_fails: false,
            earlier: None,
            ..app.clone()
        };
        let mut before = self.renderer(&self.trees.before).build_parts(&app.old);
        let mut after = self.renderer(&self.trees.after).build_parts(&app.new);
        match (&before, &after) {
            // Then the error is that of a local tool.
            (Err(BuildError::Fails(old)), Err(BuildError::Fails(new)))
                if self.builds_in_argocd(&app) =>
            {
                let reason = |defect: &Defect| {
                    format!(
                        "Argo CD builds it, but here it fails with and without the change: {}",
                        defect.message
                    )
                };
                let reasons = BeforeAfter::new(old, new).map(reason);
                before = unrendered(reasons.before, Side::Before);
                after = unrendered(reasons.after, Side::After);
            }
            (Err(BuildError::Fails(old)), Err(BuildError::Fails(new))) => {
                app.still_fails = self.was_there(old, new);
                if let Some(hidden) = app
                    .still_fails
                    .then(|| self.hidden_error(&app, old))
                    .flatten()
                {
                    app.still_fails = false;
                    after = Err(BuildError::Fails(hidden));
                }
            }
            (Err(BuildError::Fails(_)), _) => {
                app.was_broken = true;
                let last_built = self.earlier_builds(&app).next();
                if let Some((tree, build)) = last_built {
                    app.earlier = Some(Arc::new(tree));
                    before = Ok(build);
                }
            }
            _ => {}
        }
        app.dropped_pvcs = match &after {
            Ok(after) if after.approximation.is_some() => self.dropped_pvcs(&app, after),
            _ => Vec::new(),
        };
        app.builds = Some(BeforeAfter { before, after });
        app
    }

    /// Whether Argo CD has compared the cluster with the base, without an error.
    fn builds_in_argocd(&self, app: &AppDiff) -> bool {
        let is_base =
            |source: &AppSource| Version::Commit(source.synced.clone()) == self.revisions.base;
        app.presence == Presence::Live
            && !has_comparison_error(&app.old)
            && AppSource::all(&app.old).iter().any(is_base)
    }

    /// Whether an error was there before the change, as the first one or behind it.
    fn was_there(&self, old: &Defect, new: &Defect) -> bool {
        let gist = |defect: &Defect| defect.message.replace(char::is_numeric, "");
        let base = self.trees.before.read(&new.file);
        let head = self.trees.after.read(&new.file);
        // An error about a whole file is put at its first line, which then says nothing.
        let has_line = new.line > 1 || !self.changed.contains(&new.file);
        let line = head.lines().nth(new.line.saturating_sub(1));
        let is_at_same_place = old.file == new.file || !self.changed.contains(&new.file);
        is_at_same_place && gist(old) == gist(new)
            || has_line
                && line.is_some_and(|line| base.lines().any(|old| old == line))
                && (!new.message.starts_with("invalid YAML")
                    || syntax_error_in(&new.file, &base).is_some())
    }

    /// Returns what an Application rendered before the base, newest first, without the commits that do not build.
    pub(super) fn earlier_builds<'a>(
        &'a self,
        app: &'a AppDiff,
    ) -> impl Iterator<Item = (Tree, Build)> + 'a {
        let root = &self.revisions.root;
        let base = match &self.revisions.base {
            Version::Commit(base) => base.as_str(),
            Version::Empty | Version::WorkingTree(_) => "HEAD",
        };
        let mut paths = self.renderer(&self.trees.before).inputs(&app.old);
        paths.extend(self.renderer(&self.trees.after).inputs(&app.new));
        paths.extend((!app.file.is_empty()).then(|| app.file.clone()));
        let mut args = [
            "log",
            "--first-parent",
            "--no-show-signature",
            "--format=%P",
            &format!("-{MAX_EARLIER}"),
            base,
            "--",
        ]
        .map(String::from)
        .to_vec();
        args.extend(paths.iter().map(|path| format!(":(literal)./{path}")));
        let log = git::run(root, &args).unwrap_or_default();
        let parents: Vec<String> = log
            .lines()
            .filter_map(|line| line.split_whitespace().next())
            .map(String::from)
            .collect();
        parents.into_iter().filter_map(move |commit| {
            let tree = Tree::open(root, &Version::Commit(commit)).ok()?;
            let written = |tree: &Tree| {
                let objects = read_objects(&tree.draft(), &app.file).ok()?.into_iter();
                objects
                    .map(|object| object.value)
                    .find(|object| kind(object) == "Application" && name(object) == app.name())
            };
            let is_as_written = written(&self.trees.before)
                .is_some_and(|manifest| manifest["spec"] == app.old["spec"]);
            let manifest = if is_as_written {
                written(&tree)?
            } else {
                app.old.clone()
            };
            let build = self.renderer(&tree).build_parts(&manifest).ok()?;
            Some((tree, build))
        })
    }

    /// Returns the manifests of each earlier commit of an Application, newest first. Each is rendered when it is asked for.
    pub(crate) fn earlier_manifests<'a>(
        &'a self,
        app: &'a AppDiff,
    ) -> impl Iterator<Item = Vec<Value>> + 'a {
        self.earlier_builds(app).map(|(_, build)| build.objects)
    }

    /// Returns the PVCs that the changed files no longer have, in the sources that were not rendered.
    fn dropped_pvcs(&self, app: &AppDiff, after: &Build) -> Vec<DroppedPvc> {
        let mut sources = AppSource::all(&app.new);
        sources.retain(|source| {
            self.revisions.branch.has(source)
                && after
                    .sources
                    .iter()
                    .all(|(read, _)| *read != source.describe())
        });
        let dirs: Vec<String> = sources
            .iter()
            .flat_map(|source| AppSource::directories(&json!({"spec": {"source": source.spec}})))
            .collect();
        let BeforeAfter {
            before,
            after: remaining,
        } = self.trees.as_ref().map(|tree| {
            let files = self
                .changed
                .iter()
                .filter(|file| is_among(&dirs, file) && !file.ends_with(".md"))
                .filter(|file| !self.trees.after.hides(file));
            Vec::from_iter(files.flat_map(|file| {
                written_pvcs(file, &tree.read(file), destination_namespace(&app.old))
            }))
        });
        // A name that is a template may only have been written in another way.
        let is_rewritten = |pvc: &DroppedPvc| {
            name(&pvc.manifest).contains("{{") && remaining.len() >= before.len()
        };
        let remains = |pvc: &DroppedPvc| {
            remaining
                .iter()
                .any(|other| name(&other.manifest) == name(&pvc.manifest))
        };
        before
            .iter()
            .filter(|pvc| !is_rewritten(pvc) && !remains(pvc))
            .cloned()
            .collect()
    }

    /// Adds what the next automatic syncs apply beyond the change: Argo CD may be behind, or not in sync.
    pub(crate) fn add_backlog(&mut self) {
        for at in 0..self.apps.len() {
            let unknown = |err: SourceError| Some(both_unrendered(&err.to_string()));
            if let Some(builds) = self.backlog(&self.apps[at]).unwrap_or_else(unknown) {
                self.apps[at].builds = Some(builds);
            }
        }
    }

    fn backlog(&self, app: &AppDiff) -> Result<Option<BeforeAfter<Built>>, SourceError> {
        if app.is_set() && sets::is_opaque(&app.new) {
            let reason = "the push may change what its generators find";
            return Ok(Some(both_unrendered(reason)));
        }
        let revisions = &self.revisions;
        let followed = AppSource::all(&app.old)
            .into_iter()
            .find(|source| revisions.branch.has(source));
        let Some(AppSource { synced, .. }) = followed else {
            return Ok(None);
        };
        if !app.is_automatic() || app.new.is_null() {
            return Ok(None);
        }
        let after = || match &app.builds {
            Some(builds) => builds.after.clone(),
            None => self.renderer(&self.trees.after).build_parts(&app.new),
        };
        if !is_commit_id(&synced) {
            // What builds neither there nor here syncs nothing, and the walk has found what else ran last.
            return Ok(match after() {
                Err(BuildError::Fails(_)) if has_comparison_error(&app.old) => None,
                Ok(_) if app.builds.is_some() => None,
                after => Some(BeforeAfter::new(
                    Err(BuildError::Unknown("Argo CD has compared no commit".into())),
                    local_failure_as_unknown(app, after),
                )),
            });
        }
        let compared = Version::Commit(synced);
        let is_behind = compared != revisions.base
            && self.reads(
                &app.old,
                &revisions.base.changed_since(&compared, &revisions.root)?,
            );
        if is_behind {
            let before = self
                .renderer(&Tree::open(&revisions.root, &compared)?)
                .build_parts(&app.old);
            return Ok(Some(BeforeAfter::new(
                before,
                local_failure_as_unknown(app, after()),
            )));
        }
        if app.builds.is_some() || app.old["status"]["sync"]["status"] == "Synced" {
            return Ok(None);
        }
        let built = local_failure_as_unknown(app, after());
        Ok(Some(BeforeAfter::new(built.clone(), built)))
    }
}

/// An error that the change does not cause may be that of a local tool.
fn local_failure_as_unknown(app: &AppDiff, built: Built) -> Built {
    match built {
        Err(err) if app.new_failure().is_none() => unrendered(err.to_string(), Side::After),
        built => built,
    }
}

/// Finds the PVCs in a file by their lines, because a template is no YAML.
pub(super) fn written_pvcs(file: &str, text: &str, namespace: &str) -> Vec<DroppedPvc> {
    let lines: Vec<(usize, &str)> = text.lines().enumerate().collect();
    let documents = lines.split(|(_, line)| line.starts_with("---"));
    let pvcs = documents.filter_map(|lines| {
        let value = |key: &str| {
            let mut values = lines.iter().filter_map(|(_, line)| line.trim_start().strip_prefix(key)?.strip_prefix(':'));
            values.next().map(|value| value.trim().trim_matches(['"', '\'']))
        };
        let (index, _) = lines.iter().find(|(_, line)| line.strip_prefix("kind:").is_some_and(|kind| kind.trim() == PVC))?;
        let annotations = json!({SYNC_OPTIONS: value(SYNC_OPTIONS)});
        let metadata = json!({"name": value("name")?, "namespace": value("namespace").unwrap_or(namespace), "annotations": annotations});
        Some(DroppedPvc { manifest: json!({"apiVersion": "v1", "kind": PVC, "metadata": metadata}), file: file.into(), line: index + 1 })
    });
    pvcs.collect()
}
