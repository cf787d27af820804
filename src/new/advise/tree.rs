//! Decision trees and their traversal.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

/// A decision tree.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Tree {
    /// A short name for the decision.
    pub title: String,
    /// Kinds of object that the tree applies to.
    pub about: Vec<String>,
    /// Id of the first question.
    pub first: String,
    /// Keywords for answering automatically, by question id: parts of image names, or ports.
    #[serde(default)]
    pub known: BTreeMap<String, Vec<String>>,
    /// Questions.
    pub question: Vec<Question>,
    /// The possible results.
    pub result: Vec<Outcome>,
}

/// A question.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Question {
    /// Its id, as used with `--answer`.
    pub id: String,
    /// The text of the question.
    pub ask: String,
    /// An explanation of the question.
    pub help: String,
    /// Each answer, and the question or result that it leads to.
    pub answers: Vec<(String, String)>,
}

/// A result of the tree. Its texts contain placeholders in braces, such as `{class}`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Outcome {
    /// Its id.
    pub id: String,
    /// One-line title.
    pub title: String,
    /// The property that an object has if it follows the advice.
    #[serde(rename = "trait")]
    pub wants: String,
    /// The reason for the advice.
    pub why: String,
    /// Other cases that the advice suits.
    pub examples: Vec<String>,
    /// A manifest to commit.
    pub manifest: String,
}

/// An error in a decision tree.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TreeError {
    /// The text cannot be parsed as a tree.
    #[error("{0}")]
    Form(String),
    /// An answer refers to an unknown id.
    #[error("`{0}` is neither a question nor a result")]
    Nowhere(String),
    /// The answers form a cycle.
    #[error("`{0}` is part of a cycle")]
    Circle(String),
}

/// The position in a tree after some answers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum TreePosition<'a> {
    /// The next question to answer.
    Ask(&'a Question),
    /// The given answer is not valid for this question.
    Wrong(&'a Question, &'a str),
    /// The final result.
    End(&'a Outcome),
}

impl Tree {
    /// Parses a tree and validates all its paths.
    ///
    /// # Errors
    /// Returns an error if the text is not a valid tree, or a path leads to an unknown id or forms
    /// a cycle.
    pub(crate) fn parse(text: &str) -> Result<Self, TreeError> {
        let tree: Self = toml::from_str(text)
            .map_err(|err| TreeError::Form(err.to_string().trim_end().into()))?;
        tree.check(&tree.first, &mut BTreeSet::new())?;
        Ok(tree)
    }

    fn check<'a>(
        &'a self,
        id: &'a str,
        ancestors: &mut BTreeSet<&'a str>,
    ) -> Result<(), TreeError> {
        let Some(question) = self.question(id) else {
            let known = self.result.iter().any(|result| result.id == id);
            return known.then_some(()).ok_or(TreeError::Nowhere(id.into()));
        };
        if !ancestors.insert(id) {
            return Err(TreeError::Circle(id.into()));
        }
        for (_, next) in &question.answers {
            self.check(next, ancestors)?;
        }
        ancestors.remove(id);
        Ok(())
    }

    /// Returns the question with this id.
    pub(crate) fn question(&self, id: &str) -> Option<&Question> {
        self.question.iter().find(|question| question.id == id)
    }
}

/// Follows the answers, keyed by question id, as far as they go. Also returns the questions that
/// were answered.
pub(crate) fn walk<'a>(
    tree: &'a Tree,
    answers: &'a BTreeMap<String, String>,
) -> (Vec<(&'a Question, &'a str)>, Option<TreePosition<'a>>) {
    let mut path = Vec::new();
    let mut current = tree.first.as_str();
    while let Some(question) = tree.question(current) {
        let Some(given) = answers.get(&question.id) else {
            return (path, Some(TreePosition::Ask(question)));
        };
        let Some((answer, next)) = question.answers.iter().find(|(word, _)| word == given) else {
            return (path, Some(TreePosition::Wrong(question, given)));
        };
        path.push((question, answer.as_str()));
        current = next;
    }
    let end = tree.result.iter().find(|result| result.id == current);
    (path, end.map(TreePosition::End))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::new::advise::BUNDLED;

    fn result_of(topic: &str, answers: &[(&str, &str)]) -> String {
        let (_, text) = BUNDLED.iter().find(|(name, _)| *name == topic).unwrap();
        let tree = Tree::parse(text).unwrap();
        let answers = answers
            .iter()
            .map(|(question, answer)| ((*question).to_owned(), (*answer).to_owned()))
            .collect();
        match walk(&tree, &answers).1 {
            Some(TreePosition::End(result)) => result.id.clone(),
            other => format!("{other:?}"),
        }
    }

    #[test]
    fn bundled_trees_give_the_expected_results() {
        let no = ("existing", "no");
        for (answers, result) in [
            (&[("existing", "yes")][..], "static"),
            (&[no, ("shared", "yes")], "network"),
            (&[no, ("shared", "no"), ("migrates", "yes")], "network"),
            (
                &[no, ("shared", "no"), ("migrates", "no"), ("writes", "yes")],
                "local",
            ),
            (
                &[no, ("shared", "no"), ("migrates", "no"), ("writes", "no")],
                "network",
            ),
        ] {
            assert_eq!(result_of("storage", answers), result);
        }
        assert_eq!(
            result_of("scheduling", &[("device", "no"), ("bandwidth", "yes")]),
            "fast"
        );
        assert_eq!(result_of("ingress", &[("protocol", "other")]), "balancer");
    }

    #[test]
    fn rejects_unknown_ids_and_cycles() {
        let tree = |next: &str| {
            format!(
                "title = \"t\"\nabout = []\nfirst = \"a\"\nresult = []\n[[question]]\nid = \"a\"\nask = \"?\"\nhelp = \"\"\nanswers = [[\"yes\", \"{next}\"]]\n"
            )
        };
        assert_eq!(Tree::parse(&tree("b")), Err(TreeError::Nowhere("b".into())));
        assert_eq!(Tree::parse(&tree("a")), Err(TreeError::Circle("a".into())));
    }
}
