//! The certificates that expire soon.

use super::{content::PaneLine, format::row};
use crate::{
    domain::{Time, counted},
    insight::Level,
    tui::app::App,
};
use ratatui::text::Span;

/// cert-manager renews a certificate of 90 days with 30 days left.
const SOON_DAYS: i64 = 30;

pub(super) fn lines(app: &App, width: usize) -> Vec<PaneLine> {
    let certificates = app
        .inventory
        .custom("Certificate")
        .into_iter()
        .flat_map(|all| all.iter())
        .filter(|certificate| app.shows_namespace(certificate.meta.namespace()));
    let mut soon: Vec<_> = certificates
        .filter_map(|certificate| {
            let days = certificate
                .text("status.notAfter")?
                .parse::<Time>()
                .ok()?
                .duration_since(app.now)
                .as_hours()
                / 24;
            (1..SOON_DAYS)
                .contains(&days)
                .then(|| (days, &certificate.meta.key))
        })
        .collect();
    soon.sort();
    let theme = &app.theme;
    let line = |(days, key)| {
        row(
            theme,
            theme.symbol(Level::Off),
            Span::styled(format!("Certificate {key}"), theme.dim()),
            &format!("expires in {}", counted(days, "day")),
            width,
        )
    };
    soon.into_iter().map(line).map(PaneLine::plain).collect()
}
