//! One argument of a user's command, with its placeholders.

use std::{fmt, str::FromStr};

/// A field of the selected object, or of the connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Placeholder {
    Name,
    Namespace,
    Kind,
    Resource,
    Uid,
    Context,
    Server,
    Node,
    Ip,
    Container,
    Image,
    Selector,
    Labels,
    /// The value of the label with this key.
    Label(String),
}

const NAMED: [(&str, Placeholder); 13] = [
    ("name", Placeholder::Name),
    ("namespace", Placeholder::Namespace),
    ("kind", Placeholder::Kind),
    ("resource", Placeholder::Resource),
    ("uid", Placeholder::Uid),
    ("context", Placeholder::Context),
    ("server", Placeholder::Server),
    ("node", Placeholder::Node),
    ("ip", Placeholder::Ip),
    ("container", Placeholder::Container),
    ("image", Placeholder::Image),
    ("selector", Placeholder::Selector),
    ("labels", Placeholder::Labels),
];

impl Placeholder {
    /// Returns one of each.
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        let named = NAMED.into_iter().map(|(_, placeholder)| placeholder);
        named.chain([Self::Label("KEY".into())])
    }

    /// Describes the value that it is replaced with.
    pub(crate) const fn meaning(&self) -> &'static str {
        match self {
            Self::Name => "The object's name.",
            Self::Namespace => "Its namespace.",
            Self::Kind => "Its kind, such as Deployment.",
            Self::Resource => "Its resource, such as deployments.apps.",
            Self::Uid => "Its UID.",
            Self::Context => "The console's context.",
            Self::Server => "The URL of that context's API server.",
            Self::Node => "The node of a pod or VM, or the node itself.",
            Self::Ip => "The address of a pod, Service or VM.",
            Self::Container => "The container that kubectl uses by default.",
            Self::Image => "The image of that container.",
            Self::Selector => "The pod selector of a workload or Service, as -l takes it.",
            Self::Labels => "All labels, as a=b,c=d.",
            Self::Label(_) => "The value of one label.",
        }
    }
}

/// An argument that cannot be a template.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TemplateError {
    #[error(
        "unknown placeholder {{{0}}}: expected {known} or {{label.KEY}}; write '\\{{{0}}}' for the text itself",
        known = known_names()
    )]
    Unknown(String),
    #[error("{0} would name an option: expected a value, as in --option={0}")]
    OptionName(Placeholder),
}

fn known_names() -> String {
    NAMED.map(|(name, _)| format!("{{{name}}}")).join(", ")
}

/// A value that cannot be put into an argument.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ValueError {
    #[error("no {0} is known for it")]
    Missing(Placeholder),
    #[error("its {0} would be read as an option")]
    Option(Placeholder),
    #[error("its {0} has a control character")]
    Control(Placeholder),
    #[error(
        "its {0} has shell characters, and the argument may be a command line: pass {0} as an argument of its own"
    )]
    ShellText(Placeholder),
}

impl FromStr for Placeholder {
    type Err = TemplateError;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        if let Some(key) = name.strip_prefix("label.").filter(|key| !key.is_empty()) {
            return Ok(Self::Label(key.into()));
        }
        let known = NAMED.into_iter().find(|(known, _)| *known == name);
        let known = known.map(|(_, placeholder)| placeholder);
        known.ok_or_else(|| TemplateError::Unknown(name.into()))
    }
}

impl fmt::Display for Placeholder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Self::Label(key) = self {
            return write!(f, "{{label.{key}}}");
        }
        let known = NAMED.into_iter().find(|(_, known)| known == self);
        write!(f, "{{{}}}", known.map_or("", |(name, _)| name))
    }
}

/// An argument: literal text, and placeholders that are each followed by more literal text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Template {
    head: String,
    parts: Vec<(Placeholder, String)>,
}

impl FromStr for Template {
    type Err = TemplateError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut template = Self::default();
        let mut rest = text;
        while let Some((before, after)) = rest.split_once('{') {
            let literal = template.last_literal();
            literal.push_str(before);
            rest = after;
            // `${HOME}` belongs to a shell, and `{{end}}` to a Go template
            let name = if literal.ends_with(['$', '{']) {
                None
            } else {
                name_at(after)
            };
            match name {
                Some(_) if literal.ends_with('\\') => {
                    literal.pop();
                    literal.push('{');
                }
                Some(name) => {
                    template.parts.push((name.parse()?, String::new()));
                    rest = &after[name.len() + 1..];
                }
                None => literal.push('{'),
            }
        }
        template.last_literal().push_str(rest);
        match template.first_placeholder() {
            Some(first) if matches!(&*template.head, "-" | "--") => {
                Err(TemplateError::OptionName(first.clone()))
            }
            _ => Ok(template),
        }
    }
}

/// Returns the name between an opening brace and the closing one. The braces of JSON and JSONPath
/// enclose none.
fn name_at(text: &str) -> Option<&str> {
    let (name, _) = text.split_once('}')?;
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._/-".contains(c);
    let is_name =
        name.starts_with(|c: char| c.is_ascii_alphabetic()) && name.chars().all(is_allowed);
    (is_name && name != "end").then_some(name)
}

impl Template {
    fn last_literal(&mut self) -> &mut String {
        match self.parts.last_mut() {
            Some((_, literal)) => literal,
            None => &mut self.head,
        }
    }

    /// The text before the first placeholder.
    pub(super) fn head(&self) -> &str {
        &self.head
    }

    pub(super) fn first_placeholder(&self) -> Option<&Placeholder> {
        self.parts.first().map(|(placeholder, _)| placeholder)
    }

    /// Returns the argument with the values of its placeholders. `is_inert` tells whether a shell
    /// would take a value as one plain word.
    pub(crate) fn render(
        &self,
        value_of: impl Fn(&Placeholder) -> Option<String>,
        is_inert: impl Fn(&str) -> bool,
    ) -> Result<String, ValueError> {
        // any program may pass an argument of several words on to a shell
        let mut literals = self.parts.iter().map(|(_, text)| text).chain([&self.head]);
        let has_words = literals.any(|text| text.contains(char::is_whitespace));
        let mut argument = self.head.clone();
        for (placeholder, literal) in &self.parts {
            let value = value_of(placeholder).filter(|value| !value.is_empty());
            let value = value.ok_or_else(|| ValueError::Missing(placeholder.clone()))?;
            if argument.is_empty() && value.starts_with(['-', '+']) {
                return Err(ValueError::Option(placeholder.clone()));
            }
            if value.contains(char::is_control) {
                return Err(ValueError::Control(placeholder.clone()));
            }
            if has_words && !is_inert(&value) {
                return Err(ValueError::ShellText(placeholder.clone()));
            }
            argument.extend([value.as_str(), literal.as_str()]);
        }
        Ok(argument)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn render(template: &str, name: &str) -> Result<String, ValueError> {
        let value_of = |field: &Placeholder| (*field == Placeholder::Name).then(|| name.into());
        let template: Template = template.parse().unwrap();
        template.render(value_of, |value| !value.contains(';'))
    }

    #[test]
    fn values_are_substituted_once_and_other_braces_stay() {
        assert_eq!(
            render("pod/{name}:{name}", "a; b").unwrap(),
            "pod/a; b:a; b"
        );
        assert_eq!(render("{name}", "{uid}").unwrap(), "{uid}");
        assert_eq!(render(r"\{print}", "a").unwrap(), "{print}");
        for text in [
            "jsonpath={range .items[*]}{.metadata.name}{end}",
            r#"{"spec":{}}"#,
            "{{len .items}}{{else}}",
            "echo ${HOME} {",
        ] {
            assert_eq!(render(text, "a").unwrap(), text);
        }
    }

    #[test]
    fn missing_and_dangerous_values_are_refused() {
        let name = || Placeholder::Name;
        assert_eq!(render("{name}", ""), Err(ValueError::Missing(name())));
        assert_eq!(render("{name}", "--all"), Err(ValueError::Option(name())));
        assert_eq!(render("{name}", "a\nb"), Err(ValueError::Control(name())));
        assert_eq!(
            render("ls {name}", "a;b"),
            Err(ValueError::ShellText(name()))
        );
        assert_eq!(render("--pod={name}", "--all").unwrap(), "--pod=--all");
        let missing = render("{label.app}", "a").unwrap_err();
        assert_eq!(missing.to_string(), "no {label.app} is known for it");
    }
}
