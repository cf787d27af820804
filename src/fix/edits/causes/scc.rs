//! Has an SCC admit a pod: removes the refused fields, grants an SCC, or both.

use serde_json::{Value, json};

use super::elsewhere;
use crate::{
    domain::{
        edit::{FieldEdit, FieldPath, Proposal},
        json::texts,
    },
    fix::edits::{
        FixInput, NoFix, check_template,
        target::{Target, remove, set},
    },
    insight::{
        admission::{
            Privilege, PrivilegeField,
            scc::{ROLE_PREFIX, SccRefusal, SccRemedy, Sccs},
            template::{self, pod_of, service_account},
        },
        diagnosis::Cause,
    },
};

/// Offers the remedies, the one with the fewest privileges first. Only the user knows what the program
/// needs and how far it is trusted, so even a single one has to be chosen.
pub(super) fn admit(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let target = Target::of(input, &cause.object)?;
    let pod = pod_of(&target.manifest).ok_or_else(|| elsewhere::explain(input, cause))?;
    let refusal = SccRefusal::latest(input.inventory, &target.object).unwrap_or_default();
    let sccs = Sccs::of(input.inventory, &target.object.key.namespace).with_range_of(refusal);
    let advice = sccs.advise(&pod, refusal);
    let remedies = [advice.removal, advice.narrower, advice.grant];
    let options: Vec<Proposal> = remedies
        .iter()
        .flatten()
        .filter_map(|remedy| propose(&target, &pod, &sccs, remedy))
        .collect();
    if options.is_empty() {
        return Err(elsewhere::explain(input, cause));
    }
    let question = format!(
        "no SCC admits the pods of {}: decide which privileges they get",
        target.name()
    );
    Err(NoFix::Choices { question, options })
}

fn propose(
    target: &Target,
    pod: &Value,
    sccs: &Sccs<'_>,
    remedy: &SccRemedy<'_>,
) -> Option<Proposal> {
    let name = target.name();
    let account = service_account(pod);
    let scc = remedy.scc.name;
    let fields = remedy.fields();
    let summary = match (remedy.is_granted, remedy.refused.is_empty()) {
        (true, _) => format!("Remove {fields} from {name}"),
        (false, true) => format!("Grant SCC {scc} to ServiceAccount {account}"),
        (false, false) => format!("Remove {fields} from {name} and grant it SCC {scc}"),
    };
    let reason = if remedy.refused.is_empty() {
        format!("SCC {scc} is the narrowest that allows every field of the pods of {name}.")
    } else {
        format!("SCC {scc} admits the pods of {name} without {fields}.")
    };
    let mut proposal = target.proposal(summary, reason, removals(target, pod, sccs, remedy)?);
    check_template(&proposal, &target.manifest).ok()?;
    if proposal.edits.is_empty() {
        proposal.notes = vec!["The controller retries after a delay of up to 17 minutes.".into()];
    } else {
        proposal.notes.push(format!(
            "Check that the program works, and can read its volumes, without {fields}."
        ));
    }
    if !remedy.is_granted {
        proposal.new_manifest = Some(role_binding(&target.object.key.namespace, account, scc));
        proposal.notes.push(format!("Every pod of ServiceAccount {account} may then run under {scc}, possibly with another UID. Argo CD can create the RoleBinding only if it may use that SCC or bind its role."));
    }
    if remedy.needs_image_user(pod) {
        proposal.notes.push(format!("{scc} assigns no UID: set runAsUser too, unless the image has a numeric user other than root."));
    }
    Some(proposal)
}

/// Returns the edits that remove what the SCC refuses. There are none for a volume, which needs a
/// replacement, or for a field that is not in the template.
fn removals(
    target: &Target,
    pod: &Value,
    sccs: &Sccs<'_>,
    remedy: &SccRemedy<'_>,
) -> Option<Vec<FieldEdit>> {
    let declared = PrivilegeField::all(pod);
    let is_removable = |refused: &Privilege| {
        !matches!(refused, Privilege::Volume(_))
            && declared.iter().any(|field| field.privilege == *refused)
    };
    if !remedy.refused.iter().all(is_removable) {
        return None;
    }
    let is_refused = |privilege: &Privilege| sccs.forbids(remedy.scc.name, privilege);
    let mut pod = pod.clone();
    let mut edits = Vec::<FieldEdit>::new();
    // Removing the user of a container uncovers that of the pod.
    while let Some(PrivilegeField { privilege, path }) = PrivilegeField::all(&pod)
        .into_iter()
        .find(|field| is_refused(&field.privilege))
    {
        let mut kept = texts(path.get(&pod)?);
        kept.retain(|name| !is_refused(&Privilege::Capability((*name).into())));
        let edit = match privilege {
            Privilege::Capability(_) if !kept.is_empty() => set(path, kept),
            _ => remove(path),
        };
        edit.apply(&mut pod).ok()?;
        let path = FieldPath([template::path(&target.object.kind).0, edit.path.0].concat());
        edits.push(FieldEdit { path, op: edit.op });
    }
    Some(edits)
}

fn role_binding(namespace: &str, account: &str, scc: &str) -> Value {
    json!({
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "RoleBinding",
        "metadata": {"name": format!("{account}-scc-{scc}"), "namespace": namespace},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": format!("{ROLE_PREFIX}{scc}")},
        "subjects": [{"kind": "ServiceAccount", "name": account, "namespace": namespace}],
    })
}
