//! Checks the architecture from the source text: which layer may import which, which may do I/O or
//! write to a server, that nothing is deprecated, that `gitops` has no import cycle, that
//! some type names are unique, the size of folders, and that each dev-dependency is used.
//!
//! A layer is a folder or a file directly under `src`. Each check scans all layers except those that
//! it exempts by name, so a new layer is covered without editing the check.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    sync::LazyLock,
};

use regex::Regex;

/// Each layer and the layers that it may import, in addition to [`HELPERS`]. A layer names only earlier ones.
#[rustfmt::skip]
const LAYERS: &[(&str, &str)] = &[
    ("domain",        ""),
    ("text",          "domain"),
    ("yaml",          "domain text"),
    ("mask",          "domain text yaml"),
    ("text_file",     ""),
    ("file_error",    ""),
    ("par_map",       ""),
    ("config",        "domain text_file"),
    ("inventory",     "domain"),
    ("sources",       "domain inventory par_map text_file"),
    ("insight",       "domain inventory par_map"),
    ("journal",       "domain inventory text_file"),
    ("gitops",        "domain par_map"),
    ("gate",          "domain inventory sources insight journal gitops text_file"),
    ("lab",           ""),
    ("output",        "domain inventory insight"),
    ("context",       "domain config inventory sources gate output file_error"),
    ("stores",        "domain config inventory sources insight journal gate output context file_error text_file"),
    ("snapshot",      "domain config inventory sources insight gitops output context stores text_file"),
    ("check",         "domain config inventory sources insight gitops gate output context stores snapshot file_error text_file"),
    ("fix",           "domain config inventory sources insight gitops gate context snapshot check"),
    ("new",           "domain config inventory insight gitops gate context file_error text_file"),
    ("investigation", "domain inventory sources insight gitops context stores snapshot fix"),
    ("changes",       "domain inventory sources insight gitops gate output context stores snapshot check fix"),
    ("assistant",     "domain config inventory sources insight journal gitops gate context stores snapshot fix investigation file_error"),
    ("tui",           "domain inventory insight journal gitops gate assistant text_file"),
    ("console",       "domain config inventory sources insight journal gitops gate output context stores snapshot check fix investigation changes assistant tui file_error text_file"),
    ("cli",           "domain config inventory sources insight journal gitops gate lab output context stores snapshot check fix new investigation changes assistant tui console file_error text_file"),
    ("cluster",       "domain config sources insight context snapshot investigation"),
    ("internal",      "domain config inventory sources insight journal gate lab context snapshot changes tui cli"),
    ("lib",           ""),
    ("main",          "internal"),
];

/// Layers that every layer may import, except the helpers themselves.
const HELPERS: [&str; 3] = ["mask", "text", "yaml"];

/// The modules that only compute, although the rest of their layer does I/O.
const PURE_MODULES: [&str; 7] = [
    "assistant/draft",
    "assistant/evidence",
    "assistant/suggestion",
    "check/rules",
    "fix/edits",
    "new/advise",
    "new/scaffold",
];

/// Names that only one type may have.
const UNIQUE_TYPE_NAMES: [&str; 3] = ["Change", "Evidence", "Progress"];

/// Maximum number of files directly in one folder.
const MAX_FILES_PER_FOLDER: usize = 25;

/// A Rust file under `src`, outside any `tests` module.
struct SourceFile {
    /// Path relative to `src`.
    path: String,
    /// Module path, starting with the layer.
    module: Vec<String>,
    /// The code without comment lines and without its test module.
    code: String,
}

static SOURCES: LazyLock<Vec<SourceFile>> = LazyLock::new(|| {
    let paths = folders(&src()).into_iter().flat_map(|path| entries(&path));
    let files: Vec<SourceFile> = paths
        .filter(|path| path.extension().is_some_and(|ext| ext == "rs"))
        .map(|path| SourceFile::read(&path))
        .filter(|file| !file.module.iter().any(|name| name == "tests"))
        .collect();
    assert!(files.len() > LAYERS.len(), "the sources were not found");
    files
});

impl SourceFile {
    fn read(file: &Path) -> Self {
        let text = fs::read_to_string(file).unwrap();
        Self::new(&relative(file), &text)
    }

    fn new(path: &str, text: &str) -> Self {
        static TEST_MODULE: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r"(?ms)^#\[cfg\(test\)\]\n(pub\S* )?mod tests \{$.*^\}$").unwrap()
        });
        let lines = text.lines();
        let code: Vec<&str> = lines
            .filter(|line| !line.trim_start().starts_with("//"))
            .collect();
        let module = path.trim_end_matches(".rs").trim_end_matches("/mod");
        Self {
            path: path.to_owned(),
            module: module.split('/').map(str::to_owned).collect(),
            code: TEST_MODULE.replace(&code.join("\n"), "").into_owned(),
        }
    }

    fn layer(&self) -> &str {
        &self.module[0]
    }

    fn is_in(&self, modules: &[&str]) -> bool {
        is_in(&self.module, modules)
    }

    /// Returns the absolute paths of everything that the code names through `crate::` or `super::`.
    fn imports(&self) -> Vec<Vec<String>> {
        static START: LazyLock<Regex> =
            LazyLock::new(|| Regex::new(r"(?:^|[^:\w])((?:crate|super)::)").unwrap());
        let mut imports = Vec::new();
        let code = &self.code;
        for start in START.captures_iter(code) {
            let rest = &code[start.get(1).unwrap().start()..];
            parse_paths(rest, self.module.clone(), &mut imports);
        }
        imports.into_iter().map(|import| import.path).collect()
    }

    /// Returns the items and the `use` declarations at the top level of the file.
    fn bindings(&self) -> Vec<Binding> {
        static DECLARATION: LazyLock<Regex> = LazyLock::new(|| {
            let item = r"(?:const |async )?fn|struct|enum|trait|type|const|static";
            let start = r"(?m)^(pub(?:\(.*?\))? )?";
            Regex::new(&format!(
                r"{start}(?:use ([^;]+)|(?:{item}) (\w+)|mod (\w+) \{{)"
            ))
            .unwrap()
        });
        let mut bindings = Vec::new();
        for found in DECLARATION.captures_iter(&self.code) {
            let is_private = found.get(1).is_none();
            let mut bind = |name, target| {
                bindings.push(Binding {
                    name,
                    target,
                    is_private,
                })
            };
            if let Some(name) = found.get(3).or(found.get(4)) {
                bind(name.as_str().to_owned(), None);
                continue;
            }
            let mut imports = Vec::new();
            parse_paths(&found[2], self.module.clone(), &mut imports);
            for import in imports {
                bind(import.name, Some(import.path));
            }
        }
        bindings
    }

    /// Returns the paths, capitalized names and called functions in the code, outside its strings
    /// and the declarations that `ignored` matches.
    fn references(&self, ignored: &Regex) -> BTreeSet<Reference> {
        static LITERAL: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r##"(?s)//[^\n]*|r#".*?"#|'\\?"'|"(?:[^"\\]|\\.)*""##).unwrap()
        });
        static NAME: LazyLock<Regex> =
            LazyLock::new(|| Regex::new(r"\w+(::|\()|\w*[A-Z]").unwrap());
        let code = LITERAL.replace_all(&self.code, "");
        let code = ignored.replace_all(&code, "");
        let mut references = BTreeSet::new();
        let mut rest = code.as_ref();
        while let Some(name) = NAME.find(rest) {
            let (before, text) = rest.split_at(name.start());
            let mut found = Vec::new();
            rest = parse_paths(text, self.module.clone(), &mut found);
            let is_member = before.ends_with('.') && !before.ends_with("..");
            if is_member || before.ends_with("fn ") || before.ends_with("::") {
                continue;
            }
            let is_call = rest.starts_with('(');
            references.extend(
                found
                    .into_iter()
                    .map(|Import { path, .. }| Reference { path, is_call }),
            );
        }
        references
    }
}

/// An absolute path, and the name that a `use` gives it. The name of a glob is `*`.
struct Import {
    path: Vec<String>,
    name: String,
}

/// A name that a module defines or imports.
struct Binding {
    name: String,
    /// The imported path, or `None` for a definition.
    target: Option<Vec<String>>,
    is_private: bool,
}

/// An absolute path that the code uses.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Reference {
    path: Vec<String>,
    /// Tells a function from a module of the same name.
    is_call: bool,
}

/// Follows paths through re-exports. It knows no types, so it does not find the file of a method.
struct Resolver<'f> {
    modules: BTreeMap<&'f [String], (&'f SourceFile, Vec<Binding>)>,
}

impl<'f> Resolver<'f> {
    fn new(files: &'f [SourceFile]) -> Self {
        let modules = files
            .iter()
            .map(|file| (file.module.as_slice(), (file, file.bindings())));
        Self {
            modules: modules.collect(),
        }
    }

    /// Returns the file that defines an item, or `None` for an item of another crate.
    fn definition(&self, user: &SourceFile, reference: &Reference) -> Option<&'f SourceFile> {
        self.follow(user, reference, &mut Vec::new())
    }

    fn follow<'r>(
        &'r self,
        user: &SourceFile,
        reference: &Reference,
        followed: &mut Vec<&'r Binding>,
    ) -> Option<&'f SourceFile> {
        let Reference { path, is_call } = reference;
        let longest = path.len().saturating_sub(usize::from(*is_call));
        let (file, bindings) = (1..=longest)
            .rev()
            .find_map(|length| self.modules.get(&path[..length]))?;
        let inside = &path[file.module.len()..];
        let Some((name, members)) = inside.split_first() else {
            return Some(*file);
        };
        let sees_private = user.module.starts_with(&file.module);
        let visible = bindings
            .iter()
            .filter(|binding| sees_private || !binding.is_private);
        // A name shadows the globs.
        let (name, rest) = if visible.clone().any(|binding| binding.name == *name) {
            (name.as_str(), members)
        } else {
            ("*", inside)
        };
        visible
            .filter(|binding| binding.name == name)
            .find_map(|binding| {
                let Some(target) = &binding.target else {
                    return Some(*file);
                };
                if followed
                    .iter()
                    .any(|earlier| std::ptr::eq(*earlier, binding))
                {
                    return None;
                }
                followed.push(binding);
                let next = Reference {
                    path: [target, rest].concat(),
                    is_call: *is_call,
                };
                self.follow(file, &next, followed)
            })
    }
}

/// Parses a path with nested `{…}` groups at the start of `text`, and adds each full path to `paths`.
/// Returns the remaining text.
fn parse_paths<'t>(mut text: &'t str, mut path: Vec<String>, paths: &mut Vec<Import>) -> &'t str {
    loop {
        if let Some(mut group) = text.strip_prefix('{') {
            loop {
                group = group.trim_start();
                if let Some(rest) = group.strip_prefix('}') {
                    return rest;
                }
                let rest = parse_paths(group, path.clone(), paths);
                // skip `*` or `as NAME`
                group = rest[rest.find([',', '}']).unwrap()..].trim_start_matches(',');
            }
        }
        let (segment, rest) = split_identifier(text);
        match segment {
            "crate" => path.clear(),
            "super" => drop(path.pop()),
            "self" | "" => {}
            name => path.push(name.to_owned()),
        }
        let Some(next) = rest.strip_prefix("::") else {
            let name = match rest.strip_prefix(" as ") {
                Some(alias) => split_identifier(alias).0.to_owned(),
                None if rest.starts_with('*') => "*".to_owned(),
                None => path.last().cloned().unwrap_or_default(),
            };
            paths.push(Import { path, name });
            return rest;
        };
        text = next;
    }
}

fn split_identifier(text: &str) -> (&str, &str) {
    let end = text.find(|c: char| !c.is_alphanumeric() && c != '_');
    text.split_at(end.unwrap_or(text.len()))
}

fn src() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("src")
}

fn relative(path: &Path) -> String {
    path.strip_prefix(src()).unwrap().display().to_string()
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap();
    entries.map(|entry| entry.unwrap().path()).collect()
}

/// Returns `folder` and all folders below it.
fn folders(folder: &Path) -> Vec<PathBuf> {
    let children = entries(folder).into_iter().filter(|path| path.is_dir());
    let below = children.flat_map(|child| folders(&child));
    below.chain([folder.to_owned()]).collect()
}

/// Whether a module path is in one of `modules`, such as `gate` or `fix/edits`.
fn is_in(path: &[String], modules: &[&str]) -> bool {
    let path = PathBuf::from_iter(path);
    modules.iter().any(|module| path.starts_with(module))
}

fn files_in(modules: &[&str]) -> impl Iterator<Item = &'static SourceFile> {
    SOURCES.iter().filter(|file| file.is_in(modules))
}

fn files_outside(exempt: &[&str]) -> impl Iterator<Item = &'static SourceFile> {
    SOURCES.iter().filter(|file| !file.is_in(exempt))
}

/// Returns a line for each of `words` that one of `files` uses.
fn uses<'f>(files: impl Iterator<Item = &'f SourceFile>, words: &[&str]) -> Vec<String> {
    let uses = files.flat_map(|file| {
        let used = words.iter().filter(|word| file.code.contains(**word));
        used.map(|word| format!("{} uses {word}", file.path))
    });
    uses.collect()
}

#[track_caller]
fn assert_none(violations: impl IntoIterator<Item = String>) {
    let sorted: BTreeSet<String> = violations.into_iter().collect();
    let lines = Vec::from_iter(sorted).join("\n");
    assert!(lines.is_empty(), "\n{lines}");
}

fn is_layer(name: &str) -> bool {
    LAYERS.iter().any(|(layer, _)| *layer == name)
}

fn may_import(layer: &str, imported: &str) -> bool {
    let mut rules = LAYERS.iter();
    layer == imported
        || HELPERS.contains(&imported) && !HELPERS.contains(&layer)
        || rules.any(|(name, allowed)| {
            *name == layer && allowed.split(' ').any(|name| name == imported)
        })
}

#[test]
fn every_layer_has_a_rule() {
    let unknown = SOURCES.iter().filter(|file| !is_layer(file.layer()));
    assert_none(unknown.map(|file| format!("add `{}` to LAYERS", file.layer())));
}

#[test]
fn layers_import_only_what_their_rule_allows() {
    let mut violations = Vec::new();
    for file in SOURCES.iter() {
        for path in file.imports() {
            let Some(imported) = path.first() else {
                continue;
            };
            if is_layer(imported) && !may_import(file.layer(), imported) {
                violations.push(format!("{} imports {imported}", file.path));
            }
        }
    }
    assert_none(violations);
}

#[test]
fn a_layer_names_only_earlier_layers() {
    for (index, (layer, allowed)) in LAYERS.iter().enumerate() {
        for imported in allowed.split_whitespace() {
            let is_earlier = LAYERS[..index].iter().any(|(name, _)| *name == imported);
            assert!(is_earlier, "`{layer}` names `{imported}`");
        }
    }
}

#[test]
fn the_tui_imports_only_the_pure_modules_of_the_assistant() {
    let mut violations = Vec::new();
    for file in files_in(&["tui"]) {
        for path in file.imports() {
            if is_in(&path, &["assistant"]) && !is_in(&path, &PURE_MODULES) {
                violations.push(format!("{} imports {}", file.path, path.join("::")));
            }
        }
    }
    assert_none(violations);
}

#[test]
fn nothing_is_deprecated() {
    let files = SOURCES.iter();
    let files = files.filter(|file| file.code.contains("#[deprecated"));
    assert_none(files.map(|file| format!("{} has a deprecated item", file.path)));
}

/// Returns a line for each import between the files of `layer` that is part of a cycle. A re-export
/// is not an import: its users import the file that defines the item.
fn cyclic_imports(files: &[SourceFile], layer: &str) -> Vec<String> {
    let re_export = Regex::new(r"(?m)^pub(\(.*\))? use [^;]+;|pub\(in .*?\)").unwrap();
    let resolver = Resolver::new(files);
    let mut imports = BTreeSet::new();
    for file in files.iter().filter(|file| file.layer() == layer) {
        for reference in file.references(&re_export) {
            if let Some(source) = resolver.definition(file, &reference)
                && source.path != file.path
                && source.module != reference.path
            {
                imports.insert((file.path.as_str(), source.path.as_str()));
            }
        }
    }
    let cyclic = imports
        .iter()
        .filter(|(from, to)| reachable(&imports, to).contains(from));
    cyclic
        .map(|(from, to)| format!("{from} imports {to}"))
        .collect()
}

fn reachable<'n>(edges: &BTreeSet<(&'n str, &'n str)>, start: &'n str) -> BTreeSet<&'n str> {
    let mut reached = BTreeSet::new();
    let mut pending = vec![start];
    while let Some(node) = pending.pop() {
        if reached.insert(node) {
            let outgoing = edges.iter().filter(|(from, _)| *from == node);
            pending.extend(outgoing.map(|(_, to)| *to));
        }
    }
    reached
}

#[test]
fn gitops_has_no_import_cycle() {
    assert_none(cyclic_imports(&SOURCES, "gitops"));
}

/// Returns the file of each type that is defined or imported under this name.
fn types_named<'f>(files: &'f [SourceFile], name: &str) -> Vec<&'f str> {
    let definition = format!(r"(struct|enum|trait|type) {name} ?[<({{;:=]| as {name}[,;}}]");
    let definition = Regex::new(&definition).unwrap();
    files
        .iter()
        .flat_map(|file| definition.find_iter(&file.code).map(|_| file.path.as_str()))
        .collect()
}

#[test]
fn a_central_name_means_one_type() {
    assert_none(UNIQUE_TYPE_NAMES.iter().filter_map(|name| {
        let files = types_named(&SOURCES, name);
        (files.len() != 1).then(|| format!("`{name}` must name one type, but is in {files:?}"))
    }));
}

#[test]
fn no_subcommand_imports_another() {
    fn subcommand(path: &[String]) -> Option<&String> {
        match path {
            [layer, folder, name, ..] if layer == "cli" && folder == "commands" => Some(name),
            _ => None,
        }
    }
    let mut violations = Vec::new();
    for file in SOURCES.iter().filter(|file| file.path != "cli/mod.rs") {
        for path in file.imports() {
            if let Some(other) = subcommand(&path)
                && subcommand(&file.module) != Some(other)
            {
                violations.push(format!("{} imports the subcommand {other}", file.path));
            }
        }
    }
    assert_none(violations);
}

#[test]
fn pure_layers_read_no_clock_and_do_no_io() {
    let impure = [
        "assistant",
        "changes",
        "check",
        "cli",
        "config",
        "console",
        "context",
        "fix",
        "gate",
        "gitops",
        "investigation",
        "journal",
        "lab",
        "new",
        "output",
        "snapshot",
        "sources",
        "stores",
        "text_file",
        "tui",
    ];
    let words = [
        "Timestamp::now",
        "Time::now",
        "Instant::now",
        "SystemTime",
        "std::fs",
        "TcpStream",
        "UdpSocket",
        "ToSocketAddrs",
        "std::env",
        "tokio::",
        "reqwest",
    ];
    assert_none(uses(files_outside(&impure), &words));
    assert_none(uses(files_in(&PURE_MODULES), &words));
}

#[test]
fn only_clients_and_the_lab_use_the_network() {
    let words = [
        "reqwest",
        "hyper::",
        "hyper_util",
        "TcpStream",
        "UdpSocket",
        "tokio::net",
    ];
    let clients = ["assistant/client", "gate", "lab", "sources"];
    assert_none(uses(files_outside(&clients), &words));
}

#[test]
fn the_tui_names_no_client_and_no_address_type() {
    assert_none(uses(files_in(&["tui"]), &["kube::", "hyper", "std::net"]));
}

#[test]
fn only_the_gate_writes_to_a_server() {
    let write = Regex::new(
        r"Method::(POST|PUT|PATCH|DELETE)|\.(post|patch|delete)\(|\.put\(\s*(&?format!|&?url|&?path)",
    )
    .unwrap();
    // access reviews, logins and questions to a model are POST requests that change nothing
    let harmless = Regex::new(
        r"(?i)selfsubject|self_subject|/session|access/ticket|token_endpoint|chat_endpoint",
    )
    .unwrap();
    let mut violations = Vec::new();
    // the lab is a server: it handles these methods
    for file in files_outside(&["gate", "lab"]) {
        for found in write.find_iter(&file.code) {
            let nearby = found.start().saturating_sub(400)..found.end() + 200;
            let mut exceptions = harmless.find_iter(&file.code);
            if !exceptions.any(|exception| nearby.contains(&exception.start())) {
                violations.push(format!("{} writes: {}", file.path, found.as_str()));
            }
        }
    }
    assert_none(violations);
}

#[test]
fn the_gate_checks_the_glass_and_journals_an_intent_in_one_place() {
    let users = |word: &str, layers: &[&str]| -> Vec<&str> {
        let files = files_in(layers).filter(|file| file.code.contains(word));
        let paths: BTreeSet<&str> = files.map(|file| file.path.as_str()).collect();
        paths.into_iter().collect()
    };
    let writers = [
        "assistant",
        "changes",
        "check",
        "cli",
        "console",
        "context",
        "fix",
        "gate",
        "investigation",
        "new",
        "output",
        "snapshot",
        "stores",
    ];
    assert_eq!(
        users(".open_for(", &writers),
        [
            "gate/authorization/confirm.rs",
            "gate/authorization/glass.rs"
        ]
    );
    assert_eq!(users(".smash(", &writers), [""; 0]);
    assert_eq!(
        users("new(EntryKind::Intent", &writers),
        ["gate/authorization/confirm.rs"]
    );
}

#[test]
fn a_change_waits_in_one_loop() {
    let files = files_in(&["gate/exec", "gate/operation"]);
    let sleepers = files.filter(|file| file.code.contains("sleep("));
    let paths: Vec<&str> = sleepers.map(|file| file.path.as_str()).collect();
    assert_eq!(paths, ["gate/exec/wait.rs"]);
}

#[test]
fn diagnosis_reads_no_field_that_cannot_record_the_read() {
    let field = Regex::new(
        r"\.(unwell_pods|asked_by_node|(volume|node|pod)_usage|measured_nodes|probes|proxmox)\s*\.",
    )
    .unwrap();
    let files = files_in(&["insight/diagnosis", "insight/graph"]);
    assert_none(files.filter_map(|file| {
        let name = field.find(&file.code)?.as_str();
        Some(format!(
            "{} reads {name}: see inventory/recorded",
            file.path
        ))
    }));
}

/// A pattern that does not compile would switch its rule off without a word.
#[test]
fn every_literal_pattern_compiles() {
    let literal = r##"(?s)Regex::(?:new|built_in)\(\s*(?:r#"(.*?)"#|r"(.*?)")"##;
    let literal = Regex::new(literal).unwrap();
    let all = SOURCES.iter();
    let found = all.flat_map(|file| literal.captures_iter(&file.code));
    let patterns: Vec<_> = found.filter_map(|at| at.get(1).or(at.get(2))).collect();
    assert!(!patterns.is_empty());
    let errors = patterns
        .iter()
        .filter_map(|at| Regex::new(at.as_str()).err());
    assert_none(errors.map(|error| error.to_string()));
}

#[test]
fn no_folder_holds_too_many_files() {
    assert_none(folders(&src()).iter().filter_map(|folder| {
        let count = entries(folder).iter().filter(|path| path.is_file()).count();
        (count > MAX_FILES_PER_FOLDER)
            .then(|| format!("src/{} holds {count} files", relative(folder)))
    }));
}

/// rustc's lint cannot tell: each test target uses only some of them.
#[test]
fn every_dev_dependency_is_used() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let manifest = fs::read_to_string(root.join("Cargo.toml")).unwrap();
    let manifest: toml::Table = manifest.parse().unwrap();
    let code: String = ["src", "tests", "benches"]
        .into_iter()
        .flat_map(|top| folders(&root.join(top)))
        .flat_map(|folder| entries(&folder))
        .filter(|path| path.extension().is_some_and(|ext| ext == "rs"))
        .map(|path| fs::read_to_string(path).unwrap())
        .collect();
    let names = manifest["dev-dependencies"].as_table().unwrap().keys();
    let unused = names.filter(|name| !code.contains(&format!("{}::", name.replace('-', "_"))));
    assert_none(unused.map(|name| format!("remove `{name}` from [dev-dependencies]")));
}

#[test]
fn imports_are_found_in_groups_and_relative_paths_but_not_in_tests() {
    let code = "use crate::{a::{self, B as C}, d::*,};
// crate::comment
fn f() { super::super::e::g::<u8>(); }
#[cfg(test)]
mod tests {
    use crate::h;
}
";
    let imports = SourceFile::new("tui/table/mod.rs", code).imports();
    let imports: Vec<String> = imports.iter().map(|path| path.join("::")).collect();
    assert_eq!(imports, ["a", "a::B", "d", "e::g"]);
}

#[test]
fn a_cycle_is_found_through_re_exports() {
    let cycle = |code| {
        let files = [
            SourceFile::new("x/mod.rs", "pub(crate) use a::A;\nstruct Shared;"),
            SourceFile::new("x/a.rs", "use super::b;\npub struct A(b::B);"),
            SourceFile::new("x/b.rs", code),
        ];
        cyclic_imports(&files, "x")
    };
    assert_none(cycle("pub struct B(super::Shared);"));
    assert_eq!(
        cycle("pub struct B(super::A);"),
        ["x/a.rs imports x/b.rs", "x/b.rs imports x/a.rs"]
    );
}

#[test]
fn a_second_type_of_one_name_is_found() {
    let files = [
        SourceFile::new("a.rs", "pub struct Change<T>(T);\nstruct ChangePlan;"),
        SourceFile::new("b.rs", "enum Change {}"),
        SourceFile::new("c.rs", "use crate::d::Edit as Change;"),
    ];
    assert_eq!(types_named(&files, "Change"), ["a.rs", "b.rs", "c.rs"]);
}
