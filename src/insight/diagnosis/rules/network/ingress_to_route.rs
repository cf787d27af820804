//! Ingresses on OpenShift. Its controller makes a Route for each path, and skips those that a Route
//! cannot express or whose TLS Secret it cannot use. It says so only in a Normal event.

use crate::{
    domain::{
        Custom, Event, Ingress, IngressRule, Key, Kind, ObjectRef, Text, distinct, join_truncated,
    },
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        rules::{self, secrets},
    },
};

const CONTROLLER: &str = "openshift.io/ingress-to-route";
/// The IngressClass of the default router.
const DEFAULT_CLASS: &str = "openshift-default";
const EVENT_REASONS: [&str; 2] = [
    "IncompleteIngressToRouteRules",
    "FailedIngressToRouteConversion",
];
/// Maximum number of paths to name.
const MAX_NAMED: usize = 3;

/// Why a path gets no Route.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Obstacle<'a> {
    OnlyDefaultBackend,
    NoHost,
    NoService,
    ExactPath,
    UnnamedSecret,
    MissingSecret(&'a str),
    InvalidSecret(&'a str),
    /// The path has no Route, and its Secret was not read.
    UnreadSecret(&'a str),
    Unknown,
}

impl<'a> Obstacle<'a> {
    /// Returns the fact that selects its step in the runbook, and its description.
    fn describe(self) -> (&'static str, String) {
        match self {
            Self::OnlyDefaultBackend => ("hostless", "it has only a defaultBackend".into()),
            Self::NoHost => ("hostless", "a rule has no host".into()),
            Self::NoService => ("resource", "a backend is not a Service".into()),
            Self::ExactPath => ("exact", "pathType Exact is not supported".into()),
            Self::UnnamedSecret => ("unnamed", "spec.tls lists its host without a Secret".into()),
            Self::MissingSecret(name) => ("tls", format!("TLS Secret {name} does not exist")),
            Self::InvalidSecret(name) => ("tls", format!("Secret {name} is no valid TLS Secret")),
            Self::UnreadSecret(name) => (
                "tls",
                format!("TLS Secret {name} may be missing or invalid"),
            ),
            Self::Unknown => ("unexplained", String::new()),
        }
    }

    const fn secret(self) -> Option<&'a str> {
        match self {
            Self::MissingSecret(name) | Self::InvalidSecret(name) | Self::UnreadSecret(name) => {
                Some(name)
            }
            _ => None,
        }
    }
}

/// Whether OpenShift's controller, and no other, serves an Ingress.
pub(super) fn is_converted(cx: &Context<'_>, ingress: &Ingress) -> bool {
    let annotated = ingress.meta.annotations.get("kubernetes.io/ingress.class");
    let name = annotated.unwrap_or(&ingress.class);
    let is_openshift = |class: &Custom| class.text("spec.controller") == Some(CONTROLLER);
    let classes = cx.inventory().custom("IngressClass");
    match classes.filter(|classes| !classes.is_empty()) {
        // It takes every Ingress without a class, but another controller may serve that too.
        Some(classes) if name.is_empty() => classes.in_namespace("").all(|own| is_openshift(own)),
        Some(classes) => classes.find("", name).is_some_and(|own| is_openshift(own)),
        None => name == DEFAULT_CLASS || !events(cx, ingress).is_empty(),
    }
}

/// Whether the controller has rejected an Ingress for which no certificate is being issued.
pub(super) fn is_rejected(cx: &Context<'_>, ingress: &Ingress) -> bool {
    let mut annotations = ingress.meta.annotations.iter();
    let has_writer = |name: &str| {
        let secret = Key::new(ingress.meta.namespace(), name);
        !cx.graph().writers_of(&secret).is_empty()
    };
    !events(cx, ingress).is_empty()
        && !annotations.any(|(name, _)| name.starts_with("cert-manager.io/"))
        && !ingress.tls.iter().any(|(_, secret)| has_writer(secret))
}

/// Returns the controller's complaints, newest first.
fn events(cx: &Context<'_>, ingress: &Ingress) -> Vec<Evidence> {
    let is_own = |event: &Event| EVENT_REASONS.contains(&&*event.reason);
    cx.quote_events(&Kind::Ingress.at(&ingress.meta.key), &ingress.meta, is_own)
}

/// Reports the paths of an Ingress that have no Route. `is_due` is whether its backends are in order
/// and its certificate has had time to be issued. Returns whether there is a fault.
pub(super) fn examine(cx: &mut Context<'_>, ingress: &Ingress, is_due: bool) -> bool {
    let object = Kind::Ingress.at(&ingress.meta.key);
    let namespace = ingress.meta.namespace();
    let mut routes = cx.inventory().list_of("Route", namespace).found();
    if let Some(routes) = &mut routes {
        routes.retain(|route| {
            let mut owners = route.meta.owners.iter();
            owners.any(|owner| owner.kind == "Ingress" && owner.name == object.key.name)
        });
    }
    let lost = lost_paths(cx, ingress, routes.as_deref(), is_due);
    if !lost.is_empty() {
        report(cx, ingress, &object, &lost);
        return true;
    }
    let awaited = lost_paths(cx, ingress, routes.as_deref(), true);
    if let Some(secret) = awaited.iter().find_map(|(_, obstacle)| obstacle.secret()) {
        cx.fail(format!("Ingress {} has no Route yet", object.key), secret);
        let mut evidence = events(cx, ingress);
        evidence.push(field(&object, "spec.tls[].secretName", secret));
        let finding = Finding::note(causes::INGRESS_AWAITS_SECRET, &object)
            .evidence(evidence)
            .fact("secret", secret);
        cx.report(finding);
    }
    let Some(routes) = routes else {
        cx.unknown(
            format!("the Routes of Ingress {} were not checked", object.key),
            "Routes were not read",
        );
        return false;
    };
    // The router may have rejected them.
    if !ingress.addresses.is_empty() {
        return false;
    }
    routes.iter().fold(false, |fault, route| {
        rules::resource(cx, &route.reference()) | fault
    })
}

/// Returns each path without a Route, and why. `routes` is `None` if they were not read.
fn lost_paths<'a>(
    cx: &Context<'_>,
    ingress: &'a Ingress,
    routes: Option<&[&Custom]>,
    is_due: bool,
) -> Vec<(String, Obstacle<'a>)> {
    if matches!(&ingress.rules[..], [only] if only.is_default_backend) {
        return vec![(String::new(), Obstacle::OnlyDefaultBackend)];
    }
    let mut lost = Vec::new();
    for rule in ingress.rules.iter().filter(|rule| !rule.is_default_backend) {
        let IngressRule { host, path, .. } = rule;
        let has_route = routes.map(|routes| routes.iter().any(|route| serves(route, host, path)));
        let obstacle = if has_route == Some(true) {
            None
        } else if host.is_empty() {
            Some(Obstacle::NoHost)
        } else if rule.service.is_empty() {
            Some(Obstacle::NoService)
        } else if rule.is_exact {
            Some(Obstacle::ExactPath)
        } else {
            outside_the_rule(cx, ingress, host, has_route.is_some()).filter(|found| {
                is_due || matches!(found, Obstacle::UnnamedSecret | Obstacle::InvalidSecret(_))
            })
        };
        lost.extend(obstacle.map(|obstacle| (format!("{host}{path}"), obstacle)));
    }
    lost
}

fn serves(route: &Custom, host: &str, path: &str) -> bool {
    route.text("spec.host") == Some(&*host.replacen('*', "wildcard", 1))
        && route.text("spec.path").unwrap_or_default() == path
}

/// Returns what keeps a valid rule for a host from getting its Route. `is_absent` is whether the
/// Routes were read and lack it.
fn outside_the_rule<'a>(
    cx: &Context<'_>,
    ingress: &'a Ingress,
    host: &Text,
    is_absent: bool,
) -> Option<Obstacle<'a>> {
    // The controller publishes no address for a wildcard host.
    let lacks_address = ingress.addresses.is_empty() && !host.starts_with('*');
    let complaints = events(cx, ingress);
    let is_said = |text: &str| complaints.iter().any(|event| event.quote.contains(text));
    let is_lost = lacks_address || is_absent && is_said("Error in converting");
    let Some((_, name)) = ingress.tls.iter().find(|(hosts, _)| hosts.contains(host)) else {
        return is_lost.then_some(Obstacle::Unknown);
    };
    let inventory = cx.inventory();
    let key = Key::new(ingress.meta.namespace(), name);
    if name.is_empty() {
        return Some(Obstacle::UnnamedSecret);
    }
    let state = inventory.exists(&Kind::Secret.at(&key));
    if state.is_absent() {
        return Some(Obstacle::MissingSecret(name));
    }
    let secret = inventory.secrets.get(&key);
    let wrong_type = secret.is_some_and(|own| !matches!(&*own.kind, "" | "kubernetes.io/tls"));
    let is_blamed = is_said(&format!("TLS secret for rule host \"{host}\""));
    match state.found() {
        Some(()) if wrong_type || is_blamed && (is_absent || lacks_address) => {
            Some(Obstacle::InvalidSecret(name))
        }
        Some(()) => is_lost.then_some(Obstacle::Unknown),
        None => (is_absent || is_lost || is_blamed).then_some(Obstacle::UnreadSecret(name)),
    }
}

fn report(
    cx: &mut Context<'_>,
    ingress: &Ingress,
    object: &ObjectRef,
    lost: &[(String, Obstacle<'_>)],
) {
    let obstacles: Vec<Obstacle<'_>> =
        distinct(lost.iter().map(|(_, obstacle)| *obstacle)).collect();
    let (steps, mut reasons): (Vec<&str>, Vec<String>) =
        obstacles.iter().map(|obstacle| obstacle.describe()).unzip();
    reasons.retain(|reason| !reason.is_empty());
    let paths: Vec<&str> = lost.iter().map(|(path, _)| &**path).collect();
    let paths = join_truncated(&paths, MAX_NAMED);
    let reasons = reasons.join("; ");
    let secrets: Vec<&str> = obstacles.iter().filter_map(|own| own.secret()).collect();

    let mut evidence = events(cx, ingress);
    evidence.truncate(1);
    let is_guess =
        |own: &Obstacle<'_>| matches!(own, Obstacle::UnreadSecret(_) | Obstacle::Unknown);
    let is_seen = !obstacles.iter().all(is_guess);
    let spec = field(
        object,
        "spec",
        format!("{paths}: {reasons}").trim_matches([':', ' ']),
    );
    let values = if is_seen {
        Comparison::differs(spec.clone(), "what a Route can express")
    } else {
        None
    };
    evidence.push(spec);
    if ingress.addresses.is_empty() {
        evidence.push(field(object, "status.loadBalancer.ingress", "none"));
    }
    let level = match (is_seen, reasons.is_empty()) {
        (true, _) => confidence::CERTAIN,
        (false, false) => confidence::STRONG,
        (false, true) => confidence::LIKELY,
    };
    let names = secrets.join(", ");
    let mut facts = vec![
        ("paths", &*paths),
        ("reasons", &*reasons),
        ("secrets", &*names),
    ];
    facts.extend(steps.into_iter().map(|step| (step, "true")));
    cx.fail(format!("Ingress {} has no Route", object.key), &paths);
    let cause = causes::INGRESS_NO_ROUTE;
    let finding = Finding::new(cause, object, level)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);

    let before = cx.findings.mark();
    for name in &secrets {
        secrets::ingress::follow_missing(cx, ingress, name);
    }
    if secrets.len() == obstacles.len() {
        cx.explain(|found| found.cause == cause, before, confidence::LIKELY);
    }
}
