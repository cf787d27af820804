//! Text from a cluster is neither markup nor shell syntax.

use regex::Regex;
use serde_json::Value;

use super::{Files, crashing_pod};

const MARKUP: &str = "<b>a ![b](c.png) www.d.example";

#[test]
fn markdown_has_cluster_markup_only_in_code() {
    let mut pod = crashing_pod("web");
    pod["spec"]["containers"][0]["image"] = format!("{MARKUP}:latest").into();
    let files = Files::with_pod(&pod);
    files.write(
        "logs/shop/web/web.previous.log",
        &format!("Error: unknown field `{MARKUP}` in the template\n"),
    );
    files.write(&format!("{MARKUP}.json"), r#"{"kind": "Pod", "#);
    let code = Regex::new(r"(?s:```.*?```)|`` .*? ``|\\`|`[^`\n]*`").unwrap();
    for command in [
        "diagnose",
        "diagnose pod/web",
        "report",
        "policy",
        "capacity",
    ] {
        let args: Vec<&str> = command.split(' ').chain(["-o", "markdown"]).collect();
        let output = files.run(&args).stdout;
        let prose = code.replace_all(&output, "");
        assert!(prose.contains(r"&lt;b>a !\[b\](c.png)"), "{output}");
        for live in ["<b>", "![", "www."] {
            assert!(!prose.contains(live), "{live} in {command}: {output}");
        }
    }
}

#[test]
fn an_unusual_name_is_one_word_of_each_command() {
    let name = "it's;echo $(ODD)";
    let run = Files::with_pod(&crashing_pod(name)).run(&["diagnose", "-o", "json"]);
    let output: Value = serde_json::from_str(&run.stdout).unwrap();
    let commands = &output["diagnoses"][0]["causes"][0]["fix"]["verify"];
    let commands = commands.as_array().unwrap();
    assert!(!commands.is_empty());
    for command in commands {
        let words = shlex::split(command.as_str().unwrap()).unwrap();
        assert!(words.iter().any(|word| word == name), "{command}");
    }
}
