//! Adds described objects to a dump, once all of its files are read.

use super::{Builder, describe::Description, files::FileSink};
use crate::domain::{Kind, Object, Time};

impl Builder {
    /// Adds the objects of which no file has a manifest. Their kinds stay unlisted.
    pub(super) fn add_described(&mut self) {
        let mut all = std::mem::take(&mut self.descriptions);
        all.retain(|(_, description)| self.inventory.object(&description.reference()).is_none());
        if all.is_empty() {
            return;
        }
        let printed = all
            .iter()
            .filter_map(|(_, description)| description.printed_after());
        // Without any date, ages count back from the present.
        let now = self.clock.newest.max(printed.max());
        let now = now.unwrap_or_else(Time::now);
        self.clock.newest = Some(now);
        let has_clock = all.iter().any(|(_, description)| description.has_clock());
        self.clock.add_tick(has_clock.then_some(now));
        // An object that is described twice is taken from the later description.
        for (file, description) in all.iter().rev() {
            if !self.inventory.is_described(&description.reference()) {
                self.add_description(file, description, now);
            }
        }
    }

    fn add_description(&mut self, file: &str, description: &Description, now: Time) {
        let reference = description.reference();
        for manifest in description.manifests(now) {
            let contents = self.reader.json(&manifest.to_string());
            let (objects, errors) = match contents {
                Ok(contents) => (contents.objects, contents.skipped),
                Err(error) => (Vec::new(), vec![error.to_string()]),
            };
            for error in errors {
                self.skip(file, format!("{reference}: {error}"));
            }
            for object in objects {
                if object.reference() == reference || !self.has_list_of(&object) {
                    self.inventory.put(object);
                }
            }
        }
        self.inventory.mark_described(reference);
    }

    fn has_list_of(&self, object: &Object) -> bool {
        Kind::parse(object.kind()).is_some_and(|kind| self.kinds.contains(&kind))
    }
}
