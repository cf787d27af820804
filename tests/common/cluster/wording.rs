//! Checks that the title of a cause repeats no name, and that its first step says what to change.

use std::{collections::BTreeSet, sync::LazyLock};

use redbutton::internal::insight::diagnosis::Cause;
use regex::Regex;
use serde_json::Value;

/// Matches a path in a manifest, a key in camel case, a key that is a plain word, or a numbered line.
static FIELD: LazyLock<Regex> = LazyLock::new(|| {
    let forms = [
        r"\b(spec|metadata|status|resources|lifecycle|ports|exec)\.\w+",
        r"\b[a-z]+[A-Z]\w+",
        r"\b(image|provisioner) field\b|\b(env|args|command|parameters)\b",
        r"\b(variable [A-Z]|key \S)|\b[A-Z]+_[A-Z_]+\b|\s--[a-z]",
        r"\b[a-z.-]+\.io/[\w-]+",
        r"\bline \d+ of ",
    ];
    Regex::new(&forms.join("|")).unwrap()
});
/// Words that may follow a kind and are no name.
const PROSE: [&str; 14] = [
    "", "a", "and", "cannot", "for", "has", "in", "is", "of", "on", "or", "that", "the", "to",
];
static COMMAND: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"`[a-z][^`]*`").unwrap());

/// Returns what is wrong with the title and the first step of a cause.
pub fn faults(cause: &Cause, objects: &[Value]) -> Vec<String> {
    let mut names = BTreeSet::from([&*cause.object.key.name, &*cause.object.key.namespace]);
    for object in objects.iter().filter(|object| object["kind"] != "Event") {
        let containers = object["spec"]["containers"]
            .as_array()
            .into_iter()
            .flatten();
        let owners = object["metadata"]["ownerReferences"]
            .as_array()
            .into_iter()
            .flatten();
        let all = containers.chain(owners).chain([&object["metadata"]]);
        names.extend(all.filter_map(|named| named["name"].as_str()));
        names.extend(object["spec"]["nodeName"].as_str());
        let volumes = object["spec"]["volumes"].as_array().into_iter().flatten();
        names.extend(volumes.filter_map(|volume| volume["secret"]["secretName"].as_str()));
    }
    names.remove("");
    let quotes: Vec<&str> = cause.evidence.iter().map(|item| &*item.quote).collect();
    let repeated = names
        .iter()
        .filter(|name| repeats(&cause.title, name, &quotes));
    let mut faults: Vec<String> = repeated
        .map(|name| format!("{}: {name} is repeated in: {}", cause.runbook, cause.title))
        .collect();
    // An object that is missing, or that was not read, is known from its title and its evidence.
    let words: Vec<&str> = cause.title.split(' ').map(bare).collect();
    let titled = words
        .windows(2)
        .filter(|pair| is_kind(pair[0]) && !PROSE.contains(&pair[1]));
    let titled = titled.filter_map(|pair| pair[1].rsplit('/').next());
    names.extend(titled.filter(|name| quotes.iter().any(|quote| quote.contains(name))));
    let step = cause.fix.steps.first().map_or("", String::as_str);
    if !is_specific(step, &names) {
        faults.push(format!("{}: vague first step: {step}", cause.runbook));
    }
    faults
}

fn bare(word: &str) -> &str {
    word.trim_matches(['(', ')', ':', ';', ',', '.', '?', '`'])
}

fn is_kind(word: &str) -> bool {
    let is_noun = word.starts_with(char::is_uppercase) && word.chars().all(char::is_alphabetic);
    is_noun || ["pod", "node", "namespace", "container", "volume"].contains(&word)
}

/// Whether a title has a name twice. Objects of different kinds may share a name, and a quoted error
/// stays as it is.
pub fn repeats(title: &str, name: &str, quotes: &[&str]) -> bool {
    let words: Vec<&str> = title.split(' ').collect();
    let mut kinds = Vec::new();
    for (at, word) in words.iter().enumerate() {
        let parts: Vec<&str> = bare(word).split('/').collect();
        let before = at.checked_sub(1).map_or("", |before| words[before]);
        let mut phrases = words[at.saturating_sub(2)..words.len().min(at + 3)].windows(3);
        let is_quoted = phrases.any(|phrase| {
            let phrase = phrase.join(" ");
            quotes.iter().any(|quote| quote.contains(bare(&phrase)))
        });
        let is_prose = ["the", "its", "earlier", "or"].contains(&before);
        let is_next_in_list = parts.len() == 2 && before.ends_with(',') && before.contains('/');
        if parts.len() <= 2 && parts.contains(&name) && !is_quoted && !is_prose && !is_next_in_list
        {
            kinds.push(if is_kind(before) { before } else { "" });
        }
    }
    let is_prefix = words[0].strip_suffix(':') == Some(name);
    BTreeSet::from_iter(&kinds).len() < kinds.len() || is_prefix && kinds.len() > 1
}

/// Whether a step has a command and a name, or a field or a line and an object with its kind.
pub fn is_specific(step: &str, names: &BTreeSet<&str>) -> bool {
    let words: Vec<&str> = step.split(' ').map(bare).collect();
    let has_name = |word: &str| word.split(['/', '=']).any(|part| names.contains(part));
    // A sentence starts with a capital letter too.
    let is_verb = words[0].matches(char::is_uppercase).count() == 1;
    let mut pairs = words.windows(2).skip(usize::from(is_verb));
    let has_object = pairs.any(|pair| is_kind(pair[0]) && has_name(pair[1]));
    COMMAND.is_match(step) && words.iter().any(|word| has_name(word))
        || has_object && FIELD.is_match(step)
}
