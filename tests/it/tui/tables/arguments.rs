//! The namespace, selector and kind of a table, as the command bar names them.

use redbutton::sources::dump::read;
use serde_json::json;

use super::{assert_shows, shown};
use crate::support::screen::{app, app_on, press, theme};

#[test]
fn a_namespace_is_given_as_in_oc() {
    for line in [
        "-n monitoring",
        "monitoring",
        "--namespace=monitoring",
        "-nmonitoring",
    ] {
        let mut app = app(false);
        press(&mut app, &format!(":pods {line}<enter>"));
        assert_shows(&mut app, &["· only monitoring ─", "prometheus-0"]);
        press(&mut app, ":pods -A<enter>");
        assert_shows(&mut app, &["pods · 38 ─", "NAMESPACE"]);
    }
}

#[test]
fn a_word_that_is_no_namespace_is_a_filter() {
    let mut app = app(false);
    press(&mut app, ":pods prometheus<enter>");
    assert_shows(&mut app, &["pods · 1 of 38 · /prometheus"]);
}

#[test]
fn a_selector_limits_the_rows() {
    let mut app = app(false);
    press(
        &mut app,
        ":pods -l app in (sonarr, radarr),app!=radarr,!old<enter>",
    );
    assert_shows(&mut app, &["pods · 1 · -l app in", "sonarr-"]);
    press(&mut app, ":pods -l app=none<enter>");
    assert_shows(&mut app, &["No pods match app=none."]);
}

#[test]
fn a_mistake_is_reported_and_opens_nothing() {
    for (line, error) in [
        ("pods -n nosuch", "namespace nosuch not found"),
        ("pods -o wide", "unknown flag -o"),
        ("pods -l a in (b", "invalid selector"),
        ("guests -l a=b", "have no labels"),
    ] {
        let mut app = app(false);
        press(&mut app, &format!(":{line}<enter>"));
        assert_shows(&mut app, &[error, "2 Incidents"]);
    }
}

#[test]
fn a_dump_shows_the_kinds_that_it_has_and_names_those_that_it_lacks() {
    let folder = tempfile::tempdir().unwrap();
    let account = json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"namespace": "media", "name": "builder"}});
    std::fs::write(folder.path().join("sa.json"), account.to_string()).unwrap();
    let mut app = app_on(read(folder.path()).unwrap(), theme("dark"));
    press(&mut app, ":sa<enter>");
    assert_shows(&mut app, &["serviceaccounts · 1", "builder"]);
    press(&mut app, ":crd<enter>");
    assert_shows(&mut app, &["`crd` is not in the dump"]);
    press(&mut app, ":cm<enter>");
    assert_shows(&mut app, &["configmaps: not in the dump"]);
    assert!(!shown(&mut app).contains("configmaps · 0"));
}
