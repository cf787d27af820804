//! The manifests of the guard. Its exemptions are generated from the rules that keeping uses.
//!
//! The policies on deletions take every PV as a parameter. So they see its real reclaim policy, and need no
//! mark on the PVC, which Git or a restore could copy.

use serde_json::{Value, json};

use super::{
    BINDING, GROUP, OF_NAMESPACES, OF_PVCS, OF_RETAIN, POLICY,
    refusal::{DELETES_PVC, TAKES_RETAIN},
};
use crate::{
    insight::volumes::keeping::{
        FREE, KEEP, KEPT_FROM, LEFT_ALONE, RETAIN,
        temporary::{Name, RULES, Rule, Sign},
    },
    inventory::Exclusions,
};

/// The name of a PV that the guard refuses to create, so that a dry run proves it without any volume.
pub(crate) const PROBE_PV: &str = "redbutton-guard-probe";
/// The grace period with which the guard also refuses the dry run of a kept PVC's deletion. That proves
/// that it sees the PV.
pub(crate) const PROBE_GRACE_SECONDS: u32 = 86_399;

/// After a live migration, KubeVirt deletes the former copy of a VM's TPM and EFI state.
const IS_MIGRATED_STATE: &str = "request.userInfo.username.matches('^system:serviceaccount:[^:]+:kubevirt-controller$') && oldObject.metadata.name.startsWith('persistent-state-for-')";
/// At the end of a restore, Velero gives a new PV the policy that the original had. If it could not, the
/// restore would fail. The PVC of a bound PV is still guarded.
const IS_VELERO: &str =
    "request.userInfo.username.matches('^system:serviceaccount:[^:]+:[^:]*velero[^:]*$')";

/// Returns the policies and their bindings, in the order in which to create them. They spell out the
/// server's defaults, so that a live `spec` can be compared with them.
pub(crate) fn manifests(exclusions: &Exclusions) -> Vec<Value> {
    let policies = [
        (OF_PVCS, of_pvcs(exclusions)),
        (OF_NAMESPACES, of_namespaces(exclusions)),
        (OF_RETAIN, of_retain(exclusions)),
    ];
    let with_binding = |(name, policy): (&str, Value)| {
        let mut binding = json!({"policyName": name, "validationActions": ["Deny"]});
        if policy["paramKind"].is_object() {
            binding["paramRef"] = json!({"selector": {}, "parameterNotFoundAction": "Allow"});
        }
        [
            object(POLICY, name, &policy),
            object(BINDING, name, &binding),
        ]
    };
    policies.into_iter().flat_map(with_binding).collect()
}

fn object(kind: &str, name: &str, spec: &Value) -> Value {
    json!({"apiVersion": format!("{GROUP}/v1"), "kind": kind, "metadata": {"name": name}, "spec": spec})
}

fn of_pvcs(exclusions: &Exclusions) -> Value {
    // After CDI has moved a volume to its final PVC, the staging PVC still names it.
    let is_own = "has(params.spec.claimRef) && has(params.spec.claimRef.uid) && params.spec.claimRef.uid == oldObject.metadata.uid";
    let mut exempt = vec![opts_out("oldObject")];
    exempt.extend(is_excluded("params", exclusions));
    exempt.extend(RULES.iter().map(is_temporary));
    exempt.push(IS_MIGRATED_STATE.into());
    let is_probe = format!(
        "request.dryRun && has(request.options.gracePeriodSeconds) && request.options.gracePeriodSeconds == {PROBE_GRACE_SECONDS}"
    );
    json!({
        "failurePolicy": "Fail",
        "paramKind": {"apiVersion": "v1", "kind": "PersistentVolume"},
        "matchConstraints": constraints(&[rule("DELETE", "persistentvolumeclaims")]),
        "matchConditions": [{"name": "its-volume", "expression": is_own}],
        "validations": [
            validation(&any(has_retain("params"), exempt), &keep_first("params")),
            validation(&format!("!({is_probe})"), "'the guard sees PV ' + params.metadata.name"),
        ],
    })
}

/// It cannot see the PVCs. So keeping marks the PV of one that is temporary, or excluded by its own label.
fn of_namespaces(exclusions: &Exclusions) -> Value {
    let is_own = format!(
        "{} && params.spec.claimRef.namespace == oldObject.metadata.name",
        is_bound("params")
    );
    let mut exempt = is_excluded("params", exclusions);
    exempt.push(pair_is(
        "params",
        "annotations",
        LEFT_ALONE,
        "params.spec.claimRef.uid",
    ));
    // Without a name, `keep` leaves out a PV that Argo CD manages.
    let is_tracked = format!(
        "{} || {}",
        has_pair("params", "annotations", "argocd.argoproj.io/tracking-id"),
        has_pair("params", "labels", "app.kubernetes.io/instance")
    );
    let pvc = pvc_of("params");
    let message = format!(
        "'{DELETES_PVC}' + {pvc} + '. Keep the volumes first: redbutton volumes keep' + ({is_tracked} ? ' ' + {pvc} : '')"
    );
    json!({
        "failurePolicy": "Fail",
        "paramKind": {"apiVersion": "v1", "kind": "PersistentVolume"},
        "matchConstraints": constraints(&[rule("DELETE", "namespaces")]),
        "matchConditions": [{"name": "its-volume", "expression": is_own}],
        "validations": [validation(&any(has_retain("params"), exempt), &message)],
    })
}

fn of_retain(exclusions: &Exclusions) -> Value {
    let is_bound = is_bound("oldObject");
    let name = "object.metadata.name";
    let is_created = "request.operation == 'CREATE'";
    let is_harmless = format!("{is_created} || {}", has_retain("object"));

    let was_kept = has_pair("oldObject", "annotations", KEPT_FROM);
    let mut may_lose_retain = vec![
        format!("!({} && {was_kept})", has_retain("oldObject")),
        pair_is("object", "annotations", FREE, name),
        format!("{is_bound} && {IS_VELERO}"),
    ];
    may_lose_retain.extend(is_excluded("oldObject", exclusions));
    let give_up_first = format!(
        "'{TAKES_RETAIN}' + {name} + ({is_bound} ? '. To stop keeping volumes: redbutton volumes unkeep' : '. To delete its data: redbutton volumes free ' + {name})"
    );

    // With another UID in its `claimRef`, as from an old export, a PV counts as released.
    let is_released = format!(
        "{is_bound} && has(object.spec.claimRef) && has(object.spec.claimRef.uid) && object.spec.claimRef.uid != oldObject.spec.claimRef.uid && {} == {}",
        pvc_of("object"),
        pvc_of("oldObject")
    );
    let mut may_be_released = vec![format!("!({is_released})")];
    may_be_released.extend(is_excluded("oldObject", exclusions));

    let mut probe = rule("CREATE", "persistentvolumes");
    probe["resourceNames"] = json!([PROBE_PV]);
    json!({
        "failurePolicy": "Fail",
        "matchConstraints": constraints(&[rule("UPDATE", "persistentvolumes"), probe]),
        "validations": [
            validation(&any(is_harmless.clone(), may_lose_retain), &give_up_first),
            validation(&any(is_harmless, may_be_released), &keep_first("oldObject")),
            validation(&format!("!({is_created})"), "'the guard is in force'"),
        ],
    })
}

fn rule(operation: &str, resource: &str) -> Value {
    json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": [operation], "resources": [resource], "scope": "*"})
}

fn constraints(rules: &[Value]) -> Value {
    json!({"matchPolicy": "Equivalent", "namespaceSelector": {}, "objectSelector": {}, "resourceRules": rules})
}

fn validation(expression: &str, message: &str) -> Value {
    json!({"expression": expression, "messageExpression": message, "reason": "Forbidden"})
}

/// Joins conditions with "or".
fn any(first: String, others: Vec<String>) -> String {
    others
        .iter()
        .fold(first, |all, next| format!("{all} || {next}"))
}

fn keep_first(pv: &str) -> String {
    let pvc = pvc_of(pv);
    format!("'{DELETES_PVC}' + {pvc} + '. Keep its volume first: redbutton volumes keep ' + {pvc}")
}

fn has_retain(pv: &str) -> String {
    format!("{pv}.spec.persistentVolumeReclaimPolicy == '{RETAIN}'")
}

fn is_bound(pv: &str) -> String {
    format!(
        "has({pv}.spec.claimRef) && has({pv}.spec.claimRef.uid) && has({pv}.status.phase) && {pv}.status.phase == 'Bound'"
    )
}

fn pvc_of(pv: &str) -> String {
    format!("({pv}.spec.claimRef.namespace + '/' + {pv}.spec.claimRef.name)")
}

/// `field` is `labels` or `annotations`.
fn has_pair(object: &str, field: &str, key: &str) -> String {
    format!("has({object}.metadata.{field}) && '{key}' in {object}.metadata.{field}")
}

fn pair_is(object: &str, field: &str, key: &str, value: &str) -> String {
    let exists = has_pair(object, field, key);
    format!("{exists} && {object}.metadata.{field}['{key}'] == {value}")
}

fn opts_out(object: &str) -> String {
    let places = ["labels", "annotations"].map(|field| pair_is(object, field, KEEP, "'false'"));
    places.join(" || ")
}

/// The exclusions that a PV shows by itself.
fn is_excluded(pv: &str, exclusions: &Exclusions) -> Vec<String> {
    let mut conditions = vec![opts_out(pv)];
    if !exclusions.pvcs.is_empty() {
        let pvc = pvc_of(pv);
        let pattern = regex_of(&exclusions.pvcs);
        conditions.push(format!(
            "has({pv}.spec.claimRef) && {pvc}.matches({pattern})"
        ));
    }
    if !exclusions.classes.is_empty() {
        let class = format!("{pv}.spec.storageClassName");
        let pattern = regex_of(&exclusions.classes);
        conditions.push(format!("(has({class}) ? {class} : '').matches({pattern})"));
    }
    conditions
}

/// Returns the literal of a regular expression for patterns in which `*` matches any text.
fn regex_of(patterns: &[String]) -> String {
    let translate = |character: char| match character {
        '*' => ".*".to_owned(),
        'a'..='z' | '0'..='9' | '-' | '/' => character.to_string(),
        '.' => "[.]".to_owned(),
        // No name has any other character, and it must not end the literal.
        _ => "_".to_owned(),
    };
    let alternatives: Vec<String> = patterns
        .iter()
        .map(|pattern| pattern.chars().map(translate).collect())
        .collect();
    format!("'^({})$'", alternatives.join("|"))
}

fn is_temporary(rule: &Rule) -> String {
    match rule.sign {
        Sign::Owner { group, kinds } => {
            let owners = "oldObject.metadata.ownerReferences";
            let in_group = match group {
                "" => "o.apiVersion == 'v1'".to_owned(),
                group => format!("o.apiVersion.startsWith('{group}/')"),
            };
            let kinds = kinds.join("', '");
            let name = has_name(rule.name, "o.name", "o.uid");
            format!(
                "has({owners}) && size({owners}) == 1 && {owners}.all(o, {in_group} && o.kind in ['{kinds}']{name})"
            )
        }
        Sign::Label { key, value } => {
            let label = match value {
                Some(value) => pair_is("oldObject", "labels", key, &format!("'{value}'")),
                None => has_pair("oldObject", "labels", key),
            };
            let found = format!("oldObject.metadata.labels['{key}']");
            label + &has_name(rule.name, &found, &found)
        }
    }
}

/// Returns the condition on the PVC's name, with its "and". `by` and `uid` are as in [`Name::fits`].
fn has_name(name: Name, by: &str, uid: &str) -> String {
    let own = "oldObject.metadata.name";
    match name {
        Name::Any => String::new(),
        Name::OfPodVolume => {
            format!(" && {own}.startsWith({by} + '-') && !{own}.endsWith('-' + {by})")
        }
        Name::EndsWith(end) => format!(" && {own}.endsWith('{end}')"),
        Name::WithUid(start) => format!(" && {own} == '{start}' + {uid}"),
        Name::EndsInDigest => {
            format!(" && {own}.matches('-([0-9a-f]{{12}}|[0-9a-f]{{8}}-[0-9a-f]{{3}})$')")
        }
    }
}
