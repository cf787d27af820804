//! Profiles: the bundled ones and the user's own.

use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::{ConfigError, locate::toml_error, profile_values};
use crate::{domain::Profile, text::toml_tree, text_file};

const NEUTRAL: &str = include_str!("../../assets/profiles/neutral.toml");

const BUNDLED_PROFILES: [(&str, &str); 2] = [
    ("neutral", NEUTRAL),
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
    #[error("{path}:{why}")]
    Value {
        /// File.
        path: PathBuf,
        /// Line, column and what was expected.
        why: String,
    },
}

/// Loads a profile by name or path. A partial file inherits the rest from the neutral profile.
///
/// # Errors
/// When there is no such profile, or its file is unreadable or invalid.
pub fn profile(name: &str) -> Result<Profile, ProfileError> {
    let path = super::expand(Path::new(name));
    // in another letter case, the name may be that of the user's own file
    let is_named =
        |bundled: &str| bundled == name || (bundled.eq_ignore_ascii_case(name) && !path.is_file());
    if let Some((_, text)) = BUNDLED_PROFILES
        .iter()
        .find(|(bundled, _)| is_named(bundled))
    {
        return parse(Path::new(name), text, None);
    }
    if !path.exists() {
        return Err(ProfileError::Unknown(name.into()));
    }
    let text = text_file::read(&path).map_err(|err| ProfileError::Read {
        path: path.clone(),
        why: err,
    })?;
    parse(&path, &text, Some(&profile("neutral")?))
}

fn parse(path: &Path, text: &str, base: Option<&Profile>) -> Result<Profile, ProfileError> {
    let from_toml = |error: toml::de::Error| located(toml_error(path, text, &error));
    let root = toml_tree::parse(text).map_err(from_toml)?;
    let mut profile =
        Profile::deserialize(toml::de::Deserializer::from(root.clone())).map_err(from_toml)?;
    profile.approved.make_ascii_lowercase();
    for rule in &mut profile.policy.off {
        rule.make_ascii_lowercase();
    }
    if let Some(base) = base {
        profile_values::inherit(&mut profile, root.get_ref(), base);
    }
    profile_values::validate(&profile, root.get_ref())
        .and_then(|()| profile_values::validate_rules(&profile.command_rules))
        .map_err(|invalid| located(invalid.in_file(path, text)))?;
    Ok(profile)
}

/// Converts an error that has its place in the file.
fn located(error: ConfigError) -> ProfileError {
    match error {
        ConfigError::Read { path, why } => ProfileError::Read { path, why },
        ConfigError::Value {
            path,
            line,
            column,
            field,
            why,
        } => {
            let why = match field.as_str() {
                "" => format!("{line}:{column}: {why}"),
                field => format!("{line}:{column}: field `{field}`: {why}"),
            };
            ProfileError::Value { path, why }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn own(text: &str) -> Result<Profile, ProfileError> {
        parse(
            Path::new("p.toml"),
            text,
            Some(&profile("neutral").unwrap()),
        )
    }

    #[test]
    fn bundled_profiles_are_valid_and_correctly_named() {
        for (name, _) in BUNDLED_PROFILES {
            assert_eq!(profile(name).unwrap().name, name);
        }
    }

    #[test]
    fn node_keys_are_aliases_of_the_blade_keys() {
        let parsed = |word: &str| {
            let text = format!(
                "[{word}s.a]\nlink-gbit = 10\n[thresholds]\n{word}-warning = 0.5\n{word}-critical = 0.6"
            );
            own(&text).unwrap()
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

    #[test]
    fn an_invalid_value_is_refused_with_its_place_and_what_was_expected() {
        for (text, place, expected) in [
            (
                "[thresholds]\ncluster-warning = 85",
                "2:19: field `cluster-warning`",
                "0.85 for 85%",
            ),
            (
                "[thresholds]\nblade-critical = nan",
                "2:18: field `blade-critical`",
                "a fraction",
            ),
            (
                "[thresholds]\nlarge-share = '25%'",
                "2:15: field `large-share`",
                "a number",
            ),
            (
                "[thresholds]\nnode-warning = 0.9",
                "2:16: field `node-warning`",
                "at most critical",
            ),
            (
                "[thresholds]\nnode-critical = 0.5",
                "2:17: field `node-critical`",
                "at most critical",
            ),
            (
                "[policy]\nrequested = 85",
                "2:13: field `requested`",
                "a fraction",
            ),
            (
                "[policy]\nlarge-cpu = -1",
                "2:13: field `large-cpu`",
                "0 or more",
            ),
            (
                "[sizes.medium]\nmemory = '512MB'",
                "2:10: field `memory`",
                "512Mi",
            ),
            (
                "[vm-sizes.light]\nmemory = '4'",
                "2:10: field `memory`",
                "with a unit",
            ),
            ("[sizes.medium]\ncpu = '500M'", "2:7: field `cpu`", "500m"),
            (
                "[sizes.large]\ncpu-limit = '1'",
                "2:13: field `cpu-limit`",
                "at least 2",
            ),
            ("\n[sizes.xl]\ncpu = '8'", "2:1: field `xl`", "no `memory`"),
            (
                "[storage.a]\ncapacity = '5 TB'",
                "2:12: field `capacity`",
                "2T",
            ),
            ("approved = 'Nil'", "1:12: field `approved`", "or none"),
        ] {
            let error = own(text).unwrap_err().to_string();
            assert!(
                error.starts_with(&format!("p.toml:{place}")) && error.contains(expected),
                "{error}"
            );
        }
    }

    #[test]
    fn a_partial_profile_inherits_the_rest() {
        let mut expected = profile("neutral").unwrap();
        assert_eq!(own("name = 'neutral'").unwrap(), expected);
        expected.thresholds.blade_warning = 0.7;
        let medium = expected.sizes.get_mut("medium").unwrap();
        medium.memory = "4Gi".into();
        medium.memory_limit.clear();
        let text = "name = 'neutral'\nthresholds.blade-warning = 0.7\nsizes.medium.memory = '4Gi'";
        assert_eq!(own(text).unwrap(), expected);
    }

    #[test]
    fn a_complete_profile_inherits_nothing() {
        let text = NEUTRAL
            .replace("sizes.small", "sizes.tiny")
            .replace("backup-max-age-days = 7", "");
        assert_eq!(
            own(&text).unwrap(),
            toml::from_str::<Profile>(&text).unwrap()
        );
    }
}
