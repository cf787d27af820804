//! The place where a value is written.

use crate::domain::edit::{FieldPath, PathStep};

/// A value in a file of the checkout, or in the Application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gitops) struct Place {
    /// `None` for the Application.
    pub file: Option<String>,
    pub document: usize,
    pub path: FieldPath,
    /// If `path` is a string that holds YAML, such as an inline patch: the document and the path in it.
    pub inline: Option<(usize, FieldPath)>,
    /// The line, from 1, if the file is not YAML.
    pub line: Option<usize>,
}

impl Place {
    pub(in crate::gitops) fn document(file: &str, document: usize) -> Self {
        Self {
            file: Some(file.into()),
            document,
            path: FieldPath::default(),
            inline: None,
            line: None,
        }
    }

    pub(in crate::gitops) fn in_application(path: FieldPath) -> Self {
        Self {
            file: None,
            document: 0,
            path,
            inline: None,
            line: None,
        }
    }

    /// Returns the place of a document in the YAML text at this place.
    pub(in crate::gitops) fn inside(&self, document: usize) -> Self {
        Self {
            inline: Some((document, FieldPath::default())),
            ..self.clone()
        }
    }

    pub(in crate::gitops) fn join(&self, steps: &[PathStep]) -> Self {
        let mut place = self.clone();
        let path = place.inline.as_mut();
        let path = path.map_or(&mut place.path, |(_, path)| path);
        path.0.extend_from_slice(steps);
        place
    }

    pub(in crate::gitops) fn parent(&self) -> Self {
        let mut place = self.clone();
        let path = place.inline.as_mut();
        path.map_or(&mut place.path, |(_, path)| path).0.pop();
        place
    }

    pub(in crate::gitops) fn key(&self, key: &str) -> Self {
        self.join(&[PathStep::Key(key.into())])
    }

    pub(in crate::gitops) fn index(&self, index: usize) -> Self {
        self.join(&[PathStep::Index(index)])
    }
}
