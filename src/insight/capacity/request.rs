//! Parses a workload request such as `3 x medium` or `2 x 500m/1Gi truenas-nfs/10Gi`.

use std::fmt;

use super::amount::{self, AmountError};
use crate::domain::{CompactSort, Labels, Profile, Quantity, Size, Text, Toleration};

/// Maximum number of replicas in a request.
const MAX_REPLICAS: u32 = 1000;

/// The syntax of a workload request, for messages and help.
pub(crate) const GRAMMAR: &str =
    "[N x] SIZE or CPU/MEMORY [CLASS/SIZE] [LABEL=VALUE] [tolerate:TAINT]";

/// A workload to simulate.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct WorkloadRequest {
    /// Number of replicas, at least one.
    pub count: u32,
    /// The size of each replica.
    pub size: Footprint,
    /// A volume for each replica: StorageClass and size.
    pub storage: Option<(Text, Quantity)>,
    /// Labels that a node must have.
    pub selector: Labels,
    /// Tolerations of each replica.
    pub tolerations: Vec<Toleration>,
    /// The namespace whose quotas apply; empty if not specified.
    pub namespace: Text,
}

impl fmt::Display for WorkloadRequest {
    /// Writes the request in the syntax that `parse` accepts.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} x {}", self.count, self.size)?;
        if let Some((class, size)) = &self.storage {
            write!(f, " {class}/{}", format_bytes(*size))?;
        }
        for (key, value) in self.selector.iter() {
            write!(f, " {key}={value}")?;
        }
        for toleration in &self.tolerations {
            write!(f, " tolerate:{}", toleration.key)?;
            if !toleration.value.is_empty() {
                write!(f, "={}", toleration.value)?;
            }
            if !toleration.effect.is_empty() {
                write!(f, ":{}", toleration.effect)?;
            }
        }
        Ok(())
    }
}

/// The size of one replica.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Footprint {
    /// The size's name in the profile; empty for an explicit `CPU/MEMORY`.
    pub name: String,
    /// Whether this is a VM. If so, `cpu` and `memory` are the guest's.
    pub is_vm: bool,
    /// Requested CPU, in cores.
    pub cpu: Quantity,
    /// Requested memory, in bytes.
    pub memory: Quantity,
    /// CPU and memory limits, if specified.
    pub limits: Option<[Quantity; 2]>,
}

impl fmt::Display for Footprint {
    /// Writes the name if there is one, otherwise a size such as `500m/1024Mi`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.name.is_empty() {
            write!(f, "{}/{}", self.cpu, format_bytes(self.memory))
        } else {
            f.write_str(&self.name)
        }
    }
}

/// Formats a byte count as in a manifest, with the largest unit that divides it.
pub(super) fn format_bytes(amount: Quantity) -> String {
    let bytes = amount.value();
    for (unit, suffix) in [
        (1_i64 << 30, "Gi"),
        (1_000_000_000, "G"),
        (1 << 20, "Mi"),
        (1_000_000, "M"),
        (1 << 10, "Ki"),
    ] {
        if bytes % unit == 0 {
            return format!("{}{suffix}", bytes / unit);
        }
    }
    bytes.to_string()
}

/// Returns the sizes defined in a profile: workloads, then VMs, each in ascending order.
pub(crate) fn sizes(profile: &Profile) -> Vec<Footprint> {
    let workloads = profile.sizes.iter().map(|size| (size, false));
    let vms = profile.vm_sizes.iter().map(|size| (size, true));
    let mut all: Vec<Footprint> = workloads
        .chain(vms)
        .filter_map(|((name, size), is_vm)| footprint(name, size, is_vm))
        .collect();
    all.compact_sort_by_key(|size| (size.is_vm, size.memory, size.cpu));
    all
}

/// Converts a size from the profile. Returns `None` if its CPU or memory cannot be parsed.
fn footprint(name: &str, size: &Size, is_vm: bool) -> Option<Footprint> {
    let limits = size
        .cpu_limit
        .parse()
        .ok()
        .zip(size.memory_limit.parse().ok());
    Some(Footprint {
        name: name.to_owned(),
        is_vm,
        cpu: size.cpu.parse().ok()?,
        memory: size.memory.parse().ok()?,
        limits: limits.map(|(cpu, memory)| [cpu, memory]),
    })
}

/// An invalid workload request.
#[derive(Debug, thiserror::Error)]
enum ParseError {
    #[error("expected {GRAMMAR}")]
    NoSize,
    #[error("{0} replicas: expected 1 to {MAX_REPLICAS}")]
    Replicas(String),
    #[error("`{word}` is not a size: expected {known}, or CPU/MEMORY such as 500m/1Gi")]
    UnknownSize { word: String, known: String },
    #[error("`{word}`: {source}")]
    Amount { word: String, source: AmountError },
    #[error("cannot parse `{0}`: expected {GRAMMAR}")]
    UnknownWord(String),
}

impl Footprint {
    fn parse(word: &str, profile: &Profile) -> Result<Self, ParseError> {
        let named_sizes = sizes(profile);
        let exact = named_sizes.iter().find(|size| size.name == word);
        let in_any_case = || {
            named_sizes
                .iter()
                .find(|size| size.name.eq_ignore_ascii_case(word))
        };
        if let Some(size) = exact.or_else(in_any_case) {
            return Ok(size.clone());
        }
        let Some((cpu, memory)) = word.split_once('/') else {
            let names: Vec<&str> = named_sizes.iter().map(|size| size.name.as_str()).collect();
            return Err(ParseError::UnknownSize {
                word: word.into(),
                known: names.join(", "),
            });
        };
        Ok(Self {
            cpu: amount::cores(cpu).map_err(in_word(word))?,
            memory: amount::bytes(memory).map_err(in_word(word))?,
            ..Self::default()
        })
    }
}

/// Returns a function that adds the word to the error of an amount in it.
fn in_word(word: &str) -> impl Fn(AmountError) -> ParseError {
    move |source| ParseError::Amount {
        word: word.into(),
        source,
    }
}

impl WorkloadRequest {
    /// Parses a workload request.
    ///
    /// # Errors
    /// Returns a message that says what is invalid and what was expected.
    pub fn parse(text: &str, profile: &Profile) -> Result<Self, String> {
        Self::parse_words(text, profile).map_err(|err| err.to_string())
    }

    fn parse_words(text: &str, profile: &Profile) -> Result<Self, ParseError> {
        let text = join_sizes(text);
        let (count, words) = split_count(&text)?;
        let mut words = words.into_iter();
        let Some(size) = words.next() else {
            return Err(ParseError::NoSize);
        };
        let mut request = Self {
            count,
            size: Footprint::parse(size, profile)?,
            ..Self::default()
        };
        let mut labels = Vec::new();
        for word in words {
            if let Some((keyword, taint)) = word.split_once(':')
                && keyword.eq_ignore_ascii_case("tolerate")
            {
                request.tolerations.push(toleration(taint));
            } else if let Some((key, value)) = word.split_once('=') {
                labels.push((key.into(), value.into()));
            } else if let Some((class, size)) = word.split_once('/') {
                let size = amount::bytes(size).map_err(in_word(word))?;
                request.storage = Some((class.to_lowercase().as_str().into(), size));
            } else {
                return Err(ParseError::UnknownWord(word.into()));
            }
        }
        request.selector = Labels::new(labels);
        Ok(request)
    }
}

/// Removes the spaces inside a size: `2 / 4 GB` becomes `2/4GB`.
fn join_sizes(text: &str) -> String {
    let mut joined = String::new();
    for word in text.split_whitespace() {
        let last = joined.rsplit(' ').next().unwrap_or_default();
        let is_unit = amount::unit(word).is_some()
            && last.contains('/')
            && last.ends_with(|c: char| c.is_ascii_digit());
        if !(is_unit || last.is_empty() || last.ends_with('/') || word.starts_with('/')) {
            joined.push(' ');
        }
        joined.push_str(word);
    }
    joined
}

/// Splits off the leading replica count: `3 x medium`, `3x medium`, `3xmedium` or `3 medium`.
fn split_count(text: &str) -> Result<(u32, Vec<&str>), ParseError> {
    let mut words: Vec<&str> = text.split_whitespace().collect();
    let first = words.first().copied().unwrap_or_default();
    let (number, rest) = first.split_at(first.chars().take_while(char::is_ascii_digit).count());
    let times = rest.strip_prefix(['x', 'X', '×', '*']);
    if number.is_empty() || (times.is_none() && !rest.is_empty()) {
        return Ok((1, words));
    }
    match times {
        Some(attached) if !attached.is_empty() => words[0] = attached,
        Some(_) => drop(words.remove(0)),
        None => {
            let alone = words
                .get(1)
                .is_some_and(|word| matches!(*word, "x" | "X" | "×" | "*"));
            words.drain(..if alone { 2 } else { 1 });
        }
    }
    match number.parse() {
        Ok(count) if (1..=MAX_REPLICAS).contains(&count) => Ok((count, words)),
        _ => Err(ParseError::Replicas(number.into())),
    }
}

/// Parses `KEY` or `KEY=VALUE`, optionally followed by `:EFFECT`, as in `oc adm taint`.
fn toleration(taint: &str) -> Toleration {
    let (pair, effect) = taint.split_once(':').unwrap_or((taint, ""));
    let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
    Toleration {
        key: key.into(),
        operator: if value.is_empty() { "Exists" } else { "Equal" }.into(),
        value: value.into(),
        effect: effect.into(),
        seconds: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn profile() -> Profile {
        let size = |cpu: &str, memory: &str| Size {
            cpu: cpu.into(),
            memory: memory.into(),
            ..Size::default()
        };
        let mut profile = Profile::default();
        profile.sizes.insert("medium".into(), size("500m", "512Mi"));
        profile.sizes.insert("xl".into(), size("4", "8Gi"));
        profile.vm_sizes.insert("light".into(), size("2", "4Gi"));
        profile
    }

    #[test]
    fn replica_count_is_accepted_in_every_common_form() {
        for (text, count, size) in [
            ("medium", 1, "medium"),
            ("3 x medium", 3, "medium"),
            ("3x medium", 3, "medium"),
            ("3xmedium", 3, "medium"),
            ("3×medium", 3, "medium"),
            ("3 medium", 3, "medium"),
            ("2 xl", 2, "xl"),
            ("2 light", 2, "light"),
            ("2/4Gi", 1, "2/4Gi"),
            ("500m/1Gi", 1, "500m/1Gi"),
            ("12 x 2/4Gi", 12, "2/4Gi"),
            ("3 X Medium", 3, "medium"),
            ("3*MEDIUM", 3, "medium"),
            ("2/4gi", 1, "2/4Gi"),
            ("2/4GiB", 1, "2/4Gi"),
            ("2/4GB", 1, "2/4G"),
            ("2/512mb", 1, "2/512M"),
            (" 3 x 2 / 1.5 GiB ", 3, "2/1536Mi"),
        ] {
            let request = WorkloadRequest::parse(text, &profile()).unwrap();
            assert_eq!(
                (request.count, request.size.to_string().as_str()),
                (count, size),
                "{text}"
            );
        }
    }

    #[test]
    fn storage_selector_and_tolerations_follow_the_size() {
        let text = "2 x medium lvms-vg1/20Gi disk=ssd tolerate:gpu=yes:NoSchedule tolerate:old";
        let request = WorkloadRequest::parse(text, &profile()).unwrap();
        assert_eq!(
            request.storage,
            Some(("lvms-vg1".into(), "20Gi".parse().unwrap()))
        );
        assert!(request.selector.is("disk", "ssd"));
        let tolerations: Vec<(&str, &str, &str)> = request
            .tolerations
            .iter()
            .map(|toleration| (&*toleration.key, &*toleration.value, &*toleration.operator))
            .collect();
        assert_eq!(
            tolerations,
            [("gpu", "yes", "Equal"), ("old", "", "Exists")]
        );
        assert_eq!(&*request.tolerations[0].effect, "NoSchedule");
        assert_eq!(request.to_string(), text, "formatting round-trips");
    }

    #[test]
    fn errors_say_what_was_expected() {
        for (text, expected) in [
            ("", "expected [N x]"),
            ("3 x", "expected [N x]"),
            ("3 x huge", "medium, xl, light"),
            ("0 x medium", "1 to 1000"),
            ("99999999999 x medium", "1 to 1000"),
            ("2/4", "is a unit missing?"),
            ("medium nfs/10", "is a unit missing?"),
            ("2/512m", "thousandths of a byte"),
            ("2/1,5Gi", "expected a decimal point"),
            ("0,5/1Gi", "expected a decimal point"),
            ("4Gi/2", "not an amount of CPU"),
            ("2/four", "`four` is not a quantity"),
            ("-1/4Gi", "must be greater than zero"),
            ("medium quickly", "cannot parse `quickly`"),
        ] {
            let err = WorkloadRequest::parse(text, &profile()).unwrap_err();
            assert!(err.contains(expected), "{text}: {err}");
        }
    }
}
