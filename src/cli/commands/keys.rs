//! `redbutton keys`: lists the keys of the console under the configuration.

use crate::{
    cli::output::{listing::paragraph, table::Grid},
    console::keymap::{bind_actions, load_commands},
    context::Ctx,
    output::{
        exit::Exit,
        print::{complain, say},
    },
};

const CHANGING: &str = "To change a key, set its name under [keys] in the configuration, as in \"quit\" = \"ctrl-q\". That replaces the action's other keys, and wins over another action's default. A key is a character, f1 to f12, or a name such as enter, optionally after ctrl-, alt- or shift-. ctrl-c always quits. A dialog shows its own keys in the last line.";

/// Runs the command.
pub(crate) fn run(ctx: &Ctx) -> Result<Exit, Exit> {
    let invalid = |message: String| {
        complain!("redbutton: {message}");
        Exit::Config
    };
    let keymap = bind_actions(&ctx.config)
        .map_err(|err| invalid(format!("{}: {err}", ctx.config_file.display())))?;
    let keymap = load_commands(keymap, ctx).map_err(|err| invalid(err.to_string()))?;
    for (title, keys) in keymap.by_screen() {
        let mut grid = Grid::new(&["KEY", "NAME", "ACTION"]);
        for key in keys {
            grid.row([key.keys, key.name.to_owned(), key.description]);
        }
        say!("{title}\n{}", grid.text());
    }
    say!("{}", paragraph(CHANGING).trim_end());
    Ok(Exit::Healthy)
}
