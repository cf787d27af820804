//! Finds new objects that the checkout already declares.

use serde_json::Value;

use super::{ScaffoldError, Site, ingress::hosts_of, kinds};
use crate::{
    domain::{
        Declared, group_of,
        json::{items, text},
    },
    gate::new_files::NewFile,
    yaml,
};

/// The most duplicates that an error lists.
const MAX_LISTED: usize = 5;

/// Parses the objects in the files.
pub(super) fn objects_in(files: &[NewFile]) -> Result<Vec<Value>, ScaffoldError> {
    let mut objects = Vec::new();
    for file in files {
        match yaml::documents(&file.text) {
            (documents, None) => objects.extend(documents),
            (_, Some(err)) => return Err(err.into()),
        }
    }
    Ok(objects)
}

/// Fails if the checkout declares one of the objects, or serves one of their hosts. Two Applications
/// would overwrite each other's version.
pub(super) fn refuse(
    site: Site<'_>,
    objects: &[Value],
    default_namespace: &str,
    notes: &mut Vec<String>,
) -> Result<(), ScaffoldError> {
    let mut found = Vec::new();
    for object in objects {
        let kind = text(&object["kind"]);
        let name = text(&object["metadata"]["name"]);
        let namespace = object["metadata"]["namespace"].as_str();
        let namespace = namespace.unwrap_or(default_namespace);
        let group = group_of(text(&object["apiVersion"]));
        let same_name = site.checkout.iter().filter(|other| {
            let other_group = group_of(other.text("/apiVersion").unwrap_or_default());
            other.name == name && other.kind() == kind && other_group == group
        });
        for Declared {
            file,
            namespace: other,
            ..
        } in same_name
        {
            // An Application without a namespace goes where the others are.
            if !kinds::of(site, objects, object).namespaced
                || (kind == "Application" && other.is_empty())
            {
                found.push(format!("{kind} {name} in {file}"));
            } else if other == namespace {
                found.push(format!("{kind} {namespace}/{name} in {file}"));
            } else if other.is_empty() {
                notes.push(format!(
                    "{file} also has {kind} {name}, in a namespace that the checkout does not give. It is a duplicate if that is {namespace}."
                ));
            }
        }
        for host in hosts_of(object) {
            let other = site.checkout.iter().find(|other| serves_root(other, host));
            found.extend(other.map(|other| format!("the host {host} in {}", other.origin)));
        }
    }
    found.dedup();
    let more = found.len().saturating_sub(MAX_LISTED);
    found.truncate(MAX_LISTED);
    found.extend((more > 0).then(|| format!("and {more} more")));
    if found.is_empty() {
        Ok(())
    } else {
        Err(ScaffoldError::Duplicates(found))
    }
}

/// Whether an Ingress, a Route or an HTTPRoute serves the path `/` of a host.
fn serves_root(object: &Declared, host: &str) -> bool {
    let is_root = |holder: &Value| matches!(text(&holder["path"]), "" | "/");
    match object.kind() {
        "Route" => object.text("/spec/host") == Some(host) && is_root(&object.manifest["spec"]),
        "Ingress" => object
            .items("/spec/rules")
            .iter()
            .any(|rule| rule["host"] == host && items(&rule["http"]["paths"]).iter().any(is_root)),
        "HTTPRoute" => {
            let is_for_root = |rule: &Value| {
                let matches = items(&rule["matches"]);
                let is_root = |one: &Value| matches!(text(&one["path"]["value"]), "" | "/");
                matches.is_empty() || matches.iter().any(is_root)
            };
            hosts_of(&object.manifest).contains(&host)
                && object.items("/spec/rules").iter().any(is_for_root)
        }
        _ => false,
    }
}
