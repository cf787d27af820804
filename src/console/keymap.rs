//! Builds the keymap from the preset, `[keys]` and `[[command]]`.

use crate::{
    config::{Config, ConfigError, Field, Invalid, KeyPreset},
    context::Ctx,
    tui::{KeyError, Keymap},
};

/// Creates the keymap of the preset, with `[keys]` on top.
pub(crate) fn bind_actions(config: &Config) -> Result<Keymap, KeyError> {
    match config.console.key_preset {
        KeyPreset::Default => Keymap::new(&config.keys),
        KeyPreset::K9s => Keymap::like_k9s(&config.keys),
    }
}

/// Adds the user's commands to the keymap that was created from `config`.
pub(crate) fn bind_commands(keymap: Keymap, config: &Config) -> Result<Keymap, Invalid> {
    keymap
        .with_commands(&config.keys, config.commands()?)
        .map_err(|(at, err)| Field::top("command").at(at).at("key").invalid(err))
}

/// Like [`bind_commands`], for the configuration file of the console.
pub(crate) fn load_commands(keymap: Keymap, ctx: &Ctx) -> Result<Keymap, ConfigError> {
    bind_commands(keymap, &ctx.config)
        .map_err(|invalid| invalid.in_file(&ctx.config_file, &ctx.config_text))
}
