//! A kustomization file, with the overrides of an Application.

use serde_json::{Map, Value, json};

use crate::{
    domain::{
        edit::FieldPath,
        json::{items, text},
        repo_path::file_name,
    },
    gitops::{
        error::SourceError,
        repository::draft::{Draft, child},
        source::{image::entry_of_override, place::Place, target::kind},
    },
};

const FILE_NAMES: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// Whether a file is a kustomization, by its name.
pub(crate) fn is_file(path: &str) -> bool {
    FILE_NAMES.contains(&file_name(path))
}

/// Returns the kustomization file of a directory.
pub(in crate::gitops) fn file_in(draft: &Draft, dir: &str) -> Option<String> {
    let mut files = FILE_NAMES.iter().map(|name| child(dir, name));
    files.find(|file| draft.is_file(file))
}

pub(in crate::gitops) fn is_component(draft: &Draft, file: &str) -> bool {
    let documents = draft.documents(file).unwrap_or_default();
    documents
        .iter()
        .any(|document| kind(document) == "Component")
}

/// The fields of a kustomization, each with its place.
pub(super) struct Kustomization {
    pub dir: String,
    pub file: String,
    /// Whether the Application changes it.
    pub is_overridden: bool,
    fields: Vec<Field>,
}

/// A field that is not a list, or one item of a list.
struct Field {
    key: String,
    is_item: bool,
    value: Value,
    place: Place,
}

impl Kustomization {
    pub(super) fn load(
        draft: &Draft,
        dir: &str,
        overrides: Option<&FieldPath>,
    ) -> Result<Self, SourceError> {
        let file = file_in(draft, dir).ok_or_else(|| SourceError::Invalid {
            file: dir.into(),
            problem: "expected a kustomization.yaml in this directory".into(),
        })?;
        let file = draft.resolve("", &file)?;
        let mut fields = Vec::new();
        let documents = draft.documents(&file)?.into_iter().enumerate();
        let mut documents = documents.filter(|(_, document)| !document.is_null());
        if let Some((document, Value::Object(entries))) = documents.next() {
            for (key, value) in entries {
                let place = Place::document(&file, document).key(&key);
                let field = |is_item, value, place| Field {
                    key: key.clone(),
                    is_item,
                    value,
                    place,
                };
                match value {
                    Value::Array(list) => {
                        let list = list.into_iter().enumerate();
                        fields.extend(
                            list.map(|(index, item)| field(true, item, place.index(index))),
                        );
                    }
                    Value::Null => {}
                    value => fields.push(field(false, value, place)),
                }
            }
        }
        let mut kustomization = Self {
            dir: dir.into(),
            file,
            is_overridden: false,
            fields,
        };
        if let Some(field) = overrides
            && let Some(options) = field.get(&draft.application)
        {
            kustomization.apply(draft, options, &Place::in_application(field.clone()));
        }
        Ok(kustomization)
    }

    /// Returns the items of a list, or the one value of another field.
    pub(super) fn get<'a>(&'a self, key: &'a str) -> impl Iterator<Item = (&'a Value, &'a Place)> {
        let fields = self.fields.iter().filter(move |field| field.key == key);
        fields.map(|field| (&field.value, &field.place))
    }

    /// Returns the kustomization that Argo CD builds.
    pub(super) fn to_value(&self) -> Value {
        let mut root = Map::new();
        for field in &self.fields {
            match root.entry(&field.key).or_insert_with(|| json!([])) {
                Value::Array(list) if field.is_item => list.push(field.value.clone()),
                slot => *slot = field.value.clone(),
            }
        }
        root.into()
    }

    /// Applies the options as Argo CD does with `kustomize edit`.
    fn apply(&mut self, draft: &Draft, options: &Value, at: &Place) {
        for key in ["namePrefix", "nameSuffix", "namespace"] {
            if !text(&options[key]).is_empty() {
                self.fields.retain(|field| field.key != key);
                self.push(key, false, options[key].clone(), at.key(key));
            }
        }
        if let Some(labels) = options.get("commonLabels") {
            let entry = json!({
                "pairs": labels,
                "includeSelectors": options["labelWithoutSelector"] != true,
                "includeTemplates": options["labelIncludeTemplates"] == true,
            });
            self.push("labels", true, entry, at.key("commonLabels"));
        }
        if let Some(Value::Object(annotations)) = options.get("commonAnnotations") {
            let own = self
                .get("commonAnnotations")
                .find_map(|(own, _)| own.as_object());
            let mut all = own.cloned().unwrap_or_default();
            all.extend(annotations.clone());
            self.fields.retain(|field| field.key != "commonAnnotations");
            self.push(
                "commonAnnotations",
                false,
                all.into(),
                at.key("commonAnnotations"),
            );
        }
        for key in ["images", "replicas", "patches", "components"] {
            for (index, item) in items(&options[key]).iter().enumerate() {
                let mut item = item.clone();
                match key {
                    "images" => item = entry_of_override(text(&item)),
                    "replicas" => {
                        if let Ok(count) = text(&item["count"]).parse::<u32>() {
                            item["count"] = count.into();
                        }
                    }
                    "components" if options["ignoreMissingComponents"] == true => {
                        let dir = draft.resolve(&self.dir, text(&item));
                        if !dir.is_ok_and(|dir| draft.is_dir(&dir)) {
                            continue;
                        }
                    }
                    _ => {}
                }
                self.fields.retain(|field| {
                    let has_name = item
                        .get("name")
                        .is_some_and(|name| field.value["name"] == *name);
                    field.key != key || !(has_name || field.value == item)
                });
                self.push(key, true, item, at.key(key).index(index));
            }
        }
    }

    fn push(&mut self, key: &str, is_item: bool, value: Value, place: Place) {
        self.is_overridden = true;
        self.fields.push(Field {
            key: key.into(),
            is_item,
            value,
            place,
        });
    }
}

/// Whether kustomize would fetch this entry.
pub(super) fn is_remote(entry: &str) -> bool {
    let entry = entry.to_lowercase();
    let first = entry.split('/').next().unwrap_or_default();
    first.contains(':') || first.contains('@') || first == "github.com"
}
