//! The layout at every size, for clusters of every size.

use std::{collections::BTreeMap, path::Path, sync::LazyLock};

use proptest::prelude::*;
use ratatui::{Terminal, backend::TestBackend};
use serde_json::{Value, json};

use super::*;
use crate::{
    domain::{Freshness, Kind, Profile, Text, UsageHistory},
    insight::{
        incidents::{Scan, survey},
        trends::tests::{Cluster, GIB, at, hourly},
    },
    inventory::{Inventory, MonitoringUpdate, Update},
    tui::{Background, Event, Keymap, StartMode, Theme, apply, masked_view, overview::selected},
};

/// The numbers of nodes, of broken pods, of PVCs and of VMs.
const CLUSTERS: [[usize; 4]; 6] = [
    [1, 0, 0, 0],
    [1, 2, 40, 1],
    [3, 0, 12, 4],
    [3, 30, 5, 20],
    [12, 4, 20, 3],
    [5000, 3, 10, 2],
];

fn node(nth: usize, is_ready: bool) -> Value {
    json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": format!("node{nth}")},
        "status": {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"},
            "conditions": [{"type": "Ready", "status": if is_ready { "True" } else { "False" }}]}})
}

fn pod(nth: usize, node: usize, is_broken: bool) -> Value {
    let state = if is_broken {
        json!({"waiting": {"reason": "CreateContainerConfigError", "message": format!("secret \"key{nth}\" not found")}})
    } else {
        json!({"running": {}})
    };
    json!({"apiVersion": "v1", "kind": "Pod",
        "metadata": {"namespace": format!("team{nth}"), "name": format!("app{nth}"), "creationTimestamp": at(-600).to_string()},
        "spec": {"nodeName": format!("node{node}"),
            "containers": [{"name": "main", "image": "app", "resources": {"requests": {"cpu": "100m", "memory": "1Gi"}}}]},
        "status": {"phase": if is_broken { "Pending" } else { "Running" },
            "conditions": [{"type": "Ready", "status": if is_broken { "False" } else { "True" }}],
            "containerStatuses": [{"name": "main", "ready": !is_broken, "state": state}]}})
}

/// Returns a cluster and its scan. Of more than three nodes, the last is not ready.
fn cluster([nodes, broken, pvcs, vms]: [usize; 4]) -> (Inventory, Scan) {
    let mut objects = Vec::from_iter((0..nodes).map(|nth| node(nth, nth < 3 || nth + 1 < nodes)));
    objects.extend((0..broken + 18).map(|nth| pod(nth, nth % nodes, nth < broken)));
    objects.extend((0..pvcs).map(|nth| {
        json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": format!("data{nth}")},
            "status": {"phase": "Bound", "capacity": {"storage": "10Gi"}}})
    }));
    objects.extend((0..vms).map(|nth| {
        json!({"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachine", "metadata": {"namespace": "vms", "name": format!("vm{nth}")},
            "status": {"printableStatus": "Stopped"}})
    }));
    let mut cluster = Cluster::new(objects, None);
    if vms > 0 {
        let listed = Update::Freshness(Kind::App, Freshness::Live(at(0)));
        cluster.inventory.apply(listed);
    }
    let scan = survey(&cluster.input());
    (cluster.inventory, scan)
}

/// Returns a day in which the load of the first twelve nodes rises.
fn history() -> UsageHistory {
    let series = |whole: f64| {
        let samples = hourly(24, |day| whole * (0.9 + day * 0.8));
        BTreeMap::from_iter((0..12).map(|nth| (Text::from(format!("node{nth}")), samples.clone())))
    };
    UsageHistory {
        node_cpu: series(8.0),
        node_memory: series(32.0 * GIB as f64),
        ..UsageHistory::default()
    }
}

fn app(nth: usize, has_history: bool) -> App {
    static BUILT: LazyLock<[(Inventory, Scan); CLUSTERS.len()]> =
        LazyLock::new(|| CLUSTERS.map(cluster));
    let (mut inventory, scan) = BUILT[nth].clone();
    if has_history {
        inventory.apply_monitoring(MonitoringUpdate::History(history()));
    }
    let theme = Theme::named("dark", Path::new("none"), Background::Dark).unwrap();
    let keys = Keymap::new(&BTreeMap::new()).unwrap();
    let app = App::new(Profile::default(), theme, keys, StartMode::Live, at(0));
    let mut app = app.with_inventory(inventory);
    app.set_scan(scan);
    app.derive();
    app
}

fn screen(app: &mut App, width: u16, height: u16) -> Vec<String> {
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal
        .draw(|frame| {
            masked_view(app, frame);
        })
        .unwrap();
    let rows = terminal.backend().buffer().content.chunks(width.into());
    rows.map(|row| row.iter().map(|cell| cell.symbol()).collect())
        .collect()
}

fn areas(app: &App) -> Vec<Rect> {
    app.panes.iter().map(|pane| pane.area).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn panes_tile_the_screen_and_none_is_cut_while_its_column_has_blank_rows(
        nth in 0..CLUSTERS.len(),
        has_history in any::<bool>(),
        width in MIN_GRID_WIDTH..260,
        height in MIN_GRID_HEIGHT..80,
    ) {
        let app = app(nth, has_history);
        let whole = Rect::new(0, 0, width, height);
        let arranged = Flow::new(&app, whole).arrange(&app).unwrap();
        prop_assert_eq!(arranged.len(), shown_panes(&app).len());
        let covered: u32 = arranged.iter().map(|(_, area, _)| area.area()).sum();
        prop_assert_eq!(covered, whole.area());
        let rows = |area: &Rect| usize::from(area.height - 2);
        for (number, area, pane) in &arranged {
            prop_assert_eq!(area.union(whole), whole);
            let has_blank_rows = !pane.lines.is_empty() && pane.lines.len() < rows(area);
            prop_assert!(!has_blank_rows || area.bottom() == height, "{number}");
            for (other_number, other_area, other) in &arranged {
                prop_assert!(number == other_number || !area.intersects(*other_area));
                let is_cut = other.more > 0 || other.required() > rows(other_area);
                let shares_column = area.x == other_area.x && area.width == other_area.width;
                prop_assert!(!(has_blank_rows && is_cut && shares_column), "{number} and {other_number}");
            }
            for line in &pane.lines {
                let text = line.line.to_string();
                prop_assert!(!text.trim().is_empty(), "a blank line in {number}");
                prop_assert!(cells(text.trim_end()) <= usize::from(inside(area.width)), "{text}");
            }
        }
    }

    #[test]
    fn neither_a_tick_nor_the_focus_moves_a_pane(
        nth in 0..CLUSTERS.len() - 1,
        has_history in any::<bool>(),
        width in 80..220_u16,
        height in 24..60_u16,
    ) {
        let mut app = app(nth, has_history);
        screen(&mut app, width, height);
        let before = areas(&app);
        app.now = at(1);
        app.pane = STORAGE;
        screen(&mut app, width, height);
        prop_assert_eq!(areas(&app), before);
    }
}

#[test]
fn a_click_on_a_chart_selects_its_node() {
    let mut app = app(2, true);
    let rows = screen(&mut app, 200, 50);
    let gauges = rows.iter().position(|row| row.contains("● node1")).unwrap();
    assert!(rows[gauges + 2].contains('┆'), "{}", rows.join("\n"));
    apply(&mut app, Event::Click(40, (gauges + 2).try_into().unwrap()));
    assert_eq!(&*selected(&app).unwrap().key.name, "node1");
}

#[test]
fn among_many_nodes_a_broken_one_is_on_the_smallest_screen() {
    for (nth, expected) in [(4, "✖ node11 "), (5, "✖ node4999 ")] {
        let shown = screen(&mut app(nth, true), 80, 24).join("\n");
        assert!(shown.contains(expected), "{shown}");
    }
}

#[test]
fn a_pane_of_one_row_shows_its_first() {
    let mut app = app(3, false);
    let shown = screen(&mut app, 80, 18).join("\n");
    let pane = app.panes.iter().find(|pane| pane.number == VMS).unwrap();
    assert_eq!(pane.area.height, MIN_HEIGHT, "{shown}");
    assert!(shown.contains("○ vm0 "), "{shown}");
}

#[test]
fn without_usage_the_room_goes_to_the_largest_requests() {
    let shown = screen(&mut app(0, false), 200, 50).join("\n");
    assert!(shown.contains("app17 team17"), "{shown}");
    assert!(shown.contains("req") && !shown.contains("used"), "{shown}");
    assert!(!shown.contains("No data on"), "{shown}");
}
