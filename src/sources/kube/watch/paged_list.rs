//! Paginated lists for servers that cannot stream them.

use super::{
    stall::StallDetector,
    state::{WatchEnd, WatchState, Watcher, end_for_stall},
};
use crate::{
    domain::Freshness,
    inventory::{Change, Update},
    sources::kube::{
        client::http::url_encode,
        decode::{self, BodyEncoding},
        wire,
    },
};

/// Number of objects per page.
const PAGE_SIZE: usize = 1000;

impl Watcher {
    /// Reads a list, unless the request stalls.
    pub(super) async fn list(&self, state: &mut WatchState) -> Result<(), WatchEnd> {
        state.log.step("starting a paged list");
        let mut health = self.health.clone();
        let mut detector = StallDetector::new(Some(state.stall_timeout));
        let stalled = async {
            loop {
                if let Some(end) = end_for_stall(detector.next_event(&mut health).await) {
                    return end;
                }
            }
        };
        tokio::select! {
            listed = self.pages(state) => listed,
            end = stalled => Err(end),
        }
    }

    async fn pages(&self, state: &mut WatchState) -> Result<(), WatchEnd> {
        let mut keys = Vec::new();
        let mut next = String::new();
        loop {
            let path = if next.is_empty() {
                format!("{}?limit={PAGE_SIZE}", self.path)
            } else {
                format!(
                    "{}?limit={PAGE_SIZE}&continue={}",
                    self.path,
                    url_encode(&next)
                )
            };
            let (form, body) = self
                .getter
                .get(&path, self.accept())
                .await
                .map_err(WatchEnd::Failed)?;
            let body = match form {
                BodyEncoding::Protobuf => {
                    wire::unwrap(body)
                        .map_err(|err| WatchEnd::Failed(err.into()))?
                        .raw
                }
                BodyEncoding::Json => body,
            };
            let page = self
                .translator
                .with(|translator| decode::list(translator, self.kind, form, &body))
                .map_err(|err| WatchEnd::Failed(err.into()))?;
            keys.extend(page.objects.iter().map(|object| object.meta().key.clone()));
            let changes = page.objects.into_iter().map(Change::Put).collect();
            self.send(Update::Changes(changes)).await?;
            let total = page
                .remaining
                .and_then(|left| usize::try_from(left).ok())
                .map(|left| left + keys.len());
            if page.next.is_empty() {
                state.version = page.resource_version;
                return self.finish_list(state, keys).await;
            }
            next = page.next;
            if state.live_at.is_none() {
                self.send(Update::Freshness(
                    self.kind,
                    Freshness::Loading(keys.len(), total),
                ))
                .await?;
            }
        }
    }
}
