//! What the path of a file says about it. The content decides how a file is read; the path decides
//! whether it is worth a look, and whether a file without objects is a failure.

use std::path::Path;

use crate::domain::Kind;

/// Extensions of source code, templates, backups, media and packages, which may quote or contain
/// manifests that are not part of the dump.
const UNRELATED: &str = "bash c cpp css cue db diff docx gif go gotmpl h html ico j2 jar java jpeg \
    jpg js jsonnet libsonnet nix orig patch pdf png pptx ps1 py rb rej rlib rs sh so svg swp tf \
    tmpl tpl ts tsx whl woff2 xlsx";
/// Folders in which a collector saves the output of many programs beside the objects.
const COLLECTED: [&str; 6] = [
    "aggregated",
    "cluster-resources",
    "cluster-scoped-resources",
    "host-collectors",
    "host_service_logs",
    "oc_output",
];

/// What a file's name promises.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Naming {
    /// JSON or YAML, or the file that the user named.
    Data,
    Archive,
    /// Documentation, which may hold a pasted dump or only examples.
    Prose,
    Log,
    Unrelated,
    Unknown,
}

/// The place of a file in a dump.
#[derive(Clone, Debug)]
pub(super) struct Origin {
    /// Path from the root of the dump. An archive counts as a folder.
    pub name: String,
    /// Whether the file is the whole dump.
    pub is_root: bool,
}

impl Origin {
    pub(super) fn nested(name: String) -> Self {
        let is_root = false;
        Self { name, is_root }
    }

    /// Returns the origin of an entry of this archive.
    pub(super) fn entry(&self, path: &str) -> Self {
        let path = path.replace('\\', "/");
        let path = path.trim_start_matches("./");
        Self::nested(if self.is_root {
            path.into()
        } else {
            format!("{}/{path}", self.name)
        })
    }

    /// Returns the path without the extension of a compressed file.
    pub(super) fn uncompressed(&self) -> &str {
        let mut suffixes = [".gz", ".xz", ".zst", ".bz2"].iter();
        let stripped = suffixes.find_map(|suffix| self.name.strip_suffix(suffix));
        stripped.unwrap_or(&self.name)
    }

    /// Returns the file's name without its folders and its extension.
    pub(super) fn stem(&self) -> &str {
        let stem = Path::new(self.uncompressed()).file_stem();
        stem.and_then(|stem| stem.to_str()).unwrap_or_default()
    }

    /// Returns the folders above the file, innermost first.
    pub(super) fn folders(&self) -> impl Iterator<Item = &str> {
        self.name.rsplit('/').skip(1)
    }

    pub(super) fn naming(&self) -> Naming {
        if self.is_root {
            return Naming::Data;
        }
        // macOS adds a `._NAME` file of attributes for each file that it archives.
        if self.stem().starts_with("._") || self.folders().any(is_tool_folder) {
            return Naming::Unrelated;
        }
        // must-gather keeps earlier Insights archives here, with objects that may be long gone.
        if self.folders().any(|folder| folder == "insights-data") {
            return Naming::Unrelated;
        }
        let extension = Path::new(self.uncompressed()).extension();
        let extension = extension.unwrap_or_default().to_string_lossy();
        match &*extension.to_ascii_lowercase() {
            "json" | "jsonl" | "ndjson" | "yaml" | "yml" => Naming::Data,
            "tar" | "tgz" | "txz" | "tzst" | "zip" => Naming::Archive,
            "md" | "markdown" | "adoc" | "rst" => Naming::Prose,
            "log" => Naming::Log,
            other if UNRELATED.split(' ').any(|known| known == other) => Naming::Unrelated,
            _ => Naming::Unknown,
        }
    }

    /// Whether a collector such as must-gather wrote the file. must-gather names its folders after
    /// the digest of its image, and an Insights archive has the data of ConfigMaps as files.
    pub(super) fn is_collected(&self) -> bool {
        let is_collectors = |folder: &str| COLLECTED.contains(&folder) || folder.contains("sha256");
        self.folders().any(is_collectors) || self.name.contains("config/configmaps/")
    }

    /// Whether the name itself says that the file holds objects, as `pods.json` does.
    pub(super) fn promises_objects(&self) -> bool {
        self.is_root || (self.naming() == Naming::Data && Kind::typed(self.stem()).is_some())
    }

    /// Whether the file is a failure if it is empty, cut off or not text.
    pub(super) fn promises_data(&self) -> bool {
        match self.naming() {
            Naming::Data => !self.is_collected() || self.promises_objects(),
            naming => naming == Naming::Archive,
        }
    }
}

/// The folder that holds the files of a capture until all of them are written.
pub(crate) const INCOMPLETE_CAPTURE: &str = ".redbutton-incomplete";

/// Whether a folder belongs to a development tool, an archiver or an unfinished capture.
pub(super) fn is_tool_folder(name: &str) -> bool {
    matches!(
        name,
        ".git" | "node_modules" | "__MACOSX" | INCOMPLETE_CAPTURE
    )
}
