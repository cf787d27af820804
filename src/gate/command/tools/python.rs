//! Python that reads its input and prints: `oc get -o json | python3 -c 'import json, sys; …'`.

use crate::gate::command::{
    Word,
    catalog::catalog,
    verdict::{Part, allowed},
};

/// Harmless Python keywords.
const KEYWORDS: [&str; 24] = [
    "and", "as", "break", "continue", "def", "elif", "else", "except", "for", "from", "if",
    "import", "in", "is", "lambda", "not", "or", "pass", "return", "try", "while", "None", "True",
    "False",
];

/// Allows a program that uses only known harmless names; `None` for any other.
pub(in crate::gate::command) fn print_only(arguments: &[Word], command: &str) -> Option<Part> {
    // what follows the program are its own arguments
    let [flag, program, ..] = arguments else {
        return None;
    };
    let is_literal = flag.text == "-c" && !program.dynamic;
    (is_literal && only_prints(&program.text)).then(|| allowed(command, "print"))
}

fn only_prints(program: &str) -> bool {
    let mut code = String::new();
    if without_literals(program, &mut code).is_none() {
        return false;
    }
    // decorators and dunder names can reach anything
    if code.contains("__") || code.contains('@') {
        return false;
    }
    let imports = |part: &&str| names(part).iter().any(|name| name.text == "import");
    let mut imported = code.split(['\n', ';']).filter(imports).flat_map(names);
    imported.all(|name| is_known(name.text))
        && names(&code).iter().all(|name| {
            // an unknown name is a plain variable unless it is called or is an attribute
            is_known(name.text) || !(name.is_call_or_attribute || is_reserved(name.text))
        })
}

fn is_known(name: &str) -> bool {
    let harmless = &catalog().python;
    let mut all = harmless.names.iter().chain(&harmless.modules);
    KEYWORDS.contains(&name) || all.any(|item| item == name)
}

/// Names through which arbitrary code can be run.
fn is_reserved(name: &str) -> bool {
    const DANGEROUS: [&str; 17] = [
        "exec",
        "eval",
        "compile",
        "open",
        "input",
        "getattr",
        "setattr",
        "delattr",
        "globals",
        "locals",
        "vars",
        "breakpoint",
        "help",
        "exit",
        "quit",
        "os",
        "subprocess",
    ];
    DANGEROUS.contains(&name)
}

/// A name in a program.
struct Name<'c> {
    text: &'c str,
    /// Whether the name is called or is an attribute.
    is_call_or_attribute: bool,
}

fn names(code: &str) -> Vec<Name<'_>> {
    let is_name = |c: char| c.is_alphanumeric() || c == '_';
    let mut found = Vec::new();
    let mut at = 0;
    while let Some(start) = code[at..].find(is_name).map(|start| at + start) {
        let rest = &code[start..];
        let end = start + rest.find(|c| !is_name(c)).unwrap_or(rest.len());
        let text = &code[start..end];
        let called = code[end..].trim_start().starts_with('(');
        let member = code[..start].trim_end().ends_with('.');
        if !text.starts_with(|c: char| c.is_ascii_digit()) {
            found.push(Name {
                text,
                is_call_or_attribute: called || member,
            });
        }
        at = end;
    }
    found
}

/// Removes string literals but keeps the expressions of f-strings. `None` if a literal is not
/// closed.
fn without_literals(program: &str, code: &mut String) -> Option<()> {
    let mut rest = program.chars();
    while let Some(c) = rest.next() {
        if !matches!(c, '"' | '\'') {
            code.push(c);
            continue;
        }
        let mut literal = String::new();
        loop {
            match rest.next()? {
                '\\' => {
                    rest.next();
                }
                end if end == c => break,
                other => literal.push(other),
            }
        }
        if code.ends_with(['f', 'F']) {
            code.pop();
            for piece in literal.split('{').skip(1) {
                code.push(' ');
                without_literals(piece.split('}').next().unwrap_or_default(), code)?;
            }
        }
        code.push(' ');
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_programs_that_print_are_allowed() {
        for program in [
            "import json,sys; print(len(json.load(sys.stdin)['items']))",
            "import sys, json\nfor i in json.load(sys.stdin)['items']:\n  print(f\"{i['metadata']['name']:<20}\")",
            "print('rm -rf /')",
            "import base64;print(base64.b64decode('eA==').decode())",
        ] {
            assert!(only_prints(program), "{program}");
        }
        for program in [
            "import os; os.system('rm -rf /')",
            "import json, shutil; shutil.rmtree('/x')",
            "list(map(exec, ['x']))",
            "print(open('/etc/passwd', 'w'))",
            "__import__('os').remove('x')",
            "print(f\"{__import__('os').remove('x')}\")",
            "import sys; sys.modules['os'].system('x')",
            "from os import system as s; list(map(s, ['x']))",
            "print('x",
        ] {
            assert!(!only_prints(program), "{program}");
        }
    }
}
