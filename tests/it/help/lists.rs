//! `keys`, `actions`, `config settings` and `policy --rules`.

use std::{collections::BTreeMap, path::Path};

use redbutton::internal::{
    domain::Object,
    gate::{Rules, operation::Operation},
    insight::policy::Catalogue,
    sources::dump,
    tui::Keymap,
};
use serde_json::Value;

use super::{assert_fits, output, output_with, run_with, unwrapped};

/// Returns the names that an error about an unknown one offers.
fn expected_names(error: &str) -> Vec<&str> {
    let (_, names) = error.split_once("expected one of: ").unwrap();
    names.split(", ").collect()
}

fn has_line(text: &str, expected: &str) -> bool {
    text.lines().any(|line| unwrapped(line) == expected)
}

fn unknown_name() -> BTreeMap<String, String> {
    BTreeMap::from([("unknown".to_owned(), "x".to_owned())])
}

#[test]
fn keys_lists_every_name_with_the_keys_in_force() {
    let defaults = output("keys");
    assert_fits(&defaults);
    let error = Keymap::new(&unknown_name()).unwrap_err().to_string();
    for name in expected_names(&error) {
        assert!(defaults.contains(&format!("  {name}  ")), "{name}");
    }
    assert!(has_line(&defaults, "q, ctrl-c quit quit"), "{defaults}");
    assert!(!defaults.contains("Your commands"));

    let config = "[console]\nkey-preset = 'k9s'\n[keys]\nfix = 'x'\n\
        [[command]]\nname = 'tail'\nkey = 'D'\nkinds = ['pods']\nrun = ['stern', '{name}']\n";
    let changed = output_with(config, "keys");
    for line in [
        "x fix fix in Git",
        "(none) change actions for this object",
        "d describe details of the object",
        "D tail (pods)",
        "(none) debug debug a pod or node",
    ] {
        assert!(has_line(&changed, line), "{line}\n{changed}");
    }
}

#[test]
fn a_list_is_not_printed_for_an_invalid_configuration() {
    for (config, line, expected) in [
        ("[keys]\nquti = 'x'", "keys", "unknown action `quti`"),
        (
            "[tiers]\n'pod.delete' = 'nudge'",
            "actions",
            "only be raised",
        ),
    ] {
        let run = run_with(config, line);
        assert_eq!((run.code, run.stdout.as_str()), (78, ""), "{line}");
        assert!(run.stderr.contains(expected), "{}", run.stderr);
    }
    assert!(output_with("not toml", "config settings").contains("[[argocd]]"));
}

#[test]
fn actions_lists_every_name_with_its_tier_in_force() {
    let text = output_with("[tiers]\n'node.cordon' = 'destroy'", "actions");
    assert_fits(&text);
    for name in expected_names(&Rules::new(&unknown_name(), 5).unwrap_err()) {
        let row = text.lines().find(|row| row.split(' ').next() == Some(name));
        assert!(row.expect(name).split_whitespace().count() >= 3, "{name}");
    }
    for line in [
        "node.cordon destroy Node (raised from disrupt)",
        "node.uncordon disrupt Node",
        "machine.stop destroy VirtualMachine, lxc, qemu",
        "volume.free catastrophe PersistentVolume",
    ] {
        assert!(has_line(&text, line), "{line}\n{text}");
    }
}

#[test]
fn actions_names_the_kinds_whose_menus_offer_them() {
    let capture = "tests/fixtures/compat/79b49c70/capture.tar.gz";
    let dump = dump::read(&Path::new(env!("CARGO_MANIFEST_DIR")).join(capture)).unwrap();
    let all = &dump.inventory;
    let mut objects: Vec<Object> = Vec::new();
    objects.extend(all.nodes.iter().cloned().map(Object::Node));
    objects.extend(all.pods.iter().cloned().map(Object::Pod));
    objects.extend(all.claims.iter().cloned().map(Object::Claim));
    objects.extend(all.volumes.iter().cloned().map(Object::Volume));
    objects.extend(all.jobs.iter().cloned().map(Object::Job));
    objects.extend(all.cron_jobs.iter().cloned().map(Object::CronJob));
    objects.extend(all.vms.iter().cloned().map(Object::Vm));
    objects.extend(all.vmis.iter().cloned().map(Object::Vmi));
    objects.extend(all.apps.iter().cloned().map(Object::App));
    for table in [&all.deployments, &all.stateful_sets, &all.daemon_sets] {
        objects.extend(table.iter().cloned().map(Object::Workload));
    }
    assert!(objects.len() > 100);

    // each row on one line
    let text = output("actions").replace("\n   ", " ");
    for object in &objects {
        for name in Operation::offered(object, None)
            .into_iter()
            .map(Operation::name)
        {
            let row = text.lines().find(|row| row.split(' ').next() == Some(name));
            let mut words = row.expect(name).split([' ', ',']);
            let is_listed = words.any(|word| word == object.kind() || word == "any");
            assert!(is_listed, "{name} lacks {}", object.kind());
        }
    }
}

#[test]
fn every_setting_is_listed_with_its_meaning() {
    let text = output("config settings");
    assert_fits(&text);
    let listed = unwrapped(&text);
    let schema: Value = serde_json::from_str(&output("config schema")).unwrap();
    let types = schema["$defs"].as_object().unwrap().values();
    let tables = types.chain([&schema]);
    let tables = tables.filter_map(|table| table["properties"].as_object());
    for (name, field) in tables.flatten() {
        let meaning = unwrapped(field["description"].as_str().unwrap_or_default());
        assert!(!meaning.is_empty(), "`{name}` needs a doc comment");
        assert!(listed.contains(&meaning), "{name}: {meaning}");
        assert!(listed.contains(name.as_str()), "{name}");
    }
    for line in [
        "profile (default: \"neutral\")",
        "key-preset (default: \"default\")",
        "max-rounds (default: 3)",
        "interval (default: \"15s\")",
        "url (required)",
        "token (optional, a reference)",
        "[[policy.suppress]]",
        "[ssh.hosts]",
        "\"helm\": `helm template`.",
        "{label.KEY} The value of one label.",
    ] {
        assert!(has_line(&text, line), "{line}\n{text}");
    }
}

#[test]
fn policy_lists_every_rule_without_a_cluster() {
    let text = output("policy --rules");
    assert_fits(&text);
    let listed = unwrapped(&text);
    let catalogue = Catalogue::new();
    for (id, rule) in catalogue.iter() {
        let title = &rule.title;
        let why = &rule.why;
        let fix = &rule.fix;
        let entry = unwrapped(&format!("{id} Finds: {title} Why: {why} Fix: {fix}"));
        assert!(listed.contains(&entry), "{entry}");
    }

    let folder = tempfile::tempdir().unwrap();
    let profile = folder.path().join("profile.toml");
    std::fs::write(&profile, "[policy]\noff = ['pdb-missing']\n").unwrap();
    let config = format!("profile = '{}'", profile.display());
    assert!(output_with(&config, "policy --rules").contains("pdb-missing (off)\n"));
    assert!(output_with(&config, "policy --rules -o markdown").contains("| pdb-missing (off) |"));
    let json: Value =
        serde_json::from_str(&output_with(&config, "policy --rules -o json")).unwrap();
    let rules = json["rules"].as_array().unwrap();
    assert_eq!(rules.len(), catalogue.iter().count());
    let off = rules.iter().filter(|rule| rule["off"] == true);
    let off: Vec<_> = off.filter_map(|rule| rule["id"].as_str()).collect();
    assert_eq!(off, ["pdb-missing"]);
}
