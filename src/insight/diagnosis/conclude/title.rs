//! Fills in a title so that it says each name once and leaves none unfilled, whatever the facts are.

use crate::insight::diagnosis::{Facts, runbook::template::fill_title};

/// Words that relate two names, which then have to differ.
const RELATIONS: [&str; 4] = ["of", "in", "on", "for"];
/// The facts that quote an error, whose words stay as they are.
pub(super) const QUOTES: [&str; 5] = ["error", "message", "why", "logged", "warning"];
/// The most words from an article to its `of`, as in `the command and args of`.
const MAX_PHRASE: usize = 4;

/// Returns the title of a cause. If a fact that it needs is unknown, names only the object and the cause.
pub(super) fn fill(template: &str, cause: &str, facts: &Facts) -> String {
    let mut title = fill_title(template, facts);
    let is_unfilled =
        |name: &str| !facts.contains_key(name) && title.contains(&format!("<{name}>"));
    if placeholders(template).any(is_unfilled) {
        let bare = format!("[{{name}}: ]{}", cause.replace('-', " "));
        return fill_title(&bare, facts);
    }
    let quotes = placeholders(template).filter(|name| QUOTES.contains(name));
    let starts =
        quotes.filter_map(|name| title.rfind(facts.get(name).filter(|quote| !quote.is_empty())?));
    let quote = title.split_off(starts.min().unwrap_or(title.len()));
    let mut words: Vec<String> = title.split(' ').map(String::from).collect();
    for name in own_values(template, facts).flat_map(|value| value.split('/')) {
        if name.starts_with(char::is_alphabetic) {
            say_once(&mut words, name);
        }
    }
    words.join(" ") + &quote
}

/// Whether a title has a name from its facts, as opposed to a word of its own that is spelled alike.
pub(super) fn names(title: &str, template: &str, facts: &Facts, name: &str) -> bool {
    let has_name = |text: &str| text.split(' ').any(|word| says(word, name));
    has_name(title) && own_values(template, facts).any(has_name)
}

fn placeholders(template: &str) -> impl Iterator<Item = &str> {
    let rests = template.split('{').skip(1);
    rests.filter_map(|rest| rest.split(['|', '}']).next())
}

/// Returns the values of a template's placeholders, without the quoted errors.
fn own_values<'a>(template: &'a str, facts: &'a Facts) -> impl Iterator<Item = &'a str> {
    let own = placeholders(template).filter(|name| !QUOTES.contains(name));
    own.filter_map(|name| Some(facts.get(name)?.as_str()))
}

/// Whether a word is a name, or a part of `WORKLOAD/CONTAINER`.
fn says(word: &str, name: &str) -> bool {
    let word = word.trim_matches(['(', ')', ':', ';', ',', '?']);
    word == name
        || word.split_once('/').is_some_and(|(left, right)| {
            [left, right].contains(&name) && !left.is_empty() && !right.contains('/')
        })
}

/// Turns `web rejects the args of web` into `web rejects its args`, and `web: Secret web` into `Secret web`.
fn say_once(words: &mut Vec<String>, name: &str) {
    let Some(first) = words.iter().position(|word| says(word, name)) else {
        return;
    };
    // After a kind, it may be the name of another object.
    let has_kind = first > 0 && words[first - 1].starts_with(char::is_uppercase);
    let again = (first + 2..words.len()).find(|at| {
        says(&words[*at], name)
            && !words[*at].contains(['/', '('])
            && RELATIONS.contains(&words[at - 1].as_str())
            && (!has_kind || says(&words[at - 2], name))
    });
    if let Some(at) = again {
        let mut phrase = (first + 1..at - 1).rev().take(MAX_PHRASE);
        if let Some(article) = phrase.find(|word| words[*word] == "the" && words[at - 1] == "of") {
            words[article] = "its".into();
        }
        let punctuation = words[at].get(name.len()..).unwrap_or_default().to_owned();
        words.drain(at - 1..=at);
        words[at - 2].push_str(&punctuation);
    }
    if words[0].strip_suffix(':') == Some(name) && words[1..].iter().any(|word| says(word, name)) {
        words.remove(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::diagnosis::bundled_runbooks;

    #[test]
    fn no_bundled_title_has_an_unfilled_or_doubled_name() {
        let only_name = Facts::from([("name".into(), "same".into())]);
        for runbook in bundled_runbooks().unwrap() {
            let names = placeholders(&runbook.title).filter(|name| !QUOTES.contains(name));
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
        let facts = Facts::from([("a".into(), "web".into()), ("b".into(), "web-1".into())]);
        assert_eq!(fill("{a} of {b}", "", &facts), "web of web-1");
    }
}
