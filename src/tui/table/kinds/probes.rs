//! The table of probed endpoints: reachability, latency and history.

use std::sync::Arc;

use super::{Cell, Field, Level, Sheet, since_cell};
use crate::{
    domain::{ObjectRef, ProbeOutcome, ProbeState, Time},
    tui::table::spec::Asked,
};

/// Number of results in the history graph, newest last.
const DRAWN: usize = 30;
/// A certificate that expires in fewer days than this is a warning.
const SOON: i64 = 21;
/// From this many days on, the time until expiry is shown as "years".
const FAR: i64 = 1000;

/// A reference to one probe in the shared list, which avoids a copy.
pub(super) struct Endpoint {
    all: Arc<Vec<ProbeState>>,
    at: usize,
}

impl Endpoint {
    fn it(&self) -> &ProbeState {
        &self.all[self.at]
    }
}

/// Returns the response time in milliseconds, if the endpoint responded.
const fn took(outcome: &ProbeOutcome) -> Option<f64> {
    match outcome {
        ProbeOutcome::Open(took) => Some(*took),
        _ => None,
    }
}

fn level(one: &ProbeState) -> Level {
    match one.last() {
        Some(last) if took(&last.outcome).is_none() => Level::Critical,
        _ => Level::Ok,
    }
}

/// Returns when the probe entered its current state, as far back as the history goes.
fn since(one: &ProbeState) -> Option<Time> {
    let is_open = took(&one.last()?.outcome).is_some();
    let own = one.history.iter().rev();
    own.take_while(|past| took(&past.outcome).is_some() == is_open)
        .last()
        .map(|past| past.at)
}

/// Renders the history as a sparkline: taller means slower, and a cross marks a failure.
pub(crate) fn past(one: &ProbeState) -> String {
    const STEPS: [char; 7] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇'];
    let from = one.history.len().saturating_sub(DRAWN);
    let shown = one.history.get(from..).unwrap_or_default();
    let times = shown.iter().filter_map(|past| took(&past.outcome));
    // differences below a few milliseconds say nothing
    let most = times.fold(5.0, f64::max);
    shown
        .iter()
        .map(|past| match took(&past.outcome) {
            None => '✖',
            Some(took) => {
                let reached = |nth: usize| took > most * nth as f64 / STEPS.len() as f64;
                let step = (1..STEPS.len()).filter(|nth| reached(*nth)).count();
                STEPS[step]
            }
        })
        .collect()
}

fn certificate<'a>(until: Option<Time>, now: Time) -> Cell<'a> {
    let Some(until) = until else {
        return Cell::no_number();
    };
    let days = until.duration_since(now).as_hours() / 24;
    let (words, level) = match days {
        _ if until < now => ("expired".to_owned(), Level::Critical),
        ..SOON => (format!("{days}d"), Level::Warning),
        FAR.. => ("years".to_owned(), Level::Ok),
        _ => (format!("{days}d"), Level::Ok),
    };
    Cell::number(words, days as f64).level(level)
}

pub(super) static PROBES: Sheet<Endpoint> = Sheet {
    fields: &[
        Field::<Endpoint>::name("NAME", |_, one| Cell::text(&*one.it().name)),
        Field::<Endpoint>::new("TARGET", |_, one| Cell::text(&*one.it().target))
            .middle()
            .between(12, 50),
        Field::<Endpoint>::new("STATE", |_, one| {
            let last = one.it().last().map(|last| &last.outcome);
            let words = match last {
                None => "not probed yet".to_owned(),
                Some(ProbeOutcome::Open(_)) => "open".to_owned(),
                Some(other) => other.to_string(),
            };
            Cell::text(words).level(level(one.it()))
        })
        .between(18, 60),
        Field::<Endpoint>::since("SINCE", |source, one| {
            since_cell(since(one.it()), source.now)
        })
        .rank(1),
        Field::<Endpoint>::number("TIME", |_, one| {
            let last = one.it().last().and_then(|last| took(&last.outcome));
            last.map_or_else(Cell::no_number, |took| {
                Cell::number(format!("{took:.1} ms"), took)
            })
        }),
        Field::<Endpoint>::number("FAILED", |_, one| {
            let all = &one.it().history;
            let failed = all.iter().filter(|past| took(&past.outcome).is_none());
            let failed = failed.count();
            Cell::number(format!("{failed} of {}", all.len()), failed as f64)
        })
        .rank(2),
        Field::<Endpoint>::new("HISTORY", |_, one| Cell::text(past(one.it())))
            .between(10, 30)
            .rank(3),
        Field::<Endpoint>::number("CERTIFICATE", |source, one| {
            certificate(one.it().certificate_until, source.now)
        })
        .rank(2),
    ],
    each: |source, _, row| {
        let all = &source.inventory.probes;
        for at in 0..all.len() {
            row(&Arc::new(Endpoint {
                all: all.clone(),
                at,
            }));
        }
    },
    level: |_, one| level(one.it()),
    alone: false,
    worst_first: true,
    asked: Asked {
        object: |one| ObjectRef::new("probe", "", &one.it().name),
        same: |a, b| a.it().name == b.it().name,
        namespace: |_| "",
        labels: |_| None,
    },
};

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::ProbeResult;

    #[test]
    fn the_past_is_a_line_in_which_failures_stand_out() {
        let outcomes = [
            ProbeOutcome::Open(1.0),
            ProbeOutcome::Refused,
            ProbeOutcome::Open(40.0),
        ];
        let one = ProbeState {
            name: "nfs".into(),
            target: "x:2049".into(),
            history: (0..)
                .zip(outcomes)
                .map(|(second, outcome)| ProbeResult {
                    at: Time::from_second(second).unwrap(),
                    outcome,
                })
                .collect(),
            certificate_until: None,
        };
        assert_eq!(past(&one), "▁✖▇");
        assert_eq!(since(&one), Time::from_second(2).ok());
        assert_eq!(level(&one), Level::Ok);
    }
}
