//! `redbutton policy --rules`: lists the rules.

use serde_json::{Value, json};

use crate::{
    cli::output::{
        format::OutputFormat,
        listing::{entry, paragraph},
        table::Grid,
    },
    domain::Profile,
    insight::policy::Catalogue,
    output::{exit::Exit, print::say},
};

const EXCEPTIONS: &str = "To accept a finding until a date, add a [[policy.suppress]] to the configuration. To turn a rule off, list its ID in `off` under [policy] in your profile.";

/// Prints every rule, and whether the profile turns it off.
pub(super) fn run(format: OutputFormat, profile: &Profile) -> Exit {
    let catalogue = Catalogue::new();
    let rules = catalogue.iter().map(|(id, rule)| {
        let id: &str = id;
        (id, rule, profile.policy.off.iter().any(|off| off == id))
    });
    let mark = |is_off: bool| if is_off { " (off)" } else { "" };
    match format {
        OutputFormat::Text => {
            for (id, rule, is_off) in rules {
                say!(
                    "{id}{}\n{}{}{}",
                    mark(is_off),
                    entry("  Finds: ", &rule.title),
                    entry("  Why:   ", &rule.why),
                    entry("  Fix:   ", &rule.fix)
                );
            }
            say!("{}", paragraph(EXCEPTIONS).trim_end());
        }
        OutputFormat::Markdown => {
            let mut grid = Grid::new(&["RULE", "FINDS", "WHY", "FIX"]);
            for (id, rule, is_off) in rules {
                let texts = [&rule.title, &rule.why, &rule.fix].map(ToString::to_string);
                grid.row([format!("{id}{}", mark(is_off))].into_iter().chain(texts));
            }
            say!("{}", grid.markdown().trim_end());
        }
        OutputFormat::Json => {
            let rules: Vec<Value> = rules
                .map(|(id, rule, is_off)| {
                    json!({"id": id, "title": rule.title, "why": rule.why, "fix": rule.fix, "off": is_off})
                })
                .collect();
            say!("{:#}", json!({"rules": rules}));
        }
    }
    Exit::Healthy
}
