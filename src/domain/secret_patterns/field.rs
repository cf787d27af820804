//! Decides which values to mask by their place in a document: a list or a map below a secret name
//! holds secrets that have no telling name of their own.

use super::{
    SETTING_SUFFIXES, SOURCE_EXTENSIONS, Sensitivity, has_word, normalize,
    sensitivity::{ENCODINGS, LOCATIONS, MENTIONS, QUALIFIERS},
};

/// Last words of names of collections of secrets.
const COLLECTIONS: &str = "PASSWORDS PASSPHRASES TOKENS SECRETS CREDENTIALS CREDS APIKEYS";
/// Words that make such a name that of a program, or of a language model's tokens.
const NOT_COLLECTIONS: &str = "EXTERNAL SEALED MAX MIN STOP SPECIAL";
/// Last words of fields that describe the secret beside them.
const DESCRIPTIONS: &str = "USER USERNAME LOGIN EMAIL ID DESCRIPTION COMMENT NOTE OWNER ROLE ROLES REGION DOMAIN SERVER \
    DATABASE ENABLED TTL POLICY PROPERTY PROPERTIES LABELS ANNOTATIONS METADATA FROM IMAGE";
/// Last words of names of lists of `user:password`.
pub(super) const USER_LISTS: &str = "USERS USERLIST ACCOUNTS LOGINS AUTH HTPASSWD";
/// Extensions that say nothing about what a file holds.
const DATA_EXTENSIONS: &str = "txt yaml yml json toml ini conf cfg properties csv env list xml";

/// What the names of a field and of those above it say about its contents.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Field {
    /// Applies to a value beside the name.
    pub value: Sensitivity,
    /// Applies to the items of a list, and to a value on a line of its own.
    items: Sensitivity,
    /// The least that applies to the values of a map.
    below: Sensitivity,
    lists_users: bool,
    /// Whether its name ends with `secret`.
    is_named_secret: bool,
}

impl Field {
    /// Classifies a name or a path, such as `auth.tokens[0]`.
    pub(crate) fn named(path: &str) -> Self {
        Self::default().child(path)
    }

    /// Classifies a field below this one.
    pub(crate) fn child(self, path: &str) -> Self {
        // The prefix of an annotation names its owner.
        let path = path.rsplit('/').next().unwrap_or(path);
        let extension = path
            .rsplit_once('.')
            .map_or("-", |(_, extension)| extension);
        if has_word(DATA_EXTENSIONS, extension)
            || has_word(SOURCE_EXTENSIONS, &extension.to_uppercase())
        {
            return self.step(path);
        }
        let steps = path.split(['.', '[', ']']).filter(|step| !step.is_empty());
        let mut field = steps.fold(self, Self::step);
        if path.contains('.') {
            field.value = field.value.max(Sensitivity::of(path));
            field.items = field.items.max(field.value);
        }
        field
    }

    /// Classifies a file that is embedded below this field.
    pub(crate) fn file(self, name: &str) -> Self {
        match name.rsplit_once('.') {
            Some((stem, extension)) if has_word(DATA_EXTENSIONS, extension) => self.child(stem),
            Some(_) => Self::default(),
            None => self.child(name),
        }
    }

    /// Classifies an item of this field's list.
    pub(crate) const fn item(mut self) -> Self {
        self.value = self.items;
        self
    }

    /// Whether nothing in or below this field is a secret because of it.
    pub(crate) fn is_plain(self) -> bool {
        self == Self::default()
    }

    /// Returns the part of a value that is masked.
    pub(crate) fn secret(self, value: &str) -> Option<&str> {
        let password = self.lists_users.then(|| password_of_user(value)).flatten();
        let whole = self.value.hides(value).then_some(value);
        whole.or(password)
    }

    /// Like [`Self::secret`], in a program's own file. There, a `secret` is rarely the name of a Secret.
    pub(crate) fn secret_in_file(self, value: &str) -> Option<&str> {
        let is_name = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "-./".contains(c);
        let is_name = value.contains('-') && value.chars().all(is_name);
        let is_secret = self.is_named_secret && !is_name && Sensitivity::Secret.hides(value);
        self.secret(value).or(is_secret.then_some(value))
    }

    fn step(self, name: &str) -> Self {
        if name.bytes().all(|byte| byte.is_ascii_digit()) {
            return self.item();
        }
        let normal = normalize(name);
        let mut words = normal.rsplit('_');
        let last = words.next().unwrap_or_default();
        let previous = words.next().unwrap_or_default();
        let value = Sensitivity::of(name);
        let is_mention = normal.starts_with("EXISTING")
            || has_word(MENTIONS, previous)
            || has_word(NOT_COLLECTIONS, previous);
        let (items, below) = match last {
            _ if is_mention => (value, Sensitivity::Plain),
            "SECRETS" if has_word(QUALIFIERS, previous) || previous == "WEBHOOK" => {
                (Sensitivity::Secret, Sensitivity::Secret)
            }
            // Any other such list usually has the names of Secrets.
            "SECRETS" => (value, Sensitivity::Secret),
            "DATA" if previous == "STRING" => (value, Sensitivity::Secret),
            "USERS" if previous == "AUTH" => (value, Sensitivity::Secret),
            "USERS" => (value, Sensitivity::Ambiguous),
            "KEYS" => (value, value),
            _ if has_word(COLLECTIONS, last) => (Sensitivity::Secret, Sensitivity::Secret),
            // The map of one token mostly has its settings.
            _ if value == Sensitivity::Secret => (value, Sensitivity::Ambiguous),
            _ => (value, Sensitivity::Plain),
        };
        let describes = [DESCRIPTIONS, SETTING_SUFFIXES, LOCATIONS]
            .iter()
            .any(|list| has_word(list, last));
        let (inherited, inherited_below) = match &*normal {
            _ if describes || normal.starts_with("EXISTING") => Default::default(),
            // Beside the name of a Secret, it names one of its keys.
            "KEY" => (self.items.min(self.below), self.below),
            _ if normal == "DEFAULT" || has_word(ENCODINGS, &normal) => {
                (self.items.max(self.below), self.below)
            }
            _ => (self.below, self.below),
        };
        Self {
            value: value.max(inherited),
            items: items.max(inherited.min(self.items)),
            below: below.max(inherited_below),
            lists_users: has_word(USER_LISTS, last),
            is_named_secret: last == "SECRET" && !is_mention,
        }
    }
}

/// Returns all after the user in `user:password`. Kubernetes has users such as `system:admin`.
fn password_of_user(entry: &str) -> Option<&str> {
    let (user, password) = entry.split_once(':')?;
    let is_user = user
        .chars()
        .all(|c| c.is_alphanumeric() || "_-.@".contains(c));
    let is_other = has_word("system kube oidc arn", user)
        || password.starts_with([' ', '/'])
        || password.starts_with("x:")
        || password.parse::<u16>().is_ok();
    (is_user && !is_other && Sensitivity::Secret.hides(password)).then_some(password)
}
