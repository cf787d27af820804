//! Selects the proxy for an API server by the rules of kubectl, which are those of Go's HTTP client.

use std::net::IpAddr;

use base64::{Engine, engine::general_purpose::STANDARD};
use http::Uri;
use percent_encoding::percent_decode_str;

use super::error::LoginError;
use crate::domain::cidr::cidr_contains;

/// Returns the proxy for `server`: the cluster's `proxy-url`, or else the one in the environment,
/// unless `NO_PROXY` exempts the server. `env` looks up an environment variable.
pub(super) fn select(
    server: &Uri,
    proxy_url: Option<&str>,
    env: impl Fn(&str) -> Option<String>,
) -> Result<Option<Uri>, LoginError> {
    if let Some(url) = proxy_url.filter(|url| !url.is_empty()) {
        return parse("proxy-url", url).map(Some);
    }
    let variable = |name: &str| {
        [name, name.to_lowercase().as_str()]
            .into_iter()
            .find_map(|name| env(name).filter(|value| !value.is_empty()))
    };
    let (name, default_port) = match server.scheme_str() {
        Some("http") => ("HTTP_PROXY", 80),
        _ => ("HTTPS_PROXY", 443),
    };
    let host = server.host().unwrap_or_default();
    let host = host.trim_matches(['[', ']']).to_lowercase();
    let port = server.port_u16().unwrap_or(default_port);
    let no_proxy = variable("NO_PROXY").unwrap_or_default().to_lowercase();
    let is_direct = is_local(&host)
        || no_proxy
            .split(',')
            .any(|entry| exempts(entry.trim(), &host, port));
    if is_direct {
        return Ok(None);
    }
    let url = variable(name);
    url.map(|url| parse(name, &url)).transpose()
}

/// Parses the address of a proxy. Without a scheme it is an HTTP proxy.
fn parse(setting: &'static str, url: &str) -> Result<Uri, LoginError> {
    let url = match url.trim().split_once("://") {
        // The SOCKS5 client always lets the proxy resolve names, which is what the `h` asks for.
        Some(("socks5" | "socks5h", address)) => {
            let address = address.trim_end_matches('/');
            let has_port = address
                .rsplit_once(':')
                .is_some_and(|(_, port)| port.parse::<u16>().is_ok());
            format!("socks5://{address}{}", if has_port { "" } else { ":1080" })
        }
        Some((scheme, address)) => format!("{scheme}://{address}"),
        None => format!("http://{}", url.trim()),
    };
    url.parse()
        .map_err(|source| LoginError::Proxy { setting, source })
}

/// Returns the user and the password in a proxy's URL.
pub(super) fn login(proxy: &Uri) -> Option<(String, String)> {
    let (credentials, _) = proxy.authority()?.as_str().rsplit_once('@')?;
    let (user, password) = credentials.split_once(':').unwrap_or((credentials, ""));
    let decode = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
    Some((decode(user), decode(password)))
}

/// Returns the `Proxy-Authorization` header for them.
pub(super) fn basic_authorization(proxy: &Uri) -> Option<String> {
    let (user, password) = login(proxy)?;
    Some(format!(
        "Basic {}",
        STANDARD.encode(format!("{user}:{password}"))
    ))
}

fn ip_address(host: &str) -> Option<IpAddr> {
    host.parse().ok().map(|ip: IpAddr| ip.to_canonical())
}

fn is_local(host: &str) -> bool {
    host == "localhost" || ip_address(host).is_some_and(|ip| ip.is_loopback())
}

/// Whether one entry of `NO_PROXY` covers a server.
fn exempts(entry: &str, host: &str, port: u16) -> bool {
    let ip = ip_address(host);
    if entry == "*" || ip.is_some_and(|ip| cidr_contains(entry, ip)) {
        return true;
    }
    let name = match entry.rsplit_once(':') {
        // The colons of a bare IPv6 address do not introduce a port.
        Some((name, wanted)) if !name.contains(':') || name.ends_with(']') => {
            if !wanted.is_empty() && wanted != port.to_string() {
                return false;
            }
            name.trim_matches(['[', ']'])
        }
        _ => entry,
    };
    if ip.is_some() {
        return ip == ip_address(name);
    }
    match name.strip_prefix("*.").or_else(|| name.strip_prefix('.')) {
        Some(domain) => host.ends_with(&format!(".{domain}")),
        None => !name.is_empty() && (host == name || host.ends_with(&format!(".{name}"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn proxy(server: &str, proxy_url: Option<&str>, env: &[(&str, &str)]) -> Option<String> {
        let lookup = |name: &str| {
            let found = env.iter().find(|(key, _)| *key == name);
            found.map(|(_, value)| (*value).to_owned())
        };
        let selected = select(&server.parse().unwrap(), proxy_url, lookup).unwrap();
        selected.map(|url| url.to_string())
    }

    #[test]
    fn a_socks_proxy_has_port_1080_by_default() {
        for (url, port) in [
            ("socks5://me:1@host", 1080),
            ("socks5h://[::1]/", 1080),
            ("socks5://host:9", 9),
        ] {
            assert_eq!(parse("proxy-url", url).unwrap().port_u16(), Some(port));
        }
    }

    #[test]
    fn credentials_in_the_url_are_decoded_for_the_header() {
        let header = |url: &str| basic_authorization(&url.parse().unwrap());
        let expected = format!("Basic {}", STANDARD.encode("me:p@ss"));
        assert_eq!(header("http://me:p%40ss@proxy:3128"), Some(expected));
        assert_eq!(header("http://proxy:3128"), None);
    }

    #[test]
    fn no_proxy_is_matched_against_the_server() {
        let named = "https://api.lab.example:6443";
        let v4 = "https://192.0.2.7";
        let v6 = "https://[2001:db8::7]:6443";
        for (server, no_proxy, is_direct) in [
            (named, "", false),
            (named, "proxy.example", false),
            (named, "*", true),
            (named, "other, API.Lab.Example ,", true),
            (named, "other,,", false),
            (named, "lab.example", true),
            (named, "ab.example", false),
            (named, ".lab.example", true),
            (named, "*.lab.example", true),
            (named, ".api.lab.example", false),
            (named, "lab.example:6443", true),
            (named, "lab.example:443", false),
            (named, ":6443,10.0.0.0/99,[", false),
            (v4, "192.0.2.7", true),
            (v4, "192.0.2.7:443", true),
            (v4, "192.0.2.7:6443", false),
            (v4, "192.0.2.0/24,", true),
            (v4, "192.0.3.0/24", false),
            (v4, "2.7", false),
            (v6, "2001:db8:0::7", true),
            (v6, "[2001:db8::7]:6443", true),
            (v6, "[2001:db8::7]:443", false),
            (v6, "2001:db8::/32", true),
            ("https://localhost:6443", "", true),
            ("https://127.0.0.2:6443", "", true),
            ("https://[::1]:6443", "", true),
        ] {
            let env = [("HTTPS_PROXY", "proxy.example:1"), ("no_proxy", no_proxy)];
            let found = proxy(server, None, &env);
            assert_eq!(found.is_none(), is_direct, "{server} with {no_proxy}");
        }
    }

    #[test]
    fn the_scheme_of_the_server_selects_the_variable() {
        let env = [
            ("HTTPS_PROXY", ""),
            ("https_proxy", "socks5h://a:1"),
            ("HTTP_PROXY", "b:2"),
        ];
        assert_eq!(proxy("https://api", None, &env).unwrap(), "socks5://a:1/");
        assert_eq!(proxy("http://api", None, &env).unwrap(), "http://b:2/");
    }

    #[test]
    fn proxy_url_always_applies() {
        let env = [("HTTPS_PROXY", "http://a:1"), ("NO_PROXY", "*")];
        let found = proxy("https://localhost", Some("http://b:2"), &env);
        assert_eq!(found.unwrap(), "http://b:2/");
    }

    #[test]
    fn an_invalid_address_is_named_but_not_quoted() {
        let err = parse("HTTPS_PROXY", "http://me:hunter2@a b").unwrap_err();
        let message = err.to_string();
        assert!(message.starts_with("HTTPS_PROXY "), "{message}");
        assert!(!message.contains("hunter2"), "{message}");
    }
}
