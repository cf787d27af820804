//! The files of variables that belong to an inventory.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use super::{
    files::{Files, INVENTORY_DIRS, Position, extension},
    variable::Variable,
};
use crate::domain::edit::FieldPath;

/// Reads the `group_vars` and `host_vars` of an inventory, each file once.
pub(super) struct VariableFiles<'a> {
    files: &'a Files,
    /// The directories that may have them. A later one wins.
    bases: Vec<PathBuf>,
    /// The mappings among the defaults of roles, where a table of sizes may be. Their other defaults
    /// do not count, as they apply only to the hosts that get the role.
    pub role_tables: Vec<Variable>,
    known: BTreeMap<PathBuf, Vec<Variable>>,
    gaps: &'a mut Vec<String>,
}

impl<'a> VariableFiles<'a> {
    pub(super) fn new(files: &'a Files, dir: &Path, gaps: &'a mut Vec<String>) -> Self {
        let is_inventories = |dir: &&Path| INVENTORY_DIRS.iter().any(|name| dir.ends_with(name));
        let project = dir.ancestors().find(is_inventories).and_then(Path::parent);
        let project = project.unwrap_or(dir);
        let defaults = files.at(&project.join("roles")).into_iter();
        let defaults = defaults.filter(|name| name.contains("/defaults/"));
        let defaults = defaults.flat_map(|name| variables(files, &name).unwrap_or_default());
        let is_table = |variable: &Variable| {
            let mut entries = variable.value.as_object().into_iter().flatten();
            entries.any(|(_, entry)| entry.is_object())
        };
        let mut bases: Vec<PathBuf> = vec![dir.into(), project.into(), project.join("playbooks")];
        bases.dedup();
        Self {
            files,
            bases,
            role_tables: defaults.filter(is_table).collect(),
            known: BTreeMap::new(),
            gaps,
        }
    }

    /// Returns the variables of a group or a host, from `NAME.yml` or the files in `NAME/`.
    pub(super) fn of(&mut self, kind: &str, name: &str) -> Vec<Variable> {
        let key = Path::new(kind).join(name);
        if let Some(known) = self.known.get(&key) {
            return known.clone();
        }
        let mut found = Vec::new();
        for base in &self.bases {
            let paths = ["", ".yml", ".yaml", ".json"].map(|end| format!("{kind}/{name}{end}"));
            for file in paths
                .iter()
                .flat_map(|path| self.files.at(&base.join(path)))
            {
                match variables(self.files, &file) {
                    Ok(variables) => found.extend(variables),
                    Err(_) if !matches!(extension(&file), "yml" | "yaml" | "json") => {}
                    Err(reason) => self.gaps.push(format!("{file}: {reason}")),
                }
            }
        }
        self.known.insert(key, found.clone());
        found
    }
}

/// Reads a file of variables. One that is encrypted has none.
fn variables(files: &Files, name: &str) -> Result<Vec<Variable>, String> {
    let file = files.read(name).map_err(|err| err.to_string())?;
    let document = file.document().map_err(|err| err.to_string())?;
    let root = Position::Field(file, FieldPath::default());
    Ok(Variable::all_in(&document, &root))
}
