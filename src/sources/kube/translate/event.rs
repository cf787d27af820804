//! Translates events of both API groups.

use super::{Translator, timestamp, wire};
use crate::domain::{Event, Key, Time};

/// The prefix that client-go adds to the latest message when it combines similar events.
const COMBINED: &str = "(combined from similar events): ";

impl Translator {
    pub(crate) fn event(&mut self, wire: wire::Event) -> Event {
        let source = wire.source.unwrap_or_default();
        let reporter = if source.component.is_empty() {
            &wire.reporting_component
        } else {
            &source.component
        };
        let times = EventTimes {
            first: timestamp(wire.first_timestamp),
            last: timestamp(wire.last_timestamp),
            at: timestamp(wire.event_time),
            series: wire
                .series
                .map(|series| (series.count, timestamp(series.last_observed_time))),
            count: wire.count,
        };
        let about = wire.involved_object.unwrap_or_default();
        let reporter = reporter.clone();
        self.finish_event(
            wire.metadata,
            &about,
            (&wire.reason, &wire.message, &wire.kind),
            &times,
            &reporter,
        )
    }

    pub(crate) fn new_event(&mut self, wire: wire::NewEvent) -> Event {
        let source = wire.deprecated_source.unwrap_or_default();
        let reporter = if wire.reporting_controller.is_empty() {
            source.component
        } else {
            wire.reporting_controller
        };
        let times = EventTimes {
            first: timestamp(wire.deprecated_first_timestamp),
            last: timestamp(wire.deprecated_last_timestamp),
            at: timestamp(wire.event_time),
            series: wire
                .series
                .map(|series| (series.count, timestamp(series.last_observed_time))),
            count: wire.deprecated_count,
        };
        let about = wire.regarding.unwrap_or_default();
        self.finish_event(
            wire.metadata,
            &about,
            (&wire.reason, &wire.note, &wire.kind),
            &times,
            &reporter,
        )
    }

    fn finish_event(
        &mut self,
        meta: Option<wire::ObjectMeta>,
        about: &wire::ObjectReference,
        (reason, message, kind): (&str, &str, &str),
        times: &EventTimes,
        reporter: &str,
    ) -> Event {
        let meta = self.meta(meta);
        let message = message.strip_prefix(COMBINED).unwrap_or(message);
        Event {
            about_kind: self.kind(&about.kind, &about.api_version),
            about: Key {
                namespace: self.text(&about.namespace),
                name: self.text(&about.name),
            },
            about_uid: self.text(&about.uid),
            field: self.text(&about.field_path),
            reason: self.text(reason),
            message: self.message(message),
            warning: kind == "Warning",
            first: times.first.or(times.at).or(meta.created.time()),
            last: times.newest().or(meta.created.time()),
            count: times.occurrences(),
            reporter: self.text(reporter),
            meta,
        }
    }
}

/// The timestamps of an event. Which of them are set depends on the reporter.
struct EventTimes {
    first: Option<Time>,
    last: Option<Time>,
    at: Option<Time>,
    series: Option<(i32, Option<Time>)>,
    count: i32,
}

impl EventTimes {
    fn newest(&self) -> Option<Time> {
        let series = self.series.and_then(|(_, at)| at);
        [series, self.last, self.at, self.first]
            .into_iter()
            .flatten()
            .max()
    }

    fn occurrences(&self) -> i32 {
        self.series
            .map_or(0, |(count, _)| count)
            .max(self.count)
            .max(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn combined_event_prefix_is_stripped() {
        let combined = wire::Event {
            message: "(combined from similar events): Scaled up replica set web-5d from 0 to 2"
                .into(),
            ..wire::Event::default()
        };
        let event = Translator::default().event(combined);
        assert_eq!(&*event.message, "Scaled up replica set web-5d from 0 to 2");
    }
}
