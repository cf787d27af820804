//! The console runtime: connects the sources to the UI and runs the UI's jobs.

mod assistant;
mod browser;
mod checkouts;
mod editor;
mod fix;
mod forwards;
mod installations;
mod interactive;
mod keeping;
pub(crate) mod keymap;
mod lines;
mod login;
mod logs;
mod objects;
mod operation;
mod reads;
mod recent;
mod requests;
mod resources;
mod reveal;
mod save;
mod scan;
mod session;
mod shell;
mod views;
mod worker;
mod writes;

use clap::Args;
use jiff::tz::TimeZone;

use crate::{
    context::{Ctx, backends::kube_settings},
    domain::{LogBook, Time},
    gitops::CacheMode,
    output::{exit::Exit, print::complain},
    snapshot::{manifests, print_skipped},
    sources::{
        config_data::SecretAccess,
        kube::{self, ConnectError},
    },
    stores::{approvals, runbooks},
    tui::{
        App, Background, EventSender, KeyError, Keymap, RunOptions, StartMode, Theme, ThemeError,
        ThemePair, queues,
    },
};
use session::{Session, glass};

pub(crate) use views::NamedView;

/// Open the console
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct ConsoleArgs {
    /// Theme: auto, dark, light, either, high-contrast, colour-blind, or the name of a custom theme
    #[arg(long, value_name = "NAME")]
    theme: Option<String>,
    /// Start in all namespaces, and not in the one that was last selected
    #[arg(short = 'A', long)]
    all_namespaces: bool,
}

/// Runs the console.
pub(crate) async fn run(
    args: &ConsoleArgs,
    view: Option<&NamedView>,
    ctx: &Ctx,
    secrets: &SecretAccess,
) -> Exit {
    let (Appearance { theme, theme_pair }, keys) = match load_appearance(args, ctx) {
        Ok(appearance) => appearance,
        Err(err) => {
            complain!("redbutton: {}: {err}", ctx.config_file.display());
            return Exit::Config;
        }
    };
    let keys = match keymap::load_commands(keys, ctx) {
        Ok(keys) => keys,
        Err(err) => {
            complain!("redbutton: {err}");
            return Exit::Config;
        }
    };
    let (link, ui, jobs) = queues();
    let runbooks = match runbooks::load_lazily(ctx) {
        Ok(runbooks) => runbooks,
        Err(exit) => return exit,
    };
    let (app, clock, session) = match open(ctx, secrets, theme, keys, ui.clone()) {
        Ok(opened) => opened,
        Err(exit) => return exit,
    };
    let mut app = app.with_zone(TimeZone::try_system().unwrap_or(TimeZone::UTC));
    app.has_assistant = ctx.config.assistant.is_some();
    app.announces = app.is_live() && ctx.config.console.notify.unwrap_or(true);
    // the first login has the terminal before the console takes it
    session.wait_for_plugin().await;
    if let Some(view) = view
        && let Err(exit) = view.check(&app, &session).await
    {
        return exit;
    }
    let named = view.map(|view| view.name.as_str());
    let first_view = named.or(ctx.config.console.first_view.as_deref());
    let (mut app, writer) = views::restore(app, args, first_view, ctx, session.context());
    app.enable_type_ahead();
    login::lend_terminal(&ctx.logins, ui.clone());
    let listener = requests::listen(ctx, &ui).await;
    let worker =
        worker::Worker::new(ctx.clone(), ui, session, runbooks).with_secrets(secrets.clone());
    let worker = tokio::spawn(worker.work(jobs));
    let options = RunOptions {
        mouse: ctx.config.mouse,
        grounds: theme_pair,
        log_file: ctx.paths.log_file().display().to_string(),
        clock,
    };
    let result = crate::tui::run(&mut app, link, options).await;
    worker.abort();
    if let Some((server, mut log)) = app.into_incidents(Time::now())
        && let Err(err) = recent::merge(ctx, &server, &mut log)
    {
        complain!("redbutton: {err}");
    }
    if let Some(writer) = writer {
        writer.finish().await;
    }
    if let Some(listener) = listener {
        listener.close().await;
    }
    match result {
        Ok(None) => Exit::Healthy,
        Ok(Some(signal)) => {
            tracing::info!(%signal, "the console was terminated");
            let log = if ctx.globals.demo {
                "the demo's redbutton.log is removed with its directory".to_owned()
            } else {
                format!("the log is in {}", ctx.paths.log_file().display())
            };
            complain!("redbutton: terminated by {signal}; {log}");
            Exit::Healthy
        }
        Err(err) => {
            complain!("redbutton: {err}");
            Exit::Usage
        }
    }
}

/// The initial theme, and the light and dark themes to choose from once the terminal reports its
/// background.
struct Appearance {
    theme: Theme,
    theme_pair: Option<ThemePair>,
}

/// An invalid field of the configuration.
#[derive(Debug, thiserror::Error)]
enum AppearanceError {
    #[error("field `theme`: {0}")]
    Theme(#[from] ThemeError),
    #[error("field `keys`: {0}")]
    Keys(#[from] KeyError),
}

fn load_appearance(args: &ConsoleArgs, ctx: &Ctx) -> Result<(Appearance, Keymap), AppearanceError> {
    let variable = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
    let name = args.theme.as_deref().unwrap_or(&ctx.config.theme);
    let terminal = variable("TERM");
    let background = match terminal.as_deref() {
        Some("linux") => Background::Dark,
        _ => Background::from_colorfgbg(variable("COLORFGBG").as_deref()),
    };
    let named = |background: Background| Theme::named(name, &ctx.paths.themes(), background);
    let theme = named(background)?;
    let keys = keymap::bind_actions(&ctx.config)?;
    if variable("NO_COLOR").is_some() {
        let theme = theme.without_colours();
        let theme_pair = None;
        return Ok((Appearance { theme, theme_pair }, keys));
    }
    // a dumb terminal would print the background query on the screen
    let can_query = !matches!(terminal.as_deref(), None | Some("dumb"));
    let theme_pair =
        if name.eq_ignore_ascii_case("auto") && background == Background::Unknown && can_query {
            Some(ThemePair {
                light: named(Background::Light)?,
                dark: named(Background::Dark)?,
            })
        } else {
            None
        };
    Ok((Appearance { theme, theme_pair }, keys))
}

type Opened = (App, Box<dyn Fn() -> Time + Send>, Session);

fn open(
    ctx: &Ctx,
    secrets: &SecretAccess,
    theme: Theme,
    keys: Keymap,
    ui: EventSender,
) -> Result<Opened, Exit> {
    let now = ctx.now();
    if let Some(path) = &ctx.globals.dump {
        let (dump, _) = manifests::read_dump(path, secrets, CacheMode::Cached).map_err(|err| {
            complain!("redbutton: {err}");
            Exit::Unreadable
        })?;
        // The banner has room for a few files; the full list stays in the terminal.
        print_skipped(&dump.inventory);
        if let Some(summary) = dump.inventory.dump_summary() {
            complain!("{}", summary.read_line());
        }
        let dump = dump.at(ctx.globals.now);
        let at = dump.now;
        let app = App::new(ctx.profile.clone(), theme, keys, StartMode::Dump, at)
            .with_inventory(dump.inventory)
            .with_newest_log_line(dump.logs.newest());
        let session = Session::without_sources(dump.logs);
        return Ok((app, Box::new(move || at), session));
    }
    let clock: Box<dyn Fn() -> Time + Send> = Box::new(Time::now);
    let rules = ctx.rules()?;
    match Session::open(ctx) {
        Ok((mut session, updates)) => {
            session.forward_updates(updates, ui);
            let context = session.context();
            let app = App::new(ctx.profile.clone(), theme, keys, StartMode::Live, now)
                .with_glass(glass(ctx, context), ctx.config.glass.minutes)
                .with_contexts(kube::contexts(&kube_settings(ctx)).unwrap_or_default())
                .with_rules(rules, ctx.config.journal.progress.is_some())
                .with_automatic_notes(ctx.config.progress.auto_append)
                .with_registry(approvals::registry(ctx)?);
            Ok((app, clock, session))
        }
        Err(err @ ConnectError::NoKubeconfig) => Ok((
            App::new(
                ctx.profile.clone(),
                theme,
                keys,
                StartMode::Nothing(err.to_string()),
                now,
            ),
            clock,
            Session::without_sources(LogBook::new()),
        )),
        Err(err) => {
            complain!("redbutton: {err}");
            Err(Exit::Unreadable)
        }
    }
}
