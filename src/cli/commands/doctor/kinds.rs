//! Checks which kinds can be read. Kinds are grouped by reason, with one line and one suggestion
//! per group.

use std::collections::BTreeMap;

use crate::{
    cli::checklist::{Checklist, unless_timed_out},
    domain::{Freshness, Kind, ReadState, counted},
    inventory::Inventory,
    sources::kube::LOG_IN_AGAIN,
    text::shell_word,
};

#[derive(Default)]
struct Groups {
    live: Vec<String>,
    absent: Vec<String>,
    denied: BTreeMap<String, Vec<String>>,
    partial: BTreeMap<String, Vec<String>>,
    failed: BTreeMap<String, Vec<String>>,
}

/// Checks each kind. Does nothing if the cluster is unreachable, which has already been reported.
pub(super) fn check(inventory: &Inventory, checklist: &mut Checklist) {
    if inventory.read_record().is_cluster_unavailable() {
        return;
    }
    let groups = grouped(inventory);
    if !groups.live.is_empty() {
        checklist.pass(&format!(
            "{} watched:",
            count_and_verb(groups.live.len(), "kind")
        ));
        checklist.names(&groups.live);
    }
    if !groups.absent.is_empty() {
        checklist.note("not installed on this cluster:");
        checklist.names(&groups.absent);
    }
    for (namespaces, kinds) in &groups.partial {
        let finding = format!(
            "{} read in {namespaces} only:",
            count_and_verb(kinds.len(), "kind")
        );
        checklist.warn_about(&finding, kinds, "");
    }
    for (verb, kinds) in &groups.denied {
        let advice = grant(&inventory.identity.user);
        let is_all =
            groups.live.is_empty() && groups.partial.is_empty() && groups.failed.is_empty();
        if is_all && kinds.len() > 1 {
            let finding = format!("forbidden: cannot {verb} any of {} kinds", kinds.len());
            checklist.warn(&finding, &advice);
        } else {
            let finding = format!("forbidden: cannot {verb} {}:", counted(kinds.len(), "kind"));
            checklist.warn_about(&finding, kinds, &advice);
        }
    }
    for (reason, kinds) in &groups.failed {
        let finding = format!(
            "{} not read ({reason}):",
            count_and_verb(kinds.len(), "kind")
        );
        checklist.warn_about(&finding, kinds, unless_timed_out(inventory, reason, ""));
    }
    other_kinds(inventory, checklist);
}

/// Checks the kinds known only through discovery. The console works without them, so a missing
/// permission is only a note.
fn other_kinds(inventory: &Inventory, checklist: &mut Checklist) {
    let mut listed = 0;
    let mut forbidden = 0;
    let mut too_large = Vec::new();
    let mut failed = BTreeMap::<(String, &str), Vec<String>>::new();
    for (kind, state) in inventory.discovered_kinds() {
        match state {
            ReadState::Listed => listed += 1,
            ReadState::Forbidden => forbidden += 1,
            ReadState::TooLarge => too_large.push(kind.plural_group()),
            ReadState::Loading | ReadState::Failed(_) => {
                let reason = state.incomplete_reason().unwrap_or_default();
                let advice = match &state {
                    ReadState::Failed(why) => unless_timed_out(inventory, why, ""),
                    _ => "",
                };
                failed
                    .entry((reason, advice))
                    .or_default()
                    .push(kind.name.to_string());
            }
            ReadState::Core | ReadState::NotWatched(_) => {}
        }
    }
    if listed > 0 {
        checklist.pass(&format!("{} read", count_and_verb(listed, "other kind")));
    }
    if forbidden > 0 {
        checklist.note(&format!(
            "{} not checked: listing {} in all namespaces is forbidden",
            count_and_verb(forbidden, "other kind"),
            if forbidden == 1 { "it" } else { "them" }
        ));
    }
    if !too_large.is_empty() {
        checklist.note("not checked, because their lists are too large:");
        checklist.names(&too_large);
    }
    for ((reason, advice), kinds) in &failed {
        checklist.warn_about(
            &format!(
                "{} not read ({reason}):",
                count_and_verb(kinds.len(), "other kind")
            ),
            kinds,
            advice,
        );
    }
}

/// Returns the start of a sentence: `1 kind is`, `2 kinds are`.
fn count_and_verb(count: usize, noun: &str) -> String {
    let verb = if count == 1 { "is" } else { "are" };
    format!("{} {verb}", counted(count, noun))
}

fn grant(user: &str) -> String {
    // a binding for this user would open the cluster to everyone
    if user == "system:anonymous" {
        return format!("not logged in: {LOG_IN_AGAIN}");
    }
    let user = shell_word(if user.is_empty() { "USER" } else { user });
    format!(
        "redbutton init --role | oc apply -f -\noc create clusterrolebinding redbutton-reader --clusterrole=redbutton-reader --user={user}"
    )
}

fn grouped(inventory: &Inventory) -> Groups {
    let mut groups = Groups::default();
    for kind in Kind::ALL {
        let name = kind.plural_group();
        let (group, key) = match inventory.freshness(*kind) {
            // read on demand, never watched
            Freshness::NotConfigured => continue,
            Freshness::Live(_) => {
                groups.live.push(name);
                continue;
            }
            Freshness::NotInstalled => {
                groups.absent.push(name);
                continue;
            }
            Freshness::Forbidden(denial) => (&mut groups.denied, denial.verb.to_string()),
            Freshness::Partial(namespaces, _) => (&mut groups.partial, namespaces.join(", ")),
            Freshness::Stale { why: reason, .. } | Freshness::Unreachable { why: reason, .. } => {
                (&mut groups.failed, reason.to_string())
            }
            Freshness::Waiting | Freshness::Loading(..) => (
                &mut groups.failed,
                "their lists are not complete yet".to_owned(),
            ),
        };
        group.entry(key).or_default().push(name);
    }
    groups
}
