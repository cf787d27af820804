//! Decides when a key press may confirm a dialog.

/// Tracks keyboard idle time since a dialog opened.
#[derive(Clone, Copy, Default)]
pub(crate) struct Debounce {
    armed: bool,
    steady: bool,
}

impl Debounce {
    /// Whether keys are accepted. They are once the keyboard has been idle after the dialog opened,
    /// so that keys typed ahead are not taken as a response.
    pub(crate) const fn accepts_keys(self) -> bool {
        self.armed
    }

    /// Whether the keyboard has been idle, so that the next key is deliberate and not part of a
    /// paste or a held key.
    pub(crate) const fn is_steady(self) -> bool {
        self.armed && self.steady
    }

    /// Records a key press.
    pub(crate) fn pressed(&mut self) {
        self.steady = false;
    }

    /// Records that the keyboard has been idle.
    pub(crate) fn quiet(&mut self) {
        self.armed = true;
        self.steady = true;
    }
}
