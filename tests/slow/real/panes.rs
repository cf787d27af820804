//! The console's panes as each user of a real server sees them.

use std::{path::Path, time::Duration};

use ratatui::{Terminal, backend::TestBackend};
use redbutton::internal::{
    config::profile,
    domain::{Freshness, Kind, Time},
    inventory::{Inventory, Update},
    tui::{App, Background, Keymap, StartMode, Theme, masked_view},
};
use tokio::{sync::mpsc, time::timeout};

use crate::{common::lines::text, real::cluster::Cluster, support::watch::watch_cluster};

const TIMEOUT: Duration = Duration::from_secs(180);

/// The result of watching the cluster until every readable kind has loaded.
struct LoadedCluster {
    inventory: Inventory,
    /// Pods of the first screen, as `namespace/name`.
    first_screen: Vec<String>,
}

fn is_settled(inventory: &Inventory) -> bool {
    let is_loading =
        |freshness: &Freshness| matches!(freshness, Freshness::Waiting | Freshness::Loading(..));
    // With rejected credentials, the identity never arrives.
    let is_refused = matches!(
        inventory.freshness(Kind::Pod),
        Freshness::Unreachable { .. }
    );
    (is_refused || !inventory.identity.server.is_empty())
        && !Kind::ALL
            .iter()
            .any(|kind| is_loading(inventory.freshness(*kind)))
}

async fn load_as(cluster: &Cluster, user: &str) -> LoadedCluster {
    let (tx, mut rx) = mpsc::channel(1000);
    let _source = watch_cluster(cluster.settings(user), tx);
    let mut loaded = LoadedCluster {
        inventory: Inventory::new(),
        first_screen: Vec::new(),
    };
    let all = async {
        while !is_settled(&loaded.inventory) {
            let update = rx.recv().await.unwrap();
            if let Update::PodRows(rows) = &update {
                let pods = rows.iter().map(|row| row.pod.to_string());
                loaded.first_screen.extend(pods);
                assert!(rows.iter().all(|row| &*row.status == "Pending"), "{rows:?}");
            }
            loaded.inventory.apply(update);
        }
    };
    let done = timeout(TIMEOUT, all).await;
    assert!(done.is_ok(), "{user}: {:?}", loaded.inventory.sources);
    loaded.first_screen.sort();
    loaded
}

/// Renders the overview one column of panes after the other, so that wrapped text stays contiguous.
fn overview(inventory: Inventory) -> String {
    let keys = Keymap::new(&Default::default()).unwrap();
    let theme = Theme::named("dark", Path::new("none"), Background::Dark).unwrap();
    let profile = profile("neutral").unwrap();
    let mut app =
        App::new(profile, theme, keys, StartMode::Live, Time::now()).with_inventory(inventory);
    app.derive();
    let mut terminal = Terminal::new(TestBackend::new(120, 50)).unwrap();
    terminal
        .draw(|frame| {
            masked_view(&mut app, frame);
        })
        .unwrap();
    let drawn = text(terminal.backend().buffer());
    let columns = [0, 1].map(|column| {
        let cells = drawn.lines().map(|line| {
            let mut parts = line.split("││").flat_map(|part| part.split("╮╭"));
            parts
                .nth(column)
                .unwrap_or_default()
                .trim_matches([' ', '│'])
        });
        cells.collect::<Vec<_>>().join(" ")
    });
    columns.join("\n")
}

fn assert_contains_all(user: &str, screen: &str, expected: &[&str]) {
    for text in expected {
        assert!(screen.contains(text), "{user}: no `{text}` in\n{screen}");
    }
}

/// Checks each user's overview. `operators` says whether the operators' CRDs are installed.
pub async fn check_overview_for_each_user(cluster: &Cluster, operators: bool) {
    let assert_panes = |screen: &str| {
        for pane in ["VMs · none", "1 healthy, in sync"] {
            assert_eq!(screen.contains(pane), operators, "{screen}");
        }
        assert!(!screen.contains("not installed"), "{screen}");
    };
    for user in ["admin", "reader"] {
        let loaded = load_as(cluster, user).await;
        assert_eq!(
            loaded.first_screen,
            ["media/media-app", "other/other-app"],
            "{user}"
        );
        let screen = overview(loaded.inventory);
        assert_contains_all(
            user,
            &screen,
            &["blade-1", "media/library Pending nfs-fast"],
        );
        assert_panes(&screen);
        assert_eq!(screen.contains("(admin)"), user == "admin", "{screen}");
    }

    let restricted = load_as(cluster, "nsuser").await;
    assert!(restricted.first_screen.is_empty());
    assert_eq!(restricted.inventory.pods.len(), 1);
    let screen = overview(restricted.inventory);
    let expected = [
        "⊘ only media",
        "media/library Pending",
        "Forbidden: cannot list nodes at cluster scope",
    ];
    assert_contains_all("nsuser", &screen, &expected);
    assert_panes(&screen);

    let unprivileged = load_as(cluster, "nobody").await;
    let screen = overview(unprivileged.inventory);
    assert_contains_all(
        "nobody",
        &screen,
        &[
            "? not checked",
            "Forbidden: cannot list pods",
            "Forbidden: cannot list nodes",
        ],
    );

    let bad = load_as(cluster, "bad").await;
    let screen = overview(bad.inventory);
    assert_contains_all(
        "bad",
        &screen,
        &[
            "redbutton bad",
            "? not checked",
            "credentials rejected (401)",
        ],
    );
}
