//! Resolves a refused login by comparing the client's settings with the server's.

use super::{callee::Call, server};
use crate::{
    domain::{Container, EnvValue, SecretValue, Service, secret_patterns::is_secret_name},
    insight::diagnosis::{
        causes, confidence,
        engine::{context::Context, correction::Correction},
        logs::call::Fault,
        lookup::{
            settings::{Setting, Settings, Source},
            similar, workloads,
        },
        rules::resolve::failure::{Failure, Lead},
    },
};

/// Last words of the variables that name a user, and of those that name a database.
const ROLES: [&[&str]; 2] = [
    &["USER", "USERNAME"],
    &["DB", "DATABASE", "DB_NAME", "DBNAME"],
];
/// Directives and flags that take a password.
const DIRECTIVES: [&str; 5] = ["requirepass", "password", "allow_anonymous", " -a ", " -P "];

/// One side of a login.
struct Side<'s> {
    container: &'s Container,
    settings: &'s Settings<'s>,
}

/// Returns whether the settings of the two sides explain a refused login.
pub(super) fn examine(cx: &mut Context<'_>, call: &Call<'_>) -> bool {
    let pods = call
        .services()
        .map(|service| workloads::pods_behind(cx, &service.meta.key));
    let mut pods = pods.flatten();
    // The client often logs only that it was refused, while the server logs which user.
    let line =
        pods.find_map(|pod| server::line_with(cx, &pod, |text| Fault::of_text(text).is_login()));
    drop(pods);
    let is_explained = compare(cx, call).is_some_and(|lead| call.conclude(cx, lead));
    cx.support(causes::DB_AUTH_FAILED, line.as_slice());
    is_explained
}

fn compare(cx: &Context<'_>, call: &Call<'_>) -> Option<Lead> {
    let failure = call.failure;
    let service = call.server()?;
    let pods = workloads::pods_behind(cx, &service.meta.key);
    let pod = pods
        .first()
        .filter(|pod| pod.meta.labels != failure.pod.meta.labels)?;
    let container = pod.spec.containers.first()?;
    let settings = Settings::of(cx, pod, container);
    let server = Side {
        container,
        settings: &settings,
    };
    let is_unknown = call.fault == Fault::UnknownLogin;
    let lead = other_name(failure, &server, is_unknown).or_else(|| {
        let lead = passwords(cx, call, &server, service)?;
        (!is_unknown).then_some(lead)
    })?;
    let name = cx.inventory().workload_of(&pod.reference()).key.name;
    Some(lead.with("server_name", name))
}

/// Finds a user or database that the error quotes, and that the server is set up without.
fn other_name(failure: &Failure<'_>, server: &Side<'_>, is_unknown: bool) -> Option<Lead> {
    let (before, rest) = ["database ", "user ", "role "].iter().find_map(|mark| {
        let mut after = failure.error.text.split(mark).skip(1);
        Some((mark, after.find_map(|rest| rest.strip_prefix(['"', '\'']))?))
    })?;
    let used = rest.split(['"', '\'']).next()?;
    let (endings, what) = match *before {
        "database " => (ROLES[1], "database"),
        _ => (ROLES[0], "user"),
    };
    let has_role = |setting: &&Setting| {
        setting
            .variable()
            .is_some_and(|name| endings.iter().any(|end| name.ends_with(end)))
    };
    let theirs = server.settings.iter().find(has_role)?;
    let expected = theirs
        .text
        .as_deref()
        .filter(|expected| *expected != used)?;
    let mut own = failure.settings.containing(used);
    let own = failure
        .settings
        .containing(used)
        .find(has_role)
        .or_else(|| own.next());
    // A server may have more users than its variables name.
    let confidence = if is_unknown {
        confidence::CONFIRMED
    } else {
        confidence::STRONG
    };
    let variable = own.filter(|own| own.text() == used);
    let correction = variable.and_then(|own| own.corrected(used, expected));
    let is_open = !similar::is_typo(used, expected);
    let correction = correction.map(|correction| Correction {
        is_open,
        ..correction
    });
    let lead = Lead::new(causes::LOGIN_NAME_DIFFERS, confidence)
        .changing(own)
        .correcting(correction)
        .with("what", what)
        .with("used", used)
        .with("expected", expected)
        .with("theirs", theirs.describe());
    Some(lead.quoting([theirs.evidence()]))
}

fn passwords(
    cx: &Context<'_>,
    call: &Call<'_>,
    server: &Side<'_>,
    service: &Service,
) -> Option<Lead> {
    let failure = call.failure;
    let client = Side {
        container: failure.container,
        settings: failure.settings,
    };
    let theirs = server.password(service);
    let with_server = |lead: Lead| {
        let lead = lead.with_some("theirs", theirs.map(Setting::describe));
        lead.quoting(theirs.map(Setting::evidence))
    };
    let own = client.password(service);
    if call.fault == Fault::NoPassword || own.is_none() && client.settings.unread.is_empty() {
        let lead = Lead::new(causes::LOGIN_WITHOUT_PASSWORD, confidence::STRONG);
        let lead = with_server(lead.naming(own));
        return (theirs.is_some() || own.is_some()).then_some(lead);
    }
    let own = own?;
    let is_same_key = own.holder().is_some() && own.holder() == theirs.and_then(Setting::holder);
    let are_equal = theirs.and_then(|theirs| {
        if is_same_key {
            Some(true)
        } else {
            client.value(cx, own)?.equals(&server.value(cx, theirs)?)
        }
    });
    let has_newline =
        matches!(client.value(cx, own), Some(Value::Secret(value)) if value.ends_with_newline);
    let lead = match are_equal {
        Some(true) => Lead::new(causes::LOGIN_PASSWORD_STALE, confidence::STRONG),
        Some(false) => Lead::new(causes::LOGIN_PASSWORDS_DIFFER, confidence::CERTAIN)
            .with_some("newline", has_newline.then_some("a line break"))
            .checked("The passwords of client and server differ".into()),
        None => Lead::new(causes::LOGIN_PASSWORD_REFUSED, confidence::STRONG),
    };
    // A pod can refer only to a Secret of its own namespace.
    let shared = theirs.and_then(Setting::holder).filter(|(object, _)| {
        object.kind == "Secret" && object.key.namespace == *failure.pod.meta.namespace()
    });
    let lead = lead
        .with_some("variable", own.variable())
        .with_some("server_secret", shared.map(|(object, _)| &object.key.name))
        .with_some("server_key", shared.map(|(_, key)| key));
    Some(with_server(lead.naming(Some(own))))
}

/// A password that can be compared, but is never shown.
enum Value<'v> {
    Literal(&'v str),
    Secret(&'v SecretValue),
}

impl Value<'_> {
    fn equals(&self, other: &Self) -> Option<bool> {
        match (self, other) {
            (Self::Literal(a), Self::Literal(b)) => Some(a == b),
            (Self::Secret(a), Self::Secret(b)) => Some(a == b),
            _ => None,
        }
    }
}

impl<'s> Side<'s> {
    /// Returns the setting that most likely has the password for a Service.
    fn password(&self, service: &Service) -> Option<&'s Setting> {
        let service = similar::letters(service.meta.name()).to_uppercase();
        let named = self.settings.iter().filter_map(|setting| {
            let name = setting.variable()?;
            let is_password = is_secret_name(name) || name.ends_with("AUTH");
            let is_for_server = [&*service, "DB", "PG", "SQL", "DATABASE", "POSTGRES"]
                .iter()
                .any(|word| name.contains(word));
            let rank = (
                name.contains("ROOT"),
                !is_for_server,
                !name.contains("PASS"),
            );
            is_password.then_some((rank, setting))
        });
        let in_text = |setting: &&Setting| {
            let is_variable = matches!(setting.source, Source::Variable(..));
            let has_directive = DIRECTIVES.iter().any(|word| setting.text().contains(word));
            setting.text().contains(":***@") || has_directive && !is_variable
        };
        let best = named
            .min_by_key(|(rank, _)| *rank)
            .map(|(_, setting)| setting);
        best.or_else(|| self.settings.iter().find(in_text))
    }

    fn value(&self, cx: &Context<'s>, setting: &Setting) -> Option<Value<'s>> {
        if let Some((object, key)) = setting.holder() {
            if object.kind != "Secret" {
                return None;
            }
            let data = cx.inventory().secret_data(&object.key).found()?;
            return data.values.get(key)?.as_ref().map(Value::Secret);
        }
        let name = setting.variable()?;
        let variable = self
            .container
            .env
            .iter()
            .find(|variable| variable.name == name)?;
        match &variable.value {
            // A capture has a mask in place of the password, and a URL has more than the password.
            EnvValue::Literal(text) if !text.contains(['*', '(', '/']) => {
                Some(Value::Literal(text))
            }
            _ => None,
        }
    }
}
