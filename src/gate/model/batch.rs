//! Merges the impact lines of many objects.

use std::collections::BTreeSet;

use super::impact_line::FirstView;
use crate::{
    domain::join_truncated,
    gate::{AffectedObject, ImpactLevel, ImpactLine},
};

/// The maximum number of names in one line. A line about a loss may have more.
const MAX_NAMES: usize = 3;
const MAX_NAMES_FOR_LOSS: usize = 8;

/// The impact on one object of a batch.
pub(in crate::gate) struct ObjectImpact {
    /// Its name, without the kind.
    pub name: String,
    /// Its impact lines, most severe first.
    pub facts: Vec<ImpactLine>,
}

impl ObjectImpact {
    /// Its row in the list of affected objects.
    pub(in crate::gate) fn affected_object(&self, detail: String) -> AffectedObject {
        let level = self.facts.iter().map(|fact| fact.level).max();
        AffectedObject {
            level: level.unwrap_or(ImpactLevel::Plain),
            name: self.name.clone(),
            what: detail,
        }
    }
}

/// Merges the lines that several objects share into one line that counts and names them.
pub(in crate::gate) fn merge(impacts: &[ObjectImpact]) -> Vec<ImpactLine> {
    let mut groups: Vec<(&ImpactLine, Vec<(&str, &ImpactLine)>)> = Vec::new();
    for impact in impacts {
        for fact in &impact.facts {
            let same = |other: &ImpactLine| {
                (other.level, other.merge_key()) == (fact.level, fact.merge_key())
            };
            let group = groups.iter_mut().find(|(first, _)| same(first));
            match group {
                Some((_, members)) => members.push((&impact.name, fact)),
                None => groups.push((fact, vec![(&impact.name, fact)])),
            }
        }
    }
    groups
        .into_iter()
        .map(|(first, members)| {
            let mut merged =
                ImpactLine::new(first.level, merged_text(first, &members, impacts.len()));

            merged.first_view = merged_first_view(first, &members, impacts.len());
            merged.drift = if impacts.len() == 1 {
                first.drift.clone()
            } else {
                None
            };
            merged.git_way = first.git_way.clone();
            if let Some(way) = &mut merged.git_way {
                let ways = members.iter().flat_map(|(_, fact)| &fact.git_way);
                way.fields = ways.flat_map(|way| way.fields.clone()).collect();
            }
            merged
        })
        .collect()
}

/// A line that stands for several objects is shown in its plural wording.
fn merged_first_view(
    first: &ImpactLine,
    members: &[(&str, &ImpactLine)],
    total: usize,
) -> FirstView {
    let mut view = first.first_view.clone();
    match members {
        _ if total == 1 || first.is_whole => {}
        [(name, _)] => view.brief = view.brief.map(|brief| format!("{name}: {brief}")),
        _ => (view.brief, view.list) = (None, None),
    }
    view
}

fn merged_text(first: &ImpactLine, members: &[(&str, &ImpactLine)], total: usize) -> String {
    let common = first.merge_key();
    if first.level == ImpactLevel::Git {
        let paths: BTreeSet<&str> = members.iter().map(|(_, fact)| &*fact.git_path).collect();
        return match paths.len() {
            0 | 1 => first.text.clone(),
            _ => common.replace("{}", &join_truncated(&Vec::from_iter(paths), MAX_NAMES)),
        };
    }
    let covers_all = members.len() >= total;
    // the same unknown for every object is one general line
    let is_general = covers_all && first.level == ImpactLevel::Unknown && common == first.text;
    match members {
        _ if first.is_whole || is_general => first.text.clone(),
        [(_, fact)] if covers_all => fact.text.clone(),
        [(name, fact)] => format!("{name}: {}", fact.text),
        many => {
            let separator = if common == first.text { ":" } else { "" };
            let names = if covers_all || first.level == ImpactLevel::Plain {
                String::new()
            } else {
                let limit = if first.level == ImpactLevel::Loss {
                    MAX_NAMES_FOR_LOSS
                } else {
                    MAX_NAMES
                };
                let names: Vec<&str> = many.iter().map(|(name, _)| strip_namespace(name)).collect();
                format!(" ({})", join_truncated(&names, limit))
            };
            format!(
                "{}{separator} {common}{names}",
                count_phrase(many.len(), total)
            )
        }
    }
}

/// A count as the subject of a sentence.
fn count_phrase(count: usize, total: usize) -> String {
    match (count, total) {
        (2, 2) => "both".into(),
        _ if count >= total => format!("all {total}"),
        _ => format!("{count} of {total}"),
    }
}

/// A name without its namespace.
fn strip_namespace(name: &str) -> &str {
    name.rsplit('/').next().unwrap_or(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn impact(name: &str, facts: Vec<ImpactLine>) -> ObjectImpact {
        ObjectImpact {
            name: name.into(),
            facts,
        }
    }

    #[test]
    fn shared_lines_are_merged() {
        let recreated = |owner: &str| {
            ImpactLine::new(ImpactLevel::Plain, format!("{owner} makes a new one"))
                .with_plural("are recreated by their controllers")
        };
        let git = |path: &str| {
            ImpactLine::new(ImpactLevel::Git, format!("said in {path}"))
                .with_git_path("said in {}", path)
        };
        let lost = || {
            ImpactLine::new(ImpactLevel::Caution, "loses its emptyDir").with_plural("lose theirs")
        };
        let all = [
            impact("a", vec![recreated("x"), lost(), git("apps/a")]),
            impact("b", vec![recreated("y"), lost(), git("apps/b")]),
            impact("c", vec![recreated("z"), git("apps/b")]),
            impact(
                "d",
                vec![ImpactLine::new(ImpactLevel::Loss, "nothing recreates it")],
            ),
        ];
        let texts: Vec<String> = merge(&all).into_iter().map(|fact| fact.text).collect();
        assert_eq!(
            texts,
            [
                "3 of 4 are recreated by their controllers",
                "2 of 4 lose theirs (a, b)",
                "said in apps/a, apps/b",
                "d: nothing recreates it",
            ]
        );
    }

    #[test]
    fn a_line_shared_by_all_objects_lists_no_names() {
        let boots = || ImpactLine::new(ImpactLevel::Plain, "it boots").with_plural("boot");
        let budget =
            || ImpactLine::new(ImpactLevel::Caution, "a budget lets 1 go").for_whole_change();
        let unread = || ImpactLine::new(ImpactLevel::Unknown, "budgets could not be read");
        let facts = || vec![boots(), budget(), unread()];
        let texts = |impacts: &[ObjectImpact]| -> Vec<String> {
            merge(impacts).into_iter().map(|fact| fact.text).collect()
        };
        let two = [impact("a", facts()), impact("b", facts())];
        assert_eq!(
            texts(&two),
            [
                "both boot",
                "a budget lets 1 go",
                "budgets could not be read"
            ]
        );
        let three = ["a", "b", "c"].map(|name| impact(name, vec![boots()]));
        assert_eq!(texts(&three), ["all 3 boot"]);
    }

    #[test]
    fn a_single_object_keeps_its_own_wording() {
        let fact =
            ImpactLine::new(ImpactLevel::Plain, "x makes a new one").with_plural("are recreated");
        let all = [impact("a", vec![fact])];
        assert_eq!(merge(&all)[0].text, "x makes a new one");
        assert_eq!(
            all[0].affected_object(String::new()).level,
            ImpactLevel::Plain
        );
    }
}
