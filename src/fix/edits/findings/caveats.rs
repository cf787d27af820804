//! Cases in which a rule's patch is a guess or would be refused, and what a patch does not achieve.

use serde_json::Value;

use crate::{
    domain::{
        ObjectRef,
        edit::{EditOp, FieldEdit, PathStep},
        json::{items, text},
    },
    fix::edits::{
        FixInput, NoFix,
        causes::storage::stateful_set_of,
        no_fix::{only, undecided},
        target::Target,
    },
    insight::policy::Finding,
};

/// Refuses a volume that has no manifest because the cluster created it.
pub(super) fn refuse_generated(input: &FixInput<'_>, object: &ObjectRef) -> Result<(), NoFix> {
    let found = input.inventory.object(object);
    let annotations = found.as_ref().map(|found| &found.meta().annotations);
    let provisioner = annotations.and_then(|all| all.get("pv.kubernetes.io/provisioned-by"));
    let set = stateful_set_of(input.inventory, object).map(|(set, _)| set.short());
    match set.or(provisioner.map(ToString::to_string)) {
        Some(creator) => Err(NoFix::NotInGit {
            place: "in the cluster".into(),
            step: format!(
                "{creator} created {}, so apply the finding's patch to it directly",
                object.short()
            ),
        }),
        None => Ok(()),
    }
}

/// Refuses a patch that has a placeholder or a guessed value, or that the API server would reject.
pub(super) fn refuse_guess(
    input: &FixInput<'_>,
    target: &Target,
    finding: &Finding,
    edits: &[FieldEdit],
) -> Result<(), NoFix> {
    let name = finding.object.container.as_deref().unwrap_or_default();
    let container = target
        .container(name)
        .map_or(&Value::Null, |found| found.spec);
    let security = &container["securityContext"];
    let place = finding.object.short();
    let value = |key: &str| value_set_at(edits, key);
    match &*finding.id {
        "secret-in-env-literal" => Err(NoFix::NotInGit {
            place: "first in the secret store".into(),
            step: format!(
                "a diff of {place} would show the secret. Rotate it, store it with an ExternalSecret or kubeseal, then replace the value with a secretKeyRef"
            ),
        }),
        "resources-large-undocumented" => undecided(format!(
            "only you know why {place} needs this much: {}",
            finding.fix.summary
        )),
        "privileged-container"
            if items(&container["volumeMounts"])
                .iter()
                .any(|mount| mount["mountPropagation"] == "Bidirectional") =>
        {
            undecided(format!(
                "{place} has a Bidirectional mount, which needs privileged: decide whether it needs that mount"
            ))
        }
        "privilege-escalation-allowed"
            if security["privileged"] == true
                || items(&security["capabilities"]["add"])
                    .iter()
                    .any(|added| text(added).ends_with("SYS_ADMIN")) =>
        {
            undecided(format!(
                "{place} is privileged or has SYS_ADMIN, which implies escalation: remove that first"
            ))
        }
        "media-mount-propagation"
            if value("mountPropagation") == "Bidirectional" && security["privileged"] != true =>
        {
            undecided(format!(
                "a Bidirectional mount needs a privileged container: decide whether {place} may be one"
            ))
        }
        "probe-tcp-on-database" if !has_client(text(&container["image"]), value("command")) => {
            undecided(format!(
                "no client is known for the database in {place}: choose a command that queries it"
            ))
        }
        "ingress-no-cert-manager" => refuse_guessed_issuer(input, edits),
        "ingress-no-tls" if items(&value("tls")[0]["hosts"]).is_empty() => undecided(format!(
            "{place} names no host: decide which host its certificate is for"
        )),
        _ => Ok(()),
    }
}

/// Returns the value that an edit sets for a key, or null.
fn value_set_at<'e>(edits: &'e [FieldEdit], key: &str) -> &'e Value {
    let found = edits
        .iter()
        .find_map(|edit| match (edit.path.0.last(), &edit.op) {
            (Some(PathStep::Key(last)), EditOp::Set(value)) if last == key => Some(value),
            _ => None,
        });
    found.unwrap_or(&Value::Null)
}

/// Whether a health command is for this database. The rule falls back to PostgreSQL's.
fn has_client(image: &str, command: &Value) -> bool {
    command[0] != "pg_isready"
        || ["postg", "pgvector", "timescale"]
            .iter()
            .any(|name| image.contains(name))
}

fn refuse_guessed_issuer(input: &FixInput<'_>, edits: &[FieldEdit]) -> Result<(), NoFix> {
    let annotations = &input.profile.ingress.annotations;
    let is_in_profile = annotations
        .iter()
        .any(|(key, value)| value_set_at(edits, key) == value);
    let issuers = input.inventory.custom("ClusterIssuer").into_iter();
    let names: Vec<&str> = issuers
        .flat_map(|table| table.keys())
        .map(|key| &*key.name)
        .collect();
    match names.is_empty() {
        _ if is_in_profile || only(&names).is_some() => Ok(()),
        true => undecided(
            "no ClusterIssuer is known: create one, or name one in the profile's ingress annotations",
        ),
        false => undecided(format!(
            "decide which ClusterIssuer to use: {}",
            names.join(", ")
        )),
    }
}

/// Returns what the user has to check or do besides the commit.
pub(super) fn note(target: &Target, finding: &Finding) -> Option<String> {
    let has_host_path = || {
        let volumes = items(target.at(&target.pod_field(&["volumes"])));
        volumes
            .iter()
            .any(|volume| volume.get("hostPath").is_some())
    };
    let note = match &*finding.id {
        "runs-as-root" => {
            "The pod starts only if the image has a numeric non-root user or the platform assigns one; otherwise set runAsUser too."
        }
        "privileged-container" | "capabilities-not-dropped" => {
            "Check that the program works without these privileges."
        }
        "host-namespace" if has_host_path() => {
            "The hostPath volumes stay, and so does the finding: decide what replaces them."
        }
        "host-namespace" => "Check that nothing reaches the pod through its node's address.",
        "default-service-account" => {
            "Roles, SCCs and pull secrets of the default ServiceAccount do not carry over."
        }
        "image-pull-secret-per-pod" => {
            "Add these registries to the global pull secret first, or private images cannot be pulled."
        }
        "app-not-automated" => "With prune, Argo CD deletes objects that are not in Git.",
        "service-loadbalancer-for-http" => {
            "The Service loses its external address: add an Ingress for it first."
        }
        "ingress-no-tls" => "The TLS Secret must exist, or cert-manager must issue it.",
        "vm-windows-too-small" => "The new size applies when the VM restarts.",
        "node-selector-hard" => {
            "If the pod needs a device or data of that node, keep the requirement."
        }
        _ => return None,
    };
    Some(note.into())
}
