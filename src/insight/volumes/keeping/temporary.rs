//! Recognizes the volumes that last only as long as one use of them. The guard's exemptions are generated
//! from the same rules.

use super::note::UseNote;
use crate::domain::{Claim, Volume, group_of};

/// The PVCs that a controller creates for one run, and deletes afterwards.
pub(in crate::insight::volumes) struct Rule {
    purpose: &'static str,
    pub sign: Sign,
    pub name: Name,
}

/// What a controller records on its PVC. A name alone proves nothing.
#[derive(Clone, Copy)]
pub(in crate::insight::volumes) enum Sign {
    /// Its only owner.
    Owner {
        group: &'static str,
        kinds: &'static [&'static str],
    },
    /// Labels are copied to clones, so the rule needs a name too.
    Label {
        key: &'static str,
        value: Option<&'static str>,
    },
}

/// The name that the controller gives it.
#[derive(Clone, Copy)]
pub(in crate::insight::volumes) enum Name {
    Any,
    /// `POD-VOLUME`, and not `VOLUME-POD`: a StatefulSet gives a PVC to its pod right before it scales down.
    OfPodVolume,
    EndsWith(&'static str),
    /// This text, followed by a UID.
    WithUid(&'static str),
    /// The first twelve characters of an image's digest, or of the UID of its source.
    EndsInDigest,
}

const fn owner(group: &'static str, kinds: &'static [&'static str]) -> Sign {
    Sign::Owner { group, kinds }
}

const fn label(key: &'static str, value: Option<&'static str>) -> Sign {
    Sign::Label { key, value }
}

const fn rule(purpose: &'static str, sign: Sign, name: Name) -> Rule {
    Rule {
        purpose,
        sign,
        name,
    }
}

const CLONE: &str = "a staging volume of a clone by CDI";
const CLONE_TARGET: Sign = label("cdi.kubevirt.io/OwnedByUID", None);

pub(in crate::insight::volumes) static RULES: [Rule; 10] = [
    rule(
        "a boot image that CDI rotates",
        label("cdi.kubevirt.io/dataImportCron", None),
        Name::EndsInDigest,
    ),
    rule(
        "an ephemeral volume",
        owner("", &["Pod"]),
        Name::OfPodVolume,
    ),
    rule(
        "the scratch space",
        owner("", &["Pod"]),
        Name::EndsWith("-scratch"),
    ),
    rule(
        "the staging volume",
        owner("", &["PersistentVolumeClaim"]),
        Name::WithUid("prime-"),
    ),
    // a clone may be staged in another namespace, where it can have no owner
    rule(CLONE, CLONE_TARGET, Name::WithUid("tmp-pvc-")),
    rule(CLONE, CLONE_TARGET, Name::WithUid("tmp-source-pvc-")),
    rule(
        CLONE,
        label(
            "cdi.kubevirt.io",
            Some("cdi-clone-from-snapshot-source-host-assisted-fallback-pvc"),
        ),
        Name::EndsWith("-host-assisted-source-pvc"),
    ),
    rule(
        "the staging volume",
        owner(
            "velero.io",
            &["DataUpload", "DataDownload", "PodVolumeRestore"],
        ),
        Name::Any,
    ),
    rule(
        "a workspace",
        owner("tekton.dev", &["PipelineRun", "TaskRun"]),
        Name::Any,
    ),
    // with one assistant for the whole run, its StatefulSet creates the PVCs
    rule(
        "a workspace of Tekton",
        label("app.kubernetes.io/component", Some("affinity-assistant")),
        Name::EndsWith("-0"),
    ),
];

impl Name {
    /// `by` and `uid` are the owner's name and UID. For a label, both are its value.
    fn fits(self, name: &str, by: &str, uid: &str) -> bool {
        match self {
            Self::Any => true,
            Self::OfPodVolume => {
                name.starts_with(&format!("{by}-")) && !name.ends_with(&format!("-{by}"))
            }
            Self::EndsWith(end) => name.ends_with(end),
            Self::WithUid(start) => name.strip_prefix(start) == Some(uid),
            Self::EndsInDigest => [&[12][..], &[3, 8]].iter().any(|lengths| {
                let mut parts = name.rsplit('-');
                let is_hex = |part: &str| part.bytes().all(|byte| byte.is_ascii_hexdigit());
                let mut fits = |length| {
                    parts
                        .next()
                        .is_some_and(|part| part.len() == length && is_hex(part))
                };
                lengths.iter().all(|length| fits(*length)) && parts.next().is_some()
            }),
        }
    }
}

impl Rule {
    fn describe(&self, pvc: &Claim) -> Option<String> {
        let name = pvc.meta.name();
        let purpose = self.purpose;
        match self.sign {
            Sign::Label { key, value } => {
                let found: &str = pvc.meta.labels.get(key)?;
                let fits = value.is_none_or(|wanted| wanted == found)
                    && self.name.fits(name, found, found);
                fits.then(|| purpose.into())
            }
            Sign::Owner { group, kinds } => {
                let [owner] = &pvc.meta.owners[..] else {
                    return None;
                };
                // the kind of a custom resource may end in its group
                let kind = owner.kind.split('.').next().unwrap_or_default();
                let fits = group_of(&owner.api_version) == group
                    && kinds.contains(&kind)
                    && self.name.fits(name, &owner.name, &owner.uid);
                let kind = match kind {
                    "Pod" => "pod",
                    "PersistentVolumeClaim" => "PVC",
                    other => other,
                };
                fits.then(|| format!("{purpose} of {kind} {}", owner.name))
            }
        }
    }
}

/// Describes the use of a PVC, if that is temporary.
pub(crate) fn temporary_use(pvc: &Claim) -> Option<String> {
    RULES.iter().find_map(|rule| rule.describe(pvc))
}

/// Describes the use that a released volume had, if it was noted as temporary while it was bound.
pub(crate) fn former_temporary_use(pv: &Volume) -> Option<String> {
    UseNote::of_last_pvc(pv)?.temporary
}
