//! Parses a workload request such as `3 x medium` or `2 x 500m/1Gi truenas-nfs/10Gi`.

use std::fmt;

use crate::domain::{Labels, Profile, Quantity, Size, Text, Toleration};

/// Maximum number of replicas in a request.
const MOST: u32 = 1000;

/// The syntax of a workload request, for messages and help.
pub const GRAMMAR: &str = "[N x] SIZE or CPU/MEMORY [CLASS/SIZE] [LABEL=VALUE] [tolerate:TAINT]";

/// A workload to simulate.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Wish {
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

impl fmt::Display for Wish {
    /// Writes the request in the syntax that `parse` accepts.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} x {}", self.count, self.size)?;
        if let Some((class, size)) = &self.storage {
            write!(f, " {class}/{}", mebi(*size))?;
        }
        for (key, value) in self.selector.iter() {
            write!(f, " {key}={value}")?;
        }
        for one in &self.tolerations {
            write!(f, " tolerate:{}", one.key)?;
            if !one.value.is_empty() {
                write!(f, "={}", one.value)?;
            }
            if !one.effect.is_empty() {
                write!(f, ":{}", one.effect)?;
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
    pub machine: bool,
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
            write!(f, "{}/{}", self.cpu, mebi(self.memory))
        } else {
            f.write_str(&self.name)
        }
    }
}

/// Formats a byte count as in a manifest, with the largest binary unit that divides it.
pub(super) fn mebi(amount: Quantity) -> String {
    let bytes = amount.value();
    for (unit, suffix) in [(1_i64 << 30, "Gi"), (1 << 20, "Mi"), (1 << 10, "Ki")] {
        if bytes % unit == 0 {
            return format!("{}{suffix}", bytes / unit);
        }
    }
    bytes.to_string()
}

/// Returns the sizes defined in a profile: workloads, then VMs, each in ascending order.
#[must_use]
pub fn sizes(profile: &Profile) -> Vec<Footprint> {
    let workloads = profile.sizes.iter().map(|size| (size, false));
    let machines = profile.vm_sizes.iter().map(|size| (size, true));
    let mut all: Vec<Footprint> = workloads
        .chain(machines)
        .filter_map(|((name, size), machine)| footprint(name, size, machine))
        .collect();
    all.sort_by_key(|size| (size.machine, size.memory, size.cpu));
    all
}

/// Converts a size from the profile. Returns `None` if its CPU or memory cannot be parsed.
fn footprint(name: &str, size: &Size, machine: bool) -> Option<Footprint> {
    let limits = size
        .cpu_limit
        .parse()
        .ok()
        .zip(size.memory_limit.parse().ok());
    Some(Footprint {
        name: name.to_owned(),
        machine,
        cpu: size.cpu.parse().ok()?,
        memory: size.memory.parse().ok()?,
        limits: limits.map(|(cpu, memory)| [cpu, memory]),
    })
}

impl Footprint {
    fn parse(word: &str, profile: &Profile) -> Result<Self, String> {
        let known = sizes(profile);
        if let Some(size) = known.iter().find(|size| size.name == word) {
            return Ok(size.clone());
        }
        let Some((cpu, memory)) = word.split_once('/') else {
            let names: Vec<&str> = known.iter().map(|size| size.name.as_str()).collect();
            return Err(format!(
                "`{word}` is not a size: expected {}, or CPU/MEMORY such as 500m/1Gi",
                names.join(", ")
            ));
        };
        let amount = |text: &str| amount(text, word);
        Ok(Self {
            cpu: amount(cpu)?,
            memory: amount(memory)?,
            ..Self::default()
        })
    }
}

/// Parses a positive quantity. Memory without a unit (`2/4`) is a common mistake, which the caller
/// checks.
fn amount(text: &str, word: &str) -> Result<Quantity, String> {
    let found: Quantity = text
        .parse()
        .map_err(|_| format!("`{word}`: `{text}` is not a quantity such as 2, 500m or 4Gi"))?;
    if found > Quantity::ZERO {
        Ok(found)
    } else {
        Err(format!("`{word}`: `{text}` must be greater than zero"))
    }
}

impl Wish {
    /// Parses a workload request.
    ///
    /// # Errors
    /// Returns a message that says what is invalid and what was expected.
    pub fn parse(text: &str, profile: &Profile) -> Result<Self, String> {
        let (count, words) = counted(text)?;
        let mut words = words.into_iter();
        let Some(size) = words.next() else {
            return Err(format!("expected {GRAMMAR}"));
        };
        let mut wish = Self {
            count,
            size: Footprint::parse(size, profile)?,
            ..Self::default()
        };
        if wish.size.memory < Quantity::whole(1 << 20) {
            return Err(format!(
                "`{size}` requests less than 1Mi of memory: is a unit missing?"
            ));
        }
        let mut labels = Vec::new();
        for word in words {
            if let Some(taint) = word.strip_prefix("tolerate:") {
                wish.tolerations.push(toleration(taint));
            } else if let Some((key, value)) = word.split_once('=') {
                labels.push((key.into(), value.into()));
            } else if let Some((class, size)) = word.split_once('/') {
                wish.storage = Some((class.into(), amount(size, word)?));
            } else {
                return Err(format!("cannot parse `{word}`: expected {GRAMMAR}"));
            }
        }
        wish.selector = Labels::new(labels);
        Ok(wish)
    }
}

/// Splits off the leading replica count: `3 x medium`, `3x medium`, `3xmedium` or `3 medium`.
fn counted(text: &str) -> Result<(u32, Vec<&str>), String> {
    let mut words: Vec<&str> = text.split_whitespace().collect();
    let first = words.first().copied().unwrap_or_default();
    let (number, rest) = first.split_at(first.chars().take_while(char::is_ascii_digit).count());
    let times = rest.strip_prefix(['x', '×']);
    if number.is_empty() || (times.is_none() && !rest.is_empty()) {
        return Ok((1, words));
    }
    match times {
        Some(glued) if !glued.is_empty() => words[0] = glued,
        Some(_) => drop(words.remove(0)),
        None => {
            let alone = words.get(1).is_some_and(|word| matches!(*word, "x" | "×"));
            words.drain(..if alone { 2 } else { 1 });
        }
    }
    match number.parse() {
        Ok(count) if (1..=MOST).contains(&count) => Ok((count, words)),
        _ => Err(format!("{number} replicas: expected 1 to {MOST}")),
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
    fn a_number_may_stand_before_a_size_in_any_way_people_write_it() {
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
        ] {
            let wish = Wish::parse(text, &profile()).unwrap();
            assert_eq!(
                (wish.count, wish.size.to_string().as_str()),
                (count, size),
                "{text}"
            );
        }
    }

    #[test]
    fn what_else_is_wanted_stands_behind_it() {
        let text = "2 x medium lvms-vg1/20Gi disk=ssd tolerate:gpu=yes:NoSchedule tolerate:old";
        let wish = Wish::parse(text, &profile()).unwrap();
        assert_eq!(
            wish.storage,
            Some(("lvms-vg1".into(), "20Gi".parse().unwrap()))
        );
        assert!(wish.selector.is("disk", "ssd"));
        let borne: Vec<(&str, &str, &str)> = (wish.tolerations.iter())
            .map(|one| (&*one.key, &*one.value, &*one.operator))
            .collect();
        assert_eq!(borne, [("gpu", "yes", "Equal"), ("old", "", "Exists")]);
        assert_eq!(&*wish.tolerations[0].effect, "NoSchedule");
        assert_eq!(wish.to_string(), text, "formatting round-trips");
    }

    #[test]
    fn what_is_wrong_is_said_with_what_was_expected() {
        for (text, words) in [
            ("", "expected [N x]"),
            ("3 x", "expected [N x]"),
            ("3 x huge", "medium, xl, light"),
            ("0 x medium", "1 to 1000"),
            ("99999999999 x medium", "1 to 1000"),
            ("2/4", "is a unit missing?"),
            ("2/four", "`four` is not a quantity"),
            ("-1/4Gi", "must be greater than zero"),
            ("medium quickly", "cannot parse `quickly`"),
        ] {
            let why = Wish::parse(text, &profile()).unwrap_err();
            assert!(why.contains(words), "{text}: {why}");
        }
    }
}
