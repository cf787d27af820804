//! Profiles: the bundled ones and the user's own.

use std::path::{Path, PathBuf};

use crate::domain::Profile;

const BUNDLED: [(&str, &str); 2] = [
    (
        "neutral",
        include_str!("../../assets/profiles/neutral.toml"),
    ),
    (
        "seed-lab",
        include_str!("../../assets/profiles/seed-lab.toml"),
    ),
];

/// An error in loading a profile.
#[derive(Debug, thiserror::Error)]
pub enum ProfileError {
    /// The name is neither a bundled profile nor a file.
    #[error("no profile `{0}`: expected neutral, seed-lab, or the path of a TOML file")]
    Unknown(String),
    /// The file cannot be read.
    #[error("{path}: {why}")]
    Read {
        /// File.
        path: PathBuf,
        /// The I/O error.
        why: std::io::Error,
    },
    /// The contents are invalid.
    #[error("{path}: {why}")]
    Value {
        /// File.
        path: PathBuf,
        /// Line, column and what was expected.
        why: String,
    },
}

/// Names of the bundled profiles.
pub fn bundled_profiles() -> impl Iterator<Item = &'static str> {
    BUNDLED.iter().map(|(name, _)| *name)
}

/// Loads a profile by name or path.
///
/// # Errors
/// When there is no such profile, or its file is unreadable or invalid.
pub fn profile(name: &str) -> Result<Profile, ProfileError> {
    if let Some((_, text)) = BUNDLED.iter().find(|(bundled, _)| *bundled == name) {
        return parse(Path::new(name), text);
    }
    let path = super::expand(Path::new(name));
    if !path.exists() {
        return Err(ProfileError::Unknown(name.into()));
    }
    let text = std::fs::read_to_string(&path).map_err(|err| ProfileError::Read {
        path: path.clone(),
        why: err,
    })?;
    parse(&path, &text)
}

fn parse(path: &Path, text: &str) -> Result<Profile, ProfileError> {
    toml::from_str(text).map_err(|err| ProfileError::Value {
        path: path.into(),
        why: err.to_string().trim_end().into(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bundled_profiles_are_valid_and_correctly_named() {
        for name in bundled_profiles() {
            assert_eq!(profile(name).unwrap().name, name);
        }
    }

    #[test]
    fn node_keys_are_aliases_of_the_blade_keys() {
        let parsed = |word: &str| {
            let text = format!(
                "[{word}s.a]\nlink-gbit = 10\n[thresholds]\n{word}-warning = 0.5\n{word}-critical = 0.6"
            );
            parse(Path::new("test.toml"), &text).unwrap()
        };
        assert_eq!(parsed("node"), parsed("blade"));
        assert_eq!(parsed("node").blades["a"].link_gbit, 10);
    }

    #[test]
    fn nodes_are_blades_only_where_the_profile_says_so() {
        assert_eq!(Profile::default().nodes_noun(), "nodes");
        assert_eq!(profile("neutral").unwrap().nodes_noun(), "nodes");
        assert_eq!(profile("seed-lab").unwrap().nodes_noun(), "blades");
    }

    #[test]
    fn unknown_profile_error_lists_the_bundled_ones() {
        assert!(
            profile("nowhere")
                .unwrap_err()
                .to_string()
                .contains("neutral, seed-lab")
        );
    }
}
