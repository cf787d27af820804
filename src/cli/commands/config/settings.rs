//! `redbutton config settings`: lists every setting from the schema, whose texts are the doc comments
//! of the configuration's types.

use serde_json::Value;

use crate::{
    cli::output::listing::{entry, paragraph},
    config::Config,
    domain::user_command::Placeholder,
    output::{exit::Exit, print::say},
};

const INTRODUCTION: &str = "The settings of the file that `redbutton config path` names. Every section is optional, and one in [[double brackets]] may be repeated. An unknown setting is an error. A path may start with ~/.";

const REFERENCES: &str = "A reference names where a secret is, as in { env = \"NAME\" }; the file never holds the secret. Its first line is used. It has exactly one of these:";

/// The indentation of a setting's meaning.
const MEANING: &str = "      ";

/// Runs the command.
pub(super) fn run() -> Exit {
    let schema = Schema(schemars::schema_for!(Config).to_value());
    say!("{}", paragraph(INTRODUCTION));
    schema.print_table(&schema.0, "");

    let mut text = paragraph(REFERENCES);
    for (name, field) in fields(schema.secret_reference()) {
        text += &entry(&format!("  {name:14}"), description(field));
    }
    text += "\nPlaceholders in `run` of a [[command]]:\n";
    for placeholder in Placeholder::all() {
        let name = placeholder.to_string();
        text += &entry(&format!("  {name:14}"), placeholder.meaning());
    }
    say!("{}", text.trim_end());
    Exit::Healthy
}

/// The JSON schema of the configuration file.
struct Schema(Value);

impl Schema {
    /// Prints the settings of a table, and then the tables in it, as TOML orders them.
    fn print_table(&self, table: &Value, prefix: &str) {
        let (tables, settings): (Vec<_>, Vec<_>) =
            fields(table).partition(|(_, field)| self.is_table(field));
        let settings: Vec<String> = settings
            .into_iter()
            .map(|(name, field)| self.setting(table, name, field))
            .collect();
        say!("{}", settings.concat());
        for (name, field) in tables {
            let heading = match field.get("items") {
                Some(_) => format!("[[{prefix}{name}]]"),
                None => format!("[{prefix}{name}]"),
            };
            say!("{heading}\n{}", entry("  ", description(field)).trim_end());
            self.print_table(self.type_of(field), &format!("{prefix}{name}."));
        }
    }

    fn setting(&self, table: &Value, name: &str, field: &Value) -> String {
        let mut required = table["required"].as_array().into_iter().flatten();
        let default = match &field["default"] {
            _ if required.any(|required| required == name) => "required".to_owned(),
            Value::Null => "optional".to_owned(),
            value => format!("default: {value}"),
        };
        let kind = self.type_of(field);
        let form = if kind == self.secret_reference() {
            ", a reference"
        } else {
            ""
        };
        let mut text = format!("  {name} ({default}{form})\n");
        text += &entry(MEANING, description(field));
        for choice in kind["oneOf"].as_array().into_iter().flatten() {
            let head = format!("{MEANING}{}: ", choice["const"]);
            text += &entry(&head, description(choice));
        }
        text
    }

    /// Returns the type of a field, or of its items, without the alternative that it is absent.
    fn type_of<'a>(&'a self, field: &'a Value) -> &'a Value {
        let inner = field.get("items").or_else(|| field["anyOf"].get(0));
        let inner = inner.unwrap_or(field);
        let pointer = inner["$ref"].as_str().and_then(|to| to.strip_prefix('#'));
        pointer.and_then(|to| self.0.pointer(to)).unwrap_or(inner)
    }

    fn is_table(&self, field: &Value) -> bool {
        let kind = self.type_of(field);
        kind["type"] == "object" && kind != self.secret_reference()
    }

    fn secret_reference(&self) -> &Value {
        &self.0["$defs"]["SecretRef"]
    }
}

fn fields(table: &Value) -> impl Iterator<Item = (&String, &Value)> {
    table["properties"].as_object().into_iter().flatten()
}

fn description(field: &Value) -> &str {
    field["description"].as_str().unwrap_or_default()
}
