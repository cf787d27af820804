//! Chooses a volume's StorageClass and access mode with the decision tree of `advise storage`.

use serde::Serialize;
use serde_json::Value;

use super::{
    ScaffoldError, Site, Syntax,
    neighbours::{Usual, origin},
};
use crate::{
    domain::{Declared, Quantity, Text, json::items},
    insight::policy::is_local_class,
    new::advise::{self, Tree, TreePosition},
};

/// How a volume is used.
#[derive(Clone, Copy)]
pub(super) enum Usage<'a> {
    /// One pod mounts it.
    OnePod {
        image: &'a str,
        write_heavy: bool,
    },
    /// Several replicas mount it.
    Replicas,
    VmDisk,
}

/// The storage of a PVC or a DataVolume.
#[derive(Debug, Serialize)]
pub(super) struct Disk {
    size: String,
    /// `None` for the default StorageClass.
    class: Option<String>,
    access_mode: &'static str,
}

impl Disk {
    /// Chooses the storage, and adds a note with the reason. `size` must have been validated.
    pub(super) fn choose(
        site: Site<'_>,
        namespace: &str,
        usage: Usage<'_>,
        size: &str,
        class: Option<&str>,
        notes: &mut Vec<String>,
    ) -> Result<Self, ScaffoldError> {
        let given = Syntax::Subdomain.check_optional("--storage-class", class)?;
        let tree = Tree::parse(advise::STORAGE)?;
        let wants = decide(&tree, usage);
        let recommended = advise::class_with(&tree, site.inventory, site.profile, &wants);
        let is_for_one_pod = matches!(usage, Usage::OnePod { .. });
        // One pod can use any class, but not one of the opposite kind while a better one is known.
        let usual = if given.is_none() {
            usual_class(site, &tree, namespace, |found| {
                found == Some(wants.as_str())
            })
            .or_else(|| {
                usual_class(site, &tree, namespace, |found| {
                    is_for_one_pod
                        && (recommended.is_none() || matches!(found, None | Some("single")))
                })
            })
        } else {
            None
        };
        let (usual_name, usual_trait) = usual.as_ref().map(|usual| usual.value).unzip();
        let class = given.or(usual_name);
        let class = class.map(str::to_owned).or(recommended);
        let default = site
            .inventory
            .default_class()
            .map(|class| &**class.meta.name());
        let effective = class.as_deref().or(default);
        let found = effective
            .and_then(|class| advise::class_trait(&tree, site.inventory, site.profile, class))
            .or(usual_trait.flatten());
        let needs_sharing = match usage {
            Usage::OnePod { .. } => None,
            Usage::Replicas => Some("several replicas share the volume"),
            Usage::VmDisk => Some("a VM needs shared storage for live migration"),
        };
        if let Some(reason) = needs_sharing
            && let Some(class) = effective
            && (found == Some("local") || is_local_class(site.inventory, site.profile, class))
        {
            return Err(ScaffoldError::LocalStorage(reason, class.to_owned()));
        }
        let is_shared = found == Some("shared");
        match (given, &class) {
            (Some(_), _) => {}
            (None, Some(class)) => {
                let source = match &usual {
                    Some(usual) => usual.file,
                    None if site.profile.storage.contains_key(class) => "the profile",
                    None => "the cluster",
                };
                notes.push(format!(
                    "{} The storage decision asks for {wants} storage.",
                    origin(&format!("StorageClass {class}"), source)
                ));
            }
            (None, None) => notes.push(format!(
                "The storage decision asks for {wants} storage, but no such StorageClass is known. The default one is used; --storage-class chooses another."
            )),
        }
        if !is_shared && let Some(reason) = needs_sharing {
            notes.push(format!(
                "Check that the StorageClass supports ReadWriteMany: {reason}."
            ));
        }
        Ok(Self {
            size: size.to_owned(),
            class,
            access_mode: if needs_sharing.is_some() || is_shared {
                "ReadWriteMany"
            } else {
                "ReadWriteOnce"
            },
        })
    }

    /// Returns the StorageClass and each replica's share of the volume, for the capacity check.
    pub(super) fn per_replica(&self, site: Site<'_>, replicas: u32) -> Option<(Text, Quantity)> {
        let default = || Some(site.inventory.default_class()?.meta.name().clone());
        let class = self.class.as_deref().map(Text::from).or_else(default)?;
        let size: Quantity = self.size.parse().ok()?;
        Some((class, Quantity::whole(size.value() / i64::from(replicas))))
    }
}

/// Returns the StorageClass that most neighbours use among those whose kind `fits`, with that kind.
fn usual_class<'a>(
    site: Site<'a>,
    tree: &Tree,
    namespace: &str,
    fits: impl Fn(Option<&str>) -> bool,
) -> Option<Usual<'a, (&'a str, Option<&'static str>)>> {
    let classes = &site.inventory.classes;
    site.usual(namespace, |object| {
        let found = claim_specs(object).into_iter().filter_map(|spec| {
            // The class of a static PV may have no provisioner.
            if !spec["volumeName"].is_null() {
                return None;
            }
            let class = spec["storageClassName"].as_str()?;
            let may_exist = classes.is_empty() || classes.find("", class).is_some();
            let is_shared = items(&spec["accessModes"])
                .iter()
                .any(|mode| *mode == "ReadWriteMany");
            let found = advise::class_trait(tree, site.inventory, site.profile, class);
            let found = found.or(is_shared.then_some("shared"));
            (may_exist && Syntax::Subdomain.accepts(class) && fits(found)).then_some((class, found))
        });
        found.collect::<Vec<_>>()
    })
}

/// Returns the specs of the PVCs that an object asks for.
fn claim_specs(object: &Declared) -> Vec<&Value> {
    fn of_data_volume(volume: &Value) -> [&Value; 2] {
        [&volume["spec"]["storage"], &volume["spec"]["pvc"]]
    }
    match object.kind() {
        "PersistentVolumeClaim" => vec![&object.manifest["spec"]],
        "DataVolume" => of_data_volume(&object.manifest).to_vec(),
        "StatefulSet" => object
            .items("/spec/volumeClaimTemplates")
            .iter()
            .map(|claim| &claim["spec"])
            .collect(),
        "VirtualMachine" => object
            .items("/spec/dataVolumeTemplates")
            .iter()
            .flat_map(of_data_volume)
            .collect(),
        _ => Vec::new(),
    }
}

/// Walks the tree, and returns the kind of storage that it recommends: `shared` or `local`.
fn decide(tree: &Tree, usage: Usage<'_>) -> String {
    let writes = match usage {
        Usage::OnePod { image, write_heavy } => {
            let known = tree.known.get("writes");
            write_heavy || known.is_some_and(|known| advise::image_matches(image, known))
        }
        Usage::Replicas | Usage::VmDisk => false,
    };
    let answers = [
        ("existing", false),
        ("shared", matches!(usage, Usage::Replicas)),
        ("migrates", matches!(usage, Usage::VmDisk)),
        ("writes", writes),
    ];
    let answers =
        answers.map(|(id, yes)| (id.to_owned(), if yes { "yes" } else { "no" }.to_owned()));
    let answers = answers.into();
    let (_, position) = advise::walk(tree, &answers);
    match position {
        Some(TreePosition::End(outcome)) => outcome.wants.clone(),
        _ => "shared".to_owned(),
    }
}
