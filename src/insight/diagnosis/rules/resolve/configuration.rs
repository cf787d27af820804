//! Resolves a rejected value to the line, variable or argument that sets it.

use std::{cmp::Reverse, collections::BTreeSet};

use super::failure::{Failure, Lead};
use crate::insight::diagnosis::{
    causes, confidence,
    engine::context::Context,
    logs::{
        error_text::{ErrorText, has_word},
        line,
    },
    lookup::{
        mounts::File,
        settings::{Setting, Settings, Source},
        similar,
    },
};

/// Phrases with which a program rejects its input, in lower case.
const REJECTIONS: [&str; 27] = [
    "invalid",
    "unknown",
    "unrecogni",
    "unsupported",
    "unexpected",
    "illegal",
    "bad ",
    "malformed",
    "syntax",
    "pars",
    "decode",
    "expect",
    "not allowed",
    "not a valid",
    "not valid",
    "must be",
    "out of range",
    "outside the valid",
    "duplicate",
    "valueerror",
    "could not convert",
    "cannot convert",
    "wrong number",
    "not terminated",
    "error found",
    "provided but not",
    "config",
];
/// A shorter word occurs in a setting by chance.
const MIN_WORD: usize = 3;

pub(super) fn rejected(cx: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    let named = failure.files().next();
    let line = named.and_then(|file| line_of(failure, file));
    // An error that numbers a line and quotes from it is about that line, in whatever words.
    let is_exact = line.is_some_and(|(setting, agrees)| agrees && !setting.is_code);
    // An "unknown authority" is no unknown setting.
    if !is_exact && (!failure.error.has(&REJECTIONS) || failure.error.has(&["x509: "])) {
        return None;
    }
    let message = line::message(&failure.signal.text);
    let has_exponent = |word: &&str| word.contains("e+") && word.parse::<f64>().is_ok();
    let exponent = failure.error.words().find(has_exponent);
    let lead = |confidence| {
        Lead::new(causes::APP_CONFIG_ERROR, confidence)
            .with("error", &message)
            .with_some("exponent", exponent)
    };
    if let Some((setting, _)) = line {
        let confidence = if is_exact {
            confidence::CONFIRMED
        } else {
            confidence::STRONG
        };
        return Some(lead(confidence).changing(Some(setting)));
    }
    if let Some(setting) = by_value(failure) {
        return Some(lead(confidence::STRONG).changing(Some(setting)));
    }
    if let Some((setting, phrase, complaint)) = echoed(cx, failure) {
        let lead = lead(confidence::STRONG).with("error", complaint);
        let is_option =
            setting.source == Source::Command && setting.text().contains(&format!("--{phrase}"));
        let option = is_option.then(|| format!("--{phrase} in {}", setting.describe()));
        return Some(lead.changing(Some(setting)).with_some("setting", option));
    }
    let file = named.or_else(|| only_file(failure))?;
    if named.is_none()
        && let Some((setting, _)) = line_of(failure, file)
    {
        return Some(lead(confidence::SUPPORTED).changing(Some(setting)));
    }
    let confidence = named.map_or(confidence::LIKELY, |_| confidence::STRONG);
    let lead = lead(confidence).with("setting", file.describe());
    Some(lead.in_object(file.object.clone()))
}

/// Returns the setting that an error mentions, whatever it says about it.
pub(super) fn mentioned<'f>(failure: &'f Failure<'_>) -> Option<&'f Setting> {
    let in_file = failure.files().find_map(|file| line_of(failure, file));
    let mut paths = failure.error.operands().into_iter();
    in_file
        .map(|(setting, _)| setting)
        .or_else(|| by_value(failure))
        .or_else(|| paths.find_map(|path| failure.setting_with(path)))
}

/// Returns the setting whose name an error quotes, or spells out most fully in at least two words, as
/// "max number of clients" does for `maxclients`.
pub(super) fn by_name<'s>(error: &ErrorText, settings: &'s Settings<'_>) -> Option<&'s Setting> {
    let quoted = error.quoted();
    let parts = error
        .words()
        .flat_map(|word| word.split(|c: char| !c.is_ascii_alphabetic()));
    let words: BTreeSet<String> = parts
        .filter(|word| word.len() >= MIN_WORD)
        .map(str::to_ascii_lowercase)
        .collect();
    let score = |name: &str| {
        let letters = similar::letters(name);
        let mut rest = letters.clone();
        let mut count = 0;
        // Of two words with one stem, the longer comes first.
        for word in words.iter().rev().filter(|word| letters.contains(*word)) {
            count += usize::from(rest.contains(word));
            rest = rest.replace(word, "");
        }
        let is_spelt = count > 1 && rest.len() * 2 <= letters.len();
        let is_quoted = quoted.contains(&name);
        (is_quoted || is_spelt).then_some((is_quoted, letters.len() - rest.len()))
    };
    let scored = settings.iter().filter_map(|setting| {
        let best = setting.names().filter_map(score).max()?;
        Some((Reverse(best), setting))
    });
    let best = scored.min_by_key(|(score, _)| *score);
    best.map(|(_, setting)| setting)
}

/// Returns the line of a file that an error numbers or quotes, and whether it does both.
fn line_of<'f>(failure: &'f Failure<'f>, file: &'f File<'f>) -> Option<(&'f Setting, bool)> {
    let quoted = failure.error.quoted();
    let is_quoted = |setting: &Setting| {
        let mut words = quoted.iter().filter(|word| **word != file.path);
        words.any(|word| setting.text().contains(word))
    };
    let number = failure.error.line_in(file.name());
    match number.and_then(|number| failure.settings.line(file, number)) {
        Some(setting) => Some((setting, is_quoted(setting))),
        None => {
            let mut lines = failure.settings.lines_of(file);
            let (_, setting) = lines.find(|(_, setting)| is_quoted(setting))?;
            Some((setting, false))
        }
    }
}

/// Returns the variable that an error names, or the setting whose value or flag it repeats.
fn by_value<'f>(failure: &'f Failure<'_>) -> Option<&'f Setting> {
    let error = &failure.error;
    let settings = failure.settings;
    let quoted = error.quoted();
    let by_value = |word: &str| {
        let mut variables = settings
            .iter()
            .filter(|setting| setting.variable().is_some());
        variables.find(|setting| setting.value().escape_debug().to_string() == word)
    };
    let is_distinct =
        |word: &&str| word.len() > MIN_WORD && word.contains(|c: char| !c.is_alphabetic());
    let mut flags = error
        .words()
        .filter(|word| word.starts_with('-') && word.len() >= MIN_WORD);
    let by_flag = |flag: &str| {
        let flag = flag.split('=').next()?;
        let has_flag = |setting: &&Setting| {
            let text = setting.text();
            has_word(text, flag) || has_word(text, &format!("-{flag}"))
        };
        settings.iter().find(has_flag)
    };
    let by_word = |word: &&str| {
        let is_given = |setting: &&Setting| {
            let flag = format!("--{word}");
            !setting.is_code && (has_word(setting.text(), word) || has_word(setting.text(), &flag))
        };
        if word.len() < MIN_WORD {
            return None;
        }
        settings.iter().find(is_given)
    };
    error
        .variables()
        .find_map(|name| settings.variable(name))
        // A chain of errors ends with its cause.
        .or_else(|| quoted.iter().rev().find_map(|word| by_value(word)))
        .or_else(|| error.words().filter(is_distinct).find_map(by_value))
        .or_else(|| flags.find_map(by_flag))
        .or_else(|| quoted.iter().rev().find_map(by_word))
}

/// Returns the setting that the last lines of the log repeat, as a parser does above its complaint,
/// with the repeated part and the last line.
fn echoed<'f>(cx: &Context<'_>, failure: &'f Failure<'_>) -> Option<(&'f Setting, String, String)> {
    let digest = cx.digest(failure.signal.log.as_ref()?)?;
    let status = failure.pod.status_of(&failure.container.name)?;
    status.last_termination()?;
    let bare = |text: &str| text.replace(['"', '\''], "");
    let last: Vec<String> = digest.tail.iter().map(|line| bare(line)).collect();
    let settings = failure.settings.iter();
    let mut settings = settings.filter(|own| !own.is_code && own.variable().is_none());
    let (setting, phrase) = settings.find_map(|setting| {
        let text = bare(setting.text());
        let mut phrases = text.split(" --").filter(|phrase| phrase.contains(' '));
        let phrase = phrases.find(|phrase| last.iter().any(|line| line.contains(phrase)))?;
        Some((setting, phrase.to_owned()))
    })?;
    Some((setting, phrase, line::message(digest.tail.last()?)))
}

/// Returns the container's only mounted configuration file, if the error is about a place in a
/// file. A parser's error often names no file.
fn only_file<'f>(failure: &'f Failure<'f>) -> Option<&'f File<'f>> {
    let has_place = failure.error.has(&["line ", "column ", "config"]);
    let is_configuration = |file: &&File<'_>| {
        let mut lines = failure.settings.lines_of(file);
        lines.next().is_some_and(|(_, setting)| !setting.is_code)
    };
    let mut files = failure.settings.files.iter().filter(is_configuration);
    let only = files.next()?;
    let is_only = files.next().is_none();
    (is_only && has_place && failure.error.paths().is_empty()).then_some(only)
}
