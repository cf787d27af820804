//! The tools that look back: `timeline` and `search_journal`.

use std::cmp::Reverse;

use schemars::JsonSchema;
use serde::Deserialize;

use super::{Call, ReadTool, ToolError};
use crate::{
    cli::{
        journal_search,
        namespace::concerns,
        output::timeline::{change_line, suspect_line},
    },
    domain::{CompactSort, Kind, counted},
    insight::timeline::{suspect, timeline},
    stores::journal,
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Timeline {
    /// The object, as kind/namespace/name or kind/name. Without it, all changes are listed.
    subject: Option<String>,
    /// The namespace to look in.
    namespace: Option<String>,
}

impl ReadTool for Timeline {
    const NAME: &'static str = "timeline";
    const DESCRIPTION: &'static str = "List what changed, newest first: rollouts, syncs, Proxmox VE \
        tasks, confirmed actions and symptoms. For a subject, it names the change just before the \
        first symptom.";

    async fn run(self, call: &mut Call<'_>) -> Result<String, ToolError> {
        let (object, only) = match &self.subject {
            Some(subject) => {
                call.prefer(self.namespace);
                (Some(call.find(subject).await?), None)
            }
            None => (None, call.select(self.namespace)?),
        };
        let inventory = &call.snapshot.inventory;
        // a dump has no context
        let context = call.ctx.globals.context.as_deref().unwrap_or_default();
        let actions = journal::actions(&call.ctx, context);
        let mut changes = timeline(inventory, object.as_ref(), &actions);
        if let Some(only) = &only {
            changes.retain(|change| concerns(inventory, &change.object, only));
        }
        let count = counted(changes.len(), "change");
        let now = call.snapshot.now;
        let mut lines = vec![format!("{count} until {now:.0}")];
        let unread = call.snapshot.unread_if_expected(&[Kind::Event]);
        lines.extend(unread.map(|reason| format!("Not read: {reason}")));
        let found = object.and_then(|_| suspect(&changes));
        lines.extend(found.as_ref().map(suspect_line));
        changes.compact_sort_by_key(|change| Reverse(change.at));
        lines.extend(changes.iter().map(change_line));
        Ok(lines.join("\n"))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SearchJournal {
    /// Words that must all appear in a line.
    query: String,
}

impl ReadTool for SearchJournal {
    const NAME: &'static str = "search_journal";
    const DESCRIPTION: &'static str = "Search the journal of past changes and incidents, \
        PROGRESS.md and the runbooks, to learn whether a fault happened before and what fixed it.";

    async fn run(self, call: &mut Call<'_>) -> Result<String, ToolError> {
        let runbooks = call.runbooks().await;
        let matches = journal_search::find(&call.ctx, &runbooks, &self.query).map_err(|err| {
            ToolError::new(err, "Ask the user to run `redbutton journal verify`.")
        })?;
        let mut lines = matches.lines;
        if lines.is_empty() {
            lines.push("No line has all of these words.".into());
        }
        lines.extend(matches.unread.map(|err| format!("Not read: {err}")));
        Ok(lines.join("\n"))
    }
}
