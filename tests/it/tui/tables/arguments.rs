//! The namespace, selector and kind of a table, as the command bar names them.

use redbutton::internal::{
    sources::dump::read,
    tui::{Event, Job},
};
use serde_json::json;

use super::{KeyCode, assert_shows, contexts::context_switch, shown};
use crate::common::screen::{app, app_on, key, press, theme, update};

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
        assert_shows(&mut app, &[error, "[2] Incidents"]);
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

#[test]
fn the_forms_of_k9s_filter_and_select() {
    for (line, expected) in [
        ("po /sonarr", &["pods · 1 of 38 · /sonarr ─"][..]),
        ("po /monitoring", &[" of 38 · /monitoring ─"]),
        (r"po /^prometheus-\d$", &["pods · 1 of 38"]),
        ("po /\"a b\"", &["pods · 0 of 38 · /\"a b\""]),
        ("po /!sonarr", &["pods · 37 of 38"]),
        ("po -f sonarr", &["pods · 1 of 38"]),
        ("po media /sonarr", &["pods · 1 of", "only media"]),
        ("po /sonarr media", &["pods · 1 of", "only media"]),
        ("po media<enter>:po all", &["pods · 38 ─"]),
        ("pods app=sonarr", &["pods · 1 · -l app=sonarr ─"]),
        ("pods /-l app=sonarr", &["pods · 1 · -l app=sonarr ─"]),
        ("pods app=sonarr,a!=b", &["pods · 1 · -l app=sonarr,a!=b"]),
        ("pods app=sonarr a.io/b=c", &["match app=sonarr,a.io/b=c."]),
        ("pods app=sonarr media", &["pods · 1 ", "only media"]),
        ("incidents a=b", &["/a=b"]),
        ("po<enter>/! sonarr", &["pods · 37 of 38"]),
        ("po<enter>/-f sonarr", &["pods · 1 of 38"]),
    ] {
        let mut app = app(false);
        press(&mut app, &format!(":{line}<enter>"));
        assert_shows(&mut app, expected);
    }
}

#[test]
fn a_table_of_another_context_opens_after_the_switch() {
    let mut app = app(false);
    press(&mut app, ":pods @work shop app=web");
    let jobs = key(&mut app, KeyCode::Enter);
    assert!(matches!(&jobs[..], [Job::SwitchContext(name)] if name == "work"));
    assert!(!shown(&mut app).contains("app=web"));
    update(&mut app, Event::ContextSwitched(Box::new(context_switch())));
    assert_shows(&mut app, &["only shop", "-l app=web"]);
}
