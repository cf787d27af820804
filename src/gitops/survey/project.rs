//! Whether an Application's AppProject admits new objects.

use serde_json::Value;

use crate::{
    domain::{
        Declared, DeclaredApp,
        installation::Project,
        json::{self, text},
    },
    gitops::source::target::{kind, namespace},
};

/// Returns what the Application's project has to allow first, if the checkout declares that project.
pub(super) fn refusal(
    declared: &[Declared],
    app: &DeclaredApp<'_>,
    objects: &[&Value],
) -> Option<String> {
    let name = text(&app.manifest["spec"]["project"]);
    let mut projects = declared.iter().filter(|one| one.is_argocd("AppProject"));
    let project = projects.find(|project| project.name == name)?;
    let place = format!("AppProject {name} in {}", project.file);
    let project = Project::of(&project.manifest)?;
    let namespaces = objects.iter().map(|object| namespace(object));
    let mut namespaces = namespaces.chain([app.namespace()]);
    if let Some(refused) =
        namespaces.find(|one| !one.is_empty() && !project.may_permit_namespace(one))
    {
        return Some(format!(
            "{place} does not have the namespace {refused} among its destinations"
        ));
    }
    let new = objects.iter().find(|object| kind(object) == "Namespace")?;
    let list = project.refusing_list(("", "Namespace", json::name(new)), false)?;
    Some(format!("{place} does not permit Namespace by its {list}"))
}
