//! What the default instance of OpenShift GitOps needs before it can sync the files.
//!
//! Its controller may write some kinds everywhere, and is an admin of the namespaces that have the
//! `managed-by` label. It has every verb on RBAC, so it could sync any role for itself. It gets to do
//! so only for the application's own namespace: wider permissions are for a cluster admin to apply.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::{Scaffold, ScaffoldError, Site, kinds, template::template};
use crate::{
    domain::{
        installation::{
            GITOPS_CONTROLLER, MANAGED_BY, OPENSHIFT_GITOPS, may_write_as_admin,
            may_write_everywhere,
        },
        json::text,
    },
    gate::new_files::NewFile,
};

/// The names of objects, by API group and resource.
type Rules<'a> = BTreeMap<(String, String), BTreeSet<&'a str>>;

/// The objects that the controller may not write.
#[derive(Default)]
pub(super) struct Missing<'a> {
    /// In the application's namespace.
    own: Rules<'a>,
    /// By namespace, which is empty for cluster-scoped objects.
    beyond: BTreeMap<&'a str, Rules<'a>>,
}

impl<'a> Missing<'a> {
    /// Finds them among objects that are deployed to `namespace`. There are none if the checkout makes
    /// the controller a cluster admin.
    pub(super) fn among(
        site: Site<'_>,
        objects: &'a [Value],
        namespace: &str,
        notes: &mut Vec<String>,
    ) -> Self {
        let mut missing = Self::default();
        if let Some(file) = cluster_admin_binding(site) {
            notes.push(format!(
                "OpenShift GitOps gets no permissions, because {file} makes it a cluster admin."
            ));
            return missing;
        }
        for object in objects {
            let kind = kinds::of(site, objects, object);
            let place = text(&object["metadata"]["namespace"]);
            let is_own = kind.namespaced && (place.is_empty() || place == namespace);
            if may_write_everywhere(&kind) || (is_own && may_write_as_admin(&kind)) {
                continue;
            }
            let rules = match (is_own, kind.namespaced) {
                (true, _) => &mut missing.own,
                (false, true) => missing.beyond.entry(place).or_default(),
                (false, false) => missing.beyond.entry("").or_default(),
            };
            let names = rules.entry((kind.group, kind.plural)).or_default();
            names.insert(text(&object["metadata"]["name"]));
        }
        missing
    }

    /// Whether a cluster admin has to grant some of the permissions.
    pub(super) fn needs_admin(&self) -> bool {
        !self.beyond.is_empty()
    }

    /// Returns the Role for the application's namespace and its binding, which belong in the base.
    pub(super) fn for_base(
        &self,
        (namespace, name): (&str, &str),
        is_server_side: bool,
        notes: &mut Vec<String>,
    ) -> Result<Option<NewFile>, ScaffoldError> {
        if self.own.is_empty() {
            return Ok(None);
        }
        notes.push(format!(
            "Role {name}-argocd lets OpenShift GitOps write this application's {} in {namespace}, which the managed-by label does not allow. Argo CD applies the Role itself, first.",
            resources(&self.own)
        ));
        let roles = [role("Role", "", &self.own)];
        render(name, &roles, true, is_server_side).map(Some)
    }

    /// Adds the file with the other roles to `folder`, where Argo CD does not sync it, and the step
    /// that applies it. They are enough only for server-side apply, without which RBAC cannot limit
    /// `create` by name. `is_shared` says that the manifests are in that folder too, and `is_synced`
    /// that Argo CD reads all its files.
    pub(super) fn add_for_admin(
        &self,
        name: &str,
        folder: &str,
        (is_shared, is_synced): (bool, bool),
        scaffold: &mut Scaffold,
    ) -> Result<(), ScaffoldError> {
        if !self.needs_admin() {
            return Ok(());
        }
        let mut roles = Vec::new();
        let mut granted = Vec::new();
        for (namespace, rules) in &self.beyond {
            let (kind, place) = match *namespace {
                "" => ("ClusterRole", "cluster-wide".to_owned()),
                namespace => ("Role", format!("in {namespace}")),
            };
            roles.push(role(kind, namespace, rules));
            granted.push(format!("{} {place}", resources(rules)));
        }
        let NewFile { path, mut text } = render(name, &roles, false, true)?;
        let path = format!("{folder}/{}{path}", if is_shared { "admin-" } else { "" });
        if is_synced {
            text.insert_str(0, "# +argocd:skip-file-rendering\n");
        }
        scaffold.notes.push(format!(
            "The sync fails until a cluster admin applies {path}. It lets OpenShift GitOps create, patch and delete the objects that it names: {}.",
            granted.join("; ")
        ));
        let step = format!("oc apply -f {path}  # as a cluster admin, after reading it");
        scaffold.steps.push(step);
        scaffold.files.push(NewFile { path, text });
        Ok(())
    }
}

/// Returns the file of a binding that makes the controller a cluster admin.
fn cluster_admin_binding(site: Site<'_>) -> Option<&str> {
    let binding = site.declared("ClusterRoleBinding").find(|binding| {
        let mut subjects = binding.items("/subjects").iter();
        binding.text("/roleRef/name") == Some("cluster-admin")
            && subjects
                .any(|one| one["name"] == GITOPS_CONTROLLER && one["namespace"] == OPENSHIFT_GITOPS)
    });
    binding.map(|binding| binding.file.as_str())
}

fn resources(rules: &Rules<'_>) -> String {
    let resources: Vec<&str> = rules.keys().map(|(_, plural)| plural.as_str()).collect();
    resources.join(", ")
}

fn role(kind: &str, namespace: &str, rules: &Rules<'_>) -> Value {
    let rules = rules.iter().map(
        |((group, resource), names)| json!({"group": group, "resource": resource, "names": names}),
    );
    json!({"kind": kind, "namespace": namespace, "rules": rules.collect::<Vec<_>>()})
}

fn render(
    name: &str,
    roles: &[Value],
    is_synced: bool,
    is_server_side: bool,
) -> Result<NewFile, ScaffoldError> {
    let template = template!("common", "argocd-permissions");
    let text = template.render(&json!({
        "name": name,
        "roles": roles,
        "synced": is_synced,
        "server_side": is_server_side,
        "controller": {"name": GITOPS_CONTROLLER, "namespace": OPENSHIFT_GITOPS},
    }))?;
    let path = template.file.to_owned();
    Ok(NewFile { path, text })
}

/// What gives the namespace its `managed-by` label.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LabelIn {
    Application,
    /// A patch of the Namespace that is among the objects.
    Overlay,
    /// It is not needed or is there, or a note or a step says how to add it.
    Nothing,
}

/// Returns the command that gives a namespace its `managed-by` label.
pub(super) fn label_step(namespace: &str, argocd_namespace: &str) -> String {
    format!("oc label namespace {namespace} {MANAGED_BY}={argocd_namespace}")
}

/// Decides how the namespace gets its `managed-by` label.
pub(super) fn label(
    site: Site<'_>,
    objects: &[Value],
    (namespace, argocd_namespace): (&str, &str),
    scaffold: &mut Scaffold,
) -> LabelIn {
    if namespace == argocd_namespace
        || !(site.is_openshift() || argocd_namespace == OPENSHIFT_GITOPS)
    {
        return LabelIn::Nothing;
    }
    if objects
        .iter()
        .any(|one| one["kind"] == "Namespace" && one["metadata"]["name"] == namespace)
    {
        return LabelIn::Overlay;
    }
    let live = site.inventory.namespaces.find("", namespace);
    let owners = site.checkout.iter().filter_map(|object| {
        let metadata = match object.kind() {
            "Namespace" if object.name == namespace => &object.manifest["metadata"],
            "Application" if object.text("/spec/destination/namespace") == Some(namespace) => {
                &object.manifest["spec"]["syncPolicy"]["managedNamespaceMetadata"]
            }
            _ => return None,
        };
        (!metadata.is_null()).then(|| (&object.file, metadata["labels"][MANAGED_BY].as_str()))
    });
    let owner = owners.min_by_key(|(_, manager)| manager.is_none());
    let manager = live.and_then(|live| Some(&**live.meta.labels.get(MANAGED_BY)?));
    let declared_manager = owner.and_then(|(_, manager)| manager);
    match (manager.or(declared_manager), owner, live) {
        (Some(manager), ..) if manager == argocd_namespace => {}
        (Some(manager), ..) => scaffold.notes.push(format!(
            "The label {MANAGED_BY} gives {namespace} to the Argo CD in {manager}, so the one in {argocd_namespace} may be unable to write there. --argocd-namespace chooses another."
        )),
        (None, Some((file, _)), _) => scaffold.notes.push(format!(
            "Add the label {MANAGED_BY}: {argocd_namespace} to the namespace in {file}. Without it, a default OpenShift GitOps may not write to {namespace}."
        )),
        // Argo CD would replace the labels of a namespace that it takes over.
        (None, None, Some(_)) => scaffold.steps.push(label_step(namespace, argocd_namespace)),
        (None, None, None) => return LabelIn::Application,
    }
    LabelIn::Nothing
}
