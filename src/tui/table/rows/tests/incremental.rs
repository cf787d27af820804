//! A list that follows changes equals one that is built from scratch, and reads only what changed.

use std::{
    path::Path,
    sync::atomic::{AtomicUsize, Ordering},
};

use proptest::{prelude::*, sample::select, test_runner::RngSeed};
use ratatui::{Terminal, backend::TestBackend};

use super::*;
use crate::{
    domain::{Kind, PodUsage, Quantity},
    tui::{
        Background, Theme,
        table::{
            render::draw_table,
            spec::{ColumnSpec, RowAccessors},
            state::TableScreen,
        },
    },
};

const PODS: usize = 120;
const PHASES: [&str; 4] = ["Succeeded", "Failed", "Pending", "Running"];
const FILTERS: [&str; 14] = [
    "",
    "api-1",
    "api|web",
    "^web-.*7$",
    "!db pend",
    "!^(api|db)",
    "wb1",
    "failed !ns:b",
    "status:fail|pend 1",
    "\"api\" -l tier=1",
    "cpu:2",
    "age:1m",
    "(api",
    "a b",
];
const SORT_COLUMNS: [&str; 6] = ["none", "NAME", "STATUS", "CPU", "AGE", "NAMESPACE"];

#[derive(Clone, Debug)]
enum TableEdit {
    /// Creates or replaces a run of pods. The last number varies their fields.
    Put(usize, usize, usize),
    Delete(usize, usize),
    Usage(usize),
    Wait(i64),
    /// Types a filter, or deletes it from the end.
    Type(&'static str, bool),
    Sort(&'static str, bool),
    Scope(Option<&'static str>, Option<&'static str>),
}

fn step() -> impl Strategy<Value = TableEdit> {
    let count = || prop_oneof![1..3_usize, 1..PODS];
    prop_oneof![
        4 => (0..PODS, count(), 0..12_usize).prop_map(|(at, count, seed)| TableEdit::Put(at, count, seed)),
        2 => (0..PODS, count()).prop_map(|(at, count)| TableEdit::Delete(at, count)),
        1 => (0..30_usize).prop_map(TableEdit::Usage),
        1 => (1..90_i64).prop_map(TableEdit::Wait),
        2 => (select(&FILTERS[..]), any::<bool>()).prop_map(|(text, back)| TableEdit::Type(text, back)),
        1 => (select(&SORT_COLUMNS[..]), any::<bool>()).prop_map(|(name, reverse)| TableEdit::Sort(name, reverse)),
        1 => (select(vec![None, Some("a"), Some("b")]), select(vec![None, Some("tier!=0")]))
            .prop_map(|(namespace, selector)| TableEdit::Scope(namespace, selector)),
    ]
}

fn key(nth: usize) -> Key {
    let name = format!("{}-{nth:03}", ["api", "db", "web"][nth / 10 % 3]);
    Key::new(["a", "b", "c"][nth * 3 / PODS], &name)
}

fn second(second: usize) -> Time {
    Time::from_second(1_767_225_600 + i64::try_from(second).unwrap()).unwrap()
}

fn pod(nth: usize, seed: usize) -> ObjectChange {
    let mut pod = Pod::default();
    pod.meta.key = key(nth);
    pod.meta.created = second((nth + seed) % 7 * 20).into();
    let tier = ((nth + seed) % 3).to_string();
    pod.meta.labels = Labels::new(vec![("tier".into(), tier.into())]);
    pod.phase = PHASES[(nth / 2 + seed) % PHASES.len()].into();
    ObjectChange::Put(Object::Pod(pod.into()))
}

fn usage(nth: usize, seed: usize) -> PodUsage {
    let cpu: Quantity = format!("{}m", nth * seed % 31).parse().unwrap();
    let container = ("app".into(), cpu, Quantity::default());
    PodUsage::of_containers(key(nth), [container].into_iter()).unwrap()
}

/// Refills the list, and compares it with a new one.
fn check(fixture: &mut Fixture, options: &ListOptions<'_>) -> Result<(), TestCaseError> {
    let rows = |fixture: &mut Fixture| {
        let names = fixture.names(options);
        let source = fixture.source();
        let list = &fixture.list;
        let levels = (0..list.len()).map(|at| list.row(&source, at, &[]).unwrap().level);
        let levels: Vec<Level> = levels.collect();
        (names, levels, list.unfiltered(), fixture.filter.is_fuzzy())
    };
    fixture.list.select(fixture.list.len() / 2);
    let selected = fixture.list.object(fixture.list.len() / 2);
    let followed = rows(fixture);
    let name = selected.map(|object| object.key.name.to_string());
    let position = followed.0.iter().position(|row| Some(row) == name.as_ref());
    prop_assert_eq!(fixture.list.selected(), position);
    let list = std::mem::replace(&mut fixture.list, row_list(TableId::Pods, false));
    prop_assert_eq!(followed, rows(fixture), "filter `{}`", &fixture.filter.text);
    fixture.list = list;
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(37), ..ProptestConfig::default() })]

    #[test]
    fn the_rows_equal_those_built_from_scratch(
        steps in prop::collection::vec((step(), prop::bool::weighted(0.7)), 1..30),
    ) {
        let mut fixture = Fixture::new();
        fixture.now = second(120);
        fixture.inventory.apply(Update::Changes((0..PODS).step_by(2).map(|nth| pod(nth, 0)).collect()));
        let (mut namespace, mut selector, mut sort, mut reverse) = (None, None, None, false);
        for (step, is_drawn) in steps {
            let run = |at: usize, count: usize| at..PODS.min(at + count);
            let mut typed = Vec::new();
            match step {
                TableEdit::Put(at, count, seed) => {
                    let changes = run(at, count).map(|nth| pod(nth, seed));
                    fixture.inventory.apply(Update::Changes(changes.collect()));
                }
                TableEdit::Delete(at, count) => {
                    let changes = run(at, count).map(|nth| ObjectChange::Gone(Kind::Pod, key(nth)));
                    fixture.inventory.apply(Update::Changes(changes.collect()));
                }
                TableEdit::Usage(seed) => {
                    let rows = (seed..PODS).map(|nth| usage(nth, seed));
                    fixture.inventory.apply(Update::PodUsage(rows.collect()));
                }
                TableEdit::Wait(seconds) => {
                    fixture.now = Time::from_second(fixture.now.as_second() + seconds).unwrap();
                }
                TableEdit::Type(text, true) => typed.extend((text.len() / 2..=text.len()).rev().map(|end| &text[..end])),
                TableEdit::Type(text, false) => typed.extend((0..=text.len()).map(|end| &text[..end])),
                TableEdit::Sort(name, reversed) => {
                    sort = fixture.list.columns().iter().position(|column| column.name == name);
                    reverse = reversed;
                }
                TableEdit::Scope(name, labels) => (namespace, selector) = (name, labels.and_then(Selector::parse)),
            }
            let options = ListOptions { namespace, selector: selector.as_ref(), sort, reverse };
            for text in typed {
                fixture.set_filter(text);
                check(&mut fixture, &options)?;
            }
            if is_drawn {
                check(&mut fixture, &options)?;
            }
        }
    }
}

#[test]
fn only_changed_objects_are_read() {
    static READS: AtomicUsize = AtomicUsize::new(0);
    static COUNTING: TableSpec<Pod> = TableSpec {
        fields: &[ColumnSpec::<Pod>::name("NAME", |_, pod| {
            READS.fetch_add(1, Ordering::Relaxed);
            Cell::text(&*pod.meta.key.name)
        })],
        each: |source, _, row| source.inventory.pods.iter().for_each(row),
        level: |_, _| Level::Ok,
        cacheable: true,
        worst_first: true,
        accessors: RowAccessors::of_object(|pod| Kind::Pod.at(&pod.meta.key)),
    };
    let mut fixture = Fixture::new();
    fixture.list = Box::new(List::new(&COUNTING, TableId::Pods));
    let put = |fixture: &mut Fixture, numbers: std::ops::Range<usize>| {
        numbers.for_each(|nth| fixture.put("a", &format!("pod-{nth:04}"), "Running"));
    };
    let reads = |fixture: &mut Fixture| {
        fixture.names(&ListOptions {
            sort: Some(0),
            ..PLAIN
        });
        READS.swap(0, Ordering::Relaxed)
    };
    put(&mut fixture, 0..2000);
    fixture.set_filter("pod");
    assert_eq!(reads(&mut fixture), 2 * 2000, "one to sort, one to filter");
    put(&mut fixture, 100..400);
    assert_eq!(reads(&mut fixture), 2 * 300);
    fixture.now = second(0);
    for text in ["pod-1", "pod-", "^pod-0|9$", "!7", ""] {
        fixture.set_filter(text);
        assert_eq!(reads(&mut fixture), 0, "{text}");
    }
    let deleted = (500..700).map(|nth| Key::new("a", &format!("pod-{nth:04}")));
    let deleted = deleted.map(|key| ObjectChange::Gone(Kind::Pod, key));
    fixture.inventory.apply(Update::Changes(deleted.collect()));
    assert!(reads(&mut fixture) <= 200, "no more than were deleted");
}

#[test]
fn a_frame_builds_only_the_cells_that_it_shows() {
    static CELLS: AtomicUsize = AtomicUsize::new(0);
    fn counted<'a>(_: &TableData<'a>, pod: &'a Pod) -> Cell<'a> {
        CELLS.fetch_add(1, Ordering::Relaxed);
        Cell::text(&*pod.meta.key.name)
    }
    static COUNTING: TableSpec<Pod> = TableSpec {
        fields: &[
            ColumnSpec::name("NAME", counted),
            ColumnSpec::new("DETAIL", counted).rank(7),
        ],
        each: |source, _, row| source.inventory.pods.iter().for_each(row),
        level: |_, _| Level::Ok,
        cacheable: true,
        worst_first: true,
        accessors: RowAccessors::of_object(|pod| Kind::Pod.at(&pod.meta.key)),
    };
    let mut fixture = Fixture::new();
    (0..2000).for_each(|nth| fixture.put("a", &format!("pod-{nth:04}"), "Running"));
    let mut table = TableScreen::new(TableId::Pods);
    table.replace_list(Box::new(List::new(&COUNTING, TableId::Pods)));
    table.fill(&fixture.source(), None, 0);
    let theme = Theme::named("dark", Path::new("none"), Background::Dark).unwrap();
    for (width, columns) in [(14, 1), (80, 2)] {
        CELLS.store(0, Ordering::Relaxed);
        fixture.put("a", "pod-1000", "Failed");
        table.move_by(1);
        table.fill(&fixture.source(), None, 0);
        let mut terminal = Terminal::new(TestBackend::new(width, 21)).unwrap();
        terminal
            .draw(|frame| {
                draw_table(
                    frame,
                    frame.area(),
                    &theme,
                    &fixture.source(),
                    &mut table,
                    None,
                )
            })
            .unwrap();
        assert_eq!(CELLS.load(Ordering::Relaxed), 20 * columns);
    }
}
