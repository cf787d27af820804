//! Renders everything else that a patch reaches: other Applications, and other kustomizations.

use std::{collections::BTreeSet, path::Path};

use serde_json::Value;

use super::declared::survey;
use crate::{
    domain::{
        DeclaredApp,
        json::{items, name, text},
        repo_path::join,
    },
    gitops::{
        Checkout, Checkouts, Patch,
        application::AppSource,
        draft::Draft,
        error::SourceError,
        kustomize::{Inputs, RENDERERS},
        manifests::Manifests,
        origin,
        revision::may_borrow,
        same_repository,
        source::Source,
        target::{kind, namespace},
        verify::is_same_object,
    },
};

/// A source that reads a file of a patch.
pub(crate) struct OtherSource {
    /// An Application, or the directory of a kustomization.
    pub name: String,
    /// Whether it is known to deploy to another cluster than the patch's own Application.
    pub is_elsewhere: bool,
    pub effect: SourceEffect,
}

pub(crate) enum SourceEffect {
    Changes {
        /// Each object that differs, before and after. A new object is null before.
        objects: Vec<[Value; 2]>,
        /// Why the source's own tool did not run, so that the objects come from reading its files.
        skipped: Option<String>,
    },
    /// It renders only without the patch.
    Breaks(String),
    /// It cannot be rendered here, with or without the patch.
    Unknown(String),
}

/// Returns the sources that a patch affects, apart from that of the Application `own`. They are looked
/// for among the `live` Applications, and among what the checkout declares.
pub(crate) fn other_sources(
    checkouts: &Checkouts,
    patch: &Patch,
    own: &Value,
    live: Vec<Value>,
) -> Result<Vec<OtherSource>, SourceError> {
    let mut checkouts = checkouts.clone();
    checkouts.explicit = None;
    checkouts.configured.insert(
        0,
        (
            patch.location.repository.clone(),
            patch.location.checkout.clone(),
        ),
    );
    let (mut found, mut deployed) = (Vec::new(), BTreeSet::new());
    for app in applications(patch, live) {
        for source in AppSource::all(&app)
            .iter()
            .filter(|source| !source.is_reference_only())
        {
            let is_in_repository =
                same_repository(&source.repository(), &patch.location.repository);
            let dir = join("", source.path()).filter(|_| is_in_repository);
            if name(&app) != name(own) || own.is_null() {
                let effect = of_application(&checkouts, patch, &app, source, dir.as_deref());
                found.extend(effect.map(|effect| OtherSource {
                    name: format!("Application {}", name(&app)),
                    is_elsewhere: cluster(&app) != cluster(own),
                    effect,
                }));
            }
            deployed.extend(dir);
        }
    }
    let draft = checkouts.draft(Checkout::open(&patch.location.checkout)?, &Value::Null);
    for (dir, inputs) in Inputs::of_all(&draft)? {
        let source = Manifests::Kustomization {
            dir: dir.clone(),
            overrides: None,
        };
        let in_chart = || {
            !inputs.charts.is_empty()
                && source
                    .inputs(&draft)
                    .is_some_and(|paths| changes_any(patch, &paths))
        };
        let is_reached = patch
            .files
            .iter()
            .any(|change| inputs.files.contains(&change.file))
            || in_chart();
        if is_reached && !deployed.contains(&dir) {
            let name = if dir.is_empty() { ".".into() } else { dir };
            found.extend(effect(&source, &draft, patch).map(|effect| OtherSource {
                name,
                is_elsewhere: false,
                effect,
            }));
        }
    }
    Ok(found)
}

/// Adds the Applications that only the checkout has, such as those of another cluster.
fn applications(patch: &Patch, mut all: Vec<Value>) -> Vec<Value> {
    let declared = survey(&patch.location.checkout);
    for app in DeclaredApp::all(&declared.objects, &[&declared.files]) {
        if !all.iter().any(|known| name(known) == app.name()) {
            all.push(app.manifest);
        }
    }
    all
}

/// Returns the destination of an Application, or `""` for the cluster of its Argo CD.
fn cluster(app: &Value) -> &str {
    let names = ["server", "name"].map(|key| text(&app["spec"]["destination"][key]));
    let is_remote =
        |name: &&str| !["", "https://kubernetes.default.svc", "in-cluster"].contains(name);
    names.into_iter().find(is_remote).unwrap_or_default()
}

fn changes_any(patch: &Patch, paths: &[String]) -> bool {
    paths.iter().any(|path| {
        patch
            .files
            .iter()
            .any(|change| Path::new(&change.file).starts_with(path))
    })
}

/// `dir` is the source's directory, if it is in the patch's repository.
fn of_application(
    checkouts: &Checkouts,
    patch: &Patch,
    app: &Value,
    source: &AppSource,
    dir: Option<&str>,
) -> Option<SourceEffect> {
    let changed: Vec<&str> = patch.files.iter().map(|change| &*change.file).collect();
    let borrows = may_borrow(source, &changed);
    if dir.is_none() && !borrows {
        return None;
    }
    let values = items(&source.spec["helm"]["valueFiles"])
        .iter()
        .filter_map(|file| match text(file).strip_prefix('/') {
            Some(from_root) => join("", from_root),
            None => join(dir?, text(file)),
        });
    let named: Vec<String> = values.chain(dir.map(String::from)).collect();
    let is_named = borrows || changes_any(patch, &named);
    let origin = match origin::open(checkouts, app, source) {
        Ok(origin) => origin,
        Err(err) => return is_named.then(|| SourceEffect::Unknown(err.to_string())),
    };
    let draft = &origin.draft;
    let inputs = origin.source.inputs(draft).or_else(|| {
        Some(
            Inputs::of(draft, dir?, None)
                .ok()?
                .files
                .into_iter()
                .collect(),
        )
    });
    if !inputs.map_or(is_named, |paths| changes_any(patch, &paths)) {
        return None;
    }
    if draft.checkout.root() != patch.location.checkout {
        return Some(SourceEffect::Unknown(
            "its values are in another checkout".into(),
        ));
    }
    effect(&*origin.source, draft, patch)
}

/// Renders a source without and with a patch. Returns `None` if nothing differs but what the patch's
/// own check has covered.
fn effect(source: &dyn Source, draft: &Draft, patch: &Patch) -> Option<SourceEffect> {
    let before = match source.render(draft, &RENDERERS) {
        Ok(before) => before,
        Err(err) => return Some(SourceEffect::Unknown(err.to_string())),
    };
    let mut patched = draft.clone();
    patched.changes.clone_from(&patch.files);
    let after = match source.render(&patched, &RENDERERS) {
        Ok(after) => after,
        Err(err) => return Some(SourceEffect::Breaks(err.to_string())),
    };
    if let (None, Some(reason)) = (&before.skipped, &after.skipped) {
        return Some(SourceEffect::Breaks(reason.clone()));
    }
    let placed = |object: &Value| {
        let mut object = object.clone();
        if namespace(&object).is_empty() && object["metadata"].is_object() {
            object["metadata"]["namespace"] =
                draft.application["spec"]["destination"]["namespace"].clone();
        }
        object
    };
    let is_other = |new: &&Value| {
        kind(new) != "Secret"
            && !before.objects.contains(new)
            && patch.rendered.as_ref() != Some(new)
    };
    let objects = after.objects.iter().filter(is_other).map(|new| {
        let old = before.objects.iter().find(|old| is_same_object(old, new));
        [old.map(placed).unwrap_or_default(), placed(new)]
    });
    let objects: Vec<_> = objects.collect();
    (!objects.is_empty()).then_some(SourceEffect::Changes {
        objects,
        skipped: after.skipped,
    })
}
