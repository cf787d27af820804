//! Reads an inventory in the INI format.

use std::rc::Rc;

use super::{
    files::{File, Position},
    inventory::Inventory,
    variable::Variable,
};

/// A line that is not valid in its section.
#[derive(Debug, thiserror::Error)]
#[error("line {line}: expected {expected}")]
pub(super) struct IniError {
    line: usize,
    expected: &'static str,
}

/// Adds the hosts and groups of a file to an inventory.
pub(super) fn read(file: &Rc<File>, inventory: &mut Inventory) -> Result<(), IniError> {
    let mut group = "ungrouped";
    let mut section = "hosts";
    for (line, text) in (1..).zip(file.text.lines().map(str::trim)) {
        if text.is_empty() || text.starts_with(['#', ';']) {
            continue;
        }
        let at = Position::Line(file.clone(), line);
        let error = |expected| IniError { line, expected };
        if let Some((heading, _)) = text.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            (group, section) = heading.split_once(':').unwrap_or((heading, "hosts"));
            continue;
        }
        let assignment = |text: &str| {
            let (name, value) = text.split_once('=')?;
            Some(Variable {
                name: name.trim().into(),
                value: value.trim().trim_matches(['"', '\'']).into(),
                at: at.clone(),
            })
        };
        if section == "vars" {
            let variable = assignment(text).ok_or_else(|| error("NAME=VALUE"))?;
            inventory.add_group_variables(group, vec![variable]);
            continue;
        }
        let words = shlex::split(text).ok_or_else(|| error("a closing quote"))?;
        let Some((name, rest)) = words.split_first() else {
            continue;
        };
        if section == "children" {
            inventory.add_child(group, name);
            continue;
        }
        let variables: Option<Vec<_>> = rest.iter().map(|word| assignment(word)).collect();
        let variables = variables.ok_or_else(|| error("NAME=VALUE after the host"))?;
        inventory.add_hosts(group, name, &at, &variables);
    }
    Ok(())
}
