//! The simulated lab: a real HTTP server on loopback that serves the Kubernetes API for a small
//! simulated cluster with several faults. The rest of the product has no special handling for it.

mod argocd;
mod control;
mod kube;
mod monitoring;
mod objects;
mod outage;
mod pve;
mod repository;
mod running;
mod scenario;
mod sim;
mod state;
mod tls;
mod world;

use std::{
    io,
    net::{Ipv4Addr, SocketAddr},
    path::Path,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{Router, extract::State};
use futures::FutureExt;
use tokio::sync::watch;

use kube::api;
use repository::Repository;
use scenario::scale;
use sim::controllers;
use world::World;

pub use argocd::{Account as ArgoAccount, Wear as ArgoWear};
pub use pve::{Account as PveAccount, Release as PveRelease, Setup as PveSetup};
pub(crate) use repository::RepositoryError;
pub use running::Running;
pub(crate) use running::foreign_file;
pub(crate) use scenario::faults::FAULTS;
pub use scenario::scale::Scale;
pub(crate) use scenario::selection::{Baseline, Selection};
pub(crate) use state::Lab;

/// Default delay in seconds before self-heal acts.
const HEAL_AFTER: i64 = 180;
/// The pause between two steps of the simulation. At a fixed rate, the steps would leave a busy
/// machine no time for requests.
const PAUSE: Duration = Duration::from_millis(500);

/// Options for starting a lab.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// The port to listen on. 0 selects a free port.
    pub port: u16,
    /// Simulates a large cluster instead of the seed lab.
    pub scale: Option<Scale>,
    /// Faults that are active at startup. `None` means all faults of the standard scenario.
    pub faults: Option<Vec<String>>,
    /// The seed for all random choices.
    pub seed: u64,
    /// Seconds until Argo CD's self-heal acts. `None` means three minutes.
    pub heal_after: Option<u32>,
    /// Version and size of the simulated Proxmox VE.
    pub pve: PveSetup,
}

/// A lab's cluster before it is served. Building it replays the controllers, but a clone is cheap
/// and independent, so many labs can start from one.
///
/// Its times are those of the moment when it was built: the objects of a later clone are older.
#[derive(Clone, Debug)]
pub struct Scenario {
    world: World,
    options: Options,
    baseline: Baseline,
}

impl Scenario {
    /// Builds the cluster that the options describe.
    ///
    /// # Errors
    /// Fails if a fault name is unknown.
    pub fn build(options: &Options) -> io::Result<Self> {
        Self::with_baseline(options, Baseline::Neglected)
    }

    fn with_baseline(options: &Options, baseline: Baseline) -> io::Result<Self> {
        let world = World::default();
        world
            .git
            .heal_after(options.heal_after.map_or(HEAL_AFTER, i64::from));
        populate(&world, options, baseline)?;
        Ok(Self {
            world,
            options: options.clone(),
            baseline,
        })
    }

    /// Starts a lab on loopback.
    ///
    /// # Errors
    /// Fails if the port cannot be bound.
    pub async fn start(self) -> io::Result<Running> {
        serve(self, None).await
    }
}

/// Starts a lab on loopback.
///
/// # Errors
/// Fails if the port cannot be bound or a fault name is unknown.
pub async fn start(options: &Options) -> io::Result<Running> {
    Scenario::build(options)?.start().await
}

/// Starts a lab whose applications follow a Git repository that is created in `repository`. If that
/// fails, the lab runs without one, and [`Running::repository`] has the reason.
pub(crate) async fn start_with(
    options: &Options,
    baseline: Baseline,
    repository: Option<&Path>,
) -> io::Result<Running> {
    serve(Scenario::with_baseline(options, baseline)?, repository).await
}

async fn serve(scenario: Scenario, repository: Option<&Path>) -> io::Result<Running> {
    let Scenario {
        world,
        options,
        baseline,
    } = scenario;
    let listener = tokio::net::TcpListener::bind((Ipv4Addr::LOCALHOST, options.port)).await?;
    let address = listener.local_addr()?;
    let lab = Arc::new(Lab {
        world,
        watches: kube::OpenWatches::default(),
        secret: format!("{:016x}", fastrand::u64(..)),
        outage: Mutex::default(),
        pve: Mutex::new(pve::Host::new(options.pve, baseline)),
        argo_outage: Mutex::default(),
        pve_outage: Mutex::default(),
        prometheus_outage: Mutex::default(),
        alertmanager_outage: Mutex::default(),
        silences: Mutex::new(monitoring::Silences::new(jiff::Timestamp::now())),
        stop: watch::Sender::new(false),
    });
    let (mut repository, remote) = match repository.map(|dir| Repository::create(&lab.world, dir)) {
        Some(Ok(created)) => {
            let remote = created.remote.clone();
            (Some(created), Some(Ok(remote)))
        }
        Some(Err(err)) => (None, Some(Err(err))),
        None => (None, None),
    };
    let identity = tls::identity(&["h2", "http/1.1"])?;
    let authority = identity.authority.clone();
    let service = Router::new().fallback(handle_kube).with_state(lab.clone());
    let server = tls::Server {
        listener,
        identity,
        idle: None,
        outage: |lab| &lab.outage,
    };
    tokio::spawn(tls::serve(lab.clone(), server, service).boxed());
    let service = Router::new().fallback(handle_pve).with_state(lab.clone());
    let pve = start_extra_server(&lab, service, Some(pve::IDLE), |lab| &lab.pve_outage).await?;
    let service = Router::new()
        .fallback(handle_argocd)
        .with_state(lab.clone());
    let argo = start_extra_server(&lab, service, None, |lab| &lab.argo_outage).await?;
    let service = monitoring::prometheus(&lab);
    let prometheus = start_extra_server(&lab, service, None, |lab| &lab.prometheus_outage).await?;
    let service = monitoring::alertmanager(&lab);
    let alertmanager =
        start_extra_server(&lab, service, None, |lab| &lab.alertmanager_outage).await?;
    let simulated = lab.clone();
    let scale = options.scale;
    tokio::spawn(async move {
        if let Some(scale) = scale {
            return scale::keep_busy(&simulated, &scale).await;
        }
        loop {
            let now = jiff::Timestamp::now();
            if let Some(repository) = &mut repository {
                repository.tick(&simulated.world, now);
            }
            controllers::tick(&simulated.world, now);
            tokio::select! {
                () = tokio::time::sleep(PAUSE) => {}
                () = simulated.stopped() => return,
            }
        }
    });
    Ok(Running {
        lab,
        address,
        authority,
        pve,
        argo,
        prometheus,
        alertmanager,
        remote,
    })
}

/// Starts an additional server. It speaks HTTP/1.1 regardless of what the client offers.
async fn start_extra_server(
    lab: &Arc<Lab>,
    service: Router,
    idle: Option<Duration>,
    outage: fn(&Lab) -> &Mutex<outage::Outage>,
) -> io::Result<(SocketAddr, String)> {
    let listener = tokio::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let address = listener.local_addr()?;
    let identity = tls::identity(&["http/1.1"])?;
    let fingerprint = identity.fingerprint.clone();
    let server = tls::Server {
        listener,
        identity,
        idle,
        outage,
    };
    tokio::spawn(tls::serve(lab.clone(), server, service).boxed());
    Ok((address, fingerprint))
}

fn populate(world: &World, options: &Options, baseline: Baseline) -> io::Result<()> {
    match &options.scale {
        Some(scale) => scale::build(world, scale, options.seed),
        None => {
            let wanted: Vec<String> = match &options.faults {
                Some(wanted) => wanted.clone(),
                None => FAULTS.iter().map(|fault| fault.name.to_owned()).collect(),
            };
            if let Some(unknown) = wanted
                .iter()
                .find(|name| !FAULTS.iter().any(|fault| fault.name == *name))
            {
                let known: Vec<&str> = FAULTS.iter().map(|fault| fault.name).collect();
                return Err(io::Error::new(
                    io::ErrorKind::InvalidInput,
                    format!("no fault `{unknown}`: expected one of {}", known.join(", ")),
                ));
            }
            scenario::build(world, &wanted, baseline);
        }
    }
    Ok(())
}

async fn handle_pve(
    State(lab): State<Arc<Lab>>,
    method: axum::http::Method,
    uri: axum::http::Uri,
    headers: axum::http::HeaderMap,
    body: axum::body::Bytes,
) -> axum::response::Response {
    let response = pve::handle(&lab, (method, uri), headers, body).await;
    outage::close_if_cert_replaced(&lab.pve_outage, response)
}

async fn handle_argocd(
    State(lab): State<Arc<Lab>>,
    method: axum::http::Method,
    uri: axum::http::Uri,
    headers: axum::http::HeaderMap,
    body: axum::body::Bytes,
) -> axum::response::Response {
    let response = argocd::handle(lab.clone(), method, uri, headers, body).await;
    outage::close_if_cert_replaced(&lab.argo_outage, response)
}

async fn handle_kube(
    State(lab): State<Arc<Lab>>,
    method: axum::http::Method,
    uri: axum::http::Uri,
    headers: axum::http::HeaderMap,
    body: axum::body::Bytes,
) -> axum::response::Response {
    api::handle(lab, method, uri, headers, body).await
}
