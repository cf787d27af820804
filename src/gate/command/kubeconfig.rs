//! Recognizes the commands whose purpose is to change the user's kubeconfig.

use super::{
    Word,
    catalog::{find_tool, invocation::Call},
    is_kubectl, lex,
    words::{base_name, strip_syntax},
};
use crate::gate::Tier;

/// What a command does to the kubeconfig.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KubeconfigChange {
    /// `oc login`. Without a server, it takes that of the current context, whatever `--context` says.
    Login {
        names_server: bool,
    },
    Logout,
    Project,
    UseContext,
    /// Any other change by `config`.
    Edit,
}

/// Returns an entry for each call of `oc` or `kubectl` in a line, which is `None` unless it changes the
/// kubeconfig.
pub(crate) fn kubeconfig_changes(line: &str) -> Vec<Option<KubeconfigChange>> {
    let line = lex(line);
    let calls = line
        .commands
        .iter()
        .filter_map(|command| call_of(&command.words));
    calls.map(|call| change_by(&call)).collect()
}

fn call_of(words: &[Word]) -> Option<Call<'_>> {
    let (program, arguments) = strip_syntax(words).split_first()?;
    let name = Some(base_name(&program.text)).filter(|name| is_kubectl(name))?;
    Some(Call::parse(find_tool(name)?, name, arguments))
}

fn change_by(call: &Call<'_>) -> Option<KubeconfigChange> {
    if call.shows_help()
        || call.has_named(&["--kubeconfig"])
        || matches!(call.tier(), (Tier::Observe, _))
    {
        return None;
    }
    Some(match call.words[..] {
        ["login", ref servers @ ..] => KubeconfigChange::Login {
            names_server: !servers.is_empty() || call.has_named(&["-s", "--server"]),
        },
        ["logout", ..] => KubeconfigChange::Logout,
        ["project", _, ..] => KubeconfigChange::Project,
        ["config", "use-context" | "use", ..] => KubeconfigChange::UseContext,
        ["config", verb, ..]
            if ["set", "unset", "delete", "rename"]
                .iter()
                .any(|start| verb.starts_with(start)) =>
        {
            KubeconfigChange::Edit
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_change_to_the_default_kubeconfig_counts() {
        let login = |names_server| Some(KubeconfigChange::Login { names_server });
        for (line, change) in [
            ("oc login -u sre --token x", login(false)),
            ("oc login --server=https://api", login(true)),
            ("oc login --web https://api", login(true)),
            ("oc login --kubeconfig=other", None),
            ("oc logout", Some(KubeconfigChange::Logout)),
            ("oc project shop", Some(KubeconfigChange::Project)),
            ("oc project", None),
            ("kubectl config view", None),
        ] {
            assert_eq!(kubeconfig_changes(line), [change], "{line}");
        }
    }
}
