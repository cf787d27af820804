//! Rewrites the flags of a client of the cluster to one spelling, and drops those without an effect.

use std::env;

use super::Context;
use crate::gate::command::{
    Word,
    catalog::{cluster_tool, find_tool},
};

/// Flags that name a kubeconfig context.
const CONTEXT: [&str; 3] = ["--context", "--kube-context", "--kubecontext"];
/// Other flags that may send a command to another cluster or Argo CD instance.
const SERVER: [&str; 5] = [
    "--argocd-context",
    "--cluster",
    "--kube-apiserver",
    "--kubeconfig",
    "--server",
];
/// Flags that select objects. Like those above, the last one counts, and an empty one is not set.
const SELECTING: [&str; 4] = [
    "--namespace",
    "--selector",
    "--field-selector",
    "--kustomize",
];
/// Flags of kubectl and kubecolor that only say how it logs in, waits or prints.
const NEUTRAL: [&str; 23] = [
    "--as",
    "--as-group",
    "--as-uid",
    "--cache-dir",
    "--certificate-authority",
    "--client-certificate",
    "--client-key",
    "--disable-compression",
    "--force-colors",
    "--insecure-skip-tls-verify",
    "--light-background",
    "--loglevel",
    "--match-server-version",
    "--no-paging",
    "--paging",
    "--plain",
    "--request-timeout",
    "--tls-server-name",
    "--token",
    "--user",
    "--v",
    "--warnings-as-errors",
    "-v",
];
/// kubectl's short flags without a value, which may start a bundle such as `-Rf`.
const SWITCHES: [char; 2] = ['A', 'R'];

#[derive(Default)]
pub(super) struct Normalized {
    pub arguments: Vec<Word>,
    pub names_other_server: bool,
    /// Whether a word that selects objects is only known at run time.
    pub has_dynamic_selection: bool,
}

pub(super) fn normalize(tool: &str, arguments: &[Word], context: Context<'_>) -> Normalized {
    let mut normal = Normalized::default();
    let Some(entry) = cluster_tool(tool).and_then(find_tool) else {
        normal.arguments = arguments.to_vec();
        return normal;
    };
    let is_kubectl = tool == "kubectl";
    let mut last: Vec<(&str, Word)> = Vec::new();
    let mut passed_on = Vec::new();
    let mut rest = arguments.iter();
    while let Some(word) = rest.next() {
        if word.text == "--" {
            passed_on.extend([word].into_iter().chain(rest.by_ref()).cloned());
            break;
        }
        if !word.text.starts_with('-') || word.text == "-" {
            normal.has_dynamic_selection |= word.dynamic;
            normal.arguments.push(at_home(word));
            continue;
        }
        let mut text = word.text.clone();
        while is_kubectl
            && text.len() > 2
            && text[1..].starts_with(SWITCHES)
            && !text[2..].starts_with('=')
        {
            let switch = format!("-{}", text.remove(1));
            normal.arguments.push(Word::plain(&switch));
        }
        let (name, joined) = split(tool, &text);
        // only `--cascade=orphan` has a value: the word after `--cascade` is an argument
        let takes_next = entry.takes_value(tool, "", name) && !(is_kubectl && name == "--cascade");
        let value = match joined {
            Some(value) => Some(Word {
                text: value.into(),
                ..word.clone()
            }),
            None if takes_next => rest.next().map(at_home),
            None => None,
        };
        let is_dynamic = value.as_ref().is_some_and(|value| value.dynamic);
        normal.has_dynamic_selection |= name.contains(['$', '`'])
            || (is_dynamic && (SELECTING.contains(&name) || name == "--filename"));
        let mut single = CONTEXT.iter().chain(&SERVER).chain(&SELECTING);
        match (single.find(|known| **known == name), value) {
            (Some(name), Some(value)) => {
                last.retain(|(earlier, _)| earlier != name);
                last.push((name, value));
            }
            (_, value) if is_kubectl && is_neutral(name, value.as_ref()) => {}
            (_, Some(value)) => normal.arguments.push(flag(name, &value)),
            (_, None) => normal.arguments.push(Word::plain(name)),
        }
    }
    for (name, value) in last {
        let is_current = CONTEXT.contains(&name)
            && match context {
                Context::Named { name: current, .. } => value.text == current,
                Context::Any => !value.dynamic,
            };
        if !value.text.is_empty() && !is_current {
            normal.names_other_server |= !SELECTING.contains(&name);
            normal.arguments.push(flag(name, &value));
        }
    }
    normal.has_dynamic_selection |= passed_on.iter().any(|word| word.dynamic);
    normal.arguments.extend(passed_on);
    normal
}

fn is_neutral(name: &str, value: Option<&Word>) -> bool {
    match (name, value.map(|value| &*value.text)) {
        ("--cascade", None) | ("--dry-run", Some("none" | "false")) => true,
        _ => NEUTRAL.contains(&name),
    }
}

/// Splits `--flag=VALUE`, `-nVALUE` and `-n=VALUE`, and gives a short flag its long name.
fn split<'t>(tool: &str, text: &'t str) -> (&'t str, Option<&'t str>) {
    let long = match (tool, text.get(..2)) {
        ("argocd" | "kubectl" | "velero", Some("-l")) => Some("--selector"),
        ("argocd", _) => None,
        (_, Some("-n")) => Some("--namespace"),
        ("kubectl" | "virtctl", Some("-s")) => Some("--server"),
        ("kubectl", Some("-f")) => Some("--filename"),
        ("kubectl", Some("-k")) => Some("--kustomize"),
        ("kubectl", Some("-o")) => Some("--output"),
        ("kubectl", Some("-p")) => Some("--patch"),
        _ => None,
    };
    match (long, text.split_once('=')) {
        (Some(long), _) if text.len() == 2 => (long, None),
        (Some(long), _) => (
            long,
            Some(text[2..].strip_prefix('=').unwrap_or(&text[2..])),
        ),
        (None, Some((name, value))) => (name, Some(value)),
        (None, None) => (text, None),
    }
}

fn flag(name: &str, value: &Word) -> Word {
    Word {
        text: format!("{name}={}", value.text),
        ..value.clone()
    }
}

fn at_home(word: &Word) -> Word {
    Word {
        text: with_home(word).unwrap_or_else(|| word.text.clone()),
        ..word.clone()
    }
}

/// Expands the `~` at the start of a word without quotes.
pub(super) fn with_home(word: &Word) -> Option<String> {
    if word.quoted {
        return None;
    }
    let rest = word.text.strip_prefix('~')?;
    let home = env::var("HOME").ok()?;
    (rest.is_empty() || rest.starts_with('/')).then(|| home + rest)
}
