//! The pods of a log view: which are read, and which come and go.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{
    failure::LogFailure,
    lifecycle::Lifecycle,
    marks::Marks,
    stream::{LogStart, Mode, Read, Stream},
    target::Target,
};
use crate::{
    domain::{CompactSort, Key, Pod, Text, Time, counted},
    inventory::Inventory,
    tui::pager::entry::{Entry, Source},
};

/// Maximum number of containers that are read at once. Each takes a connection to the API server.
pub(super) const MAX_STREAMS: usize = 50;
/// Time for the last lines of a deleted pod to arrive.
const DRAIN_SECONDS: i64 = 3;

/// A pod whose containers are read.
struct Member {
    pod: Arc<Pod>,
    streams: Vec<Stream>,
    /// When the pod was found to be gone.
    left: Option<Time>,
}

/// The logs of the pods of one target.
pub(crate) struct PodLogs {
    pub(super) target: Target,
    pub(super) mode: Mode,
    container: Option<String>,
    pub(in crate::tui::pager) marks: Marks,
    members: Vec<Member>,
    /// The pods of the target, ordered by key, and the version of the inventory that they are from.
    pub(super) matching: Vec<Arc<Pod>>,
    version: Option<u64>,
    /// Number of pods that are not read because of [`MAX_STREAMS`].
    left_out: usize,
}

impl PodLogs {
    pub(super) fn new(target: Target, container: Option<String>, mode: Mode) -> Self {
        Self {
            marks: Marks::new(target.mark_style()),
            target,
            mode,
            container,
            members: Vec::new(),
            matching: Vec::new(),
            version: None,
            left_out: 0,
        }
    }

    /// Whether lines are marked with their pod or container.
    pub(crate) fn is_merged(&self) -> bool {
        self.marks.widths() != (0, 0)
    }

    /// Returns the pod, if there is exactly one.
    pub(crate) fn only_pod(&self) -> Option<&Pod> {
        match &self.matching[..] {
            [pod] => Some(pod),
            _ => None,
        }
    }

    fn streams(&self) -> impl Iterator<Item = &Stream> {
        self.members.iter().flat_map(|member| &member.streams)
    }

    /// Returns the IDs of the reads in progress.
    pub(in crate::tui::pager) fn ids(&self) -> impl Iterator<Item = u64> {
        self.streams().filter_map(Stream::id)
    }

    pub(super) fn stream(&mut self, id: u64) -> Option<&mut Stream> {
        let mut streams = self.members.iter_mut().flat_map(|pod| &mut pod.streams);
        streams.find(|stream| stream.id() == Some(id))
    }

    /// Follows the changes of the inventory. Returns marker lines.
    pub(super) fn observe(&mut self, inventory: &Inventory, now: Time) -> Vec<Entry> {
        if !self.mode.is_live && !self.members.is_empty() {
            return Vec::new();
        }
        if self.version.replace(inventory.version()) != Some(inventory.version()) {
            self.matching = self.target.pods(inventory);
        }
        let mut markers = self.remove_members(inventory, now);
        self.add_members();
        self.add_deleted_pod();
        for member in &mut self.members {
            for stream in &mut member.streams {
                stream.observe(&member.pod);
                markers.extend(stream.lifecycle.markers(&stream.source, &member.pod));
            }
        }
        markers.compact_sort_by_key(|marker| marker.order);
        markers
    }

    /// Starts the reads that are due.
    pub(super) fn poll(&mut self, now: Time, mut next_id: impl FnMut() -> u64) -> Vec<Read> {
        let present = self.members.iter_mut().filter(|pod| pod.left.is_none());
        present
            .flat_map(|member| &mut member.streams)
            .filter_map(|stream| stream.poll(self.mode, now, &mut next_id))
            .collect()
    }

    /// Updates the members' pods, and removes those that are gone once their logs have ended.
    fn remove_members(&mut self, inventory: &Inventory, now: Time) -> Vec<Entry> {
        let mut markers = Vec::new();
        self.members.retain_mut(|member| {
            let meta = member.pod.meta.clone();
            let is_same = |pod: &&Arc<Pod>| pod.meta.uid == meta.uid;
            let at = self
                .matching
                .binary_search_by(|pod| pod.meta.key.cmp(&meta.key));
            if let Some(pod) = at.ok().map(|at| &self.matching[at]).filter(is_same) {
                (member.pod, member.left) = (pod.clone(), None);
                return true;
            }
            let left = *member.left.get_or_insert(now);
            let is_reading = member.streams.iter().any(|stream| stream.id().is_some());
            if is_reading && now.duration_since(left).as_secs() < DRAIN_SECONDS {
                return true;
            }
            let text = match inventory.pods.get(&meta.key).filter(is_same) {
                Some(_) => format!("pod {} is not selected any more", meta.name()),
                None => format!("pod {} was deleted", meta.name()),
            };
            let last = member.streams.iter().filter_map(Stream::last_order).max();
            if let Some(Stream { source, .. }) = member.streams.last() {
                markers.push(Entry::marker(source, left.max(last.unwrap_or(left)), &text));
                if at.is_err() {
                    self.marks.release(&source.mark);
                }
            }
            false
        });
        markers
    }

    /// Adds pods while there is room: failing ones first, then running ones, the newest first.
    fn add_members(&mut self) {
        let known: BTreeSet<(&Key, &Text)> = self
            .members
            .iter()
            .map(|member| (&member.pod.meta.key, &member.pod.meta.uid))
            .collect();
        let mut waiting: Vec<Arc<Pod>> = self
            .matching
            .iter()
            .filter(|pod| !known.contains(&(&pod.meta.key, &pod.meta.uid)))
            .filter(|pod| self.containers_of(pod).next().is_some())
            .cloned()
            .collect();
        let mut total = self.streams().count();
        let mut active = self.streams().filter(|stream| !stream.is_done()).count();
        if active < MAX_STREAMS {
            waiting.compact_sort_by_cached_key(|pod| {
                let is_running = &*pod.phase == "Running";
                let is_healthy = pod.is_ready() || &*pod.phase == "Succeeded";
                (!is_running, is_healthy, Reverse(pod.meta.created.time()))
            });
        }
        self.left_out = 0;
        for pod in waiting {
            let count = self.containers_of(&pod).count();
            // finished pods free their place at once, so all of them would be read in turn
            let is_history = pod.is_finished() && !self.is_new(&pod);
            let used = if is_history { total } else { active };
            if used > 0 && used + count > MAX_STREAMS {
                self.left_out += 1;
                continue;
            }
            (total, active) = (total + count, active + count);
            let containers = self.containers_of(&pod).collect();
            self.add_member(pod, containers);
        }
    }

    /// Adds the pod of a piece of evidence if it is not in the inventory. A dump may have its log.
    fn add_deleted_pod(&mut self) {
        if let Some(object) = self.target.pod()
            && let Some(container) = &self.container
            && self.matching.is_empty()
            && !self.mode.is_live
        {
            let mut pod = Pod::default();
            let container = Text::from(container.as_str());
            pod.meta.key = object.key.clone();
            self.add_member(Arc::new(pod), vec![container]);
        }
    }

    fn add_member(&mut self, pod: Arc<Pod>, containers: Vec<Text>) {
        let mark = self.marks.assign(&pod.meta);
        let is_new = self.is_new(&pod);
        let marks_failure = self.target.pod().is_none() && !self.mode.previous;
        let mut streams = Vec::new();
        for container in containers {
            self.marks.add_container(&container);
            let status = if is_new {
                None
            } else {
                pod.status_of(&container)
            };
            let lifecycle = status.map(|status| Lifecycle::after(status, marks_failure));
            let source = Source {
                pod: pod.meta.key.clone(),
                container,
                mark: mark.clone(),
            };
            let start = match self.mode.range {
                Some(range) => range.since.map_or(LogStart::Beginning, LogStart::Since),
                None if is_new => LogStart::Beginning,
                None => LogStart::Tail,
            };
            streams.push(Stream::new(
                source,
                &pod,
                lifecycle.unwrap_or_default(),
                start,
            ));
        }
        self.members.push(Member {
            pod,
            streams,
            left: None,
        });
    }

    /// Whether a pod was created while the view was open.
    fn is_new(&self, pod: &Pod) -> bool {
        let created = pod.meta.created.time().map(Time::as_second);
        self.mode.is_live && created >= Some(self.mode.opened.as_second())
    }

    /// Returns the containers to read. For one named container, the server says whether it has a
    /// previous log.
    fn containers_of<'a>(&'a self, pod: &'a Pod) -> impl Iterator<Item = Text> {
        let asks_server = self.target.pod().is_some() && self.container.is_some();
        let has_log = move |name: &Text| {
            let status = pod.status_of(name);
            let has_restarted =
                status.is_some_and(|status| status.restarts > 0 || status.last.is_some());
            !self.mode.previous || asks_server || has_restarted
        };
        pod.spec
            .all_containers()
            .map(|container| container.name.clone())
            .filter(|name| self.container.as_deref().is_none_or(|only| only == &**name))
            .filter(has_log)
    }

    /// Whether more lines can arrive.
    pub(in crate::tui::pager) fn is_following(&self) -> bool {
        let is_over = !self.members.is_empty() && self.streams().all(Stream::is_done);
        self.mode.is_live && !(is_over && self.target.pod().is_some())
    }

    /// Returns a label such as `3 pods` or `50 of 120 pods`, unless the target is one pod.
    pub(in crate::tui::pager) fn count_label(&self) -> Option<String> {
        let read = self.members.iter().filter(|pod| pod.left.is_none()).count();
        self.target.pod().is_none().then(|| match self.left_out {
            0 => counted(read, "pod"),
            left_out => format!("{read} of {} pods", read + left_out),
        })
    }

    /// Returns what is missing from the view, and why.
    pub(in crate::tui::pager) fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if self.left_out > 0 {
            let pods = counted(self.left_out, "pod");
            notes.push(format!(
                "▲ {pods} left out: at most {MAX_STREAMS} containers are read; choose a container or mark pods"
            ));
        }
        if self.members.is_empty() && !self.matching.is_empty() {
            notes.push(match (&self.container, self.mode.previous) {
                (_, true) => "? no previous log: no container has restarted".into(),
                (Some(name), false) => format!("? no pod has a container named {name}"),
                (None, false) => "◌ the containers of the pods are not known yet".into(),
            });
        }
        let mut problems: BTreeMap<LogFailure, Vec<String>> = BTreeMap::new();
        for member in self.members.iter().filter(|pod| pod.left.is_none()) {
            for stream in &member.streams {
                if let Some(problem) = stream.problem(&member.pod) {
                    let name = format!("{} {}", stream.source.mark, stream.source.container);
                    problems
                        .entry(problem)
                        .or_default()
                        .push(name.trim().into());
                }
            }
        }
        notes.extend(problems.into_iter().map(|(problem, names)| {
            let symbol = if problem.is_forbidden { '⊘' } else { '?' };
            let reason = problem.reason;
            match &names[..] {
                [first, _, _, ..] => {
                    format!("{symbol} {first} and {} more: {reason}", names.len() - 1)
                }
                _ => format!("{symbol} {}: {reason}", names.join(", ")),
            }
        }));
        notes
    }

    /// Whether no pod matches.
    pub(in crate::tui::pager) fn has_no_pods(&self) -> bool {
        self.members.is_empty() && self.matching.is_empty()
    }
}
