//! Makes the diagnosis of one object agree with the list of incidents. The list knows more: an object
//! may look healthy and still be what others fail for.

use super::{Incident, Scan};
use crate::insight::diagnosis::{Cause, Diagnosis, causes, confidence};

impl Scan {
    /// Puts the cause of the subject's incident first, or right after a confirmed cause of its own.
    pub(super) fn reconcile(&self, diagnosis: &mut Diagnosis) {
        let subject = &diagnosis.subject;
        let has_subject = |incident: &&Incident| {
            incident.root == *subject || incident.held_up().any(|other| other == subject)
        };
        let incidents = self.incidents.iter().filter(has_subject);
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
        let mut ceiling = 1.0_f64;
        for cause in &mut diagnosis.causes {
            ceiling = ceiling.min(cause.confidence);
            cause.confidence = ceiling;
        }
        diagnosis.fault = true;
    }

    fn cause_of(&self, incident: &Incident) -> Option<&Cause> {
        let causes = &self.diagnoses.get(&incident.subject)?.causes;
        causes.iter().find(|cause| cause.id == incident.cause)
    }
}
