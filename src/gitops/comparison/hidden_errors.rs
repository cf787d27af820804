//! Finds an error that a change adds to a build which failed already. A tool reports only its first.

use super::{
    app_diff::{AppDiff, BuildError},
    render::is_among,
    tree::Tree,
    walk::RepoDiff,
};
use crate::gitops::{
    kustomize::{self, Inputs},
    manifests::is_manifest_file,
    source::{
        application::AppSource,
        defects::{Defect, defect_in},
    },
};

impl RepoDiff {
    /// `old` is the first error before the change, and after it.
    pub(super) fn hidden_error(&self, app: &AppDiff, old: &Defect) -> Option<Defect> {
        self.new_missing_file(app)
            .or_else(|| self.new_invalid_file(app))
            .or_else(|| self.error_once_repaired(app, old))
    }

    fn new_missing_file(&self, app: &AppDiff) -> Option<Defect> {
        let missing = |tree: &Tree| {
            let draft = tree.draft();
            let mut defects = Vec::new();
            for dir in AppSource::directories(&app.new) {
                if kustomize::file_in(&draft, &dir).is_some() {
                    let inputs = Inputs::of(&draft, &dir, None).unwrap_or_default();
                    defects.extend(inputs.missing.iter().map(|(place, entry)| {
                        draft.defect(place, format!("{entry} does not exist"))
                    }));
                }
            }
            defects
        };
        let known = missing(&self.trees.before);
        let is_known = |new: &Defect| {
            let mut all = known.iter();
            all.any(|old| old.file == new.file && old.message == new.message)
        };
        let mut all = missing(&self.trees.after).into_iter();
        all.find(|defect| !is_known(defect))
    }

    /// A template is no YAML, so only the build can judge it.
    fn new_invalid_file(&self, app: &AppDiff) -> Option<Defect> {
        let inputs = self.renderer(&self.trees.after).inputs(&app.new);
        let mut files = self.changed.iter();
        files.find_map(|file| {
            let text = self.trees.after.read(file);
            let is_read = is_manifest_file(file) && inputs.contains(file);
            let defect = (is_read && !text.contains("{{")).then(|| defect_in(file, &text))??;
            let was_valid = defect_in(file, &self.trees.before.read(file)).is_none();
            (was_valid && defect.message.starts_with("invalid YAML")).then_some(defect)
        })
    }

    /// Builds the change with the broken file as it last built. What then fails in a changed file is new.
    fn error_once_repaired(&self, app: &AppDiff, old: &Defect) -> Option<Defect> {
        let (last_built, _) = self.earlier_builds(app).next()?;
        let inputs = self.renderer(&self.trees.before).inputs(&app.old);
        let mut repaired = Tree::open(&self.revisions.root, &self.revisions.head).ok()?;
        let base = &self.trees.before;
        let suspects = base.files().iter().filter(|file| {
            is_among(&inputs, file)
                && !self.changed.contains(file)
                && (**file == old.file
                    || old
                        .message
                        .contains(file.rsplit('/').next().unwrap_or(file)))
        });
        let mut is_any = false;
        for file in suspects {
            let earlier = last_built.has(file).then(|| last_built.read(file));
            repaired.set(file, earlier.as_deref());
            is_any = true;
        }
        match is_any.then(|| self.renderer(&repaired).build_parts(&app.new))? {
            Err(BuildError::Fails(defect))
                if self.changed.contains(&defect.file)
                    && defect.message.contains(defect.file.rsplit('/').next()?) =>
            {
                Some(defect)
            }
            _ => None,
        }
    }
}
