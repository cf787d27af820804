//! The checkouts, plugins and chart cache of the configuration.

use std::path::PathBuf;

use crate::{
    config::{PluginRuns, chart_cache, expand},
    context::Ctx,
    gitops::{CacheMode, ChartCache, Checkouts, Plugin, PluginTool},
};

/// `repo` is the value of `--repo`.
pub(crate) fn checkouts_of(ctx: &Ctx, repo: Option<PathBuf>) -> Checkouts {
    let plugins = ctx.config.plugin.iter().map(|plugin| Plugin {
        name: plugin.name.clone(),
        paths: plugin.paths.clone(),
        tool: plugin.runs.map(|runs| match runs {
            PluginRuns::Kustomize => PluginTool::Kustomize,
            PluginRuns::Helm => PluginTool::Helm,
            PluginRuns::Manifests => PluginTool::Manifests,
        }),
        value_files: plugin.value_files.clone(),
        values_variable: plugin.values_variable.clone(),
    });
    let repositories = ctx.config.repository.iter();
    let mut configured: Vec<(String, PathBuf)> = repositories
        .map(|entry| (entry.url.clone(), entry.directory(&ctx.config_file)))
        .collect();
    let git = &ctx.profile.git;
    if !git.checkout.is_empty() {
        configured.push((git.repository.clone(), expand(git.checkout.as_ref())));
    }
    let explicit = repo.map(|repo| expand(&repo));
    Checkouts {
        explicit,
        configured,
        current: current_directory(ctx),
        charts: ChartCache {
            dir: chart_cache(),
            mode: CacheMode::Cached,
            run: None,
        },
        plugins: plugins.collect(),
        ..Checkouts::default()
    }
}

/// Returns the current directory if it is in a checkout. The demo uses only its own checkout.
fn current_directory(ctx: &Ctx) -> Option<PathBuf> {
    let dir = std::env::current_dir().ok()?;
    let is_in_checkout = dir.ancestors().any(|above| above.join(".git").exists());
    (is_in_checkout && !ctx.globals.demo).then_some(dir)
}
