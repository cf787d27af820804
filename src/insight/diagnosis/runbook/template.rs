//! Fills in the placeholders of runbook texts.

use std::collections::BTreeMap;

/// Placeholder values by name, collected from pattern captures and related objects.
pub(crate) type Facts = BTreeMap<String, String>;

/// Fills in the placeholders of a line: `{name}`, or `{name|fallback}` with text to use if the fact
/// is unknown. An unknown fact without a fallback becomes `<name>`.
pub(crate) fn fill(template: &str, facts: &Facts) -> String {
    let (line, _) = substitute(template, facts, |_, _, value| value.into(), |_, _| true);
    line
}

/// Like [`fill`], but returns `None` if a fact is unknown.
pub(crate) fn fill_known(template: &str, facts: &Facts) -> Option<String> {
    let (line, known) = substitute(template, facts, |_, _, value| value.into(), |_, _| true);
    known.then_some(line)
}

/// Whether a word can be the name of a placeholder.
pub(super) fn is_placeholder(name: &str) -> bool {
    !name.is_empty()
        && name
            .bytes()
            .all(|byte| byte.is_ascii_lowercase() || byte == b'_')
}

/// Returns the filled line, and whether all its facts are known. `insert` formats a fact, given the
/// template before its placeholder, its name and its value. `accepts` decides whether a fallback may
/// follow that part of the template.
pub(super) fn substitute(
    template: &str,
    facts: &Facts,
    insert: impl Fn(&str, &str, &str) -> String,
    accepts: impl Fn(&str, &str) -> bool,
) -> (String, bool) {
    let mut out = String::with_capacity(template.len() + 16);
    let mut rest = template;
    let mut known = true;
    while let Some(open) = rest.find('{') {
        let (before, after) = rest.split_at(open);
        out.push_str(before);
        let Some(close) = after.find('}') else {
            rest = after;
            break;
        };
        let inner = &after[1..close];
        let (name, fallback) = match inner.split_once('|') {
            Some((name, fallback)) => (name, Some(fallback)),
            None => (inner, None),
        };
        let fact = facts.get(name).map(String::as_str);
        let fact = fact.filter(|fact| fallback.is_none() || !fact.is_empty());
        let preceding = &template[..template.len() - after.len()];
        let fallback = fallback.filter(|text| accepts(preceding, text));
        match (fact.or(fallback), is_placeholder(name)) {
            (Some(value), true) if fact.is_some() => out.push_str(&insert(preceding, name, value)),
            (Some(fallback), true) => out.push_str(fallback),
            (None, true) => {
                known = false;
                out.push('<');
                out.push_str(name);
                out.push('>');
            }
            (_, false) => out.push_str(&after[..=close]),
        }
        rest = &after[close + 1..];
    }
    out.push_str(rest);
    (out, known)
}

/// Fills in a title. For a part in brackets, such as `[PVC {claim}|a PVC of {name}]`, uses the
/// first alternative whose facts are all known. If there is none, the part is omitted.
pub(crate) fn fill_title(template: &str, facts: &Facts) -> String {
    let is_complete = |wording: &&str| {
        let mut names = wording.split('{').skip(1);
        names.all(|name| {
            name.split('}')
                .next()
                .is_some_and(|name| facts.get(name).is_some_and(|value| !value.is_empty()))
        })
    };
    let mut out = String::with_capacity(template.len());
    let mut rest = template;
    while let Some((before, after)) = rest.split_once('[') {
        out.push_str(before);
        let Some((part, after)) = after.split_once(']') else {
            out.push('[');
            rest = after;
            continue;
        };
        out.push_str(part.split('|').find(is_complete).unwrap_or_default());
        rest = after;
    }
    out.push_str(rest);
    fill(&out, facts)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn title_omits_parts_with_unknown_facts() {
        let title = "[{claim} is full ({share}%)|the volume of {name} is full][, ×{times}]";
        let mut facts = Facts::from([("name".into(), "plex".into())]);
        assert_eq!(fill_title(title, &facts), "the volume of plex is full");
        facts.insert("claim".into(), "plex-data".into());
        facts.insert("share".into(), "97".into());
        facts.insert("times".into(), "3".into());
        assert_eq!(fill_title(title, &facts), "plex-data is full (97%), ×3");
        assert_eq!(fill_title("open [ end", &facts), "open [ end");
    }

    #[test]
    fn fills_known_facts_and_marks_unknown_ones() {
        let facts = Facts::from([("name".into(), "plex".into())]);
        assert_eq!(
            fill("oc get pvc {name} -n {ns} -o jsonpath='{.spec}'", &facts),
            "oc get pvc plex -n <ns> -o jsonpath='{.spec}'"
        );
        assert_eq!(fill("on {node|its node}", &facts), "on its node");
        assert_eq!(fill("{name|it} {broken", &facts), "plex {broken");
    }
}
