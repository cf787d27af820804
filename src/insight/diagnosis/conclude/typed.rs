//! Gives the placeholder `{name}` the kind that stands before it, as in `DataVolume {name}` or
//! `oc get dv {name}`. It then names the object of that kind which has a part in the finding.

use std::{borrow::Cow, iter::successors};

use crate::{
    domain::{Kind, ObjectRef},
    insight::diagnosis::{
        Facts,
        engine::{context::Context, findings::Finding},
    },
};

const NAME: &str = "{name}";
/// No chain of owners is longer: a pod, two PVCs, a DataVolume and its VM.
const MAX_OWNERS: usize = 5;

/// A line of a runbook, with the values of its placeholders.
pub(super) struct TypedLine<'a> {
    pub template: Cow<'a, str>,
    pub facts: Cow<'a, Facts>,
}

/// Resolves the typed names of a line. Returns `None` if the finding has no object of such a kind.
pub(super) fn resolve<'a>(
    cx: &Context<'_>,
    finding: &Finding,
    template: &'a str,
    facts: &'a Facts,
) -> Option<TypedLine<'a>> {
    let mut line = TypedLine {
        template: template.into(),
        facts: Cow::Borrowed(facts),
    };
    for (at, _) in template.rmatch_indices(NAME) {
        let Some(kind) = kind_before(&template[..at]) else {
            continue;
        };
        let name = name_of(cx, finding, kind)?;
        if facts.get("name") != Some(&name) {
            let placeholder = format!("name_of_{}", kind.as_str().to_lowercase());
            let text = line.template.to_mut();
            text.replace_range(at..at + NAME.len(), &format!("{{{placeholder}}}"));
            line.facts.to_mut().insert(placeholder, name);
        }
    }
    Some(line)
}

/// Returns the kind with which a text ends, in the words of a sentence or of a command.
fn kind_before(text: &str) -> Option<Kind> {
    let mut words = text.strip_suffix([' ', '/'])?.rsplit([' ', '`', '(']);
    let word = words.next()?;
    let is_command = words.any(|word| word == "oc");
    match word {
        "PVC" => Some(Kind::Claim),
        "PV" => Some(Kind::Volume),
        "pod" => Some(Kind::Pod),
        "node" => Some(Kind::Node),
        "logs" | "exec" if is_command => Some(Kind::Pod),
        _ if is_command => Kind::ALL
            .iter()
            .copied()
            .find(|kind| word == kind.short() || word.eq_ignore_ascii_case(kind.as_str())),
        _ => Kind::parse(word),
    }
}

fn name_of(cx: &Context<'_>, finding: &Finding, kind: Kind) -> Option<String> {
    let inventory = cx.inventory();
    let own = &finding.object;
    let given = finding.facts.get("name")?;
    // A pattern or a rule may have chosen the name.
    if own.kind == kind.as_str() || *given != *own.key.name {
        return Some(given.clone());
    }
    let namespace = if kind.resource().namespaced {
        &*own.key.namespace
    } else {
        ""
    };
    let fits =
        |object: &ObjectRef| object.kind == kind.as_str() && object.key.namespace == namespace;
    let quoted = finding.evidence.iter().map(|item| item.object.clone());
    let namesake = ObjectRef::new(kind.as_str(), namespace, given);
    let namesake = inventory.object(&namesake).map(|found| found.reference());
    let near = owners(cx, own).chain(namesake).chain(quoted).find(fits);
    let examined = || match Vec::from_iter(cx.seen().filter(|object| fits(object)))[..] {
        [only] => Some(only.clone()),
        _ => None,
    };
    Some(near.or_else(examined)?.key.name.to_string())
}

/// Returns the controllers above an object, the nearest first.
pub(super) fn owners<'a>(
    cx: &Context<'a>,
    object: &ObjectRef,
) -> impl Iterator<Item = ObjectRef> + use<'a> {
    let inventory = cx.inventory();
    let owner = move |child: &ObjectRef| {
        let found = inventory.object(child)?;
        Some(inventory.owner_reference(found.meta().controller()?, &child.key.namespace))
    };
    successors(owner(object), owner).take(MAX_OWNERS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_word_before_a_name_is_its_kind() {
        for (text, kind) in [
            ("Correct spec.source of DataVolume ", Some(Kind::DataVolume)),
            ("oc get dv ", Some(Kind::DataVolume)),
            ("Run `oc logs ", Some(Kind::Pod)),
            ("oc rollout restart deployment/", Some(Kind::Deployment)),
            ("Enlarge PVC ", Some(Kind::Claim)),
            ("Restart the service ", None),
            ("argocd app get ", None),
        ] {
            assert_eq!(kind_before(text), kind, "{text}");
        }
    }
}
