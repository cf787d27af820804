//! Merges the impact lines of many objects.

use std::collections::BTreeSet;

use crate::{
    domain::told,
    redbutton::{Fact, Fate, Weight},
};

/// The maximum number of names in one line. A line about a loss may have more.
const TOLD: usize = 3;
const LOST: usize = 8;

/// The impact on one object of a batch.
pub(in crate::redbutton) struct ObjectImpact {
    /// Its name, without the kind.
    pub name: String,
    /// Its impact lines, most severe first.
    pub facts: Vec<Fact>,
}

impl ObjectImpact {
    /// Its row in the list of affected objects.
    pub(in crate::redbutton) fn fate(&self, what: String) -> Fate {
        let weight = self.facts.iter().map(|fact| fact.weight).max();
        Fate {
            weight: weight.unwrap_or(Weight::Plain),
            name: self.name.clone(),
            what,
        }
    }
}

/// Merges the lines that several objects share into one line that counts and names them.
pub(in crate::redbutton) fn together(all: &[ObjectImpact]) -> Vec<Fact> {
    let mut groups: Vec<(&Fact, Vec<(&str, &Fact)>)> = Vec::new();
    for own in all {
        for fact in &own.facts {
            let same =
                |other: &Fact| (other.weight, other.common()) == (fact.weight, fact.common());
            let group = groups.iter_mut().find(|(first, _)| same(first));
            match group {
                Some((_, members)) => members.push((&own.name, fact)),
                None => groups.push((fact, vec![(&own.name, fact)])),
            }
        }
    }
    groups
        .into_iter()
        .map(|(first, members)| {
            let mut merged = Fact::new(first.weight, said(first, &members, all.len()));
            let volumes = members.iter().flat_map(|(_, fact)| &fact.volumes);
            merged.volumes.extend(volumes.cloned());
            let healers = members.iter().flat_map(|(_, fact)| &fact.healers);
            merged.healers.extend(healers.cloned());
            merged
        })
        .collect()
}

fn said(first: &Fact, members: &[(&str, &Fact)], total: usize) -> String {
    let common = first.common();
    if first.weight == Weight::Git {
        let places: BTreeSet<&str> = members.iter().map(|(_, fact)| &*fact.place).collect();
        return match places.len() {
            0 | 1 => first.text.clone(),
            _ => common.replace("{}", &told(&Vec::from_iter(places), TOLD)),
        };
    }
    let of_all = members.len() >= total;
    // the same unknown for every object is one general line
    let is_general = of_all && first.weight == Weight::Unknown && common == first.text;
    match members {
        _ if first.is_whole || is_general => first.text.clone(),
        [(_, fact)] if of_all => fact.text.clone(),
        [(name, fact)] => format!("{name}: {}", fact.text),
        many => {
            let mark = if common == first.text { ":" } else { "" };
            let names = if of_all || first.weight == Weight::Plain {
                String::new()
            } else {
                let most = if first.weight == Weight::Loss {
                    LOST
                } else {
                    TOLD
                };
                let names: Vec<&str> = many.iter().map(|(name, _)| bare(name)).collect();
                format!(" ({})", told(&names, most))
            };
            format!("{}{mark} {common}{names}", some(many.len(), total))
        }
    }
}

/// A count as the subject of a sentence.
fn some(count: usize, total: usize) -> String {
    match (count, total) {
        (2, 2) => "both".into(),
        _ if count >= total => format!("all {total}"),
        _ => format!("{count} of {total}"),
    }
}

/// A name without its namespace.
fn bare(name: &str) -> &str {
    name.rsplit('/').next().unwrap_or(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn own(name: &str, facts: Vec<Fact>) -> ObjectImpact {
        ObjectImpact {
            name: name.into(),
            facts,
        }
    }

    #[test]
    fn what_many_have_in_common_is_said_once() {
        let made = |owner: &str| {
            Fact::new(Weight::Plain, format!("{owner} makes a new one"))
                .of_several("are recreated by their controllers")
        };
        let git = |place: &str| {
            Fact::new(Weight::Git, format!("said in {place}")).in_git("said in {}", place)
        };
        let lost = || Fact::new(Weight::Caution, "loses its emptyDir").of_several("lose theirs");
        let all = [
            own("a", vec![made("x"), lost(), git("apps/a")]),
            own("b", vec![made("y"), lost(), git("apps/b")]),
            own("c", vec![made("z"), git("apps/b")]),
            own("d", vec![Fact::new(Weight::Loss, "nothing recreates it")]),
        ];
        let texts: Vec<String> = together(&all).into_iter().map(|fact| fact.text).collect();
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
    fn what_holds_for_all_is_said_in_plain_words() {
        let boots = || Fact::new(Weight::Plain, "it boots").of_several("boot");
        let budget = || Fact::new(Weight::Caution, "a budget lets 1 go").of_whole();
        let unread = || Fact::new(Weight::Unknown, "budgets could not be read");
        let facts = || vec![boots(), budget(), unread()];
        let said = |all: &[ObjectImpact]| -> Vec<String> {
            together(all).into_iter().map(|fact| fact.text).collect()
        };
        let two = [own("a", facts()), own("b", facts())];
        assert_eq!(
            said(&two),
            [
                "both boot",
                "a budget lets 1 go",
                "budgets could not be read"
            ]
        );
        let three = ["a", "b", "c"].map(|name| own(name, vec![boots()]));
        assert_eq!(said(&three), ["all 3 boot"]);
    }

    #[test]
    fn one_thing_alone_is_told_as_it_is() {
        let fact = Fact::new(Weight::Plain, "x makes a new one").of_several("are recreated");
        let all = [own("a", vec![fact])];
        assert_eq!(together(&all)[0].text, "x makes a new one");
        assert_eq!(all[0].fate(String::new()).weight, Weight::Plain);
    }
}
