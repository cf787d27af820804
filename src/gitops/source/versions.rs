//! The versions of the programs that render manifests on this machine.

use std::process::{Command, Stdio};

use super::application::PluginTool;
use crate::domain::installation::Release;

/// The programs in the order in which they are tried, each with the text that its version follows.
const KUSTOMIZE: [(&[&str], &str); 3] = [
    (&["kustomize", "version"], ""),
    (&["oc", "version", "--client"], "Kustomize Version"),
    (&["kubectl", "version", "--client"], "Kustomize Version"),
];
const HELM: [(&[&str], &str); 1] = [(&["helm", "version", "--short"], "")];

pub(crate) fn local_version(tool: PluginTool) -> Option<Release> {
    let commands = match tool {
        PluginTool::Kustomize => &KUSTOMIZE[..],
        PluginTool::Helm => &HELM,
        PluginTool::Manifests => &[],
    };
    let (output, label) = commands.iter().find_map(|(words, label)| {
        let mut command = Command::new(words[0]);
        let output = command.args(&words[1..]).stdin(Stdio::null()).output();
        Some((output.ok()?, label))
    })?;
    let printed = String::from_utf8_lossy(&output.stdout);
    let (_, version) = printed.split_once(label)?;
    Release::find(version)
}
