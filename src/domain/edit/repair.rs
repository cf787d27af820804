//! The edits for a manifest that cannot be synced, where there is nothing to decide.

use crate::domain::{
    declared::manifest::annotation,
    edit::{EditOp, FieldEdit, FieldPath},
    fate::SYNC_OPTIONS,
    installation::MANAGED_BY,
};
use serde_json::Value;

const NO_EFFECT: &str =
    "The field has never had an effect. If it is misspelt or misplaced, correct it instead.";
const TAKES_EFFECT: &str =
    "The setting has had no effect under that name, and has one from this sync on.";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Repair {
    /// In the imperative, without the object.
    pub summary: String,
    pub edits: Vec<FieldEdit>,
    /// Whether the edits are for the object's Application.
    pub is_of_app: bool,
    pub note: Option<&'static str>,
    /// The names of the unknown fields that it renames or removes.
    pub unknown: Vec<String>,
    /// Those of them that it removes, with what the user meant by them.
    pub dropped: Vec<String>,
}

fn annotate(key: &str, value: String) -> FieldEdit {
    FieldEdit {
        path: FieldPath::of(&["metadata", "annotations", key]),
        op: EditOp::Set(value.into()),
    }
}

impl Repair {
    pub(crate) fn new(summary: impl Into<String>, edits: Vec<FieldEdit>) -> Self {
        Self {
            summary: summary.into(),
            edits,
            ..Self::default()
        }
    }

    pub(crate) fn set(keys: &[&str], value: &str) -> Self {
        let path = FieldPath::of(keys);
        Self::new(
            format!("Set {path} to {value}"),
            vec![FieldEdit {
                path,
                op: EditOp::Set(value.into()),
            }],
        )
    }

    /// Removes a field, and a `securityContext` that has nothing else. Other empty mappings can have a meaning.
    pub(crate) fn remove(manifest: &Value, mut path: FieldPath) -> Option<Self> {
        let summary = format!("Remove {}", path.key_names().pop()?);
        let parent = FieldPath(path.0[..path.0.len() - 1].to_vec());
        path.get(manifest)?;
        if parent.key_names().ends_with(&["securityContext"])
            && parent.get(manifest)?.as_object()?.len() == 1
        {
            path = parent;
        }
        Some(Self::new(
            summary,
            vec![FieldEdit {
                path,
                op: EditOp::Remove,
            }],
        ))
    }

    /// Gives an unknown field the place that was meant or, if there is none, removes it.
    pub(crate) fn of_unknown(
        manifest: &Value,
        path: FieldPath,
        meant: Option<FieldPath>,
    ) -> Option<Self> {
        let name = path.key_names().pop()?.to_owned();
        let Some(meant) = meant else {
            return Some(Self {
                unknown: vec![name.clone()],
                dropped: vec![name],
                ..Self::remove(manifest, path)?.noting(NO_EFFECT)
            });
        };
        let summary = match meant.key_names().pop()? {
            key if key == name => format!("Move {name} to {meant}"),
            key => format!("Rename {name} to {key}"),
        };
        let set = FieldEdit {
            op: EditOp::Set(path.get(manifest)?.clone()),
            path: meant,
        };
        Some(Self {
            unknown: vec![name],
            ..Self::new(
                summary,
                vec![
                    FieldEdit {
                        path,
                        op: EditOp::Remove,
                    },
                    set,
                ],
            )
            .noting(TAKES_EFFECT)
        })
    }

    pub(crate) fn sync_options(manifest: &Value, options: &str) -> Self {
        let is_kept = |own: &&str| {
            own.split_once('=')
                .is_some_and(|(name, _)| !options.contains(name.trim()))
        };
        let all: Vec<&str> = annotation(manifest, SYNC_OPTIONS)
            .split(',')
            .filter(is_kept)
            .chain([options])
            .collect();
        Self::new(
            format!("Add {options}"),
            vec![annotate(SYNC_OPTIONS, all.join(","))],
        )
    }

    pub(crate) fn server_side_apply() -> Self {
        let edit = FieldEdit {
            path: FieldPath::of(&["spec", "syncPolicy", "syncOptions"]),
            op: EditOp::Append("ServerSideApply=true".into()),
        };
        Self {
            is_of_app: true,
            ..Self::new("Add ServerSideApply=true", vec![edit])
        }
    }

    /// Labels a Namespace for the Argo CD in `argocd`, or has an Application label the one that it creates.
    pub(crate) fn managed_by(argocd: &str, is_of_app: bool) -> Self {
        let metadata: &[&str] = if is_of_app {
            &["spec", "syncPolicy", "managedNamespaceMetadata"]
        } else {
            &["metadata"]
        };
        let edit = FieldEdit {
            path: FieldPath::of(metadata).keys(&["labels", MANAGED_BY]),
            op: EditOp::Set(argocd.into()),
        };
        Self {
            is_of_app,
            ..Self::new(format!("Label the namespace with {MANAGED_BY}"), vec![edit])
                .noting("Whoever can push to the repository then controls that namespace, with its Secrets.")
        }
    }

    pub(crate) fn wave(wave: i32) -> Self {
        Self::new(
            format!("Set the sync wave {wave}"),
            vec![annotate("argocd.argoproj.io/sync-wave", wave.to_string())],
        )
    }

    /// Joins two repairs of one object.
    pub(crate) fn and(mut self, other: Self) -> Self {
        let (first, rest) = other.summary.split_at(1);
        self.summary += &format!(" and {}{rest}", first.to_lowercase());
        self.edits.extend(other.edits);
        self.unknown.extend(other.unknown);
        self.dropped.extend(other.dropped);
        Self {
            note: self.note.or(other.note),
            ..self
        }
    }

    pub(crate) fn noting(self, note: &'static str) -> Self {
        Self {
            note: Some(note),
            ..self
        }
    }
}
