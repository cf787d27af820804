//! `tar`, classified by its mode and its archive file.

use crate::gate::command::{
    Word,
    verdict::{Part, allowed, destructive, needs_confirmation},
    words::texts,
};

/// A parsed `tar` command.
#[derive(Default)]
struct TarCommand<'w> {
    /// `t`, `c`, `x`, `d`, `r`, `u`, `A`.
    modes: Vec<char>,
    file: Option<&'w str>,
    to_stdout: bool,
    destroys: Option<&'w str>,
    runs: Option<&'w str>,
    /// Whether the command has an unknown flag or writes a second file.
    unclear: bool,
}

impl<'w> TarCommand<'w> {
    fn parse(arguments: &'w [Word]) -> Self {
        let mut archive = Self::default();
        let mut rest = texts(arguments);
        let mut first = true;
        while let Some(text) = rest.next() {
            if text == "--" {
                break;
            } else if text.starts_with("--") {
                archive.long(text, &mut rest);
            } else if text.starts_with('-') || first {
                archive.short(text, text.starts_with('-'), &mut rest);
            }
            first = false;
        }
        archive
    }

    /// Reads short flags. A value is the rest of the word or the next word. Without a dash, all
    /// letters come first and their values follow.
    fn short(&mut self, text: &'w str, dash: bool, rest: &mut impl Iterator<Item = &'w str>) {
        let letters = text.trim_start_matches('-');
        for (at, letter) in letters.char_indices() {
            let after = letters.get(at + letter.len_utf8()..).unwrap_or_default();
            let joined = Some(after).filter(|after| dash && !after.is_empty());
            match letter {
                'f' | 'C' | 'T' | 'X' | 'b' | 'K' | 'N' | 'V' | 'H' | 'L' | 'g' | 'I' | 'F' => {
                    let value = joined.or_else(|| rest.next());
                    match letter {
                        'f' => self.file = value,
                        'I' | 'F' => self.runs = Some(text),
                        'g' => self.unclear = true,
                        _ => {}
                    }
                    if joined.is_some() {
                        return;
                    }
                }
                't' | 'c' | 'x' | 'd' | 'r' | 'u' | 'A' => self.modes.push(letter),
                'O' => self.to_stdout = true,
                'z' | 'j' | 'J' | 'v' | 'h' | 'p' | 'P' | 'a' | 'n' | 'R' | 'S' | 'w' | 'k'
                | 'm' | 'o' | 's' | 'W' | 'l' | 'B' | 'i' | 'M' | 'Z' => {}
                _ => self.unclear = true,
            }
        }
    }

    fn long(&mut self, text: &'w str, rest: &mut impl Iterator<Item = &'w str>) {
        let (name, joined) = match text.split_once('=') {
            Some((name, value)) => (name, Some(value)),
            None => (text, None),
        };
        match name {
            "--remove-files" | "--delete" | "--recursive-unlink" => self.destroys = Some(text),
            "--to-command"
            | "--checkpoint-action"
            | "--use-compress-program"
            | "--rsh-command"
            | "--info-script"
            | "--new-volume-script" => self.runs = Some(text),
            "--list" => self.modes.push('t'),
            "--create" => self.modes.push('c'),
            "--extract" | "--get" => self.modes.push('x'),
            "--diff" | "--compare" => self.modes.push('d'),
            "--to-stdout" => self.to_stdout = true,
            "--file" => self.file = joined.or_else(|| rest.next()),
            "--index-file"
            | "--listed-incremental"
            | "--append"
            | "--update"
            | "--concatenate"
            | "--catenate"
            | "--test-label" => self.unclear = true,
            // skip the value, so that it is not read as a mode
            "--directory" | "--exclude" | "--exclude-from" | "--files-from" | "--owner"
            | "--group" | "--mtime" | "--transform" | "--newer" | "--sort" | "--format"
            | "--strip-components" | "--warning" => {
                if joined.is_none() {
                    rest.next();
                }
            }
            // long flags may be abbreviated
            _ => {
                let destroys = ["--remove-files", "--delete", "--recursive-unlink"];
                if name.len() > 4 && destroys.iter().any(|full| full.starts_with(name)) {
                    self.destroys = Some(text);
                }
                self.unclear |= !is_harmless(name);
            }
        }
    }
}

fn is_harmless(name: &str) -> bool {
    const HARMLESS: [&str; 14] = [
        "--verbose",
        "--gzip",
        "--bzip2",
        "--xz",
        "--zstd",
        "--numeric-owner",
        "--same-owner",
        "--acls",
        "--xattrs",
        "--selinux",
        "--wildcards",
        "--one-file-system",
        "--no-recursion",
        "--dereference",
    ];
    HARMLESS.contains(&name)
}

/// Listing, comparing and writing to standard output are read-only.
pub(in crate::gate::command) fn tar(arguments: &[Word], command: &str) -> Part {
    let archive = TarCommand::parse(arguments);
    if let Some(flag) = archive.destroys {
        return destructive(command, flag);
    }
    if let Some(flag) = archive.runs {
        return needs_confirmation(command, "runs another program", flag);
    }
    let read_only = match archive.modes.as_slice() {
        ['t' | 'd'] => true,
        ['x'] => archive.to_stdout,
        ['c'] => archive
            .file
            .is_none_or(|file| matches!(file, "-" | "/dev/null")),
        _ => false,
    };
    // without `-f`, tar writes to `$TAPE` or a tape drive
    let named = archive.modes != ['c'] || archive.file.is_some();
    if read_only && named && !archive.unclear {
        allowed(command, "tar")
    } else {
        needs_confirmation(command, "writes files", "tar")
    }
}
