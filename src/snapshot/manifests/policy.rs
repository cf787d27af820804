//! Evaluates the policy rules on a checkout, and finds the file and line of each finding.

use std::{collections::BTreeMap, fmt, path::Path};

use serde::Serialize;
use serde_json::Value;

use super::{Manifests, manifest::Manifest};
use crate::{
    domain::{Kind, ObjectRef, declared::manifest::kind, edit::FieldPath},
    insight::policy::{Evaluation, Extras, Finding},
    inventory::Inventory,
    sources::dump,
};

/// The place of a finding in a checkout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Source {
    pub file: String,
    /// The line, from 1.
    pub line: usize,
    /// The directory of the kustomization that renders the object.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kustomization: Option<String>,
    /// The directory of the chart that renders the object, or the name of a chart from elsewhere.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chart: Option<String>,
}

impl fmt::Display for Source {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}:{}", self.file, self.line)
    }
}

/// The result of a policy check, with the place of each finding.
pub(crate) struct Located {
    pub evaluation: Evaluation,
    /// One entry for each finding, in the same order; empty unless a checkout was checked.
    pub sources: Vec<Option<Source>>,
}

impl Manifests {
    /// Checks the manifests with `judge`. An inventory holds one object of a name, so where overlays
    /// define several versions of it, each further version takes another round.
    pub(crate) fn check(&self, judge: impl Fn(&Inventory, &Extras) -> Evaluation) -> Located {
        let mut versions: BTreeMap<ObjectRef, Vec<&Manifest>> = BTreeMap::new();
        for manifest in &self.all {
            let known = versions.entry(manifest.reference()).or_default();
            if known.iter().all(|other| other.value != manifest.value) {
                known.push(manifest);
            }
        }
        let rounds = versions.values().map(Vec::len).max().unwrap_or(1);
        // By severity, rule and object, which is also the order of the report.
        let mut found: BTreeMap<_, Vec<(Finding, Option<Source>)>> = BTreeMap::new();
        let mut evaluation = Evaluation::default();
        for round in 0..rounds {
            let chosen: BTreeMap<&ObjectRef, &Manifest> = versions
                .iter()
                .filter_map(|(object, all)| Some((object, *all.get(round).or(all.last())?)))
                .collect();
            let mut result = judge_all(
                &self.root,
                &Vec::from_iter(chosen.values().map(|manifest| manifest.with_file())),
                &judge,
            );
            for finding in std::mem::take(&mut result.findings) {
                let source = self.source(&chosen, &finding);
                let place = |source: &Option<Source>| source.as_ref().map(Source::to_string);
                let key = (finding.severity, finding.id.clone(), finding.object.clone());
                let alike = found.entry(key).or_default();
                let is_known = round > 0
                    && alike
                        .iter()
                        .any(|(other, at)| *other == finding && place(at) == place(&source));
                if !is_known {
                    alike.push((finding, source));
                }
            }
            for (namespace, score) in evaluation.score {
                let lowest = result.score.entry(namespace).or_insert(score);
                *lowest = score.min(*lowest);
            }
            evaluation = result;
        }
        for skipped in &self.skipped {
            evaluation.skip_file(&skipped.file, format!("{}: {}", skipped.file, skipped.why));
        }
        let sources;
        (evaluation.findings, sources) = found.into_values().flatten().unzip();
        Located {
            evaluation,
            sources,
        }
    }

    fn source(&self, all: &BTreeMap<&ObjectRef, &Manifest>, finding: &Finding) -> Option<Source> {
        let object = finding.object.object();
        if let Some(manifest) = all.get(&object) {
            let evidence = finding.evidence.first().map_or("", |evidence| &evidence.at);
            return self.locate(manifest, manifest.path_of(evidence));
        }
        // A namespace without a manifest is reported at its first workload.
        let is_namespace = *object.kind == *Kind::Namespace.as_str();
        let members = all
            .iter()
            .filter(|(member, _)| is_namespace && member.key.namespace == object.key.name);
        let (_, first) =
            members.min_by_key(|(_, manifest)| manifest.value["spec"]["template"].is_null())?;
        self.locate(first, FieldPath::default())
    }
}

/// Judges manifests, each with the name of its file.
pub(crate) fn judge_all(
    root: &Path,
    manifests: &[(&str, &Value)],
    judge: impl Fn(&Inventory, &Extras) -> Evaluation,
) -> Evaluation {
    let inventory = dump::of_manifests(root, manifests.iter().copied()).inventory;
    let mut extras = Extras::default();
    for (_, manifest) in manifests
        .iter()
        .filter(|(_, manifest)| Extras::KINDS.contains(&kind(manifest)))
    {
        extras.take(kind(manifest), &manifest.to_string(), &inventory);
    }
    judge(&inventory, &extras)
}
