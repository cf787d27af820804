//! Argo CD accounts, their permissions and tokens, and the errors for invalid tokens.

use axum::{
    body::Body,
    http::{HeaderMap, header},
    response::Response,
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD as BASE64};
use serde_json::{Value, json};

use super::response::{ArgoError, json_response};

/// The user that can log in with a password. The password is the lab's secret.
pub(crate) const USER: &str = "admin";
/// Session lifetime in seconds.
const SESSION_SECONDS: i64 = 86_400;
/// A session with fewer seconds left than this is renewed in the response.
const RENEW_BELOW_SECONDS: i64 = 300;

/// An account that sends requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Account {
    /// Has all permissions.
    Console,
    /// Has all permissions and logs in with a password.
    Admin,
    /// Has read-only access.
    Viewer,
    /// Can read and sync applications in the project `lab` only.
    Dev,
}

/// The state of a token: valid, or one of the ways it can be invalid.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Wear {
    /// The token is valid.
    #[default]
    Good,
    /// The token expires within five minutes.
    Ending,
    /// The token has expired.
    Expired,
    /// The token was removed from its account.
    Revoked,
    /// The password changed after the token was issued.
    Outdated,
    /// The token was signed with another key.
    Forged,
}

impl Account {
    /// Returns the account name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Console => "console",
            Self::Admin => "admin",
            Self::Viewer => "viewer",
            Self::Dev => "dev",
        }
    }

    /// Returns whether the account may perform `action` on `subject`, given as `project/name`.
    pub fn may(self, resource: &str, action: &str, subject: &str) -> bool {
        match self {
            Self::Console | Self::Admin => true,
            Self::Viewer => action == "get",
            Self::Dev => {
                resource == "applications"
                    && matches!(action, "get" | "sync")
                    && subject.starts_with("lab/")
            }
        }
    }
}

/// Returns a token for an account. It has the form of a JWT, with the lab's secret as signature.
pub(crate) fn token(secret: &str, account: Account, state: Wear) -> String {
    let head = BASE64.encode(r#"{"alg":"HS256","typ":"JWT"}"#);
    let kind = if account == Account::Admin {
        "login"
    } else {
        "apiKey"
    };
    let mut claims =
        json!({"iss": "argocd", "sub": format!("{}:{kind}", account.name()), "jti": "lab"});
    let now = jiff::Timestamp::now().as_second();
    match state {
        Wear::Good if account == Account::Admin => claims["exp"] = json!(now + SESSION_SECONDS),
        Wear::Good | Wear::Forged => {}
        Wear::Ending => claims["exp"] = json!(now + RENEW_BELOW_SECONDS - 60),
        Wear::Expired => claims["exp"] = json!(now - 60),
        Wear::Revoked => claims["jti"] = json!("console-gone"),
        Wear::Outdated => claims["iat"] = json!(0),
    }
    let signature = if state == Wear::Forged { "x" } else { secret };
    format!("{head}.{}.{signature}", BASE64.encode(claims.to_string()))
}

/// A valid login.
#[derive(Clone, Copy)]
pub(super) struct Login {
    pub account: Account,
    /// Whether the token is about to expire, in which case the response carries a new one.
    pub expires_soon: bool,
}

/// A rejected token. The messages are those of the real server.
#[derive(Debug, thiserror::Error)]
pub(super) enum AuthError {
    #[error("no session information")]
    NoToken,
    #[error("invalid session: token signature is invalid: signature is invalid")]
    BadSignature,
    #[error("invalid session: token has invalid claims: token is expired")]
    Expired,
    #[error("invalid session: account password has changed since token issued")]
    PasswordChanged,
    #[error("invalid session: account {account} does not have token with id {id}")]
    UnknownToken { account: String, id: String },
    #[error("invalid session: account '{0}' does not exist")]
    UnknownAccount(String),
}

/// Authenticates a request.
pub(super) fn authenticate(headers: &HeaderMap, secret: &str) -> Result<Login, AuthError> {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    let cookie = text(header::COOKIE.as_str())
        .into_iter()
        .flat_map(|all| all.split("; "))
        .find_map(|cookie| cookie.strip_prefix("argocd.token="));
    let sent = text(header::AUTHORIZATION.as_str())
        .and_then(|value| value.strip_prefix("Bearer "))
        .or(cookie)
        .unwrap_or_default();
    // Anything that is not a JWT is treated as no token.
    let [_, claims, signature] = sent.split('.').collect::<Vec<_>>()[..] else {
        return Err(AuthError::NoToken);
    };
    if signature != secret {
        return Err(AuthError::BadSignature);
    }
    let claims: Value = BASE64
        .decode(claims)
        .ok()
        .and_then(|bytes| serde_json::from_slice(&bytes).ok())
        .unwrap_or_default();
    let left = claims["exp"]
        .as_i64()
        .map(|end| end - jiff::Timestamp::now().as_second());
    if left.is_some_and(|left| left <= 0) {
        return Err(AuthError::Expired);
    }
    if claims["iat"] == 0 {
        return Err(AuthError::PasswordChanged);
    }
    let name = claims["sub"]
        .as_str()
        .and_then(|sub| sub.split(':').next())
        .unwrap_or_default();
    if claims["jti"] != "lab" {
        let id = claims["jti"].as_str().unwrap_or_default();
        return Err(AuthError::UnknownToken {
            account: name.into(),
            id: id.into(),
        });
    }
    [
        Account::Console,
        Account::Admin,
        Account::Viewer,
        Account::Dev,
    ]
    .into_iter()
    .find(|account| account.name() == name)
    .map(|account| Login {
        account,
        expires_soon: left.is_some_and(|left| left < RENEW_BELOW_SECONDS),
    })
    .ok_or_else(|| AuthError::UnknownAccount(name.into()))
}

/// Handles `POST /session`.
pub(super) fn log_in(secret: &str, body: &[u8]) -> Response {
    let credentials: Value = match serde_json::from_slice(body) {
        Ok(credentials) => credentials,
        Err(err) if err.is_eof() => {
            return ArgoError::new(400, 3, "unexpected EOF").into_response();
        }
        Err(err) => return ArgoError::new(400, 3, err.to_string()).into_response(),
    };
    if credentials["username"].is_null() {
        return ArgoError::new(401, 16, "no credentials supplied").into_response();
    }
    if credentials["username"] != USER || credentials["password"] != secret {
        return ArgoError::new(401, 16, "Invalid username or password").into_response();
    }
    let token = token(secret, Account::Admin, Wear::Good);
    let mut response = json_response(&json!({"token": token}));
    set_cookie(&mut response, &token);
    response
}

fn set_cookie(response: &mut Response<Body>, token: &str) {
    let cookie = format!("argocd.token={token}; path=/; SameSite=lax; httpOnly; Secure");
    if let Ok(value) = cookie.parse() {
        response.headers_mut().insert(header::SET_COOKIE, value);
    }
}

/// Adds a new token to the response if the current one is about to expire.
pub(super) fn renew(mut response: Response, login: Login, secret: &str) -> Response {
    if login.expires_soon {
        let token = token(secret, login.account, Wear::Good);
        if let Ok(value) = token.parse() {
            response
                .headers_mut()
                .insert("grpc-metadata-renew-token", value);
        }
        set_cookie(&mut response, &token);
    }
    response
}
