//! An image reference, and its form in the `images` of a kustomization.

use std::fmt;

use serde_json::{Map, Value};

use crate::domain::json::text;

/// An image reference. A missing part is empty.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::gitops) struct Image<'a> {
    pub name: &'a str,
    pub tag: &'a str,
    pub digest: &'a str,
}

impl<'a> Image<'a> {
    pub(in crate::gitops) fn parse(image: &'a str) -> Self {
        let (rest, digest) = image.split_once('@').unwrap_or((image, ""));
        let tagged = rest.rsplit_once(':').filter(|(_, tag)| !tag.contains('/'));
        let (name, tag) = tagged.unwrap_or((rest, ""));
        Self { name, tag, digest }
    }

    pub(in crate::gitops) fn of_entry(entry: &'a Value) -> Self {
        Self {
            name: text(&entry["newName"]),
            tag: text(&entry["newTag"]),
            digest: text(&entry["digest"]),
        }
    }

    pub(in crate::gitops) fn has_version(self) -> bool {
        !self.tag.is_empty() || !self.digest.is_empty()
    }

    /// Returns this image after an entry that sets the parts of `new`.
    pub(in crate::gitops) fn changed_by(self, new: Self) -> Self {
        let name = if new.name.is_empty() {
            self.name
        } else {
            new.name
        };
        Self {
            name,
            ..if new.has_version() { new } else { self }
        }
    }

    pub(in crate::gitops) fn fields(self) -> [(&'static str, &'a str); 3] {
        [
            ("newName", self.name),
            ("newTag", self.tag),
            ("digest", self.digest),
        ]
    }
}

impl fmt::Display for Image<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self.name)?;
        let parts = [(':', self.tag), ('@', self.digest)].into_iter();
        let mut parts = parts.filter(|(_, part)| !part.is_empty());
        parts.try_for_each(|(separator, part)| write!(out, "{separator}{part}"))
    }
}

/// Converts an Application's `old=new:tag` or `name:tag` to an entry of `images`.
pub(in crate::gitops) fn entry_of_override(setting: &str) -> Value {
    let (name, new) = match setting.split_once('=') {
        Some((name, new)) => (name, Image::parse(new)),
        None => {
            let image = Image::parse(setting);
            (image.name, Image { name: "", ..image })
        }
    };
    let fields = [("name", name)].into_iter().chain(new.fields());
    let fields = fields.filter(|(_, value)| !value.is_empty());
    let fields: Map<String, Value> = fields
        .map(|(key, value)| (key.into(), value.into()))
        .collect();
    fields.into()
}
