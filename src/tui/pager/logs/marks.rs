//! Short names that tell the pods of a merged log apart.

use std::collections::BTreeMap;

use crate::{
    domain::{Key, Meta},
    text::{fit_middle, width},
};

/// Maximum width of a pod's mark, unless only its whole name is unique.
const MAX_MARK_WIDTH: usize = 20;
/// Maximum width of a container's name.
const MAX_CONTAINER_WIDTH: usize = 16;
/// Length of the random suffix of a generated name.
const SUFFIX_LENGTH: usize = 5;

/// How pods are marked.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum MarkStyle {
    /// There is one pod.
    #[default]
    None,
    /// The pods share a name and differ in its random suffix: `x2v4k`.
    Suffix,
    /// The name without the hash of the template: `sonarr-x2v4k`.
    Name,
}

/// The marks in use.
#[derive(Default)]
pub(in crate::tui::pager) struct Marks {
    style: MarkStyle,
    taken: BTreeMap<String, Key>,
    pod_width: usize,
    first_container: Option<String>,
    has_several_containers: bool,
    container_width: usize,
}

impl Marks {
    pub(super) fn new(style: MarkStyle) -> Self {
        Self {
            style,
            ..Self::default()
        }
    }

    /// Returns the mark of a pod, which no other pod in the view has.
    pub(super) fn assign(&mut self, pod: &Meta) -> String {
        let name = pod.name();
        let suffix = name.rsplit('-').next();
        let suffix = suffix.filter(|suffix| suffix.len() == SUFFIX_LENGTH);
        let short = match (self.style, suffix, pod.labels.get("pod-template-hash")) {
            (MarkStyle::None, ..) => return String::new(),
            (MarkStyle::Suffix, Some(suffix), _) => suffix.to_owned(),
            (.., Some(hash)) => name.replace(&format!("-{hash}-"), "-"),
            _ => name.to_string(),
        };
        let mut candidates = [fit_middle(&short, MAX_MARK_WIDTH), name.to_string()].into_iter();
        let is_free = |mark: &String| self.taken.get(mark).is_none_or(|key| *key == pod.key);
        let mark = candidates.find(is_free);
        let mark = mark.unwrap_or_else(|| pod.key.to_string());
        self.pod_width = self.pod_width.max(width(&mark));
        self.taken.insert(mark.clone(), pod.key.clone());
        mark
    }

    /// Frees the mark of a pod that has left the view.
    pub(super) fn release(&mut self, mark: &str) {
        self.taken.remove(mark);
    }

    pub(super) fn add_container(&mut self, name: &str) {
        let first = self.first_container.get_or_insert_with(|| name.to_owned());
        self.has_several_containers |= first != name;
        self.container_width = self.container_width.max(width(name));
    }

    /// Returns the widths of marks and of container names; 0 for those that are not shown.
    pub(in crate::tui::pager) fn widths(&self) -> (usize, usize) {
        let container = self.container_width.min(MAX_CONTAINER_WIDTH);
        let container = container * usize::from(self.has_several_containers);
        (self.pod_width, container)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Labels;

    #[test]
    fn marks_are_short_and_unique() {
        let pod = |namespace, name| Meta {
            key: Key::new(namespace, name),
            labels: Labels::new(vec![("pod-template-hash".into(), "5d9f8".into())]),
            ..Meta::default()
        };
        let mut marks = Marks::new(MarkStyle::Suffix);
        assert_eq!(marks.assign(&pod("a", "web-5d9f8-x2v4k")), "x2v4k");
        assert_eq!(marks.assign(&pod("a", "web-5d9f8-x2v4k")), "x2v4k");
        assert_eq!(marks.assign(&pod("a", "web-7-x2v4k")), "web-7-x2v4k");
        let mut marks = Marks::new(MarkStyle::Name);
        assert_eq!(marks.assign(&pod("a", "web-5d9f8-x2v4k")), "web-x2v4k");
        assert_eq!(marks.assign(&pod("a", "db-0")), "db-0");
        assert_eq!(marks.assign(&pod("b", "db-0")), "b/db-0");
    }
}
