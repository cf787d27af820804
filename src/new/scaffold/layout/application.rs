//! The Application of the new directory, after the model of the checkout's other Applications.

use serde_json::{Value, json};

use super::{Placement, homes::renamed, kustomization_file, kustomization_in, listing};
use crate::{
    domain::{
        Declared, DeclaredApp,
        json::text,
        repo_path::{is_within, join, parent, split},
    },
    gate::new_files::NewFile,
    new::scaffold::{
        Scaffold, ScaffoldError, Site, Syntax,
        conventions::{Comparison, Follower, Model, Names, file_name, mentions, own_directory},
        neighbours::{groups, largest, origin},
        template::template,
    },
};

/// The folder of the Applications, unless the checkout has another.
const APPLICATIONS: &str = "argocd-apps";
const IN_CLUSTER: &str = "https://kubernetes.default.svc";
/// The length of a commit's ID. An Application that follows one does not see later files.
const COMMIT_LENGTH: usize = 40;

/// What the Application has to do for the new objects.
pub(super) struct ApplicationNeeds<'a> {
    pub argocd_namespace: &'a str,
    pub creates_namespace: bool,
    pub labels_namespace: bool,
    /// Whether it may set the labels of the namespace, which nothing else uses or declares.
    pub owns_namespace: bool,
    pub is_server_side: bool,
}

/// The Applications that the new one is modelled on.
pub(super) struct Peers<'a> {
    all: Vec<DeclaredApp<'a>>,
    /// The directory of the new Application's file, from the top.
    directory: String,
}

impl<'a> Peers<'a> {
    /// Returns the Applications that are kept in one way: that of the neighbours' Applications,
    /// otherwise the commonest.
    pub(super) fn find(site: Site<'a>, placement: &Placement<'_>) -> Self {
        let destination = &placement.destination;
        let mut apps = DeclaredApp::all(site.checkout, &[]);
        apps.retain(|app| !app.is_generated() && !is_root(site, app));
        apps.dedup_by(|a, b| (&a.by.path, &a.by.name) == (&b.by.path, &b.by.name));
        let directory_like = |app: &DeclaredApp<'_>| {
            let directory = parent(&app.by.path);
            let mut own = own_names(app).into_iter();
            let own = own.find_map(|name| renamed(directory, &name, &destination.name));
            own.map_or_else(|| directory.to_owned(), |(_, directory)| directory)
        };
        let is_neighbour = |app: &&DeclaredApp<'_>| {
            let mut apps = placement
                .neighbours
                .iter()
                .filter_map(|one| one.app.as_ref());
            apps.any(|one| one.by == app.by)
        };
        let usual = join(&destination.subdirectory, APPLICATIONS).unwrap_or_default();
        let ranked = groups(apps, directory_like)
            .into_iter()
            .filter_map(|group| {
                let first = group.first()?;
                let directory = directory_like(first);
                let neighbours = group.iter().filter(is_neighbour).count();
                let is_synced = !first.by.trail.is_empty();
                // One Application alone may be a root that is applied by hand.
                let is_usual = group.len() > 1 || neighbours > 0 || is_synced || directory == usual;
                let rank = (neighbours, is_synced, directory == usual, group.len());
                let is_usable = is_usual && destination.can_write(&directory);
                is_usable.then_some((rank, directory, group))
            });
        let Some((_, directory, mut all)) = ranked.max_by_key(|(rank, ..)| *rank) else {
            return Self {
                all: Vec::new(),
                directory: usual,
            };
        };
        let parent = parent(&placement.shape.folder);
        let is_beside = |app: &DeclaredApp<'_>| {
            let directories = app.directories();
            directories.iter().any(|(dir, _)| is_within(parent, dir))
        };
        if all.iter().any(is_beside) {
            all.retain(is_beside);
        }
        Self { all, directory }
    }

    /// Adds the Application, and what makes a kustomization list it. Returns whether it syncs by itself.
    pub(super) fn write(
        &self,
        site: Site<'_>,
        placement: &Placement<'_>,
        needs: &ApplicationNeeds<'_>,
        scaffold: &mut Scaffold,
    ) -> Result<bool, ScaffoldError> {
        let destination = &placement.destination;
        let notes = &mut scaffold.notes;
        let project = destination.project.as_deref().or_else(|| {
            let is_valid = |name: &str| Syntax::Subdomain.accepts(name);
            self.usual("Project", "/spec/project", is_valid, notes)
        });
        let revision = destination.revision.as_deref().or_else(|| {
            let own = self.all.iter().filter(|app| {
                let source = &app.manifest["spec"]["source"];
                destination.may_be(source) && source["chart"].is_null()
            });
            let own = Self {
                all: own.cloned().collect(),
                directory: String::new(),
            };
            let is_branch = |name: &str| Syntax::Word.accepts(name) && name.len() != COMMIT_LENGTH;
            own.usual("Revision", "/spec/source/targetRevision", is_branch, notes)
        });
        let cluster = self.usual("Cluster", "/spec/destination/name", |_| true, notes);
        let is_other = |url: &str| url != IN_CLUSTER && !url.contains('@');
        let server = self.usual("Cluster", "/spec/destination/server", is_other, notes);
        // Those that sync by hand say nothing about how to sync automatically.
        let alike = largest(self.all.iter().collect(), |app| app.is_automated());
        let is_automated = alike.first().is_none_or(|app| app.is_automated());
        let mut text = template!("common", "application").render(&json!({
            "name": destination.name,
            "namespace": destination.namespace,
            "argocd_namespace": needs.argocd_namespace,
            "project": project.unwrap_or("default"),
            "repository": destination.repository,
            "revision": revision.unwrap_or("HEAD"),
            "path": placement.shape.entry,
            "cluster": cluster,
            "server": server.unwrap_or(IN_CLUSTER),
            "automated": is_automated,
            "has_peers": !alike.is_empty(),
            "creates_namespace": needs.creates_namespace,
            "labels_namespace": needs.labels_namespace,
            "server_side": needs.is_server_side,
        }))?;
        let models = models(alike, placement);
        let skipped: &[&str] = if needs.owns_namespace {
            &[]
        } else {
            &["managedNamespaceMetadata"]
        };
        let follower = Follower {
            models: &models,
            comparison: Comparison {
                assumes_patterns: false,
                skipped,
            },
            only: None,
        };
        follower.follow(&mut text, 0, notes);
        let name = file_name(&models).filter(|name| {
            mentions(name, &destination.name) || mentions(&self.directory, &destination.name)
        });
        let name = name.unwrap_or_else(|| format!("{}.yaml", destination.name));
        let path = join(&self.directory, &name).unwrap_or_default();
        if let Some(first) = self.all.first() {
            let what = format!("File {} for the Application", placement.local(&path));
            notes.push(origin(&what, &first.by.file));
        }
        self.list(site, placement, &path, scaffold)?;
        scaffold.files.push(NewFile { path, text });
        Ok(is_automated)
    }

    /// Returns the value that more than half of the peers have, unless it names one of them.
    fn usual(
        &self,
        what: &str,
        at: &str,
        is_valid: impl Fn(&str) -> bool,
        notes: &mut Vec<String>,
    ) -> Option<&'a str> {
        let objects: Vec<&'a Declared> = self.all.iter().map(|app| app.by).collect();
        let group = largest(objects, |one| one.text(at));
        let first: &'a Declared = group.first()?;
        let value = first.text(at).filter(|value| is_valid(value))?;
        let is_own = group.len() == 1 && mentions(value, &first.name);
        if group.len() * 2 <= self.all.len() || is_own {
            return None;
        }
        notes.push(origin(&format!("{what} {value}"), &first.origin));
        Some(value)
    }

    /// Has the file listed by the kustomization that lists the peers, which may be folders above.
    fn list(
        &self,
        site: Site<'_>,
        placement: &Placement<'_>,
        path: &str,
        scaffold: &mut Scaffold,
    ) -> Result<(), ScaffoldError> {
        let (directory, name) = split(path);
        let peer = self.all.first().map(|app| app.by);
        let trail = peer.into_iter().flat_map(|peer| &peer.trail);
        let mut trail = trail.rev().peekable();
        let mut listed = path;
        // Where each Application has a directory with its own kustomization, the new one gets one too.
        let is_own = |dir: &&String| {
            peer.is_some_and(|peer| parent(&peer.path) == *dir)
                && *dir != directory
                && kustomization_in(site, dir).is_some()
        };
        let shape = &placement.shape;
        if trail.next_if(is_own).is_some() && shape.base != directory && shape.entry != directory {
            scaffold.files.push(NewFile {
                path: format!("{directory}/kustomization.yaml"),
                text: kustomization_file(None, &Value::Null, &[name.to_owned()])?,
            });
            listed = directory;
        }
        let above = trail.next().and_then(|dir| kustomization_in(site, dir));
        let above = above.or_else(|| kustomization_in(site, directory));
        scaffold
            .listings
            .extend(above.map(|(file, _)| listing(file, listed)));
        Ok(())
    }
}

fn models<'a>(apps: Vec<&'a DeclaredApp<'_>>, placement: &Placement<'_>) -> Vec<Model<'a>> {
    let destination = &placement.destination;
    let models = apps.into_iter().map(|app| {
        let names = Names::new(app.name(), &destination.name);
        let own = own_names(app).into_iter();
        let names = own.fold(names, |names, own| names.also(&own, &destination.name));
        Model {
            manifest: &app.manifest,
            file: &app.by.origin,
            names: names.in_namespace(app.namespace(), &destination.namespace),
        }
    });
    models.collect()
}

/// Returns the name of an Application, and those of the directories that it deploys.
fn own_names(app: &DeclaredApp<'_>) -> Vec<String> {
    let directories = app.directories();
    let directories = directories.iter().map(|(dir, _)| own_directory(dir));
    let names = directories.chain([text(&app.manifest["metadata"]["name"])]);
    names
        .filter(|name| !name.is_empty())
        .map(str::to_owned)
        .collect()
}

/// Whether an Application deploys other Applications.
fn is_root(site: Site<'_>, app: &DeclaredApp<'_>) -> bool {
    let directories = app.directories();
    site.checkout.iter().any(|one| {
        (one.is_argocd("Application") || one.is_argocd("ApplicationSet"))
            && one.name != app.by.name
            && directories
                .iter()
                .any(|(dir, _)| one.trail.first() == Some(dir))
    })
}
