//! Reads the past for the capacity review: from Prometheus, and from the stored samples, to which it
//! adds the days that Prometheus will forget.

use tokio::task::spawn_blocking;

use crate::{
    context::{Ctx, monitoring::prometheus},
    domain::{Compute, Day, Time},
    insight::capacity::review::{Past, Readings, ReviewedWorkloads, clock_error},
    inventory::Inventory,
    sources::{
        kube::KubeReader,
        monitoring::{MonitoringError, Prometheus},
    },
    stores::capacity_log::CapacityLog,
};

const NO_PROMETHEUS: &str = "peaks need Prometheus";

/// Returns all that can be read. The result says what could not.
pub(crate) async fn read_past(
    ctx: &Ctx,
    inventory: &Inventory,
    reader: Option<KubeReader>,
    now: Time,
) -> Past {
    let Some(reader) = reader else {
        return Past::unknown("a dump shows only one moment");
    };
    if let Some(reason) = clock_error(inventory, now) {
        return Past::unknown(reason);
    }
    let mut past = Past::default();
    let monitoring = inventory.monitoring();
    if monitoring.is_prometheus_up() {
        match prometheus(ctx, &reader).await {
            Ok(Some(client)) => ask(&client, ctx, inventory, now, &mut past).await,
            Ok(None) => past.without_peaks = Some(NO_PROMETHEUS.into()),
            Err(err) => past = failed(&err),
        }
    } else if monitoring.prometheus.is_some() {
        // Its polls have failed, and another wait would not help.
        past = Past::without_prometheus("Prometheus could not be read");
    } else {
        past.without_peaks = Some(NO_PROMETHEUS.into());
    }
    if let Some(log) = CapacityLog::of(ctx, inventory) {
        let days = past.days().clone();
        let merging = spawn_blocking(move || (log.add(&days), log.read()));
        let Ok((added, stored)) = merging.await else {
            return past;
        };
        if let Err(err) = added {
            past.gaps.push(format!("samples cannot be stored: {err}"));
        }
        match stored {
            Ok(stored) => past.add_stored(stored),
            Err(err) => past
                .gaps
                .push(format!("stored samples cannot be read: {err}")),
        }
    }
    past
}

fn failed(err: &MonitoringError) -> Past {
    Past::without_prometheus(&format!("Prometheus could not be read: {err}"))
}

async fn ask(client: &Prometheus, ctx: &Ctx, inventory: &Inventory, now: Time, past: &mut Past) {
    let workloads = ReviewedWorkloads::of(inventory);
    let peaks = |resource: Compute| client.peaks(resource, &workloads.namespaces);
    let (series, cpu, memory) =
        tokio::join!(client.daily(), peaks(Compute::Cpu), peaks(Compute::Memory));
    match series {
        Ok(series) => {
            let readings = Readings::of(inventory, &ctx.profile, now);
            past.add_series(&readings, &series, Day::of(now));
        }
        Err(err) => *past = failed(&err),
    }
    match (cpu, memory) {
        (Ok(cpu), Ok(memory)) => {
            past.add_peaks(
                &workloads,
                &[(Compute::Cpu, cpu), (Compute::Memory, memory)],
            );
        }
        (Err(err), _) | (_, Err(err)) => {
            past.has_failed = true;
            past.without_peaks = failed(&err).without_peaks;
        }
    }
}
