//! Fills in a title so that no name in it is unfilled or doubled, whatever the facts are.

use crate::insight::diagnosis::{Facts, runbook::template::fill_title};

/// Words that relate two names, which then have to differ.
const RELATIONS: [&str; 4] = ["of", "in", "on", "for"];

/// Returns the title of a cause. If a fact that it needs is unknown, names only the object and the cause.
pub(super) fn fill(template: &str, cause: &str, facts: &Facts) -> String {
    let mut title = fill_title(template, facts);
    let mut names = template.split('{').filter_map(|rest| rest.split_once('}'));
    let is_unfilled =
        |name: &str| !facts.contains_key(name) && title.contains(&format!("<{name}>"));
    if names.any(|(name, _)| is_unfilled(name)) {
        let bare = format!("[{{name}}: ]{}", cause.replace('-', " "));
        return fill_title(&bare, facts);
    }
    for name in facts
        .values()
        .filter(|value| value.starts_with(char::is_alphabetic))
    {
        // `contains` needs no preparation, so it is much faster than `matches`.
        if title.contains(name.as_str()) && title.matches(name.as_str()).nth(1).is_some() {
            title = RELATIONS
                .iter()
                .fold(title, |title, word| once(title, name, word));
        }
    }
    title
}

/// Turns `NAME WORD NAME` into `NAME`.
fn once(mut title: String, name: &str, word: &str) -> String {
    let doubled = format!("{name} {word} {name}");
    let is_part = |c: char| c.is_alphanumeric() || matches!(c, '-' | '.' | '/');
    if let Some((before, after)) = title.split_once(&doubled)
        && !before.ends_with(is_part)
        && !after.starts_with(is_part)
    {
        title = format!("{before}{name}{after}");
    }
    title
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::diagnosis::bundled_runbooks;

    #[test]
    fn no_bundled_title_has_an_unfilled_or_doubled_name() {
        let only_name = Facts::from([("name".into(), "same".into())]);
        for runbook in bundled_runbooks().unwrap() {
            let names = runbook.title.split('{').skip(1);
            let names = names.filter_map(|rest| rest.split(['|', '}']).next());
            let all_same = names.map(|name| (name.into(), "same".into())).collect();
            for facts in [&only_name, &all_same] {
                let title = fill(&runbook.title, &runbook.cause, facts);
                let is_doubled =
                    |word: &&str| format!(" {title} ").contains(&format!(" same {word} same "));
                assert!(
                    !title.contains(['<', '{']) && !RELATIONS.iter().any(is_doubled),
                    "{title}"
                );
            }
        }
        assert_eq!(once("web of web-1".into(), "web", "of"), "web of web-1");
    }
}
