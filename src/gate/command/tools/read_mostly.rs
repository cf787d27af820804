//! Tools that are read-only except with certain flags or arguments.

use crate::gate::command::{
    Word,
    catalog::{ReadMostlyTool, catalog},
    verdict::{Part, destructive, needs_confirmation},
    words::texts,
};

/// Classifies such a tool if it changes something; otherwise `None`.
pub(in crate::gate::command) fn classify(
    name: &str,
    arguments: &[Word],
    command: &str,
) -> Option<Part> {
    let tools = &catalog().reading;
    let tool = tools
        .iter()
        .find(|item| item.names.iter().any(|alias| alias == name))?;
    if let Some(text) = texts(arguments).find(|text| writes_or_runs(tool, name, text)) {
        return Some(
            needs_confirmation(command, "writes or runs something", text).always_confirm(),
        );
    }
    let destroys = |text: &str| matches!(text, "del" | "flush");
    if name == "route" && texts(arguments).any(destroys) {
        return Some(destructive(command, "route del"));
    }
    // the value of `date -d` or `xxd -l` is not a positional argument
    let takes = |flag: &str| tool.values.iter().any(|item| item == flag);
    let before = std::iter::once("").chain(texts(arguments));
    let positional_count = texts(arguments)
        .zip(before)
        .filter(|(text, before)| !text.starts_with(['-', '+']) && !takes(before))
        .count();
    let sets = tool.most.is_some_and(|max| positional_count > max);
    sets.then(|| needs_confirmation(command, "changes a setting", name))
}

/// A flag that writes or runs, a command for the pager, or `sysctl KEY=VALUE`.
fn writes_or_runs(tool: &ReadMostlyTool, name: &str, text: &str) -> bool {
    if text.starts_with("--") {
        let flag = text.split('=').next().unwrap_or(text);
        return tool.long.iter().any(|item| item == flag);
    }
    if let Some(flags) = text.strip_prefix('-') {
        // what follows such a letter is its value
        let value_inside =
            flags.starts_with(['I', 'k', 't', 'd']) && matches!(name, "date" | "sort");
        let output = name == "nmap" && flags.starts_with('o');
        return output || (!value_inside && flags.contains(|c| tool.letters.contains(c)));
    }
    match text.strip_prefix('+') {
        Some(pager) => {
            matches!(name, "less" | "more") && pager.contains(['!', '|', 's', 'v', '#', '&'])
        }
        None => name == "sysctl" && text.contains('='),
    }
}
