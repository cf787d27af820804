//! Completes a partial profile, and checks the values of a profile.

use std::collections::BTreeMap;

use toml::de::DeTable;

use super::{Field, Invalid};
use crate::domain::{CommandRule, Profile, Quantity, Size, Thresholds};

/// The smallest amount of memory or storage that is not taken for a missing unit.
const MIN_BYTES: Quantity = Quantity::whole(1 << 20);

/// Fills in what the file leaves out. Thresholds need nothing: their defaults are the neutral ones.
pub(super) fn inherit(profile: &mut Profile, file: &DeTable<'_>, neutral: &Profile) {
    let has = |key: &str| Field::top(key).is_in(file);
    let mut thresholds = thresholds(&profile.thresholds, file).into_iter().flatten();
    let is_complete = has("sizes")
        && has("vm-sizes")
        && Field::top("thresholds").at("large-share").is_in(file)
        && thresholds.all(|(field, _)| field.is_in(file));
    if !is_complete && !has("backup-max-age-days") {
        profile.backup_max_age_days = neutral.backup_max_age_days;
    }
    for (own, inherited) in [
        (&mut profile.sizes, &neutral.sizes),
        (&mut profile.vm_sizes, &neutral.vm_sizes),
    ] {
        for (name, size) in inherited {
            if let Some(own) = own.get_mut(name) {
                inherit_size(own, size);
            } else if !is_complete {
                own.insert(name.clone(), size.clone());
            }
        }
    }
}

/// Completes a size that lacks a request. A limit below the size's own request is not inherited.
fn inherit_size(own: &mut Size, neutral: &Size) {
    if !own.cpu.is_empty() && !own.memory.is_empty() {
        return;
    }
    let fill = |request: &mut String, limit: &mut String, inherited: [&String; 2]| {
        if request.is_empty() {
            request.clone_from(inherited[0]);
        }
        let amount = |text: &str| text.parse::<Quantity>().ok();
        if limit.is_empty() && amount(inherited[1]) >= amount(request) {
            limit.clone_from(inherited[1]);
        }
    };
    fill(
        &mut own.cpu,
        &mut own.cpu_limit,
        [&neutral.cpu, &neutral.cpu_limit],
    );
    fill(
        &mut own.memory,
        &mut own.memory_limit,
        [&neutral.memory, &neutral.memory_limit],
    );
}

/// Returns each pair of a warning and a critical threshold, under the keys that the file uses.
fn thresholds(values: &Thresholds, file: &DeTable<'_>) -> [[(Field, f64); 2]; 3] {
    let field = |key: &str| Field::top("thresholds").at(key);
    let of_node = |level: &str| {
        let alias = field(&format!("blade-{level}"));
        if alias.is_in(file) {
            alias
        } else {
            field(&format!("node-{level}"))
        }
    };
    [
        [
            (field("cluster-warning"), values.cluster_warning),
            (field("cluster-critical"), values.cluster_critical),
        ],
        [
            (of_node("warning"), values.blade_warning),
            (of_node("critical"), values.blade_critical),
        ],
        [
            (field("storage-warning"), values.storage_warning),
            (field("storage-critical"), values.storage_critical),
        ],
    ]
}

/// Returns the first invalid value as an error.
pub(super) fn validate(profile: &Profile, file: &DeTable<'_>) -> Result<(), Invalid> {
    for [(low, warning), (high, critical)] in thresholds(&profile.thresholds, file) {
        fraction(low.clone(), warning)?;
        fraction(high.clone(), critical)?;
        if warning > critical {
            let field = if low.is_in(file) { low } else { high };
            return Err(field.invalid(format!(
                "the warning threshold {warning} is above the critical threshold {critical}: expected both to be set, with warning at most critical"
            )));
        }
    }
    let large_share = profile.thresholds.large_share;
    fraction(Field::top("thresholds").at("large-share"), large_share)?;
    let policy = Field::top("policy");
    fraction(policy.at("requested"), profile.policy.requested)?;
    for (key, value) in [
        ("large-cpu", profile.policy.large_cpu),
        ("large-memory-gib", profile.policy.large_memory_gib),
    ] {
        if value.is_nan() || value < 0.0 {
            let why = format!("{value} is out of range: expected 0 or more");
            return Err(policy.at(key).invalid(why));
        }
    }
    sizes("sizes", &profile.sizes)?;
    sizes("vm-sizes", &profile.vm_sizes)?;
    for (class, facts) in &profile.storage {
        if !facts.capacity.is_empty() {
            bytes(
                Field::top("storage").at(class).at("capacity"),
                &facts.capacity,
            )?;
        }
    }
    if !["", "neutral", "seed-lab", "none"].contains(&profile.approved.as_str()) {
        return Err(Field::top("approved").invalid(format!(
            "no bundled list `{}`: expected neutral, seed-lab or none",
            profile.approved
        )));
    }
    Ok(())
}

/// Returns the first invalid value of the rules for typed commands as an error.
pub(super) fn validate_rules(rules: &[CommandRule]) -> Result<(), Invalid> {
    for (at, rule) in rules.iter().enumerate() {
        let entry = Field::top("command-rule").at(at);
        if rule.commands.is_empty() && rule.hosts.is_empty() {
            return Err(entry.invalid("this rule covers nothing: expected `commands` or `hosts`"));
        }
        if rule
            .commands
            .iter()
            .any(|command| command.trim().is_empty())
        {
            let why = "a command is empty: expected a program and its verb, such as \"qm set\"";
            return Err(entry.at("commands").invalid(why));
        }
        for host in &rule.hosts {
            if let Err(err) = glob::Pattern::new(host) {
                let why = format!("`{host}` is not a pattern such as \"node*\": {}", err.msg);
                return Err(entry.at("hosts").invalid(why));
            }
        }
    }
    Ok(())
}

fn fraction(field: Field, value: f64) -> Result<(), Invalid> {
    if (0.0..=1.0).contains(&value) {
        return Ok(());
    }
    Err(field.invalid(format!(
        "{value} is out of range: expected a fraction from 0 to 1, such as 0.85 for 85%"
    )))
}

/// A function that checks an amount of one resource.
type Amount = fn(Field, &str) -> Result<Quantity, Invalid>;

fn sizes(section: &str, sizes: &BTreeMap<String, Size>) -> Result<(), Invalid> {
    for (name, size) in sizes {
        let entry = Field::top(section).at(name);
        let resources: [(&str, &str, &str, Amount); 2] = [
            ("cpu", &size.cpu, &size.cpu_limit, cores),
            ("memory", &size.memory, &size.memory_limit, bytes),
        ];
        for (key, request, limit, amount) in resources {
            if request.is_empty() {
                let why = format!("size `{name}` has no `{key}`: expected both cpu and memory");
                return Err(entry.at(key).invalid(why));
            }
            let requested = amount(entry.at(key), request)?;
            let field = entry.at(format!("{key}-limit"));
            if !limit.is_empty() && amount(field.clone(), limit)? < requested {
                let why = format!("`{limit}` is below the request: expected at least {request}");
                return Err(field.invalid(why));
            }
        }
    }
    Ok(())
}

fn cores(field: Field, text: &str) -> Result<Quantity, Invalid> {
    Quantity::cores_from(text)
        .filter(|cores| *cores >= Quantity::ZERO)
        .ok_or_else(|| {
            field.invalid(format!(
                "`{text}` is not an amount of CPU: expected a quantity such as 2, 0.5 or 500m"
            ))
        })
}

fn bytes(field: Field, text: &str) -> Result<Quantity, Invalid> {
    match text.parse::<Quantity>() {
        Ok(amount) if amount >= MIN_BYTES => Ok(amount),
        Ok(_) => Err(field.invalid(format!(
            "`{text}` is less than 1Mi: expected a quantity with a unit, such as 512Mi or 4Gi"
        ))),
        Err(_) => Err(field.invalid(format!(
            "`{text}` is not a quantity: expected a number and a unit as in Kubernetes, such as 512Mi, 1.5Gi or 2T"
        ))),
    }
}
