//! The simulated Proxmox VE: one host, or a cluster of two, with containers and VMs. It follows the
//! real API's formats and privileges, runs tasks that take time, and reports errors in the reason
//! phrase.

mod account;
mod action;
mod condition;
mod ending;
mod fault;
mod guest;
mod hardware;
mod host;
mod node;
mod outage;
mod quirk;
mod release;
mod request;
mod response;
mod setup;
mod storage;
mod task;
mod traffic;
mod volume;
mod vzdump;

use std::{collections::BTreeMap, time::Duration};

use axum::{
    body::Bytes,
    http::{HeaderMap, HeaderValue, Method, Uri, header},
    response::Response,
};
use serde_json::{Value, json};

use super::state::Lab;
use account::{AUTH_FAILURE_DELAY, TicketKey};
use action::GuestAction;
use guest::Guest;
use request::PveRequest;
use response::{PveError, PveResult, bare, success};
use setup::LOCAL_NODE;

pub use account::Account;
pub(super) use account::USER;
pub(super) use host::Host;
pub use release::Release;
pub use setup::Setup;

/// Time after which an idle connection is closed.
pub(super) const IDLE: Duration = Duration::from_secs(5);

/// Handles a request.
pub(super) async fn handle(
    lab: &Lab,
    (method, uri): (Method, Uri),
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let (release, generation, is_upgraded) = {
        let host = lock(lab);
        let is_upgraded = host.faults.is_upgraded();
        (host.setup().release, host.ticket_generation, is_upgraded)
    };
    let format = release.format(is_upgraded);
    let key = TicketKey {
        secret: &lab.secret,
        generation,
    };
    let path: Vec<&str> = uri
        .path()
        .split('/')
        .filter(|step| !step.is_empty())
        .collect();
    let path = match check_transport(&method, &headers, &path) {
        Ok(path) => path,
        // The real server also sends this text as a plain body. The lab omits it.
        Err((code, phrase)) => return bare(code, &phrase),
    };
    if drops(&mut lock(lab), &method, path) {
        return outage::dropped(path);
    }
    let outage = lab.proxmox_outage();
    if let Some((kind, left)) = &outage
        && let Some(failing) = outage::outage_response(kind, *left, format, path).await
    {
        return failing;
    }
    let parameters = parameters(&uri, &headers, &body);
    if (method == Method::POST, path) == (true, &["access", "ticket"]) {
        return match account::log_in(key, release, &parameters) {
            Ok(ticket) => success(&ticket, None),
            Err(err) => {
                tokio::time::sleep(AUTH_FAILURE_DELAY).await;
                err.to_response(format)
            }
        };
    }
    let Some(mut login) = account::authenticate(&headers, key, method != Method::GET) else {
        // This response also closes the connection.
        tokio::time::sleep(AUTH_FAILURE_DELAY).await;
        return bare(401, account::auth_failure_reason(&headers, is_upgraded));
    };
    let is_on = |name: &str| outage.as_ref().is_some_and(|(kind, _)| kind == name);
    if is_on("403") {
        login.account = Account::Nobody;
    }
    if let Some((code, phrase)) = body_error(&method, &headers, &body) {
        return bare(code, &phrase);
    }
    let delay = lock(lab).delay(path);
    if let Some(delay) = delay {
        tokio::time::sleep(delay).await;
    }
    let mut host = lock(lab);
    let request = PveRequest {
        method: &method,
        login,
        release,
        parameters,
        now: jiff::Timestamp::now().as_second(),
        began: host.began(),
        faults: host.faults.clone(),
    };
    host.finish_due_tasks(request.now);
    match route(&mut host, &request, path) {
        Ok(_) if is_on("lost") && method != Method::GET => response::truncated(),
        Ok((data, total)) => success(&data, total),
        Err(err) => err.to_response(format),
    }
}

/// Counts a request, and returns whether the host drops it.
fn drops(host: &mut Host, method: &Method, path: &[&str]) -> bool {
    host.traffic.record(format!("{method} /{}", path.join("/")));
    host.faults.host.contains(&fault::HostFault::Busy) && host.traffic.is_due_to_drop()
}

/// Locks the host's state.
pub(super) fn lock(lab: &Lab) -> std::sync::MutexGuard<'_, Host> {
    lab.pve
        .lock()
        .unwrap_or_else(std::sync::PoisonError::into_inner)
}

/// Runs the checks that precede authentication. Returns the path below `/api2/json`.
fn check_transport<'p>(
    method: &Method,
    headers: &HeaderMap,
    path: &'p [&'p str],
) -> Result<&'p [&'p str], (u16, String)> {
    if !matches!(method.as_str(), "GET" | "POST" | "PUT" | "DELETE") {
        return Err((501, format!("method '{method}' not available")));
    }
    if headers.contains_key(header::TRANSFER_ENCODING) {
        return Err((501, "chunked transfer encoding not supported".into()));
    }
    match path {
        ["api2", "json", rest @ ..] => Ok(rest),
        ["api2", ..] => Err((501, format!("no formatter for uri /{}", path.join("/")))),
        _ => Err((500, format!("no such file '/{}'", path.join("/")))),
    }
}

/// Returns the status and message if the request body is rejected.
fn body_error(method: &Method, headers: &HeaderMap, body: &Bytes) -> Option<(u16, String)> {
    if body.is_empty() {
        return None;
    }
    if matches!(method.as_str(), "GET" | "DELETE") {
        return Some((501, format!("Unexpected content for method '{method}'")));
    }
    let kind = headers
        .get(header::CONTENT_TYPE)
        .map_or(&b""[..], HeaderValue::as_bytes);
    let known = kind.is_empty()
        || kind.starts_with(b"application/x-www-form-urlencoded")
        || kind.starts_with(b"application/json");
    (!known).then(|| (506, "content type not supported".into()))
}

fn parameters(uri: &Uri, headers: &HeaderMap, body: &Bytes) -> BTreeMap<String, String> {
    let json = headers
        .get(header::CONTENT_TYPE)
        .is_some_and(|kind| kind.as_bytes().starts_with(b"application/json"));
    let mut out: BTreeMap<String, String> = if json {
        serde_json::from_slice::<BTreeMap<String, Value>>(body)
            .unwrap_or_default()
            .into_iter()
            .map(|(name, value)| match value {
                Value::String(text) => (name, text),
                Value::Bool(yes) => (name, i32::from(yes).to_string()),
                other => (name, other.to_string()),
            })
            .collect()
    } else {
        url::form_urlencoded::parse(body).into_owned().collect()
    };
    let query = uri.query().unwrap_or_default();
    out.extend(url::form_urlencoded::parse(query.as_bytes()).into_owned());
    out.remove("_dc");
    out
}

/// Routes a request. Returns the data and, for paged lists, the total count.
fn route(
    host: &mut Host,
    request: &PveRequest<'_>,
    path: &[&str],
) -> Result<(Value, Option<usize>), PveError> {
    let plain = |data: Value| Ok((data, None));
    if request.method == Method::GET {
        match path {
            ["version"] => return plain(request.version()),
            ["access", "permissions"] => return plain(permissions(request)),
            ["nodes"] => {
                return plain(host.nodes().iter().map(|node| node.row(request)).collect());
            }
            ["storage", rest @ ..] => return plain(vzdump::storage_config(request, rest)?),
            ["cluster", "status"] => {
                request.require("/", "Sys.Audit")?;
                return plain(host.members());
            }
            ["cluster", "resources"] => return plain(host.resources(request)?),
            ["cluster", "tasks"] => return plain(host.recent_tasks(request)),
            _ => {}
        }
    }
    match path {
        ["nodes", name, rest @ ..] if !rest.is_empty() => {
            let Some(node) = host.nodes().iter().find(|node| node.name == *name) else {
                return Err(PveError::new(
                    500,
                    format!(
                        "hostname lookup '{name}' failed - failed to get address info for: {name}: Name or service not known"
                    ),
                ));
            };
            route_node(host, request, node, rest)
        }
        other => Err(PveError::not_implemented(request.method, other)),
    }
}

fn permissions(request: &PveRequest<'_>) -> Value {
    let acl = request
        .login
        .account
        .acl(request.release, &request.faults.granted);
    let mut paths = match request.parameter("path") {
        None => acl.permissions(),
        Some(path) => json!({path: acl.privileges_on(path)}),
    };
    let per_path = paths
        .as_object_mut()
        .into_iter()
        .flat_map(|paths| paths.values_mut());
    for privileges in per_path.filter_map(Value::as_object_mut) {
        privileges.retain(|privilege, _| !request.faults.revoked.contains(privilege));
    }
    paths
}

fn route_node(
    host: &mut Host,
    request: &PveRequest<'_>,
    node: &node::Node,
    rest: &[&str],
) -> Result<(Value, Option<usize>), PveError> {
    let reads = request.method == Method::GET;
    let plain = |data: Value| Ok((data, None));
    // Privileges are checked before the node's reachability.
    match rest {
        ["status"] => request.require(&format!("/nodes/{}", node.name), "Sys.Audit")?,
        ["lxc" | "qemu", id, below @ ..] => authorize_guest(request, id, below)?,
        _ => {}
    }
    if !node.online {
        return Err(PveError::proxy_failed(595, "No route to host"));
    }
    match rest {
        ["status"] if reads => plain(node::status(request)),
        ["disks", below @ ..] if reads => plain(hardware::disks(request, below)?),
        ["apt", below @ ..] if reads => plain(hardware::apt(request, below)?),
        ["tasks"] if reads => Ok(host.tasks(request)),
        ["tasks", upid, leaf] if reads => host.task(request, upid, leaf),
        ["storage", below @ ..] if reads => plain(storage::route(request, host.guests(), below)?),
        ["vzdump", below @ ..] => plain(vzdump::route(host, request, below)?),
        [kind @ ("lxc" | "qemu")] if reads => plain(host.list(request, node.name, kind)),
        [kind @ ("lxc" | "qemu"), id, below @ ..] => {
            plain(route_guest(host, request, kind, id, below)?)
        }
        other => Err(PveError::not_implemented(request.method, other)),
    }
}

/// Checks the privilege first, so that a client without it cannot learn whether the guest exists.
fn authorize_guest(request: &PveRequest<'_>, id: &str, rest: &[&str]) -> Result<(), PveError> {
    let privilege = match parse_action(request, rest)? {
        Some(action) => action.privilege(),
        None if rest.first() == Some(&"agent") => request.release.agent_privilege(),
        None => "VM.Audit",
    };
    request.require(&format!("/vms/{id}"), privilege)
}

fn route_guest(
    host: &mut Host,
    request: &PveRequest<'_>,
    kind: &str,
    id: &str,
    rest: &[&str],
) -> PveResult {
    if !matches!(id.parse(), Ok(100..=999_999_999_u32)) {
        return Err(PveError::parameter(
            "vmid",
            "invalid format - value does not look like a valid VM ID\n",
        ));
    }
    let Some(guest) = host.guest(LOCAL_NODE, kind, id) else {
        let folder = if kind == "lxc" { "lxc" } else { "qemu-server" };
        return Err(PveError::new(
            500,
            format!("Configuration file 'nodes/{LOCAL_NODE}/{folder}/{id}.conf' does not exist"),
        ));
    };
    let Some(action) = parse_action(request, rest)? else {
        return read_guest(guest, request, rest);
    };
    action.check(request, guest)?;
    if guest.kind == "qemu" && matches!(action, GuestAction::Rollback { start: true, .. }) {
        request.require(&format!("/vms/{id}"), "VM.PowerMgmt")?;
    }
    if let Some(message) = action.immediate_error(guest) {
        return Err(PveError::new(500, message));
    }
    let id = guest.id;
    Ok(json!(host.start_task(
        id,
        action,
        &request.login.user,
        request.now
    )))
}

/// Returns the action that the request asks for, or `None` for a read.
fn parse_action(request: &PveRequest<'_>, rest: &[&str]) -> Result<Option<GuestAction>, PveError> {
    if request.method == Method::GET {
        return Ok(None);
    }
    Ok(Some(match (request.method.as_str(), rest) {
        ("POST", ["status", "start"]) => GuestAction::Start,
        ("POST", ["status", "shutdown"]) => GuestAction::Shutdown,
        ("POST", ["status", "stop"]) => GuestAction::Stop {
            overrules_shutdown: request.parameter("overrule-shutdown") == Some("1"),
        },
        ("POST", ["status", "reboot"]) => GuestAction::Reboot,
        ("POST", ["status", "resume"]) => GuestAction::Resume,
        ("POST", ["snapshot"]) => {
            GuestAction::Snapshot(request.parameter("snapname").unwrap_or_default().to_owned())
        }
        ("POST", ["snapshot", name, "rollback"]) => GuestAction::Rollback {
            name: (*name).to_owned(),
            start: request.parameter("start") == Some("1"),
        },
        ("DELETE", ["snapshot", name]) => GuestAction::DeleteSnapshot((*name).to_owned()),
        _ => return Err(PveError::not_implemented(request.method, rest)),
    }))
}

fn read_guest(guest: &Guest, request: &PveRequest<'_>, rest: &[&str]) -> PveResult {
    match rest {
        ["status", "current"] => Ok(guest.current(request.release, request.now)),
        ["config"] => Ok(guest.listed_config(request.parameter("current") == Some("1"))),
        ["pending"] => Ok(guest.pending_rows()),
        ["interfaces"] if guest.kind == "lxc" => {
            Ok(guest.interfaces(request.release.format(request.faults.is_upgraded())))
        }
        ["agent", "network-get-interfaces"] if guest.kind == "qemu" => {
            if guest.since.is_none() {
                return Err(PveError::new(
                    500,
                    format!("VM {} is not running", guest.id),
                ));
            }
            if guest.condition.lacks_agent {
                return Err(PveError::new(500, "QEMU guest agent is not running"));
            }
            Ok(guest.agent_interfaces())
        }
        ["snapshot"] => Ok(guest.snapshot_rows()),
        ["snapshot", name, "config"] => match guest.snapshot(name) {
            Some(snapshot) => {
                let mut config = guest.config_at(snapshot.at);
                config["snaptime"] = json!(snapshot.at);
                Ok(config)
            }
            None => Err(PveError::new(
                500,
                format!("snapshot '{name}' does not exist"),
            )),
        },
        ["feature"] if request.parameter("feature") == Some("snapshot") => {
            Ok(json!({"hasFeature": i32::from(guest.has_snapshot_feature())}))
        }
        _ => Err(PveError::not_implemented(request.method, rest)),
    }
}
