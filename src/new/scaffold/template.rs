//! Renders the templates. Every value is printed as one YAML scalar.

use minijinja::{Environment, UndefinedBehavior, syntax::SyntaxConfig, value::Serde};
use serde_json::Value;

use super::{ScaffoldError, Syntax};
use crate::{gate::new_files::NewFile, new::advise::scalar};

/// A template and the name of the file that it renders.
pub(super) struct Template {
    pub file: &'static str,
    pub source: &'static str,
}

/// Embeds `assets/templates/FOLDER/NAME.yaml.j2`.
macro_rules! template {
    ($folder:literal, $name:literal) => {
        $crate::new::scaffold::template::Template {
            file: concat!($name, ".yaml"),
            source: include_str!(concat!(
                env!("CARGO_MANIFEST_DIR"),
                "/assets/templates/",
                $folder,
                "/",
                $name,
                ".yaml.j2"
            )),
        }
    };
}
pub(super) use template;

impl Template {
    pub(super) fn render(&self, values: &Value) -> Result<String, ScaffoldError> {
        let mut environment = Environment::empty();
        environment.set_undefined_behavior(UndefinedBehavior::Strict);
        environment.set_syntax(
            SyntaxConfig::builder()
                .trim_blocks(true)
                .keep_trailing_newline(true)
                .build()?,
        );
        environment.set_formatter(|out, _, value| {
            let text = match value.as_str() {
                Some(path)
                    if path.starts_with("../")
                        && Syntax::Path.accepts(path.trim_start_matches("../")) =>
                {
                    path.to_owned()
                }
                Some(text) => scalar(text),
                None => value.to_string(),
            };
            Ok(out.write_str(&text)?)
        });
        let text = environment.render_named_str(self.file, self.source, Serde(values))?;
        Ok(text.trim_start_matches("---\n").to_owned())
    }
}

/// Renders the templates, and leaves out those that render to nothing.
pub(super) fn render_all(
    templates: &[Template],
    values: &Value,
) -> Result<Vec<NewFile>, ScaffoldError> {
    let mut files = Vec::new();
    for template in templates {
        let text = template.render(values)?;
        if !text.is_empty() {
            let path = template.file.to_owned();
            files.push(NewFile { path, text });
        }
    }
    Ok(files)
}
