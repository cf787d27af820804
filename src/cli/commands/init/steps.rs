//! The commands that remain to be run on the servers. `init` itself changes no account or role.

use super::heading;
use crate::{
    config::ProxmoxConfig,
    domain::{Kind, MissingRight, distinct},
    insight::addresses::FoundAddress,
    inventory::MonitoringServer,
    mask::Masked,
    output::print::print_line,
    text::{clean, shell_word},
};

/// The Proxmox VE token that the steps create.
pub(super) const TOKEN_ID: &str = "redbutton@pve!console";
const PROXMOX_USER: &str = "redbutton@pve";

/// Prints the steps. Each is a title and its indented lines.
pub(super) fn print(steps: &[String]) {
    if steps.is_empty() {
        return;
    }
    heading("Steps that remain on the servers");
    for step in steps {
        print_line(&Masked::generated(&format!("\n{step}")));
    }
}

/// The step for a user who may not read everything.
pub(super) fn reader_role(user: &str) -> String {
    // a binding for the anonymous user would open the cluster to everyone
    let is_known = !user.is_empty() && user != "system:anonymous";
    let commands = bind_reader_role(if is_known { user } else { "USER" });
    format!("Kubernetes: have an administrator grant the reader role\n{commands}")
}

/// The step for a user who may read everything, and perhaps much more.
pub(super) fn optional_reader_role() -> String {
    let commands = bind_reader_role("USER");
    format!("Kubernetes, optional: the reader role, for an account that can only read\n{commands}")
}

fn bind_reader_role(user: &str) -> String {
    format!(
        "  redbutton init --role | kubectl apply -f -
  kubectl create clusterrolebinding redbutton-reader --clusterrole=redbutton-reader --user={}",
        shell_word(user)
    )
}

/// `operator` names the ArgoCD resource, if one owns the server. Its operator rewrites all of
/// `argocd-cm`, but leaves further policy files in `argocd-rbac-cm` alone.
pub(super) fn argocd_account(server: Option<&FoundAddress>, operator: Option<&str>) -> String {
    let namespace = shell_word(server.map_or("argocd", |server| &server.key.namespace));
    let host = server.and_then(|server| server.url.split('/').nth(2));
    let host = shell_word(host.unwrap_or("HOST"));
    let is_openshift = server.is_some_and(|server| server.kind == Kind::Route);
    let tool = if is_openshift { "oc" } else { "kubectl" };
    let (object, patch) = match operator {
        Some(name) => (
            format!("argocd {}", shell_word(name)),
            r#"{"spec":{"extraConfig":{"accounts.redbutton":"apiKey"}}}"#,
        ),
        None => (
            "configmap argocd-cm".into(),
            r#"{"data":{"accounts.redbutton":"apiKey"}}"#,
        ),
    };
    let login = if is_openshift && operator.is_some() {
        "--sso --grpc-web   # as a member of the group cluster-admins"
    } else {
        "--grpc-web   # as an administrator"
    };
    format!(
        r#"Argo CD: create an account that can read, and its token
  {tool} -n {namespace} patch {object} --type merge \
    -p '{patch}'
  {tool} -n {namespace} patch configmap argocd-rbac-cm --type merge \
    -p '{{"data":{{"policy.redbutton.csv":"p, redbutton, applications, get, */*, allow"}}}}'
  argocd login {host} {login}
  (umask 077; argocd account generate-token --account redbutton > ~/.argocd-token)
  # To sync and roll back, add the same line with sync; to switch auto-sync, with update.
  # If these objects are in Git, change them there."#
    )
}

pub(super) fn openshift_monitoring(server: MonitoringServer) -> String {
    let command = match server {
        MonitoringServer::Prometheus => "add-cluster-role-to-user cluster-monitoring-view USER",
        MonitoringServer::Alertmanager => {
            "add-role-to-user monitoring-alertmanager-view USER \\\n    --role-namespace openshift-monitoring -n openshift-monitoring"
        }
    };
    format!(
        "{}: a user who is no administrator needs this role\n  oc adm policy {command}",
        server.name()
    )
}

pub(super) fn proxmox_token() -> String {
    format!(
        "Proxmox VE, if you have one: create a token that can read. On a host:
  pveum user add {PROXMOX_USER}
  pveum user token add {PROXMOX_USER} console
{}
{}
  # On this computer, paste the value that `token add` printed, and press Enter and Ctrl-D:
  (umask 077; cat > ~/.pve-token)",
        grant("PVEAuditor", PROXMOX_USER, Some(TOKEN_ID)),
        grant_backups(PROXMOX_USER, Some(TOKEN_ID))
    )
}

/// Returns the step that grants the missing privileges, if any are.
pub(super) fn proxmox_privileges(
    config: &ProxmoxConfig,
    missing: &[MissingRight],
) -> Option<String> {
    // these lines are not masked, and a secret follows an equals sign
    let token = config
        .token_id
        .as_deref()
        .and_then(|id| id.split('=').next());
    let owner = token.and_then(|id| id.split('!').next());
    let user = owner.or(config.username.as_deref())?;
    let lines = missing.iter().map(|right| match right.privilege.as_str() {
        "Datastore.Allocate" => grant_backups(user, token),
        name if name.ends_with(".Audit") => grant("PVEAuditor", user, token),
        name => format!("  # no {name} on {}: {}", clean(&right.path), right.grant()),
    });
    let lines: Vec<String> = distinct(lines).collect();
    let title = format!(
        "Proxmox VE {}: grant the missing privileges. On a host:",
        clean(&config.name)
    );
    (!lines.is_empty()).then(|| format!("{title}\n{}", lines.join("\n")))
}

/// A token has only the privileges that both it and its user have.
fn grant(role: &str, user: &str, token: Option<&str>) -> String {
    let command = format!("  pveum acl modify / --roles {role}");
    let to_user = format!("{command} --users {}", shell_word(user));
    match token {
        Some(token) => format!("{to_user}\n{command} --tokens {}", shell_word(token)),
        None => to_user,
    }
}

fn grant_backups(user: &str, token: Option<&str>) -> String {
    format!(
        "  # Optional: backups are listed only with privileges that can also create, restore and delete
  # them. Grant them on /, because a role on a deeper path replaces PVEAuditor there.
  pveum role add RedbuttonBackups --privs Datastore.AllocateSpace,VM.Backup
{}",
        grant("RedbuttonBackups", user, token)
    )
}
