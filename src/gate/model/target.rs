//! The target of a change.

use serde_json::Value;

use crate::{
    domain::{Object, ObjectRef, Volume},
    gate::DryRun,
};

/// An object as it was when the plan was made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    /// Its kind, namespace and name.
    pub object: ObjectRef,
    /// Its UID. A recreated object of the same name is a different target.
    pub uid: String,
    /// The resourceVersion that was shown.
    pub version: String,
    /// A short title: `deploy/media/plex`, or `213 netbox` for a guest.
    pub title: String,
    /// The name that is typed to confirm. For a PV it is the name of its PVC.
    pub called: String,
}

impl Target {
    /// A target that is titled and confirmed by its own name.
    pub fn new(object: ObjectRef, uid: impl Into<String>, version: impl Into<String>) -> Self {
        Self {
            uid: uid.into(),
            version: version.into(),
            title: object.short(),
            called: object.key.name.to_string(),
            object,
        }
    }

    /// Its form in the journal, with the UID.
    pub fn recorded(&self) -> String {
        format!("{} uid {}", self.object.short(), self.uid)
    }

    /// Whether its UID and resourceVersion are known, so that they can be preconditions.
    pub(in crate::gate) const fn is_identified(&self) -> bool {
        !self.uid.is_empty() && !self.version.is_empty()
    }

    /// Refuses an object that has the target's name but another UID.
    pub(in crate::gate) fn check_identity(&self, found: &Value) -> Result<(), DryRun> {
        if found["metadata"]["uid"] == self.uid {
            Ok(())
        } else {
            Err(DryRun::Refused(
                "it was replaced by a new object with the same name".into(),
            ))
        }
    }

    /// Also refuses an object that has changed since.
    pub(in crate::gate) fn check_version(&self, found: &Value) -> Result<(), DryRun> {
        self.check_identity(found)?;
        if found["metadata"]["resourceVersion"] == self.version {
            Ok(())
        } else {
            Err(DryRun::Refused("it changed since it was shown".into()))
        }
    }
}

/// An object as a target.
pub(in crate::gate) fn target(object: &Object) -> Target {
    let meta = object.meta();
    let mut target = Target::new(object.reference(), &*meta.uid, &*meta.resource_version);
    if let Object::Volume(volume) = object {
        target.called = confirmation_name(volume);
    }
    target
}

/// The name to type for a PV: that of its PVC, or else the last part of a generated name.
fn confirmation_name(volume: &Volume) -> String {
    const GENERATED_NAME_LEN: usize = 40;
    let name = &*volume.meta.key.name;
    match &volume.claim {
        Some((claim, _)) => claim.name.to_string(),
        None if name.len() >= GENERATED_NAME_LEN => {
            name.rsplit('-').next().unwrap_or(name).to_owned()
        }
        None => name.to_owned(),
    }
}
