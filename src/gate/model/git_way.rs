//! How to make a change in Git, and what a checkout adds to that.

use super::drift::InGit;
use crate::{
    domain::{ObjectRef, edit::FieldPath},
    gate::{ImpactLevel, ImpactLine},
};

/// How to make a change in Git, before the files are known.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct GitWay {
    /// The instructions, with `{}` for the places.
    pub instructions: String,
    /// Their form in the first view of a dialog.
    pub brief: &'static str,
    pub fields: Vec<GitField>,
}

/// A field of an object that Argo CD manages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct GitField {
    pub object: ObjectRef,
    pub path: FieldPath,
    /// The repositories and paths of its Application.
    pub sources: String,
    /// Whether Argo CD's reaction depends on its value in Git.
    pub wants_value: bool,
}

/// What was found for a [`GitWay`].
#[derive(Clone, Debug, Default)]
pub(crate) struct GitLookup {
    /// The instructions with their places. Empty for guests that Ansible does not have.
    pub text: String,
    /// The files and lines, if all were found.
    pub files: Option<String>,
    /// What Git has for its field, if it has only one.
    pub value: InGit,
}

/// Completes the lines of a plan's [`git_ways`](crate::gate::OperationPlan::git_ways), and those about
/// Argo CD's reaction.
pub(in crate::gate) fn complete(impact: &mut Vec<ImpactLine>, lookups: Vec<GitLookup>) {
    let mut lookups = lookups.into_iter();
    let ways = impact
        .iter()
        .enumerate()
        .filter_map(|(at, line)| Some((at, line.git_way.clone()?)));
    let ways: Vec<(usize, GitWay)> = ways.collect();
    // several objects share their line about the reaction
    let is_single = ways.len() == 1;
    for ((at, way), found) in ways.into_iter().zip(&mut lookups) {
        impact[at].text = found.text;
        if let Some(files) = found.files {
            impact[at].first_view.brief = Some(way.brief.replace("{}", &files));
        }
        if is_single
            && found.value != InGit::NotRead
            && let Some(line) = impact.iter_mut().find(|line| line.drift.is_some())
            && let Some(drift) = line.drift.take()
        {
            *line = drift.line(&found.value);
            // a change that lasts needs no advice on how to keep it
            impact[at].first_view.is_detail = line.level == ImpactLevel::Plain;
        }
    }
    let of_guests = lookups.find(|found| !found.text.is_empty());
    impact
        .extend(of_guests.map(|found| ImpactLine::new(ImpactLevel::Git, found.text).in_details()));
}
