//! Starts labs from copies of a scenario, so that a test need not wait for the controllers.

use std::{
    io,
    sync::Mutex,
    time::{Duration, Instant},
};

use redbutton::internal::lab::{Options, Running, Scenario};

/// The ages on screen and the back-off of a crashing pod count from the time when a scenario was
/// built. An older one is built again, so that a late test sees the same lab as an early one.
const MAX_AGE: Duration = Duration::from_secs(30);

struct Built {
    options: Options,
    at: Instant,
    scenario: Scenario,
}

/// Like [`redbutton::internal::lab::start`].
pub async fn start(options: &Options) -> io::Result<Running> {
    copy(options)?.start().await
}

fn copy(options: &Options) -> io::Result<Scenario> {
    static RECENT: Mutex<Vec<Built>> = Mutex::new(Vec::new());
    let mut recent = RECENT.lock().unwrap();
    recent.retain(|built| built.at.elapsed() < MAX_AGE);
    if let Some(built) = recent.iter().find(|built| built.options == *options) {
        return Ok(built.scenario.clone());
    }
    let scenario = Scenario::build(options)?;
    recent.push(Built {
        options: options.clone(),
        at: Instant::now(),
        scenario: scenario.clone(),
    });
    Ok(scenario)
}
