//! The spec and the status of a container.

use serde_json::{Value, json};

use super::{
    meta::{amounts, port},
    outline::{Entry, between, is_set, take_word},
    times::date,
};

pub(super) fn spec(container: Entry<'_>) -> Value {
    let lines = |key| container.child(key).items().collect::<Vec<_>>();
    let variables = container.child_of(&["Environment", "Environment Variables"]);
    let variables = variables.children().filter(|child| !child.key.is_empty());
    let sources = container.child("Environment Variables from").children();
    let mounts = container.child_of(&["Mounts", "Volume Mounts"]).items();
    let devices = container.child("Devices").items().filter_map(|device| {
        let (path, name) = device.split_once(" from ")?;
        Some(json!({"devicePath": path, "name": name}))
    });
    json!({
        "name": container.key,
        "image": container.get("Image"),
        "command": lines("Command"),
        "args": lines("Args"),
        "ports": ports(container),
        "resources": {
            "limits": amounts(container.child("Limits")),
            "requests": amounts(container.child("Requests")),
        },
        "livenessProbe": container.get("Liveness").map(probe),
        "readinessProbe": container.get("Readiness").map(probe),
        "startupProbe": container.get("Startup").map(probe),
        "env": variables.map(variable).collect::<Vec<_>>(),
        "envFrom": sources.filter_map(variable_source).collect::<Vec<_>>(),
        "volumeMounts": mounts.filter_map(mount).collect::<Vec<_>>(),
        "volumeDevices": devices.collect::<Vec<_>>(),
    })
}

/// Parses `8080/TCP, 53/UDP`. Recent versions add the names: `8080/TCP (http)`.
fn ports(container: Entry<'_>) -> Vec<Value> {
    let number = |text: &str| text.split('/').next()?.trim().parse::<i32>().ok();
    let mut on_host = container
        .child_of(&["Host Port", "Host Ports"])
        .value
        .split(',');
    let own = container.child_of(&["Port", "Ports"]).value.split(',');
    own.filter_map(|text| {
        Some(json!({
            "hostPort": on_host.next().and_then(number),
            "containerPort": number(text)?,
            "protocol": text.split_once('/').map(|(_, rest)| rest.split(' ').next())?,
            "name": between(text, "(", ")"),
        }))
    })
    .collect()
}

/// Parses `http-get http://:80/healthz delay=0s timeout=1s period=10s #success=1 #failure=3`.
fn probe(text: &str) -> Value {
    let (mut action, settings) = text.split_at(text.rfind(" delay=").unwrap_or(text.len()));
    let setting = |name: &str| {
        let value = settings
            .split(' ')
            .find_map(|word| word.strip_prefix(name))?;
        value.trim_end_matches('s').parse::<i32>().ok()
    };
    let mut probe = json!({
        "initialDelaySeconds": setting("delay="),
        "timeoutSeconds": setting("timeout="),
        "periodSeconds": setting("period="),
        "failureThreshold": setting("#failure="),
    });
    let port_of = |address: &str| address.rsplit(':').next().map(port);
    match take_word(&mut action) {
        "http-get" => {
            let (scheme, rest) = action.split_once("://").unwrap_or_default();
            let (address, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
            probe["httpGet"] =
                json!({"scheme": scheme.to_uppercase(), "port": port_of(address), "path": path});
        }
        "tcp-socket" => probe["tcpSocket"] = json!({"port": port_of(action)}),
        "grpc" => {
            let number = port_of(take_word(&mut action)).filter(Value::is_number);
            probe["grpc"] = json!({"port": number});
        }
        "exec" => {
            let command: Vec<_> = action.trim_matches(['[', ']']).split(' ').collect();
            probe["exec"] = json!({"command": command});
        }
        _ => {}
    }
    probe
}

fn variable(entry: Entry<'_>) -> Value {
    let name = entry.key;
    let value = entry.value;
    if let Some(key) = between(value, "<set to the key '", "'") {
        let (field, source) = match between(value, " in secret '", "'") {
            Some(secret) => ("secretKeyRef", Some(secret)),
            None => ("configMapKeyRef", between(value, " of config map '", "'")),
        };
        let reference = json!({"name": source, "key": key, "optional": is_optional(value)});
        return json!({"name": name, "valueFrom": {field: reference}});
    }
    if let Some(path) = between(value, "(v1:", ")") {
        return json!({"name": name, "valueFrom": {"fieldRef": {"fieldPath": path}}});
    }
    json!({"name": name, "value": entry.items().collect::<Vec<_>>().join("\n")})
}

fn is_optional(text: &str) -> bool {
    text.ends_with("Optional: true")
}

/// Parses `settings  ConfigMap  Optional: false`.
fn variable_source(entry: Entry<'_>) -> Option<Value> {
    let mut rest = entry.text;
    let name = take_word(&mut rest);
    let field = match take_word(&mut rest) {
        "ConfigMap" => "configMapRef",
        "Secret" => "secretRef",
        _ => return None,
    };
    Some(json!({field: {"name": name, "optional": is_optional(rest)}}))
}

/// Parses `/data from data (rw,path="db")`.
fn mount(text: &str) -> Option<Value> {
    let (path, mut rest) = text.rsplit_once(" from ")?;
    let name = take_word(&mut rest);
    Some(json!({
        "mountPath": path,
        "name": name,
        "readOnly": rest.starts_with("(ro"),
        "subPath": between(rest, "path=\"", "\""),
    }))
}

/// Returns `None` if the kubelet has not reported on the container.
pub(super) fn status(container: Entry<'_>) -> Option<Value> {
    let current = container.get("State")?;
    Some(json!({
        "name": container.key,
        "image": container.get("Image"),
        "imageID": container.get("Image ID"),
        "ready": container.flag("Ready"),
        "started": current == "Running",
        "restartCount": container.number("Restart Count"),
        "state": state(container.child("State")),
        "lastState": state(container.child("Last State")),
    }))
}

fn state(state: Entry<'_>) -> Value {
    let time = |key| state.get(key).and_then(date);
    let reason = state.get("Reason");
    let message = state
        .children()
        .find_map(|child| child.text.strip_prefix("Message:"));
    let message = message.map(str::trim).filter(|message| is_set(message));
    match state.value {
        "Waiting" => json!({"waiting": {"reason": reason, "message": message}}),
        "Running" => json!({"running": {"startedAt": time("Started")}}),
        "Terminated" => json!({"terminated": {
            "reason": reason,
            "message": message,
            "exitCode": state.number("Exit Code"),
            "signal": state.number("Signal"),
            "startedAt": time("Started"),
            "finishedAt": time("Finished"),
        }}),
        _ => Value::Null,
    }
}
