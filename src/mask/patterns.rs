//! The patterns of secrets in free text.

use super::signs::Sign::{self, Any, Base64, Name};

/// How a match leads to a secret. Each rule reads the first group of its pattern.
#[derive(Clone, Copy)]
pub(super) enum Rule {
    /// The group is a secret.
    Always,
    /// The group is a secret, unless it is a reference or a placeholder.
    Literal,
    /// Like `Literal`, but the match may be an image reference with a digest.
    UserInfo,
    /// The group is a secret if it looks generated.
    Generated,
    /// The group is a word that may be the token of a known service.
    Token,
    /// The group may be base64 of a text that has a secret.
    Encoded,
    /// The group is a URL whose path may be the secret.
    Webhook,
    /// The group is a name and the second group its separator. The value follows the match.
    Assignment,
    /// The group is a name. The value follows the match.
    Named,
    /// The group is a value, and the second group its name.
    NamedAfter,
    /// The group is a name in code. A string may follow the match.
    Call,
    /// The group is a name in XML. The text of an element follows the match.
    Element,
    /// A password follows the match.
    Password,
}

/// Parts of the URLs of services whose path is the credential.
pub(super) const WEBHOOK_MARKERS: &[&str] = &[
    "hook", "slack", "discord", "hc-ping", "/ping/", "/push/", "ntfy", "gotify",
];

const PEM: Sign = Any(&["PRIVATE KEY"]);
const AT: Sign = Any(&["@"]);

#[rustfmt::skip]
pub(super) const PATTERNS: &[(Rule, Sign, &str)] = &[
    // Private keys: whole, without their end, and without their start, as in the tail of a log.
    (Rule::Always, PEM, r"(?s)-----BEGIN [A-Z ]*PRIVATE KEY[A-Z ]*-----(.*?)-----END "),
    (Rule::Always, PEM, r"-----BEGIN [A-Z ]*PRIVATE KEY[A-Z ]*-----((?:(?:\r?\n|\\n)[ \t]*[A-Za-z0-9+/=]+)+)"),
    (Rule::Always, PEM, r"((?:[A-Za-z0-9+/=]{40,}\s+)+(?:[A-Za-z0-9+/=]+\s+)?)-----END [A-Z ]*PRIVATE KEY"),
    (Rule::Token, Sign::Token, r"([\w.-]{20,})"),
    // Tokens of OpenShift, AWS, Telegram and k3s, and password hashes.
    (Rule::Always, Any(&["sha256~", "AKIA", "ASIA", ":AA", "K10"]), r"(sha256~[\w-]{20,}|\bA[KS]IA[A-Z0-9]{16}\b|\d{8,10}:AA[\w-]{30,}|\bK10[0-9a-f]{64}::[\w:.]+)"),
    (Rule::Always, Any(&["$", "SHA}"]), r"((?:\$(?:2[aby]|apr1|argon2\w+|[1567y])\$|SCRAM-SHA-256\$\d+:|\{S?SHA\})[\w$./=,+-]{12,}(?::[\w/+]{40,}=)?)"),
    (Rule::Encoded, Base64, r"([A-Za-z0-9+/]{24,}={0,2})"),
    (Rule::Generated, Any(&["bearer ", "basic "]), r"(?i)\b(?:bearer|basic) +([\w.~+/=-]{8,})"),
    // URLs and connection strings. A password may contain `@` or `/`, and a port is no password.
    (Rule::UserInfo, AT, r#"://[^\s/:"]*:([^\s/"]+)@"#),
    (Rule::UserInfo, AT, r#"://[^\s/:"@\[]*:(\d*[^\s"@/\d,$][^\s"@/]*/[^\s"@]*)@"#),
    (Rule::UserInfo, AT, r#"(?:^|[\s="'])[\w.-]+:([^\s/:"]+)@(?:tcp\(|unix\(|[\w.-]+:\d+(?:[/\s"']|$))"#),
    (Rule::Literal, Any(&["jdbc:oracle"]), r#"jdbc:oracle:\w+:\w+/([^\s@"]+)@"#),
    (Rule::Generated, AT, r"://([\w.~%-]{12,})(?::|:x-oauth-basic)?@"),
    (Rule::Literal, Any(&["key=", "secret=", "sig=", "signature=", "code=", "auth="]), r#"(?i)[?&](?:key|secret|sig|signature|code|auth)=([^\s&"'\\]+)"#),
    (Rule::Webhook, Any(WEBHOOK_MARKERS), r"(\b\w+://[\w.:/@%~*=+-]+)"),
    // A name and its value.
    (Rule::Assignment, Name, r#"([A-Za-z_][\w.-]*)(?:\\*["'])?\]?([ \t]*(?:=>|:=|=|:|%3[Dd])[ \t]*)"#),
    (Rule::Named, Name, r#"(?:^|[\s"'\[])--?([A-Za-z][\w.-]+)(?:\\*["'], ?|[ \t]+(?:\\\n\s*)?)"#),
    (Rule::Named, Name, r#"(?i)\b(?:name|key)\\*["']? *[:=]>? *\\*["']?([\w.:-]+)\\*["']?[,\s]+(?:[\w:-]+="[^"]*"\s+)*?\\*["']?value\\*["']? *[:=]>? *"#),
    (Rule::NamedAfter, Name, r#"(?i)\bvalue["']? *[:=] *("[^"\n]*"|'[^'\n]*'|[^\s,"']+)[,\s]+["']?(?:name|key)["']? *[:=] *["']?([\w.:-]+)"#),
    // XML, with the name as a tag, as an attribute, and as the element before.
    (Rule::Element, Name, r"<(?:[\w.-]+:)?([\w.-]+)(?: [^<>]*)?>"),
    (Rule::Element, Name, r#"(?i)\s(?:name|key)=["']([\w.:-]+)["'][^<>]*>(?:\s*<value>)?"#),
    (Rule::Element, Name, r"(?i)(?:name|key)>\s*([\w.:/-]+)\s*</[\w-]+>\s*(?:<[\w-]+>[^<]*</[\w-]+>\s*)??<[\w-]*(?:value|string)>"),
    (Rule::Named, Name, r#"<([\w.-]+) +value="#),
    // Code: a name and a value as arguments, a default or a comparison, a setter, and Erlang's pairs.
    (Rule::Call, Name, r#"\(\s*\\*["']([\w.:-]+)\\*["']\s*(?:,\s*(?:default *[=:] *)?|\) *\{ *)"#),
    (Rule::Call, Name, r#"(\w+)["']?[\])]* *(?:\|\||\?\?|\?:|\) or|[!=]==?) *"#),
    (Rule::Call, Name, r"(?i)(?:\b(?:set|with)_?|\.)((?:access|api|auth|client)?_?(?:password|token|key|secret))\(\s*"),
    (Rule::Call, Name, r"\{(\w+), *(?:<<)?"),
    (Rule::Literal, Name, r#"(?i)(?:auth|credentials?) *=? *\(\s*["'][^"'\n]*["'], *["']([^"'\n]+)"#),
    // Directives that set a header or a variable, in nginx, HAProxy, Apache, Caddy and Dockerfiles.
    (Rule::Named, Name, r#"(?:\b\w+[_-](?:header|param)|\bheader_(?:up|down)|Header(?: always)? (?:set|add|append)|\bSetEnv|\bsetenv)[ \t]+\\*["']?([\w.-]+)\\*["']?[ \t]+"#),
    (Rule::Named, Name, r#"(?m)(?:\bset +\$|^[ \t]*(?:ENV|Define|#define|header|Header)[ \t]+)([\w.-]+)[ \t]+"#),
    (Rule::Named, Name, r"\bf?hdr\w*\(([\w-]+)\) +(?:-i +|-m +\w+ +)*"),
    (Rule::Password, Name, r"\bstats +auth +[^\s:]+:|\bsentinel +auth-pass +\S+ +|\binsecure-password +"),
    (Rule::Password, Name, r"(?m)(?:^|\\n)[ \t]*(?:requirepass|masterauth|rootpw|bindpw|user +\S+ +password) +"),
    (Rule::Literal, Any(&[" >"]), r"\b(?:user|(?i:setuser)) +\S+ +(?:on|off) (?:[^\n]*? )??>(\S+)"),
    (Rule::Password, Name, r"\bmachine \S+\s+login \S+\s+password +"),
    // Programs and languages that take a password without naming it.
    (Rule::Password, Any(&["mysql", "mariadb"]), r"\b(?:mysql|mariadb)[\w-]* (?:[^\n;|&]*? )?-p"),
    (Rule::Password, Any(&[" -p "]), r"\b(?:sshpass|mongo(?:sh|dump|restore|export|import)?|cqlsh|login) (?:[^\n;|&]*? )??-p +"),
    (Rule::Password, Any(&[" -a "]), r"\b(?:redis|valkey|keydb)-cli (?:[^\n;|&]*? )?-a +"),
    (Rule::Password, Any(&[" -P "]), r"\b(?:sqlcmd|mosquitto_[ps]ub|ipmitool) (?:[^\n;|&]*? )?-P +"),
    (Rule::Password, Any(&[" -w "]), r"\bldap[a-z]+ (?:[^\n;|&]*? )?-w +"),
    (Rule::Password, Any(&["alias set ", "rabbitmqctl "]), r"\bmc alias set +\S+ +\S+ +\S+ +|\brabbitmqctl (?:add_user|change_password) +\S+ +"),
    (Rule::Password, Any(&["htpasswd"]), r"\bhtpasswd +(?:-\w+ +(?:\d+ +)?)*?(?:-\w*(?:n\w*b|b\w*n)\w* +(?:-\w+ +(?:\d+ +)?)*|-\w*b\w* +(?:-\w+ +(?:\d+ +)?)*[^\s|;&]*[/.][^\s|;&]* +)[^\s|;&]+ +"),
    (Rule::Password, Any(&["iscsiadm"]), r"(?:-n|--name)[ =]+[\w.]+\.password(?:_in)? +(?:-v +|--value[ =])"),
    (Rule::Literal, Any(&["hmac-"]), r#"\balgorithm +"?hmac-[\w.-]+"?;\s*secret +"([^"]+)""#),
    (Rule::Literal, Any(&["community"]), r#"(?m)(?:^|\\n)[ \t]*(?:community:|r[ow]community6? ) *["']?(\d*[A-Za-z][^\s"'\\]*)"#),
    (Rule::Literal, Any(&[" -", "\t-", "\n-", "-u", "-su"]), r#"(?:^|\s)(?:-[a-zA-Z]*[uU] *|--(?:proxy-)?user[ =])["']?[A-Za-z$][\w.@$(){}-]*[:%]([^\s"';]+)"#),
    (Rule::Literal, Any(&["secret,"]), r#"-object['" ]+(?:qom-type=)?secret,(?:[^\s,]+,)*?data=([^\s,'"]+)"#),
    (Rule::Literal, Any(&["chpasswd", "-stdin"]), r#"\becho +(?:-n +)?["']?([^\s"'|]+)["']? *\| *(?:sudo +)?(?:chpasswd|[^\n;|]*--(?:password-)?stdin)"#),
    (Rule::Literal, Any(&["identified ", "password "]), r"(?:(?i:identified (?:with \w+ )?by|(?:with|encrypted|login) password)|\bPASSWORD) +'([^'\n]+)'"),
    (Rule::Generated, Name, r#"(?i)(?:\b|_)(?:password|passwd|passphrase|token|api[ _-]?key)(?: is| was| set to)?:? +["']?([^\s"',;:=()\\]{6,}[^\s"',;:=()\\\]])\]*(?:[\s"',;\\]|$)"#),
];
