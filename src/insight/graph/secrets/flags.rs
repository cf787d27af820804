//! Reads the command line of a controller.

use crate::domain::{Container, Text};

fn words(container: &Container) -> impl Iterator<Item = &str> {
    let all = container.command.iter().chain(container.args.iter());
    all.map(Text::as_str)
}

/// Returns the value of `--flag=value` or `--flag value`.
pub(super) fn flag_value<'c>(container: &'c Container, flag: &str) -> Option<&'c str> {
    let mut words = words(container);
    while let Some(word) = words.next() {
        match word.split_once('=') {
            Some((name, value)) if name == flag => return Some(value),
            None if word == flag => return words.next(),
            _ => {}
        }
    }
    None
}

/// Returns the state of a boolean flag, if it is given.
pub(crate) fn switch(container: &Container, flag: &str) -> Option<bool> {
    words(container).find_map(|word| match word.strip_prefix(flag)? {
        "" | "=true" => Some(true),
        "=false" => Some(false),
        _ => None,
    })
}
