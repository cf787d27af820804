//! Builds the keymap from `[keys]` and `[[command]]`.

use crate::{
    config::{self, Config, ConfigError, Field, Invalid, Sections},
    runtime::context::Ctx,
    tui::Keymap,
};

/// Adds the user's commands to the keymap that was created from `config`.
pub(crate) fn bind_commands(
    keymap: Keymap,
    config: &Config,
    sections: &Sections,
) -> Result<Keymap, Invalid> {
    keymap
        .with_commands(&config.keys, sections.commands()?)
        .map_err(|(at, err)| Field::top("command").at(at).at("key").invalid(err))
}

/// Like [`bind_commands`], for the configuration file of the console.
pub(super) fn load_commands(keymap: Keymap, ctx: &Ctx) -> Result<Keymap, ConfigError> {
    bind_commands(keymap, &ctx.config, &ctx.sections()?).or_else(|invalid| {
        let text = config::read_text(&ctx.config_file)?;
        Err(invalid.in_file(&ctx.config_file, &text))
    })
}
