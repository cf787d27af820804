//! Authentication to Proxmox VE: an API token, or a user login whose ticket lasts two hours.

use std::{
    sync::{Mutex, PoisonError},
    time::Duration,
};

use reqwest::header::{AUTHORIZATION, COOKIE, HeaderMap, HeaderName, HeaderValue};
use secrecy::{ExposeSecret, SecretString};
use serde_json::Value;
use tokio::time::Instant;

/// A ticket is renewed at half of its lifetime.
const RENEW_AFTER: Duration = Duration::from_secs(3600);
/// The header that write requests need in addition to the ticket.
const CSRF: HeaderName = HeaderName::from_static("csrfpreventiontoken");

/// Credentials for Proxmox VE.
#[derive(Clone, Debug)]
pub enum Credentials {
    /// An API token.
    Token {
        /// `user@realm!token`.
        id: String,
        /// The token secret.
        secret: SecretString,
    },
    /// A user name and password, which are exchanged for a ticket.
    Password {
        /// `user@realm`.
        username: String,
        /// Password.
        password: SecretString,
    },
}

impl Credentials {
    /// Names the authentication method.
    pub(super) const fn method(&self) -> &'static str {
        match self {
            Self::Token { .. } => "token",
            Self::Password { .. } => "password",
        }
    }

    /// Returns the `Authorization` header value for a token, or `None` for a password.
    fn token_header(&self) -> Option<SecretString> {
        match self {
            Self::Token { id, secret } => {
                Some(format!("PVEAPIToken={id}={}", secret.expose_secret()).into())
            }
            Self::Password { .. } => None,
        }
    }
}

/// The reason why a login response has no usable ticket.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TicketError {
    #[error("this user requires two-factor authentication: create an API token for the console")]
    TwoFactor,
    #[error("the login response contains no ticket")]
    Missing,
}

/// An authentication ticket.
#[derive(Clone)]
struct Ticket {
    cookie: SecretString,
    /// The CSRF prevention token, needed for write requests.
    csrf: SecretString,
    since: Instant,
}

/// Credentials and the ticket obtained with them.
pub(crate) struct Login {
    credentials: Credentials,
    ticket: Mutex<Option<Ticket>>,
}

impl Login {
    pub(crate) fn new(credentials: &Credentials) -> Self {
        Self {
            credentials: credentials.clone(),
            ticket: Mutex::default(),
        }
    }

    fn current_ticket(&self) -> Option<Ticket> {
        self.ticket
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    fn set_ticket(&self, ticket: Option<Ticket>) {
        *self.ticket.lock().unwrap_or_else(PoisonError::into_inner) = ticket;
    }

    /// Whether a ticket is cached. It may be rejected at any time, in which case a new one may
    /// still work.
    pub(crate) fn has_ticket(&self) -> bool {
        self.current_ticket().is_some()
    }

    /// Discards a rejected ticket.
    pub(crate) fn forget(&self) {
        self.set_ticket(None);
    }

    /// Returns the user name and password to log in with before the next request, or `None` for a
    /// token or a recent ticket. An old ticket serves as the password for its renewal.
    pub(crate) fn login_needed(&self, now: Instant) -> Option<(String, SecretString)> {
        let Credentials::Password { username, password } = &self.credentials else {
            return None;
        };
        match self.current_ticket() {
            None => Some((username.clone(), password.clone())),
            Some(ticket) if now.duration_since(ticket.since) > RENEW_AFTER => {
                Some((username.clone(), ticket.cookie))
            }
            Some(_) => None,
        }
    }

    /// Stores the ticket from a login response, or returns the reason why it is unusable.
    pub(crate) fn store_ticket(&self, response: &Value) -> Result<(), TicketError> {
        if response["NeedTFA"].as_i64() == Some(1) {
            return Err(TicketError::TwoFactor);
        }
        let part = |name: &str| response[name].as_str().map(|text| text.to_owned().into());
        let ticket = part("ticket").zip(part("CSRFPreventionToken"));
        let (cookie, csrf) = ticket.ok_or(TicketError::Missing)?;
        tracing::debug!(is_renewal = self.has_ticket(), "ticket obtained");
        self.set_ticket(Some(Ticket {
            cookie,
            csrf,
            since: Instant::now(),
        }));
        Ok(())
    }

    /// Returns the authentication headers of a request. Never includes both a cookie and a token,
    /// because the cookie would take precedence.
    pub(crate) fn headers(&self, writes: bool) -> HeaderMap {
        let mut out = HeaderMap::new();
        if let Some(token) = self.credentials.token_header() {
            insert(&mut out, AUTHORIZATION, token.expose_secret());
        } else if let Some(ticket) = self.current_ticket() {
            let value: String =
                url::form_urlencoded::byte_serialize(ticket.cookie.expose_secret().as_bytes())
                    .collect();
            insert(&mut out, COOKIE, &format!("PVEAuthCookie={value}"));
            if writes {
                insert(&mut out, CSRF, ticket.csrf.expose_secret());
            }
        }
        out
    }
}

/// Inserts a sensitive header. An invalid value is omitted, and the server then rejects the request
/// as unauthenticated.
fn insert(headers: &mut HeaderMap, name: HeaderName, value: &str) {
    if let Ok(mut value) = HeaderValue::from_str(value) {
        value.set_sensitive(true);
        headers.insert(name, value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn ticket_is_sent_as_cookie_and_writes_add_the_csrf_token() {
        let login = Login::new(&Credentials::Password {
            username: "root@pam".into(),
            password: "secret".to_owned().into(),
        });
        assert!(login.headers(false).is_empty());
        assert_eq!(
            login
                .login_needed(Instant::now())
                .unwrap()
                .1
                .expose_secret(),
            "secret"
        );
        login
            .store_ticket(
                &json!({"ticket": "PVE:root@pam:6B::c2l+nZw==", "CSRFPreventionToken": "6B:x"}),
            )
            .unwrap();
        assert!(login.login_needed(Instant::now()).is_none());
        let cookie = login.headers(false)[COOKIE].clone();
        assert_eq!(
            cookie,
            "PVEAuthCookie=PVE%3Aroot%40pam%3A6B%3A%3Ac2l%2BnZw%3D%3D"
        );
        assert!(!login.headers(false).contains_key(CSRF));
        assert_eq!(login.headers(true)[CSRF], "6B:x");
        assert!(
            login
                .store_ticket(&json!({"NeedTFA": 1, "ticket": "PVE:!tfa!x"}))
                .is_err()
        );
    }

    #[test]
    fn an_old_ticket_is_the_password_of_the_next_one() {
        let login = Login::new(&Credentials::Password {
            username: "root@pam".into(),
            password: "secret".to_owned().into(),
        });
        login
            .store_ticket(&json!({"ticket": "PVE:first", "CSRFPreventionToken": "6B:x"}))
            .unwrap();
        let later = Instant::now() + RENEW_AFTER * 2;
        assert_eq!(
            login.login_needed(later).unwrap().1.expose_secret(),
            "PVE:first"
        );
        login.forget();
        assert_eq!(
            login
                .login_needed(Instant::now())
                .unwrap()
                .1
                .expose_secret(),
            "secret"
        );
    }
}
