//! The values that confirm a cause. A message alone is a hypothesis: only values that were read from
//! the objects could have refuted it. Each constructor returns `None` if a value is missing.

use crate::{
    domain::{Condition, Lookup},
    insight::diagnosis::{Evidence, Origin},
};

/// Values that were compared and do not fit.
#[derive(Clone, Debug)]
pub(crate) struct Comparison(Vec<Evidence>);

impl Comparison {
    /// Two values that contradict each other, such as a `targetPort` and the container's ports, or an
    /// error and the setting that it names. At least one must come from an object.
    pub(crate) fn between(one: Evidence, other: Evidence) -> Option<Self> {
        let has_both = !one.quote.is_empty() && !other.quote.is_empty();
        (has_both && (is_read(&one) || is_read(&other))).then(|| Self(vec![one, other]))
    }

    /// A reference to an object that is known to be absent.
    pub(crate) fn absent<T>(reference: Evidence, object: &Lookup<T>) -> Option<Self> {
        object.is_absent().then(|| Self(vec![reference]))
    }

    /// A field that has another value than that of a working object.
    pub(crate) fn differs(actual: Evidence, expected: &str) -> Option<Self> {
        let differs = !actual.quote.is_empty() && actual.quote != expected;
        (differs && is_read(&actual)).then(|| Self(vec![actual]))
    }

    /// Like [`Self::between`], for a failure that may not have been reported.
    pub(crate) fn against(failure: Option<&Evidence>, value: &Evidence) -> Option<Self> {
        Self::between(failure?.clone(), value.clone())
    }

    /// A demand or a usage that is above what there is or what is allowed.
    pub(crate) fn exceeds<T: PartialOrd>(measured: &Evidence, value: T, limit: T) -> Option<Self> {
        (value > limit && is_read(measured)).then(|| Self(vec![measured.clone()]))
    }

    /// A condition whose status is that of a failure.
    pub(crate) fn failing(quoted: &Evidence, condition: &Condition) -> Option<Self> {
        condition.is_bad().then(|| Self(vec![quoted.clone()]))
    }

    pub(crate) fn evidence(&self) -> &[Evidence] {
        &self.0
    }
}

const fn is_read(evidence: &Evidence) -> bool {
    matches!(evidence.from, Origin::Object | Origin::Probe)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{domain::ObjectRef, insight::diagnosis::engine::signal::field};

    #[test]
    fn messages_and_missing_values_confirm_nothing() {
        let value = |text: &str| field(&ObjectRef::new("Pod", "a", "b"), "spec", text);
        let message = || Evidence {
            from: Origin::Log,
            ..value("refused")
        };
        assert!(Comparison::between(message(), value("80")).is_some());
        assert!(Comparison::between(message(), message()).is_none());
        assert!(Comparison::between(message(), value("")).is_none());
        assert!(Comparison::differs(value("False"), "True").is_some());
        assert!(Comparison::differs(value("True"), "True").is_none());
        assert!(Comparison::differs(message(), "True").is_none());
        assert!(Comparison::absent(message(), &Lookup::<()>::Absent).is_some());
        assert!(Comparison::against(None, &value("80")).is_none());
        assert!(Comparison::exceeds(&value("3 of 2"), 3, 2).is_some());
        assert!(Comparison::exceeds(&value("2 of 2"), 2, 2).is_none());
        let not_read = Lookup::<()>::NotRead("forbidden".into());
        assert!(Comparison::absent(message(), &not_read).is_none());
    }
}
