//! What a user of k9s expects of a table: expressions, marks, aliases, CRDs, contexts and namespaces.

use serde_json::json;

use super::session::Session;
use crate::common::{
    lines::flat,
    pty::{ESC, Screen},
};

const MARK_ALL: &str = "\u{1}";
const CTRL_SPACE: &str = "\0";

fn expect(screen: &mut Screen, keys: &str, expected: &str) {
    screen.send(keys);
    screen.wait_until(expected, |text| flat(text).contains(expected));
}

/// Starts a console that shows the ConfigMaps of a new namespace, without details.
fn on_config_maps() -> Session {
    let mut session = Session::open("");
    session.runtime.block_on(async {
        let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}});
        session.world.create("/api/v1/namespaces", namespace).await;
        for name in ["api-1", "api-2", "db-api", "kube-web", "web-1"] {
            let object = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "labels": {"shop": "yes"}}});
            let path = "/api/v1/namespaces/shop/configmaps";
            session.world.create(path, object).await;
        }
    });
    expect(&mut session.screen, ":cm -l shop\rv", "configmaps · 5 ");
    session
}

#[test]
fn filters_are_regular_expressions_and_wait_while_incomplete() {
    let mut session = on_config_maps();
    let screen = &mut session.screen;
    expect(screen, "/^api|", "· 2 of 5 · -l shop · /^api| ");
    expect(screen, "(", "not applied yet: ^api|( is not a regular");
    assert!(screen.text().contains("· 2 of 5 · -l shop · /^api| "));
    expect(screen, "web)\r", "· 4 of 5 · -l shop · /^api|(web) ");
    assert!(!screen.text().contains("not applied"), "{}", screen.text());
    expect(screen, "/\u{15}!^", "not applied yet: ^ matches every row");
    assert!(screen.text().contains("· 5 of 5"), "{}", screen.text());
    expect(screen, "kube-.*\r", "· 4 of 5 · -l shop · /!^kube-.* ");
    expect(screen, "/\u{15}[\r", "so it is matched as plain text");
    expect(screen, ":pods ^(sonarr|radarr)-\r", "pods · 2 of");
}

#[test]
fn all_rows_or_a_range_are_marked_in_both_kinds_of_table() {
    let mut session = on_config_maps();
    let screen = &mut session.screen;
    for (table, filter) in [("", "^web"), (":deploy\r", "^homer$")] {
        expect(screen, &format!("{table}jM"), "· 1 marked");
        expect(screen, &format!("jj{CTRL_SPACE}"), "· 3 marked");
        expect(screen, "gM", "· 4 marked");
        // a row that the filter hides is not part of the batch
        expect(screen, &format!("/{filter}\r{MARK_ALL}"), "· 1 marked");
        screen.send(MARK_ALL);
        screen.wait_absent(" marked");
    }
    expect(screen, ":cm -l shop\r", "configmaps · 5 ");
    expect(screen, "*", "· 5 marked");
    let request = http::Request::delete("/api/v1/namespaces/shop/configmaps/api-2");
    let request = request.body(Vec::new()).unwrap();
    let deletion = session.world.client.request_text(request);
    session.runtime.block_on(deletion).unwrap();
    expect(screen, "", "· 4 marked");
    expect(screen, "x", "4 objects");
}

#[test]
fn the_aliases_of_k9s_open_tables_and_a_crd_lists_its_objects() {
    let mut session = Session::reading("", &[]);
    let screen = &mut session.screen;
    for (alias, title) in [
        ("dp", "╭ deployments ·"),
        ("sec", "╭ secrets ·"),
        ("jo", "╭ jobs ·"),
        ("np", "╭ NetworkPolicies ·"),
        ("ro", "╭ roles.rbac.authorization.k8s.io ·"),
        ("rb", "╭ rolebindings.rbac.authorization.k8s.io ·"),
        ("cr", "╭ clusterroles.rbac.authorization.k8s.io ·"),
        ("crb", "╭ clusterrolebindings.rbac.authorization.k8s.io ·"),
        ("pulses", "[2] Incidents"),
    ] {
        expect(screen, &format!(":{alias}\r"), title);
    }
    expect(screen, ":crd ^backups.velero\r", "· 1 of");
    expect(screen, "\r", "╭ backups.velero.io ·");
    expect(screen, ESC, "/^backups.velero");
    screen.send(":q!\r");
    assert_eq!(screen.end().0, 0);
}

#[test]
fn a_context_switch_keeps_the_tables_and_nothing_of_their_objects() {
    let mut session = on_config_maps();
    let screen = &mut session.screen;
    expect(screen, ":pods -n media arr\r", "· only media · /arr");
    expect(screen, "oname\rm", "by NAME ↑ · 1 marked");
    expect(screen, "y", "YAML · ");
    expect(screen, ":ctx viewer\r", "lab-viewer");
    expect(screen, "", "sonarr-");
    let text = screen.text();
    assert!(text.contains("· /arr · by NAME ↑ ─"), "{text}");
    assert!(!text.contains("only media"), "{text}");
    expect(screen, ESC, "· by NAME");
    screen.wait_absent("/arr");
    expect(screen, ESC, "configmaps · 5 · -l shop");
    // the rows of the previous context are gone
    expect(screen, ":ctx norights\r", "cannot list configmaps");
    assert!(!screen.text().contains("api-1"), "{}", screen.text());
}

#[test]
fn a_limited_user_selects_any_namespace_and_learns_which_are_forbidden() {
    let mut session = Session::reading("[kube]\nnamespaces = ['default']", &[]);
    // without its projects and its namespace, there is no hint of what this user may read
    let file = session.world.folder.path().join("kubeconfig");
    let kubeconfig = std::fs::read_to_string(&file).unwrap();
    let elsewhere = kubeconfig.replace("namespace: media", "namespace: default");
    assert_ne!(elsewhere, kubeconfig);
    std::fs::write(&file, elsewhere).unwrap();
    session.screen = session.command(&["--context", "nsviewer"]);
    let screen = &mut session.screen;
    screen.wait("lab-nsviewer");
    expect(screen, ":pods\r", "To try one namespace, type :ns");
    expect(screen, "Nmedia", "as typed");
    expect(screen, "\r", "sonarr-");
    let forbidden =
        "cannot list pods in namespace homer. Request that permission. You may list them in media.";
    expect(screen, ":ns homer\r", forbidden);
    assert!(!screen.text().contains("pods · 0"), "{}", screen.text());
    // the incidents of Proxmox VE are listed, which must not read as "nothing is wrong in homer"
    expect(screen, ":incidents\r", " elsewhere · only homer");
    expect(screen, "", "cannot list pods in namespace homer");
    expect(screen, ":ns ../x\r", "invalid namespace `../x`");
}
