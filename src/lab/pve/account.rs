//! Proxmox VE accounts: API tokens, a user with a password, and their privileges.

use std::{collections::BTreeMap, time::Duration};

use axum::http::{HeaderMap, header};
use serde_json::{Map, Value, json};

use super::{release::Release, response::PveError};

/// The user that all tokens belong to.
pub(crate) const USER: &str = "sre-bot@pve";
/// A user with the same password, and a second factor.
const TFA_USER: &str = "two-factor@pve";
/// Delay before the server rejects invalid credentials.
pub(super) const AUTH_FAILURE_DELAY: Duration = Duration::from_secs(3);
/// The guests that the narrow token may see.
const NARROW_GUESTS: [&str; 6] = [
    "/vms/210", "/vms/211", "/vms/212", "/vms/213", "/vms/215", "/vms/216",
];

/// An account, which determines the privileges of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Account {
    /// Can see everything and perform all actions on guests and storages.
    Console,
    /// Can see all guests and the host, but no backups. Cannot change anything.
    Auditor,
    /// Can see half of the guests. Cannot change anything.
    Narrow,
    /// Has no privileges.
    Nobody,
}

/// An authenticated client.
pub(super) struct Login {
    pub account: Account,
    /// The user name as it appears in task IDs.
    pub user: String,
}

impl Account {
    /// Returns the full ID of the account's token, including the user.
    pub const fn token_id(self) -> &'static str {
        match self {
            Self::Console => "sre-bot@pve!sre-token",
            Self::Auditor => "sre-bot@pve!audit",
            Self::Narrow => "sre-bot@pve!narrow",
            Self::Nobody => "sre-bot@pve!nobody",
        }
    }

    /// Returns the ACL paths, each with the privileges granted on it and below it.
    fn grants(self, release: Release) -> Vec<(&'static str, Vec<&'static str>)> {
        let read_privileges = vec![
            "VM.Audit",
            "Datastore.Audit",
            "Sys.Audit",
            "SDN.Audit",
            "Pool.Audit",
            "Mapping.Audit",
        ];
        match self {
            Self::Console => {
                let write_privileges = [
                    "VM.PowerMgmt",
                    "VM.Snapshot",
                    "VM.Snapshot.Rollback",
                    "VM.Backup",
                    "VM.Allocate",
                    "VM.Config.Options",
                    "Datastore.Allocate",
                    "Datastore.AllocateSpace",
                    release.agent_privilege(),
                ];
                vec![("/", [read_privileges, write_privileges.to_vec()].concat())]
            }
            // The auditor role can query the guest agent only since version 9.
            Self::Auditor if release.is_nine() => {
                vec![(
                    "/",
                    [read_privileges, vec![release.agent_privilege()]].concat(),
                )]
            }
            Self::Auditor => vec![("/", read_privileges)],
            Self::Narrow => NARROW_GUESTS
                .into_iter()
                .map(|path| (path, vec!["VM.Audit"]))
                .chain([("/storage", vec!["Datastore.Audit"])])
                .collect(),
            Self::Nobody => Vec::new(),
        }
    }

    /// Returns the account's ACL, with further entries of a path and a privilege each.
    pub(super) fn acl(self, release: Release, granted: &[(String, String)]) -> Acl<'_> {
        let mut entries: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (path, privileges) in self.grants(release) {
            entries.insert(path, privileges);
        }
        for (path, privilege) in granted {
            entries
                .entry(path.as_str())
                .or_default()
                .push(privilege.as_str());
        }
        Acl(entries)
    }
}

/// The privileges granted to an account, by path.
pub(super) struct Acl<'a>(BTreeMap<&'a str, Vec<&'a str>>);

impl Acl<'_> {
    /// Returns the privileges of the nearest entry, which replaces those above it.
    fn effective(&self, path: &str) -> &[&str] {
        let covers = |acl_path: &str| {
            acl_path == "/" || acl_path == path || path.starts_with(&format!("{acl_path}/"))
        };
        // A path sorts after its ancestors.
        match self.0.iter().rfind(|(acl_path, _)| covers(acl_path)) {
            Some((_, privileges)) => privileges,
            None => &[],
        }
    }

    pub(super) fn allows(&self, path: &str, privilege: &str) -> bool {
        self.effective(path).contains(&privilege)
    }

    /// Returns `/access/permissions`: the ACL paths plus the few that are always listed.
    pub(super) fn permissions(&self) -> Value {
        let always = [
            "/",
            "/access",
            "/access/groups",
            "/nodes",
            "/pool",
            "/sdn",
            "/storage",
            "/vms",
        ];
        let mut out = Map::new();
        for path in always.into_iter().chain(self.0.keys().copied()) {
            let privileges = self.privileges_on(path);
            if !privileges.is_empty() {
                out.insert(path.to_owned(), Value::Object(privileges));
            }
        }
        Value::Object(out)
    }

    /// Returns the privileges on a path.
    pub(super) fn privileges_on(&self, path: &str) -> Map<String, Value> {
        let privileges = self.effective(path).iter();
        privileges
            .map(|privilege| ((*privilege).to_owned(), json!(1)))
            .collect()
    }
}

/// The inputs of a ticket: the secret, and the number of times all tickets were invalidated.
#[derive(Clone, Copy)]
pub(super) struct TicketKey<'a> {
    pub secret: &'a str,
    pub generation: u32,
}

impl TicketKey<'_> {
    fn ticket(self) -> String {
        format!(
            "PVE:{USER}:{:08X}::{}",
            0x6B00_3594 + self.generation,
            self.secret
        )
    }

    /// Returns the CSRF prevention token that goes with the ticket.
    fn csrf(self) -> String {
        format!("{:08X}:{}", 0x6B00_3594 + self.generation, self.secret)
    }
}

/// Handles `POST /access/ticket`.
pub(super) fn log_in(
    key: TicketKey<'_>,
    release: Release,
    parameters: &BTreeMap<String, String>,
) -> Result<Value, PveError> {
    let text = |name: &str| parameters.get(name).map_or("", String::as_str);
    let user = match text("realm") {
        "" => text("username").to_owned(),
        realm => format!("{}@{realm}", text("username")),
    };
    if user == TFA_USER && text("password") == key.secret {
        let challenge = "PVE:!tfa!{\"totp\"%3Atrue}:6B003594::c2lnbmF0dXJl";
        return Ok(
            json!({"username": user, "NeedTFA": 1, "ticket": challenge, "CSRFPreventionToken": key.csrf()}),
        );
    }
    let is_valid =
        user == USER && (text("password") == key.secret || text("password") == key.ticket());
    if !is_valid {
        return Err(PveError::new(401, "authentication failure"));
    }
    let all = Account::Console.acl(release, &[]).privileges_on("/");
    let with = |prefixes: &[&str]| -> Map<String, Value> {
        let is_wanted = |name: &str| prefixes.iter().any(|prefix| name.starts_with(*prefix));
        let privileges = all.clone().into_iter();
        privileges.filter(|(name, _)| is_wanted(name)).collect()
    };
    let capabilities = json!({"vms": with(&["VM."]), "nodes": with(&["Sys."]), "dc": with(&["Sys.", "SDN."]), "storage": with(&["Datastore."]), "access": {}, "sdn": with(&["SDN."]), "mapping": with(&["Mapping."])});
    Ok(
        json!({"username": USER, "ticket": key.ticket(), "CSRFPreventionToken": key.csrf(), "cap": capabilities}),
    )
}

/// Authenticates a request by ticket or token. A ticket takes precedence, and needs its CSRF token
/// for writes.
pub(super) fn authenticate(headers: &HeaderMap, key: TicketKey<'_>, writes: bool) -> Option<Login> {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    let cookie = text(header::COOKIE.as_str())
        .into_iter()
        .flat_map(|all| all.split("; "))
        .find_map(|cookie| cookie.strip_prefix("PVEAuthCookie="));
    if let Some(sent) = cookie {
        let sent = percent_decode(sent);
        let csrf = text("csrfpreventiontoken").unwrap_or_default();
        let is_valid = sent == key.ticket() && (!writes || csrf == key.csrf());
        return is_valid.then(|| Login {
            account: Account::Console,
            user: USER.into(),
        });
    }
    let sent = text(header::AUTHORIZATION.as_str())?.strip_prefix("PVEAPIToken=")?;
    let sent = percent_decode(sent);
    [
        Account::Console,
        Account::Auditor,
        Account::Narrow,
        Account::Nobody,
    ]
    .into_iter()
    .find(|account| sent == format!("{}={}", account.token_id(), key.secret))
    .map(|account| Login {
        account,
        user: account.token_id().into(),
    })
}

/// Returns the reason why authentication failed, for the status line. From 8.4.17 and 9.1.5 on, it
/// is the same for all wrong credentials.
pub(super) fn auth_failure_reason(headers: &HeaderMap, is_upgraded: bool) -> &'static str {
    let cookie = headers
        .get(header::COOKIE)
        .is_some_and(|value| value.as_bytes().starts_with(b"PVEAuthCookie="));
    if is_upgraded && (cookie || headers.contains_key(header::AUTHORIZATION)) {
        "Authentication failed!"
    } else if cookie {
        "permission denied - invalid PVE ticket"
    } else if headers.contains_key(header::AUTHORIZATION) {
        "invalid token value!"
    } else {
        "No ticket"
    }
}

/// Percent-decodes credentials. A plus sign is left as it is.
fn percent_decode(text: &str) -> String {
    let kept = text.replace('+', "%2B");
    url::form_urlencoded::parse(format!("v={kept}").as_bytes())
        .next()
        .map(|(_, value)| value.into_owned())
        .unwrap_or_default()
}
