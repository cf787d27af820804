//! Makes it cheap to build many versions of one source, as a fix does.
//!
//! The same files are built only once. The schemas of CRDs are parsed once and kept here, and a short name
//! stands in for each while a file is built, searched or edited.

mod schemas;

use std::{
    collections::HashMap,
    fmt,
    hash::{BuildHasher, RandomState},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use serde_json::Value;

pub(crate) use self::schemas::without_schemas;
use self::schemas::{in_place_of, replace_schemas};
use crate::{domain::declared::manifest::kind, yaml};

const STAND_IN: &str = "redbutton-schema-";

/// The name of the program that has built some files, and its objects or its error.
pub(super) type ToolRun = (String, Result<Vec<Value>, String>);

/// The default one keeps nothing, and leaves all files as they are.
#[derive(Clone, Default)]
pub(crate) struct BuildCache {
    store: Option<Arc<Mutex<Store>>>,
    /// Whether objects keep the stand-ins, which is enough to compare them.
    leaves_schemas_out: bool,
}

#[derive(Default)]
struct Store {
    hasher: RandomState,
    /// The text with stand-ins, by the hash of the whole one.
    files: HashMap<u64, Option<Arc<str>>>,
    /// The text and the value of each schema, by its stand-in.
    schemas: HashMap<String, (String, Value)>,
    runs: HashMap<u64, ToolRun>,
}

impl fmt::Debug for BuildCache {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("BuildCache").finish_non_exhaustive()
    }
}

impl Store {
    /// A schema that is not valid YAML stays in its file, so that the build fails.
    fn stand_in(&mut self, schema: &str) -> Option<String> {
        let name = format!("{STAND_IN}{:x}", self.hasher.hash_one(schema));
        if !self.schemas.contains_key(&name) {
            let (mut documents, None) = yaml::manifests(schema) else {
                return None;
            };
            self.schemas
                .insert(name.clone(), (schema.into(), documents.pop()?));
        }
        Some(in_place_of(schema, &name))
    }

    fn fill_in(&self, value: &mut Value) {
        match value {
            Value::String(name) => {
                if let Some((_, schema)) = self.schemas.get(name) {
                    *value = schema.clone();
                }
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.fill_in(item)),
            Value::Object(fields) => fields.values_mut().for_each(|field| self.fill_in(field)),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }
}

impl BuildCache {
    /// Creates one that keeps all until its last clone is dropped.
    pub(crate) fn enabled() -> Self {
        Self {
            store: Some(Arc::default()),
            leaves_schemas_out: false,
        }
    }

    pub(super) fn leaving_schemas_out(&self) -> Self {
        Self {
            leaves_schemas_out: true,
            ..self.clone()
        }
    }

    fn store(&self) -> Option<MutexGuard<'_, Store>> {
        let store = self.store.as_ref()?;
        Some(store.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Returns a file with stand-ins, if it has any schema. All other fields keep their lines.
    pub(super) fn shortened(&self, text: &str) -> Option<Arc<str>> {
        let mut store = self.store()?;
        let key = store.hasher.hash_one(text);
        if let Some(known) = store.files.get(&key) {
            return known.clone();
        }
        let short = replace_schemas(text, &mut |schema| store.stand_in(schema)).map(Arc::from);
        store.files.insert(key, short.clone());
        short
    }

    /// Puts the schemas back into a shortened file. Returns `None` if an edit has damaged a stand-in.
    pub(super) fn whole(&self, short: &str) -> Option<String> {
        let mut text = short.to_owned();
        for (name, (schema, _)) in &self.store()?.schemas {
            if short.contains(name) {
                text = text.replace(&in_place_of(schema, name), schema);
            }
        }
        (!text.contains(STAND_IN)).then_some(text)
    }

    /// Puts the schemas back into the objects of shortened files.
    pub(super) fn complete(&self, objects: &mut [Value]) {
        if !self.leaves_schemas_out
            && let Some(store) = self.store()
        {
            let crds = objects
                .iter_mut()
                .filter(|object| kind(object) == "CustomResourceDefinition");
            crds.for_each(|crd| store.fill_in(crd));
        }
    }

    /// Runs a program, unless it has run for the inputs with this hash.
    pub(super) fn run_once(
        &self,
        inputs: u64,
        run: impl FnOnce() -> Option<ToolRun>,
    ) -> Option<ToolRun> {
        let known = self
            .store()
            .and_then(|store| store.runs.get(&inputs).cloned());
        if known.is_some() {
            return known;
        }
        let result = run()?;
        if let Some(mut store) = self.store() {
            store.runs.insert(inputs, result.clone());
        }
        Some(result)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn operator(schema: &str) -> String {
        format!(
            "kind: CustomResourceDefinition\nspec:\n  schema:\n    properties:\n      {schema}\n      # a comment\n    type: object\n---\nkind: Service\n"
        )
    }

    fn long_field() -> String {
        format!("size: {{description: {}}}", "word ".repeat(20))
    }

    #[test]
    fn a_shortened_file_gives_the_same_objects_lines_and_text() {
        let cache = BuildCache::enabled();
        let text = operator(&long_field());
        let short = cache.shortened(&text).unwrap();
        assert!(!short.contains("size"), "{short}");
        assert_eq!(short.lines().count(), text.lines().count());
        assert_eq!(cache.whole(&short).unwrap(), text);
        let mut objects = yaml::manifests(&short).0;
        cache.complete(&mut objects);
        assert_eq!(objects, yaml::manifests(&text).0);
    }

    #[test]
    fn a_changed_or_invalid_schema_is_not_hidden() {
        let cache = BuildCache::enabled();
        let [old, new, invalid] = ["", "2", "["]
            .map(|start| cache.shortened(&operator(&format!("{start}{}", long_field()))));
        assert_ne!(old.unwrap(), new.unwrap());
        assert_eq!(invalid, None);
    }
}
