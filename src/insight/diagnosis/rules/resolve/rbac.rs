//! Resolves a request that the API server denied to the bindings of the ServiceAccount, and to the
//! binding or rule that nearly allows it.

use std::sync::LazyLock;

use serde_json::Value;

use super::failure::{Failure, Lead};
use crate::{
    domain::{Custom, Lookup},
    insight::diagnosis::{
        Evidence, LazyRegex, causes, confidence,
        engine::{context::Context, signal::field},
        lookup::similar,
    },
};

/// The message of the RBAC authorizer.
static DENIAL: LazyLock<LazyRegex> = LazyLock::new(|| {
    let parts = [
        r#"User \\*"system:serviceaccount:(?P<home>[^:"]+):(?P<account>[^"\\]+)\\*" "#,
        r#"cannot (?P<verb>\w+) resource \\*"(?P<resource>[^"\\]+)\\*" "#,
        r#"in API group \\*"(?P<group>[^"\\]*)\\*"( in the namespace \\*"(?P<namespace>[^"\\]+))?"#,
    ];
    LazyRegex::built_in(parts.concat())
});

/// A denied request. `namespace` is empty at the cluster scope.
struct Request<'r> {
    home: &'r str,
    account: &'r str,
    verb: &'r str,
    resource: &'r str,
    group: &'r str,
    namespace: &'r str,
}

pub(super) fn resolve(cx: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    let (_, groups) = DENIAL.find(&failure.error.text)?;
    let part = |name| groups.get(name).map_or("", String::as_str);
    let request = Request {
        home: part("home"),
        account: part("account"),
        verb: part("verb"),
        resource: part("resource"),
        group: part("group"),
        namespace: part("namespace"),
    };
    let list = |kind, namespace| cx.inventory().list_of(kind, namespace).found();
    let mut bindings = list("RoleBinding", request.home)?;
    if !request.namespace.is_empty() && request.namespace != request.home {
        bindings.extend(list("RoleBinding", request.namespace)?);
    }
    let cluster_wide = list("ClusterRoleBinding", "");
    let is_complete = cluster_wide.is_some();
    bindings.extend(cluster_wide.into_iter().flatten());
    let own = || {
        bindings
            .iter()
            .filter(|binding| request.is_subject_of(binding))
    };
    if let Some(lead) = own().find_map(|binding| granted(cx, &request, binding)) {
        return Some(lead);
    }
    let lead = own()
        .find_map(|binding| own_binding(cx, &request, binding, true))
        .or_else(|| {
            bindings
                .iter()
                .find_map(|binding| near_subject(cx, &request, binding))
        })
        .or_else(|| own().find_map(|binding| own_binding(cx, &request, binding, false)))
        .or_else(|| {
            let lead = Lead::new(causes::RBAC_NO_BINDING, confidence::STRONG);
            (is_complete && own().next().is_none()).then_some(lead)
        })?;
    let Request { home, account, .. } = request;
    let scope = match request.namespace {
        "" => "at the cluster scope".to_owned(),
        namespace => format!("in namespace {namespace}"),
    };
    let lead = lead
        .with("account", format!("system:serviceaccount:{home}:{account}"))
        .with("service_account", account)
        .with("home", home)
        .with("verb", request.verb)
        .with("resource", request.resource)
        .with("group", format!("{:?}", request.group))
        .with("scope", scope);
    Some(lead.checked(format!(
        "No binding lets {account} {} {}",
        request.verb, request.resource
    )))
}

fn accounts(binding: &Custom) -> impl Iterator<Item = (&str, &str)> {
    binding.list("subjects").iter().filter_map(|subject| {
        let namespace = subject["namespace"].as_str();
        let namespace = namespace.unwrap_or(binding.meta.namespace());
        if subject["kind"] != "ServiceAccount" {
            return None;
        }
        Some((namespace, subject["name"].as_str()?))
    })
}

fn lists(rule: &Value, field: &str, value: &str) -> bool {
    let mut items = rule[field].as_array().into_iter().flatten();
    items.any(|item| item == value || item == "*")
}

impl Request<'_> {
    fn is_subject_of(&self, binding: &Custom) -> bool {
        accounts(binding).any(|subject| subject == (self.home, self.account))
    }

    fn is_in_scope_of(&self, binding: &Custom) -> bool {
        let namespace = binding.meta.namespace();
        namespace.is_empty() || namespace == self.namespace
    }

    /// Returns the fields of a rule that do not allow the request.
    fn gaps(&self, rule: &Value) -> Vec<&'static str> {
        let fields = [
            ("verbs", self.verb),
            ("resources", self.resource),
            ("apiGroups", self.group),
        ];
        let lacking = fields
            .into_iter()
            .filter(|(field, value)| !lists(rule, field, value));
        let limited = rule["resourceNames"]
            .as_array()
            .filter(|names| !names.is_empty());
        lacking
            .map(|(field, _)| field)
            .chain(limited.map(|_| "resourceNames"))
            .collect()
    }

    fn is_allowed_by(&self, role: &Custom) -> bool {
        role.list("rules")
            .iter()
            .any(|rule| self.gaps(rule).is_empty())
    }
}

fn role_of<'a>(cx: &Context<'a>, binding: &Custom) -> Lookup<&'a Custom> {
    let kind = binding.text("roleRef.kind").unwrap_or_default();
    let namespace = if kind == "Role" {
        binding.meta.namespace()
    } else {
        ""
    };
    cx.inventory().list_of(kind, namespace).and_then(|roles| {
        let name = binding.text("roleRef.name");
        let role = roles
            .into_iter()
            .find(|role| Some(&**role.meta.name()) == name);
        role.map_or(Lookup::Absent, Lookup::Found)
    })
}

fn label(object: &Custom) -> String {
    format!("{} {}", object.kind, object.meta.name())
}

fn quote(object: &Custom, path: &str) -> Option<Evidence> {
    Some(field(
        &object.reference(),
        path,
        object.at(path)?.to_string(),
    ))
}

/// Finds that a binding of the ServiceAccount allows the request by now.
fn granted(cx: &Context<'_>, request: &Request<'_>, binding: &Custom) -> Option<Lead> {
    let is_allowed =
        request.is_in_scope_of(binding) && request.is_allowed_by(role_of(cx, binding).found()?);
    is_allowed.then(|| {
        Lead::new(causes::RBAC_GRANTED_SINCE, confidence::STRONG)
            .deciding(&[causes::RBAC_FORBIDDEN])
            .with("binding", label(binding))
            .with("service_account", request.account)
            .with("verb", request.verb)
            .with("resource", request.resource)
            .quoting(quote(binding, "roleRef"))
    })
}

/// Finds what a binding of the ServiceAccount lacks. If `is_close`, it must be just one thing.
fn own_binding(
    cx: &Context<'_>,
    request: &Request<'_>,
    binding: &Custom,
    is_close: bool,
) -> Option<Lead> {
    let lead = |runbook, confidence| Lead::new(runbook, confidence).with("binding", label(binding));
    let role = match role_of(cx, binding) {
        Lookup::Found(role) => role,
        Lookup::NotRead(_) => return None,
        Lookup::Absent => {
            let role = [binding.text("roleRef.kind")?, binding.text("roleRef.name")?];
            let lead = lead(causes::RBAC_ROLE_MISSING, confidence::CERTAIN);
            let lead = lead
                .with("role", role.join(" "))
                .quoting(quote(binding, "roleRef"));
            return Some(lead.in_object(binding.reference()));
        }
    };
    if !request.is_in_scope_of(binding) {
        let lead = lead(causes::RBAC_WRONG_SCOPE, confidence::CERTAIN)
            .with("granted_in", binding.meta.namespace())
            .quoting(quote(binding, "roleRef"));
        return request
            .is_allowed_by(role)
            .then(|| lead.in_object(binding.reference()));
    }
    let rules = role
        .list("rules")
        .iter()
        .map(|rule| request.gaps(rule))
        .enumerate();
    let (nth, gaps) = rules.min_by_key(|(_, gaps)| (gaps.len(), gaps.contains(&"resources")))?;
    if gaps.is_empty() || is_close && (gaps.len() > 1 || gaps == ["resources"]) {
        return None;
    }
    let lead = lead(causes::RBAC_RULE_MISSING, confidence::CERTAIN)
        .with("role", label(role))
        .with("gaps", gaps.join(" and "))
        .quoting(quote(role, &format!("rules.{nth}")));
    Some(lead.in_object(role.reference()))
}

/// Finds a binding that would allow the request, had it the right subject.
fn near_subject(cx: &Context<'_>, request: &Request<'_>, binding: &Custom) -> Option<Lead> {
    let may_allow = match role_of(cx, binding) {
        Lookup::Found(role) => request.is_allowed_by(role),
        Lookup::NotRead(_) => !binding.meta.namespace().is_empty(),
        Lookup::Absent => false,
    };
    if !may_allow || !request.is_in_scope_of(binding) || request.is_subject_of(binding) {
        return None;
    }
    accounts(binding).find_map(|(namespace, name)| {
        let is_alike =
            similar::is_typo(name, request.account) || similar::extends(name, request.account);
        let is_home = namespace == request.home;
        let lead = if is_alike && (is_home || name == request.account && name != "default") {
            Lead::new(causes::RBAC_WRONG_SUBJECT, confidence::CERTAIN)
                .in_object(binding.reference())
        } else if is_home && request.account == "default" {
            Lead::new(causes::RBAC_DEFAULT_ACCOUNT, confidence::CONFIRMED)
        } else {
            return None;
        };
        let lead = lead.with("binding", label(binding)).with("bound", name);
        Some(
            lead.with("bound_in", namespace)
                .quoting(quote(binding, "subjects")),
        )
    })
}
