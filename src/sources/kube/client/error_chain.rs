//! One-line messages for the nested errors of the Kubernetes client.

/// Formats an error and its causes on one line.
pub(in crate::sources::kube) fn error_chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        let cause_text = cause.to_string();
        if !text.contains(&cause_text) {
            text = format!("{text}: {cause_text}");
        }
        source = cause.source();
    }
    // Strip wrapper prefixes that add no information.
    [
        "ServiceError: ",
        "client error (Connect): ",
        "Failed to infer provided configuration: ",
    ]
    .iter()
    .fold(text.as_str(), |text, layer| {
        text.strip_prefix(layer).unwrap_or(text)
    })
    .to_owned()
}
