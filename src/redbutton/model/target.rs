//! What something is done to, and what it is called.

use serde_json::Value;

use crate::{
    domain::{Object, ObjectRef, Volume},
    redbutton::DryRun,
};

/// What something is done to, as it was when the plan was made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    /// Object.
    pub object: ObjectRef,
    /// Identity; a thing of the same name made since is another thing.
    pub uid: String,
    /// Version; what changed since was not looked at.
    pub version: String,
    /// It in a line: `deploy/media/plex`, or `213 netbox` for a guest.
    pub title: String,
    /// What people call it, and type to confirm: the name of a guest, and of a volume its claim's.
    pub called: String,
}

impl Target {
    /// An object that is called as its reference says.
    #[must_use]
    pub fn new(object: ObjectRef, uid: impl Into<String>, version: impl Into<String>) -> Self {
        Self {
            uid: uid.into(),
            version: version.into(),
            title: object.short(),
            called: object.key.name.to_string(),
            object,
        }
    }

    /// It as the journal has it, with its identity.
    #[must_use]
    pub fn recorded(&self) -> String {
        format!("{} uid {}", self.object.short(), self.uid)
    }

    /// Whether its UID and resourceVersion are known, so that they can be preconditions.
    pub(in crate::redbutton) const fn is_identified(&self) -> bool {
        !self.uid.is_empty() && !self.version.is_empty()
    }

    /// Refuses what is found in its place where that is another object of its name.
    pub(super) fn check_identity(&self, found: &Value) -> Result<(), DryRun> {
        if found["metadata"]["uid"] == self.uid {
            Ok(())
        } else {
            Err(DryRun::Refused("a new one of its name is there".into()))
        }
    }

    /// Refuses it also where anything in it was changed since.
    pub(in crate::redbutton) fn check_version(&self, found: &Value) -> Result<(), DryRun> {
        self.check_identity(found)?;
        if found["metadata"]["resourceVersion"] == self.version {
            Ok(())
        } else {
            Err(DryRun::Refused("it changed since it was shown".into()))
        }
    }
}

/// An object as a target.
pub(in crate::redbutton) fn target(object: &Object) -> Target {
    let meta = object.meta();
    let mut target = Target::new(object.reference(), &*meta.uid, &*meta.resource_version);
    if let Object::Volume(volume) = object {
        target.called = called(volume);
    }
    target
}

/// What a volume is called where it has to be typed: as its claim, else the last part of a name that a
/// provisioner made.
fn called(volume: &Volume) -> String {
    const TYPED: usize = 40;
    let name = &*volume.meta.key.name;
    match &volume.claim {
        Some((claim, _)) => claim.name.to_string(),
        None if name.len() >= TYPED => name.rsplit('-').next().unwrap_or(name).to_owned(),
        None => name.to_owned(),
    }
}
