//! The places where the checkout keeps its applications, and how Argo CD finds them there.

use serde_json::Value;

use super::{Destination, kustomization_in};
use crate::{
    domain::{
        Declared, DeclaredApp, Documents,
        application_set::git_generators,
        json::{items, text},
        repo_path::{file_name, is_within, parent},
    },
    new::scaffold::{
        Site,
        conventions::{own_directory, segment_naming},
        neighbours::pod_spec,
    },
};

/// The names of directories that hold several applications.
pub(super) const COLLECTIONS: [&str; 4] = ["applications", "apps", "services", "workloads"];

/// How Argo CD finds a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Via {
    /// It is the source of an Application of its own.
    Application,
    /// An ApplicationSet generates that Application.
    Set,
    /// The kustomization in this file lists it.
    Listed(String),
    /// An Application reads a directory above it recursively.
    Recursion,
}

/// The directories of the new application, from the top of the repository.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Shape {
    /// The directory that is named after the application.
    pub folder: String,
    /// The directory that is deployed: an overlay, or `base`.
    pub entry: String,
    /// The directory of the manifests.
    pub base: String,
    pub is_kustomized: bool,
}

impl Shape {
    pub(super) fn with_overlay(folder: &str, overlay: &str) -> Self {
        Self {
            folder: folder.to_owned(),
            entry: format!("{folder}/overlays/{overlay}"),
            base: format!("{folder}/base"),
            is_kustomized: true,
        }
    }

    /// Returns the shape of the application `old` under the name `new`, if its `entry` has that name.
    fn like((entry, base): (&str, &str), (old, new): (&str, &str)) -> Option<Self> {
        let (folder, new_entry) = renamed(entry, old, new)?;
        let is_apart = !is_within(entry, base);
        let base = if is_apart {
            renamed(base, old, new)
        } else {
            None
        };
        Some(Self {
            folder,
            base: base.map_or_else(|| new_entry.clone(), |(_, base)| base),
            entry: new_entry,
            is_kustomized: true,
        })
    }
}

/// Replaces the last segment `old` of a path. Returns the path up to that segment, and the whole.
pub(super) fn renamed(path: &str, old: &str, new: &str) -> Option<(String, String)> {
    let mut segments: Vec<&str> = path.split('/').collect();
    let at = segments.iter().rposition(|segment| *segment == old)?;
    segments[at] = new;
    Some((segments[..=at].join("/"), segments.join("/")))
}

/// An application of the checkout, as a model for the layout of the new one.
#[derive(Clone)]
pub(super) struct Neighbour<'a> {
    /// Empty for an ApplicationSet's pattern, which needs no neighbour to show the layout.
    pub name: String,
    /// Its own directories that match [`Shape::entry`] and [`Shape::base`].
    pub entry: String,
    pub base: String,
    pub shape: Shape,
    pub via: Via,
    /// `None` if only a kustomization leads to it.
    pub app: Option<DeclaredApp<'a>>,
    pub workloads: Vec<&'a Declared>,
    /// Whether a chart renders objects that are not seen.
    pub has_chart: bool,
    /// The namespace that a kustomization above it sets.
    pub forced_namespace: Option<&'a str>,
}

impl Neighbour<'_> {
    /// Whether it has workloads, or a chart that may render some.
    pub(super) fn runs_pods(&self) -> bool {
        self.has_chart || !self.workloads.is_empty()
    }

    /// Empty if the checkout does not say.
    pub(super) fn namespace(&self) -> &str {
        match (self.workloads.first(), &self.app) {
            (Some(workload), _) => &workload.namespace,
            (None, Some(app)) if !self.name.is_empty() => app.namespace(),
            _ => "",
        }
    }
}

/// Returns the applications of the checkout, and the places that its ApplicationSets would find.
pub(super) fn neighbours<'a>(site: Site<'a>, destination: &Destination) -> Vec<Neighbour<'a>> {
    let mut all = Vec::new();
    let mut seen = Vec::new();
    for app in DeclaredApp::all(site.checkout, &[site.files]) {
        for (top, source) in app.directories() {
            // A set that configures Helm cannot deploy plain manifests.
            let is_for_charts = app.is_generated() && source["helm"].is_object();
            let is_filtered = !text(&source["directory"]["include"]).is_empty();
            if destination.may_be(source) && !is_for_charts && !is_filtered {
                all.extend(below(site, &top, Some(&app), &destination.name));
            }
            seen.push(top);
        }
    }
    for top in site.checkout.iter().filter_map(|one| one.trail.first()) {
        if !seen.contains(top) {
            all.extend(below(site, top, None, &destination.name));
            seen.push(top.clone());
        }
    }
    all.extend(of_patterns(site, destination));
    all
}

/// Returns the application in a directory, or those that it collects.
fn below<'a>(
    site: Site<'a>,
    top: &str,
    app: Option<&DeclaredApp<'a>>,
    new: &str,
) -> Vec<Neighbour<'a>> {
    let objects = site.checkout.iter();
    let objects: Vec<&Declared> = objects
        .filter(|one| one.trail.first().is_some_and(|first| first == top))
        .collect();
    let mut workloads = objects.clone();
    workloads.retain(|one| one.kind() == "VirtualMachine" || pod_spec(&one.manifest).is_some());
    let named = workloads
        .iter()
        .find_map(|one| segment_naming(top, &one.name));
    let name = named.unwrap_or_else(|| own_directory(top));
    let is_generic = top.is_empty() || COLLECTIONS.contains(&name);
    if is_generic || (named.is_none() && workloads.iter().all(|one| one.namespace != name)) {
        let members = members(site, &workloads, app, (is_generic, new));
        if is_generic || !members.is_empty() {
            return members;
        }
    }
    let kustomization = kustomization_in(site, top);
    let has_chart = site.files.contains_key(&format!("{top}/Chart.yaml"))
        || kustomization.is_some_and(|(_, one)| !items(&one["helmCharts"]).is_empty());
    let is_of_argocd = |one: &&Declared| one.is_argocd(one.kind());
    let is_other = workloads.is_empty() && (objects.is_empty() || objects.iter().any(is_of_argocd));
    if !has_chart && is_other {
        return Vec::new();
    }
    let Some(app) = app else {
        return Vec::new();
    };
    let base = workloads.first().or(objects.first());
    let base = base
        .and_then(|one| one.trail.last())
        .map_or(top, String::as_str);
    let shape = Shape::like((top, base), (name, new));
    let neighbour = shape.map(|shape| Neighbour {
        name: name.to_owned(),
        entry: top.to_owned(),
        base: base.to_owned(),
        shape: Shape {
            is_kustomized: kustomization.is_some() || has_chart,
            ..shape
        },
        via: if app.is_generated() {
            Via::Set
        } else {
            Via::Application
        },
        app: Some(app.clone()),
        workloads,
        has_chart,
        forced_namespace: None,
    });
    neighbour.into_iter().collect()
}

/// Returns the applications that one source or kustomization collects: the workloads with a directory
/// of their own, or in a directory like `apps` all of them.
fn members<'a>(
    site: Site<'a>,
    workloads: &[&'a Declared],
    app: Option<&DeclaredApp<'a>>,
    (is_generic, new): (bool, &str),
) -> Vec<Neighbour<'a>> {
    let recurses = app.is_some_and(|app| {
        let sources = app.directories();
        sources
            .iter()
            .any(|(_, source)| source["directory"]["recurse"] == true)
    });
    let member = |workload: &'a Declared| {
        let mut way: Vec<&str> = workload.trail.iter().map(String::as_str).collect();
        let base = parent(&workload.path);
        way.push(base);
        let mut steps = way.iter().copied().enumerate().skip(1);
        let own = steps.find_map(|(at, dir)| Some((at, segment_naming(dir, &workload.name)?)));
        let (at, name, shape) = match own {
            Some((at, name)) => (at, name, Shape::like((way[at], base), (name, new))?),
            None if is_generic => {
                let name = workload.name.as_str();
                let dir = format!("{}/{name}", way[0]);
                let dir = dir.trim_start_matches('/');
                (1, name, Shape::like((dir, dir), (name, new))?)
            }
            None => return None,
        };
        let via = match kustomization_in(site, way[at - 1]) {
            Some((file, _)) => Via::Listed(file.to_owned()),
            None if recurses => Via::Recursion,
            None => return None,
        };
        let mut above = way[..at]
            .iter()
            .filter_map(|dir| kustomization_in(site, dir));
        Some(Neighbour {
            name: name.to_owned(),
            entry: way[at].to_owned(),
            base: base.to_owned(),
            shape: Shape {
                is_kustomized: via != Via::Recursion,
                ..shape
            },
            via,
            app: app.cloned(),
            workloads: vec![workload],
            has_chart: false,
            forced_namespace: above.find_map(|(_, one)| one["namespace"].as_str()),
        })
    };
    workloads.iter().copied().filter_map(member).collect()
}

/// Returns the places that the directory generators of this repository would find.
fn of_patterns<'a>(site: Site<'a>, destination: &Destination) -> Vec<Neighbour<'a>> {
    let name = destination.name.as_str();
    let generators = site.declared("ApplicationSet");
    let generators = generators.flat_map(|set| git_generators(&set.manifest["spec"]));
    let patterns = generators.flat_map(|git| items(&git["directories"]));
    let directories = patterns.filter_map(|entry| {
        let overlay = format!("overlays/{}", destination.overlay());
        let pattern = text(&entry["path"]).replace("overlays/*", &overlay);
        let (_, directory) = renamed(&pattern, "*", name)?;
        let file = format!("{directory}/kustomization.yaml");
        (!directory.contains(['*', '?', '[', '{'])).then_some((file, Vec::<Value>::new()))
    });
    let trial: Documents = directories.collect();
    let mut found = Vec::new();
    for app in DeclaredApp::all(site.checkout, &[&trial]) {
        let sources = app.directories();
        let mut own = sources.iter().filter(|(_, source)| {
            app.is_generated() && destination.is(source) && source["helm"].is_null()
        });
        let shape = own.find_map(|(entry, _)| {
            let (folder, _) = renamed(entry, name, name)?;
            let is_overlay = file_name(parent(entry)) == "overlays";
            let base = format!("{folder}/base");
            Shape::like(
                (entry, if is_overlay { &base } else { entry }),
                (name, name),
            )
        });
        found.extend(shape.map(|shape| Neighbour {
            name: String::new(),
            entry: String::new(),
            base: String::new(),
            shape,
            via: Via::Set,
            app: Some(app.clone()),
            workloads: Vec::new(),
            has_chart: false,
            forced_namespace: None,
        }));
    }
    found
}
