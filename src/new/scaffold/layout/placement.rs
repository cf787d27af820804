//! Chooses the directories and the namespace of the new objects, and what will deploy them.

use std::cmp::Reverse;

use serde_json::{Value, json};

use super::{
    Destination,
    homes::{COLLECTIONS, Neighbour, Shape, Via, neighbours},
};
use crate::{
    domain::{
        DeclaredApp, Documents,
        repo_path::{file_name, join, parent, relative},
    },
    gate::new_files::NewFile,
    new::scaffold::{
        ScaffoldError, Site, Syntax,
        conventions::{Comparison, Example, Names, applications},
        neighbours::{groups, largest, origin},
    },
    yaml,
};

/// The names of directories for what runs the cluster, and not for what runs on it.
const INFRASTRUCTURE: [&str; 9] = [
    "addons",
    "bootstrap",
    "controllers",
    "core",
    "infra",
    "infrastructure",
    "operators",
    "platform",
    "system",
];

/// What is generated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    App,
    Vm,
    Operator,
}

/// The place of the new objects, in the repository and in the cluster.
pub(crate) struct Placement<'a> {
    /// With the namespace that was chosen.
    pub destination: Destination,
    pub notes: Vec<String>,
    pub(super) purpose: Purpose,
    pub(super) shape: Shape,
    pub(super) via: Via,
    /// The generated Application, or the one above that deploys the directory.
    pub(super) app: Option<DeclaredApp<'a>>,
    /// The file that a Git file generator needs, with its path from the top.
    pub(super) parameters: Option<NewFile>,
    /// The applications whose layout is followed.
    pub(super) neighbours: Vec<Neighbour<'a>>,
}

impl<'a> Placement<'a> {
    pub(crate) fn choose(
        site: Site<'a>,
        destination: &Destination,
        purpose: Purpose,
    ) -> Result<Self, ScaffoldError> {
        destination.check()?;
        let mut home = home(site, destination, purpose);
        let (via, app) = match home.first() {
            Some(first) if !matches!(first.via, Via::Set | Via::Application) => {
                (first.via.clone(), first.app.clone())
            }
            _ => (Via::Application, None),
        };
        if home.iter().any(|one| !one.name.is_empty()) {
            home.retain(|one| !one.name.is_empty());
        }
        let mut placement = Self {
            destination: destination.clone(),
            notes: Vec::new(),
            purpose,
            shape: shape(&home, destination, purpose),
            via,
            app,
            parameters: None,
            neighbours: home
                .into_iter()
                .filter(|one| !one.name.is_empty())
                .collect(),
        };
        if let Some(first) = placement.neighbours.first() {
            let what = format!("Directory {}", placement.local(&placement.shape.entry));
            let note = origin(&what, &format!("the layout of {}", first.entry));
            placement.notes.push(note + " --folder chooses another.");
        }
        placement.share_namespace();
        if placement.via == Via::Application {
            placement.find_set(site);
        }
        Ok(placement)
    }

    /// Returns a path from the directory that is written to.
    pub(crate) fn local(&self, path: &str) -> String {
        relative(&self.destination.subdirectory, path)
    }

    /// Returns the directory of the manifests, and whether a kustomization lists them.
    pub(crate) fn manifests(&self) -> (String, bool) {
        (self.local(&self.shape.base), self.shape.is_kustomized)
    }

    /// Returns the directory that is named after the application.
    pub(crate) fn folder(&self) -> String {
        self.local(&self.shape.folder)
    }

    fn use_namespace(&mut self, namespace: &str, source: &str) {
        let destination = &mut self.destination;
        if !destination.is_namespace_given
            && namespace != destination.namespace
            && Syntax::Label.accepts(namespace)
        {
            namespace.clone_into(&mut destination.namespace);
            let note = origin(&format!("Namespace {namespace}"), source);
            self.notes.push(note + " -n chooses another.");
        }
    }

    /// Takes the namespace that a kustomization above sets, or that the neighbours' have in common.
    fn share_namespace(&mut self) {
        let Some(first) = self.neighbours.first() else {
            return;
        };
        let source = first.entry.clone();
        let shared = first.forced_namespace.map(Value::from).or_else(|| {
            let values = self.neighbours.iter().map(|one| {
                let names = Names::new(&one.name, &self.destination.name);
                (Value::from(one.namespace()), names)
            });
            let values: Vec<(Value, Names)> = values.collect();
            let examples = as_examples(&values);
            let shared = Comparison::default().shared("namespace", &examples);
            if applications(&examples) > 1 && self.purpose != Purpose::Operator {
                shared
            } else {
                None
            }
        });
        if let Some(Value::String(namespace)) = shared {
            self.use_namespace(&namespace, &source);
        }
    }

    /// Looks for an ApplicationSet that generates an Application for the new directory.
    fn find_set(&mut self, site: Site<'a>) {
        let mut found = self.generated(site, None);
        if found.is_none()
            && let Some((path, values, missing)) = self.parameter_file(site)
        {
            found = self.generated(site, Some((&path, &values)));
            let text = if path.ends_with(".json") {
                serde_json::to_string_pretty(&values)
                    .ok()
                    .map(|text| text + "\n")
            } else {
                yaml::to_string(&values).ok()
            };
            if text.is_none() {
                found = None;
            }
            if found.is_some()
                && let Some(text) = text
            {
                if !missing.is_empty() {
                    self.notes.push(format!(
                        "Set these in {}, where each neighbour has its own value: {}.",
                        self.local(&path),
                        missing.join(", ")
                    ));
                }
                self.parameters = Some(NewFile { path, text });
            }
        }
        let Some(app) = found else {
            let mut sets = self.neighbours.iter().filter_map(|one| one.app.as_ref());
            if let Some(set) = sets.find(|app| app.is_generated()) {
                self.notes.push(format!(
                    "ApplicationSet {} in {} deploys the neighbours but would not find the new directory, so it gets an Application of its own.",
                    set.by.name, set.by.file
                ));
            }
            return;
        };
        let set = format!("ApplicationSet {} in {}", app.by.name, app.by.file);
        self.notes.push(format!(
            "No Application is written, because {set} generates it."
        ));
        // Some sets give all their Applications one destination, and the manifests name their own.
        let is_obeyed = self.neighbours.iter().all(|one| {
            let destination = one.app.as_ref().map(DeclaredApp::namespace);
            destination == Some(one.namespace())
        });
        if is_obeyed && app.namespace() != app.by.namespace {
            self.use_namespace(app.namespace(), &set);
        }
        let is_plain = |source: &Value| {
            source["directory"]
                .as_object()
                .is_some_and(|all| !all.is_empty())
        };
        if app.directories().iter().any(|(_, source)| is_plain(source)) {
            self.shape.is_kustomized = false;
            self.shape.base.clone_from(&self.shape.entry);
        }
        (self.via, self.app) = (Via::Set, Some(app));
    }

    /// Returns the Application that a set would generate for the new directory.
    fn generated(
        &self,
        site: Site<'a>,
        parameters: Option<(&String, &Value)>,
    ) -> Option<DeclaredApp<'a>> {
        let Shape { entry, base, .. } = &self.shape;
        let file = if self.shape.is_kustomized {
            "kustomization.yaml"
        } else {
            "deployment.yaml"
        };
        let new = [entry, base].map(|dir| (format!("{dir}/{file}"), Vec::new()));
        let mut new = Documents::from(new);
        new.extend(parameters.map(|(path, values)| (path.clone(), vec![values.clone()])));
        let mut apps = DeclaredApp::all(site.checkout, &[site.files, &new]).into_iter();
        apps.find(|app| {
            let is_it = |(dir, source): &(String, &Value)| {
                dir == entry && self.destination.may_be(source) && source["helm"].is_null()
            };
            app.is_generated() && app.directories().iter().any(is_it)
        })
    }

    /// Returns the path of a parameter file like the neighbours', what theirs share, and the keys whose
    /// values they do not share.
    fn parameter_file(&self, site: Site<'_>) -> Option<(String, Value, Vec<String>)> {
        let Destination {
            name, namespace, ..
        } = &self.destination;
        let mut path = None;
        let mut values = Vec::new();
        for neighbour in &self.neighbours {
            let file = neighbour.app.as_ref()?.parameter_file.as_ref()?;
            let names = Names::new(&neighbour.name, name);
            path = path.or_else(|| names.renamed(file).into_iter().next());
            let contents = site.files.get(file)?.first().cloned();
            values.push((
                contents.unwrap_or_else(|| json!({})),
                names.in_namespace(neighbour.namespace(), namespace),
            ));
        }
        let path = path.filter(|path| {
            !site.files.contains_key(path)
                && file_name(path) != "Chart.yaml"
                && self.destination.can_write(path)
        })?;
        let comparison = Comparison {
            assumes_patterns: true,
            skipped: &[],
        };
        let shared = comparison.shared("", &as_examples(&values));
        let shared = shared.unwrap_or_else(|| json!({}));
        let (first, _) = values.first()?;
        let keys = first.as_object().into_iter().flatten();
        let missing = keys.map(|(key, _)| key).filter(|key| {
            shared.get(key).is_none() && values.iter().all(|(own, _)| own.get(key).is_some())
        });
        let missing = missing.cloned().collect();
        Some((path, shared, missing))
    }
}

fn as_examples(values: &[(Value, Names)]) -> Vec<Example<'_>> {
    let examples = values.iter().map(|(value, names)| Example { value, names });
    examples.collect()
}

/// Returns the largest group of neighbours with one layout, among those that suit the purpose. One
/// that does not suit still counts if Argo CD finds new directories there by itself.
fn home<'a>(site: Site<'a>, destination: &Destination, purpose: Purpose) -> Vec<Neighbour<'a>> {
    let folder = destination.folder();
    let mut all = neighbours(site, destination);
    all.retain(
        |Neighbour {
             shape,
             forced_namespace,
             ..
         }| {
            let is_kept = forced_namespace.is_none_or(|forced| forced == destination.namespace);
            [&shape.entry, &shape.base]
                .iter()
                .all(|dir| destination.can_write(dir))
                && folder
                    .as_ref()
                    .is_none_or(|folder| parent(&shape.folder) == folder)
                && (is_kept || !destination.is_namespace_given)
        },
    );
    let ranked = groups(all, |one| (one.shape.entry.clone(), one.via.clone()));
    let ranked = ranked.into_iter().filter_map(|group| {
        let first = group.first()?;
        let count =
            |test: &dyn Fn(&Neighbour<'_>) -> bool| group.iter().filter(|one| test(one)).count();
        let near = count(&|one| one.runs_pods() && one.namespace() == destination.namespace);
        let suits = folder.is_some()
            || (purpose == Purpose::App && near > 0)
            || (first.forced_namespace.is_none() && suits(&group, purpose));
        let is_usable = match first.via {
            Via::Application => suits,
            Via::Listed(_) => first.app.is_some() || group.len() > 1,
            Via::Set | Via::Recursion => true,
        };
        let rank = (
            suits,
            near,
            file_name(&first.shape.entry) == destination.overlay() && destination.overlay.is_some(),
            count(&|one| one.runs_pods()),
            count(&|one| !one.name.is_empty()),
            first.via != Via::Recursion,
            file_name(&first.shape.entry).starts_with("prod"),
        );
        is_usable.then_some((rank, group))
    });
    let best = ranked.min_by_key(|(rank, _)| Reverse(*rank));
    best.map(|(_, group)| group).unwrap_or_default()
}

fn suits(group: &[Neighbour<'_>], purpose: Purpose) -> bool {
    let parent = group.first().map_or("", |one| parent(&one.shape.folder));
    let is_infrastructure = !COLLECTIONS.contains(&file_name(parent))
        && parent
            .split(['/', '-'])
            .any(|word| INFRASTRUCTURE.contains(&word));
    let has = |is_vm: bool| {
        let mut workloads = group.iter().flat_map(|one| &one.workloads);
        workloads.any(|one| (one.kind() == "VirtualMachine") == is_vm)
    };
    let is_unseen = group.iter().any(|one| one.has_chart || one.name.is_empty());
    match purpose {
        Purpose::App => !is_infrastructure && (has(false) || (is_unseen && !has(true))),
        Purpose::Vm => has(true),
        Purpose::Operator => is_infrastructure,
    }
}

/// Returns the layout of most of the neighbours, otherwise a base and an overlay.
fn shape(home: &[Neighbour<'_>], destination: &Destination, purpose: Purpose) -> Shape {
    let shapes = home.iter().map(|one| &one.shape).collect();
    let usual = largest(shapes, |shape: &&Shape| *shape)
        .first()
        .copied()
        .cloned();
    let Some(mut shape) = usual else {
        let parent = destination.folder().or_else(|| {
            let parent = match purpose {
                Purpose::App => "apps",
                Purpose::Vm => "apps/vms",
                Purpose::Operator => "infrastructure/operators",
            };
            join(&destination.subdirectory, parent)
        });
        let folder = format!("{}/{}", parent.unwrap_or_default(), destination.name);
        return Shape::with_overlay(folder.trim_start_matches('/'), destination.overlay());
    };
    let is_recursed = home.iter().any(|one| one.via == Via::Recursion);
    if let Some(overlay) = &destination.overlay
        && file_name(&shape.entry) != overlay
        && !is_recursed
    {
        return Shape::with_overlay(&shape.folder, overlay);
    }
    // An operator has files beside its manifests that must not be deployed.
    shape.is_kustomized |= purpose == Purpose::Operator && !is_recursed;
    shape
}
