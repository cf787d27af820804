//! Gives the TOML blocks of a page to `redbutton config check`.

use std::{fs, process::Command};

use super::page::Page;
use crate::common::run::Run;

pub fn check(page: &Page) -> Vec<(usize, String)> {
    let errors = page.blocks.iter().filter_map(|block| {
        let kind = block.kind.strip_prefix("toml")?.trim();
        Some((block.line, load(kind, &block.text).err()?))
    });
    errors.collect()
}

fn load(kind: &str, text: &str) -> Result<(), String> {
    // the file of the example, and the configuration that makes the program read it
    let (file, config) = match kind {
        "" => ("config.toml", ""),
        "profile" => ("example.toml", "profile = '~/redbutton/example.toml'"),
        "theme" => ("themes/example.toml", "theme = 'example'"),
        "runbook" => ("runbooks/example.toml", ""),
        "other" => {
            let parsed = text.parse::<toml::Table>();
            return parsed.map(drop).map_err(|err| err.to_string());
        }
        _ => return Err(format!("`{kind}` is not profile, theme, runbook or other")),
    };
    let home = tempfile::tempdir().unwrap();
    let folder = home.path().join("redbutton");
    let file = folder.join(file);
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::write(folder.join("config.toml"), config).unwrap();
    fs::write(file, text).unwrap();
    let run = Run::of(
        Command::new(env!("CARGO_BIN_EXE_redbutton"))
            .args(["config", "check"])
            .current_dir(home.path())
            .env_clear()
            .env("HOME", home.path())
            .env("XDG_CONFIG_HOME", home.path()),
    );
    match run.code {
        0 => Ok(()),
        _ => Err(run.stderr.trim_end().to_owned()),
    }
}
