//! Checks which kinds can be read. Kinds are grouped by reason, with one line and one suggestion
//! per group.

use std::collections::BTreeMap;

use super::checklist::Sheet;
use crate::{
    cli::gather::kube_gone,
    domain::{Freshness, Kind, ReadState},
    inventory::Inventory,
};

#[derive(Default)]
struct Groups {
    live: Vec<String>,
    absent: Vec<String>,
    denied: BTreeMap<String, Vec<String>>,
    partly: BTreeMap<String, Vec<String>>,
    troubled: BTreeMap<String, Vec<String>>,
}

/// Checks each kind. Does nothing if the cluster is unreachable, which has already been reported.
pub(super) fn look(inventory: &Inventory, sheet: &mut Sheet) {
    if kube_gone(inventory) {
        return;
    }
    let groups = grouped(inventory);
    if !groups.live.is_empty() {
        sheet.good(&format!("{} kinds are watched:", groups.live.len()));
        sheet.names(&groups.live);
    }
    if !groups.absent.is_empty() {
        sheet.note("not installed on this cluster:");
        sheet.names(&groups.absent);
    }
    for (namespaces, kinds) in &groups.partly {
        let what = format!("{} kinds are read in {namespaces} only:", kinds.len());
        sheet.poor_of(&what, kinds, "");
    }
    for (verb, kinds) in &groups.denied {
        let advice = grant(kinds, &inventory.identity.user);
        if groups.live.is_empty() && groups.partly.is_empty() {
            let what = format!("forbidden: cannot {verb} any of {} kinds", kinds.len());
            sheet.poor(&what, &advice);
        } else {
            let what = format!("forbidden: cannot {verb} {} kinds:", kinds.len());
            sheet.poor_of(&what, kinds, &advice);
        }
    }
    for (why, kinds) in &groups.troubled {
        let what = format!("{} kinds are not read ({why}):", kinds.len());
        sheet.poor_of(&what, kinds, "");
    }
    other_kinds(inventory, sheet);
}

/// Checks the kinds known only through discovery. The console works without them, so a missing
/// permission is only a note.
fn other_kinds(inventory: &Inventory, sheet: &mut Sheet) {
    let (mut listed, mut forbidden, mut too_large) = (0, 0, Vec::new());
    let mut failed = BTreeMap::<String, Vec<String>>::new();
    for (kind, state) in inventory.discovered_kinds() {
        match state {
            ReadState::Listed => listed += 1,
            ReadState::Forbidden => forbidden += 1,
            ReadState::TooLarge => too_large.push(kind.plural_group()),
            ReadState::Loading | ReadState::Failed(_) => {
                let why = state.why_unread().unwrap_or_default();
                failed.entry(why).or_default().push(kind.name.to_string());
            }
            ReadState::Core | ReadState::NotWatched(_) => {}
        }
    }
    if listed > 0 {
        sheet.good(&format!("{listed} other kinds are read"));
    }
    if forbidden > 0 {
        sheet.note(&format!(
            "{forbidden} other kinds are not checked: listing them in all namespaces is forbidden"
        ));
    }
    if !too_large.is_empty() {
        sheet.note("not checked, because their lists are too large:");
        sheet.names(&too_large);
    }
    for (why, kinds) in &failed {
        sheet.poor_of(
            &format!("{} other kinds are not read ({why}):", kinds.len()),
            kinds,
            "",
        );
    }
}

fn grant(kinds: &[String], user: &str) -> String {
    let user = if user.is_empty() { "USER" } else { user };
    format!(
        "oc create clusterrole redbutton-reader --verb=get,list,watch --resource={}\noc create clusterrolebinding redbutton-reader --clusterrole=redbutton-reader --user={user}",
        kinds.join(",")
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
            Freshness::Partial(namespaces, _) => (&mut groups.partly, namespaces.join(", ")),
            Freshness::Stale { why, .. } | Freshness::Unreachable { why, .. } => {
                (&mut groups.troubled, why.to_string())
            }
            Freshness::Waiting | Freshness::Loading(..) => (
                &mut groups.troubled,
                "their lists are not complete yet".to_owned(),
            ),
        };
        group.entry(key).or_default().push(name);
    }
    groups
}
