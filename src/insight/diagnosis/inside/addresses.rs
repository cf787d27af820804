//! Assesses whether the hosts that a container needs resolve, and whether their ports answer.

use std::net::IpAddr;

use super::{
    Report,
    findings::{About, Assessment, Bearing, Found, Stance},
    inspection::AddressQuery,
    report::{Connection, Resolution},
};
use crate::insight::diagnosis::{CheckResult, causes, confidence, logs::call::Fault};

/// Causes that explain why a name does not resolve.
const UNRESOLVED: [&str; 4] = [
    causes::SERVICE_NOT_FOUND,
    causes::DNS_LOOKUP_FAILED,
    causes::POD_DNS_SETTINGS,
    causes::CLUSTER_DNS_DOWN,
];
/// Causes that explain why a port does not answer.
const UNREACHABLE: [&str; 3] = [
    causes::DEPENDENCY_REFUSED,
    causes::ADDRESS_PORT_MISMATCH,
    causes::NETWORK_POLICY_BLOCKS,
];

pub(super) fn assess(assessment: &mut Assessment<'_>, report: &Report) {
    let inspection = assessment.inspection;
    for (index, query) in inspection.addresses.iter().enumerate() {
        let connection = report.connections.get(&index).copied();
        // Any answer to a connection shows that the name has an address.
        let implied = connection.filter(|result| *result != Connection::Timeout);
        let resolution = report.names.get(&index).copied();
        let resolution = resolution.or(implied.map(|_| Resolution::Resolved));
        if query.host.parse::<IpAddr>().is_err() {
            assess_name(assessment, report, query, resolution);
        }
        if resolution.is_none_or(|result| result == Resolution::Resolved) {
            assess_port(assessment, report, query, connection);
        }
    }
}

fn assess_name(
    assessment: &mut Assessment<'_>,
    report: &Report,
    query: &AddressQuery,
    resolution: Option<Resolution>,
) {
    let host = &query.host;
    let title = format!("{host} resolves");
    let (result, stance, detail) = match resolution {
        Some(Resolution::Resolved) => (CheckResult::Pass, Stance::Refutes, "has an address"),
        Some(Resolution::Unknown) => (CheckResult::Fail, Stance::Supports, "has no address"),
        Some(Resolution::Timeout) => (CheckResult::Fail, Stance::Supports, "gets no DNS answer"),
        None => {
            let reason = report.reason_for_gap("timeout and getent");
            return assessment.check(&title, CheckResult::Unknown, reason);
        }
    };
    assessment.check(&title, result, detail);
    let bearing = Bearing {
        evidence: assessment.evidence(format!("{host} {detail}")),
        stance,
        causes: &UNRESOLVED,
        about: About::Name(host.clone()),
    };
    assessment.add(bearing.clone());
    // A name that nothing has failed to look up may not be in use.
    let inspection = assessment.inspection;
    let own_error = query.error.as_ref();
    let own_error = own_error.filter(|error| Fault::of_text(&error.quote).is_lookup());
    let error = own_error.or(inspection.lookup_error.as_ref());
    if result != CheckResult::Fail {
        return;
    }
    let Some(error) = error else {
        return;
    };
    let mut facts = vec![("host", host.as_str())];
    facts.extend(query.setting.as_deref().map(|name| ("setting", name)));
    assessment.propose(Found {
        runbook: causes::INSIDE_NAME_UNRESOLVED,
        object: inspection.pod.reference(),
        level: match (own_error, resolution) {
            (Some(_), Some(Resolution::Unknown)) => confidence::CERTAIN,
            _ => confidence::STRONG,
        },
        measured: bearing.evidence.clone(),
        needed: error.clone(),
        facts: &facts,
        unless: Some(bearing),
    });
}

fn assess_port(
    assessment: &mut Assessment<'_>,
    report: &Report,
    query: &AddressQuery,
    connection: Option<Connection>,
) {
    let Some(port) = query.port else { return };
    let address = format!("{}:{port}", query.host);
    let title = format!("{address} answers");
    let Some(connection) = connection else {
        let reason = report.reason_for_gap("timeout, and bash or nc,");
        return assessment.check(&title, CheckResult::Unknown, reason);
    };
    let detail = match connection {
        Connection::Open => "accepts a TCP connection",
        Connection::Refused => "refuses a TCP connection",
        Connection::Unreachable => "has no route",
        Connection::Timeout => "does not answer a TCP connection in time",
    };
    let (result, stance) = match connection {
        Connection::Open => (CheckResult::Pass, Stance::Refutes),
        _ => (CheckResult::Fail, Stance::Supports),
    };
    assessment.check(&title, result, detail);
    // An open port says nothing about another port of the same host.
    let mut others = assessment.inspection.addresses.iter();
    let is_ambiguous = others.any(|other| other.host == query.host && other.port != query.port);
    if stance == Stance::Supports || !is_ambiguous {
        assessment.add(Bearing {
            evidence: assessment.evidence(format!("{address} {detail}")),
            stance,
            causes: &UNREACHABLE,
            about: About::Name(query.host.clone()),
        });
    }
}
