//! Finds the settings that the code in a traceback uses.

use crate::{
    insight::diagnosis::{
        logs::error_text::{ErrorText, has_word},
        lookup::{
            settings::{Setting, Settings},
            similar::letters,
        },
    },
    text::indentation,
};

/// A name with fewer letters occurs in code by chance.
const MIN_LETTERS: usize = 6;

/// Returns the setting that the first of these lines names, in any spelling: `model_path`,
/// `config["model"]["path"]` and `MODEL_PATH` all name the key `path` below `model`.
pub(super) fn named<'s>(lines: &[&str], settings: &'s Settings<'_>) -> Option<&'s Setting> {
    let keys = keys(settings);
    let mut code = lines.iter().filter(|line| !is_location(line));
    code.find_map(|line| {
        let spelt = letters(line);
        let is_named = |(name, setting): &&(String, &Setting)| {
            setting.variable().is_some_and(|own| has_word(line, own))
                || name.len() >= MIN_LETTERS && spelt.contains(name)
        };
        let found = keys.iter().filter(is_named);
        let (_, setting) = found.max_by_key(|(name, _)| name.len())?;
        Some(*setting)
    })
}

/// Returns the line of a mounted script that the innermost of these frames is in.
pub(super) fn own_line<'s>(frames: &[String], settings: &'s Settings<'_>) -> Option<&'s Setting> {
    frames.iter().find_map(|frame| {
        let mut files = settings.files.iter();
        let file = files.find(|file| frame.contains(&file.path))?;
        settings.line(file, ErrorText::new(frame, "").line_in(file.name())?)
    })
}

/// Whether a line of a traceback only says where a frame is.
fn is_location(line: &str) -> bool {
    let line = line.trim_start();
    ["File \"", "at ", "from ", "/", "Traceback "]
        .iter()
        .any(|start| line.starts_with(start))
}

/// Returns the letters of each name that has several words, with its setting. A key of one word counts
/// together with the key or the section above it.
fn keys<'s>(settings: &'s Settings<'_>) -> Vec<(String, &'s Setting)> {
    let name_of = |name: &str, parent: &str| {
        if name.contains(['_', '-', '.']) {
            letters(name)
        } else if parent.is_empty() {
            String::new()
        } else {
            letters(parent) + &letters(name)
        }
    };
    let variables = settings.iter();
    let variables = variables.filter_map(|own| Some((name_of(own.variable()?, ""), own)));
    let mut keys: Vec<_> = variables.collect();
    for file in &settings.files {
        let written: Vec<&str> = file.text.unwrap_or_default().lines().collect();
        // The open keys, each with its depth.
        let mut parents: Vec<(usize, &str)> = Vec::new();
        for (number, setting) in settings.lines_of(file).filter(|(_, own)| !own.is_code) {
            let is_section = setting.text().starts_with('[');
            let depth = written
                .get(number - 1)
                .map_or(0, |line| indentation(line).len());
            let depth = if is_section { 0 } else { depth + 1 };
            parents.retain(|(own, _)| *own < depth);
            let key = setting.text().trim_start_matches(['-', ' ', '[', '"']);
            let key = key.split([':', '=', ' ', ']', '"']).next().unwrap_or(key);
            let parent = parents.last().map_or("", |(_, key)| key);
            keys.push((name_of(key, parent), setting));
            parents.push((depth, key));
        }
    }
    keys
}
