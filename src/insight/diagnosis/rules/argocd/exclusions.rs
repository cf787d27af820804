//! Explains a Service without endpoints by the exclusions of Argo CD.

use crate::{
    domain::{Kind, ObjectRef, Service, declared::manifest::OWN_SERVER},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            lookup::conditions,
        },
        installation::{self, home_of, starved_services},
    },
};

/// Examines a Service that has no selector. Returns whether its Endpoints are in Git, and are not applied.
pub(crate) fn examine(cx: &mut Context<'_>, service: &Service) -> bool {
    let inventory = cx.inventory();
    let apps = inventory.apps_managing(Kind::Service.as_str(), &service.meta);
    let found = apps.into_iter().find_map(|app| {
        let mut starved = starved_services(inventory, app).into_iter();
        let (_, warning) = starved.find(|(other, _)| other.meta.key == service.meta.key)?;
        Some((app, warning))
    });
    let Some((app, warning)) = found else {
        return false;
    };
    let object = service.reference();
    cx.fail(
        format!("Service {} has no endpoints", service.meta.key),
        warning.message.to_string(),
    );
    let home = home_of(app);
    let values = Comparison::between(
        conditions::signal(&app.reference(), warning).evidence(),
        field(&object, "spec.selector", "none, and no endpoints"),
    );
    let settings = installation::of(inventory, home).settings;
    let setting = (settings.excludes("", "Endpoints", OWN_SERVER) == Some(true)).then(|| {
        let config_map = ObjectRef::new("ConfigMap", home, "argocd-cm");
        field(&config_map, "data[resource.exclusions]", "has Endpoints")
    });
    let finding = Finding::new(causes::ENDPOINTS_EXCLUDED, &object, confidence::CERTAIN)
        .evidence(setting)
        .fact("home", home)
        .confirmed_by(values);
    cx.report(finding);
    true
}
