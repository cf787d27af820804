//! Grants the one file mode, capability or permission that a container was refused.

use serde_json::json;

use super::{Case, Remedy, files::Mounted, nth, user};
use crate::{
    domain::{edit::FieldPath, json::items},
    fix::edits::target::{append, set},
    insight::diagnosis::causes,
};

const UNPRIVILEGED_PORT_START: &str = "net.ipv4.ip_unprivileged_port_start";
/// Capabilities that reach beyond the container, so that the user has to choose to grant them.
const FAR_REACHING: [&str; 3] = ["NET_ADMIN", "SYS_TIME", "MKNOD"];

pub(super) fn executable(case: &Case<'_>) -> Option<Vec<Remedy>> {
    add_mode(case, 0o555, "executable")
}

pub(super) fn readable(case: &Case<'_>) -> Option<Vec<Remedy>> {
    add_mode(case, 0o444, "readable")
}

/// Adds bits to the mode of a volume's files.
fn add_mode(case: &Case<'_>, bits: i64, adjective: &str) -> Option<Vec<Remedy>> {
    let mounted = Mounted::of(case)?;
    let source = mounted.source()?;
    let spec = &mounted.volume[source];
    let path = mounted.volume_path.clone().keys(&[source]);
    let default = (
        path.clone().keys(&["defaultMode"]),
        spec["defaultMode"].as_i64().unwrap_or(0o644),
    );
    let own = items(&spec["items"])
        .iter()
        .enumerate()
        .filter_map(|(index, item)| {
            let path = nth(path.clone().keys(&["items"]), index).keys(&["mode"]);
            Some((path, item["mode"].as_i64()?))
        });
    let lacking = std::iter::once(default)
        .chain(own)
        .filter(|(_, mode)| mode & bits != bits);
    let (paths, modes): (Vec<_>, Vec<_>) = lacking.map(|(path, mode)| (path, mode | bits)).unzip();
    let mode = *modes.first()?;
    let edits = paths
        .into_iter()
        .zip(modes)
        .map(|(path, mode)| set(path, mode));
    let summary = format!("Make the files of {} {adjective}", case.fact("volume")?);
    let note =
        format!("{mode} is 0{mode:o} in octal. The mode applies to every user in the container.");
    Some(vec![Remedy::new(summary, edits.collect()).noting(note)])
}

/// Runs a container that changes owners as root. That is settled only for an init container.
pub(super) fn chown(case: &Case<'_>) -> Option<Vec<Remedy>> {
    if case.fact("rootless_scc").is_some() {
        return None;
    }
    let container = case.container()?;
    let field = |key: &str| container.field(&["securityContext", key]);
    let mut edits = vec![set(field("runAsUser"), 0)];
    let of_pod = case.target.pod_field(&["securityContext", "runAsNonRoot"]);
    if [field("runAsNonRoot"), of_pod]
        .iter()
        .any(|path| *case.target.at(path) == true)
    {
        edits.push(set(field("runAsNonRoot"), false));
    }
    if !items(&container.spec["securityContext"]["capabilities"]["drop"]).is_empty() {
        edits.push(append(field("capabilities").keys(&["add"]), "CHOWN"));
    }
    let init = items(case.target.at(&case.target.pod_field(&["initContainers"])));
    let is_init = init.iter().any(|other| other["name"] == container.name);
    let summary = format!("Run {} as root", case.target.label(container.name));
    Some(vec![Remedy::new(summary, edits).open_if(!is_init)])
}

pub(super) fn capability(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let container = case.container()?;
    let capability = match case.fact("capability") {
        Some(capability) => capability,
        // Only root can use a capability that is added.
        None if case.cause.runbook == causes::ENTRYPOINT_CANNOT_SWITCH_USER
            && user::declared(case, "runAsUser").is_none_or(|uid| uid == 0)
            && !items(&container.spec["securityContext"]["capabilities"]["drop"]).is_empty() =>
        {
            "SETUID"
        }
        None => return None,
    };
    let path = container.field(&["securityContext", "capabilities", "add"]);
    // A program that changes the owner of its files or its group goes on to change its user.
    let needed = match capability {
        "CHOWN" | "SETGID" | "SETUID" => vec!["CHOWN", "SETGID", "SETUID"],
        other => vec![other],
    };
    let edits = needed
        .iter()
        .map(|name| append(path.clone(), *name))
        .collect();
    let summary = format!(
        "Give {} {}",
        case.target.label(container.name),
        needed.join(", ")
    );
    Some(vec![
        Remedy::new(summary, edits).open_if(FAR_REACHING.contains(&capability)),
    ])
}

/// Lets any user of the pod bind a low port. An added capability would not reach a user but root.
pub(super) fn low_port(case: &Case<'_>) -> Option<Vec<Remedy>> {
    if *case.target.at(&case.target.pod_field(&["hostNetwork"])) == true {
        return None;
    }
    let sysctls = case.target.pod_field(&["securityContext", "sysctls"]);
    let edit = append(
        sysctls,
        json!({"name": UNPRIVILEGED_PORT_START, "value": "0"}),
    );
    let summary = format!("Let {} bind ports below 1024", case.target.name());
    let note = "The sysctl is a safe one, and applies only to this pod. A port above 1023 in the program's configuration works too.";
    Some(vec![Remedy::new(summary, vec![edit]).noting(note)])
}

pub(super) fn token(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let edit = set(
        case.target.pod_field(&["automountServiceAccountToken"]),
        true,
    );
    let summary = format!("Mount the ServiceAccount token in {}", case.target.name());
    Some(vec![Remedy::new(summary, vec![edit])])
}

/// Corrects the name or the namespace of a binding's subject. If a pod runs as that subject, adding
/// another one is offered too.
pub(super) fn subject(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let name = case.fact("service_account")?;
    let home = case.fact("home")?;
    let bound = case.fact("bound")?;
    let bound_in = case.fact("bound_in")?;
    let index = items(&case.target.manifest["subjects"])
        .iter()
        .position(|subject| {
            let namespace = subject["namespace"]
                .as_str()
                .unwrap_or(&case.target.object.key.namespace);
            subject["kind"] == "ServiceAccount" && subject["name"] == bound && namespace == bound_in
        })?;
    let (key, value) = if bound_in == home {
        ("name", name)
    } else {
        ("namespace", home)
    };
    let edit = set(nth(FieldPath::of(&["subjects"]), index).keys(&[key]), value);
    let summary = format!(
        "Set the {key} of the subject of {} to {value}",
        case.fact("binding")?
    );
    let note = format!("ServiceAccount {bound_in}/{bound}, if it exists, loses the role.");
    let mut changes = vec![Remedy::new(summary, vec![edit]).noting(note)];
    let mut pods = case.inventory.pods.in_namespace(bound_in);
    if pods.any(|pod| pod.spec.service_account_name() == bound) {
        let subject = json!({"kind": "ServiceAccount", "name": name, "namespace": home});
        changes.push(Remedy::new(
            format!(
                "Add ServiceAccount {home}/{name} to {}",
                case.fact("binding")?
            ),
            vec![append(FieldPath::of(&["subjects"]), subject)],
        ));
    }
    Some(changes)
}

/// Runs a pod as the ServiceAccount that has the permission.
pub(super) fn account(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let bound = case.fact("bound")?;
    let edit = set(case.target.pod_field(&["serviceAccountName"]), bound);
    let summary = format!("Run {} as ServiceAccount {bound}", case.target.name());
    Some(vec![Remedy::new(summary, vec![edit])])
}

/// Adds a rule for exactly the denied request. The user has to choose any but a plain read.
pub(super) fn permission(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let verb = case.fact("verb")?;
    let resource = case.fact("resource")?;
    let group = case.fact("group")?.trim_matches('"');
    let rule = json!({"apiGroups": [group], "resources": [resource], "verbs": [verb]});
    let is_plain_read = matches!(verb, "get" | "list" | "watch")
        && resource != "secrets"
        && !resource.contains('/');
    let summary = format!("Allow {verb} on {resource} in {}", case.fact("role")?);
    let change = Remedy::new(summary, vec![append(FieldPath::of(&["rules"]), rule)])
        .noting("Every subject that is bound to the role gets this permission.");
    Some(vec![change.open_if(!is_plain_read)])
}
