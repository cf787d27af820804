//! Objects in files: any kind, any list, JSON, without knowing beforehand what comes.

use std::{borrow::Cow, fmt, sync::Arc};

use serde::{
    Deserialize, Deserializer,
    de::{IgnoredAny, MapAccess, Visitor},
};
use serde_json::value::RawValue;

use super::{Form, spec_cache::Replicas};
use crate::{
    domain::{Kind, Object, group_of, kind_name},
    sources::{
        kube::{decode, translate::Translator, wire},
        spread::spread,
    },
};

/// Items of a list that are not worth a thread of their own.
const SHORT: usize = 256;

/// What a JSON document turned out to be.
#[derive(Debug, Default)]
pub(crate) struct Manifest {
    /// Objects.
    pub objects: Vec<Object>,
    /// Kinds of lists, even of empty ones.
    pub kinds: Vec<Kind>,
    /// Kind and group of lists of other kinds.
    pub other_kinds: Vec<(String, String)>,
    /// Objects that could not be read, and why.
    pub broken: Vec<String>,
    /// The document is no Kubernetes object.
    pub foreign: bool,
    /// The document is a list of metrics.k8s.io.
    pub usage: bool,
    /// The document is a list with a version but without the kind, which `oc get` prints after the items.
    pub unfinished: bool,
}

#[derive(Deserialize)]
struct Head<'a> {
    #[serde(default, rename = "apiVersion", borrow)]
    api_version: Cow<'a, str>,
    #[serde(default, borrow)]
    kind: Cow<'a, str>,
    #[serde(default, borrow)]
    items: Option<Vec<&'a RawValue>>,
}

impl Head<'_> {
    /// The kind of its items, where it is a list of one kind.
    fn lists(&self) -> Option<&str> {
        self.kind
            .strip_suffix("List")
            .filter(|kind| !kind.is_empty())
    }

    fn is_usage(&self) -> bool {
        self.api_version.starts_with("metrics.k8s.io/")
    }
}

/// What an object says that it is.
#[derive(Default)]
struct Label {
    api_version: Option<String>,
    kind: Option<String>,
}

impl Label {
    /// Reads no further than both are known, which is mostly two lines. What is wrong with the text is
    /// found by who reads all of it.
    fn of(text: &str) -> Self {
        let mut label = Self::default();
        // to leave a map before its end is an error too
        serde_json::Deserializer::from_str(text)
            .deserialize_map(&mut label)
            .ok();
        label
    }
}

impl<'de> Visitor<'de> for &mut Label {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<(), A::Error> {
        while self.api_version.is_none() || self.kind.is_none() {
            match fields.next_key::<String>()?.as_deref() {
                Some("apiVersion") => self.api_version = Some(fields.next_value()?),
                Some("kind") => self.kind = Some(fields.next_value()?),
                Some(_) => drop(fields.next_value::<IgnoredAny>()?),
                None => break,
            }
        }
        Ok(())
    }
}

/// Gives an item of a list as JSON, where it can.
type AsJson<Item> = fn(&Item) -> Option<Cow<'_, str>>;

/// A list that was cut into pieces without being read.
pub(crate) struct Pieces<'a> {
    /// The document with no items in its list, as JSON.
    pub frame: String,
    /// The items as they stand in the file.
    pub items: Vec<&'a [u8]>,
    /// How to read one.
    pub as_json: AsJson<[u8]>,
}

/// Shows every object of a JSON document with its kind, however deep in lists it is. What is no object of
/// Kubernetes is left out.
///
/// # Errors
/// When the document is no JSON.
pub(crate) fn each_manifest(
    text: &str,
    take: &mut dyn FnMut(&str, &str),
) -> Result<(), serde_json::Error> {
    let head: Head<'_> = serde_json::from_str(text)?;
    let Some(items) = &head.items else {
        if !head.kind.is_empty() {
            take(&head.kind, text);
        }
        return Ok(());
    };
    for item in items {
        match head.lists() {
            Some(kind) => take(kind, item.get()),
            None => each_manifest(item.get(), take)?,
        }
    }
    Ok(())
}

/// Reads manifests for as long as a dump is read.
#[derive(Debug, Default)]
pub(crate) struct ManifestReader {
    translator: Translator,
    replicas: Replicas,
}

impl Manifest {
    fn append(&mut self, other: Self) {
        self.objects.extend(other.objects);
        self.kinds.extend(other.kinds);
        self.other_kinds.extend(other.other_kinds);
        self.broken.extend(other.broken);
    }
}

impl ManifestReader {
    /// Reads one JSON document.
    ///
    /// # Errors
    /// When it is no JSON at all; the message has line and column.
    pub(crate) fn read(&mut self, text: &str) -> Result<Manifest, String> {
        let head: Head<'_> = serde_json::from_str(text).map_err(|why| why.to_string())?;
        let mut manifest = Manifest::default();
        match &head.items {
            Some(_) if head.is_usage() => manifest.usage = true,
            Some(items) => {
                manifest = self.list(&head, items, |item| Some(item.get().into()));
            }
            None if head.kind.is_empty() => manifest.foreign = true,
            None => self.put(&head.kind, &head.api_version, text, 0, &mut manifest),
        }
        Ok(manifest)
    }

    /// Reads a list that was cut into its frame and its items. `None` where any of that cannot be read: the
    /// cut may be wrong, and [`Self::read`] of the whole tells better what is.
    pub(crate) fn pieces(&mut self, pieces: &Pieces<'_>) -> Option<Manifest> {
        let head: Head<'_> = serde_json::from_str(&pieces.frame).ok()?;
        let is_frame = head.items.as_ref().is_some_and(Vec::is_empty) && !head.is_usage();
        let list = is_frame.then(|| self.list(&head, &pieces.items, pieces.as_json))?;
        (list.broken.is_empty() && !list.unfinished).then_some(list)
    }

    /// Reads the items of a list: those of a long one in several threads, in their order all the same.
    fn list<Item: Sync + ?Sized>(
        &mut self,
        head: &Head<'_>,
        items: &[&Item],
        json: AsJson<Item>,
    ) -> Manifest {
        let parts: Vec<_> = items.chunks(SHORT).enumerate().collect();
        let parts = spread(self, parts, |reader, (nth, items)| {
            let mut part = Manifest::default();
            for (at, item) in (nth * SHORT..).zip(items) {
                match json(item) {
                    Some(text) => reader.item(head, &text, at, &mut part),
                    None => part.broken.push(format!("item {at} cannot be read")),
                }
            }
            part
        });
        let mut list = Manifest {
            unfinished: head.kind.is_empty() && !head.api_version.is_empty(),
            ..Manifest::default()
        };
        if let Some(kind) = head.lists() {
            let group = group_of(&head.api_version);
            match Kind::parse(&kind_name(kind, group)) {
                Some(known) => list.kinds.push(known),
                None => list.other_kinds.push((kind.into(), group.into())),
            }
        }
        parts.into_iter().for_each(|part| list.append(part));
        list
    }

    fn item(&mut self, list: &Head<'_>, text: &str, at: usize, into: &mut Manifest) {
        if let Some(kind) = list.lists() {
            return self.put(kind, &list.api_version, text, at, into);
        }
        let label = Label::of(text);
        match label.kind.as_deref() {
            Some(kind) if !kind.ends_with("List") => {
                let version = label.api_version.as_deref().unwrap_or(&list.api_version);
                self.put(kind, version, text, at, into);
            }
            // must-gather puts lists into lists
            _ => match self.read(text) {
                Ok(inner) => into.append(inner),
                Err(why) => into.broken.push(format!("item {at}: {why}")),
            },
        }
    }

    fn put(&mut self, kind: &str, version: &str, text: &str, at: usize, into: &mut Manifest) {
        match self.object(kind, version, text) {
            Ok(object) => into.objects.push(object),
            Err(why) => into.broken.push(format!("item {at} ({kind}): {why}")),
        }
    }

    fn object(&mut self, kind: &str, version: &str, text: &str) -> Result<Object, wire::WireError> {
        let translator = &mut self.translator;
        if kind == "Event" && version.starts_with("events.k8s.io/") {
            return Ok(Object::Event(Arc::new(
                translator.new_event(serde_json::from_str(text)?),
            )));
        }
        let group = group_of(version);
        let known = Kind::parse(kind).filter(|kind| kind.resource().group == group);
        match known {
            Some(Kind::ConfigMap) => Ok(Object::ConfigMap(Arc::new(
                translator.keyed_object(serde_json::from_str(text)?),
            ))),
            Some(Kind::Secret) => Ok(Object::Secret(Arc::new(
                translator.keyed_object(serde_json::from_str(text)?),
            ))),
            Some(Kind::Pod) => Ok(Object::Pod(Arc::new(self.replicas.pod(translator, text)?))),
            Some(known) => decode::object(translator, known, Form::Json, text.as_bytes()),
            None => {
                // other groups have kinds of the same name: their names tell them apart
                let mut custom = translator.custom(serde_json::from_str(text)?);
                if custom.kind.is_empty() {
                    // the items of a list do not say what they are
                    custom.kind = kind.into();
                    custom.api_version = version.into();
                }
                custom.kind = translator.kind(&custom.kind, &custom.api_version);
                Ok(Object::Custom(Arc::new(custom)))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_long_list_keeps_its_order_and_its_broken_items_their_numbers() {
        let many = SHORT * 3;
        let mut items: Vec<serde_json::Value> = (0..many)
            .map(|nth| json!({"metadata": {"namespace": "n", "name": format!("pod-{nth}")}}))
            .collect();
        items[many - 2] = json!({"metadata": 7});
        let list = json!({"apiVersion": "v1", "kind": "PodList", "items": items}).to_string();
        let read = ManifestReader::default().read(&list).unwrap();
        assert_eq!(read.objects.len(), many - 1);
        assert_eq!(read.broken.len(), 1);
        let number = format!("item {} (Pod)", many - 2);
        assert!(read.broken[0].starts_with(&number), "{:?}", read.broken);
        let names: Vec<&str> = read
            .objects
            .iter()
            .map(|one| &**one.meta().name())
            .collect();
        assert_eq!(names[1], "pod-1");
        assert_eq!(names[SHORT + 1], format!("pod-{}", SHORT + 1));
        assert_eq!(names[many - 2], format!("pod-{}", many - 1));
    }
}
