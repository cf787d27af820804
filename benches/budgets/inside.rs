//! In-process benchmarks of individual steps.

use std::{
    hint::black_box,
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};

use bytes::Bytes;
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::{Terminal, backend::TestBackend};
use redbutton::internal::{
    config::profile,
    domain::{Freshness, Kind, LogBook, Object, Time},
    insight::{
        diagnosis::{DiagnosisInput, Runbooks, bundled_runbooks},
        incidents::survey,
        symptoms::symptoms,
    },
    inventory::{Inventory, ObjectChange, Update},
    sources::{dump, kube::read_list},
    tui::{App, Event, Keymap, StartMode, Theme, apply, masked_view},
};

use crate::{
    cluster::{Cluster, JSON, PROTOBUF, kinds, path},
    results::{ResultTable, median, percentile},
};

const SIZES: [(u16, u16); 3] = [(80, 24), (120, 40), (200, 50)];
/// The name of each screen and the keys that open it.
const SCREENS: [(&str, &str); 7] = [
    ("overview", ""),
    ("pods", ":pods\r"),
    ("deployments", ":deployments\r"),
    ("PVCs", ":pvc\r"),
    ("nodes", ":nodes\r"),
    ("events", ":events\r"),
    ("pod details", ":pods\r\r"),
];
/// Number of changes between two keyboard polls at 1,000 changes per second.
const CHANGES_A_FRAME: usize = 16;
const FRAME_MS: u32 = 16;
/// One in this many keys arrives while cluster-wide totals are computed and drawn, and has to wait
/// for them. The UI gives that work a share of its time.
const DELAYED_KEY_EVERY: usize = 40;
/// Stands for the Backspace key.
const BACK: char = '\u{8}';

/// Runs these benchmarks.
pub fn measure(table: &mut ResultTable) {
    let cluster = Cluster::start();
    decoding(table, &cluster);
    let inventory = applying(table, &cluster);
    analysis(table, &inventory);
    reading_dumps(table, &cluster);
    frames(table, &inventory);
    keys(table, &inventory);
}

fn timed<T>(work: impl FnOnce() -> T) -> (Duration, T) {
    let began = Instant::now();
    let result = work();
    (began.elapsed(), result)
}

fn decoding(table: &mut ResultTable, cluster: &Cluster) {
    for (encoding, accept, protobuf, budget) in [
        ("protobuf", PROTOBUF, true, 200),
        ("JSON", JSON, false, 1000),
    ] {
        let body: Bytes = cluster.get(&path(Kind::Pod), accept);
        let took = median(5, || {
            timed(|| black_box(read_list(Kind::Pod, protobuf, body.clone()).unwrap())).0
        });
        let size = body.len() >> 20;
        table.time(
            format!("decode all pods, {encoding}, {size} MiB"),
            took,
            Some(budget),
        );
    }
}

fn objects(cluster: &Cluster) -> Vec<Object> {
    kinds()
        .flat_map(|kind| read_list(kind, true, cluster.get(&path(kind), PROTOBUF)).unwrap())
        .collect()
}

fn applying(table: &mut ResultTable, cluster: &Cluster) -> Inventory {
    let objects = objects(cluster);
    let fill = || {
        let mut inventory = Inventory::new();
        for batch in objects.chunks(512) {
            let changes = batch.iter().cloned().map(ObjectChange::Put).collect();
            inventory.apply(Update::Changes(changes));
        }
        inventory
    };
    let took = median(5, || timed(|| black_box(fill())).0);
    table.time(
        format!("put {} objects into the inventory", objects.len()),
        took,
        Some(200),
    );
    let mut inventory = fill();
    for kind in Kind::ALL {
        inventory.apply(Update::Freshness(*kind, Freshness::Live(Time::now())));
    }
    inventory
}

fn runbooks() -> Runbooks {
    Runbooks::new(bundled_runbooks().unwrap())
}

fn analysis(table: &mut ResultTable, inventory: &Inventory) {
    let profile = profile("neutral").unwrap();
    let now = Time::now();
    let took = median(9, || {
        timed(|| black_box(symptoms(inventory, &profile, now))).0
    });
    table.time("find all symptoms", took, Some(50));
    let (took, compiled) = timed(runbooks);
    table.time("compile the runbooks", took, None);
    let logs = LogBook::new();
    let case = DiagnosisInput {
        inventory,
        logs: &logs,
        runbooks: &compiled,
        profile: &profile,
        now,
    };
    let (took, found) = timed(|| survey(&case));
    table.time(
        format!("diagnose all, {} incidents", found.incidents.len()),
        took,
        Some(1000),
    );
}

/// Converts a list response into a dump file's format.
type Printer = fn(&[u8]) -> Vec<u8>;

fn as_oc_json(list: &[u8]) -> Vec<u8> {
    let list: serde_json::Value = serde_json::from_slice(list).unwrap();
    let four = serde_json::ser::PrettyFormatter::with_indent(b"    ");
    let mut printer = serde_json::Serializer::with_formatter(Vec::new(), four);
    serde::Serialize::serialize(&list, &mut printer).unwrap();
    printer.into_inner()
}

fn as_yaml(list: &[u8]) -> Vec<u8> {
    let list: serde_json::Value = serde_json::from_slice(list).unwrap();
    let mut like_kubectl = serde_saphyr::SerializerOptions::default();
    like_kubectl.compact_list_indent = true;
    like_kubectl.folded_wrap_chars = usize::MAX;
    let yaml = serde_saphyr::to_string_with_options(&list, like_kubectl);
    yaml.unwrap().into_bytes()
}

fn reading_dumps(table: &mut ResultTable, cluster: &Cluster) {
    let forms: [(&str, &str, Printer); 3] = [
        ("JSON as sent", "json", <[u8]>::to_vec),
        ("indented JSON", "json", as_oc_json),
        ("YAML", "yaml", as_yaml),
    ];
    for (form, extension, print) in forms {
        let folder = tempfile::tempdir().unwrap();
        let mut size = 0;
        for kind in kinds() {
            let file = format!("{}.{extension}", kind.resource().plural);
            let body = print(&cluster.get(&path(kind), JSON));
            size += body.len();
            std::fs::write(folder.path().join(file), body).unwrap();
        }
        let title = format!("read a dump and diagnose it, {form}, {} MiB", size >> 20);
        table.time(title, diagnosing_a_dump(folder.path()), Some(1000));
    }
}

fn diagnosing_a_dump(folder: &Path) -> Duration {
    let compiled = runbooks();
    let profile = profile("neutral").unwrap();
    median(5, || {
        timed(|| {
            let read = dump::read(folder).unwrap();
            assert!(read.inventory.pods.len() == crate::PODS);
            let case = DiagnosisInput {
                inventory: &read.inventory,
                logs: &read.logs,
                runbooks: &compiled,
                profile: &profile,
                now: read.now,
            };
            black_box(survey(&case))
        })
        .0
    })
}

fn app(inventory: &Inventory) -> App {
    let theme = Theme::named(
        "dark",
        Path::new("none"),
        redbutton::internal::tui::Background::Dark,
    )
    .unwrap();
    let keys = Keymap::new(&Default::default()).unwrap();
    App::new(
        profile("neutral").unwrap(),
        theme,
        keys,
        StartMode::Live,
        Time::now(),
    )
    .with_inventory(inventory.clone())
}

fn key(letter: char) -> Event {
    let code = match letter {
        '\r' => KeyCode::Enter,
        BACK => KeyCode::Backspace,
        letter => KeyCode::Char(letter),
    };
    Event::Key(KeyEvent::new(code, KeyModifiers::NONE))
}

/// Applies an event, and drops the jobs that it causes.
fn update(app: &mut App, event: Event) {
    apply(app, event);
    app.outbox.clear();
}

fn draw(app: &mut App, terminal: &mut Terminal<TestBackend>) {
    app.derive();
    terminal
        .draw(|frame| {
            masked_view(app, frame);
        })
        .unwrap();
}

fn frames(table: &mut ResultTable, inventory: &Inventory) {
    for (name, keys) in SCREENS {
        for (width, height) in SIZES {
            let mut app = app(inventory);
            let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
            for letter in keys.chars() {
                update(&mut app, key(letter));
                draw(&mut app, &mut terminal);
            }
            let took = median(51, || {
                update(&mut app, Event::Resize);
                timed(|| draw(&mut app, &mut terminal)).0
            });
            table.time(
                format!("frame of {name}, {width}×{height}"),
                took,
                Some(FRAME_MS),
            );
        }
    }
}

/// Measures key-to-frame latency while 1,000 pods change per second, the worst case for a user.
fn keys(table: &mut ResultTable, inventory: &Inventory) {
    for (name, keys, presses) in [
        ("overview", "", ['j', 'k']),
        ("pods", ":pods\r", ['j', 'k']),
        ("pods by memory", ":pods\rsssssss", ['j', 'k']),
        ("pods filtered", ":pods\r/1\r", ['j', 'k']),
        ("typing a filter", ":pods\r/app-0", ['1', BACK]),
    ] {
        let mut app = app(inventory);
        let mut terminal = Terminal::new(TestBackend::new(200, 50)).unwrap();
        for letter in keys.chars() {
            update(&mut app, key(letter));
            draw(&mut app, &mut terminal);
        }
        let pods: Vec<_> = inventory.pods.iter().cloned().collect();
        let mut pods = pods.iter().cycle();
        let mut all: Vec<Duration> = (0..300)
            .map(|nth| {
                let changes = pods
                    .by_ref()
                    .take(CHANGES_A_FRAME)
                    // Every event carries a newly allocated object.
                    .map(|pod| ObjectChange::Put(Object::Pod(Arc::new((**pod).clone()))))
                    .collect();
                let change = Event::Update(Box::new(Update::Changes(changes)));
                let press = key(presses[nth % 2]);
                timed(|| {
                    update(&mut app, change);
                    if nth % DELAYED_KEY_EVERY == 0 {
                        draw(&mut app, &mut terminal);
                    }
                    update(&mut app, press);
                    app.refill();
                    terminal
                        .draw(|frame| {
                            masked_view(&mut app, frame);
                        })
                        .unwrap();
                })
                .0
            })
            .collect();
        let p99 = percentile(&mut all, 99);
        table.time(
            format!("key to frame at 1,000 updates/s, {name}, p99"),
            p99,
            Some(FRAME_MS),
        );
    }
}
