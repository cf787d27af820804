//! The ways to have a refused pod admitted.

use serde_json::Value;

use super::{Scc, SccRefusal, Sccs};
use crate::insight::admission::{
    Privilege,
    privilege::{leaves_user_open, privileges},
    template::service_account,
};

/// An SCC, and what it takes for it to admit a pod.
#[derive(Clone, Debug)]
pub(crate) struct SccRemedy<'a> {
    pub scc: Scc<'a>,
    /// What the pod has to do without.
    pub refused: Vec<Privilege>,
    pub is_granted: bool,
}

impl SccRemedy<'_> {
    /// Names the refused fields.
    pub(crate) fn fields(&self) -> String {
        let names: Vec<String> = self.refused.iter().map(ToString::to_string).collect();
        match names.split_last() {
            Some((last, first @ [_, ..])) => format!("{} and {last}", first.join(", ")),
            _ => names.concat(),
        }
    }

    /// Whether the pod then starts only if its image names a numeric user other than root.
    pub(crate) fn needs_image_user(&self, pod: &Value) -> bool {
        let loses_user = self
            .refused
            .iter()
            .any(|privilege| matches!(privilege, Privilege::User(_)));
        self.scc.user_strategy() == "MustRunAsNonRoot" && (loses_user || leaves_user_open(pod))
    }

    /// Orders remedies by what the pod loses.
    fn loss(&self) -> (usize, usize) {
        let essential = self
            .refused
            .iter()
            .filter(|privilege| !privilege.has_default());
        (essential.count(), self.refused.len())
    }
}

/// The remedies that are worth naming.
#[derive(Debug, Default)]
pub(crate) struct SccAdvice<'a> {
    /// A granted SCC that admits the pod as it is. Then there is nothing else to advise.
    pub sufficient: Option<SccRemedy<'a>>,
    /// The granted SCC for which the least has to be removed.
    pub removal: Option<SccRemedy<'a>>,
    /// The narrowest SCC that admits the pod as it is.
    pub grant: Option<SccRemedy<'a>>,
    /// If that is `privileged`, a narrower one for which only fields with a default have to go.
    pub narrower: Option<SccRemedy<'a>>,
}

impl<'a> Sccs<'a> {
    /// Takes the namespace's UID range from a refusal, if the Namespace was not read.
    pub(crate) fn with_range_of(mut self, refusal: SccRefusal<'_>) -> Self {
        if self.ids.users.is_empty() {
            self.ids.users.extend(refusal.uid_range());
        }
        self
    }

    /// Finds the remedies for a pod.
    pub(crate) fn advise(&self, pod: &Value, refusal: SccRefusal<'_>) -> SccAdvice<'a> {
        let remedies = self.remedies(pod, refusal);
        let (granted, others): (Vec<_>, Vec<_>) =
            remedies.into_iter().partition(|remedy| remedy.is_granted);
        let removal = granted.into_iter().min_by_key(SccRemedy::loss);
        if removal
            .as_ref()
            .is_some_and(|remedy| remedy.refused.is_empty())
        {
            let sufficient = removal.filter(|remedy| refusal.calls_unusable(remedy.scc.name));
            return SccAdvice {
                sufficient,
                ..SccAdvice::default()
            };
        }
        let grant = others
            .iter()
            .find(|remedy| remedy.refused.is_empty())
            .cloned();
        let is_widest = |remedy: &SccRemedy<'_>| remedy.scc.name == "privileged";
        let narrower = others.into_iter().filter(|remedy| {
            grant.as_ref().is_none_or(is_widest)
                && !is_widest(remedy)
                && remedy.refused.iter().all(Privilege::has_default)
                // Without a user, an image that runs as root does not start.
                && !remedy.needs_image_user(pod)
                && removal.as_ref().is_none_or(|removal| removal.refused.iter().any(|lost| !remedy.refused.contains(lost)))
        });
        let narrower = narrower.min_by_key(SccRemedy::loss);
        SccAdvice {
            sufficient: None,
            removal,
            grant,
            narrower,
        }
    }

    fn remedies(&self, pod: &Value, refusal: SccRefusal<'_>) -> Vec<SccRemedy<'a>> {
        let mut privileges = privileges(pod);
        for reported in refusal.privileges() {
            if !privileges.contains(&reported) {
                privileges.push(reported);
            }
        }
        let grants = self.grants(pod);
        // If the SCC that everyone has admits the known fields, the refused one is not among them.
        let is_explained = self
            .get(super::DEFAULT_SCC)
            .is_some_and(|scc| !self.admits(scc, &privileges));
        if !is_explained {
            return Vec::new();
        }
        let remedies = self.all.iter().filter_map(|scc| {
            let mut refused = privileges.clone();
            refused.retain(|privilege| !scc.allows(privilege, &self.ids));
            let was_tried = refusal.has_tried(scc.name);
            // Running pods may be older than the loss of a grant.
            let is_revoked = refusal.calls_unusable(scc.name) && grants.inferred.contains(scc.name);
            let is_granted = was_tried || grants.names.contains(scc.name) && !is_revoked;
            // The SCC of an operator is not for other workloads.
            let is_available = is_granted
                || scc.width().is_some()
                || privileges.contains(&Privilege::RequiredScc(scc.name.into()));
            let is_refuted = was_tried && refused.is_empty();
            (is_available && !is_refuted && !refused.contains(&Privilege::HostUsers)).then_some(
                SccRemedy {
                    scc: *scc,
                    refused,
                    is_granted,
                },
            )
        });
        remedies.collect()
    }

    /// Says why no SCC admits a pod.
    pub(crate) fn explain(&self, pod: &Value) -> String {
        let may_use = if self.grants(pod).is_complete {
            "may use"
        } else {
            "is known to have"
        };
        let mut clauses = vec![format!(
            "no SCC that ServiceAccount {} {may_use} admits the pod",
            service_account(pod)
        )];
        let remedies = self.remedies(pod, SccRefusal::default());
        let refusing = remedies
            .iter()
            .filter(|remedy| remedy.is_granted && !remedy.refused.is_empty());
        clauses.extend(
            refusing.map(|remedy| format!("{} refuses {}", remedy.scc.name, remedy.fields())),
        );
        let admitting = remedies
            .iter()
            .find(|remedy| !remedy.is_granted && remedy.refused.is_empty());
        clauses.extend(admitting.map(|remedy| format!("it would need {}", remedy.scc.name)));
        clauses.join("; ")
    }
}
