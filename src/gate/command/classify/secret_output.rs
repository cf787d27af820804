//! The calls of `oc` and `kubectl` that change nothing, but print the value of a Secret.

use crate::gate::{
    Tier,
    command::{Part, catalog::invocation::Call, verdict::needs_confirmation},
};

pub(super) fn part(found: &Part) -> Part {
    Part {
        tier: Tier::Nudge,
        ..needs_confirmation(
            &found.command,
            "prints the values of a Secret",
            &found.matched,
        )
    }
}

pub(super) fn prints_secret(call: &Call<'_>) -> bool {
    let (verb, arguments) = call.words.split_at(call.words.len().min(1));
    match (verb, arguments) {
        (["view-secret"], _) => true,
        (["set"], ["env", ..]) => call.has_named(&["--resolve"]),
        (["extract"], targets) => targets.is_empty() || names_secret(targets),
        (["apply"], ["view-last-applied", targets @ ..]) => names_secret(targets),
        // It prints what it was given.
        (["create" | "explain"], _) => false,
        (["set"], [_, targets @ ..]) | (_, targets) => {
            call.values("--raw", "--raw")
                .any(|path| path.split(['/', '?']).any(|step| step == "secrets"))
                || names_secret(targets) && shows_data(call)
        }
    }
}

/// Reads `KIND[,KIND] NAME…` and `KIND/NAME…`.
fn names_secret(targets: &[&str]) -> bool {
    let with_names = targets
        .iter()
        .filter_map(|target| target.split_once('/').map(|(kind, _)| kind));
    let mut kinds = targets
        .first()
        .into_iter()
        .flat_map(|kinds| kinds.split(','))
        .chain(with_names);
    kinds.any(|kind| {
        matches!(
            kind.to_lowercase().split('.').next(),
            Some("secret" | "secrets")
        )
    })
}

/// Whether the output is more than a table, or a selection of the metadata. An annotation may hold
/// the applied manifest.
fn shows_data(call: &Call<'_>) -> bool {
    call.values("-o", "--output")
        .chain(call.values("--template", "--template"))
        .any(|format| {
            let has = |wanted: &[&str]| {
                format
                    .split(|c: char| !c.is_alphanumeric())
                    .any(|word| wanted.contains(&word))
            };
            !has(&["name", "wide", "metadata", "type"]) || has(&["data", "annotations"])
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    use crate::{gate::command::judge_line, journal::Registry};

    #[test]
    fn a_command_that_prints_a_secret_or_creates_objects_does_not_just_observe() {
        let observes = |line: &str| {
            judge_line(&format!("oc {line}"), &Registry::default()).tier == Tier::Observe
        };
        for line in [
            "set env deploy/web --list --resolve",
            "set env deploy/web --list --resolve=true",
            "extract secret/db --to=-",
            "get cm,secrets -oyaml",
            "get secret db --template={{.data.name}}",
            "get --raw /api/v1/secrets",
            "apply view-last-applied secret db",
            "label secret/db a=b --dry-run=server -o json",
            "adm must-gather",
            "adm must-gather -- /bin/true",
            "adm upgrade --to-latest",
        ] {
            assert!(!observes(line), "{line}");
        }
        for line in [
            "set env deploy/web --list",
            "extract cm/db --to=-",
            "get secrets",
            "get secret db -o jsonpath={.metadata.labels}",
            "get pod secret -o yaml",
            "create secret generic db --dry-run=client -o yaml",
            "adm inspect ns/media",
        ] {
            assert!(observes(line), "{line}");
        }
    }
}
