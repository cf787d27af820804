//! Facts about the use of a kept volume that are lost with its PVC and its namespace. They are noted on
//! the PV while it is bound.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::domain::{Meta, Volume};

/// The annotation of a PV that holds its [`UseNote`].
pub(crate) const KEPT_USE: &str = "redbutton.io/kept-use";
pub(crate) const UID_RANGE: &str = "openshift.io/sa.scc.uid-range";
const RANGES: [&str; 3] = [
    UID_RANGE,
    "openshift.io/sa.scc.supplemental-groups",
    "openshift.io/sa.scc.mcs",
];

/// The annotations by which OpenShift gives the pods of a namespace their user, groups and SELinux level.
pub(crate) type Ranges = BTreeMap<String, String>;

/// Collects the ranges from a lookup of annotations.
pub(crate) fn ranges_from<'a>(annotation: impl Fn(&str) -> Option<&'a str>) -> Ranges {
    let pair = |name: &str| Some((name.to_owned(), annotation(name)?.to_owned()));
    RANGES.into_iter().filter_map(pair).collect()
}

pub(crate) fn ranges_of(namespace: &Meta) -> Ranges {
    ranges_from(|name| namespace.annotations.get(name).map(|value| &**value))
}

#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct UseNote {
    /// The PVC that it describes.
    pub pvc_uid: String,
    /// When the PV was first created. One that is created again from the journal is younger.
    pub since: String,
    #[serde(skip_serializing_if = "Ranges::is_empty")]
    pub namespace: Ranges,
    /// The purpose of a temporary volume.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub temporary: Option<String>,
}

impl UseNote {
    pub(crate) fn of(pv: &Volume) -> Option<Self> {
        let mut note: Self = serde_json::from_str(pv.meta.annotations.get(KEPT_USE)?).ok()?;
        note.namespace.retain(|name, _| RANGES.contains(&&**name));
        Some(note)
    }

    /// Like [`Self::of`], unless the PV has had another PVC since.
    pub(crate) fn of_last_pvc(pv: &Volume) -> Option<Self> {
        let (_, uid) = pv.claim.as_ref()?;
        Self::of(pv).filter(|note| note.pvc_uid == **uid)
    }
}
