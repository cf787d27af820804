//! Finds the one source that renders an object.

use std::collections::BTreeSet;

use serde_json::Value;

use super::open::{Origin, open};
use crate::{
    domain::{
        CompactSort,
        json::{items, name, text},
        repo_path::parent,
    },
    gitops::{
        error::SourceError,
        kustomize::{self, Inputs},
        manifests::{Manifests, is_manifest_file},
        repository::{checkouts::Checkouts, draft::Draft, git::GitError},
        source::{
            application::AppSource,
            target::{Identity, Target, namespace},
            traced::{Traced, read_objects},
        },
    },
};

impl Origin {
    pub(in crate::gitops) fn find(
        checkouts: &Checkouts,
        target: &Target<'_>,
    ) -> Result<Self, SourceError> {
        target.require_not_generated()?;
        let id = Identity::of(target);
        match target.application {
            Some(application) => through_application(checkouts, application, target),
            None => search(checkouts, &id),
        }
    }
}

/// As in Argo CD, the last source that renders the object wins. If none does, the object is taken to
/// come from a chart that cannot be rendered.
fn through_application(
    checkouts: &Checkouts,
    application: &Value,
    target: &Target<'_>,
) -> Result<Origin, SourceError> {
    let sources = AppSource::all(application);
    let id = &Identity::of(target);
    let mut unrendered = Vec::new();
    let mut has_unopened = false;
    let mut searched = Vec::new();
    let mut failures = Vec::new();
    for source in sources.iter().rev().filter(|s| !s.is_reference_only()) {
        let opened = open(checkouts, application, source);
        has_unopened |= opened.is_err();
        let opened = opened.and_then(|origin| {
            let found = origin.source.contains(&origin.draft, id);
            if !matches!(found, Ok(true))
                && let Some(stand_in) = origin.source.stand_in(&origin.draft, target)
            {
                unrendered.push((source, origin.draft.helm.clone(), stand_in));
            }
            Ok((origin, found?))
        });
        match opened {
            Ok((mut origin, true)) => {
                // Argo CD reports an object that two sources render, so silence rules that out.
                if !failures.is_empty() && is_repeated(application, id) {
                    break;
                }
                origin.notes.extend(
                    failures.iter().map(|err| {
                        format!("A later source, which would win, was not read: {err}.")
                    }),
                );
                return Ok(origin);
            }
            Ok((origin, false)) => {
                let root = origin.draft.checkout.root().display();
                let mut details = vec![format!("checkout {root}")];
                details.extend(origin.source.unread(&origin.draft));
                searched.push(format!("{} ({})", source.describe(), details.join("; ")));
            }
            Err(
                err @ (SourceError::Ambiguous { .. } | SourceError::Git(GitError::NotInstalled)),
            ) => {
                return Err(err);
            }
            Err(err) => failures.push(err),
        }
    }
    let likeliest = unrendered.into_iter().rev();
    if let Some((source, helm, stand_in)) = likeliest.max_by_key(|(.., found)| found.likeness)
        && (stand_in.likeness > 0 || !has_unopened)
    {
        let mut origin = open(checkouts, application, source)?;
        (origin.draft.helm, origin.draft.stand_in) = (helm, Some(stand_in));
        return Ok(origin);
    }
    if searched.is_empty() {
        searched.push(format!("any source of Application {}", name(application)));
    }
    let not_found = || SourceError::NotFound {
        object: id.object.clone(),
        searched: searched.join(" or "),
    };
    Err(failures.into_iter().next().unwrap_or_else(not_found))
}

/// Whether Argo CD reports that the object is rendered more than once.
fn is_repeated(application: &Value, id: &Identity) -> bool {
    let key = &id.object.key;
    let resource = format!("/{}/{}/{} ", id.object.kind, key.namespace, key.name);
    items(&application["status"]["conditions"])
        .iter()
        .filter(|condition| condition["type"] == "RepeatedResourceWarning")
        .any(|condition| text(&condition["message"]).contains(&resource))
}

/// A source that renders the object that is searched for.
struct Candidate {
    draft: Draft,
    source: Manifests,
    object: Traced,
}

/// Searches every kustomization, and every file that none of them uses.
fn search(checkouts: &Checkouts, id: &Identity) -> Result<Origin, SourceError> {
    let checkouts = checkouts.searchable()?;
    if checkouts.is_empty() {
        return Err(SourceError::NothingToSearch(id.object.clone()));
    }
    let mut candidates: Vec<Candidate> = Vec::new();
    let mut failure = None;
    for checkout in &checkouts {
        let draft = Draft::new(checkout.clone(), None);
        for source in sources_in(&draft, id)? {
            let objects = source.trace(&draft).unwrap_or_else(|err| {
                // Templates and other files that are not manifests do not parse.
                if failure.is_none() && lists_object(&draft, &source, id) {
                    failure = Some(err);
                }
                Vec::new()
            });
            for mut object in objects
                .into_iter()
                .filter(|object| id.matches(&object.value))
            {
                // A kustomization that only includes another is not a second source.
                object.trail.clear();
                let is_same =
                    |known: &Candidate| known.draft.checkout == *checkout && known.object == object;
                if !candidates.iter().any(is_same) {
                    candidates.push(Candidate {
                        draft: draft.clone(),
                        source: source.clone(),
                        object,
                    });
                }
            }
        }
    }
    // A base without a namespace is not a rival of its own overlay that names the namespace.
    let has_namespace = |candidate: &&Candidate| !namespace(&candidate.object.value).is_empty();
    let placed = candidates.iter().filter(has_namespace);
    let placed: Vec<_> = placed.map(|found| found.object.manifest.clone()).collect();
    candidates.retain(|found| has_namespace(&found) || !placed.contains(&found.object.manifest));
    if candidates.len() > 1 {
        let describe = |found: &Candidate| {
            let place = match &found.source {
                Manifests::Kustomization { dir, .. } => kustomize::file_in(&found.draft, dir),
                _ => None,
            };
            let place = place.unwrap_or_else(|| found.draft.describe(&found.object.manifest));
            match checkouts.len() {
                1 => place,
                _ => found
                    .draft
                    .checkout
                    .root()
                    .join(&place)
                    .display()
                    .to_string(),
            }
        };
        return Err(SourceError::Ambiguous {
            object: id.object.clone(),
            candidates: candidates.iter().map(describe).collect(),
        });
    }
    if candidates.is_empty()
        && let Some(err) = failure
    {
        return Err(err);
    }
    let roots = checkouts
        .iter()
        .map(|checkout| checkout.root().display().to_string());
    let found = candidates.pop().ok_or_else(|| SourceError::NotFound {
        object: id.object.clone(),
        searched: format!(
            "{}, and no Application is known to manage it",
            roots.collect::<Vec<_>>().join(" or ")
        ),
    })?;
    Ok(Origin {
        draft: found.draft,
        source: Box::new(found.source),
        app_source: None,
        notes: vec![format!(
            "No Application is known to manage {}, so a commit may not reach the cluster until you apply it.",
            id.object
        )],
    })
}

/// Whether a source is a kustomization, one of whose files declares the object.
fn lists_object(draft: &Draft, source: &Manifests, id: &Identity) -> bool {
    let Manifests::Kustomization { dir, .. } = source else {
        return false;
    };
    let files = Inputs::of(draft, dir, None).unwrap_or_default().files;
    let objects = files
        .iter()
        .filter_map(|file| read_objects(draft, file).ok());
    objects.flatten().any(|object| id.matches(&object.value))
}

fn sources_in(draft: &Draft, id: &Identity) -> Result<Vec<Manifests>, SourceError> {
    let files = draft.all_files()?;
    let mut sources = Vec::new();
    let mut used = BTreeSet::new();
    for file in files.iter().filter(|file| kustomize::is_file(file)) {
        let dir = parent(file).to_owned();
        used.extend(Inputs::of(draft, &dir, None).unwrap_or_default().files);
        if !kustomize::is_component(draft, file) {
            sources.push(Manifests::Kustomization {
                dir,
                overrides: None,
            });
        }
    }
    // Of kustomizations that render the same object, the innermost is the source.
    sources.compact_sort_by_cached_key(|source| match source {
        Manifests::Kustomization { dir, .. } => {
            Inputs::of(draft, dir, None).unwrap_or_default().dirs.len()
        }
        _ => 0,
    });
    let has_name = |file: &String| {
        let contents = draft.read(file);
        contents.is_ok_and(|contents| contents.contains(&*id.object.key.name))
    };
    let loose = files
        .into_iter()
        .filter(|file| is_manifest_file(file) && !used.contains(file));
    sources.extend(loose.filter(has_name).map(Manifests::File));
    Ok(sources)
}
