//! Suggests the pattern that would approve a command in the future.

use super::{Verdict, catalog::find_tool, judge_line};
use crate::journal::Registry;

/// The pattern to add to the approved list for this command's verb. `None` for a destructive or
/// unknown command, for several commands, and for one that the list marks as always needing a
/// confirmation.
pub(crate) fn learnable(line: &str, registry: &Registry) -> Option<String> {
    let classification = judge_line(line, registry);
    let [part] = classification.parts.as_slice() else {
        return None;
    };
    if part.verdict != Verdict::Ask || classification.shell || part.matched.is_empty() {
        return None;
    }
    let (name, verb) = part.matched.split_once(' ')?;
    let words: Vec<&str> = verb.split(' ').collect();
    let (known, _) = find_tool(name)?.verb(&words)?;
    let is_known_verb = known == verb;
    let pattern = is_known_verb.then(|| format!("{name} {verb} *"))?;
    let extended = registry.clone().and(Registry::parse(&pattern));
    (judge_line(line, &extended).verdict == Verdict::Allowed).then_some(pattern)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pattern_covers_only_the_verb() {
        let registry = Registry::bundled("neutral");
        let pattern_for = |line: &str| learnable(line, &registry);
        assert_eq!(
            pattern_for("helm upgrade a ./b").as_deref(),
            Some("helm upgrade *")
        );
        let adm = pattern_for("oc -n x adm cordon node1");
        assert_eq!(adm.as_deref(), Some("oc adm cordon *"));
        for line in [
            "oc delete pod x",
            "helm upgrade a ./b && helm upgrade c ./d",
            "helm upgrade a ./b > out",
            "frobnicate now",
            "cp one two",
            "oc get pods",
        ] {
            assert_eq!(pattern_for(line), None, "{line}");
        }
    }

    #[test]
    fn no_pattern_for_a_command_that_always_needs_confirmation() {
        let registry = Registry::bundled("seed-lab");
        assert_eq!(learnable("oc apply -f x.yaml", &registry), None);
    }
}
