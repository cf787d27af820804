//! The sizes that a host declares, directly or by naming an entry in a table of sizes.

use super::{
    host::Host,
    variable::{Meaning, Variable, applies_to, multiplier},
};
use crate::domain::{DeclaredSize, GuestKind, GuestResource};

/// A variable that may decide the size of a resource.
struct Candidate<'a> {
    /// The precedence. At the same level, a number wins over a named size, and that over Jinja.
    rank: (usize, bool, bool),
    resource: GuestResource,
    amount: Option<u64>,
    variable: &'a Variable,
}

/// Returns the sizes that take precedence for a guest of this kind.
pub(super) fn declared(host: &Host, kind: GuestKind) -> Vec<DeclaredSize> {
    let mut candidates = Vec::new();
    for (level, variable) in &host.variables {
        let sizes: Vec<_> = match Meaning::of(host.key_of(variable)) {
            _ if !applies_to(&variable.name, kind) => continue,
            Some(Meaning::SizeName) => named(host, kind, variable),
            _ => Vec::from_iter(size(host, variable, host.key_of(variable))),
        };
        candidates.extend(sizes.into_iter().map(|size| {
            let is_direct = size.variable.name == variable.name;
            Candidate {
                rank: (*level, size.amount.is_some(), is_direct),
                ..size
            }
        }));
    }
    if candidates.is_empty() {
        candidates = unrecognized(host, kind);
    }
    let wins = |size: &&Candidate<'_>| {
        let mut rivals = candidates.iter();
        rivals.all(|other| other.resource != size.resource || other.rank <= size.rank)
    };
    let declared = |size: &Candidate<'_>| DeclaredSize {
        resource: size.resource,
        amount: size.amount,
        variable: size.variable.name.clone(),
        at: size.variable.at.line(),
    };
    candidates.iter().filter(wins).map(declared).collect()
}

/// Returns the sizes in dictionaries that have several, but whose names do not say that they are the
/// guest's. Their amounts count as unknown.
fn unrecognized(host: &Host, kind: GuestKind) -> Vec<Candidate<'_>> {
    let mut found = Vec::new();
    for (_, variable) in &host.variables {
        if let Some((dictionary, key)) = variable.name.split_once('.')
            && applies_to(&variable.name, kind)
            && let Some(size) = size(host, variable, key)
        {
            found.push((dictionary, size));
        }
    }
    let dictionaries = found.chunk_by(|(a, _), (b, _)| a == b);
    let sizes = dictionaries.filter(|sizes| sizes.len() > 1).flatten();
    let unknown = sizes.map(|(_, size)| Candidate {
        amount: None,
        ..*size
    });
    unknown.collect()
}

/// Reads a variable as a size, if `name` is that of one.
fn size<'a>(host: &Host, variable: &'a Variable, name: &str) -> Option<Candidate<'a>> {
    let Meaning::Size(resource, unit) = Meaning::of(name)? else {
        return None;
    };
    let text = host.text_of(variable)?;
    let amount = amount(&text, unit);
    // other text is no size: `cpu: host` is a processor type
    (amount.is_some() || text.contains("{{")).then_some(Candidate {
        rank: Default::default(),
        resource,
        amount,
        variable,
    })
}

/// Returns the sizes in the table entry that `choice` names. Without one, all sizes are unknown.
fn named<'a>(host: &'a Host, kind: GuestKind, choice: &'a Variable) -> Vec<Candidate<'a>> {
    let is_name = |text: &String| amount(text, 1).is_none();
    let Some(name) = host.text_of(choice).filter(is_name) else {
        return Vec::new();
    };
    let entry = format!(".{name}.");
    let in_table = |(_, variable): &'a (usize, Variable)| {
        let (table, field) = variable.name.split_once(&entry)?;
        let candidate = size(host, variable, field)?;
        applies_to(&format!("{table}.{field}"), kind).then_some(candidate)
    };
    let found: Vec<_> = host.variables.iter().filter_map(in_table).collect();
    if !found.is_empty() {
        return found;
    }
    let unknown = |resource| Candidate {
        rank: Default::default(),
        resource,
        amount: None,
        variable: choice,
    };
    GuestResource::ALL.map(unknown).into()
}

/// Parses `4`, `2G` or `1.5 GiB`. A number without a unit is multiplied by `unit`.
#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    clippy::cast_precision_loss
)] // it is not negative, and a unit is a power of two
fn amount(text: &str, unit: u64) -> Option<u64> {
    let number = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let unit = match &text[number.len()..] {
        "" => unit,
        suffix => multiplier(suffix)?,
    };
    let number: f64 = number.trim().parse().ok()?;
    (number > 0.0).then(|| (number * unit as f64).round() as u64)
}
