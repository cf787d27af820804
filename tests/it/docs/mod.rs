//! Checks the commands, configuration examples, command-bar words and links of the manual against
//! the program.
//!
//! Words in UPPERCASE are placeholders. A `toml` block is a configuration file, unless its fence
//! adds `profile`, `theme`, `runbook` or `other`. Blocks other than `sh` and `toml` are not checked.

mod command_bar;
mod commands;
mod examples;
mod links;
mod page;
mod shell;

use std::{fs, path::Path};

use page::Page;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn manual() -> Vec<Page> {
    let patterns = [
        "README.md",
        "ARCHITECTURE.md",
        "CHANGELOG.md",
        "docs/**/*.md",
        "assets/*/README.md",
    ];
    let folder = glob::Pattern::escape(root().to_str().unwrap());
    let mut pages = Vec::new();
    for pattern in patterns {
        let files = glob::glob(&format!("{folder}/{pattern}")).unwrap();
        let files: Vec<_> = files.map(Result::unwrap).collect();
        assert!(!files.is_empty(), "no file matches {pattern}");
        for file in files {
            pages.push(Page::parse(&file, &fs::read_to_string(&file).unwrap()));
        }
    }
    pages
}

/// Returns the line and the description of each mistake.
fn mistakes(page: &Page, parser: &mut commands::Parser) -> Vec<(usize, String)> {
    let mut found = [
        parser.check(page),
        examples::check(page),
        command_bar::check(page),
        links::check(page),
    ]
    .concat();
    found.sort();
    found
}

#[test]
fn the_manual_agrees_with_the_program() {
    let mut parser = commands::Parser::new();
    let mut report = Vec::new();
    for page in manual() {
        let file = page.path.strip_prefix(root()).unwrap().display();
        let found = mistakes(&page, &mut parser).into_iter();
        report.extend(found.map(|(line, mistake)| format!("{file}:{line}: {mistake}")));
    }
    assert!(report.is_empty(), "\n{}", report.join("\n"));
}

#[test]
fn the_files_that_the_architecture_names_exist() {
    let path = root().join("ARCHITECTURE.md");
    let page = Page::parse(&path, &fs::read_to_string(&path).unwrap());
    let folders = ["assets/", "docs/", "src/", "tests/"];
    let mut files = page.code_spans();
    files.retain(|(_, span)| folders.iter().any(|folder| span.starts_with(folder)));
    assert!(!files.is_empty());
    files.retain(|(_, file)| !root().join(file).exists());
    assert!(files.is_empty(), "{files:#?}");
}

/// Each line with a mistake ends in `WRONG`.
const SAMPLE: &str = r#"# A `sample`, in short
```sh
redbutton diagnose deploy/NS/NAME --now TIME -o json | jq . > out.json 2>&1
KUBECONFIG=a redbutton --demo # redbutton nonsense
redbutton run -- oc delete --force pod 'a | redbutton b'
redbutton pods -n media
redbutton COMMAND --help
source <(redbutton completions SHELL)
cd redbutton && git clone URL redbutton
redbutton diagnoze # WRONG
redbutton fix # WRONG
redbutton report -o jsn # WRONG
redbutton report --now TIME --colour-me # WRONG
redbutton pods --colour-me # WRONG
true && oc redbutton config nonsense # WRONG
cargo run --release -- --demonstrate # WRONG
claude mcp add lab -- redbutton mcp --colour-me # WRONG
A=b redbutton report \
  --demo
```
`redbutton fix`, `redbutton config`, `redbutton report --now`, `--dump FILE` and `oc get --raw`.
`redbutton report --colour-me` WRONG
`--colour-me` WRONG
`:pods`, `:ns NAME`, `:NAME`, `:oc get pods`, `:!!ls`, `:q`, `:crd`, `:` and `a`: `b`.
`:podz` WRONG
[a](#a-sample-in-short), [b](../README.md), [c](https://example.com/none) and `[d](none.md)`.
[a](#a-sample) WRONG
[a](none.md) WRONG
[a](../README.md#no-such-heading) WRONG
<img src="none.svg"> WRONG
```text
redbutton nonsense, `:podz` and [a](none.md)
```
```toml
mouse = true
```
```toml profile
[git]
checkout = "~/gitops"
```
```toml other
anything = 1
```
```toml WRONG
```
```toml # WRONG
mouse = "yes"
```
```toml # WRONG
[tiers]
"pod.delete" = "gentle"
```
```toml profile # WRONG
mouse = true
```
```toml theme # WRONG
mouse = true
```
```toml runbook # WRONG
[[runbook]]
```
```toml other # WRONG
anything =
```
"#;

#[test]
fn each_kind_of_mistake_is_found_and_its_look_alike_is_not() {
    let text = SAMPLE.replace(" # WRONG", "");
    let page = Page::parse(&root().join("docs/sample.md"), &text);
    let found = mistakes(&page, &mut commands::Parser::new());
    let lines: Vec<usize> = found.iter().map(|(line, _)| *line).collect();
    let wrong = (1..).zip(SAMPLE.lines());
    let wrong = wrong.filter_map(|(line, text)| text.ends_with("WRONG").then_some(line));
    assert_eq!(lines, wrong.collect::<Vec<usize>>(), "{found:#?}");
}
