//! Guests that a variable lists, for a role that creates them. They are no hosts, so no play runs on them.

use serde_json::Value;

use super::{
    host::{Host, is_of_other_guest},
    variable::{Meaning, Variable, names_guests, scalar},
};

/// Returns the guests in the variables of one host or group. `shared` are those of the group `all`.
pub(super) fn guests(variables: &[Variable], shared: &[Variable]) -> Vec<Host> {
    let scope = Vec::from_iter(variables.iter().chain(shared));
    let mut found = Vec::new();
    for variable in variables {
        collect(variable, false, &scope, &mut found);
    }
    found
}

/// `is_listed` says that the variable is in one whose name says that it holds guests.
fn collect(variable: &Variable, is_listed: bool, scope: &[&Variable], found: &mut Vec<Host>) {
    let children = match &variable.value {
        Value::Object(_) => Variable::all_in(&variable.value, &variable.at),
        Value::Array(_) => variable.items(),
        _ => return,
    };
    // The key of a guest may be any word, such as `backup`.
    if !is_listed && is_of_other_guest(&variable.name) {
        return;
    }
    let holds_guests = names_guests(&variable.name);
    let before = found.len();
    // A mapping with `node` or `cores` may still only have the defaults for the guests in it.
    for child in &children {
        collect(child, holds_guests, scope, found);
    }
    if found.len() == before {
        found.extend(guest(variable, &children, is_listed, scope));
    }
}

/// Reads a mapping as a guest, if it has a VMID. In a list of guests, a name and a size will do.
fn guest(
    entry: &Variable,
    fields: &[Variable],
    is_listed: bool,
    scope: &[&Variable],
) -> Option<Host> {
    let mut fields: Vec<Variable> = fields.iter().flat_map(Variable::flattened).collect();
    for field in &mut fields {
        if is_listed && field.name == "id" {
            field.name = "vmid".into();
        }
        if let Some(text) = field.text_among(scope.iter().copied()) {
            field.value = text.into();
        }
    }
    let meanings = || fields.iter().filter_map(|field| Meaning::of(&field.name));
    let has_id = fields
        .iter()
        .any(|field| !field.name.contains('.') && Meaning::of(&field.name) == Some(Meaning::Id));
    let has_size = meanings().any(|meaning| matches!(meaning, Meaning::Size(..)));
    let key_is_id = is_listed && entry.value.is_object() && entry.name.parse::<u32>().is_ok();
    let text = |key: &str| scalar(&entry.value[key]);
    let name = text("hostname").or_else(|| text("name"));
    if !(has_id || key_is_id || is_listed && has_size) {
        return None;
    }
    if key_is_id && !has_id {
        fields.push(Variable {
            name: "vmid".into(),
            value: entry.name.as_str().into(),
            at: entry.at.clone(),
        });
    }
    let name = name.or_else(|| Some(entry.name.clone()).filter(|key| !key.is_empty()));
    let variables = fields.into_iter().map(|field| (0, field)).collect();
    let name = name.unwrap_or_else(|| "a listed guest".into());
    Some(Host::new(name, entry.at.clone(), Vec::new(), variables, 0))
}
