//! Severity levels.

/// The severity of a usage ratio or of an object's state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// The object is turned off: it is neither faulty nor running.
    Off,
    /// Below every threshold.
    #[default]
    Ok,
    /// Needs attention.
    Warning,
    /// Over the upper threshold.
    Critical,
}

impl Level {
    /// Returns the name used in machine-readable output, where `Off` is reported as `ok`.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Off | Self::Ok => "ok",
            Self::Warning => "warning",
            Self::Critical => "critical",
        }
    }

    /// The level of `share` (1.0 = all); a share at the threshold counts as over it.
    pub fn of(share: Option<f64>, warning: f64, critical: f64) -> Self {
        match share {
            Some(share) if share >= critical => Self::Critical,
            Some(share) if share >= warning => Self::Warning,
            _ => Self::Ok,
        }
    }
}
