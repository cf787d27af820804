//! File schema, defaults, profiles, validation with line numbers, secret references.

mod load;
mod paths;
mod profiles;
mod schema;
mod secret;
mod sections;
mod template;
mod values;

pub(crate) use load::load_all;
pub use load::{ConfigError, error_at, load, parse};
pub use paths::{Paths, expand};
pub use profiles::{ProfileError, bundled_profiles, profile};
pub use schema::*;
pub use secret::{SecretError, SecretRef};
pub(crate) use sections::{Sections, file_schema};
pub use template::TEMPLATE;
pub use values::{Day, HttpUrl, Seconds};
