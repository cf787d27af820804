//! Checks that new files would be deployed, by rendering each Application between the root and them.
//!
//! The files show which Applications can lead there, so only those are rendered. The root itself is
//! assumed to be applied.

use std::sync::Arc;

use serde_json::Value;

use super::{declared::Survey, project};
use crate::{
    domain::{
        Declared, DeclaredApp, Documents,
        edit::{EditOp, FieldPath},
        json::name,
        repo_path::join,
    },
    gitops::{
        Checkout, Checkouts,
        error::SourceError,
        kustomize::RENDERERS,
        origin,
        outline::place,
        repository::draft::Draft,
        same_repository,
        source::{
            application::AppSource,
            place::Place,
            target::{kind, namespace},
        },
    },
    yaml,
};

/// Files that are not written yet. Paths are from the top of the repository.
pub(crate) struct Addition<'a> {
    /// Each path with its text.
    pub files: Vec<(String, &'a str)>,
    /// Each kustomization file with the entry that its resources get.
    pub listings: &'a [(String, String)],
    /// The files whose objects have to be deployed.
    pub manifests: &'a [String],
    /// The namespace that the workloads are meant for.
    pub namespace: &'a str,
    pub repository: &'a str,
}

/// Whether Argo CD would deploy an [`Addition`].
#[derive(Debug)]
pub(crate) enum Reach {
    /// The Applications and ApplicationSets that lead to it, from the root.
    Deployed(Vec<String>),
    /// Why not.
    NotDeployed(String),
    /// Why it is not known.
    NotChecked(String),
}

impl Survey {
    /// Checks an addition in memory and in temporary copies.
    pub(crate) fn reach(&self, addition: &Addition<'_>) -> Reach {
        let Some(top) = &self.top else {
            return Reach::NotChecked("the directory cannot be read".into());
        };
        let draft = match addition.draft(top) {
            Ok(draft) => draft,
            Err(err) => return Reach::NotChecked(err.to_string()),
        };
        let mut files = Documents::clone(&self.files);
        for change in &draft.changes {
            files.insert(change.file.clone(), yaml::readable_documents(&change.after));
        }
        let files = Arc::new(files);
        let objects = place(&files, "");
        let mut check = Check {
            addition,
            draft,
            branch: top.branch().ok().flatten(),
            objects: &objects,
            apps: &DeclaredApp::all(&objects, &[&*files]),
            doubts: Vec::new(),
        };
        match (check.chain(), check.doubts.into_iter().next()) {
            (Err(reach), _) => reach,
            (Ok(_), Some(doubt)) => Reach::NotChecked(doubt),
            (Ok(chain), None) => Reach::Deployed(chain),
        }
    }
}

impl Addition<'_> {
    fn draft(&self, top: &Checkout) -> Result<Draft, SourceError> {
        let mut draft = Draft::new(top.clone(), None);
        for (path, text) in &self.files {
            draft.store(path, (*text).to_owned())?;
        }
        for (file, entry) in self.listings {
            let mut resources = Place::document(file, 0);
            resources.path = FieldPath::of(&["resources"]);
            draft.write(&resources, EditOp::Append(entry.as_str().into()))?;
        }
        Ok(draft)
    }
}

struct Check<'a> {
    addition: &'a Addition<'a>,
    draft: Draft,
    branch: Option<String>,
    /// What the checkout declares with the addition.
    objects: &'a [Declared],
    apps: &'a [DeclaredApp<'a>],
    /// The reasons why a step that seems to work is not proven.
    doubts: Vec<String>,
}

impl<'a> Check<'a> {
    /// Follows the new objects up to an Application that no other deploys.
    fn chain(&mut self) -> Result<Vec<String>, Reach> {
        let objects = self.objects;
        let manifests = self.addition.manifests;
        let mut wanted: Vec<&Declared> = objects
            .iter()
            .filter(|object| manifests.contains(&object.path))
            .collect();
        let mut passed: Vec<&Declared> = Vec::new();
        let mut chain = Vec::new();
        while let Some(app) = self.deployer(&wanted, &passed)? {
            chain.push(match app.name() {
                "" => "an Application".to_owned(),
                name => format!("Application {name}"),
            });
            chain.extend(app.is_generated().then(|| described(app.by)));
            passed.push(app.by);
            // The same manifest is listed once for each way that leads to it.
            let is_same = |one: &&Declared| {
                (&one.path, one.kind(), &one.name) == (&app.by.path, app.by.kind(), &app.by.name)
            };
            wanted = objects.iter().filter(is_same).collect();
        }
        match (passed.last().copied(), chain.last_mut()) {
            (Some(root), _) if self.is_new(root) => Err(Reach::NotChecked(format!(
                "no Application in the checkout syncs {}; a root Application has to, or apply it once",
                root.file
            ))),
            (Some(root), Some(last)) => {
                *last = format!("{} in {}", described(root), root.file);
                chain.reverse();
                Ok(chain)
            }
            _ => Err(Reach::NotChecked(
                "no Application in the checkout leads to the new files".into(),
            )),
        }
    }

    /// Returns the Application that renders the objects, or `None` if the files lead to none. Those
    /// that were `passed` do not count, because a root may manage itself.
    fn deployer(
        &mut self,
        wanted: &[&Declared],
        passed: &[&Declared],
    ) -> Result<Option<&'a DeclaredApp<'a>>, Reach> {
        let mut found = None::<&'a DeclaredApp<'a>>;
        let mut failure = None;
        let is_workload = passed.is_empty();
        for (app, source) in self.candidates(wanted) {
            let is_again =
                |other: &Declared| (&other.path, &other.name) == (&app.by.path, &app.by.name);
            if passed.iter().any(|other| is_again(other))
                || found.is_some_and(|one| is_again(one.by))
            {
                continue;
            }
            let rendered = self.render(app, &source);
            let problem = rendered.and_then(|all| self.problem(app, wanted, &all, is_workload));
            match (problem, found) {
                (Some(problem), _) => failure = failure.or(Some(problem)),
                (None, Some(first)) if is_workload && self.doubts.is_empty() => {
                    return Err(Reach::NotDeployed(format!(
                        "{} and {} would both claim the objects",
                        described(first.by),
                        described(app.by)
                    )));
                }
                (None, Some(_)) => {}
                (None, None) => found = Some(app),
            }
        }
        // An existing Application that nothing renders is a root.
        let is_new = wanted.iter().any(|one| self.is_new(one));
        match (found, failure) {
            (None, Some(problem)) if is_new => Err(Reach::NotDeployed(problem)),
            _ => Ok(found),
        }
    }

    /// Returns the sources whose directories lead to the objects. Those of other repositories count
    /// only if there are no others, because they may be mirrors.
    fn candidates(&self, wanted: &[&Declared]) -> Vec<(&'a DeclaredApp<'a>, AppSource)> {
        let apps = self.apps.iter();
        let sources = apps.flat_map(|app| {
            let sources = AppSource::all(&app.manifest).into_iter();
            sources.map(move |source| (app, source))
        });
        let leading = sources.filter(|(_, source)| {
            if source.path().is_empty() {
                return false;
            }
            let dir = join("", source.path());
            dir.is_some_and(|dir| wanted.iter().any(|one| one.trail.first() == Some(&dir)))
        });
        let (own, others): (Vec<_>, Vec<_>) = leading.partition(|(_, one)| self.is_own(one));
        if own.is_empty() { others } else { own }
    }

    fn is_new(&self, object: &Declared) -> bool {
        self.draft.new_files().any(|file| file == object.path)
    }

    fn is_own(&self, source: &AppSource) -> bool {
        same_repository(&source.repository(), self.addition.repository)
    }

    /// Renders a source. If that is not possible, it records why.
    fn render(&mut self, app: &DeclaredApp<'_>, source: &AppSource) -> Option<Vec<Value>> {
        let who = described(app.by);
        let revision = source.revision().trim_start_matches("refs/heads/");
        if let Some(unknown) = &app.unknown {
            self.doubts.push(format!("{who} depends on {unknown}"));
        } else if !self.is_own(source) {
            let other = source.repository();
            self.doubts
                .push(format!("{who} reads another repository: {other}"));
        } else if let Some(branch) = &self.branch
            && revision != "HEAD"
            && revision != branch
        {
            self.doubts.push(format!(
                "{who} follows {revision}, and the checkout is on {branch}"
            ));
        }
        if source.spec["plugin"].is_object() {
            self.doubts.push(format!("a plugin renders {who}"));
            return None;
        }
        let mut draft = self.draft.clone();
        draft.application.clone_from(&app.manifest);
        let origin = origin::open_in(&Checkouts::default(), draft, source);
        let rendering = origin.and_then(|origin| origin.source.render(&origin.draft, &RENDERERS));
        let reason = match rendering {
            Ok(rendering) => match rendering.skipped {
                None => return Some(rendering.objects),
                Some(reason) => reason,
            },
            Err(err) => err.to_string(),
        };
        let dir = source.path();
        self.doubts
            .push(format!("{dir} cannot be rendered: {reason}"));
        None
    }

    /// Returns why an Application that renders `all` does not deploy the wanted objects.
    fn problem(
        &self,
        app: &DeclaredApp<'_>,
        wanted: &[&Declared],
        all: &[Value],
        is_workload: bool,
    ) -> Option<String> {
        let who = described(app.by);
        let meant = self.addition.namespace;
        let mut found = Vec::new();
        for one in wanted {
            // A kustomization above may add a prefix or a suffix.
            let same_file = wanted.iter().filter(|other| {
                other.kind() == one.kind() && name(&other.manifest) == name(&one.manifest)
            });
            let names: Vec<&str> = same_file.map(|other| other.name.as_str()).collect();
            let is_it =
                |object: &&Value| kind(object) == one.kind() && names.contains(&name(object));
            let Some(object) = all.iter().find(is_it) else {
                return Some(format!(
                    "{who} in {} does not render {} from {}",
                    app.by.file,
                    described(one),
                    one.file
                ));
            };
            let mut namespaces = [namespace(object), app.namespace()].into_iter();
            let actual = namespaces.find(|one| !one.is_empty()).unwrap_or(meant);
            let is_meant = [meant, namespace(&one.manifest)].contains(&actual);
            if is_workload && object["spec"]["template"].is_object() && !is_meant {
                return Some(format!(
                    "{who} would put {} in the namespace {actual}, not {meant}",
                    described(one)
                ));
            }
            found.push(object);
        }
        if !is_workload {
            return None;
        }
        project::refusal(self.objects, app, &found)
    }
}

fn described(object: &Declared) -> String {
    format!("{} {}", object.kind(), object.name)
}
