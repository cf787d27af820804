//! Two versions of one thing, on either side of a change.

/// One of the two versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Side {
    Before,
    After,
}

/// A value before a change and after it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct BeforeAfter<T> {
    pub before: T,
    pub after: T,
}

impl<T> BeforeAfter<T> {
    pub(crate) const fn new(before: T, after: T) -> Self {
        Self { before, after }
    }

    pub(crate) const fn get(&self, side: Side) -> &T {
        match side {
            Side::Before => &self.before,
            Side::After => &self.after,
        }
    }

    pub(crate) const fn as_ref(&self) -> BeforeAfter<&T> {
        BeforeAfter::new(&self.before, &self.after)
    }

    pub(crate) fn map<U>(self, mut convert: impl FnMut(T) -> U) -> BeforeAfter<U> {
        BeforeAfter::new(convert(self.before), convert(self.after))
    }

    /// Yields the earlier version first.
    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = &T> {
        [&self.before, &self.after].into_iter()
    }

    /// Yields the earlier version first.
    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut T> {
        [&mut self.before, &mut self.after].into_iter()
    }
}
