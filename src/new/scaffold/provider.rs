//! How the provider of a secret store finds a value.

use serde_json::Value;

use crate::domain::VALUE_MASK;

const PROPERTY: &str = ".remoteRef.property";

/// What the `key` and the `property` of a `remoteRef` mean to a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Provider {
    /// The login of a Bitwarden item, whose only properties are `username`, `password` and `totp`.
    Login,
    /// Like [`Self::Login`], but the store itself names the password.
    Password,
    /// The notes of a Bitwarden item.
    Notes,
    /// The custom fields of a Bitwarden item, by their names.
    CustomFields,
    /// The attachments of a Bitwarden item, by their names.
    Attachments,
    /// An item has several values, and the property chooses one.
    Fields,
    /// An item is one value, and a property means nothing.
    Single,
    /// Azure Key Vault, whose names have only letters, digits and dashes.
    Dashed,
    /// 1Password's SDK, whose key is `ITEM/FIELD`.
    ItemAndField,
    /// It takes a key with or without a property, or the store was not found.
    Any,
}

impl Provider {
    /// Reads the `spec` of a store.
    pub(super) fn of(spec: &Value) -> Self {
        let mut providers = spec["provider"].as_object().into_iter().flatten();
        let Some((name, settings)) = providers.next() else {
            return Self::Any;
        };
        match name.as_str() {
            "webhook" => Self::of_webhook(settings),
            "vault" | "kubernetes" | "onepassword" => Self::Fields,
            "bitwardensecretsmanager" | "doppler" => Self::Single,
            "azurekv" => Self::Dashed,
            "onepasswordSDK" => Self::ItemAndField,
            _ => Self::Any,
        }
    }

    fn of_webhook(settings: &Value) -> Self {
        let path = settings["result"]["jsonPath"].as_str().unwrap_or_default();
        let has_step = |step: &str| {
            path.split(|c: char| !c.is_alphanumeric())
                .any(|word| word == step)
        };
        let whole = settings.to_string();
        match whole.contains(PROPERTY) {
            true if has_step("login") => Self::Login,
            true if has_step("fields") => Self::CustomFields,
            true if whole.contains("/object/attachment/") => Self::Attachments,
            true => Self::Fields,
            false if has_step("login") && has_step("password") => Self::Password,
            false if has_step("notes") => Self::Notes,
            // The cluster's copy may have the part with the property masked.
            false if whole.contains(VALUE_MASK) => Self::Any,
            false => Self::Single,
        }
    }

    /// Whether it reads the passwords of login items.
    pub(super) const fn reads_passwords(self) -> bool {
        matches!(self, Self::Login | Self::Password)
    }

    /// Whether a `remoteRef` has a property that is named after the variable. `None` if it may or may not.
    pub(super) const fn has_own_property(self) -> Option<bool> {
        match self {
            Self::CustomFields | Self::Attachments | Self::Fields => Some(true),
            Self::Login | Self::Password | Self::Notes | Self::Single | Self::ItemAndField => {
                Some(false)
            }
            Self::Dashed | Self::Any => None,
        }
    }

    /// Says what to create for a `remoteRef`. The variable follows the text.
    pub(super) fn describe(self, key: &str, property: Option<&str>) -> String {
        match (self, property) {
            (Self::Login | Self::Password, _) => {
                format!("the login item {key}, whose password is the value of")
            }
            (Self::Notes, _) => format!("the item {key}, whose notes are the value of"),
            (Self::CustomFields, Some(name)) => {
                format!("the item {key}, whose custom field {name} is the value of")
            }
            (Self::Attachments, Some(name)) => {
                format!("the item {key}, whose attachment {name} is the value of")
            }
            (_, Some(name)) => format!("the item {key}, whose field {name} is the value of"),
            (_, None) => format!("the item {key}, with the value of"),
        }
    }
}
