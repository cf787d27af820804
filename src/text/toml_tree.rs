//! Parses TOML that a person wrote into a tree that keeps the position of every value.

use toml::{
    Spanned,
    de::{DeTable, DeValue, Error},
};

/// Parses a document. A date without quotes becomes a string, so both spellings mean the same.
pub(crate) fn parse(text: &str) -> Result<Spanned<DeTable<'_>>, Error> {
    let mut root = DeTable::parse(text)?;
    for (_, value) in root.get_mut().iter_mut() {
        quote_dates(value.get_mut());
    }
    Ok(root)
}

fn quote_dates(value: &mut DeValue<'_>) {
    match value {
        DeValue::Datetime(date) => *value = DeValue::String(date.to_string().into()),
        DeValue::Array(items) => {
            for item in items.iter_mut() {
                quote_dates(item.get_mut());
            }
        }
        DeValue::Table(table) => {
            for (_, item) in table.iter_mut() {
                quote_dates(item.get_mut());
            }
        }
        _ => {}
    }
}
