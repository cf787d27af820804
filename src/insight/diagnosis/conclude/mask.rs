//! Masks the secrets in a finished diagnosis, whichever rule quoted them.

use crate::{
    insight::diagnosis::{Cause, Diagnosis, Evidence, Origin, logs::echo::error_end},
    mask::Masked,
};

/// Masks every text that may quote the cluster.
pub(crate) fn mask(diagnosis: &mut Diagnosis) {
    mask_message(&mut diagnosis.state);
    diagnosis.causes.iter_mut().for_each(mask_cause);
    for check in &mut diagnosis.checks {
        mask_message(&mut check.title);
        mask_message(&mut check.detail);
    }
}

fn mask_cause(cause: &mut Cause) {
    let texts = [&mut cause.title, &mut cause.why, &mut cause.fix.summary].into_iter();
    let texts = texts
        .chain(&mut cause.fix.steps)
        .chain(&mut cause.fix.verify);
    texts.for_each(mask_message);
    cause.evidence.iter_mut().for_each(mask_evidence);
    cause.evidence.iter_mut().for_each(abridge);
}

/// Cuts a quote after its error. It must be masked first, because a cut secret is not recognized.
fn abridge(evidence: &mut Evidence) {
    let end = evidence
        .telling
        .and_then(|(_, to)| error_end(&evidence.quote, to));
    if let Some(end) = end {
        evidence.quote.replace_range(end.., " …");
    }
}

fn mask_message(text: &mut String) {
    if let Some(masked) = Masked::message(text).changed(text) {
        *text = masked;
    }
}

/// Masks a quote, and finds its highlighted phrase again.
fn mask_evidence(evidence: &mut Evidence) {
    let mask = |text: &str| match evidence.from {
        Origin::Log => Masked::log_entry(text).changed(text),
        Origin::Event | Origin::Object | Origin::Probe => Masked::message(text).changed(text),
    };
    let Some(quote) = mask(&evidence.quote) else {
        return;
    };
    evidence.telling = evidence.telling.and_then(|(from, to)| {
        let phrase = evidence.quote.get(from..to)?;
        let phrase = mask(phrase).unwrap_or_else(|| phrase.to_owned());
        let from = quote.find(&phrase)?;
        Some((from, from + phrase.len()))
    });
    evidence.quote = quote;
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{domain::ObjectRef, insight::diagnosis::engine::signal::field};

    #[test]
    fn the_highlight_moves_with_its_phrase() {
        let quote = "dial postgres://u:möglich-lang@db: refused";
        let mut evidence = field(&ObjectRef::new("Pod", "a", "b"), "status", quote);
        evidence.telling = Some((quote.len() - 7, quote.len()));
        mask_evidence(&mut evidence);
        assert_eq!(evidence.quote, "dial postgres://u:***@db: refused");
        assert_eq!(evidence.telling, Some((26, 33)));
    }
}
