//! Makes the diagnosis of one object agree with the list of incidents. The list knows more: an object
//! may look healthy and still be what others fail for.

use super::{Incident, Scan};
use crate::{
    domain::ObjectRef,
    insight::diagnosis::{Cause, Diagnosis, causes, confidence},
};

/// Maximum number of incidents that a diagnosis takes over because their titles name its subject.
const MAX_NAMING: usize = 5;

impl Scan {
    /// Returns the incidents that an object is a part of, and then those whose titles name it.
    pub(super) fn incidents_around<'a>(
        &'a self,
        object: &'a ObjectRef,
    ) -> impl Iterator<Item = &'a Incident> {
        let all = || self.incidents.iter();
        let naming = all().filter(|own| !own.involves(object) && own.names(object));
        all()
            .filter(|own| own.involves(object))
            .chain(naming.take(MAX_NAMING))
    }

    /// Leads with the cause of the subject's incident, and adds those of all others around it. If the
    /// subject has no fault, they are notes.
    pub(super) fn reconcile(&self, diagnosis: &mut Diagnosis) {
        self.lead_with_incident(diagnosis);
        let subject = diagnosis.subject.clone();
        let incidents = self.incidents_around(&subject);
        for cause in incidents.filter_map(|own| self.cause_of(own)) {
            let is_same = |own: &Cause| {
                own.id == cause.id && (own.object == cause.object || own.title == cause.title)
            };
            if !diagnosis.causes.iter().any(is_same) {
                diagnosis.causes.push(cause.clone());
            }
        }
        let mut ceiling = 1.0_f64;
        for cause in &mut diagnosis.causes {
            ceiling = ceiling.min(cause.confidence);
            cause.confidence = ceiling;
        }
    }

    /// Puts the cause of the subject's incident first, or right after a confirmed cause of its own.
    fn lead_with_incident(&self, diagnosis: &mut Diagnosis) {
        let incidents = self.incidents.iter();
        let incidents = incidents.filter(|own| own.involves(&diagnosis.subject));
        let listed: Vec<&Cause> = incidents.filter_map(|own| self.cause_of(own)).collect();
        let own = if diagnosis.fault {
            diagnosis.first()
        } else {
            None
        };
        let same = own.and_then(|own| listed.iter().find(|cause| cause.id == own.id));
        let (cause, at) = match (own.zip(same), listed.first()) {
            // Another object of the incident has the evidence that decides how certain it is.
            (Some((own, &same)), _)
                if same.object == own.object && same.certainty() != own.certainty() =>
            {
                (same, 0)
            }
            (None, Some(&first)) => (
                first,
                usize::from(own.is_some_and(|own| own.confidence >= confidence::CONFIRMED)),
            ),
            _ => return,
        };
        let is_overtaken =
            |other: &Cause| cause.id == causes::DISK_FULL && other.id == causes::VOLUME_FILLING_UP;
        diagnosis
            .causes
            .retain(|other| other.id != cause.id && !is_overtaken(other));
        diagnosis.causes.insert(at, cause.clone());
        diagnosis.fault = true;
    }

    fn cause_of(&self, incident: &Incident) -> Option<&Cause> {
        let causes = &self.diagnoses.get(&incident.subject)?.causes;
        causes.iter().find(|cause| cause.id == incident.cause)
    }
}
