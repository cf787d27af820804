//! One SCC, and what it allows in a namespace.

use std::{ops::RangeInclusive, sync::LazyLock};

use serde_json::Value;

use crate::{
    domain::{
        Labels,
        json::{items, text, texts},
    },
    insight::admission::privilege::{Privilege, SAFE_SYSCTLS},
};

pub(super) const UID_RANGE: &str = "openshift.io/sa.scc.uid-range";
/// The IDs from which OpenShift gives each namespace its range.
const ASSIGNABLE_IDS: RangeInclusive<i64> = 1_000_000_000..=1_999_999_999;

/// The names and fields of the SCCs that OpenShift ships, the narrowest first.
pub(super) static SHIPPED: LazyLock<Vec<(String, Value)>> = LazyLock::new(|| {
    let table: Value =
        crate::yaml::from_str(include_str!("../../../../assets/sccs.yaml")).unwrap_or_default();
    let entries = table["sccs"].as_object().into_iter().flatten();
    let complete = entries.map(|(name, own)| {
        let fields = [&table["common"], own]
            .into_iter()
            .filter_map(Value::as_object);
        (name.clone(), fields.flat_map(Clone::clone).collect())
    });
    complete.collect()
});

/// The IDs and the SELinux level that a namespace was assigned. Each is empty if it is not known.
#[derive(Debug, Default)]
pub(super) struct NamespaceIds {
    pub users: Vec<RangeInclusive<i64>>,
    groups: Vec<RangeInclusive<i64>>,
    level: String,
}

impl NamespaceIds {
    pub(super) fn of(annotations: &Labels) -> Self {
        let value = |key| annotations.get(key).map_or("", |value| value.as_str());
        let blocks = |key| value(key).split(',').filter_map(block).collect();
        Self {
            users: blocks(UID_RANGE),
            groups: blocks("openshift.io/sa.scc.supplemental-groups"),
            level: value("openshift.io/sa.scc.mcs").into(),
        }
    }

    fn groups(&self) -> &[RangeInclusive<i64>] {
        if self.groups.is_empty() {
            &self.users
        } else {
            &self.groups
        }
    }
}

/// Parses `FIRST/SIZE` or `FIRST-LAST`.
fn block(text: &str) -> Option<RangeInclusive<i64>> {
    let (first, second) = text.trim().split_once(['/', '-'])?;
    let [first, second] = [first, second].map(|number| number.parse::<u32>().ok().map(i64::from));
    Some(
        first?..=if text.contains('/') {
            first? + second? - 1
        } else {
            second?
        },
    )
}

fn is_assigned(ranges: &[RangeInclusive<i64>], id: i64) -> bool {
    match ranges {
        [] => ASSIGNABLE_IDS.contains(&id),
        ranges => ranges.iter().any(|range| range.contains(&id)),
    }
}

/// A SecurityContextConstraints object.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Scc<'a> {
    pub name: &'a str,
    pub(super) fields: &'a Value,
}

impl Scc<'_> {
    /// Returns its position among the SCCs that OpenShift ships.
    pub(super) fn width(&self) -> Option<usize> {
        SHIPPED.iter().position(|(name, _)| name == self.name)
    }

    pub(super) fn user_strategy(&self) -> &str {
        text(&self.fields["runAsUser"]["type"])
    }

    pub(super) fn allows(&self, privilege: &Privilege, ids: &NamespaceIds) -> bool {
        let fields = self.fields;
        match privilege {
            Privilege::User(id) => self.allows_user(*id, ids),
            Privilege::MayBeRoot => self.user_strategy() != "MustRunAsNonRoot",
            Privilege::FsGroup(id) => {
                // Of the namespace's range, only the first ID may be the fsGroup.
                let first = ids
                    .groups()
                    .first()
                    .map(|range| *range.start()..=*range.start());
                allows_group(&fields["fsGroup"], first.as_slice(), *id)
            }
            Privilege::SupplementalGroup(id) => {
                allows_group(&fields["supplementalGroups"], ids.groups(), *id)
            }
            Privilege::Seccomp(profile, file) => match profile.as_str() {
                "RuntimeDefault" => ["runtime/default", "docker/default"]
                    .iter()
                    .any(|name| self.lists("seccompProfiles", name)),
                "Localhost" => self.lists("seccompProfiles", &format!("localhost/{file}")),
                _ => self.lists("seccompProfiles", "unconfined"),
            },
            Privilege::SeLinux(key, value) => {
                let context = &fields["seLinuxContext"];
                let assigned = if key == "level" {
                    ids.level.as_str()
                } else {
                    ""
                };
                context["type"] == "RunAsAny"
                    || context["seLinuxOptions"][key].as_str().unwrap_or(assigned) == value
            }
            Privilege::Sysctl(name) => {
                !self.lists("forbiddenSysctls", name)
                    && (SAFE_SYSCTLS.contains(&name.as_str())
                        || self.lists("allowedUnsafeSysctls", name))
            }
            Privilege::Capability(name) => {
                self.lists("allowedCapabilities", name)
                    || self.lists("defaultAddCapabilities", name)
            }
            Privilege::Privileged => fields["allowPrivilegedContainer"] == true,
            Privilege::Escalation => fields["allowPrivilegeEscalation"] != false,
            Privilege::WritableRoot => fields["readOnlyRootFilesystem"] != true,
            Privilege::HostNamespace(name) => fields[format!("allowHost{name}")] == true,
            Privilege::HostUsers => fields["userNamespaceLevel"] != "RequirePodLevel",
            Privilege::HostPort(_) => fields["allowHostPorts"] == true,
            Privilege::Volume(source) => self.lists("volumes", source),
            Privilege::RequiredScc(name) => name == self.name,
        }
    }

    fn allows_user(&self, id: i64, ids: &NamespaceIds) -> bool {
        let rule = &self.fields["runAsUser"];
        match self.user_strategy() {
            "RunAsAny" => true,
            "MustRunAsNonRoot" => id != 0,
            "MustRunAs" => rule["uid"] == id,
            _ => match rule["uidRangeMin"]
                .as_i64()
                .zip(rule["uidRangeMax"].as_i64())
            {
                Some((first, last)) => (first..=last).contains(&id),
                None => is_assigned(&ids.users, id),
            },
        }
    }

    /// Whether a list has a name, or a pattern with a final `*` that matches it.
    fn lists(&self, list: &str, name: &str) -> bool {
        let matches = |entry: &str| {
            entry
                .strip_suffix('*')
                .map_or(entry == name, |start| name.starts_with(start))
        };
        texts(&self.fields[list]).into_iter().any(matches)
    }
}

fn allows_group(rule: &Value, assigned: &[RangeInclusive<i64>], id: i64) -> bool {
    let has_id = |range: &Value| {
        let [first, last] = ["min", "max"].map(|key| range[key].as_i64().unwrap_or_default());
        (first..=last).contains(&id)
    };
    match items(&rule["ranges"]) {
        _ if rule["type"] != "MustRunAs" => true,
        [] => is_assigned(assigned, id),
        ranges => ranges.iter().any(has_id),
    }
}
