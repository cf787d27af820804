//! Finds the inventories of a checkout, and reads them.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    rc::Rc,
};

use serde_json::Value;

use super::{
    files::{File, Files, INVENTORY_DIRS, Position, extension, is_foreign},
    host::Host,
    ini,
    inventory::Inventory,
    variable::Variable,
    variable_files::VariableFiles,
};
use crate::domain::{AnsibleSources, edit::FieldPath};

/// Returns the hosts of all inventories and the guests in their variables. Records what was read and what
/// could not be.
pub(super) fn hosts(files: &Files, sources: &mut AnsibleSources) -> (Vec<Host>, Vec<Host>) {
    let mut inventories: BTreeMap<PathBuf, Inventory> = BTreeMap::new();
    for name in candidates(files) {
        let dir = Path::new(&name).parent().unwrap_or(Path::new(""));
        let inventory = inventories.entry(dir.into()).or_default();
        let file = files.read(&name).map_err(|err| err.to_string());
        match file.and_then(|file| inventory.read(&file)) {
            Ok(true) => {
                inventory.record_file(&name);
                sources.inventories.push(name);
            }
            Ok(false) => {}
            Err(reason) => sources.gaps.push(format!("{name}: {reason}")),
        }
    }
    let mut hosts = Vec::new();
    let mut listed = Vec::new();
    for (dir, inventory) in &inventories {
        let mut reader = VariableFiles::new(files, dir, &mut sources.gaps);
        hosts.extend(inventory.hosts(&mut reader));
        listed.extend(inventory.listed_guests(&mut reader));
    }
    (hosts, listed)
}

/// Returns the inventories of an `ansible.cfg`, as it names them.
pub(super) fn configured(config: &File) -> Vec<&str> {
    let settings = config.text.lines().filter_map(|line| line.split_once('='));
    let lists = settings.filter(|(key, _)| key.trim() == "inventory");
    let sources = lists.flat_map(|(_, list)| list.split(',')).map(str::trim);
    sources.filter(|source| !source.is_empty()).collect()
}

/// Returns the files that an `ansible.cfg` names as inventories, and those that are named like one.
fn candidates(files: &Files) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for name in files.names().filter(|name| !is_foreign(name)) {
        let path = Path::new(name);
        let stem = path.file_stem().unwrap_or_default();
        if path.ends_with("ansible.cfg") {
            let Ok(config) = files.read(name) else {
                continue;
            };
            for source in configured(&config) {
                found.extend(files.at(&path.with_file_name(source)));
            }
        } else if stem == "hosts"
            || stem == "inventory"
            || name.split('/').any(|part| INVENTORY_DIRS.contains(&part))
        {
            found.insert(name.to_owned());
        }
    }
    found.retain(|name| {
        let is_variables = |part: &str| matches!(part, "group_vars" | "host_vars");
        matches!(extension(name), "" | "ini" | "yml" | "yaml" | "json" | "py")
            && !name.split('/').any(is_variables)
    });
    found
}

impl Inventory {
    /// Adds a file. Returns whether it is an inventory, or the reason why its hosts are not known.
    fn read(&mut self, file: &Rc<File>) -> Result<bool, String> {
        let text = &file.text;
        let has_line = |start: &str| {
            text.lines()
                .any(|line| line.trim_start().starts_with(start))
        };
        if text.starts_with("$ANSIBLE_VAULT") {
            return Err("it is encrypted".into());
        }
        if text.starts_with("#!") || extension(&file.name) == "py" {
            // Ansible calls an inventory script with this option.
            return if text.contains("--list") {
                Err("it is an inventory script, which is not run".into())
            } else {
                Ok(false)
            };
        }
        let is_ini = matches!(extension(&file.name), "" | "ini");
        match file.document() {
            Ok(document) if document.is_object() && (!is_ini || has_line("hosts:")) => {
                self.read_yaml(file, &document)
            }
            _ if is_ini => {
                // other files have such names too, such as a copy of /etc/hosts
                let is_inventory = has_line("[") || text.contains("ansible_");
                if is_inventory {
                    ini::read(file, self).map_err(|err| err.to_string())?;
                }
                Ok(is_inventory)
            }
            Err(err) if text.contains("hosts:") && !has_line("apiVersion:") => Err(err.to_string()),
            _ => Ok(false),
        }
    }

    fn read_yaml(&mut self, file: &Rc<File>, document: &Value) -> Result<bool, String> {
        match document["plugin"].as_str() {
            // it only groups the hosts of other files
            Some(plugin) if plugin.ends_with("constructed") => return Ok(false),
            Some(plugin) => return Err(format!("its hosts come from the plugin {plugin}")),
            None => {}
        }
        let root = Position::Field(file.clone(), FieldPath::default());
        let groups = Variable::all_in(document, &root);
        let has_members = |group: &Variable| {
            group.value["hosts"].is_object() || group.value["children"].is_object()
        };
        let is_inventory = groups.iter().any(has_members);
        if is_inventory {
            groups.iter().for_each(|group| self.read_group(group));
        }
        Ok(is_inventory)
    }

    fn read_group(&mut self, group: &Variable) {
        let part = |key: &str| Variable::all_in(&group.value[key], &group.at.child(key));
        self.add_group_variables(&group.name, part("vars"));
        for host in part("hosts") {
            let variables = Variable::all_in(&host.value, &host.at);
            self.add_hosts(&group.name, &host.name, &host.at, &variables);
        }
        for child in part("children") {
            self.add_child(&group.name, &child.name);
            self.read_group(&child);
        }
    }
}
