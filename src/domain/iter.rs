//! An iterator adapter that keeps the build small.

/// Offers only `next` of the iterator inside.
///
/// Each of the standard adapters has its own `fold` and `try_fold`, which are compiled again for every
/// closure that a caller passes to `any`, `find` or `collect`. Behind this type, the adapters are
/// compiled once. Use it for a chain of adapters that has many callers.
#[derive(Clone)]
pub(crate) struct CompactIter<I>(pub I);

impl<I: Iterator> Iterator for CompactIter<I> {
    type Item = I::Item;

    fn next(&mut self) -> Option<I::Item> {
        self.0.next()
    }
}

impl<I: DoubleEndedIterator> DoubleEndedIterator for CompactIter<I> {
    fn next_back(&mut self) -> Option<I::Item> {
        self.0.next_back()
    }
}
