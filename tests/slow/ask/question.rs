//! The question is short, unless the model cannot ask for more.

use serde_json::json;

use super::{Home, LOG_LINE, good_answer, objects, scripted};
use crate::support::model::{last_message, says};

fn question(options: &str) -> String {
    let (model, home): (_, Home) = scripted(vec![says(good_answer())], options);
    let neighbour = json!({"apiVersion": "v1", "kind": "Service", "spec": {"ports": [{"port": 7777}]},
        "metadata": {"name": "cache", "namespace": "shop", "uid": "cache"}});
    let [pod, settings, _] = objects();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": [pod, settings, neighbour]});
    home.write("dump/objects.json", &list.to_string());
    home.ask();
    last_message(&model.take_bodies()[0]).into()
}

#[test]
fn the_error_leads_and_a_healthy_neighbour_is_only_listed() {
    let short = question("");
    let first = short.split("\n## ").nth(1).unwrap();
    assert!(
        first.starts_with("`error`") && first.contains(LOG_LINE),
        "{short}"
    );
    assert!(
        short.contains("MODE: fast-mode") && short.contains("svc/shop/cache"),
        "{short}"
    );
    assert!(!short.contains("7777"), "{short}");
    assert!(question("max-rounds = 1\n").contains("7777"));
}
