//! Reads an error as a failed call: how it failed, and which addresses it names.

use std::sync::LazyLock;

use super::phrases::Phrases;
use crate::{
    domain::CompactSort,
    insight::diagnosis::{
        logs::{
            error_text::{Errno, ErrorText},
            line,
        },
        runbook::lazy_regex::LazyRegex,
        spec::endpoints::Endpoint,
    },
};

/// How a call failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    Unresolved,
    /// The name server did not answer, so the name may exist.
    LookupUnanswered,
    /// The connection was refused, had no route or timed out.
    Unreachable,
    /// The program itself answered with 502, 503 or 504, as a proxy does for its backend.
    Gateway,
    /// The connection was made, and the answer came too late.
    Slow,
    NoScheme,
    NotTls,
    CertificateExpired,
    CertificateRejected,
    NoPassword,
    LoginRefused,
    /// The server has no such user or database.
    UnknownLogin,
    SchemaMissing,
    /// A write reached a replica.
    ReadOnlyServer,
    Limit(Limit),
    /// Anything else, which a server may have passed on.
    Other,
}

/// What a server has run out of, or does not allow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limit {
    Connections,
    Memory,
    Disk,
    Size,
    Rate,
    Access,
}

/// The phrases of each fault, in lower case and separated by `|`. The first that matches counts.
#[rustfmt::skip]
const PHRASES: [(Fault, &str); 17] = [
    (Fault::Limit(Limit::Connections), "too many clients|too many connections|too many open connections|\
        connection slots|max number of clients|max_user_connections|no more connections|connections are not enough"),
    (Fault::Limit(Limit::Memory), "when used memory"),
    (Fault::Limit(Limit::Disk), "misconf |could not extend file|' is full|disk watermark|flood stage|flood-stage"),
    (Fault::Limit(Limit::Size), "too large body|entity too large|payload too large|packet too large|oversize packet"),
    (Fault::Limit(Limit::Rate), "limiting requests|limiting connections|too many requests"),
    (Fault::Limit(Limit::Access), "forbidden by rule"),
    (Fault::NoPassword, "noauth|no password supplied|using password: no|authentication required"),
    (Fault::LoginRefused, "authentication failed|auth failed|access denied for user|wrongpass|invalid password|\
        invalid username-password|bad user name or password|not authori|unauthori|login failed"),
    (Fault::UnknownLogin, "unknown database"),
    (Fault::SchemaMissing, "no such table|no such column|unknown column|pending migration"),
    (Fault::ReadOnlyServer, "read only replica|read-only transaction|read-only option|notwritableprimary"),
    (Fault::CertificateExpired, "certificate has expired|cert_has_expired|certificateexpiredexception"),
    (Fault::CertificateRejected, "x509:|certificate verify failed|certificate problem|pkix path|subject alternative"),
    (Fault::NotTls, "wrong version number|wrong_version_number|http response to https client|not look like a tls handshake"),
    (Fault::NoScheme, "unknown url type|protocol scheme|no scheme|no connection adapters|unsupported protocol"),
    (Fault::Slow, "timed out) while reading|timed out while reading|read timed out|read operation timed out"),
    (Fault::Unreachable, " refused|econnreset|ehostunreach|error connecting to|unabletoconnect|connection failed|\
        timeout expired|can't reach|cannot reach|could not reach|unable to reach|not reachable|were reachable|\
        no server available|no servers available|no endpoints|any active endpoint|no healthy|no live upstreams|\
        code = unavailable|link failure|could not be established| - no response|is down"),
];

/// How a lookup fails that got no usable response, in lower case.
const UNANSWERED: [&str; 8] = [
    "timeout",
    "timed out",
    "misbehaving",
    "refused",
    "unreachable",
    "no route to host",
    "not permitted",
    "could be reached",
];

static FAULTS: LazyLock<Phrases<Fault>> =
    LazyLock::new(|| Phrases::new(PHRASES.map(|(fault, phrases)| (fault, phrases.split('|')))));
static UNRESOLVED: LazyLock<LazyRegex> = LazyLock::new(|| {
    let patterns = [
        r"\bENOTFOUND|EAI_AGAIN|no such host|server misbehaving|nodename nor servname|getaddrinfo failed",
        r"could not translate host name|name or service not known|name does not resolve|NXDOMAIN|bad address",
        r"temporary failure in name resolution|DNS (resolution|lookup|query)[^\n]{0,20}fail|non-existing domain",
        r"(can.?t|can ?not|unable to|failed to|could not|could ?n.t) (be )?(resolve|look ?up)|no resolvable",
        r"host not found in|unknown ?host|unknown mysql server host|name resolver error|no address associated",
        r"\blookup \S+ on \S+:53: |\bdial (tcp|udp)[46]?: lookup \S+: |\blookup [\w-]+\.[\w.-]+: i/o timeout",
        r"resolving timed out|no servers could be reached|\bquery(A|AAAA|Srv) E[A-Z]+|DnsNameResolverTimeout|\[Errno -3\]",
    ];
    LazyRegex::built_in(format!("(?i){}", patterns.join("|")))
});
/// Matches resolution errors about things other than hosts, such as modules or placeholders.
static NO_HOST: LazyLock<LazyRegex> = LazyLock::new(|| {
    LazyRegex::built_in(r"(?i)resolve[^\n]{0,20} (placeholder|module|dependenc|propert|symbol|type|reference|plugin|import|variable|class|view|bean|method|path|package|conflict|expression|template|parameter)|look ?up (the |effective |local )*(user|group) id|(resolve|look ?up) (the |an? )?(symlink|link|device|disk|file|directory|volume|mount)s?[ :]|(resolve|look ?up) [^\n]*(no such file or directory|no such device|not a directory|levels of symbolic links)".into())
});
static UNRESOLVED_NAME: LazyLock<LazyRegex> = LazyLock::new(|| {
    LazyRegex::built_in(r#"(?i)(?:(?:ENOTFOUND|EAI_AGAIN) |lookup |can.t find |host name "|resolve (?:host:? |address )?["']?|bad address '?|unknown ?host(?:Exception)?:? |upstream "|address of ["']?|host ["'])([a-z0-9][\w.-]*)|([a-z0-9][a-z0-9.-]*)(?::\d+)?["']?[:,.]? (?:Name or service not known|Temporary failure in name resolution|Name does not resolve|no such host)"#.into())
});
static STATUS: LazyLock<LazyRegex> = LazyLock::new(|| {
    LazyRegex::built_in(r#"(?i)(?:http(?:/[\d.]+| error)?|status(?:[ _]?code)?|returned(?: error)?|response(?: code)?)[ :="]{1,3}([45]\d\d)\b|\b([45]\d\d):? (?:client error|server error|bad gateway|service unavailable|internal server|gateway time)"#.into())
});

/// An error, read as a failed call.
#[derive(Debug)]
pub(crate) struct FailedCall {
    pub fault: Fault,
    /// The HTTP status that the program got, or answered with.
    pub status: Option<u16>,
    /// Whether the line is from the program's own access log.
    pub is_own_answer: bool,
    /// The addresses that it names, the most likely one first.
    pub named: Vec<Endpoint>,
}

impl FailedCall {
    pub(crate) fn parse(error: &ErrorText) -> Self {
        let (_, own) = line::role_and_status(&error.text);
        let status = own.or_else(|| error.text[STATUS.groups(&error.text).next()?].parse().ok());
        let fault = match (own, Fault::of(error), status) {
            (Some(502..=504), ..) => Fault::Gateway,
            (None, Fault::Other, Some(401)) => Fault::LoginRefused,
            (None, Fault::Other, Some(413)) => Fault::Limit(Limit::Size),
            (None, Fault::Other, Some(429)) => Fault::Limit(Limit::Rate),
            (None, fault, _) => fault,
            (Some(_), ..) => Fault::Other,
        };
        let mut named = own.map_or_else(|| error.endpoints(), |_| Vec::new());
        named.compact_sort_by_key(|at| at.port.is_none());
        if fault.is_lookup() {
            // An IP address in a failed lookup is that of the name server.
            named.retain(|at| at.ip().is_none());
            let host = unresolved_name(&error.text).map(|host| Endpoint {
                host: host.trim_end_matches('.').to_owned(),
                port: None,
            });
            let host = host.filter(|at| at.host.contains(char::is_alphabetic));
            named.splice(0..0, host);
        }
        Self {
            fault,
            status,
            is_own_answer: own.is_some(),
            named,
        }
    }
}

impl Fault {
    /// Judges a text by its words alone.
    pub(crate) fn of_text(text: &str) -> Self {
        Self::of(&ErrorText::new(text, ""))
    }

    fn of(error: &ErrorText) -> Self {
        if UNRESOLVED.is_match(&error.text) && !NO_HOST.is_match(&error.text) {
            return if error.has(&UNANSWERED) {
                Self::LookupUnanswered
            } else {
                Self::Unresolved
            };
        }
        let lacks = |things: &[&str]| error.has(things) && error.has(&["not exist", "n't exist"]);
        match FAULTS.first_in(&error.lower) {
            Some(fault) => fault,
            None if lacks(&["role \"", "database \""]) => Self::UnknownLogin,
            None if lacks(&["relation \"", "column ", "table '"]) => Self::SchemaMissing,
            None if error.errno == Some(Errno::Unreachable) => Self::Unreachable,
            None => Self::Other,
        }
    }

    pub(crate) const fn is_lookup(self) -> bool {
        matches!(self, Self::Unresolved | Self::LookupUnanswered)
    }

    pub(crate) const fn is_login(self) -> bool {
        matches!(
            self,
            Self::NoPassword | Self::LoginRefused | Self::UnknownLogin
        )
    }
}

/// Returns the name that a lookup failed for. In "failed to resolve upstream", there is none.
fn unresolved_name(text: &str) -> Option<&str> {
    const NOUNS: &str = "address backend dns domain endpoint host hostname ip name peer proxy remote server service target upstream url";
    const FILLERS: &str = "a an any error failed failure for its of the timed timeout";
    let name = UNRESOLVED_NAME.groups(text).find(|name| {
        let is_in = |words: &str| {
            words
                .split(' ')
                .any(|word| word.eq_ignore_ascii_case(&text[name.clone()]))
        };
        !(is_in(FILLERS) || is_in(NOUNS) && text[..name.start].ends_with("resolve "))
    });
    name.map(|name| &text[name])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_gives_its_fault_and_its_destination() {
        use Fault::{Gateway, LoginRefused, Other, Unreachable, Unresolved};
        let too_large = Fault::Limit(Limit::Size);
        for (text, fault, destination) in [
            ("error connecting to a.test:587", Unreachable, "a.test:587"),
            ("ConnectException: Connection refused", Unreachable, ""),
            ("main.go:42: could not connect to server", Unreachable, ""),
            ("lookup db on 10.0.0.10:53: no such host", Unresolved, "db"),
            ("Could not resolve placeholder 'a'", Other, ""),
            (
                "failed to resolve upstream: i/o timeout",
                Fault::LookupUnanswered,
                "",
            ),
            (
                "cannot resolve server: lookup backend: no such host",
                Unresolved,
                "backend",
            ),
            ("db:5432: authentication failed", LoginRefused, "db:5432"),
            ("task 500: http://web/a: HTTP 413", too_large, "web:80"),
            ("10.0.0.1 - - \"GET / HTTP/1.1\" 502 9", Gateway, ""),
        ] {
            let call = FailedCall::parse(&ErrorText::new(text, ""));
            let first = call.named.first().map(Endpoint::to_string);
            let found = (call.fault, first.unwrap_or_default());
            assert_eq!(found, (fault, destination.to_owned()), "{text}");
        }
    }
}
