//! Finds the users of a Service. A Service without pods is a fault only if something needs it.

use crate::{
    domain::{LogKey, Service},
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        logs::{
            call::{FailedCall, Fault},
            digest::Entry,
            error_text::ErrorText,
        },
        lookup::workloads,
        rules::network::routes,
        spec::addresses::{self, Address},
    },
};

/// Maximum number of clients whose logs are requested.
const MAX_CLIENTS: usize = 2;

/// Evidence that a Service is needed.
#[derive(Debug, Default)]
pub(crate) struct Usage {
    /// An error line in another pod's log that names the Service.
    pub error_line: Option<Evidence>,
    /// The setting of a running client that contains the Service's address.
    pub client: Option<Evidence>,
    /// An Ingress, Route, webhook or APIService that forwards to the Service.
    pub route: Option<Evidence>,
}

impl Usage {
    /// Whether anything needs the Service.
    pub(crate) const fn is_used(&self) -> bool {
        self.error_line.is_some() || self.client.is_some() || self.route.is_some()
    }

    /// Returns all the evidence, strongest first.
    pub(crate) fn evidence(self) -> impl Iterator<Item = Evidence> {
        [self.error_line, self.client, self.route]
            .into_iter()
            .flatten()
    }
}

/// Finds the users of a Service, and requests the clients' logs that are not fetched yet.
pub(crate) fn of(cx: &mut Context<'_>, service: &Service) -> Usage {
    let index = cx.index(service.meta.namespace());
    let clients = index.clients(service.meta.name()).iter();
    let running = clients.filter(|workload| {
        workload.desired > 0 && !workload.template_labels.contains(&service.selector)
    });
    let mut client = None;
    for workload in running.take(MAX_CLIENTS) {
        let mut all = addresses::in_spec(&workload.template).into_iter();
        let targets_service = |address: &Address| {
            address
                .service(cx.inventory(), workload.meta.namespace())
                .as_ref()
                == Some(&service.meta.key)
        };
        let Some(address) = all.find(targets_service) else {
            continue;
        };
        if let Some(pod) = workloads::pods_of(cx, workload).first() {
            cx.request_log(pod, &address.container);
        }
        client = Some(field(
            &workload.reference(),
            &address.path(),
            address.endpoint().to_string(),
        ));
    }
    Usage {
        error_line: client_error_line(cx, service),
        client,
        route: routes::leading_to(cx, service),
    }
}

/// Returns the newest error line in which a pod that is not behind the Service fails to reach it.
fn client_error_line(cx: &Context<'_>, service: &Service) -> Option<Evidence> {
    let namespace = service.meta.namespace();
    let name = service.meta.name();
    let named = cx.mentions(name);
    let addressed = cx.mentions(&service.cluster_ip);
    let by_name = named.lines().filter(|(key, entry)| {
        (key.namespace == *namespace || entry.text.contains(&**namespace)) && fails_to_reach(entry)
    });
    let by_address: Vec<_> = if service.cluster_ip == "None" {
        Vec::new()
    } else {
        addressed.lines().collect()
    };
    let is_outsider = |key: &LogKey| {
        let pod = cx.inventory().pods.find(&key.namespace, &key.pod);
        !key.previous
            && pod.is_none_or(|pod| {
                key.namespace != *namespace || !pod.meta.labels.contains(&service.selector)
            })
    };
    let lines = by_address
        .into_iter()
        .chain(by_name)
        .filter(|(key, _)| is_outsider(key));
    let (key, entry) = lines.min_by_key(|(_, entry)| entry.distance)?;
    Some(Signal::entry("log:app", key, entry, None).evidence())
}

fn fails_to_reach(entry: &Entry) -> bool {
    let call = FailedCall::parse(&ErrorText::new(&entry.text, ""));
    call.fault == Fault::Unreachable || call.fault.is_lookup() || call.status >= Some(502)
}
