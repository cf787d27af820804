//! What keeps the screens readable: gauges, the gaps between columns, long node names and wrapping.

use ratatui::{
    buffer::{Buffer, Cell},
    style::Modifier,
};
use redbutton::internal::{
    config::profile,
    gate::Glass,
    sources::dump,
    tui::{App, Keymap, StartMode, Theme},
};
use serde_json::json;

use crate::common::{
    dump::{dump, now},
    lines::{flat, text},
    render::drawn,
    screen::{app, app_on, frame, press, scan_of, theme},
};

const SIZES: [(u16, u16); 3] = [(80, 24), (120, 35), (200, 50)];
const GAUGE: [char; 5] = ['■', '□', '▪', '·', '|'];

/// Returns an app on nodes with one pod each. The first node has 90 % of its memory requested, and
/// everything else is at 30 %.
fn cluster(names: &[&str], theme: Theme) -> App {
    let items = names.iter().enumerate().flat_map(|(nth, name)| {
        let memory = if nth == 0 { "9Gi" } else { "3Gi" };
        let ready = json!([{"type": "Ready", "status": "True"}]);
        [
            json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name},
                "status": {"allocatable": {"cpu": "10", "memory": "10Gi", "pods": "110"}, "conditions": ready}}),
            json!({"apiVersion": "v1", "kind": "Pod",
                "metadata": {"name": format!("checkout-payment-gateway-worker-6d5f7c9b84-x{nth}k2p"), "namespace": "storefront-staging"},
                "spec": {"nodeName": name, "containers": [{"name": "a", "image": "a", "resources": {"requests": {"cpu": "3", "memory": memory}}}]},
                "status": {"phase": "Running", "conditions": ready}}),
        ]
    });
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items.collect::<Vec<_>>()});
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("all.json"), list.to_string()).unwrap();
    app_on(dump::read(folder.path()).unwrap(), theme)
}

/// Returns the name and the two gauges of each line of the nodes pane.
fn node_lines(screen: &str) -> Vec<(&str, Vec<&str>)> {
    let lines = screen.lines().filter_map(|line| line.split('│').nth(1));
    let lines = lines.filter(|line| line.contains("1/110"));
    let is_gauge = |word: &&str| word.chars().all(|glyph| GAUGE.contains(&glyph));
    lines
        .map(|line| {
            let words = || line.split_whitespace();
            (words().nth(1).unwrap(), words().filter(is_gauge).collect())
        })
        .collect()
}

/// Returns the cell at which `wanted` starts, in the first row that also has `beside`.
fn cell_of<'a>(buffer: &'a Buffer, beside: &str, wanted: &str) -> &'a Cell {
    let screen = text(buffer);
    let mut rows = screen.lines().enumerate();
    let (y, row) = rows
        .find(|(_, row)| row.contains(beside) && row.contains(wanted))
        .unwrap_or_else(|| panic!("no `{wanted}` beside `{beside}` in\n{screen}"));
    let x = row.split(wanted).next().unwrap().chars().count();
    &buffer.content[y * usize::from(buffer.area.width) + x]
}

#[test]
fn node_names_lose_what_they_share_before_a_gauge_shrinks() {
    for (names, narrow, wider) in [
        (
            [
                "rack-ocp-node2.lab.example.com",
                "rack-ocp-node4.lab.example.com",
            ],
            ["…node2", "…node4"],
            ["rack-ocp-node2", "rack-ocp-node4"],
        ),
        (
            [
                "ip-10-0-131-7.eu-west-1.compute.internal",
                "ip-10-0-164-7.ec2.internal",
            ],
            ["…131-7", "…164-7"],
            ["ip-10-0-131-7", "ip-10-0-164-7"],
        ),
        (
            ["db.fra.example.com", "db.lon.example.com"],
            ["db.fra", "db.lon"],
            ["db.fra", "db.lon"],
        ),
        (
            ["192.168.10.15", "192.168.20.16"],
            ["…10.15", "…20.16"],
            ["192.168.10.15", "192.168.20.16"],
        ),
        (
            ["compute-node-1", "compute-node-2"],
            ["…node-1", "…node-2"],
            ["compute-node-1", "compute-node-2"],
        ),
        (
            ["worker-1", "worker-2"],
            ["worker-1", "worker-2"],
            ["worker-1", "worker-2"],
        ),
    ] {
        let mut app = cluster(&names, theme("dark"));
        press(&mut app, "h");
        for (width, expected) in [(55, narrow), (66, wider)] {
            let screen = drawn(&mut app, width, 35);
            let (shown, gauges): (Vec<_>, Vec<_>) = node_lines(&screen).into_iter().unzip();
            assert_eq!(shown, expected, "{screen}");
            let widths = gauges.concat().into_iter().map(|it| it.chars().count());
            assert_eq!(widths.filter(|cells| *cells >= 8).count(), 4, "{screen}");
        }
    }
}

#[test]
fn a_gauge_shows_that_it_passed_its_threshold_with_and_without_colours() {
    let names = ["full", "idle"];
    for name in ["dark", "light"] {
        let colours = theme(name);
        let buffer = frame(&mut cluster(&names, colours.clone()), 120, 35);
        assert_eq!(cell_of(&buffer, "▲ full", "■|■").fg, colours.warning);
        assert_eq!(cell_of(&buffer, "▲ full", "■").fg, colours.bar, "its CPU");
        assert_eq!(cell_of(&buffer, "● idle", "■").fg, colours.bar);
    }
    let mut plain = cluster(&names, theme("dark").without_colours());
    let buffer = frame(&mut plain, 120, 35);
    let is_bold = |row, glyphs| cell_of(&buffer, row, glyphs).modifier == Modifier::BOLD;
    assert!(is_bold("▲ full", "■|■") && !is_bold("● idle", "■"));
}

#[test]
fn no_gauge_fills_the_height_of_its_row() {
    let mut app = app(true);
    for (width, height) in &SIZES[1..] {
        let screen = drawn(&mut app, *width, *height);
        assert!(screen.contains('■'), "{screen}");
        assert!(!screen.contains(['█', '▓', '▒', '░']), "{screen}");
    }
}

#[test]
fn columns_are_two_spaces_apart_at_every_size() {
    let mut app = app(true);
    for table in ["pods", "pvc", "pv", "deployments", "apps", "vms", "events"] {
        press(&mut app, &format!(":{table}<enter>"));
        for (width, height) in SIZES {
            let screen = drawn(&mut app, width, height);
            let rows = screen.lines().skip(3);
            let rows = rows.take_while(|row| row.starts_with('│'));
            let rows: Vec<Vec<char>> = rows
                .map(|row| row.split('│').nth(1).unwrap().chars().skip(2).collect())
                .collect();
            assert!(rows.len() > 3, "{screen}");
            let is_gap = |x: &usize| rows.iter().all(|row| row[*x] == ' ');
            let outline: String = (0..rows[0].len())
                .map(|x| if is_gap(&x) { ' ' } else { '#' })
                .collect();
            // the last column may be a message, whose words are one space apart
            let (columns, _) = outline.trim_end().rsplit_once("  ").unwrap();
            assert!(columns.split("  ").count() > 2, "{outline}\n{screen}");
            assert!(!columns.contains("# #"), "{outline}\n{screen}");
        }
    }
}

#[test]
fn a_cut_node_name_keeps_its_host_and_a_healthy_row_is_dim() {
    let names = [
        "ip-10-0-131-7.eu-west-1.compute.internal",
        "ip-10-0-164-9.eu-west-1.compute.internal",
    ];
    let colours = theme("dark");
    let mut long_names = cluster(&names, colours.clone());
    press(&mut long_names, ":pods<enter>v");
    let buffer = frame(&mut long_names, 120, 35);
    assert_eq!(cell_of(&buffer, "x0k2p", "ip-10-0-131-7").fg, colours.dim);
    assert_eq!(cell_of(&buffer, "x1k2p", "ip-10-0-164-9").fg, colours.dim);
    assert_eq!(cell_of(&buffer, "x1k2p", "checkout").fg, colours.text);

    let mut faulty = app(true);
    press(&mut faulty, ":pods<enter>");
    let buffer = frame(&mut faulty, 120, 35);
    let namespace = cell_of(&buffer, "prometheus-0", "monitoring");
    assert_eq!(namespace.fg, colours.text);
}

#[test]
fn nothing_is_cut_above_empty_rows() {
    let scan = scan_of(&dump());
    let mut app = app(true);
    let screen = drawn(&mut app, 200, 130);
    let whole = flat(&screen.replace('│', " "));
    let incidents = whole.replace(' ', "");
    for incident in &scan.incidents {
        let advice = &scan.diagnoses[&incident.subject].causes[0].fix.summary;
        let advice = advice.replace(' ', "");
        assert!(incidents.contains(&advice), "no `{advice}` in\n{screen}");
    }
    assert!(
        whole.contains("Deployment aap-seeder 0/1 ready"),
        "{screen}"
    );

    // with fewer rows, advice gives way to the incidents themselves
    for (width, height) in SIZES {
        let screen = drawn(&mut app, width, height);
        let below_title = screen.split("[2] Incidents").nth(1).unwrap();
        let border = below_title.split("\n╰").nth(1).unwrap();
        let is_hiding = border.split('╯').next().unwrap().contains("more below");
        assert!(!is_hiding || !screen.contains("   → "), "{screen}");
    }
}

#[test]
fn a_short_table_leaves_its_empty_rows_to_the_details() {
    let mut app = app(true);
    press(&mut app, ":nodes<enter>");
    assert!(drawn(&mut app, 120, 35).contains("╭ Node "));
    press(&mut app, ":pods<enter>");
    assert!(!drawn(&mut app, 120, 35).contains("╭ Pod "));
}

#[test]
fn the_glass_and_the_symbols_are_explained() {
    let keys = Keymap::new(&Default::default()).unwrap();
    let neutral = profile("neutral").unwrap();
    let mut app = App::new(neutral, theme("dark"), keys, StartMode::Live, now())
        .with_glass(Glass::default(), 15)
        .with_inventory(dump().inventory);
    let header = drawn(&mut app, 200, 50);
    assert!(
        header.contains("glass closed (B allows risky changes)"),
        "{header}"
    );
    press(&mut app, "?");
    let help = drawn(&mut app, 120, 40);
    assert!(
        help.contains("critical, warning, healthy") && help.contains("used, requested"),
        "{help}"
    );
}
