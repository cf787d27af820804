//! Decides which values to mask. A finding must be sure that it has found a secret, whereas masking
//! must miss none, so more names count here.

use super::{
    SECRET_KEYWORDS, SETTING_SUFFIXES, field::USER_LISTS, has_word, is_secret_name, may_be_secret,
    normalize, without_products,
};

/// Last words of names of secrets, besides those in [`SECRET_KEYWORDS`].
const SECRET_ENDINGS: &str = "PASS PWD PW PSK PASSCODE PEPPER CREDENTIAL CREDENTIALS CREDS COOKIE AUTHORIZATION \
    REQUIREPASS MASTERAUTH STOREPASS KEYPASS BINDPW ROOTPW SSHPASS DBPASS ACCESSKEY SECRETKEY PRIVATEKEY AUTHKEY PASSKEY \
    PASSWORDS APIKEYS AUTHTOK";
/// Words that make a `key` or a `secret` a credential rather than the name of something.
pub(super) const QUALIFIERS: &str = "ACCESS ACCOUNT ADMIN API APP CLIENT CONSUMER COOKIE ENCRYPTION HMAC JWT LICENSE MASTER \
    PRESHARED PRIVATE SECRET SESSION SHARED SIGNING";
/// Words that make a `key` that of a record, a message or a label.
const LOOKUPS: &str = "ANNOTATION BUCKET BUSINESS CACHE COLUMN COMPOSITE CONFIG CORRELATION DEDUP DEDUPLICATION ELECTION \
    FIELD FOREIGN GROUP GROUPING HASH ID IDEMPOTENCY INDEX JOIN LABEL LEADER LEVEL LOCK LOG LOOKUP MAP MESSAGE METRIC \
    OBJECT ORDER ORDERING PARTITION PARTITIONING PRIMARY PROJECT QUEUE RANGE RECORD ROUTING ROW SELECTOR SHARD SHARDING \
    SORT SORTING STATE STREAM TAG TAINT TIME TIMESTAMP TOLERATION TOPIC TOPOLOGY UNIQUE";
/// Last words of names that hold a secret in some programs and something else in others.
const AMBIGUOUS_ENDINGS: &str =
    "KEY KEYS AUTH CLAIM SALT SEED PIN LICENSE SIGNATURE SIG SESSION SESSIONID PAT";
/// Last words that say how a secret is encoded.
pub(super) const ENCODINGS: &str = "VALUE DATA BASE BASE64 B64 HASH PLAIN";
/// Last words of names whose value says where a secret is.
pub(super) const LOCATIONS: &str = "NAME NAMES NAMESPACE REF FILE FILES PATH DIR URL URI";
/// Words of names that refer to a secret or switch its use.
pub(super) const MENTIONS: &str = "EXISTING PULL TLS CERT CA FROM NO SHOW ASK USE SKIP";
/// What programs print in place of a value that they do not have or do not show.
const NO_VALUE: &str = "nil undefined redacted filtered hidden [redacted] [filtered] [hidden]";
/// Ways to store a password, which a setting may name under the same key as a hash.
const ALGORITHMS: &str =
    "argon2 argon2i argon2id bcrypt md5 pbkdf2 scram-sha-256 scrypt sha1 sha256 sha512";
/// How the references of template languages and configuration files start.
const REFERENCES: [&str; 9] = [
    "{{", "${{", "%[", "%{", "{env.", "{$", "<set to ", "!secret ", "!env",
];

/// What a name says about its value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Sensitivity {
    /// It is no secret.
    #[default]
    Plain,
    /// It is a secret if it has no words: a `routing_key` mostly names a queue.
    Unlikely,
    /// It is a secret if it looks generated: `key`, `secret` and `auth` often hold a name.
    Ambiguous,
    /// It is a secret.
    Secret,
}

impl Sensitivity {
    /// Classifies the name of a variable, flag, header or field.
    pub(crate) fn of(name: &str) -> Self {
        let normal = without_products(normalize(name));
        let mut words = normal
            .rsplit('_')
            .skip_while(|word| has_word(ENCODINGS, word) || word.parse::<u8>().is_ok())
            .map(|word| word.trim_end_matches(|c: char| c.is_ascii_digit()));
        let last = words.next().unwrap_or_default();
        let previous = words.next().unwrap_or_default();
        let is_variable = !name.contains(char::is_lowercase);
        let is_secret = match last {
            _ if has_word(LOCATIONS, last) || previous == "PUBLIC" => return Self::Plain,
            "KEY" | "KEYS" if has_word(LOOKUPS, previous) => return Self::Unlikely,
            "KEYS" => has_word(QUALIFIERS, previous),
            "KEY" => has_word(QUALIFIERS, previous) || (is_variable && !previous.is_empty()),
            "SALT" => is_variable,
            "SECRET" => has_word(QUALIFIERS, previous) || is_variable,
            _ => {
                has_word(SECRET_ENDINGS, last)
                    || SECRET_KEYWORDS.split(' ').any(|word| last.ends_with(word))
                    || (is_variable && is_secret_name(name))
            }
        };
        let is_mention = has_word(MENTIONS, previous) && last != "KEY";
        if is_secret && !is_mention && !normal.starts_with("EXISTING") {
            Self::Secret
        } else if has_word(SETTING_SUFFIXES, last) && has_keyword(&normal) {
            Self::Unlikely
        } else if is_secret || has_word(AMBIGUOUS_ENDINGS, last) || has_keyword(&normal) {
            Self::Ambiguous
        } else {
            Self::Plain
        }
    }

    /// Whether a value under such a name is masked. Empty values, switches, references and paths
    /// stay, because they explain failures.
    pub(crate) fn hides(self, value: &str) -> bool {
        match self {
            Self::Plain => false,
            Self::Unlikely => looks_random(value) && may_be_secret(value),
            Self::Ambiguous => looks_generated(value) && may_be_secret(value),
            Self::Secret => {
                let is_pin = value.len() >= 4 && value.bytes().all(|byte| byte.is_ascii_digit());
                // A sentence may end with a switch: `automountServiceAccountToken: false.`
                let value = value.strip_suffix('.').unwrap_or(value);
                is_pin || (may_be_secret(value) && !stands_for_value(value))
            }
        }
    }
}

/// Returns the words that count anywhere in a name. Every name that says something about its value
/// has one of these or of [`name_endings`], in any case.
pub(crate) fn name_keywords() -> impl Iterator<Item = &'static str> {
    SECRET_KEYWORDS
        .split(' ')
        .chain(["CREDENTIAL", "stringData"])
}

/// Returns the words that count only at the end of a word of a name.
pub(crate) fn name_endings() -> impl Iterator<Item = &'static str> {
    let lists = [SECRET_ENDINGS, AMBIGUOUS_ENDINGS, USER_LISTS];
    lists.into_iter().flat_map(|list| list.split(' '))
}

/// Whether the fields below a field of this name may be secrets, whatever their own names.
pub(crate) fn groups_secrets(name: &str) -> bool {
    match Sensitivity::of(name) {
        Sensitivity::Plain => false,
        Sensitivity::Unlikely | Sensitivity::Ambiguous => has_keyword(&normalize(name)),
        Sensitivity::Secret => true,
    }
}

fn has_keyword(normal: &str) -> bool {
    let mut keywords = SECRET_KEYWORDS
        .split(' ')
        .chain(["CREDENTIAL", "ACCESS_KEY"]);
    keywords.any(|word| normal.contains(word))
}

/// Whether a value is a shell variable, a template expression or a placeholder.
fn stands_for_value(value: &str) -> bool {
    let value = ["Bearer ", "Basic "]
        .iter()
        .find_map(|scheme| value.strip_prefix(scheme))
        .unwrap_or(value);
    let is_variable = value.strip_prefix('$').is_some_and(|name| {
        let has_only = |class: fn(&char) -> bool| {
            name.starts_with(|c: char| class(&c))
                && name
                    .chars()
                    .all(|c| class(&c) || c.is_ascii_digit() || c == '_')
        };
        // A password may start with `$`, so a name in lower case must look like one.
        let is_name = name.contains('_') || has_word("password token secret key", name);
        has_only(char::is_ascii_uppercase) || (is_name && has_only(char::is_ascii_lowercase))
    });
    let lower = value.to_lowercase();
    is_variable
        || REFERENCES.iter().any(|start| lower.starts_with(start))
        || [("<", ">"), ("${", "}"), ("%(", ")s")]
            .iter()
            .any(|(start, end)| value.starts_with(start) && value.ends_with(end))
        || value.chars().all(|c| "*.…".contains(c))
        || has_word(NO_VALUE, &lower)
        || has_word(ALGORITHMS, &lower)
}

/// Whether a value looks generated, and not like words with a number, as `customerId2024` does.
fn looks_random(value: &str) -> bool {
    let is_random = |part: &str| {
        let numbers = part.split(|c: char| !c.is_ascii_digit());
        let numbers = numbers.filter(|number| !number.is_empty()).count();
        looks_generated(part) && (part.len() >= 32 || (part.len() > 12 && numbers > 1))
    };
    !value.contains(' ') && value.split(['-', '_', '.', '/', ':']).any(is_random)
}

/// Whether a value looks like a generated secret rather than like words, or the name of an object
/// with its hash suffix.
pub(crate) fn looks_generated(value: &str) -> bool {
    const SHORTEST: usize = 7;
    if value.len() < SHORTEST {
        return false;
    }
    let is_uuid = value.split('-').map(str::len).eq([8, 4, 4, 4, 12]);
    let is_random = |part: &str| {
        if part.len() < SHORTEST || part.eq_ignore_ascii_case("1password") {
            return false;
        }
        let count = |class: fn(&u8) -> bool| part.bytes().filter(class).count();
        let upper = count(u8::is_ascii_uppercase);
        let lower = count(u8::is_ascii_lowercase);
        let is_mixed = upper > 0 && lower > 0;
        let shortest = if is_mixed || part.len() == value.len() {
            SHORTEST
        } else {
            16
        };
        match count(u8::is_ascii_digit) {
            0 => part.len() >= 16 && is_mixed && upper * 3 > part.len(),
            _ => part.len() >= shortest && upper + lower > 0,
        }
    };
    is_uuid || (!value.contains(' ') && value.split(['-', '_', '.', '/', ':']).any(is_random))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_graded() {
        for (expected, names) in [
            (
                Sensitivity::Secret,
                "PGPASSWORD MYSQL_PWD X-Api-Key clientSecret JWT_SECRET WG_KEY SECRET_KEY_BASE \
                 DB_PASSWORD_PROD password2 client-key-data Cookie",
            ),
            (
                Sensitivity::Ambiguous,
                "secret key existingSecret TLS_SECRET passwordSecret PLEX_CLAIM TOKEN_TTL show-token",
            ),
            (
                Sensitivity::Unlikely,
                "topologyKey CACHE_KEY partition_key PASSWORD_ENCRYPTION secretStore",
            ),
            (
                Sensitivity::Plain,
                "HOME BYPASS secretName secretNamespace TOKEN_FILE PUBLIC_KEY data 1password",
            ),
        ] {
            for name in names.split(' ') {
                assert_eq!(Sensitivity::of(name), expected, "{name}");
            }
        }
    }
}
