//! Keeps the last answer for each part, and decides which request is sent next.

use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use tokio::time::Instant;

use super::{
    answer::Answer,
    client::PveError,
    part::{Lane, Part},
};
use crate::{
    domain::{CompactSort, Text},
    mask::Masked,
};

/// Maximum interval after a request has failed.
const RETRY_INTERVAL: Duration = Duration::from_secs(15);
/// Maximum interval after a refusal, such as that of a missing privilege.
const REFUSAL_INTERVAL: Duration = Duration::from_secs(60);

/// Maximum interval for a guest agent that does not run. Each request adds an error to the host's log.
const SILENT_AGENT_INTERVAL: Duration = Duration::from_secs(600);
/// The number of requests that the API server handles at once.
const WORKERS: usize = 3;

/// A part, and when to read it.
#[derive(Clone, Debug)]
pub(super) struct Request {
    pub part: Part,
    pub path: String,
    /// `None` while its host is offline: it is not read, and keeps its last answer.
    pub every: Option<Duration>,
    /// Stands for what the answer depends on. The part is read again as soon as it changes.
    pub revision: u64,
}

/// What is known of a part.
struct Slot {
    request: Request,
    /// The last answer. A failed request leaves it in place.
    answer: Option<Received>,
    /// The error of the last request, if it failed.
    error: Option<PveError>,
    /// When the last request ended, and its revision.
    ended: Option<(Instant, u64)>,
    is_running: bool,
    /// The number of requests that have failed since the last answer.
    failures: u32,
}

/// An answer, with the revision that was asked for.
pub(super) struct Received {
    pub value: Answer,
    pub at: Instant,
    pub revision: u64,
}

impl Slot {
    /// `None` unless it is due. Parts that are new or known to have changed come first, then those
    /// that have waited longest.
    fn urgency(&self) -> Option<(bool, Option<Instant>)> {
        if self.is_running {
            return None;
        }
        let every = self.request.every?;
        let Some((at, revision)) = self.ended else {
            return Some((false, None));
        };
        let interval = match &self.error {
            Some(err) if self.request.part.is_gap(err) => every.min(RETRY_INTERVAL),
            Some(_) if self.request.part.lane() == Lane::Agents => every
                .saturating_mul(self.failures)
                .min(SILENT_AGENT_INTERVAL),
            Some(_) => every.min(REFUSAL_INTERVAL),
            None => every,
        };
        let is_same = revision == self.request.revision;
        (!is_same || at.elapsed() >= interval).then_some((is_same, Some(at)))
    }
}

/// The parts of one installation.
#[derive(Default)]
pub(super) struct Schedule {
    slots: BTreeMap<Part, Slot>,
    lanes: BTreeMap<Lane, Queue>,
}

#[derive(Default)]
struct Queue {
    waiting: VecDeque<Part>,
    running: usize,
}

impl Queue {
    fn is_idle(&self) -> bool {
        self.waiting.is_empty() && self.running == 0
    }
}

impl Schedule {
    /// Queues the requests that are due, and forgets the parts that are not among them any more.
    pub(super) fn plan(&mut self, requests: Vec<Request>) {
        let mut known = std::mem::take(&mut self.slots);
        for request in requests {
            let part = request.part.clone();
            let mut slot = match known.remove(&part) {
                Some(slot) => Slot { request, ..slot },
                None => Slot {
                    request,
                    answer: None,
                    error: None,
                    ended: None,
                    is_running: false,
                    failures: 0,
                },
            };
            if slot.request.every.is_none() {
                (slot.error, slot.ended) = (None, None);
            }
            self.slots.insert(part, slot);
        }
        self.clear_queues();
        let slots = self.slots.iter();
        let due = slots.filter_map(|(part, slot)| Some((slot.urgency()?, part)));
        let mut due: Vec<_> = due.collect();
        due.compact_sort_by_key(|(urgency, _)| *urgency);
        for (_, part) in due {
            let queue = self.lanes.entry(part.lane()).or_default();
            queue.waiting.push_back(part.clone());
        }
    }

    /// Sends nothing more until the next plan.
    pub(super) fn clear_queues(&mut self) {
        for queue in self.lanes.values_mut() {
            queue.waiting.clear();
        }
    }

    /// Takes a request that may be sent now. [`Self::finish`] must follow.
    pub(super) fn start_next(&mut self) -> Option<Request> {
        let lane = self.next_lane()?;
        let queue = self.lanes.get_mut(&lane)?;
        let slot = self.slots.get_mut(&queue.waiting.pop_front()?)?;
        queue.running += 1;
        slot.is_running = true;
        Some(slot.request.clone())
    }

    /// A slow request blocks its worker, which then drops the connections that it has accepted. So slow
    /// ones follow the first round of quick ones, and leave a worker free.
    fn next_lane(&self) -> Option<Lane> {
        let running: usize = self.lanes.values().map(|queue| queue.running).sum();
        let quick = self.lanes.get(&Lane::Quick);
        let next_quick = quick.and_then(|queue| self.slots.get(queue.waiting.front()?));
        let slow = running - quick.map_or(0, |queue| queue.running);
        let may_be_slow = slow + 1 < WORKERS && next_quick.is_none_or(|slot| slot.ended.is_some());
        let ready = self.lanes.iter().filter(|(lane, queue)| {
            running < WORKERS && queue.running < lane.width() && !queue.waiting.is_empty()
        });
        ready
            .map(|(lane, _)| *lane)
            .find(|lane| may_be_slow || *lane == Lane::Quick)
    }

    pub(super) fn finish(&mut self, request: &Request, result: Result<Answer, PveError>) {
        if let Some(queue) = self.lanes.get_mut(&request.part.lane()) {
            queue.running = queue.running.saturating_sub(1);
        }
        let Some(slot) = self.slots.get_mut(&request.part) else {
            return;
        };
        let at = Instant::now();
        let revision = request.revision;
        (slot.is_running, slot.ended, slot.error) = (false, Some((at, revision)), None);
        slot.failures = if result.is_ok() {
            0
        } else {
            slot.failures.saturating_add(1)
        };
        match result {
            Ok(value) => {
                slot.answer = Some(Received {
                    value,
                    at,
                    revision,
                });
            }
            Err(err) => slot.error = Some(err),
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.lanes.values().all(Queue::is_idle)
    }

    pub(super) fn is_lane_idle(&self, lane: Lane) -> bool {
        self.lanes.get(&lane).is_none_or(Queue::is_idle)
    }

    pub(super) fn received(&self, part: &Part) -> Option<&Received> {
        self.slots.get(part)?.answer.as_ref()
    }

    pub(super) fn answer(&self, part: &Part) -> Option<&Answer> {
        self.received(part).map(|received| &received.value)
    }

    pub(super) fn error(&self, part: &Part) -> Option<&PveError> {
        self.slots.get(part)?.error.as_ref()
    }

    /// Says why a part has no answer.
    pub(super) fn why_unread(&self, part: &Part) -> Text {
        match self.slots.get(part) {
            Some(Slot {
                error: Some(err), ..
            }) => Masked::message(&err.to_string()).into_string().into(),
            Some(slot) if slot.request.every.is_none() => "its host is offline".into(),
            _ => "no response yet".into(),
        }
    }

    /// The parts whose last request failed.
    pub(super) fn errors(&self) -> impl Iterator<Item = (&Part, &PveError)> {
        let slots = self.slots.iter();
        slots.filter_map(|(part, slot)| Some((part, slot.error.as_ref()?)))
    }

    /// The parts whose first request has not ended.
    pub(super) fn awaited(&self) -> impl Iterator<Item = &Part> {
        let slots = self.slots.iter();
        let awaited =
            slots.filter(|(_, slot)| slot.request.every.is_some() && slot.ended.is_none());
        awaited.map(|(part, _)| part)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    use crate::sources::proxmox::part::GuestPart;

    #[test]
    fn few_requests_run_at_once_and_the_slow_ones_come_last() {
        let parts = (100..110).flat_map(|id| {
            [
                Part::Storage {
                    name: id.to_string().into(),
                    node: Text::new(),
                },
                Part::Guest(id, GuestPart::Agent),
                Part::Guest(id, GuestPart::Config),
            ]
        });
        let mut schedule = Schedule::default();
        schedule.plan(
            parts
                .map(|part| Request {
                    part,
                    path: String::new(),
                    every: Some(RETRY_INTERVAL),
                    revision: 0,
                })
                .collect(),
        );
        let mut running = VecDeque::new();
        let mut lanes = Vec::new();
        while !schedule.is_idle() {
            running.extend(std::iter::from_fn(|| schedule.start_next()));
            let slow = running
                .iter()
                .filter(|request| request.part.lane() != Lane::Quick);
            assert!(running.len() <= 3 && slow.count() <= 2);
            let first = running.pop_front().unwrap();
            lanes.push(first.part.lane());
            schedule.finish(&first, Ok(Answer::Addresses(None)));
        }
        assert_eq!((lanes.len(), &lanes[..10]), (30, &[Lane::Quick; 10][..]));
    }
}
