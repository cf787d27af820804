//! Parses amounts of CPU, memory and storage as people type them.

use crate::domain::Quantity;

/// An amount that cannot be used.
#[derive(Debug, thiserror::Error)]
pub(super) enum AmountError {
    #[error("`{0}` is not a quantity such as 2, 500m or 4Gi")]
    NotAQuantity(String),
    #[error("`{0}` is not an amount of CPU: expected cores or millicores, such as 2, 0.5 or 500m")]
    NotCpu(String),
    #[error(
        "`{0}` has a comma, which may separate decimals or thousands: expected a decimal point, as in 1.5"
    )]
    Comma(String),
    #[error("`{0}` must be greater than zero")]
    NotPositive(String),
    #[error("`{0}` is less than 1Mi: is a unit missing? Expected a size such as 512Mi or 4Gi")]
    TooSmall(String),
    #[error("`{0}` is in thousandths of a byte: expected a size such as 512Mi or 512M")]
    Millibytes(String),
}

/// Parses an amount of CPU.
pub(super) fn cores(text: &str) -> Result<Quantity, AmountError> {
    positive(text, text)?;
    Quantity::cores_from(text).ok_or_else(|| AmountError::NotCpu(text.into()))
}

/// Parses an amount of memory or storage. The unit may have any letter case, and end in `B`.
pub(super) fn bytes(text: &str) -> Result<Quantity, AmountError> {
    let number = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let typed = &text[number.len()..];
    let spelled = unit(typed).map_or_else(|| text.to_owned(), |unit| format!("{number}{unit}"));
    let amount = positive(&spelled, text)?;
    if typed == "m" {
        Err(AmountError::Millibytes(text.into()))
    } else if amount < Quantity::whole(1 << 20) {
        Err(AmountError::TooSmall(text.into()))
    } else {
        Ok(amount)
    }
}

/// Returns the Kubernetes spelling of a unit of bytes: `Gi` for `gi` and `GiB`, `G` for `GB`.
pub(super) fn unit(typed: &str) -> Option<&'static str> {
    let typed = typed.strip_suffix(['b', 'B']).unwrap_or(typed);
    ["k", "M", "G", "T", "P", "Ki", "Mi", "Gi", "Ti", "Pi"]
        .into_iter()
        .find(|unit| unit.eq_ignore_ascii_case(typed))
}

/// Parses `spelled`; an error quotes what was `typed`.
fn positive(spelled: &str, typed: &str) -> Result<Quantity, AmountError> {
    match spelled.parse::<Quantity>() {
        Ok(amount) if amount > Quantity::ZERO => Ok(amount),
        Ok(_) => Err(AmountError::NotPositive(typed.into())),
        Err(_) if typed.trim_end_matches(',').contains(',') => {
            Err(AmountError::Comma(typed.into()))
        }
        Err(_) => Err(AmountError::NotAQuantity(typed.into())),
    }
}
