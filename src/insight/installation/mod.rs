//! What is known of an Argo CD: its record, completed by what the cluster shows just now.

mod exclusions;
mod settings;
mod tracking;

pub(crate) use self::{
    exclusions::starved_services,
    settings::{overlay_settings, settings_of},
    tracking::{Mark, marked_pvcs},
};
use crate::{
    domain::{
        App, Workload, WorkloadKind,
        installation::{Installation, MANAGED_BY, OPENSHIFT_GITOPS, Release},
    },
    inventory::{Inventory, SourceId},
    text::git_url::without_credentials,
};

/// The releases of OpenShift GitOps, each with its Argo CD. A later one has at least the last.
const GITOPS_RELEASES: [(Release, Release); 4] = [
    (Release::new(1, 18), Release::new(3, 1)),
    (Release::new(1, 19), Release::new(3, 1)),
    (Release::new(1, 20), Release::new(3, 3)),
    (Release::new(1, 21), Release::new(3, 4)),
];

/// Returns the namespace of an Application's Argo CD.
pub(crate) fn home_of(app: &App) -> &str {
    match app.home.as_str() {
        "" => app.namespace_there(),
        home => home,
    }
}

/// Returns the Argo CD in a namespace.
pub(crate) fn of(inventory: &Inventory, namespace: &str) -> Installation {
    let recorded = inventory.installations().get(namespace);
    let mut argocd = Installation {
        namespace: namespace.into(),
        ..recorded.cloned().unwrap_or_default()
    };
    let mut apps = inventory.all_apps();
    apps.retain(|app| home_of(app) == namespace);
    let Some(app) = apps.iter().max_by_key(|app| &app.instance) else {
        return argocd;
    };
    argocd.version = version_for(inventory, app);
    argocd.controller = controller_account(inventory, namespace);
    let sources = apps.iter().flat_map(|app| &app.sources);
    argocd.repositories = sources
        .map(|source| without_credentials(&source.repo))
        .collect();
    let is_valid = |app: &App| {
        let mut conditions = app.conditions.iter();
        conditions.all(|condition| condition.kind != "InvalidSpecError")
    };
    argocd.destinations = apps
        .iter()
        .filter(|app| !app.deploys_beside_itself() && app.reconciled.is_some() && is_valid(app))
        .map(|app| without_credentials(&app.server))
        .collect();
    argocd
}

/// Returns the version of an Application's Argo CD: from its API, its controller, its operator or its record.
pub(crate) fn version_for(inventory: &Inventory, app: &App) -> Option<Release> {
    let home = home_of(app);
    let api = inventory.sources.get(&SourceId::Argo(app.instance.clone()));
    api.and_then(|api| Release::find(&api.version))
        .or_else(|| version_of_controller(inventory, controller(inventory, home)?))
        .or_else(|| inventory.installations().get(home)?.version)
}

/// Whether an operator runs it, and so gives it the namespaces that have the `managed-by` label.
pub(crate) fn is_run_by_operator(inventory: &Inventory, argocd: &Installation) -> bool {
    let mut accounts = argocd.controller.iter();
    let mut namespaces = inventory.namespaces.iter();
    argocd.namespace == OPENSHIFT_GITOPS
        || accounts.any(|name| name.ends_with("-argocd-application-controller"))
        || namespaces.any(|namespace| namespace.meta.labels.has(MANAGED_BY))
}

fn controller<'a>(inventory: &'a Inventory, namespace: &str) -> Option<&'a Workload> {
    let kinds = [WorkloadKind::StatefulSet, WorkloadKind::Deployment].into_iter();
    kinds
        .flat_map(|kind| inventory.workloads(kind).in_namespace(namespace))
        .find(|workload| workload.meta.name().ends_with("application-controller"))
        .map(|workload| &**workload)
}

fn controller_account(inventory: &Inventory, namespace: &str) -> Option<String> {
    if let Some(controller) = controller(inventory, namespace) {
        return Some(controller.template.service_account_name().into());
    }
    let mut accounts = inventory.custom("ServiceAccount")?.in_namespace(namespace);
    let account = accounts.find(|one| one.meta.name().ends_with("application-controller"))?;
    Some(account.meta.name().to_string())
}

/// OpenShift GitOps names its image by a digest, so its own version has to tell.
fn version_of_controller(inventory: &Inventory, controller: &Workload) -> Option<Release> {
    let mut containers = controller.template.containers.iter();
    let tag = containers.find_map(|container| container.image.split_once("/argocd:v"));
    if let Some((_, tag)) = tag {
        return Release::find(tag);
    }
    let operators = inventory.custom("ClusterServiceVersion")?.iter();
    // During an upgrade there are two, and the older one may still run.
    let operator = operators
        .filter_map(|csv| csv.meta.name().strip_prefix("openshift-gitops-operator."))
        .filter_map(Release::find)
        .min()?;
    let mut known = GITOPS_RELEASES.into_iter().rev();
    known.find_map(|(gitops, argocd)| (operator >= gitops).then_some(argocd))
}
